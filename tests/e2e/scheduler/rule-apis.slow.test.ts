/**
 * Goal: a scheduler runs a folder of Grafana's provisioning as it is mounted by Kubernetes, and rules
 * that somebody with a password writes through the API survive a kill.
 * Method: one real process with made-up data, killed and started again.
 */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stageOfTest } from '../support/processes.ts';
import { planScheduler, startScheduler } from '../support/services.ts';

const PASSWORD = 'correct horse battery';
const HASH = '$2b$10$8Mdqq5roaLqCLGO.xtcnr.2EWj.aOnbIyfQ6RRs4fXnbn2B2ZfnIy';
const ALICE = { authorization: `Basic ${Buffer.from(`alice:${PASSWORD}`).toString('base64')}` };

/** Fires at once. */
const rule = (uid: string): object => ({
  uid,
  title: `Rule ${uid}`,
  condition: 'C',
  labels: { team: 'web' },
  data: [
    {
      refId: 'A',
      datasourceUid: 'made-up',
      relativeTimeRange: { from: 600, to: 0 },
      model: { scenarioId: 'csv_metric_values', stringInput: '1,20,90' },
    },
    { refId: 'B', datasourceUid: '__expr__', model: { type: 'reduce', expression: 'A', reducer: 'last' } },
    {
      refId: 'C',
      datasourceUid: '__expr__',
      model: {
        type: 'threshold',
        expression: 'B',
        conditions: [{ evaluator: { type: 'gt', params: [80] } }],
      },
    },
  ],
});

it('evaluates provisioned and edited rules, and keeps the edited ones after kill -9', async (context) => {
  const stage = stageOfTest(context);
  const mounted = join(stage.dir, 'provisioning/alerting');
  mkdirSync(join(mounted, '..2026_12_17'), { recursive: true });
  const groups = [{ name: 'of the file', folder: 'Infra', interval: '10s', rules: [rule('filed')] }];
  stage.file('provisioning/alerting/..2026_12_17/rules.yaml', JSON.stringify({ apiVersion: 1, groups }));
  symlinkSync('..2026_12_17', join(mounted, '..data'));
  symlinkSync('..data/rules.yaml', join(mounted, 'rules.yaml'));
  stage.file('web.yml', `basic_auth_users: {alice: '${HASH}'}\n`);
  const dataSources = stage.file('datasources.yml', 'datasources: [{name: made-up, type: testdata}]\n');
  const plan = await planScheduler(stage, 'scheduler', { dataSources, rules: [], alertmanagers: [] });
  const args = [
    ...plan.args,
    `--provisioning.path=${join(stage.dir, 'provisioning')}`,
    `--web.config.file=${join(stage.dir, 'web.yml')}`,
  ];
  const first = await startScheduler(stage, { ...plan, args });
  const rules = `${first.url}/api/v1/provisioning/alert-rules`;
  const body = JSON.stringify({ ...rule('edited'), folderUID: 'infra', ruleGroup: 'web' });
  const post = (headers: Readonly<Record<string, string>>): Promise<Response> =>
    fetch(rules, { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body });
  expect((await post({})).status).toBe(401);
  expect((await post(ALICE)).status).toBe(201);
  await first.process.kill();

  const second = await startScheduler(stage, { ...plan, args });
  const listed = (await (await fetch(rules, { headers: ALICE })).json()) as readonly object[];
  expect(listed).toMatchObject([
    { uid: 'filed', provenance: 'file' },
    { uid: 'edited', provenance: 'api' },
  ]);
  const versions = await fetch(`${second.url}/api/v1/tocsin/rules/edited/versions`, { headers: ALICE });
  expect(await versions.json()).toMatchObject([{ version: 1, by: 'alice' }]);
  for (const [file, group] of [
    ['Infra', 'of the file'],
    ['infra', 'web'],
  ]) {
    const query = new URLSearchParams({ file: file ?? '', group: group ?? '' }).toString();
    const answer = await fetch(`${second.url}/api/v1/tocsin/evaluate?${query}`, {
      method: 'POST',
      headers: ALICE,
    });
    expect(await answer.json()).toMatchObject({ rules: [{ state: 'firing', health: 'ok' }] });
  }
});
