/**
 * Remembers members that have disappeared. Gossip forgets them within seconds, and "2 of 2 replicas" would hide that
 * there should be three. They are replicated records, so that every replica and browser knows them, also after a
 * restart. A member is missing until it returns, a new member takes its place, or somebody dismisses it.
 *
 * A member that says goodbye was shut down on purpose, and is not missing. Its goodbye is a record, too, because
 * some replicas may miss the message, and because `--cluster.peer` may still name it.
 */
import type { RecordTable, ReplicaNames, ReplicatedRecords } from '@tocsin/alertmanager-core';
import type { MissingMember } from '@tocsin/api';
import type { ClusterView, Examination, Member } from '@tocsin/cluster-core';
import { AppError, type Clock, type MonoMs, type WallMs } from '@tocsin/kernel';

const KEPT_MS = 90 * 24 * 3_600_000;
/** A replica that was declared dead during a pause has greeted its peers again after this time. */
const GREETING_MS = 60_000;
/** A replica whose main thread hangs also says goodbye, but it has been silent for twice as long by then. */
const SILENT_BEFORE_GOODBYE_MS = 15_000;
/** A new member publishes its name within this time. Until then, a restarted replica looks like a replacement. */
const NAMING_MS = 5_000;
/** Goodbyes have keys of their own, so that a loss that is noticed later does not replace them. */
const GOODBYE = 'goodbye/';

interface Silence {
  readonly since: WallMs;
  /** The number of members that the cluster should have had at that time. */
  readonly expected: number;
}

interface Loss extends MissingMember, Silence {
  /** Only in a goodbye: the values of `--cluster.peer` that led to this member and no other. */
  readonly peers?: readonly string[];
}

function isLoss(value: unknown): value is Loss {
  const { expected, name, since } = (value ?? {}) as Partial<Loss>;
  return typeof name === 'string' && typeof since === 'number' && typeof expected === 'number';
}

export class MissingMembers {
  readonly #clock: Clock;
  readonly #names: ReplicaNames;
  readonly #records: RecordTable<Loss>;
  #members: readonly Member[] = [];
  #lastJoinAt: MonoMs = -Infinity;
  /** Members stop answering some seconds before gossip removes them. Their replacement may join in between. */
  #silences: ReadonlyMap<string, Silence> = new Map();
  /** When members stopped being known as Tocsin replicas, by name. */
  readonly #forgottenAt = new Map<string, WallMs>();
  /** The last addresses of each `--cluster.peer`. A name may leave DNS before its member says goodbye. */
  readonly #addresses = new Map<string, readonly string[]>();

  constructor(records: ReplicatedRecords, names: ReplicaNames, clock: Clock) {
    this.#clock = clock;
    this.#names = names;
    this.#records = records.table('missing-member', isLoss);
  }

