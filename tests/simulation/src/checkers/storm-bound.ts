/** Each replica sends at most one notification per flush, whatever happens outside. */
import type { Arrival } from '../world/sink.ts';
import type { Checker, Violation } from './checker.ts';

export const stormBound: Checker = ({ universe }) =>
  universe.alertmanagers.flatMap((replica) => {
    const violations: Violation[] = [];
    const delivered = new Set<string>();
    for (const { incarnation, event } of replica.events) {
      const { decision } = event;
      if (decision.type !== 'delivered') continue;
      const id = `${incarnation} ${decision.notificationId}`;
      if (delivered.has(id))
        violations.push({
          claim: 'one message per flush',
          at: event.at,
          what: `${replica.name} delivered ${decision.notificationId.slice(0, 8)} of ${decision.groupKey} twice`,
        });
      delivered.add(id);
    }
    violations.push(...tooMany(universe.sink.arrivals, replica.name));
    return violations;
  });

/**
 * A group flushes at most once per group interval, and once more after a start or reload. Answers may be
 * late.
 */
function tooMany(arrivals: readonly Arrival[], by: string): Violation[] {
  const seen = new Map<string, Arrival>();
  const violations: Violation[] = [];
  for (const arrival of arrivals) {
    // Ignored, because outages are random: one may begin right when the end of the previous one is notified.
    if (arrival.by !== by || arrival.groupKey.includes('DataSourceOutage')) continue;
    const key = `${arrival.receiver} ${arrival.groupKey}`;
    const before = seen.get(key);
    seen.set(key, arrival);
    if (before === undefined || endsMissedAlert(before, arrival)) continue;
    // Two IDs at the same moment mean two notifications in one flush.
    if (before.id !== arrival.id && arrival.at - before.at < SAME_FLUSH_MS)
      violations.push({
        claim: 'one message per flush',
        at: arrival.at,
        what: `${by} notified ${key} twice within ${arrival.at - before.at} ms`,
      });
  }
  return violations;
}
const SAME_FLUSH_MS = 100;

/** An alert that ended during coordination is sent as firing, and its end follows at once. */
const endsMissedAlert = (before: Arrival, { resolved }: Arrival): boolean =>
  ['first notification', 'new alerts added'].includes(before.reason) &&
  resolved.some((fingerprint) => before.firing.includes(fingerprint));
