/**
 * Parses and formats durations, which are milliseconds here. There are two notations:
 *
 * - Configuration files of Prometheus and Alertmanager use `1w2d3h4m5s6ms`, with whole numbers and the largest
 *   unit first (tests/conformance/spec/alertmanager.md 1.2).
 * - Flags use the notation of Go: `1h30m`, `1.5s` or `200us`, without units above the hour.
 */
import { AppError, orUndefined } from '@tocsin/kernel';

interface Unit {
  readonly name: string;
  readonly ms: number;
  /** Used only if the rest is a multiple of this unit. */
  readonly isExact: boolean;
}

const UNITS: readonly Unit[] = [
  { name: 'y', ms: 31_536_000_000, isExact: true },
  { name: 'w', ms: 604_800_000, isExact: true },
  { name: 'd', ms: 86_400_000, isExact: false },
  { name: 'h', ms: 3_600_000, isExact: false },
  { name: 'm', ms: 60_000, isExact: false },
  { name: 's', ms: 1000, isExact: false },
  { name: 'ms', ms: 1, isExact: false },
];

/** 2^63-1 nanoseconds, which is the maximum in Go and therefore for peers. */
export const MAX_DURATION_MS = 9_223_372_036_854;
/** Long enough for any duration, and short enough for an error text. */
const MAX_DURATION_TEXT = 256;

/** Parses a duration in a configuration file. Throws AppError `invalid` with the text of Alertmanager. */
export function parseDuration(text: string): number {
  if (text === '0') return 0;
  if (text === '') throw AppError.invalid('empty duration string');
  const bad = (): AppError =>
    AppError.invalid(`not a valid duration string: ${JSON.stringify(text.slice(0, MAX_DURATION_TEXT))}`);
  if (text.length > MAX_DURATION_TEXT) throw bad();
  let total = 0;
  let rest = text;
  let lastUnit = -1;
  while (rest !== '') {
    const [part, digits, name] = /^(\d+)(\D+)/.exec(rest) ?? [];
    if (part === undefined || digits === undefined || name === undefined) throw bad();
    rest = rest.slice(part.length);
    const position = UNITS.findIndex((unit) => unit.name === name);
    const unit = UNITS[position];
    if (unit === undefined)
      throw AppError.invalid(`unknown unit ${JSON.stringify(name)} in duration ${JSON.stringify(text)}`);
    if (position <= lastUnit) throw bad();
    lastUnit = position;
    total += Number(digits) * unit.ms;
    if (total > MAX_DURATION_MS) throw AppError.invalid('duration out of range');
  }
  return total;
}

/** Like `parseDuration`, but returns undefined if the text is invalid. */
export const parsePrometheusDurationMs = (text: string): number | undefined =>
  orUndefined(() => parseDuration(text));

/** Formats a duration for a configuration file. Fractions of a millisecond are cut off. */
export function formatDuration(ms: number): string {
  let rest = Math.trunc(Math.abs(ms));
  if (rest === 0) return '0s';
  let text = ms < 0 ? '-' : '';
  for (const unit of UNITS) {
    if (unit.isExact && rest % unit.ms !== 0) continue;
    const count = Math.floor(rest / unit.ms);
    if (count === 0) continue;
    text += `${count}${unit.name}`;
    rest -= count * unit.ms;
  }
  return text;
}

/** There are two characters for micro: U+00B5 and U+03BC. */
const goUnits: ReadonlyMap<string, number> = new Map([
  ['ns', 1e-6],
  ['us', 1e-3],
  ['\u00b5s', 1e-3],
  ['\u03bcs', 1e-3],
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000],
]);

/**
 * Parses a duration like Go's `time.ParseDuration`. Returns undefined if it is invalid. `0` is the only
 * number that needs no unit.
 */
export function parseGoDurationMs(text: string): number | undefined {
  if (text.length > MAX_DURATION_TEXT) return undefined;
  const sign = text.startsWith('-') ? -1 : 1;
  const body = text.replace(/^[-+]/, '');
  if (body === '0') return 0;
  if (!/^(?:(?:\d+\.?\d*|\.\d+)(?:[nuµμm]?s|m|h))+$/.test(body)) return undefined;
  let total = 0;
  for (const [, amount, unit = ''] of body.matchAll(/([\d.]+)([^\d.]+)/g))
    total += Number(amount) * (goUnits.get(unit) ?? 0);
  // Whole nanoseconds: 1.001 * 1000 is less than 1001.
  return total <= MAX_DURATION_MS ? (sign * Math.round(total * 1e6)) / 1e6 : undefined;
}
