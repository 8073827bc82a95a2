/**
 * @module model/time-interval
 *
 * Time intervals, during which routes are muted or active (tests/conformance/spec/alertmanager.md 1.7). An interval is a named
 * list of specifications, and contains an instant if one of them does. In a specification all given fields must
 * match. A field matches if one of its ranges does.
 *
 * Times are local times of the time zone. When the clock changes, an hour that is skipped never occurs, and one
 * that is repeated occurs twice.
 */
import { AppError } from '@tocsin/kernel';
import { daysInMonth } from './calendar.ts';
import { localZone } from './local-zone.ts';

/** A named list of specifications. It contains an instant if any of them does. */
export interface NamedTimeInterval {
  readonly name: string;
  readonly specs?: readonly TimeIntervalSpec[];
  /** `nowMs` is in milliseconds since the epoch. */
  contains(nowMs: number): boolean;
}

/** Includes both ends. */
export interface IntegerRange {
  readonly begin: number;
  readonly end: number;
}

/** Minutes since midnight, from 0 to 1440. The end is not included. */
export interface TimeRange {
  readonly startMinute: number;
  readonly endMinute: number;
}

/** A missing field always matches, and an empty list never. */
export interface TimeIntervalSpec {
  readonly times?: readonly TimeRange[];
  /** 0 is Sunday. */
  readonly weekdays?: readonly IntegerRange[];
  /** 1 to 31, or -31 to -1 to count from the end of the month. */
  readonly daysOfMonth?: readonly IntegerRange[];
  /** 1 is January. Numbers above 12 never match. */
  readonly months?: readonly IntegerRange[];
  readonly years?: readonly IntegerRange[];
  /** An IANA name, `UTC`, or `Local` for the time zone of the process. The default is UTC. */
  readonly location?: string;
}

export function createTimeInterval(name: string, specs: readonly TimeIntervalSpec[]): NamedTimeInterval {
  let knownMinute = Number.NaN;
  let isContained = false;
  const containsMinute = (nowMs: number): boolean => {
    const minute = Math.floor(nowMs / 60_000);
    if (minute !== knownMinute) isContained = specs.some((spec) => specContains(spec, nowMs));
    knownMinute = minute;
    return isContained;
  };
  return { name, specs, contains: containsMinute };
}

export function specContains(spec: TimeIntervalSpec, nowMs: number): boolean {
  const local = localTime(spec.location ?? 'UTC', nowMs);
  return (
    isInAny(
      spec.times,
      (range) => local.minuteOfDay >= range.startMinute && local.minuteOfDay < range.endMinute,
    ) &&
    isInAny(spec.daysOfMonth, (range) => containsDay(range, local)) &&
    isInAny(spec.months, (range) => contains(range, local.month)) &&
    isInAny(spec.weekdays, (range) => contains(range, local.weekday)) &&
    isInAny(spec.years, (range) => contains(range, local.year))
  );
}

const isInAny = <T>(ranges: readonly T[] | undefined, isIn: (range: T) => boolean): boolean =>
  ranges === undefined || ranges.some(isIn);
const contains = (range: IntegerRange, value: number): boolean => range.begin <= value && value <= range.end;

// The length of the month must come from the calendar. If it were computed in hours, a day would be lost when
// summer time starts.
function containsDay(range: IntegerRange, { day, month, year }: LocalTime): boolean {
  const days = daysInMonth(year, month);
  const fromStart = (value: number): number => (value < 0 ? days + value + 1 : value);
  const begin = fromStart(range.begin);
  if (begin > days) return false;
  const clamp = (value: number): number => Math.min(days, Math.max(-days, value));
  return clamp(begin) <= day && day <= clamp(fromStart(range.end));
}

interface LocalTime {
  readonly minuteOfDay: number;
  /** 0 is Sunday. */
  readonly weekday: number;
  readonly day: number;
  readonly month: number;
  readonly year: number;
}

interface Zone {
  readonly format: Intl.DateTimeFormat;
  /** The minute since the epoch for which `local` was computed. All groups of a flush need the same one. */
  minute: number;
  local: LocalTime;
  /** The day since the epoch for which `offsetMs` was computed. */
  day: number;
  /** Undefined if the clock changes on that day. */
  offsetMs: number | undefined;
}

