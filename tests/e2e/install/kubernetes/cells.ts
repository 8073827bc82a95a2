/** This check follows "In Kubernetes" of docs/operations/cells.md, from one cell to three and back. */
import { deepEqual, equal } from 'node:assert/strict';
import type { CellList } from '@tocsin/api';
import { startReachableDatabase } from '../../support/database.ts';
import { until, type Stage } from '../../support/processes.ts';
import { step } from '../isolation.ts';
import { kubectl, NODE_ADDRESS } from './api.ts';
import { DEMO, Release } from './release.ts';

const TENANTS = ['a', 'b', 'c', 'd', 'e'];
const LIMIT_MS = 180_000;

export async function checkCells(stage: Stage): Promise<void> {
  const release = await Release.startCluster(stage);
  release.front = 'tocsin-alertmanager';
  const setCells = (count: number): Promise<void> => release.apply(`--set=alertmanager.cells=${count}`);
  const get = (path: string, tenant = ''): Promise<Response> =>
    fetch(`${release.consoleUrl()}/api/v2/${path}`, {
      headers: tenant === '' ? {} : { 'X-Scope-OrgID': tenant },
    });
  const owners = async (): Promise<ReadonlySet<string | null>> =>
    new Set(((await (await get('tocsin/cells')).json()) as CellList).tenants.map(({ cell }) => cell));
  const untilSpread = (count: number): Promise<unknown> =>
    until(`${count} cells have tenants`, async () => (await owners()).size === count || undefined, LIMIT_MS);
  const podIds = (): readonly string[] =>
    ['tocsin-alertmanager', 'tocsin-cell-2'].flatMap((prefix) =>
      release.node.running(prefix).map(({ metadata }) => metadata.uid),
    );

  await step('one cluster has a silence in each tenant', async () => {
    const url = await startReachableDatabase(stage, NODE_ADDRESS);
    await kubectl('create', 'secret', 'generic', 'database', `--from-literal=url=${url}`);
    const config = { route: { receiver: 'none' }, receivers: [{ name: 'none' }] };
    const values = {
      mode: 'alertmanager',
      database: { existingSecret: 'database' },
      alertmanager: { replicas: 2, minReadySeconds: 0 },
      tenants: Object.fromEntries(TENANTS.map((tenant) => [tenant, { config }])),
    };
    await release.apply(...DEMO, `--values=${stage.file('cells.json', JSON.stringify(values))}`);
    await release.untilNotified('Welcome');
    for (const tenant of TENANTS) await addSilence(release.consoleUrl(), tenant);
  });
  await step('a second cell gets tenants, under load', () =>
    release.underLoad(async () => {
      await setCells(2);
      await untilSpread(2);
    }),
  );
  await step('a third cell gets tenants and is drained, under load and without restarts', async () => {
    const before = podIds();
    await release.underLoad(async () => {
      await setCells(3);
      await untilSpread(3);
      await setCells(2);
      deepEqual(await owners(), new Set(['cell-1', 'cell-2']));
    });
    deepEqual(podIds(), before);
    await release.test();
  });
  await step('one cluster serves all tenants again, with their silences', async () => {
    await release.underLoad(() => setCells(1));
    equal((await get('tocsin/cells')).status, 404);
    for (const tenant of TENANTS)
      equal(((await (await get('silences', tenant)).json()) as unknown[]).length, 1, tenant);
    await release.test();
  });
}

async function addSilence(url: string, tenant: string): Promise<void> {
  const answer = await fetch(`${url}/api/v2/silences`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'X-Scope-OrgID': tenant },
    body: JSON.stringify({
      matchers: [{ name: 'alertname', value: 'Muted', isRegex: false }],
      startsAt: new Date(),
      endsAt: new Date(Date.now() + 3_600_000),
      createdBy: 'test',
      comment: 'It must outlast all moves.',
    }),
  });
  equal(answer.status, 200, await answer.text());
}
