/**
 * @module doctor/scene
 *
 * Combines all observations so that checks can query them: who examined which address, which member a name or
 * address belongs to, and which members know each other.
 *
 * What replicas observed takes precedence over what the machine of `tocsin doctor` observed, which may be
 * outside their network.
 */
import type { MemberReport } from '@tocsin/api';
import type { Examination, PeerLookup, PeerProbe, ListedMember } from '@tocsin/cluster-core';
import type { HostPort } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import type { ObservedReplica, Observations, SchedulerReport } from './report.ts';

/** A replica, or the machine that runs `tocsin doctor`. */
interface Observer {
  readonly who: string;
  /** '' for the machine that runs `tocsin doctor`. */
  readonly name: string;
  readonly examination: Examination;
  readonly members: readonly MemberReport[];
}

/** One address as one observer saw it. */
export interface ObservedAddress {
  readonly who: string;
  readonly observer: Observer;
  readonly probe: PeerProbe;
  /** The `--cluster.peer` that resolves to it. Undefined if the address is known only from a member. */
  readonly peer: string | undefined;
}

const ASKER = 'this machine';
const LISTED_MAX = 8;

export class Scene {
  readonly replicas: readonly ObservedReplica[];
  readonly schedulers: readonly SchedulerReport[];
  readonly unanswered: Observations['unanswered'];
  readonly observers: readonly Observer[];
  readonly all: readonly ObservedAddress[];
  /** The asking machine cannot reach any cluster port, although the replicas answer over HTTP. */
  readonly isOutside: boolean;
  /** The members that pause again and again, by name. */
  readonly shortOfCpu: ReadonlyMap<string, MemberReport>;

  constructor({ replicas, schedulers = [], unanswered, own }: Observations) {
    this.replicas = [...replicas].sort((left, right) => compareUtf8(left.name, right.name));
    this.schedulers = schedulers.toSorted((left, right) => compareUtf8(left.name, right.name));
    this.unanswered = unanswered.toSorted((left, right) => compareUtf8(left.url, right.url));
    const observers = this.replicas.flatMap(({ name, members, examination }): Observer[] =>
      examination === undefined ? [] : [{ who: name, name, examination, members }],
    );
    const seen = new Set(
      observers.flatMap(({ examination }) => examination.probes.map(({ address }) => address)),
    );
    this.isOutside =
      own !== undefined &&
      replicas.length > 0 &&
      own.probes.length > 0 &&
      own.probes.every((probe) => isDead(probe) || probe.tcp === 'unanswered');
    if (own !== undefined && !this.isOutside) {
      const members = new Set(this.replicas.flatMap((each) => each.members.map(({ address }) => address)));
      const probes = own.probes.filter(
        (probe) => !seen.has(probe.address) && !(members.has(probe.address) && isStranger(probe)),
      );
      observers.push({ who: ASKER, name: '', examination: { ...own, probes }, members: [] });
    }
    this.observers = observers;
    this.all = observers.flatMap(observedBy);
    const paused = this.replicas.flatMap(({ members }) =>
      members.filter(({ pausedMs }) => pausedMs !== undefined),
    );
    this.shortOfCpu = new Map(paused.map((member) => [member.name, member]));
  }

  observed(matches: (entry: ObservedAddress) => boolean): readonly ObservedAddress[] {
    return this.all.filter(matches);
  }

  get lookups(): readonly { readonly who: string; readonly lookup: PeerLookup }[] {
    return this.observers.flatMap(({ who, examination }) =>
      examination.lookups.map((lookup) => ({ who, lookup })),
    );
  }

  /** Replicas that have peers configured but see no other member. */
  get alone(): readonly Observer[] {
    return this.observers.filter(
      ({ name, members, examination }) => name !== '' && members.length < 2 && examination.lookups.length > 0,
    );
  }

  /** Whether the observer or the member at the address is short of CPU. Their sockets may then drop packets. */
  isSlow({ observer, probe }: ObservedAddress): boolean {
    return [...this.shortOfCpu.values()].some(
      ({ name, address }) => name === observer.name || address === probe.address,
    );
  }

  // ---- members at addresses that others can't use ---------------------------------------------------

  /** Members that advertise 127.0.0.1 while others are on the network. */
  loopbackMembers(): readonly string[] {
    const members = this.#everybody();
    if (members.every(({ address }) => isLocal(address))) return [];
    return unique(
      members
        .filter(({ address }) => isLocal(address))
        .map(
          ({ name, address }) => `${name} advertises ${address}, which its peers take for their own machine`,
        ),
    );
  }

