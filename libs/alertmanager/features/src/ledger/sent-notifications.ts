/**
 * Combines attempts of all replicas into notifications. Replicas that send the same notification use the same ID, so
 * two deliveries with one ID are a duplicate.
 */
import type { SentNotification } from '@tocsin/api';
import type { LedgerAttempt } from '@tocsin/kernel';
import { iso } from '@tocsin/model';

/** Returns the notifications, newest first. */
export function sentNotifications(attempts: readonly LedgerAttempt[]): readonly SentNotification[] {
  return mergedNotifications(
    attempts.map((one) => {
      const { at, attempt, error, failure, latencyMs, replica, status, statusCode, traceId } = one;
      const shown = { at: iso(at), replica, attempt, status, statusCode, latencyMs, failure, error, traceId };
      return {
        id: one.notificationId,
        receiver: one.receiver,
        integration: one.integration,
        index: one.index,
        groupKey: one.groupKey,
        groupLabels: one.groupLabels,
        reason: one.reason,
        firing: one.firing,
        resolved: one.resolved,
        fingerprints: one.fingerprints,
        digestOf: one.digestOf ?? null,
        attempts: [{ ...shown, isRepeat: one.isRepeat ?? false }],
      };
    }),
  );
}

type Part = Omit<SentNotification, 'at' | 'outcome' | 'deliveredBy' | 'isDuplicate'>;

/** Combines what several replicas know about the same notifications. Returns them newest first. */
export function mergedNotifications(parts: readonly Part[]): readonly SentNotification[] {
  const byId = new Map<string, [Part, ...Part[]]>();
  for (const part of parts) {
    const known = byId.get(part.id);
    if (known === undefined) byId.set(part.id, [part]);
    else known.push(part);
  }
  return [...byId.values()]
    .map((same) => summarised(joined(same)))
    .sort((left, right) => timeOf(right) - timeOf(left));
}

const joined = (parts: readonly [Part, ...Part[]]): Part => ({
  ...withLeftOut(
    parts[0],
    parts.reduce((sum, { attemptsLeftOut = 0 }) => sum + attemptsLeftOut, 0),
  ),
  ...(parts.some((each) => each.mayHaveEarlierAttempts) && { mayHaveEarlierAttempts: true }),
  attempts: parts.flatMap(({ attempts }) => attempts),
});

const withLeftOut = <T extends Part>(part: T, attemptsLeftOut: number): T =>
  attemptsLeftOut === 0 ? part : { ...part, attemptsLeftOut };

/** A notification is no longer retried once its group has a newer one for the same integration. Both are newest first. */
export function withReplacedAsFailed(
  notifications: readonly SentNotification[],
): readonly SentNotification[] {
  const seen = new Set<string>();
  return notifications.map((each) => {
    const key = JSON.stringify([
      each.groupKey,
      each.receiver,
      each.integration,
      each.index,
      each.reason === 'escalation',
    ]);
    const isReplaced = each.outcome === 'retrying' && seen.has(key);
    seen.add(key);
    return isReplaced ? { ...each, outcome: 'failed' } : each;
  });
}

/** Keeps the `latest` attempts, all deliveries and the first attempt of each replica, and counts the others. */
export function shortened(notification: SentNotification, latest: number): SentNotification {
  const { attempts: all, attemptsLeftOut = 0 } = notification;
  if (all.length <= latest) return notification;
  const firsts = new Map(all.toReversed().map((each) => [each.replica, each]));
  const attempts = all.filter(
    (each, index) =>
      index >= all.length - latest || each.status === 'delivered' || firsts.get(each.replica) === each,
  );
  return withLeftOut({ ...notification, attempts }, attemptsLeftOut + all.length - attempts.length);
}

function summarised(part: Part): SentNotification {
  const byKey = new Map(part.attempts.map((each) => [`${each.at} ${each.replica}`, each]));
  const attempts = [...byKey.values()].sort((left, right) => timeOf(left) - timeOf(right));
  const delivered = attempts.filter(({ status }) => status === 'delivered');
  const sent = delivered.filter(({ isRepeat }) => !isRepeat);
  const last = attempts.at(-1);
  const success = delivered.some(({ failure }) => failure !== 'unconfirmed') ? 'delivered' : 'unconfirmed';
  return {
    ...part,
    attempts,
    at: (delivered[0] ?? last)?.at ?? '',
    outcome: delivered.length > 0 ? success : last?.status === 'retry' ? 'retrying' : 'failed',
    deliveredBy: [...new Set(sent.map(({ replica }) => replica))],
    isDuplicate: sent.length > 1,
  };
}

const timeOf = ({ at }: { readonly at: string }): number => Date.parse(at);
