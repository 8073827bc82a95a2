/** The replicated records about silences. All but the recurring silences have the ID of a silence as their key. */
import type { RecordTable, ReplicatedRecords } from '@tocsin/alertmanager-core';
import type { WallMs } from '@tocsin/kernel';
import { checkTimeZone, parseSchedule } from './schedule.ts';
import type { RecurringSilence } from './occurrences.ts';
import type { SilenceBehaviour } from '../common/silence-behaviour.ts';

export interface StoredBehaviour extends SilenceBehaviour {
  /** The record expires at this time, unless it is renewed. */
  readonly keptUntil: WallMs;
}

export interface SilenceTables {
  readonly behaviours: RecordTable<StoredBehaviour>;
  readonly recurring: RecordTable<RecurringSilence>;
  /** The value is the last time at which an alert matched on any replica. */
  readonly matches: RecordTable<WallMs>;
  /** The value is the time at which the silence was expired. Nothing deletes such a record. */
  readonly expiries: RecordTable<WallMs>;
}

export const silenceTables = (records: ReplicatedRecords): SilenceTables => ({
  behaviours: records.table('silence-behaviour', isBehaviour),
  recurring: records.table('recurring-silence', isRecurring),
  matches: records.table('silence-match', isWhole),
  expiries: records.table('silence-expiry', isWhole),
});

const isWhole = (value: unknown): value is number => Number.isSafeInteger(value);

function isBehaviour(value: unknown): value is StoredBehaviour {
  const { keptUntil, quietMs = 0, latestEnd = 0 } = (value ?? {}) as Partial<StoredBehaviour>;
  return [keptUntil, quietMs, latestEnd].every(isWhole);
}

function isRecurring(record: unknown): record is RecurringSilence {
  try {
    const { id, matchers, schedule, createdAt, createdBy, comment, annotations, skippedDays } =
      record as RecurringSilence;
    checkTimeZone(schedule.timeZone);
    parseSchedule(schedule);
    const texts = [
      id,
      createdBy,
      comment,
      ...Object.values(annotations),
      ...matchers.flatMap(({ name, value }) => [name, value]),
    ];
    return (
      matchers.length > 0 &&
      matchers.every(({ type }) => ['=', '!=', '=~', '!~'].includes(type)) &&
      texts.every((text) => typeof text === 'string') &&
      [createdAt, ...skippedDays].every(isWhole)
    );
  } catch {
    return false;
  }
}