  /** Members that advertise an address at which others cannot reach them. */
  hiddenMembers(): readonly string[] {
    const silent = this.all
      .filter(({ peer, probe }) => peer === undefined && isDead(probe) && !isLocal(probe.address))
      .map(({ who, probe }) => `${who} cannot reach ${this.nameOf(probe.address)} at its advertised address`);
    const translated = this.all.flatMap(({ who, probe, observer }) => {
      const advertised = strangers(observer, probe).filter(({ address }) => !isLocal(address));
      if (!isElsewhere(probe) || advertised.length === 0) return [];
      const names = advertised.map(({ name, address }) => `${name} (${address})`);
      return [`${who}: the member that answers at ${probe.address} advertises ${list(names, ' or ')}`];
    });
    return unique([...silent, ...translated]);
  }

  // ---- who is who -----------------------------------------------------------------------------------

  /** Returns `name (address)` if the name is known. */
  nameOf(address: HostPort): string {
    const name = this.#everybody().find((member) => member.address === address)?.name;
    return name === undefined ? address : `${name} (${address})`;
  }

  /**
   * Addresses that several running replicas advertise. Members only count if they were heard at another address,
   * because a list of members may still contain the old name of a replica that has restarted.
   */
  sharedAddresses(): readonly string[] {
    const running = [
      ...this.observers.map(({ name, examination: { address } }) => ({ name, address })),
      ...this.all.flatMap(({ probe }) => (isElsewhere(probe) ? (probe.told ?? []) : [])),
    ].filter(({ address }) => address !== '');
    return unique(running.map(({ address }) => address)).flatMap((address) => {
      const names = unique(running.filter((each) => each.address === address).map(({ name }) => name));
      return names.length < 2 ? [] : [`${list(names.toSorted(compareUtf8), ' and ')} advertise ${address}`];
    });
  }

  #everybody(): readonly ListedMember[] {
    return [
      ...this.replicas.flatMap(({ name, members, examination }) => [
        ...(examination === undefined ? [] : [{ name, address: examination.address }]),
        ...members,
      ]),
      ...this.all.flatMap(({ probe }) => probe.told ?? []),
    ].filter(({ address }) => address !== '');
  }
}

// ---- small questions --------------------------------------------------------------------------------

function observedBy(observer: Observer): readonly ObservedAddress[] {
  const { probes, lookups } = observer.examination;
  return probes.map((probe) => ({
    who: observer.who,
    observer,
    probe,
    peer: lookups.find(({ addresses }) => addresses.includes(probe.address))?.peer,
  }));
}

/** Members close connections that lack their TLS or keys, which the asking machine may not have. */
const isStranger = ({ tcp }: PeerProbe): boolean => tcp === 'tls' || tcp === 'encrypted' || tcp === 'closed';

const isDead = ({ tcp }: PeerProbe): boolean => tcp === 'refused' || tcp === 'silent';

/** A member answers, but none of the members it lists has this address. */
const isElsewhere = ({ tcp, told: listed, address, isSelf }: PeerProbe): boolean =>
  tcp === 'answered' &&
  isSelf !== true &&
  listed !== undefined &&
  !listed.some((each) => each.address === address);

/** Members in the answer that the observer cannot reach at the listed address. */
function strangers(
  { name, members, examination }: Observer,
  { told: listed = [] }: PeerProbe,
): readonly ListedMember[] {
  const isReached = ({ address }: ListedMember): boolean => {
    const probe = examination.probes.find((each) => each.address === address);
    if (probe !== undefined) return !isDead(probe) && !isLocal(address);
    return members.some((member) => member.address === address);
  };
  return listed.filter((member) => member.name !== name && !isReached(member));
}

/** Loopback or unspecified addresses mean a different machine to each replica. */
const isLocal = (address: HostPort): boolean => /^(127\.|0\.0\.0\.0:|\[::1?\]:)/.test(address);

export const unique = (lines: readonly string[]): readonly string[] => [...new Set(lines)];

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

export function list(words: readonly string[], glue = ', '): string {
  const rest = words.length - LISTED_MAX;
  return words.slice(0, LISTED_MAX).join(glue) + (rest > 0 ? ` and ${rest} more` : '');
}
