/** People are not notified of an alert that has been silenced for longer than the convergence bound. */
import { timings } from '../timings.ts';
import type { Checker, Violation } from './checker.ts';
import { faultyMs } from './checker.ts';

/** Time for gossip and for the turns of all replicas, because silences are checked when a flush begins. */
const convergenceMs = (replicas: number): number => 3_000 + replicas * timings.peerTimeoutMs;

export const silenceObeyed: Checker = ({ universe, silences, troubles, faults, slackMs }) => {
  const violations: Violation[] = [];
  for (const silence of silences) {
    if (silence.answeredAt === undefined) continue;
    const bound = convergenceMs(universe.alertmanagers.length);
    const usuallyKnownAt =
      silence.answeredAt + bound + faultyMs(faults, silence.at - 60_000, silence.answeredAt + bound) * 2;
    // A disconnected replica only learns about the silence after it has reconnected, however long that takes.
    const metAt = faults
      .filter(({ kind, at }) => (kind === 'partition' || kind === 'bus') && at <= usuallyKnownAt)
      .map(({ until }) => until);
    const from = Math.max(usuallyKnownAt, ...metAt.map((at) => at + bound));
    const muted = new Set(
      troubles.filter(({ instance }) => instance === silence.instance).map(({ fingerprint }) => fingerprint),
    );
    for (const { at, by, firing } of universe.sink.arrivals) {
      // A clock that is fast ends the silence earlier.
      if (at < from + slackMs || at >= silence.until - slackMs) continue;
      const notified = firing.filter((fingerprint) => muted.has(fingerprint));
      if (notified.length === 0) continue;
      violations.push({
        claim: 'silences hold',
        at,
        what: `${by} notified of ${notified.join(', ')} on ${silence.instance}, silenced since ${silence.answeredAt} ms`,
      });
    }
  }
  return violations;
};
