import { HOUR_MS } from '../shared/words.ts';

/** The next shift is taken to be as long as the last one, but at least this long. */
const SHIFT_MIN_MS = 12 * HOUR_MS;
const HISTORY_MS = 30 * 24 * HOUR_MS;

/** Times are in milliseconds since 1970. */
export interface Shift {
  readonly since: number;
  readonly now: number;
  readonly nextEndsAt: number;
}

/** Reads `08:00` (the last time that it was so late here), `12h`, `7d` or a date with a time. Throws for anything else. */
export function shiftOf(text: string, now: number): Shift {
  const since = startOf(text, now);
  if (since <= now && since >= now - HISTORY_MS)
    return { since, now, nextEndsAt: now + Math.max(SHIFT_MIN_MS, now - since) };
  throw new Error(
    `since: expected a time in the last 30 days, like 08:00, 12h or 7d, found ${JSON.stringify(text)}`,
  );
}

function startOf(text: string, now: number): number {
  const [, count, unit] = /^(\d+)([hd])$/.exec(text) ?? [];
  if (count !== undefined) return now - Number(count) * HOUR_MS * (unit === 'd' ? 24 : 1);
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  if (hours === undefined) return /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : NaN;
  const date = new Date(now);
  if (date.setHours(Number(hours), Number(minutes), 0, 0) > now) date.setDate(date.getDate() - 1);
  return date.getTime();
}
