/** A set-up of deploy/compose, by its own commands, settings and verify.sh. The others: `npm run deploy:verify`. */
import { expect, it } from 'vitest';
import { hasCondaPrograms } from '@tocsin/tools/conda-programs';
import { readSetUp } from './compose.ts';
import { verifySetUp } from './processes.ts';
import { has, stageOfTest } from '../support/processes.ts';

it.skipIf(!has('prometheus') || !hasCondaPrograms())(
  'the memberlist example notifies once, even if an alertmanager is killed',
  async (context) => {
    const stage = stageOfTest(context);
    const { code, output } = await verifySetUp(stage, 'memberlist', readSetUp('memberlist', stage.dir));
    expect(output).toContain('PASS memberlist: exactly one notification of each alert');
    expect(output).toContain('the cluster is healthy');
    expect(code).toBe(0);
  },
);
