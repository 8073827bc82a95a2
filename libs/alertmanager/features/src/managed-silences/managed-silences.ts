/**
 * @module alertmanager-features/managed-silences/managed-silences
 *
 * Creates, extends and ends the silences that need no person for that: "until resolved", those that end when it is
 * quiet, and recurring ones. To everything else they are ordinary silences; what makes them special is in replicated
 * records. There is no leader. Each replica regularly compares the records with the silences and does what is due.
 *
 * A managed silence that was expired never comes back. Automatic versions are older than any change by a person. In
 * addition, the first replica that sees an expiry records it, and every replica ends a silence that has such a record.
 * That also covers wrong clocks, and partitions that outlast the retention.
 *
 * Why: docs/design/decisions/13-managed-silences-are-ordinary.md
 */
import {
  expireSilence,
  bytesOfRecords,
  TenantStates,
  type AlertmanagerParts,
  type ReplicatedLog,
  type RequireMemory,
  type SilenceUsage,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import { silenceState, type Silence } from '@tocsin/contracts';
import { AppError, type WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import {
  effectiveBehaviour,
  extendedSilence,
  isQuiet,
  wasExpiredEarly,
  type SilenceBehaviour,
} from '../common/silence-behaviour.ts';
import { occurrenceId, occurrenceOf, type RecurringSilence } from './occurrences.ts';
import { windowsOf } from './schedule.ts';
import { MatchWatch } from './match-watch.ts';
import { silenceTables, type SilenceTables, type StoredBehaviour } from './tables.ts';

/** `maintain` must be called at this interval. */
export const MAINTAIN_SILENCES_MS = 15_000;

const DAY_MS = 86_400_000;
/** Occurrences exist this long before they start, so that people can see and skip them. */
const PLANNED_AHEAD_MS = DAY_MS;
const PLAN_INTERVAL_MS = 10 * 60_000;
/** Records are kept this long after the end of their silence. */
const KEPT_MS = 30 * DAY_MS;
const FOR_EVER_MS = 100 * 365 * DAY_MS;
export const RECURRING_MAX = 200;

export const managedSilenceStates: TenantStates<ManagedSilences> = new TenantStates();
export const managedSilencesOf: TenantStates<ManagedSilences>['of'] = managedSilenceStates.of;

export class ManagedSilences {
  readonly #parts: AlertmanagerParts;
  readonly #log: ReplicatedLog;
  readonly #tables: SilenceTables;
  readonly #requireMemory: RequireMemory;
  readonly #watch: MatchWatch;
  readonly #plannedAt = new WeakMap<RecurringSilence, WallMs>();
  #isMaintaining = false;

  constructor({ parts, log, records, alerts, requireMemory }: TenantAlertmanager) {
    this.#requireMemory = requireMemory;
    this.#parts = parts;
    this.#log = log;
    this.#tables = silenceTables(records);
    const { timers, cluster } = parts;
    this.#watch = new MatchWatch({
      timers,
      cluster,
      alerts,
      silences: log.silences,
      matches: this.#tables.matches,
    });
    log.onPeerSilence((id) => this.#enforceExpiry(id));
    this.#tables.behaviours.onChange((id) => this.#enforceExpiry(id));
  }

  get usage(): Omit<SilenceUsage, 'acknowledgements'> {
    const { behaviours, expiries, matches, recurring } = this.#tables;
    const records = bytesOfRecords(behaviours.size + expiries.size + matches.size, behaviours.chars);
    return {
      silences: records,
      'recurring silences': this.#bytesOfRecurring(recurring.size, recurring.chars),
    };
  }

  /** Occurrences are never refused, so a recurring silence pays in advance for all that can be held at once. */
  #bytesOfRecurring(count: number, chars: number): number {
    return bytesOfRecords(count, chars * this.occurrencesKept);
  }

  /** The largest number of silences that a recurring silence has at one time, including the expired ones. */
  get occurrencesKept(): number {
    return 3 + Math.ceil(this.#parts.settings.retentionMs / DAY_MS);
  }

  /** The result is empty for an ordinary silence. */
  behaviourOf(silence: Silence): SilenceBehaviour {
    return effectiveBehaviour(silence, this.#tables.behaviours.get(silence.id) ?? {});
  }

  /** An empty behaviour makes the silence an ordinary one. An occurrence stays part of its recurring silence. */
  setBehaviour({ id, endsAt }: Silence, behaviour: SilenceBehaviour): Promise<void> {
    const { behaviours } = this.#tables;
    const recurringId = behaviour.recurringId ?? behaviours.get(id)?.recurringId;
    if (behaviour.quietMs === undefined && recurringId === undefined) return behaviours.delete(id);
    const keptUntil = msOf(endsAt) + KEPT_MS;
    return behaviours.put(
      id,
      { ...behaviour, ...(recurringId !== undefined && { recurringId }), keptUntil },
      keptUntil,
    );
  }

  /** Yields all silences except those that will be extended. */
  *withPlannedEnd(): Generator<Silence> {
    for (const silence of this.#log.silences.entries()) {
      const { isUntilResolved = false, latestEnd } = this.behaviourOf(silence);
      if (!isUntilResolved || latestEnd === msOf(silence.endsAt)) yield silence;
    }
  }

  recurring(): readonly RecurringSilence[] {
    return [...this.#tables.recurring.entries()].map(([, each]) => each);
  }

  /** Returns the days around `now` whose occurrence somebody has expired. Later days have none yet. */
  skippedDays(recurring: RecurringSilence, now: WallMs): readonly number[] {
    const days = [-2, -1, 0, 1, 2].map((offset) => Math.floor(now / DAY_MS) + offset);
    return days.filter((day) => {
      const id = occurrenceId(recurring.id, day);
      const silence = this.#log.silences.get(id);
      if (silence !== undefined && wasExpiredEarly(silence)) return true;
      return recurring.skippedDays.includes(day) || this.#tables.expiries.get(id) !== undefined;
    });
  }

  /** Rejects with AppError `limit`; nothing has changed then. */
  async addRecurring(recurring: RecurringSilence, replaced: RecurringSilence | undefined): Promise<void> {
    if (replaced === undefined && this.recurring().length >= RECURRING_MAX)
      throw new AppError(
        'limit',
        `there are ${RECURRING_MAX} recurring silences, which is the limit; delete one`,
      );
    const chars = JSON.stringify(recurring).length;
    if (replaced === undefined || chars > JSON.stringify(replaced).length)
      this.#requireMemory({
        kind: 'recurring silences',
        bytes: this.#bytesOfRecurring(1, chars),
        usedByAuthor: () => {
          const own = this.recurring().filter(({ createdBy }) => createdBy === recurring.createdBy);
          const deleted = this.#tables.recurring.deletedOf(recurring.createdBy);
          return this.#bytesOfRecurring(own.length + deleted, JSON.stringify(own).length);
        },
      });
    const now = recurring.createdAt;
    const stored = this.#tables.recurring.put(recurring.id, recurring, now + FOR_EVER_MS);
    this.#plan(recurring, now);
    await Promise.all([stored, replaced && this.deleteRecurring(replaced.id)]);
  }

  /** Also expires its active and pending occurrences. */
  deleteRecurring(id: string): Promise<void> {
    const stored = this.#tables.recurring.delete(id);
    for (const [silence] of this.#managed()) this.#enforceExpiry(silence.id);
    return stored;
  }

  /** Does what is due. It may only be called when the state of the peers was merged. */
  async maintain(): Promise<void> {
    if (this.#isMaintaining || this.#tables.behaviours.size + this.#tables.recurring.size === 0) return;
    this.#isMaintaining = true;
    const { clock } = this.#parts;
    try {
      await this.#watch.update(this.#quietTimes(clock.wall()), clock.wall());
      const now = clock.wall();
      for (const [silence] of this.#managed()) this.#enforceExpiry(silence.id);
      for (const [silence, behaviour] of this.#managed()) this.#endOrExtend(silence, behaviour, now);
      for (const recurring of this.recurring()) this.#plan(recurring, now);
    } finally {
      this.#isMaintaining = false;
    }
  }

  *#managed(): Generator<readonly [Silence, StoredBehaviour]> {
    for (const [id, behaviour] of this.#tables.behaviours.entries()) {
      const silence = this.#log.silences.get(id);
      if (silence !== undefined) yield [silence, behaviour];
    }
  }

  #quietTimes(now: WallMs): ReadonlyMap<string, number> {
    const times = new Map<string, number>();
    for (const [silence, stored] of this.#managed()) {
      const { quietMs } = effectiveBehaviour(silence, stored);
      if (quietMs !== undefined && silenceState(silence, now) === 'active') times.set(silence.id, quietMs);
    }
    return times;
  }

  /** Runs as soon as a version arrives, so that a silence that should have ended never hides an alert. */
  #enforceExpiry(id: string): void {
    const { behaviours, expiries, recurring } = this.#tables;
    const [silence, stored] = [this.#log.silences.get(id), behaviours.get(id)];
    if (silence === undefined || stored === undefined) return;
    const isRecorded = expiries.get(id) !== undefined;
    if (wasExpiredEarly(silence)) {
      if (!isRecorded) void expiries.put(id, msOf(silence.endsAt), msOf(silence.expiresAt) + KEPT_MS);
    } else if (isRecorded) this.#end(silence, 'it was expired before');
    else if (recurring.isDeleted(stored.recurringId ?? ''))
      this.#end(silence, 'its recurring silence was deleted');
  }

  #endOrExtend(silence: Silence, stored: StoredBehaviour, now: WallMs): void {
    if (wasExpiredEarly(silence)) return;
    const behaviour = effectiveBehaviour(silence, stored);
    if (this.#watch.isInformed && isQuiet(silence, behaviour, this.#watch.matchedAt(silence.id), now))
      return this.#end(silence, 'no alert matches it any more');
    const extended = extendedSilence(silence, behaviour, now, this.#parts.settings.retentionMs);
    if (extended !== undefined) void this.#log.changeSilences([extended], 'updated');
    if (stored.keptUntil < msOf(silence.endsAt) + DAY_MS) void this.setBehaviour(silence, stored);
  }

  #end(silence: Silence, why: string): void {
    const { clock, settings, logger } = this.#parts;
    const ended = expireSilence(silence, clock.wall(), settings);
    if (ended === undefined) return;
    logger.info('Silence ended automatically', { Id: silence.id, why });
    void this.#log.changeSilences([ended], 'expired');
  }

  #plan(recurring: RecurringSilence, now: WallMs): void {
    if (Math.abs(now - (this.#plannedAt.get(recurring) ?? 0)) < PLAN_INTERVAL_MS) return;
    this.#plannedAt.set(recurring, now);
    const skipped = this.skippedDays(recurring, now);
    for (const window of windowsOf(recurring.schedule, now, PLANNED_AHEAD_MS)) {
      const silence = occurrenceOf(recurring, window, this.#parts.settings.retentionMs);
      if (this.#log.silences.isKnown(silence.id) || skipped.includes(window.day)) continue;
      void this.setBehaviour(silence, { recurringId: recurring.id });
      void this.#log.changeSilences([silence], 'created');
    }
  }
}
