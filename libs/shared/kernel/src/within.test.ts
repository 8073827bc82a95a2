import { expect, it } from 'vitest';
import type { Timers } from './seams.ts';
import { inBackground } from './within.ts';

const broken = new TypeError('broken');
const fail = (): never => {
  throw broken;
};

it.each([
  ['throws', fail],
  ['rejects', () => Promise.resolve().then(fail)],
])('lets a timer throw the error of a task in the background that %s', async (_how, task) => {
  const callback = await new Promise<() => void>((resolve) => {
    const after: Timers['after'] = (_ms, run) => {
      resolve(run);
      return () => undefined;
    };
    inBackground({ after }, task);
  });
  expect(callback).toThrow(broken);
});
