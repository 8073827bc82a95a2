import { describe, expect, it, vi } from 'vitest';
import { configurationOf, MINUTE, SECOND, TestAlertmanager } from '@tocsin/alertmanager/testing';
import { AlertMemory } from '@tocsin/alertmanager-core';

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

  it('keeps only the beginning of a huge invalid label', async () => {
    const alertmanager = await started({ matcherMode: 'classic' });
    await alertmanager.request('POST', '/api/v2/alerts', [{ labels: { [`${'x'.repeat(50_000)}-`]: 'a' } }]);
    await alertmanager.run(5 * SECOND);
    const stored = alertmanager.ledger.batches.flatMap(({ lines }) => lines);
    expect(stored.find((line) => line.includes('alert-rejected'))?.length).toBeLessThan(2_000);
  });
});
