import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

it('tocsin events --follow prints each event once, and says when some are missing', async () => {
  const event = (at: number): object => ({
    id: String(at),
    at,
    replica: 'am-0',
    decision: { type: 'gate-opened' },
  });
  const pages = [
    { events: [event(0), event(1)], lastId: 'b', isGap: false },
    { events: [], lastId: 'b', isGap: false },
    { events: [event(2)], lastId: 'c', isGap: true },
  ];
  const asked: string[] = [];
  const { code, errors, printed } = await ran(['events', '--follow'], {
    client: {
      get: (path) => {
        asked.push(path);
        const page = pages.shift();
        return page === undefined
          ? Promise.reject(new AppError('unavailable', 'the replica has ended'))
          : Promise.resolve(page);
      },
    },
  });
  expect(printed.map((line) => line.slice(20, 23))).toEqual(['000', '001', '002']);
  expect(errors.join()).toContain('Some events are missing');
  expect(asked.map((path) => /after=(\w)/.exec(path)?.[1])).toEqual([undefined, 'b', 'b', 'c']);
  expect(code).toBe(1);
});
