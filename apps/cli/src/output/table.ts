/** Tables, dates and safe texts for terminals. */
import { AppError } from '@tocsin/kernel';
import { formatMillis, instantOf, parseInstant, type Instant } from '@tocsin/model';
import { parsePrometheusDurationMs } from '@tocsin/settings';
import { timeOf } from '@tocsin/templates';
import { printable } from './printable.ts';

export { printable };

const GAP = '  ';

/** Columns are separated by two spaces. The last one is padded as well, because scripts cut by position. */
export function table(rows: readonly (readonly string[])[]): readonly string[] {
  const clean = rows.map((row) => row.map(printable));
  const widths: number[] = [];
  for (const row of clean) {
    for (const [column, cell] of row.entries())
      widths[column] = Math.max(widths[column] ?? 0, lengthOf(cell));
  }
  return clean.map((row) =>
    row.map((cell, column) => cell + ' '.repeat((widths[column] ?? 0) - lengthOf(cell)) + GAP).join(''),
  );
}

const lengthOf = (text: string): number => [...text].length;

/** A date of the API in Go's layout and its original time zone. Invalid dates are shown unchanged. */
export function showDate(text: string | undefined, layout: string): string {
  const instant = parseInstant(text ?? '');
  return instant === undefined ? (text ?? '') : timeOf(instant).format(layout);
}

/** A date of the command line. Throws AppError `invalid`. */
export function dateOf(flag: string, text: string): Instant {
  const instant = parseInstant(text);
  if (instant === undefined)
    throw AppError.invalid(
      `--${flag} ${text}: expected a time like 2026-01-31T15:04:05Z or 2026-01-31T15:04:05+01:00`,
    );
  return instant;
}

/** Reads the flag `--since`, and returns that time for a query. Throws AppError `invalid`. */
export function sinceOf(text: string, now: number): string {
  const since = parsePrometheusDurationMs(text);
  if (since === undefined) throw AppError.invalid(`--since: expected a duration such as 2h, found ${text}`);
  return formatMillis(instantOf(now - since));
}