  onView({ goodbyes = [], members }: ClusterView): void {
    const now = Math.round(this.#clock.wall());
    const before = this.#members;
    const joined = members.filter((member) => !before.some(({ name }) => name === member.name));
    if (joined.length > 0) this.#lastJoinAt = this.#clock.mono();
    // A replacement does not count, unless the silent member has become known together with it.
    const counted = [
      ...before.filter(({ isAbsent }) => !isAbsent),
      ...(joined.some(({ isAbsent }) => isAbsent) ? joined : []),
    ];
    const expected = Math.max(
      this.#count(counted) + this.list().length,
      ...[...this.#silences.values()].map((each) => each.expected),
    );
    const silenceOf = (name: string): Silence => this.#silences.get(name) ?? { since: now, expected };
    for (const { address, isSelf, name } of before)
      if (!isSelf && !members.some((member) => isSame(member, { address, name })))
        void this.#records.put(name, { name, address, ...silenceOf(name) }, now + KEPT_MS);
    for (const name of this.#forgottenAt.keys()) if (!this.wasTocsin(name)) this.#forgottenAt.delete(name);
    for (const { isTocsin, name } of before)
      if (isTocsin && !members.some((each) => each.name === name && each.isTocsin))
        this.#forgottenAt.set(name, now);
    this.#members = members;
    this.#silences = new Map(
      members.filter(({ isAbsent }) => isAbsent).map(({ name }) => [name, silenceOf(name)]),
    );
    for (const name of goodbyes) this.#onGoodbye(name, now);
    // This cannot wait for `collectGarbage`, because a replica may crash right after its start.
    for (const member of joined) this.#deleteGoodbyes(member, Infinity);
  }

  onExamined({ lookups }: Examination): void {
    for (const { addresses, peer } of lookups) if (addresses.length > 0) this.#addresses.set(peer, addresses);
  }

  /** A replica that has only just rejoined looks like a foreign peer. */
  wasTocsin(name: string): boolean {
    return this.#clock.wall() < (this.#forgottenAt.get(name) ?? -Infinity) + GREETING_MS;
  }

  /** Returns the latest loss first. */
  list(): readonly MissingMember[] {
    const members = this.#members;
    const stored = this.#stored(false);
    if (members.length === 0 || stored.length === 0) return [];
    const owners = this.#names.owners();
    const runs = ({ name }: Loss, part: 'replica' | 'host'): boolean =>
      owners.has(name) && members.some((each) => owners.get(each.name)?.[part] === owners.get(name)?.[part]);
    const losses = stored
      .filter((loss) => this.#records.get(GOODBYE + loss.name) === undefined)
      .filter((loss) => !members.some((member) => isSame(member, loss)) && !runs(loss, 'replica'))
      // If not all places are vacant, a new member on the same host has probably taken the place.
      .sort((left, right) => +runs(left, 'host') - +runs(right, 'host') || right.since - left.since);
    const vacant = Math.max(0, ...losses.map(({ expected }) => expected - this.#count(members)));
    return losses.slice(0, vacant).map(({ address, name, since }) => ({ name, address, since }));
  }

  /**
   * Removes the configured peers that have said goodbye, because they are no fault. They remain one for the last
   * replica, because nothing can take over from it.
   */
  withoutLeftPeers(examination: Examination): Examination {
    const goodbyes = this.#members.length < 2 ? [] : this.#stored(true);
    return {
      ...examination,
      probes: examination.probes.filter(
        ({ address, tcp }) =>
          (tcp !== 'refused' && tcp !== 'silent') || !goodbyes.some((each) => each.address === address),
      ),
      lookups: examination.lookups.filter(
        ({ addresses, peer }) => addresses.length > 0 || !goodbyes.some(({ peers }) => peers?.includes(peer)),
      ),
    };
  }

  /** Deletes the records of members that have returned or were replaced. To be called regularly. */
  collectGarbage(): void {
    // A member that is about to be removed here may already be missing for a peer.
    if (this.#silences.size > 0) return;
    if (this.#clock.mono() < this.#lastJoinAt + NAMING_MS) return;
    const missing = new Set(this.list().map(({ name }) => name));
    for (const { name } of this.#stored(false)) if (!missing.has(name)) void this.#records.delete(name);
    for (const member of this.#members) this.#deleteGoodbyes(member, this.#clock.wall() - GREETING_MS);
  }

  /** Rejects with AppError `not-found` unless the member is missing. */
  async dismiss(name: string): Promise<void> {
    if (!this.list().some((member) => member.name === name))
      throw new AppError('not-found', `name: expected a missing member, found ${JSON.stringify(name)}`);
    this.collectGarbage();
    await this.#records.delete(name);
  }

  /** A replica that has restarted after a crash may be a member under both names for a minute. */
  #count(members: readonly Member[]): number {
    const owners = this.#names.owners();
    return new Set(members.map(({ name }) => owners.get(name)?.replica ?? name)).size;
  }

  #stored(areGoodbyes: boolean): readonly Loss[] {
    return [...this.#records.entries()].flatMap(([key, loss]) =>
      (key === GOODBYE + loss.name) === areGoodbyes ? loss : [],
    );
  }

  #onGoodbye(name: string, now: WallMs): void {
    const loss = this.#records.get(name);
    if (loss === undefined || now - loss.since > SILENT_BEFORE_GOODBYE_MS) return;
    const peers = [...this.#addresses]
      .filter(([, all]) => all.includes(loss.address))
      .filter(([, all]) => !this.#members.some(({ address }) => all.includes(address)))
      .map(([peer]) => peer);
    void this.#records.put(GOODBYE + name, { ...loss, peers }, now + KEPT_MS);
  }

  #deleteGoodbyes(member: Member, saidBefore: WallMs): void {
    for (const goodbye of this.#stored(true))
      if (isSame(member, goodbye) && goodbye.since < saidBefore)
        void this.#records.delete(GOODBYE + goodbye.name);
  }
}

/** A replica returns with a new name, unless it was given one. Members on a message bus have no address. */
const isSame = (member: Member, { address, name }: Pick<Member, 'address' | 'name'>): boolean =>
  member.name === name || (address !== '' && member.address === address);
