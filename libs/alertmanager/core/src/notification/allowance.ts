/**
 * @module alertmanager-core/notification/allowance
 *
 * Limits how long a replica waits for the others once its turn has come: for catching up, for answers to its
 * claims, and for doing both again after a pause. Each of these waits can start again, so a replica that pauses
 * often would never send if each had its own limit. They share one allowance, whose end is the latest start of
 * the notification (docs/design/who-sends.md).
 *
 * One long pause must not use up everything, since a peer has probably sent during it. So the allowance has a
 * last part, which begins only when the replica runs again.
 */

/** What is left, in milliseconds: from 4,500 down to 0. */
export type Allowance = number;

export const FULL_ALLOWANCE: Allowance = 4_500;
const LAST_PART_MS = 1_500;

export const isLastPart = (left: Allowance): boolean => left <= LAST_PART_MS;

/** How long a wait may take before `afterWait` must be applied, in milliseconds. */
export const nextWaitMs = (left: Allowance): number => (isLastPart(left) ? left : left - LAST_PART_MS);

export const afterWait = (left: Allowance, waitedMs: number): Allowance =>
  left - Math.min(waitedMs, nextWaitMs(left));

/**
 * The receivers did not send a request, because a process had paused. They do not check requests of the last
 * part, so the third request is sent in any case.
 */
export const afterOutdatedRequest = (left: Allowance, waitedMs: number): Allowance =>
  afterWait(left, Math.max(waitedMs, LAST_PART_MS));
