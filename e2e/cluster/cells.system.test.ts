/** Two cells with one database, a scheduler with several tenants, and the console service in front of them. */
import { cpSync, mkdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { firing, firingNotificationsOf } from '../support/alerts.ts';
import { cellsOfTenants, startCells, startConsoleOf } from '../support/cells.ts';
import { webhookConfig, type Replica } from '../support/cluster.ts';
import { hasPostgres } from '../support/database.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { pace, stageOfTest, until } from '../support/processes.ts';
import { brokenRules, planScheduler, startBrokenSource, startScheduler } from '../support/services.ts';
import { startSink } from '../support/sink.ts';

const TENANTS = ['search', 'shop'];
const as = (tenant: string): Record<string, string> => ({ 'X-Scope-OrgID': tenant });
const read = async (url: string, tenant: string): Promise<string> =>
  (await fetch(url, { headers: as(tenant) })).text();

async function post(url: string, tenant: string, names: readonly string[]): Promise<void> {
  const answer = await fetch(`${url}/api/v2/alerts`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...as(tenant) },
    body: JSON.stringify(names.map((name) => firing(name))),
  });
  expect(answer.status, await answer.text()).toBe(200);
}

it.skipIf(!hasPostgres())('two cells notify each alert once, also while a tenant moves', async (context) => {
  const stage = stageOfTest(context);
  const sink = await startSink(stage);
  const config = webhookConfig(sink.url);
  const tenants = Object.fromEntries(TENANTS.map((tenant) => [tenant, config]));
  const { cells } = await startCells(stage, [2, 1], { config, tenants });
  const [first = [], second = []] = cells;
  const source = await startBrokenSource(stage);
  for (const tenant of TENANTS) {
    const { dataSources, rules } = brokenRules(stage, source, [`Rule_${tenant}`]);
    mkdirSync(`${stage.dir}/tenants/${tenant}`, { recursive: true });
    cpSync(dataSources, `${stage.dir}/tenants/${tenant}.yml`);
    cpSync(rules[0] ?? '', `${stage.dir}/tenants/${tenant}/rules.yml`);
  }
  const plan = await planScheduler(stage, 'scheduler', {
    dataSources: `${stage.dir}/datasources.yml`,
    rules: [],
    alertmanagers: cells.flat().map(({ grpc }) => grpc),
    resendDelay: '1m',
  });
  const scheduler = await startScheduler(stage, {
    ...plan,
    args: [...plan.args, `--tenants.path=${stage.dir}/tenants`],
  });
  const { url, process: front } = await startConsoleOf(stage, cells.flat(), [scheduler.url]);
  const table = await cellsOfTenants(url);
  expect(Object.fromEntries(table)).toEqual({ '': 'cell-1', search: 'cell-2', shop: 'cell-1' });

  const untilNotified = (names: readonly string[]): Promise<true> =>
    until('all alerts are notified', async () => {
      const seen = await sink.seen();
      return names.every((name) => firingNotificationsOf(seen, name).length > 0) || undefined;
    });
  const untilSchedulerSends = (tenant: string, to: readonly Replica[]): Promise<true> =>
    until(`the scheduler sends the alerts of ${tenant} only to its cell`, async () => {
      const active = await read(`${url}/api/v1/alertmanagers`, tenant);
      return cells.flat().every((each) => active.includes(each.grpc) === to.includes(each)) || undefined;
    });
  await untilSchedulerSends('shop', first);
  await untilSchedulerSends('search', second);
  for (const path of ['/api/v1/rules', '/api/v2/tocsin/rules'])
    for (const tenant of TENANTS)
      expect(new Set((await read(url + path, tenant)).match(/Rule_[a-z]+/g))).toEqual(
        new Set([`Rule_${tenant}`]),
      );

  // Prometheus knows nothing of cells.
  await post(first[0]?.url ?? '', 'search', ['Forwarded']);
  const names = ['Forwarded', 'Rule_search', 'Rule_shop'];
  await untilNotified(names);
  expect(first[0]?.process.log()).not.toContain('Cannot hand alerts to their cell');
  expect(await read(`${url}/api/v2/alerts`, 'search')).toContain('Forwarded');
  const doctor = await stage.tocsin('doctor', '--wait=1m', `--url=${url}`);
  expect(front.log()).not.toMatch(/Cannot read the table.*status 4/);
  expect(doctor.out).toContain('cells: cell-1, cell-2');
  expect(doctor.out).not.toMatch(
    /^(ERROR|WARNING) (split|alerts|peer-settings|two-clusters|configuration|cell|tenant)/m,
  );
  // Without a login, only local programs may administer.
  const local = `--url=${first[0]?.url}`;
  const refused = await stage.tocsin('cell', 'remove', 'cell-2', local);
  expect([refused.code, refused.output]).toEqual([1, expect.stringContaining('still has tenants: search')]);

  const state = { isMoving: true };
  const move = stage.tocsin('tenant', 'move', 'shop', '--to=cell-2', local);
  void move.finally(() => (state.isMoving = false));
  for (let count = 0; state.isMoving; count++) {
    names.push(`During${count}`);
    await post(url, 'shop', names.slice(-1));
    await pace(300);
  }
  expect((await move).code, (await move).output).toBe(0);
  await untilSchedulerSends('shop', second);
  await untilNotified(names);
  await Promise.all(TENANTS.map((tenant) => untilAllDecided(second, as(tenant))));
  const seen = await sink.seen();
  expect(names.filter((name) => firingNotificationsOf(seen, name).length !== 1)).toEqual([]);
  expect(seen.flatMap(({ resolved }) => resolved)).toEqual([]);
  const { out } = await stage.tocsin('tenant', 'list', `--url=${url}`);
  expect(out).toMatch(new RegExp(`^shop +cell-2 +${names.length - 2} `, 'm'));
});
