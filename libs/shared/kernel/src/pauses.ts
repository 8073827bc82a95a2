/**
 * @module kernel/pauses
 *
 * A thread can stop at any moment: its machine is short of CPU, its virtual machine is moved, or one task runs long.
 * When it continues, its timers are overdue and its input is still unread. A peer then seems silent, and an alert seems
 * to have timed out, although the fault is our own. Others may also have taken over its work in the meantime.
 *
 * Nothing tells a thread that it has paused. So each thread has one detector, which ticks four times a second while
 * anybody watches. A pause is a long time without a tick. Each watcher says from which length it cares, and what to do.
 *
 * - After a pause, other callbacks may run before the tick. A watcher must call `check` before it decides anything.
 * - A watcher is called once for each pause, and only by the tick or by its own `check`.
 * - Only ticks prove that the event loop turns. A task that checks all the time and never yields is a pause, too.
 */
import type { Cancel, Clock, MonoMs, Timers } from './seams.ts';
import { runInOrder, type WorkKind } from './work-order.ts';

export const PAUSE_TICK_MS = 250;

export interface PauseWatcher {
  /** A longer time without a tick is a pause. It must be well above `PAUSE_TICK_MS`, and may change. */
  readonly longerThanMs: number;
  /** If set, the ticks wait in line with this kind of work, so that a growing backlog counts as a pause. */
  readonly behind?: WorkKind;
  /** `ms` is the time without a tick, which is up to `PAUSE_TICK_MS` longer than the pause. Must not throw. */
  onPause(ms: number): void;
  /** Called at each tick, after any `onPause`. */
  onTick?(): void;
}

export interface PauseWatch {
  /** Calls `onPause` if a pause has just ended that the tick has not reported yet, and returns whether it did. */
  check(): boolean;
  readonly stop: Cancel;
}

/** Reports the pauses that begin from now on. */
export function watchPauses(
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  watcher: PauseWatcher,
): PauseWatch {
  let ranAt: MonoMs = clock.mono();
  let isStopped = false;
  const check = (): boolean => {
    const now = clock.mono();
    const ms = now - ranAt;
    if (isStopped || ms <= watcher.longerThanMs) return false;
    ranAt = now;
    watcher.onPause(ms);
    return true;
  };
  const tick = (): void => {
    check();
    ranAt = clock.mono();
    if (!isStopped) watcher.onTick?.();
  };
  const { behind } = watcher;
  const remove = detectorOf(timers).add(
    behind === undefined ? tick : () => runInOrder(timers, behind, 0, tick),
  );
  const stop = (): void => {
    isStopped = true;
    remove();
  };
  return { check, stop };
}

/** Timers belong to one event loop, so everything that uses the same timers shares a detector. */
const detectors = new WeakMap<Timers, PauseDetector>();

function detectorOf(given: Timers): PauseDetector {
  const timers = given.wrapped ?? given;
  let detector = detectors.get(timers);
  if (detector === undefined) detectors.set(timers, (detector = new PauseDetector(timers)));
  return detector;
}

class PauseDetector {
  readonly #timers: Timers;
  readonly #ticks = new Set<() => void>();
  #cancel: Cancel = () => undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  add(tick: () => void): Cancel {
    if (this.#ticks.size === 0) this.#arm();
    this.#ticks.add(tick);
    return () => {
      if (this.#ticks.delete(tick) && this.#ticks.size === 0) this.#cancel();
    };
  }

  #arm(): void {
    this.#cancel = this.#timers.after(PAUSE_TICK_MS, () => {
      this.#arm();
      for (const tick of this.#ticks) tick();
    });
  }
}
