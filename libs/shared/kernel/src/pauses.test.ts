import { expect, it } from 'vitest';
import { PAUSE_TICK_MS, watchPauses, type PauseWatcher } from './pauses.ts';
import type { Timers } from './seams.ts';
import { runInOrder } from './work-order.ts';

/** A thread whose clock can advance while its timers do not run. */
class Thread {
  now = 0;
  readonly due = new Set<() => void>();
  readonly clock = { mono: (): number => this.now, wall: (): number => this.now };
  readonly timers: Timers = {
    after: (_, run) => (this.due.add(run), () => void this.due.delete(run)),
  };

  /** Runs one pass of the event loop after `ms`. */
  pass(ms: number = PAUSE_TICK_MS): void {
    this.now += ms;
    for (const run of Array.from(this.due)) if (this.due.delete(run)) run();
  }

  watch(watcher: Omit<PauseWatcher, 'onPause'>): ReturnType<typeof watchPauses> & { seen: number[] } {
    const seen: number[] = [];
    return { seen, ...watchPauses(this, { ...watcher, onPause: (ms) => void seen.push(ms) }) };
  }
}

it('reports a pause only to the watchers that care about its length', () => {
  const thread = new Thread();
  const [short, long] = [thread.watch({ longerThanMs: 1_000 }), thread.watch({ longerThanMs: 5_000 })];
  for (let count = 0; count < 100; count++) thread.pass();
  thread.pass(2_000);
  thread.pass(6_000);
  expect([short.seen, long.seen]).toEqual([[2_000, 6_000], [6_000]]);
});

it('reports a pause once if a watcher checks before the tick', () => {
  const thread = new Thread();
  const watch = thread.watch({ longerThanMs: 1_000 });
  thread.now += 2_000;
  expect([watch.check(), watch.check()]).toEqual([true, false]);
  thread.pass(0);
  expect(watch.seen).toEqual([2_000]);
});

it('takes a task that keeps checking and never yields for a pause', () => {
  const thread = new Thread();
  const watch = thread.watch({ longerThanMs: 1_000 });
  for (; thread.now < 1_500; thread.now += 100) watch.check();
  expect(watch.seen).toEqual([1_100]);
});

it('does not report a pause that ended before the watcher began', () => {
  const thread = new Thread();
  thread.watch({ longerThanMs: 1_000 });
  thread.now += 2_000;
  const late = thread.watch({ longerThanMs: 1_000 });
  thread.pass(0);
  expect(late.seen).toEqual([]);
});

it('takes a backlog for a pause only if the watcher waits behind it', () => {
  const thread = new Thread();
  const plain = thread.watch({ longerThanMs: 1_000 });
  const behind = thread.watch({ longerThanMs: 1_000, behind: 'intake' });
  for (let count = 0; count < 20; count++) runInOrder(thread.timers, 'intake', 1_000, () => undefined);
  for (let count = 0; count < 5; count++) thread.pass();
  expect([plain.check(), behind.check()]).toEqual([false, true]);
});

it('has one timer for all watchers of a thread, and none without them', () => {
  const thread = new Thread();
  const first = thread.watch({ longerThanMs: 1_000 });
  const timers = { ...thread.timers, wrapped: thread.timers };
  const second = watchPauses(
    { clock: thread.clock, timers },
    { longerThanMs: 1_000, onPause: () => undefined },
  );
  expect(thread.due.size).toBe(1);
  first.stop();
  expect(thread.due.size).toBe(1);
  second.stop();
  expect(thread.due.size).toBe(0);
});
