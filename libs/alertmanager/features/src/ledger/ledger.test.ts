import { describe, expect, it, vi } from 'vitest';
import { AlertMemory, type AlertmanagerParts } from '@tocsin/alertmanager-core';
import { noMeter } from '@tocsin/kernel';
import { captureLogger, MemoryLedger } from '@tocsin/kernel/testing';
import { configurationOf } from '../testing/configuration.ts';
import { MINUTE, SECOND, TestAlertmanager } from '../testing/test-alertmanager.ts';
import { Ledger } from './ledger.ts';

async function started(settings = {}, limitBytes = Infinity): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf(),
    settings,
    alertMemory: () => new AlertMemory(limitBytes),
  });
  await alertmanager.start();
  return alertmanager;
}

/** Each record becomes a batch, and all wait for the store together. Returns the tenants of the stored ones. */
async function storedOf(
  records: readonly (readonly [tenant: string, chars: number])[],
): Promise<readonly string[]> {
  const store = new MemoryLedger();
  const parts = {
    settings: { replica: 'a' },
    alertMemory: new AlertMemory(16_000_000),
    clock: { wall: () => 0, mono: () => 0 },
    timers: { after: () => () => undefined },
    logger: captureLogger(),
    meter: noMeter,
  };
  const ledger = new Ledger(parts as unknown as AlertmanagerParts, store);
  for (const [tenant, chars] of records) {
    const decision = { type: 'configuration-refused', error: 'x'.repeat(chars) } as const;
    ledger.decided({ id: '', at: 0, tenant, replica: 'a', traceId: '', decision });
    ledger.historyOf(tenant)?.decisions.write(0);
  }
  await ledger.stop(SECOND);
  return store.batches.map(({ tenant }) => tenant);
}

describe('the ledger', () => {
  it('writes the first attempt at once, and those that follow it together', async () => {
    const alertmanager = await started();
    const append = vi.spyOn(alertmanager.ledger, 'append');
    for (let index = 0; index < 20; index++) {
      await alertmanager.post({ labels: { alertname: `Down${index}` } });
      await alertmanager.run(10);
    }
    await alertmanager.run(MINUTE);
    expect(append.mock.calls.flatMap(([kind, { length }]) => (kind === 'attempts' ? [length] : []))).toEqual([
      1, 19,
    ]);
  });

  it('deletes messages and decisions after a week, and the rest after a month', async () => {
    const alertmanager = await started();
    await alertmanager.post({ labels: { alertname: 'Down' } });
    await alertmanager.run(MINUTE);
    const trim = vi.spyOn(alertmanager.ledger, 'trim');
    await alertmanager.run(60 * MINUTE);
    const now = Date.parse(alertmanager.time());
    const days = trim.mock.calls.map(([kind, before]) => [
      kind,
      Math.round((now - before) / (24 * 60 * MINUTE)),
    ]);
    expect(Object.fromEntries(days)).toEqual({
      attempts: 30,
      messages: 7,
      decisions: 7,
      episodes: 30,
      receivers: 30,
    });
  });

  it('is not filled by a sender that repeats many invalid alerts', async () => {
    const alertmanager = await started();
    const times = { startsAt: alertmanager.time(), endsAt: alertmanager.time(-MINUTE) };
    const invalid = Array.from({ length: 1_100 }, (_, index) => ({
      labels: { alertname: `Down${index}` },
      ...times,
    }));
    for (let round = 0; round < 2; round++) await alertmanager.request('POST', '/api/v2/alerts', invalid);
    await alertmanager.run(5 * SECOND);
    const stored = alertmanager.ledger.batches.flatMap(({ lines }) => lines);
    expect(stored.filter((line) => line.includes('alert-rejected'))).toHaveLength(1_000);
  });

  it('keeps a limited amount of history in memory while the store is unreachable', async () => {
    const alertmanager = await started({}, 32_000_000);
    alertmanager.ledger.isUnreachable = true;
    for (let index = 0; index < 8; index++)
      await alertmanager.post({ labels: { alertname: `${index}`.padEnd(1_000_000, 'x') } });
    await alertmanager.run(MINUTE);
    alertmanager.ledger.isUnreachable = false;
    await alertmanager.run(10 * SECOND);
    const { length } = alertmanager.ledger.batches.flatMap(({ lines }) => lines).join('');
    expect(length).toBeGreaterThan(1_000_000);
    expect(length).toBeLessThan(11_000_000);
  });

  it('loses no history when 1,000 tenants write at once', async () => {
    const tenants = Array.from({ length: 1_000 }, (_, index) => `team-${index}`);
    expect(await storedOf(tenants.map((tenant) => [tenant, 500]))).toEqual(tenants);
  });

  it('keeps the history of a tenant while another one has filled the queue', async () => {
    const flood = Array.from({ length: 100 }, () => ['noisy', 100_000] as const);
    const stored = await storedOf([...flood, ['quiet', 200_000], ...flood]);
    expect(stored).toContain('quiet');
    expect(stored.length).toBeLessThan(50);
  });

  it('keeps only the beginning of a huge invalid label', async () => {
    const alertmanager = await started({ matcherMode: 'classic' });
    await alertmanager.request('POST', '/api/v2/alerts', [{ labels: { [`${'x'.repeat(50_000)}-`]: 'a' } }]);
    await alertmanager.run(5 * SECOND);
    const stored = alertmanager.ledger.batches.flatMap(({ lines }) => lines);
    expect(stored.find((line) => line.includes('alert-rejected'))?.length).toBeLessThan(2_000);
  });
});
