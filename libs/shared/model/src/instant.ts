import type { WallMs } from '@tocsin/kernel';
import { dateOf, dayNumber, daysInMonth } from './calendar.ts';
import { ownCopy } from './shared-text.ts';

/**
 * A point in time with nanoseconds, as in the protocol: replicas order log entries by nanoseconds, and webhooks
 * show them. Code that only waits uses milliseconds (`WallMs`).
 */
export interface Instant {
  /** Seconds since the Unix epoch. Negative before it. */
  readonly seconds: number;
  /** 0 to 999,999,999, always added to the seconds. */
  readonly nanos: number;
  /** The time zone in which the instant was written, in minutes east of UTC. Only used to show it. */
  readonly offsetMinutes: number;
}

/** The zero time of Go, 0001-01-01T00:00:00Z. In the protocol it means "no time given". */
export const zeroInstant: Instant = { seconds: -62_135_596_800, nanos: 0, offsetMinutes: 0 };
export const isZeroInstant = (instant: Instant): boolean =>
  instant.seconds === zeroInstant.seconds && instant.nanos === 0;

/** Returns the same object for the same time, so that all alerts of a batch share it. */
export function instantOf(ms: WallMs): Instant {
  if (ms === lastMs) return lastInstant;
  const seconds = Math.floor(ms / 1000);
  lastInstant = { seconds, nanos: Math.round((ms - seconds * 1000) * 1e6) % 1e9, offsetMinutes: 0 };
  lastMs = ms;
  return lastInstant;
}

let lastMs: WallMs = 0;
let lastInstant: Instant = { seconds: 0, nanos: 0, offsetMinutes: 0 };

/** Fractions of a millisecond are cut off. */
export const msOf = (instant: Instant): WallMs => instant.seconds * 1000 + Math.floor(instant.nanos / 1e6);

export function compareInstants(
  left: Pick<Instant, 'seconds' | 'nanos'>,
  right: Pick<Instant, 'seconds' | 'nanos'>,
): number {
  return left.seconds === right.seconds ? left.nanos - right.nanos : left.seconds - right.seconds;
}

export const laterOf = (instant: Instant, other: Instant | undefined): Instant =>
  other !== undefined && compareInstants(other, instant) > 0 ? other : instant;

/** `ms` may be negative. */
export function addMs(instant: Instant, ms: number): Instant {
  const wholeSeconds = Math.floor(ms / 1000);
  let seconds = instant.seconds + wholeSeconds;
  let nanos = instant.nanos + Math.round((ms - wholeSeconds * 1000) * 1e6);
  if (nanos >= 1e9) {
    nanos -= 1e9;
    seconds++;
  }
  return { seconds, nanos, offsetMinutes: instant.offsetMinutes };
}

// Matches RFC 3339 and the shorter forms that the API of Alertmanager accepts.
const PATTERN =
  /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,}))?)?(Z|[+-]\d\d:?\d\d)?)?$/;

/**
 * Parses RFC 3339 with or without seconds, fraction and time zone (by default UTC), or only a date (midnight in
 * UTC). Undefined for anything else, including impossible dates. Digits after the ninth of a fraction are ignored.
 */
export function parseInstant(text: string): Instant | undefined {
  return parseUtc(text) ?? parseAny(text);
}

/** Position and length of each number in `YYYY-MM-DDTHH:MM`, and the character after it. */
const FIELDS = [
  [0, 4, 0x2d],
  [5, 2, 0x2d],
  [8, 2, 0x54],
  [11, 2, 0x3a],
  [14, 2, 0x3a],
] as const;
const SECOND_AT = 17;

/**
 * Parses the format that Go writes for UTC. This is much faster, because it happens thousands of times per second.
 * Undefined for other formats.
 */
function parseUtc(text: string): Instant | undefined {
  const last = text.length - 1;
  if (last < SECOND_AT + 2 || last > SECOND_AT + 12 || text.charCodeAt(last) !== 0x5a) return undefined;
  const minuteText = text.slice(0, SECOND_AT);
  let minute = parsedMinutes.get(minuteText);
  if (minute === undefined) {
    for (const [at, length, after] of FIELDS) if (text.charCodeAt(at + length) !== after) return undefined;
    const parsed = parseAny(`${minuteText}00Z`);
    if (parsed === undefined) return undefined;
    minute = parsed.seconds;
    if (parsedMinutes.size >= MINUTES_REMEMBERED) parsedMinutes.clear();
    parsedMinutes.set(ownCopy(minuteText), minute);
  }
  const second = twoDigits(text, SECOND_AT);
  if (second < 0 || second > 59) return undefined;
  if (last === SECOND_AT + 2) return { seconds: minute + second, nanos: 0, offsetMinutes: 0 };
  if (text.charCodeAt(SECOND_AT + 2) !== 0x2e || last === SECOND_AT + 3) return undefined;
  let nanos = 0;
  for (let at = SECOND_AT + 3, unit = 1e8; at < last; at++, unit /= 10) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < 0 || digit > 9) return undefined;
    nanos += digit * unit;
  }
  return { seconds: minute + second, nanos, offsetMinutes: 0 };
}