/** The time zones that were used so far. There are only about 600, and a configuration uses few of them. */
const zones = new Map<string, Zone>();
const UNKNOWN: LocalTime = { minuteOfDay: 0, weekday: 0, day: 0, month: 0, year: 0 };

/** Throws RangeError for an unknown name. All spellings of a name share one zone, which takes 30 KB. */
function zoneOf(location: string): Zone {
  const key = location.toLowerCase();
  let zone = zones.get(key);
  if (zone === undefined) {
    zone = {
      format: zoneFormat(location),
      minute: Number.NaN,
      local: UNKNOWN,
      day: Number.NaN,
      offsetMs: undefined,
    };
    zones.set(key, zone);
  }
  return zone;
}

function localTime(location: string, nowMs: number): LocalTime {
  if (location === 'Local') return shifted(nowMs, localZone().at(Math.floor(nowMs / 1000)).offset * 1000);
  const zone = zoneOf(location);
  const minute = Math.floor(nowMs / 60_000);
  if (zone.minute !== minute) {
    zone.local = fromOffsetOfDay(zone, nowMs) ?? readParts(zone.format, nowMs);
    zone.minute = minute;
  }
  return zone.local;
}

const DAY_MS = 86_400_000;

/** Previews go through days minute by minute, and `Intl` is too slow for that. So it is asked only twice a day. */
function fromOffsetOfDay(zone: Zone, nowMs: number): LocalTime | undefined {
  const today = Math.floor(nowMs / DAY_MS);
  // Until 1972, some offsets were no whole minutes.
  if (today < 3 * 365) return undefined;
  if (zone.day !== today) {
    const [first, last] = [today * DAY_MS, (today + 1) * DAY_MS - 60_000].map((at) =>
      offsetOf(readParts(zone.format, at), at),
    );
    zone.day = today;
    zone.offsetMs = first === last ? first : undefined;
  }
  return zone.offsetMs === undefined ? undefined : shifted(nowMs, zone.offsetMs);
}

function shifted(nowMs: number, offsetMs: number): LocalTime {
  const date = new Date(nowMs + offsetMs);
  return {
    minuteOfDay: date.getUTCHours() * 60 + date.getUTCMinutes(),
    weekday: date.getUTCDay(),
    day: date.getUTCDate(),
    month: date.getUTCMonth() + 1,
    year: date.getUTCFullYear(),
  };
}

const offsetOf = ({ year, month, day, minuteOfDay }: LocalTime, nowMs: number): number =>
  Date.UTC(year, month - 1, day, 0, minuteOfDay) - Math.floor(nowMs / 60_000) * 60_000;

/** Returns how far the clock of the time zone is ahead of UTC at that moment, in milliseconds. */
export function zoneOffsetMs(location: string, nowMs: number): number {
  return offsetOf(localTime(location, nowMs), nowMs);
}

function zoneFormat(location: string): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat('en-US', {
    timeZone: location === '' ? 'UTC' : location,
    calendar: 'gregory',
    numberingSystem: 'latn',
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    weekday: 'short',
    hour: 'numeric',
    minute: 'numeric',
  });
}

const WEEKDAY_PARTS: readonly string[] = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];

function readParts(format: Intl.DateTimeFormat, nowMs: number): LocalTime {
  const parts = new Map(format.formatToParts(nowMs).map(({ type, value }) => [type, value]));
  const number = (type: Intl.DateTimeFormatPartTypes): number => Number(parts.get(type));
  return {
    minuteOfDay: number('hour') * 60 + number('minute'),
    weekday: WEEKDAY_PARTS.indexOf(parts.get('weekday') ?? ''),
    day: number('day'),
    month: number('month'),
    year: number('year'),
  };
}

/** Throws AppError `invalid` for an unknown time zone. */
export function checkLocation(location: string): void {
  if (location === '' || location === 'UTC' || location === 'Local') return;
  const unknown = (): AppError => AppError.invalid(`unknown time zone ${location}`);
  // JavaScript accepts offsets such as +01:00 as time zones, but peers do not.
  if (!/^[A-Za-z][A-Za-z0-9_+/-]{0,63}$/.test(location)) throw unknown();
  let resolved: string;
  try {
    resolved = zoneOf(location).format.resolvedOptions().timeZone;
  } catch {
    throw unknown();
  }
  // Peers look up names in a file system, where upper and lower case matter.
  if (resolved !== location && resolved.toLowerCase() === location.toLowerCase()) throw unknown();
}
