import { expect, it } from 'vitest';
import type { Timers } from './seams.ts';
import { runInOrder, type WorkKind } from './work-order.ts';

/** An event loop whose passes the test starts. */
function eventLoop(): { readonly timers: Timers; readonly pass: () => void; readonly isIdle: () => boolean } {
  const due: (() => void)[] = [];
  return {
    timers: { after: (_, run) => (due.push(run), () => undefined) },
    pass: () => {
      for (const run of due.splice(0)) run();
    },
    isIdle: () => due.length === 0,
  };
}

it('runs work at once without pressure, and keeps no timer afterwards', () => {
  const { timers, pass, isIdle } = eventLoop();
  const done: WorkKind[] = [];
  for (const kind of ['history', 'intake'] as const) runInOrder(timers, kind, 10, () => done.push(kind));
  expect(done).toEqual(['history', 'intake']);
  pass();
  expect(isIdle()).toBe(true);
});

it('starts waiting work in the order notifications, intake, repair, history', () => {
  const { timers, pass } = eventLoop();
  const done: WorkKind[] = [];
  runInOrder(timers, 'history', 1_000, () => undefined);
  for (const kind of ['history', 'repair', 'intake', 'notifications'] as const)
    runInOrder(timers, kind, 10, () => done.push(kind));
  expect(done).toEqual([]);
  pass();
  expect(done).toEqual(['notifications', 'intake', 'repair', 'history']);
});

it('gives each kind its share under lasting pressure, however many callers it has', () => {
  const { timers, pass } = eventLoop();
  const spent = { notifications: 0, intake: 0, repair: 0, history: 0 };
  const keepBusy = (kind: WorkKind, cost: number): void =>
    runInOrder(timers, kind, cost, () => {
      spent[kind] += cost;
      keepBusy(kind, cost);
    });
  for (let reader = 0; reader < 50; reader++) keepBusy('history', 100);
  keepBusy('repair', 100);
  keepBusy('intake', 500);
  keepBusy('notifications', 11);
  for (let count = 0; count < 1_000; count++) pass();
  const total = Object.values(spent).reduce((sum, each) => sum + each);
  expect(Object.values(spent).map((each) => Math.round((100 * each) / total))).toEqual([60, 25, 10, 5]);
});

it('lets a notification overtake all reads that are waiting', () => {
  const { timers, pass } = eventLoop();
  const done: WorkKind[] = [];
  for (let reader = 0; reader < 100; reader++) runInOrder(timers, 'history', 100, () => done.push('history'));
  pass();
  done.length = 0;
  runInOrder(timers, 'notifications', 11, () => done.push('notifications'));
  pass();
  expect(done[0]).toBe('notifications');
});
