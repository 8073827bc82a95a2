/**
 * @module alertmanager-features/managed-silences/schedule
 *
 * Computes the windows of a recurring silence. They follow the clock on the wall of a time zone, so "22:00 to 06:00"
 * lasts seven or nine hours in the nights when that clock changes.
 *
 * A time that occurs twice starts a window at its first occurrence and ends one at its second. If the start is
 * skipped, the whole window moves forward with the clock, as the jobs do whose noise it hides.
 */
import { AppError, parseField, type WallMs } from '@tocsin/kernel';
import {
  checkLocation,
  parseDaysOfMonth,
  parseTimeOfDay,
  parseWeekdays,
  specContains,
  zoneOffsetMs,
  type TimeIntervalSpec,
} from '@tocsin/model';

const DAY_MS = 86_400_000;
/** The rarest combination of a weekday and a day of the month occurs within this time. */
const SEARCH_MS = 2 * 366 * DAY_MS;

export interface Schedule {
  /** Times are `HH:MM`. An end that is not after the start is on the next day. */
  readonly from: string;
  readonly to: string;
  /** This is an IANA name, such as `Europe/Berlin`. */
  readonly timeZone: string;
  /** A window starts on days that match both lists, written as in `time_intervals`. An empty list matches all. */
  readonly weekdays: readonly string[];
  readonly daysOfMonth: readonly string[];
}

export interface SilenceWindow {
  /** The local date of the start, in days since 1970. It does not depend on the rules of the time zone. */
  readonly day: number;
  readonly startsAt: WallMs;
  readonly endsAt: WallMs;
}

interface ParsedSchedule {
  readonly days: TimeIntervalSpec;
  readonly fromMs: number;
  /** A window has this length unless the clock changes. */
  readonly lengthMs: number;
}

/** Throws AppError `invalid`, which names the field. */
export function parseSchedule({ from, to, weekdays, daysOfMonth }: Schedule): ParsedSchedule {
  const fromMs = parseField('schedule.from', 'a time such as 22:00', from, parseTimeOfDay) * 60_000;
  const toMs = parseField('schedule.to', 'a time such as 06:00', to, parseTimeOfDay) * 60_000;
  const days = {
    ...(weekdays.length > 0 && {
      weekdays: weekdays.map((each) =>
        parseField('schedule.weekdays', 'days such as monday:friday', each, parseWeekdays),
      ),
    }),
    ...(daysOfMonth.length > 0 && {
      daysOfMonth: daysOfMonth.map((each) =>
        parseField('schedule.daysOfMonth', 'days such as 1:5', each, parseDaysOfMonth),
      ),
    }),
  };
  return { days, fromMs, lengthMs: (toMs - fromMs + DAY_MS) % DAY_MS || DAY_MS };
}

/** Throws AppError `invalid`. The zone of the process is refused, because replicas may have different ones. */
export function checkTimeZone(timeZone: string): void {
  if (timeZone === '' || timeZone === 'Local')
    throw AppError.invalid(
      `schedule.timeZone: expected a name such as Europe/Berlin or UTC, found "${timeZone}"`,
    );
  parseField('schedule.timeZone', 'a zone such as Europe/Berlin', timeZone, checkLocation);
}

/** Yields the windows that end after `now` and start within `aheadMs`, the earliest first. */
export function* windowsOf(
  schedule: Schedule,
  now: WallMs,
  aheadMs: number = SEARCH_MS,
): Generator<SilenceWindow, void> {
  const { days, fromMs, lengthMs } = parseSchedule(schedule);
  for (let day = Math.floor(now / DAY_MS) - 2; (day - 1) * DAY_MS <= now + aheadMs; day++) {
    if (!specContains(days, day * DAY_MS)) continue;
    const start = momentsOf(schedule.timeZone, day * DAY_MS + fromMs);
    const endsAt = start.isSkipped
      ? start.first + lengthMs
      : momentsOf(schedule.timeZone, day * DAY_MS + fromMs + lengthMs).last;
    if (endsAt > now && start.first <= now + aheadMs) yield { day, startsAt: start.first, endsAt };
  }
}

/** Finds the moments at which the clock of the zone shows `local`, which is written as if it were UTC. */
function momentsOf(zone: string, local: number): { first: WallMs; last: WallMs; isSkipped: boolean } {
  const before = local - zoneOffsetMs(zone, local - DAY_MS);
  const after = local - zoneOffsetMs(zone, local + DAY_MS);
  const real =
    before === after ? [before] : [before, after].filter((at) => at + zoneOffsetMs(zone, at) === local);
  return { first: real[0] ?? before, last: real.at(-1) ?? before, isSkipped: real.length === 0 };
}
