/** Follows the recipes of the manual for platforms. `npm run deploy:verify -- NAME` runs one and shows its steps. */
import { expect, it } from 'vitest';
import { hasCondaPrograms } from '@tocsin/tools/conda-programs';
import { canIsolate, isolated } from '../install/isolation.ts';
import { hasPostgres } from '../support/database.ts';
import { has, stageOfTest } from '../support/processes.ts';

const canRun = canIsolate() && hasCondaPrograms() && hasPostgres() && has('prometheus') && has('nats');

it
  .skipIf(!canRun)
  .concurrent.for(['swarm', 'ecs', 'two-docker-hosts', 'two-kubernetes-clusters', 'kube-prometheus'])(
  'the recipe %s notifies once, also when a machine fails',
  async (recipe, context) => {
    const { output } = await stageOfTest(context).call('unshare', isolated(recipe));
    expect(output, output).toContain(`PASS ${recipe}`);
  },
);
