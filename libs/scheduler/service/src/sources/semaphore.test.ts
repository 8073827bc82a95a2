import { describe, expect, it } from 'vitest';
import { settled, VirtualTime } from '../testing/world.ts';
import type { QueryOptions } from './data-source.ts';
import { Semaphore } from './semaphore.ts';

const OF_PERSON: QueryOptions = { timeoutMs: 10, traceparent: '' };
const ofRule = (dueAt: number): QueryOptions => ({ ...OF_PERSON, turn: { dueAt, onDone: () => undefined } });

describe('a semaphore', () => {
  it('starts the next query only when another is done, and first the one that was due first', async () => {
    const time = new VirtualTime();
    const semaphore = new Semaphore(1, { clock: time, timers: time });
    const order: string[] = [];
    const release = await semaphore.acquire(ofRule(0), 'x');
    for (const [name, dueAt] of Object.entries({ a: 2, b: 2, c: 1 })) {
      void semaphore.acquire(ofRule(dueAt), 'x').then((out) => {
        order.push(name);
        out(true);
      });
    }
    await settled();
    expect(order).toEqual([]);
    release(true);
    await settled();
    expect(order).toEqual(['c', 'a', 'b']);
    expect(time.armed).toBe(0);
  });

  it('lets a query of a person wait only for its timeout, and loses no slot by that', async () => {
    const time = new VirtualTime();
    const semaphore = new Semaphore(1, { clock: time, timers: time });
    (await semaphore.acquire(OF_PERSON, 'x'))(true);
    const release = await semaphore.acquire(OF_PERSON, 'x');
    const late = semaphore.acquire(OF_PERSON, 'the source').catch((cause: unknown) => String(cause));
    await time.pass(10);
    expect(await late).toContain('the source: earlier queries have not ended within 10 ms');
    release(true);
    await expect(semaphore.acquire(OF_PERSON, 'x')).resolves.toBeTypeOf('function');
  });
});