function twoDigits(text: string, at: number): number {
  const tens = text.charCodeAt(at) - 0x30;
  const ones = text.charCodeAt(at + 1) - 0x30;
  return tens < 0 || tens > 9 || ones < 0 || ones > 9 ? -1 : tens * 10 + ones;
}

/** Most times are close to each other, so parsing and formatting cache their latest minutes. */
const MINUTES_REMEMBERED = 1_024;
const parsedMinutes = new Map<string, number>();
const printedMinutes = new Map<number, string>();

function parseAny(text: string): Instant | undefined {
  const fields = PATTERN.exec(text);
  if (fields === null) return undefined;
  const [, year, month, day, hour = '0', minute = '0', second = '0', fraction = '', zone = 'Z'] = fields;
  const [y, mo, d, h, mi, s] = [year, month, day, hour, minute, second].map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  if (mo < 1 || mo > 12 || d < 1 || d > daysInMonth(y, mo) || h > 23 || mi > 59 || s > 59) return undefined;
  let offsetMinutes = 0;
  if (zone !== 'Z') {
    const digits = zone.replace(':', '');
    const hours = Number(digits.slice(1, 3));
    const minutes = Number(digits.slice(3, 5));
    if (hours > 23 || minutes > 59) return undefined;
    offsetMinutes = (digits.startsWith('-') ? -1 : 1) * (hours * 60 + minutes);
  }
  const seconds = dayNumber(y, mo, d) * 86_400 + h * 3600 + mi * 60 + s - offsetMinutes * 60;
  return { seconds, nanos: Number(fraction.slice(0, 9).padEnd(9, '0')), offsetMinutes };
}

/** Formats RFC 3339 with milliseconds in the time zone of the instant, as in the API. */
export function formatMillis(instant: Instant): string {
  return `${formatSeconds(instant)}.${three(Math.floor(instant.nanos / 1e6))}${formatOffset(instant.offsetMinutes)}`;
}

/** Formats RFC 3339 with up to nine digits and without trailing zeros, as in payloads. */
export function formatNanos(instant: Instant): string {
  const fraction = instant.nanos === 0 ? '' : `.${String(instant.nanos).padStart(9, '0').replace(/0+$/, '')}`;
  return `${formatSeconds(instant)}${fraction}${formatOffset(instant.offsetMinutes)}`;
}

function formatSeconds(instant: Instant): string {
  const local = instant.seconds + instant.offsetMinutes * 60;
  const minute = Math.floor(local / 60);
  let text = printedMinutes.get(minute);
  if (text === undefined) {
    if (printedMinutes.size >= MINUTES_REMEMBERED) printedMinutes.clear();
    printedMinutes.set(minute, (text = formatMinute(minute)));
  }
  return text + two(local - minute * 60);
}

/** Formats a minute since the epoch as `YYYY-MM-DDTHH:MM:`. */
function formatMinute(minute: number): string {
  const days = Math.floor(minute / 1440);
  const [year, month, day] = dateOf(days);
  const rest = minute - days * 1440;
  const date = `${String(year).padStart(4, '0')}-${two(month)}-${two(day)}`;
  return `${date}T${two(Math.floor(rest / 60))}:${two(rest % 60)}:`;
}

const TWO: readonly string[] = Array.from({ length: 100 }, (_, value) => String(value).padStart(2, '0'));
const THREE: readonly string[] = Array.from({ length: 1000 }, (_, value) => String(value).padStart(3, '0'));
const two = (value: number): string => TWO[value] ?? '';
const three = (value: number): string => THREE[value] ?? '';

function formatOffset(minutes: number): string {
  if (minutes === 0) return 'Z';
  const size = Math.abs(minutes);
  return `${minutes < 0 ? '-' : '+'}${two(Math.floor(size / 60))}:${two(size % 60)}`;
}

/** Writes a time as the API does: RFC 3339 in UTC, with milliseconds. */
export const iso = (at: WallMs): string => formatMillis(instantOf(at));
export const isoOrNull = (at: WallMs | undefined): string | null => (at === undefined ? null : iso(at));
