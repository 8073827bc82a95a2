import type { SentNotification } from '@tocsin/api';
import { formatCount } from './words.ts';

type Tried = Pick<SentNotification, 'attempts' | 'attemptsLeftOut' | 'mayHaveEarlierAttempts'>;

/** Returns how often the notifications were tried, such as `44` or `at least 5,000`. Answers do not list every attempt. */
export function attemptCount(notifications: readonly Tried[]): string {
  const count = notifications.reduce(
    (sum, { attempts, attemptsLeftOut = 0 }) => sum + attempts.length + attemptsLeftOut,
    0,
  );
  return `${notifications.some((each) => each.mayHaveEarlierAttempts) ? 'at least ' : ''}${formatCount(count)}`;
}
