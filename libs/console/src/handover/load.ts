/** Says how often people were notified in a shift. */
import { counted, formatCount, HOUR_MS, iso } from '../shared/words.ts';
import { countsOf, type Messages } from './report.ts';
import { type Shift } from './shift.ts';

interface Load {
  /** Each hour of the shift, oldest first. */
  readonly hours: readonly { readonly at: string; readonly count: number }[];
  readonly most: number;
  readonly summary: string;
}

export function loadOf({ sent }: Messages, { now, since }: Shift): Load {
  const first = new Date(since).setMinutes(0, 0, 0);
  const hourOf = (at: number): number => Math.floor((Math.min(at, now) - first) / HOUR_MS);
  const counts = countsOf(sent.map(({ at }) => hourOf(Date.parse(at))));
  const hours = Array.from({ length: hourOf(now) + 1 }, (_, hour) => ({
    at: iso(first + hour * HOUR_MS),
    count: counts.get(hour) ?? 0,
  }));
  const [busiest] = counts;
  if (busiest === undefined) return { hours, most: 0, summary: 'No message about a firing alert was found.' };
  const [hour, most] = busiest;
  const receivers = [...countsOf(sent.map(({ receiver }) => receiver))]
    .slice(0, 3)
    .map(([name, count]) => `${name} got ${formatCount(count)}`);
  const peak = `${most === sent.length ? 'all' : formatCount(most)} in the hour from ${iso(first + hour * HOUR_MS)}`;
  return {
    hours,
    most,
    summary: `${counted(sent.length, 'message')} about firing alerts, ${peak}. ${receivers.join(', ')}.`,
  };
}
