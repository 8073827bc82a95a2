/**
 * @module alertmanager/cells/move/copied-state
 *
 * What a replica offers to the other cell, and how it takes what that one has. The rules are those within a cell:
 * checksums show the ranges that differ, the newer entry wins, and copies of alerts are joined. Each side only fetches,
 * so a replica knows for certain when it has everything that another one had at some moment.
 */
import {
  decodeNflogEntry,
  isEndedBySender,
  missingFrom,
  recordOf,
  replicatedNflogEntry,
  replicatedSilence,
  type NflogEntry,
} from '@tocsin/alerting';
import {
  Checksums,
  decodeCopy,
  differingRanges,
  encodeCopy,
  factorOf,
  nflogChannel,
  rangeOf,
  silencesChannel,
  statedOf,
  type HeldCopy,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import { recordsChannel, type ChannelEntry } from '@tocsin/cluster';
import { AppError, type MonoMs, type WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import { decodeBase64, encodeBase64 } from '@tocsin/wire';
import { isClusterRecord } from '../cell-rows.ts';
import type { Fetched, Input, Listed, Output, Part } from './link.ts';

/** These keep an answer far below the limit of gRPC. */
const LISTED_CHARS_MAX = 500_000;
const FETCHED_CHARS_MAX = 500_000;
const TIMERS_AT_ONCE = 1_000;
/** More new entries are not gossiped one by one. Peers fetch them from the other cell, too. */
const GOSSIPED_MAX = 64;
/** Timers that differ by less than this count as equal. */
const TIMER_TOLERANCE_MS = 500;

/** The first letter of the key of an entry names its channel. */
const channels = { n: nflogChannel, s: silencesChannel, r: recordsChannel } as const;
const kinds = ['s', 'r', 'n'] as const;

/** The states of an alert. They are odd, because they are also its factors in the checksum. */
const FIRING = 1;
/** It has ended, and a group has not yet notified people of that. */
const ENDING = 3;
/** Its end is only assumed. */
const ASSUMED = 5;
const OVER = 0;

interface Snapshot {
  readonly at: MonoMs;
  readonly sums: readonly number[];
  readonly ranges: readonly (readonly string[] | undefined)[];
  readonly entries: ReadonlyMap<string, ChannelEntry>;
}

export class CopiedState {
  readonly #tenant: TenantAlertmanager;
  readonly #snapshots = new Map<Part, Snapshot>();

  constructor(tenant: TenantAlertmanager) {
    this.#tenant = tenant;
  }

  /** The time between two comparisons. It grows with the state, because each one reads all of it. */
  get pauseMs(): number {
    const { alerts, log } = this.#tenant;
    return Math.min(10_000, Math.max(1_000, (alerts.size + log.nflog.size + log.silences.size) / 20));
  }

  sumsOf(part: Part): readonly number[] {
    return this.#snapshot(part).sums;
  }

  /** Frees the memory of the comparisons. */
  forget(): void {
    this.#snapshots.clear();
  }

  // ---- answers ----------------------------------------------------------------------------------------

  compare({ part, sums, from }: Input<'compare'>): Omit<Output<'compare'>, 'isRunning'> {
    const snapshot = this.#snapshot(part);
    const ageMs = this.#tenant.parts.clock.mono() - snapshot.at;
    const listed: Listed[] = [];
    let chars = 0;
    for (const range of differingRanges(snapshot.sums, sums)) {
      if (range < from) continue;
      if (chars > LISTED_CHARS_MAX) return { listed, next: range, ageMs };
      for (const key of snapshot.ranges[range] ?? []) {
        const entry = snapshot.entries.get(key);
        const version = entry === undefined ? this.#alertVersion(key) : [entry.seconds, entry.nanos];
        if (version !== undefined) listed.push([key, ...version]);
        chars += key.length + 30;
      }
    }
    return { listed, next: undefined, ageMs };
  }

  fetch({ part, keys }: Input<'fetch'>): Output<'fetch'> {
    const entries = part === 'entries' ? this.#snapshot(part).entries : undefined;
    const fetched: Output<'fetch'>[number][] = [];
    let chars = 0;
    for (const key of keys) {
      if (chars > FETCHED_CHARS_MAX) break;
      const entry = entries?.get(key);
      const each = entries === undefined ? this.#offer(key) : entry === undefined ? 'gone' : written(entry);
      fetched.push(each);
      chars += each[0].length;
    }
    return fetched;
  }

  /** A group that is being flushed is left out. Its follower would skip that flush, which may still fail. */
  timers({ from }: Input<'timers'>): Output<'timers'> {
    const { dispatcher, parts } = this.#tenant;
    const { groups } = dispatcher;
    const now = parts.clock.wall();
    const next = from + TIMERS_AT_ONCE;
    const timers = groups
      .slice(from, next)
      .filter(({ dueAt, flushingSince }) => dueAt === undefined && flushingSince === undefined)
      .map(({ key, nextFlushAt, route }) => [route.id, key, Math.max(0, nextFlushAt - now)] as const);
    return { timers, next: next < groups.length ? next : undefined };
  }

  // ---- taking -----------------------------------------------------------------------------------------

  /** Takes the later ends of alerts, and returns the keys that must be fetched. */
  needed(part: Part, listed: readonly Listed[], askedAt: WallMs): readonly string[] {
    const entries = part === 'entries' && listed.length > 0 ? this.#snapshot(part).entries : undefined;
    const isNewer = ([key, seconds = 0, nanos = 0]: Listed): boolean => {
      const own = entries?.get(key);
      return own === undefined || (seconds - own.seconds || nanos - own.nanos) > 0;
    };
    return listed
      .filter(part === 'entries' ? isNewer : (each) => this.#needsAlert(each, askedAt))
      .map(([key]) => key);
  }

  /** Returns how many of them this replica still lacks. */
  take(part: Part, keys: readonly string[], fetched: Output<'fetch'>, from: string): number {
    if (part === 'alerts') return fetched.filter((each) => each !== 'gone' && !this.#takeAlert(each)).length;
    const { nflog, silences } = this.#tenant.log;
    const refused = nflog.refused + silences.refused;
    for (const kind of kinds) {
      const entries = fetched.flatMap((each, index) => {
        const key = keys[index] ?? '';
        return typeof each !== 'string' && key.startsWith(kind) ? [read(key.slice(1), each)] : [];
      });
      if (entries.length > 0) this.takeEntries(kind, entries, from);
    }
    return nflog.refused + silences.refused - refused;
  }

  takeEntries(kind: 'n' | 's' | 'r', entries: readonly ChannelEntry[], from: string): void {
    const { log, parts, records, tenant } = this.#tenant;
    const channel = channels[kind](tenant);
    if (!log.onEntries(channel, entries, from)) records.onEntries(channel, entries);
    if (entries.length > GOSSIPED_MAX) parts.cluster.seed(channel, entries);
    else for (const entry of entries) parts.cluster.broadcast(channel, entry);
  }

  takeTimers(timers: Output<'timers'>['timers']): void {
    const { dispatcher, parts } = this.#tenant;
    const now = parts.clock.wall();
    for (const [routeId, key, inMs] of timers) {
      const group = dispatcher.findGroup(routeId, key);
      if (group === undefined) continue;
      const { groupIntervalMs } = group.route;
      // One of the two may just have ticked, so only the place within the interval counts.
      const apartMs = Math.abs(now + inMs - group.nextFlushAt) % groupIntervalMs;
      if (Math.min(apartMs, groupIntervalMs - apartMs) > TIMER_TOLERANCE_MS) dispatcher.tickIn(group, inMs);
    }
  }

  #needsAlert([key, state, digest = 0, isOver, leftMs = 0]: Listed, askedAt: WallMs): boolean {
    const { alerts, parts } = this.#tenant;
    const own = alerts.peers.copyOf(key);
    if (own === undefined) return state !== OVER;
    if (state === ASSUMED) return false;
    const record = { digest, isOver: isOver === 1, leftMs };
    const need = missingFrom(statedOf(own.alert), record, askedAt);
    const endsInMs = askedAt + leftMs - parts.clock.wall();
    if (need === 'copy' || (need === 'end' && alerts.peers.isEndInDoubt(key))) return true;
    if (state === FIRING && endsInMs > 0 && (need === 'end' || alerts.restored.of(own.alert) !== undefined))
      alerts.peers.moveEnd(key, endsInMs);
    return false;
  }

  #takeAlert(fetched: Fetched | 'withheld'): boolean {
    if (fetched === 'withheld') return false;
    const { alerts, parts } = this.#tenant;
    try {
      // The end counts from the answer, so it is a little late and never early.
      const bytes = decodeBase64(fetched[0], 'standard');
      alerts.peers.takeCopy(decodeCopy(bytes, parts.clock.wall(), parts.settings.matcherMode));
      return true;
    } catch (thrown) {
      if (thrown instanceof AppError) return false;
      throw thrown;
    }
  }

  // ---- the state of this replica ----------------------------------------------------------------------

  #offer(key: string): Fetched | 'gone' | 'withheld' {
    const { alerts, parts } = this.#tenant;
    const held = alerts.peers.copyOf(key);
    const offer = held && alerts.peers.offerOf(held);
    if (offer !== undefined) return [encodeBase64(encodeCopy(offer, parts.clock.wall()), 'standard')];
    if (held === undefined || this.#stateOf(held) === OVER) return 'gone';
    // A restored alert that had ended has no assumed end, and people may still wait for that end.
    if (!isEndedBySender(held.alert)) return 'withheld';
    return [encodeBase64(encodeCopy(held, parts.clock.wall()), 'standard')];
  }

  #stateOf(held: HeldCopy): number {
    const { alerts, dispatcher, parts } = this.#tenant;
    const { alert } = held;
    if (alerts.restored.of(alert)?.isHeldBack === true) return OVER;
    if (isEndedBySender(alert) || msOf(alert.endsAt) <= parts.clock.wall())
      return dispatcher.groupsOf(alert.labels.fingerprint).length > 0 ? ENDING : OVER;
    return alerts.peers.isGuess(held) ? ASSUMED : FIRING;
  }

  #alertVersion(key: string): readonly number[] | undefined {
    const { alerts, parts } = this.#tenant;
    const held = alerts.peers.copyOf(key);
    if (held === undefined || alerts.restored.of(held.alert)?.isHeldBack === true) return undefined;
    const { digest, isOver, leftMs } = recordOf(statedOf(held.alert), parts.clock.wall());
    return [this.#stateOf(held), digest, Number(isOver), Math.round(leftMs)];
  }

  #snapshot(part: Part): Snapshot {
    const { alerts, parts } = this.#tenant;
    const at = parts.clock.mono();
    const known = this.#snapshots.get(part);
    if (known !== undefined && at - known.at < this.pauseMs / 4) return known;
    const checksums = new Checksums();
    const ranges: string[][] = [];
    const entries = new Map(part === 'entries' ? this.#entries() : []);
    const add = (key: string, mark: number, factor: number): void => {
      checksums.add(mark, factor);
      (ranges[rangeOf(mark)] ??= []).push(key);
    };
    for (const [key, { seconds, nanos }] of entries)
      add(key, Math.imul(factorOf(key), 0x9e37_79b1) >>> 4, factorOf(`${seconds} ${nanos}`));
    if (part === 'alerts')
      for (const held of alerts.peers.copies())
        add(held.alert.labels.fingerprint, held.mark, this.#stateOf(held));
    const snapshot = { at, sums: checksums.sums, ranges, entries };
    this.#snapshots.set(part, snapshot);
    return snapshot;
  }

  *#entries(): Generator<readonly [string, ChannelEntry]> {
    const { log, parts, records, tenant } = this.#tenant;
    const now = parts.clock.wall();
    const all = {
      n: Array.from(log.nflog.entries(), replicatedNflogEntry),
      s: Array.from(log.silences.versions(), replicatedSilence),
      r: [...records.entries()].filter(({ key }) => !isClusterRecord({ tenant, key })),
    };
    for (const kind of kinds)
      for (const entry of all[kind])
        if (entry.expirySeconds * 1000 + entry.expiryNanos / 1e6 > now) yield [kind + entry.key, entry];
  }
}

const written = ({ bytes, seconds, nanos, expirySeconds, expiryNanos }: ChannelEntry): Fetched => [
  encodeBase64(bytes, 'standard'),
  seconds,
  nanos,
  expirySeconds,
  expiryNanos,
];

function read(key: string, fetched: Fetched): ChannelEntry {
  const [text, seconds = 0, nanos = 0, expirySeconds = 0, expiryNanos = 0] = fetched;
  return { key, seconds, nanos, expirySeconds, expiryNanos, bytes: decodeBase64(text, 'standard') };
}

export const writtenLogEntry = (entry: NflogEntry): Fetched => written(replicatedNflogEntry(entry));
export const readLogEntry = (fetched: Fetched): ChannelEntry =>
  replicatedNflogEntry(decodeNflogEntry(read('', fetched).bytes));
