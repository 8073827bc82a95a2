import { alertOfRow, tenantMetrics, AlertMemory, type AlertStore } from '@tocsin/alertmanager-core';
import { expect, it } from 'vitest';
import { HOUR, MINUTE, TestAlertmanager } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

/** About 370 small alerts fit into the part that is open to all. */
const LIMIT_BYTES = 500_000;

async function started(limitBytes: () => number = () => LIMIT_BYTES): Promise<TestAlertmanager> {
  const configuration = configurationOf({ route: { group_by: ['team'] } });
  const other = {
    tenant: 'other',
    path: 'other.yml',
    read: () => Promise.resolve(JSON.stringify(configuration)),
  };
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => void setImmediate(resolve)),
    configuration,
    tenants: { folder: '', list: () => Promise.resolve([other]), readTemplates: () => Promise.resolve([]) },
    alertMemory: () => new AlertMemory(limitBytes()),
  });
  await alertmanager.start();
  return alertmanager;
}

type Labels = Readonly<Record<string, string>>;
const many = (count: number, labelsOf: (n: number) => Labels): Labels[] =>
  Array.from({ length: count }, (_, n) => labelsOf(n));
const flood = many(600, (n) => ({ alertname: 'Flood', instance: `web-${n}` }));
const disk = [{ alertname: 'Disk', instance: 'db' }];

async function post(
  alertmanager: TestAlertmanager,
  all: readonly Labels[],
  { endsInMs = HOUR, summary = '', tenant = '', address = '10.0.0.1' } = {},
): Promise<number> {
  const endsAt = alertmanager.time(endsInMs);
  const alerts = all.map((labels) => ({ labels, annotations: { summary }, endsAt }));
  return (await alertmanager.request('POST', '/api/v2/alerts', alerts, tenant, { address })).status;
}
const alertsOf = (alertmanager: TestAlertmanager, tenant = ''): AlertStore =>
  alertmanager.service.tenantOf(tenant).alerts;
const logOf = ({ logger }: TestAlertmanager): string => logger.lines.map(({ message }) => message).join('\n');

it('refuses new alerts of a flood, and still notifies of other names and of ends', async () => {
  const alertmanager = await started();
  expect(await post(alertmanager, flood)).toBe(400);
  const kept = alertsOf(alertmanager).size;
  expect(kept).toBeLessThan(400);
  expect(await post(alertmanager, flood.slice(0, kept))).toBe(200);
  expect(await post(alertmanager, [...disk, { alertname: 'Disk', instance: 'cache' }])).toBe(200);
  await alertmanager.run(MINUTE);
  expect(await post(alertmanager, flood.slice(0, 1), { endsInMs: 0 })).toBe(200);
  await alertmanager.run(MINUTE);
  expect(alertmanager.notified.at(-1)?.firing).toEqual(expect.arrayContaining(['db', 'cache']));
  expect(alertmanager.notified.at(-1)?.resolved).toEqual(['web-0']);

  const { meter } = alertmanager;
  meter.collect();
  expect(meter.value(tenantMetrics.limitReached, { tenant: '', limit: 'memory' })).toBe(600 - kept);
  expect(meter.value(tenantMetrics.memoryFull, { tenant: '' })).toBe(1);
  expect(meter.value(tenantMetrics.memoryFull, { tenant: 'other' })).toBe(0);
  expect(logOf(alertmanager)).toContain('Refused an alert: not enough memory');
});

it('keeps a reserve for other tenants and for alerts about Tocsin when a flood invents names', async () => {
  const alertmanager = await started();
  await post(alertmanager, disk);
  await post(
    alertmanager,
    many(600, (n) => ({ alertname: `Flood${n}` })),
  );
  expect(alertsOf(alertmanager).size).toBeLessThan(420);
  expect(await post(alertmanager, [{ alertname: 'TocsinMemoryFull' }])).toBe(200);
  expect(await post(alertmanager, [{ alertname: 'Disk', instance: 'cache' }])).toBe(200);
  expect(await post(alertmanager, disk, { tenant: 'other' })).toBe(200);
});

/** Fills every reserve that one sender can reach, with a group for each alert. */
async function inventNames(alertmanager: TestAlertmanager, address: string, tenant = ''): Promise<void> {
  for (const [round, prefix] of ['Flood', 'Flood', 'Tocsin'].entries()) {
    const invented = (n: number): Labels => ({
      alertname: `${prefix}${address}-${n}`,
      team: `${address}-${round}-${n}`,
    });
    await post(alertmanager, many(300, invented), { address, tenant });
  }
}

it('notifies of new names of one sender while another one invents names', async () => {
  const alertmanager = await started();
  await inventNames(alertmanager, '10.6.6.6');
  expect(await post(alertmanager, disk, { address: '10.6.6.6' })).toBe(400);
  expect(await post(alertmanager, [...disk, { alertname: 'TocsinDown', instance: 'a' }])).toBe(200);
  await alertmanager.run(MINUTE);
  expect(alertmanager.notified.flatMap(({ firing }) => firing)).toContain('db');
});

