/** Plays the main failure of cells with few tenants. `cells.slow.test.ts` plays the others. */
import { expect, it } from 'vitest';
import { run } from '../run.ts';
import { cellScenarios } from './cells.ts';

it('keeps every promise although a whole cell is killed', async () => {
  const scenario = cellScenarios.find(({ name }) => name === 'cell-kill');
  if (scenario === undefined) throw new Error('there is no scenario cell-kill');
  const { notifications, violations } = await run(
    { ...scenario, stage: { ...scenario.stage, tenants: 2 } },
    3,
  );
  expect(violations).toEqual([]);
  expect(notifications).toBeGreaterThan(0);
});
