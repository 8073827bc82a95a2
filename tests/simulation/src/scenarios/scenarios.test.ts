/** Plays one seed of the main scenarios. `scenarios.slow.test.ts` plays all of them. */
import { expect, it } from 'vitest';
import { run, runTwice } from '../run.ts';
import { scenarios } from './scenarios.ts';

const MAIN = ['calm', 'partition', 'pause', 'restart', 'receivers-crash', 'failing', 'schedulers', 'person'];

it.each(MAIN)('the scenario %s keeps every promise', async (name) => {
  const scenario = scenarios.find((each) => each.name === name);
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
  const { violations, replay, notifications } = await run(scenario, 3);
  expect(violations, replay).toEqual([]);
  expect(notifications, replay).toBeGreaterThan(0);
});

it('the same seed gives the same trace, even with faults', async () => {
  const crash = scenarios.find(({ name }) => name === 'crash');
  if (crash === undefined) throw new Error('there is no scenario crash');
  expect((await runTwice(crash, 5)).violations).toEqual([]);
});

it('the real clock and real random numbers cannot be used while a world runs', async () => {
  const { withoutRealWorld } = await import('../world/real-world.ts');
  await withoutRealWorld(() => {
    for (const reach of [() => Date.now(), () => Math.random(), () => setTimeout(() => undefined, 0)])
      expect(reach).toThrow(/use the seam/);
    return Promise.resolve();
  });
  expect(Date.now()).toBeGreaterThan(0);
});
