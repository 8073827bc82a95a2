import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  FAILURES_UNTIL_OPEN,
  CircuitBreaker,
  SLOTS_MAX,
  SLOTS_WHEN_SLOW,
  SLOT_TAKEN_MS,
  PROBE_MAX_MS,
  type Slot,
} from './circuit-breaker.ts';

const SECOND = 1_000;
const CAPACITY = 10_000;

/** Starts as many attempts as the breaker allows at this moment. */
function enterAll(breaker: CircuitBreaker, now: number, capacity = CAPACITY): Slot[] {
  const slots: Slot[] = [];
  while (breaker.obstacle(now, capacity) === undefined) slots.push(breaker.enter(now));
  return slots;
}

function open(): CircuitBreaker {
  const breaker = new CircuitBreaker();
  for (const slot of enterAll(breaker, 0).slice(0, FAILURES_UNTIL_OPEN)) breaker.failed(slot, 0);
  expect(breaker.isOpen).toBe(true);
  return breaker;
}

describe('a destination that fails', () => {
  it('is probed after half a second, then more and more slowly, but at least every 5 seconds', () => {
    const breaker = open();
    const tries: number[] = [];
    for (let now = 0; now <= 20 * SECOND; now += 100) {
      for (const slot of enterAll(breaker, now)) {
        tries.push(now);
        breaker.failed(slot, now);
      }
    }
    expect(tries).toEqual([500, 1_500, 3_500, 7_500, 12_500, 17_500]);
  });

  it('gets another probe when the first one hangs', () => {
    const breaker = open();
    expect(enterAll(breaker, SECOND)).toHaveLength(1);
    expect(enterAll(breaker, SECOND + PROBE_MAX_MS - 1)).toHaveLength(0);
    expect(enterAll(breaker, SECOND + PROBE_MAX_MS)).toHaveLength(1);
  });

  it('is not flooded when it recovers: each answer doubles the number of attempts', () => {
    const breaker = open();
    const sizes = [SECOND, 2 * SECOND, 3 * SECOND, 4 * SECOND].map((now) => {
      const slots = enterAll(breaker, now);
      for (const slot of slots) breaker.answered(slot, now);
      return slots.length;
    });
    expect(sizes[0]).toBe(1);
    expect(sizes.slice(1).every((size, index) => size === 2 * (sizes[index] ?? 0) || index === 0)).toBe(true);
  });
});

describe('a destination that does not answer', () => {
  it('gets some attempts at first, and few from then on', () => {
    const breaker = new CircuitBreaker();
    expect(enterAll(breaker, 0)).toHaveLength(SLOTS_MAX);
    expect(enterAll(breaker, SLOT_TAKEN_MS - 1)).toHaveLength(0);
    expect(enterAll(breaker, SLOT_TAKEN_MS)).toHaveLength(SLOTS_WHEN_SLOW);
  });

  it('leaves most of the capacity to other destinations, even when several do not answer', () => {
    let capacity = 256;
    for (let index = 0; index < 8; index++) capacity -= enterAll(new CircuitBreaker(), 0, capacity).length;
    expect(capacity).toBeGreaterThan(16);
  });
});

it('keeps to a rate limit over time, after a burst of the same size', () => {
  const breaker = new CircuitBreaker({ count: 30, perMs: 60 * SECOND });
  let sent = 0;
  for (let now = 0; now < 300 * SECOND; now += 250) {
    for (const slot of enterAll(breaker, now)) {
      breaker.answered(slot, now);
      sent++;
    }
  }
  expect(sent).toBe(30 + 149);
});

it('always allows an attempt within seconds, unless the destination itself asked for a longer pause', () => {
  const step = fc.record({
    afterMs: fc.nat(4_000),
    end: fc.constantFrom('answered', 'failed', 'leave', 'pause', 'nothing'),
    which: fc.nat(100),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 300 }), fc.nat(600), (steps, capacity) => {
      const breaker = new CircuitBreaker();
      const underWay: Slot[] = [];
      let now = 0;
      let lastEntry = 0;
      for (const { afterMs, end, which } of steps) {
        now += afterMs;
        const [slot] = underWay.splice(which % Math.max(1, underWay.length), 1);
        if (end === 'pause') breaker.pause(now + 10 * which);
        if (slot !== undefined && (end === 'answered' || end === 'failed')) breaker[end](slot, now);
        if (slot !== undefined && end === 'leave') breaker.leave(slot);
        const obstacle = breaker.obstacle(now, capacity);
        if (obstacle === undefined) {
          underWay.push(breaker.enter(now));
          lastEntry = now;
          continue;
        }
        expect(obstacle.until).toBeGreaterThan(now);
        const longest = Math.max(breaker.pausedUntil, lastEntry + SLOT_TAKEN_MS, now + PROBE_MAX_MS);
        expect(obstacle.until).toBeLessThanOrEqual(longest);
      }
    }),
  );
});
