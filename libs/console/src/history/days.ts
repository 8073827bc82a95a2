/** Days in the time zone of the reader. Some have 23 or 25 hours. */
import { HOUR_MS } from '../shared/words.ts';

export interface Day {
  readonly from: Date;
  /** The next day begins here. */
  readonly to: Date;
}

/** Returns `count` days, oldest first. The last one contains `end`. */
export function daysUntil(end: Date, count: number): readonly Day[] {
  const midnight = (offset: number): Date =>
    new Date(end.getFullYear(), end.getMonth(), end.getDate() + offset);
  return Array.from({ length: count }, (_, index) => ({
    from: midnight(index + 1 - count),
    to: midnight(index + 2 - count),
  }));
}

/** The first of the `hours` begins with the first day. */
export function sumsByDay(days: readonly Day[], hours: readonly number[]): readonly number[] {
  const hourOf = (at: Date): number => Math.round((at.getTime() - (days[0]?.from.getTime() ?? 0)) / HOUR_MS);
  return days.map(({ from, to }) =>
    hours.slice(hourOf(from), hourOf(to)).reduce((sum, each) => sum + each, 0),
  );
}

export const dayName = ({ from }: Day): string =>
  from.toLocaleDateString('en-US', { month: 'short', day: 'numeric' });
