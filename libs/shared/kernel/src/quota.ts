/**
 * @module kernel/quota
 *
 * Keeps one author from using up a quota of a tenant, such as the number of its recurring silences. `Shares` cannot do
 * that, because what is stored cannot be taken back. So an author may hold half of what the others leave. The first of
 * them gets half of the quota, the second a quarter, and so on.
 */
import { hasRight } from './access/guard.ts';
import { AppError } from './errors.ts';
import type { HttpRequest } from './http.ts';

/** Administrators may use a whole quota. Without a security file, everybody is one. */
export const isLimitedCaller = ({ identity, scope }: Pick<HttpRequest, 'identity' | 'scope'>): boolean =>
  scope !== undefined || !hasRight(identity, 'administer');

interface QuotaWish {
  /** The unit of all numbers, such as `recurring silences`. */
  readonly what: string;
  readonly max: number;
  /** What all authors hold now. */
  readonly used: number;
  /** The part of `used` that this author holds. */
  readonly owned: number;
  /** The default is 1. */
  readonly wanted?: number;
}

/** Throws AppError `limit` if the author would hold more than its share. The caller checks `max` itself. */
export function requireShareOfQuota({ owned, max, used, wanted = 1, what }: QuotaWish): void {
  const share = Math.ceil(Math.max(0, max - used + owned) / 2);
  if (owned + wanted <= share) return;
  throw new AppError(
    'limit',
    `expected at most ${share} ${what} of one author, found ${owned + wanted}; each author may use half of what the others leave of ${max}. Remove some of yours, or ask an administrator`,
  );
}
