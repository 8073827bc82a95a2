/** The recorded verdicts are true, and Tocsin also has them on the version of Node.js in its images. */
import { condaProgram, hasCondaPrograms } from '@tocsin/tools/conda-programs';
import { describe, expect, it } from 'vitest';
import { has, stageOfTest } from '../support/processes.ts';
import { CRASHES_NODE_24 } from './differences.ts';
import { notifyAll, realVersion, scheduleAll } from './run.ts';
import {
  REFERENCE_VERSION,
  alertmanagerTrials,
  mistakesIn,
  readRecorded,
  trialsOfClient,
  type Trial,
} from './table.ts';

const suitsNode24 = ({ server }: Trial): boolean => server.name !== CRASHES_NODE_24;

describe('with odd servers', () => {
  it.runIf(has('alertmanager'))('the real Alertmanager has the recorded verdicts', async (context) => {
    const stage = stageOfTest(context);
    const recorded = readRecorded();
    const expected = recorded[await realVersion(stage)] ?? recorded[REFERENCE_VERSION];
    expect(await notifyAll(stage, alertmanagerTrials)).toEqual(expected);
  });

  describe.runIf(hasCondaPrograms())('on Node.js 24', () => {
    it('webhooks, Slack and e-mail have the recorded verdicts of Alertmanager', async (context) => {
      const trials = alertmanagerTrials.filter(suitsNode24);
      const verdicts = await notifyAll(stageOfTest(context), trials, condaProgram('node'));
      expect(mistakesIn(verdicts, trials)).toEqual([]);
    });

    it.for(['source', 'target'] as const)(
      'each %s of the scheduler has the recorded verdict of Alertmanager',
      async (client, context) => {
        const trials = trialsOfClient(client).filter(suitsNode24);
        const verdicts = await scheduleAll(stageOfTest(context), trials, condaProgram('node'));
        expect(mistakesIn(verdicts, trials)).toEqual([]);
      },
    );
  });
});
