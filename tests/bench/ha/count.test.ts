import { expect, it } from 'vitest';
import type { Seen } from '../../e2e/support/sink.ts';
import { repeatsOf, splitRepeats, toldBy } from './count.ts';

let count = 0;
const seen = (atMs: number, firing: readonly string[], resolved: readonly string[] = []): Seen => ({
  number: ++count,
  atMs,
  notificationId: '',
  isDuplicate: false,
  path: '/hook',
  status: '',
  groupKey: '',
  reason: '',
  firing,
  resolved,
  traceparent: '',
});

it('counts a notification as a duplicate if people already know all of it, also from several notifications', () => {
  const list = [
    seen(1, ['a']),
    seen(2, ['a']),
    seen(3, ['a', 'b']),
    seen(4, ['a'], ['b']),
    seen(5, ['a', 'b']),
    seen(6, ['a'], ['b']),
  ];
  expect(repeatsOf(list).map(({ again, original }) => [again.atMs, original.atMs])).toEqual([
    [2, 1],
    [5, 3],
    [6, 4],
  ]);
  expect([...toldBy(list)]).toEqual(['+a', '+b', '-b']);
});

it('counts one duplicate of a notification in flight separately, but not a second one', () => {
  const fault = { atMs: 10_000, sinkMs: 300 };
  const repeats = repeatsOf([
    seen(9_000, ['done']),
    seen(10_100, ['underway']),
    seen(11_000, ['later']),
    seen(12_000, ['underway']),
    seen(12_001, ['underway']),
    seen(12_002, ['done']),
    seen(12_003, ['later']),
  ]);
  expect(splitRepeats(repeats, [fault])).toEqual({ inFlight: 1, others: 3 });
  expect(splitRepeats(repeats, [])).toEqual({ inFlight: 0, others: 4 });
});

it('counts a notification as in flight until its sender has read the answer', () => {
  const of = (name: string, atMs: number): Seen => ({ ...seen(atMs, [name]), notificationId: name });
  const repeats = repeatsOf([
    of('read', 8_000),
    of('unread', 8_000),
    of('read', 15_000),
    of('unread', 15_000),
  ]);
  const attempts = [
    { notificationId: 'read', startMs: 7_700, endMs: 8_010 },
    { notificationId: 'unread', startMs: 7_700, endMs: 20_000 },
  ];
  expect(splitRepeats(repeats, [{ atMs: 10_000, sinkMs: 300, attempts }])).toEqual({
    inFlight: 1,
    others: 1,
  });
});
