/**
 * @module alertmanager-features/managed-silences/occurrences
 *
 * Turns the windows of a recurring silence into ordinary silences, called occurrences. Every replica does so by
 * itself and arrives at the same ID and content, so no leader is needed. An occurrence is dated long before it
 * exists. Whatever a person does to it is therefore newer than the copy that a disconnected replica creates later.
 */
import { silenceVersion, type SilenceRequest, type SilencePolicy } from '@tocsin/alertmanager-core';
import type { MatcherSet, Silence } from '@tocsin/contracts';
import { AppError, type WallMs } from '@tocsin/kernel';
import { instantOf, LabelSet } from '@tocsin/model';
import { encodeUtf8, sha1Hex } from '@tocsin/wire';
import { checkTimeZone, parseSchedule, windowsOf, type Schedule, type SilenceWindow } from './schedule.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** A recurring silence never changes. An edit replaces it by one with another ID. */
export interface RecurringSilence {
  readonly id: string;
  readonly matchers: MatcherSet;
  readonly schedule: Schedule;
  readonly createdAt: WallMs;
  readonly createdBy: string;
  readonly comment: string;
  readonly annotations: Readonly<Record<string, string>>;
  /** Somebody expired the occurrences of these days before the edit that created this version. */
  readonly skippedDays: readonly number[];
}

/** Returns the UUID of version 5 whose namespace is the recurring silence and whose name is the day. */
export function occurrenceId(recurringId: string, day: number): string {
  const namespace = (recurringId.match(/[0-9a-f]{2}/g) ?? []).map((pair) => Number.parseInt(pair, 16));
  const hex = sha1Hex(Uint8Array.of(...namespace, ...encodeUtf8(String(day))));
  const variant = (8 + (Number.parseInt(hex.charAt(16), 16) % 4)).toString(16);
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-5${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

export function occurrenceOf(
  recurring: RecurringSilence,
  { day, startsAt, endsAt }: SilenceWindow,
  retentionMs: number,
): Silence {
  const content = {
    id: occurrenceId(recurring.id, day),
    startsAt: instantOf(Math.min(Math.max(startsAt, recurring.createdAt), endsAt)),
    endsAt: instantOf(endsAt),
    // It must be remembered beyond its window, however short the retention is, or it would be created again.
    expiresAt: instantOf(endsAt + DAY_MS),
    receiverMatcherSets: [],
    unknownFields: new Uint8Array(0),
    ...contentOf(recurring),
  };
  return silenceVersion(content, instantOf(recurring.createdAt - DAY_MS), { retentionMs });
}

/**
 * Checks the schedule, and returns a request for a typical occurrence, which must pass the checks of any other
 * silence. Throws AppError `invalid`.
 */
export function sampleOccurrence(
  recurring: RecurringSilence,
  { maxDurationMs }: SilencePolicy,
): SilenceRequest {
  const { schedule, createdAt } = recurring;
  checkTimeZone(schedule.timeZone);
  const { lengthMs } = parseSchedule(schedule);
  if (windowsOf(schedule, createdAt).next().done === true)
    throw AppError.invalid('schedule: no day matches both weekdays and daysOfMonth');
  const isEndless =
    lengthMs > DAY_MS - HOUR_MS && [...windowsOf(schedule, createdAt, 31 * DAY_MS)].length >= 31;
  if (maxDurationMs > 0 && isEndless)
    throw AppError.invalid(
      'schedule: it silences all day on every day, which --silences.max-duration does not allow',
    );
  return { endsAt: instantOf(createdAt + lengthMs), ...contentOf(recurring) };
}

const contentOf = ({
  matchers,
  createdBy,
  comment,
  annotations,
}: RecurringSilence): Pick<Silence, 'matcherSets' | 'createdBy' | 'comment' | 'annotations'> => ({
  matcherSets: [matchers],
  createdBy,
  comment,
  annotations: LabelSet.of(Object.entries(annotations)),
});
