import { expect, it } from 'vitest';
import { Tally } from './tally.ts';
import { exitCodeOf, verdictOf, type Figure } from './verdict.ts';

const [one, two] = [
  { alertname: 'Disk', instance: 'one' },
  { alertname: 'Disk', instance: 'two' },
];

it('counts a group as missing until each of its alerts was notified as firing', () => {
  const tally = new Tally(() => false);
  tally.add([{ status: 'firing', labels: one }], 1);
  tally.add([{ status: 'resolved', labels: two }], 2);
  expect(tally.missing([[one], [one, two]])).toBe(1);
  tally.add([{ status: 'firing', labels: two }], 3);
  expect(tally.notifiedAtMs([one, two])).toBe(3);
});

it('counts notifications without news as duplicates, and the end of a firing alert as false', () => {
  const tally = new Tally((_, atMs) => atMs < 10);
  for (const atMs of [1, 2]) tally.add([{ status: 'firing', labels: one }], atMs);
  tally.add([{ status: 'resolved', labels: one }], 9);
  tally.add([{ status: 'resolved', labels: two }], 10);
  expect(tally).toMatchObject({ duplicates: 1, falseResolved: 1 });
});

it('never counts a goal as met without a figure', () => {
  const codeOf = (...values: readonly Figure['value'][]): number => {
    const figures = values.map((value) => ({ what: 'killed', value, max: 0 }));
    return exitCodeOf([verdictOf(figures, 'not run')]);
  };
  expect([codeOf(0), codeOf(0, 'not enforced'), codeOf(NaN), codeOf(Infinity, 'unknown')]).toEqual([
    0, 2, 2, 1,
  ]);
  expect(verdictOf('did not start', []).outcome).toBe('not measured');
});

it('compares with the real Alertmanager if it ran, and otherwise says that the figure is a recorded one', () => {
  const tocsin = [{ what: 'CPU', value: 50, max: 84, isComparedWithReal: true }];
  expect(verdictOf(tocsin, [{ what: 'CPU', value: 40 }]).outcome).toBe('MISSED');
  expect(verdictOf(tocsin, 'not run')).toEqual({
    outcome: 'met',
    reasons: ['CPU was compared with a recorded 84'],
  });
});
