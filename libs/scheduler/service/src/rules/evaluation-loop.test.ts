import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { WallMs } from '@tocsin/kernel';
import { EvaluationLoop } from './evaluation-loop.ts';
import type { Evaluation } from './evaluation-loop.ts';
import { VirtualTime, settled } from '../testing/world.ts';

const INTERVAL_MS = 10_000;

interface Watched extends Evaluation {
  readonly startedAt: WallMs;
}

function watched(time: VirtualTime, takesMs: () => number, delayMs = 0, offsetMs = 0) {
  const evaluations: Watched[] = [];
  const loop = new EvaluationLoop(
    { intervalMs: INTERVAL_MS, offsetMs },
    {
      clock: time,
      timers: time,
      delayMs: () => delayMs,
      evaluate: (evaluation) => {
        evaluations.push({ ...evaluation, startedAt: time.wall() });
        const ms = takesMs();
        return ms === 0 ? Promise.resolve() : new Promise((resolve) => void time.after(ms, resolve));
      },
      onEvaluated: () => undefined,
    },
  );
  return { loop, evaluations };
}

describe('an evaluation loop', () => {
  it('evaluates every slot on time if evaluations are shorter than the interval', async () => {
    const time = new VirtualTime();
    const { evaluations, loop } = watched(time, () => INTERVAL_MS - 1, 0, 3_000);
    loop.start();
    await time.pass(100 * INTERVAL_MS);
    expect(evaluations).toHaveLength(100);
    for (const { missed, slot, startedAt } of evaluations) {
      expect([slot % INTERVAL_MS, startedAt - slot, missed]).toEqual([3_000, 0, 0]);
    }
  });

  it('evaluates only the latest slot if it is late, and counts the others', async () => {
    const time = new VirtualTime();
    const { evaluations, loop } = watched(time, () => 25_000);
    loop.start();
    await time.pass(60_000);
    const first = evaluations[0]?.slot ?? 0;
    expect(
      evaluations.map(({ missed, slot, startedAt }) => [slot - first, startedAt - first, missed]),
    ).toEqual([
      [0, 0, 0],
      [20_000, 25_000, 1],
      [50_000, 50_000, 2],
    ]);
  });

  it('can start with a delay, but uses the slot as timestamp', async () => {
    const time = new VirtualTime();
    const { evaluations, loop } = watched(time, () => 0, 4_000);
    loop.start();
    await time.pass(30_000);
    expect(evaluations.map(({ slot, startedAt }) => startedAt - slot)).toEqual([4_000, 4_000]);
  });

  it('continues after the last slot of a previous loop with the same schedule', async () => {
    const time = new VirtualTime();
    const before = watched(time, () => 0);
    before.loop.start();
    await time.pass(INTERVAL_MS + 5_000);
    before.loop.stop();
    const same = watched(time, () => 0);
    same.loop.restore(before.loop.lastSlot);
    const other = watched(time, () => 0, 0, 1_000);
    other.loop.restore(before.loop.lastSlot);
    await time.pass(INTERVAL_MS);
    same.loop.start();
    other.loop.start();
    await time.pass(1);
    expect(same.evaluations).toHaveLength(1);
    expect(other.evaluations).toHaveLength(0);
  });

  it('evaluates each slot at most once and counts all others, however slow it is and however the clock changes', async () => {
    const step = fc.record({
      takesMs: fc.nat(45_000),
      jumpMs: fc.oneof(fc.constant(0), fc.integer({ min: -120_000, max: 120_000 })),
      passMs: fc.nat(40_000),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 20 }), async (steps) => {
        const time = new VirtualTime();
        let takesMs = 0;
        const { evaluations, loop } = watched(time, () => takesMs);
        loop.start();
        for (const each of steps) {
          takesMs = each.takesMs;
          time.jump(each.jumpMs);
          await time.pass(each.passMs);
        }
        for (const [index, { missed, slot }] of evaluations.entries()) {
          const before = evaluations[index - 1];
          if (before !== undefined) expect(slot - before.slot).toBe((missed + 1) * INTERVAL_MS);
        }
        // Even if the clock was changed, a pause is never longer than an interval.
        const count = evaluations.length;
        takesMs = 0;
        await time.pass(45_000 + INTERVAL_MS);
        expect(evaluations.length).toBeGreaterThan(count);
        loop.stop();
        await settled();
        expect(time.armed).toBeLessThanOrEqual(1);
      }),
      { numRuns: 60 },
    );
  });
});
