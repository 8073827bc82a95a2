/** Whatever Alertmanager reaches, Tocsin reaches, and it accepts no certificate that Alertmanager refuses. */
import { describe, expect, it } from 'vitest';
import { stageOfTest } from '../support/processes.ts';
import { differences } from './differences.ts';
import { notifyAll, scheduleAll } from './run.ts';
import { REFERENCE_VERSION, alertmanagerTrials, errorsIn, readRecorded, trialsOfClient } from './table.ts';

describe.concurrent('with odd servers', () => {
  it('webhooks, Slack and e-mail have the recorded verdicts of Alertmanager', async (context) => {
    const verdicts = await notifyAll(stageOfTest(context), alertmanagerTrials, process.execPath);
    expect(errorsIn(verdicts, alertmanagerTrials)).toEqual([]);
  });

  it.for(['source', 'target'] as const)(
    'each %s of the scheduler has the recorded verdict of Alertmanager',
    async (client, context) => {
      const trials = trialsOfClient(client);
      const verdicts = await scheduleAll(stageOfTest(context), trials, process.execPath);
      expect(errorsIn(verdicts, trials)).toEqual([]);
    },
  );

  it('Alertmanager refuses each bad certificate, and no difference excuses one', () => {
    const bad = Object.entries(readRecorded()[REFERENCE_VERSION] ?? {}).filter(([name]) =>
      name.startsWith('bad certificate'),
    );
    expect(new Set(bad.flatMap(([, verdicts]) => Object.values(verdicts)))).toEqual(new Set(['unreached']));
    expect(differences.flatMap(({ servers }) => servers).join()).not.toContain('bad certificate');
  });
});
