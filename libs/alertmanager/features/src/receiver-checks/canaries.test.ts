import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
} from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(
  canary: string,
  options: Partial<TestAlertmanagerOptions> = {},
  prepare: (alertmanager: TestAlertmanager) => void = () => undefined,
): Promise<TestAlertmanager> {
  const written = configurationOf() as { receivers: object[] };
  const configuration = { ...written, receivers: written.receivers.map((each) => ({ ...each, canary })) };
  const alertmanager = new TestAlertmanager({ turn, configuration, ...options });
  prepare(alertmanager);
  await alertmanager.start();
  return alertmanager;
}
const FRESH = { name: 'tocsin_canary_last_delivered_timestamp_seconds' };
const ofTeam = { tenant: '', receiver: 'team', integration: 'webhook', index: '0' };

describe('canaries', () => {
  it('are sent regularly, explain what they are, and show when the receiver last worked', async () => {
    const alertmanager = await started('1h');
    await alertmanager.run(2.5 * HOUR);
    expect(alertmanager.notified.map(({ at }) => Math.round(at / HOUR))).toEqual([0, 1, 2]);
    expect(alertmanager.only.requests[0]?.request.notice).toContain('This is a canary');
    const ageMs = alertmanager.world.clock.wall() - alertmanager.meter.value(FRESH, ofTeam) * 1000;
    expect(Math.round(ageMs / MINUTE)).toBeLessThanOrEqual(30);
  });

  it('continue after a restart with the same schedule', async () => {
    const alertmanager = await started('6h');
    await alertmanager.run(HOUR);
    await alertmanager.restart(SECOND);
    await alertmanager.run(HOUR);
    expect(alertmanager.notified).toHaveLength(1);
  });

  it('are sent by the replica that is first in turn', async () => {
    const first = await started('6h');
    await first.run(SECOND);
    const cluster = new FakeCluster({ position: 1 });
    const [row] = first.store.rows('nflog');
    if (row === undefined) throw new Error('the first replica has logged its canary');
    const second = await started('6h', { cluster: () => cluster });
    const entry = { ...row, expirySeconds: Math.ceil(row.expiresAtMs / 1000), expiryNanos: 0 };
    cluster.arrived.push({ channel: 'nfl', entry });
    await second.run(HOUR);
    expect(second.notified).toEqual([]);
  });

  it('are reported as missing after twice their interval', async () => {
    const alertmanager = await started('2m');
    await alertmanager.run(MINUTE);
    alertmanager.only.answer = () => ({ status: 'failed', reason: 'authError', error: 'token revoked' });
    await alertmanager.run(2.5 * MINUTE);
    expect(alertmanager.meter.value(FRESH, ofTeam)).toBeGreaterThan(0);
    await alertmanager.run(MINUTE);
    expect(alertmanager.meter.value(FRESH, ofTeam)).toBe(0);
  });

  it('are tried again after some minutes if they fail, without a dead letter', async () => {
    const alertmanager = await started('6h', {}, ({ only }) => {
      only.answer = () => ({ status: 'failed', reason: 'authError', error: 'token revoked' });
    });
    await alertmanager.run(HOUR);
    expect(alertmanager.notified.length).toBeGreaterThan(5);
    expect(alertmanager.notified.length).toBeLessThan(15);
    expect(alertmanager.meter.value(FRESH, ofTeam)).toBe(0);
    expect(alertmanager.store.rows('dead-letter')).toEqual([]);
    alertmanager.only.answer = () => ({});
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.meter.value(FRESH, ofTeam)).toBeGreaterThan(0);
  });
});