it('keeps a reserve for other tenants when many senders invent names', async () => {
  const alertmanager = await started(() => 4 * LIMIT_BYTES);
  for (let host = 0; host < 15; host++) await inventNames(alertmanager, `10.6.6.${host}`);
  expect(await post(alertmanager, disk)).toBe(400);
  expect(await post(alertmanager, disk, { tenant: 'other' })).toBe(200);
});

it('restores every alert that it had when all reserves were in use', async () => {
  const alertmanager = await started();
  const sizes = (): number[] => ['', 'other'].map((tenant) => alertsOf(alertmanager, tenant).size);
  for (const tenant of ['', 'other'])
    for (const address of ['10.6.6.1', '10.6.6.2']) await inventNames(alertmanager, address, tenant);
  await alertmanager.run(MINUTE);
  const kept = sizes();
  await alertmanager.restart(1_000);
  expect(sizes()).toEqual(kept);
  expect(logOf(alertmanager)).not.toContain('Not enough memory to restore');
});

it('bounds the notification log of groups that come and go, and still accepts other senders', async () => {
  const alertmanager = await started(() => 4 * LIMIT_BYTES);
  for (let wave = 0; wave < 8; wave++) {
    const large = many(20, (n) => ({ alertname: 'Churn', team: `${wave}-${n}`.padEnd(20_000, 'x') }));
    await post(alertmanager, large, { endsInMs: MINUTE, address: '10.6.6.6' });
    await alertmanager.run(20 * MINUTE);
  }
  expect([...alertmanager.service.tenantOf('').log.nflog.entries()].length).toBeLessThan(45);
  expect(await post(alertmanager, disk)).toBe(200);
});

it('counts the bytes of alerts and their groups', async () => {
  const large = await started();
  await post(large, flood.slice(0, 50), { summary: 'x'.repeat(20_000) });
  expect(alertsOf(large).size).toBeLessThan(12);
  const grouped = await started();
  await post(
    grouped,
    many(600, (n) => ({ alertname: 'Flood', team: `team-${n}` })),
  );
  expect(alertsOf(grouped).size).toBeLessThan(70);
});

it('accepts a known alert whose annotations outgrow the memory, and keeps the earlier ones', async () => {
  const alertmanager = await started();
  await post(alertmanager, disk, { summary: 'short' });
  expect(await post(alertmanager, disk, { summary: 'x'.repeat(LIMIT_BYTES), endsInMs: 2 * HOUR })).toBe(200);
  expect((await alertmanager.request('GET', '/api/v2/alerts')).body).toMatchObject([
    { annotations: { summary: 'short' }, endsAt: alertmanager.time(2 * HOUR) },
  ]);
  expect(logOf(alertmanager)).toContain('Not enough memory for the longer annotations');
});

it('accepts new alerts again when a flood has ended', async () => {
  const alertmanager = await started();
  await post(alertmanager, flood, { endsInMs: MINUTE });
  expect(alertsOf(alertmanager).isPartial).toBe(true);
  await alertmanager.run(HOUR);
  expect(alertsOf(alertmanager).isPartial).toBe(false);
  expect(await post(alertmanager, flood.slice(300))).toBe(200);
});

it('applies the same limit to alerts from other replicas', async () => {
  const peer = await started(() => Infinity);
  await post(peer, flood);
  await peer.run(MINUTE);
  const alertmanager = await started();
  const alerts = alertsOf(alertmanager);
  expect(() => peer.store.rows('alert').map((row) => alerts.peers.takeCopy(alertOfRow(row)))).toThrow(
    'not enough memory',
  );
  expect(alerts.size).toBeLessThan(400);
  expect(alerts.isPartial).toBe(true);
  expect(logOf(alertmanager)).toContain('Refused an alert: not enough memory');
});

it('is partial until the alerts that a restore left out have ended, and does not delete them', async () => {
  let limitBytes = Infinity;
  const alertmanager = await started(() => limitBytes);
  await post(alertmanager, flood);
  limitBytes = LIMIT_BYTES;
  await alertmanager.restart(MINUTE);
  expect(alertsOf(alertmanager).size).toBeLessThan(450);
  expect(logOf(alertmanager)).toContain('Not enough memory to restore all alerts');
  await alertmanager.run(HOUR / 2);
  expect(alertsOf(alertmanager).isPartial).toBe(true);
  expect(alertmanager.store.rows('alert')).toHaveLength(600);
  expect(await post(alertmanager, disk)).toBe(200);
  await alertmanager.run(HOUR);
  expect(alertsOf(alertmanager).isPartial).toBe(false);
});
