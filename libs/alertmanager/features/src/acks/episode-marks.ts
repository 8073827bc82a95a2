/**
 * Keeps the marks of `libs/alertmanager/core/src/notification/episodes.ts` as replicated records. Only acknowledgements and their links need them, so
 * other alerts cost nothing. If a mark is lost, an alert that fired again is no longer acknowledged.
 */
import {
  episodeStartOf,
  hasFiredAgain,
  isEndSeenInLog,
  isEpisodeMark,
  markOfContinuation,
  markOfEnd,
  type EpisodeMark,
  type RecordTable,
  type ReplicatedRecords,
} from '@tocsin/alertmanager-core';
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { Clock, WallMs } from '@tocsin/kernel';
import type { Alert, LabelSet } from '@tocsin/model';
import { ACK_DURATION_MAX_MS } from './ack.ts';

/** This is enough for the largest acknowledgement, and takes about 25 MB. */
const MARKS_MAX = 25_000;

interface Deps {
  readonly clock: Clock;
  readonly records: ReplicatedRecords;
  readonly isAcknowledged: (alert: Alert) => boolean;
  readonly hasLinks: () => boolean;
  readonly isEndDelayed: (alert: Alert) => boolean;
  /** Returns the log entries of all groups of the alert. */
  readonly entriesOf: (alert: Alert) => readonly NflogEntry[];
}

export class EpisodeMarks {
  readonly #deps: Deps;
  readonly #table: RecordTable<EpisodeMark>;
  /** A flush of this replica has seen the end of these alerts. All versions of an alert share their labels. */
  readonly #ended = new WeakSet<LabelSet>();

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#table = deps.records.table('episode', isEpisodeMark);
  }

  get isEmpty(): boolean {
    return this.#table.size === 0;
  }

  /** Returns when the episode of the alert began. */
  startOf(alert: Alert): WallMs {
    return episodeStartOf(alert, this.#markOf(alert));
  }

  /** Tells whether an acknowledged episode of the alert has ended after that time. */
  hasEndedSince(alert: Alert, at: WallMs): boolean {
    return (this.#markOf(alert)?.previousEnd ?? 0) > at;
  }

  isEndSeen({ labels }: Alert): boolean {
    return this.#ended.has(labels);
  }

  /** Calls the listener when any replica writes a mark. */
  onChange(listener: () => void): void {
    this.#table.onChange(listener);
  }

  /** Call this with the result of `endsSeenBy`, before their acknowledgements are ended. */
  onEndsSeen(alerts: readonly Alert[]): void {
    const { entriesOf, hasLinks, isAcknowledged } = this.#deps;
    for (const alert of alerts) {
      const hasAck = isAcknowledged(alert);
      if (hasAck || hasLinks()) this.#ended.add(alert.labels);
      // People who were not notified of the end must learn of the next episode, or it would escalate without warning.
      if (hasAck && entriesOf(alert).some(({ firing }) => isListed(firing, alert.labels.hash)))
        this.#put(alert, markOfEnd(alert));
    }
  }

  /** Call this whenever an alert is received again. */
  onReplaced(before: Alert, after: Alert, now: WallMs): void {
    if (!hasFiredAgain(before, after, now)) return;
    const { entriesOf, hasLinks, isAcknowledged, isEndDelayed } = this.#deps;
    const wasSeenHere = this.#ended.delete(before.labels);
    if (!hasLinks() && !isAcknowledged(before)) return;
    const isEndSeen =
      wasSeenHere || (!isEndDelayed(before) && isEndSeenInLog(before, after, entriesOf(before)));
    if (isEndSeen === true && isAcknowledged(before)) this.#put(before, markOfEnd(before));
    if (isEndSeen === false && this.startOf(after) > this.startOf(before))
      this.#put(after, markOfContinuation(before, after, this.#markOf(before), now));
  }

  #markOf({ labels }: Alert): EpisodeMark | undefined {
    return this.#table.get(labels.fingerprint);
  }

  /** A mark outlives every acknowledgement and link that was made before it. */
  #put(alert: Alert, mark: EpisodeMark): void {
    if (this.#table.size >= MARKS_MAX && this.#markOf(alert) === undefined) return;
    void this.#table.put(alert.labels.fingerprint, mark, this.#deps.clock.wall() + ACK_DURATION_MAX_MS);
  }
}
