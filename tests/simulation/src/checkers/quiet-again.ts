/**
 * After a fault, the traffic between the replicas returns to its idle level. Otherwise the repair of one
 * pause has become the cause of the next, and the cluster stays overloaded for good.
 */
import type { Traffic } from '../world/cpu.ts';
import type { Universe } from '../world/universe.ts';
import type { Checker, Violation } from './checker.ts';

/** The replicas have joined by then, and most faults begin after the first window. */
const IDLE_FROM_MS = 10_000;
/** As long as the interval of push/pull, so that each window contains one. */
const WINDOW_MS = 30_000;
const FACTOR = 2;
/** Notifications go on during both windows, and the log grows between them. */
const WORKLOAD: Readonly<Traffic> = { messages: 300, bytes: 100_000 };

/** Must be called before the run. It compares the last 30 seconds with an early window. */
export function watchTraffic(universe: Universe, lengthMs: number): Checker {
  const idle = measure(universe, IDLE_FROM_MS);
  const last = measure(universe, lengthMs - WINDOW_MS);
  return () =>
    (['messages', 'bytes'] as const).flatMap((unit): Violation[] => {
      const max = FACTOR * idle[unit] + WORKLOAD[unit] * universe.alertmanagers.length;
      if (last[unit] <= max) return [];
      const what = `the replicas sent ${last[unit]} ${unit} in the last ${WINDOW_MS} ms; they sent ${idle[unit]} when idle`;
      return [{ claim: 'traffic calms down', at: lengthMs, what }];
    });
}

/** The result is filled in during the run. */
function measure({ alertmanagers, world }: Universe, from: number): Readonly<Traffic> {
  const traffic: Traffic = { messages: 0, bytes: 0 };
  const add = (sign: number) => (): void => {
    for (const { cpu } of alertmanagers) {
      traffic.messages += sign * cpu.sent.messages;
      traffic.bytes += sign * cpu.sent.bytes;
    }
  };
  world.at(from, add(-1));
  world.at(from + WINDOW_MS, add(1));
  return traffic;
}
