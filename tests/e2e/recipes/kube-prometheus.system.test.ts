/** Follows the manual's recipe. `npm run deploy:verify -- kube-prometheus` runs it and shows its steps. */
import { expect, it } from 'vitest';
import { hasCondaPrograms } from '@tocsin/tools/conda-programs';
import { canIsolate, isolated } from '../install/isolation.ts';
import { has, stageOfTest } from '../support/processes.ts';

const canRun = canIsolate() && hasCondaPrograms() && has('prometheus');

it.skipIf(!canRun)('notifies once in each step of the move from kube-prometheus', async (context) => {
  const { output } = await stageOfTest(context).call('unshare', isolated('kube-prometheus'));
  expect(output, output).toContain('PASS kube-prometheus');
});
