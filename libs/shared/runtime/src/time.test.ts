import { InvariantError } from '@tocsin/kernel';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { nodeClock, nodeTimers } from './time.ts';

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

describe('nodeClock', () => {
  it('throws when the monotonic clock goes back', () => {
    const now = vi.spyOn(performance, 'now');
    const clock = nodeClock();
    now.mockReturnValueOnce(1_000).mockReturnValueOnce(1_000).mockReturnValueOnce(999);
    expect(clock.mono()).toBe(clock.mono());
    expect(() => clock.mono()).toThrow(InvariantError);
  });

  it('has the same origin as `process.hrtime`, which is equal in all threads', () => {
    const machine = (): number => Number(process.hrtime.bigint()) / 1e6;
    const before = machine();
    const now = nodeClock().mono();
    // Another origin would differ by the age of the machine or of the thread; a busy machine by milliseconds.
    expect(now).toBeGreaterThan(before - 1_000);
    expect(now).toBeLessThan(machine() + 1_000);
  });
});

describe('nodeTimers', () => {
  it('runs a callback once after its delay, unless it is cancelled', () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    const runs: string[] = [];
    const timers = nodeTimers();
    timers.after(100, () => runs.push('a'));
    const cancel = timers.after(100, () => runs.push('b'));
    vi.advanceTimersByTime(99);
    expect(runs).toEqual([]);
    cancel();
    cancel();
    vi.advanceTimersByTime(1_000);
    expect(runs).toEqual(['a']);
  });

  it('supports delays that are too long for Node.js', () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    const fortyDays = 40 * 86_400_000;
    let isRun = false;
    const cancel = nodeTimers().after(fortyDays, () => (isRun = true));
    vi.advanceTimersByTime(fortyDays - 1);
    expect(isRun).toBe(false);
    vi.advanceTimersByTime(1);
    expect(isRun).toBe(true);
    cancel();
    let isSecondRun = false;
    const cancelSecond = nodeTimers().after(fortyDays, () => (isSecondRun = true));
    vi.advanceTimersByTime(fortyDays / 2 + 10 * 86_400_000);
    cancelSecond();
    vi.advanceTimersByTime(fortyDays);
    expect(isSecondRun).toBe(false);
  });

  it('runs a callback without a delay in the next turn of the event loop', async () => {
    const runs: string[] = [];
    const timers = nodeTimers();
    timers.after(0, () => runs.push('a'));
    const cancel = timers.after(0, () => runs.push('b'));
    cancel();
    expect(runs).toEqual([]);
    await new Promise((goOn) => setImmediate(goOn));
    expect(runs).toEqual(['a']);
    cancel();
  });
});
