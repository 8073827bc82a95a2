import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nextSlot, scheduleOf, slotAt, startDelayOf, tickScheduleOf } from './schedule.ts';

const NOON = 1_795_341_600_000;

describe('the schedule of a group', () => {
  it('depends only on the names of file and group', () => {
    const group = { file: 'rules.yml', name: 'g', intervalMs: 60_000 };
    expect(scheduleOf(group)).toEqual(scheduleOf({ ...group }));
    const offsets = new Set(
      Array.from({ length: 100 }, (_, index) => scheduleOf({ ...group, name: `g${index}` }).offsetMs),
    );
    expect(offsets.size).toBeGreaterThan(90);
  });

  it('is the same as in Prometheus to the millisecond (measured with 2.42)', () => {
    expect(scheduleOf({ file: '/tmp/rules.yml', name: 'g1', intervalMs: 7_000 }).offsetMs).toBe(4_635);
    expect(scheduleOf({ file: '/tmp/rules.yml', name: 'another group', intervalMs: 5_000 }).offsetMs).toBe(
      3_031,
    );
  });

  it('has slots at offset + n * interval', () => {
    fc.assert(
      fc.property(
        fc.string(),
        fc.integer({ min: 1, max: 86_400_000 }),
        fc.nat({ max: 2_000_000_000_000 }),
        (name, intervalMs, now) => {
          const schedule = scheduleOf({ file: 'f', name, intervalMs });
          const slot = slotAt(schedule, now);
          expect(schedule.offsetMs >= 0 && schedule.offsetMs < intervalMs).toBe(true);
          expect((slot - schedule.offsetMs) % intervalMs === 0).toBe(true);
          expect(slot <= now && slot > now - intervalMs).toBe(true);
        },
      ),
    );
  });

  const schedule = { intervalMs: 10_000, offsetMs: 3_000 };
  const last = slotAt(schedule, NOON);

  it('waits for the next slot', () => {
    expect(nextSlot(schedule, last, NOON)).toEqual({
      slot: last + 10_000,
      waitMs: last + 10_000 - NOON,
      missed: 0,
    });
  });

  it('continues with the latest slot and counts those in between as missed', () => {
    expect(nextSlot(schedule, last, last + 10_001)).toEqual({ slot: last + 10_000, waitMs: 0, missed: 0 });
    expect(nextSlot(schedule, last, last + 35_000)).toEqual({ slot: last + 30_000, waitMs: 0, missed: 2 });
  });

  it('never repeats a slot, and never waits longer than an interval when the clock is set back', () => {
    fc.assert(
      fc.property(fc.integer({ min: -10_000_000, max: 10_000_000 }), (jump) => {
        const { slot, waitMs } = nextSlot(schedule, last, NOON + jump);
        expect(slot).toBeGreaterThan(last);
        expect(waitMs >= 0 && waitMs <= 10_000).toBe(true);
      }),
    );
  });
});

describe('tickScheduleOf', () => {
  const ticks = { baseIntervalMs: 10_000, minIntervalMs: 10_000, jitter: 'group' } as const;
  const group = { folderUid: 'infra', name: 'disks', intervalMs: 60_000 };
  const uids = Array.from({ length: 100 }, (_, index) => `rule${index}`);
  const offsets = (jitter: 'never' | 'group' | 'rule'): ReadonlySet<number> =>
    new Set(uids.map((uid) => tickScheduleOf(group, uid, { ...ticks, jitter }).offsetMs));

  it('puts all rules of a group on one tick, each on its own, or all on the first', () => {
    expect([...offsets('never')]).toEqual([0]);
    expect(offsets('group').size).toBe(1);
    expect([...offsets('rule')].toSorted((a, b) => a - b)).toEqual([
      0, 10_000, 20_000, 30_000, 40_000, 50_000,
    ]);
  });

  it('spreads groups over their interval', () => {
    const found = uids.map((name) => tickScheduleOf({ ...group, name }, '', ticks).offsetMs);
    expect(new Set(found).size).toBe(6);
  });

  it.each([
    [10_000, 10_000, 10_000],
    [10_000, 30_000, 30_000],
    [25_000, 10_000, 30_000],
  ])('raises an interval of %i ms with a minimum of %i ms to %i ms', (intervalMs, minIntervalMs, raised) => {
    expect(tickScheduleOf({ ...group, intervalMs }, '', { ...ticks, minIntervalMs }).intervalMs).toBe(raised);
  });
});

describe('startDelayOf', () => {
  const delays = (rules: number): readonly number[] =>
    Array.from({ length: 2_000 }, (_, index) => startDelayOf(`rule${index}`, rules, 10_000));

  it('delays a few rules by milliseconds, and spreads many over less than the base interval', () => {
    expect(Math.max(...delays(50))).toBeLessThan(50);
    const many = delays(1_000_000);
    expect(Math.max(...many)).toBeLessThan(10_000);
    const late = many.filter((delay) => delay > 5_000).length;
    expect(late).toBeGreaterThan(900);
    expect(late).toBeLessThan(1_100);
  });
});
