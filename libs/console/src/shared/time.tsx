import type { ReactElement } from 'react';
import { formatTime } from './words.ts';

/** Local time, with UTC in the tooltip. */
export const Time = ({
  at,
  now,
  strong = false,
  withSeconds = false,
}: {
  readonly at: string;
  readonly now: string;
  readonly strong?: boolean;
  readonly withSeconds?: boolean;
}): ReactElement => (
  <time dateTime={at} title={at} className={strong ? 'strong' : undefined}>
    {formatTime(at, now, withSeconds)}
  </time>
);
