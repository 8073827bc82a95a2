/**
 * Each tenant looks every few seconds for edits, late evaluations and unsent alerts, and usually finds nothing. Waking
 * the process costs far more than that. So these timers are rounded to whole seconds, and those of one second share one.
 */
import type { Cancel, Seams, Timers } from '@tocsin/kernel';

const STEP_MS = 1_000;

export function sharedTimers({ clock, timers }: Pick<Seams, 'clock' | 'timers'>): Timers {
  const steps = new Map<number, { readonly runs: Set<() => void>; readonly cancel: Cancel }>();
  const runStep = (at: number): void => {
    const runs = steps.get(at)?.runs ?? [];
    steps.delete(at);
    for (const run of runs) run();
  };
  return {
    after(delayMs, run) {
      if (delayMs < STEP_MS) return timers.after(delayMs, run);
      const now = clock.mono();
      const at = Math.round((now + delayMs) / STEP_MS) * STEP_MS;
      const step = steps.get(at) ?? { runs: new Set(), cancel: timers.after(at - now, () => runStep(at)) };
      steps.set(at, step);
      step.runs.add(run);
      return () => {
        if (!step.runs.delete(run) || step.runs.size > 0) return;
        step.cancel();
        steps.delete(at);
      };
    },
  };
}
