import { AlertRow, alertOfRow } from '@tocsin/alertmanager-core';
import { AppError } from '@tocsin/kernel';
import { LabelSet, addMs, instantOf, type Alert } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import fc from 'fast-check';
import { TestAlertmanager, HOUR, MINUTE } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const alertOf = (labels: LabelSet, annotations: LabelSet): Alert => ({
  labels,
  annotations,
  startsAt: { seconds: -5, nanos: 7, offsetMinutes: 120 },
  endsAt: instantOf(1_795_341_600_123),
  isTimeout: true,
  updatedAt: instantOf(1_795_341_600_000),
  generatorUrl: 'http://p/"x"',
  traceparent: '',
});
const labels = fc.dictionary(fc.string({ maxLength: 5 }), fc.string({ maxLength: 5 }), { maxKeys: 4 });
const shown = ({ labels: own, annotations, ...rest }: Alert): unknown => ({
  ...rest,
  labels: own.pairs,
  annotations: annotations.pairs,
});

async function aWorld(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => void setImmediate(resolve)),
    configuration: configurationOf(),
    settings: { alertsGcIntervalMs: MINUTE, maintenanceIntervalMs: MINUTE },
  });
  await alertmanager.start();
  return alertmanager;
}

describe('the row of an alert', () => {
  it('contains the complete alert', () => {
    fc.assert(
      fc.property(labels, labels, fc.nat(1e9), (some, others, resendMs) => {
        const alert = alertOf(LabelSet.fromObject(some).share(), LabelSet.fromObject(others).compact());
        const restored = alertOfRow(new AlertRow('', alert, resendMs, false, 7));
        expect(restored.resendMs).toBe(resendMs);
        expect(shown(restored.alert)).toEqual(shown(alert));
      }),
    );
  });
});

describe('the alerts of a tenant', () => {
  it('are all restored after a restart, even thousands of them', async () => {
    const alertmanager = await aWorld();
    const alerts = Array.from({ length: 3_500 }, (_, n) => ({
      labels: { alertname: 'Many', instance: `web-${n}` },
      annotations: { summary: `about ${n}` },
      endsAt: alertmanager.time(HOUR),
    }));
    await alertmanager.post(...alerts);
    const list = async (): Promise<unknown> => (await alertmanager.request('GET', '/api/v2/alerts')).body;
    const before = await list();
    await alertmanager.restart(MINUTE);
    expect(await list()).toEqual(before);
    expect(before).toHaveLength(3_500);
  });

  it('are written together if they arrive faster than the store can write', async () => {
    const alertmanager = await aWorld();
    let writes = 0;
    alertmanager.store.beforeMerge = () => {
      writes++;
      return new Promise((done) => void alertmanager.world.timers.after(10, done));
    };
    for (let n = 0; n < 200; n++) {
      await alertmanager.post({ labels: { alertname: `A${n}` }, endsAt: alertmanager.time(HOUR) });
      await alertmanager.run(5);
    }
    expect(writes).toBeLessThan(20);
    await alertmanager.run(1_000);
    expect(alertmanager.store.rows('alert')).toHaveLength(200);
  });

  it('are written with their next repeat if the store has refused them', async () => {
    const alertmanager = await aWorld();
    const alert = {
      labels: { alertname: 'Down' },
      startsAt: alertmanager.time(0),
      endsAt: alertmanager.time(HOUR),
    };
    alertmanager.store.beforeMerge = () => Promise.reject(AppError.invalid('refused'));
    await alertmanager.post(alert);
    await alertmanager.run(2_000);
    alertmanager.store.beforeMerge = () => Promise.resolve();
    await alertmanager.post(alert);
    await alertmanager.run(2_000);
    expect(alertmanager.store.rows('alert')).toHaveLength(1);
  });

  it('are stored as ended if a peer has received the end before an outdated request was read here', async () => {
    const alertmanager = await aWorld();
    await alertmanager.post({
      labels: { alertname: 'Down' },
      startsAt: alertmanager.time(-HOUR),
      endsAt: alertmanager.time(HOUR),
    });
    await alertmanager.run(2_000);
    const { peers } = alertmanager.service.tenantOf('').alerts;
    for (const { alert, changedAt } of peers.copies()) {
      const endsAt = addMs(alert.updatedAt, -MINUTE);
      peers.takeCopy({
        alert: { ...alert, endsAt, updatedAt: endsAt },
        changedAt: changedAt + 1,
        resendMs: 0,
      });
    }
    await alertmanager.run(2_000);
    expect(alertmanager.store.rows('alert').map((row) => alertOfRow(row).isOver)).toEqual([true]);
  });

  it('are in memory only once if a peer was faster than their sender', async () => {
    const alertmanager = await aWorld();
    const { peers, texts } = alertmanager.service.tenantOf('').alerts;
    const posted = { labels: { alertname: 'Down' }, annotations: { summary: 'no answer' } };
    const alert = alertOf(LabelSet.fromObject(posted.labels), LabelSet.fromObject(posted.annotations));
    peers.takeCopy({ alert, changedAt: 0, resendMs: 0 });
    await alertmanager.post(posted);
    const known = texts.get(JSON.stringify(posted.labels));
    expect(known?.labels).toBe(alert.labels);
    expect(known?.annotations).toBe(alert.annotations);
  });

  it('cause one warning, not one each, if a shutdown cannot store them', async () => {
    const alertmanager = await aWorld();
    alertmanager.store.isUnreachable = true;
    await alertmanager.post(...Array.from({ length: 20 }, (_, n) => ({ labels: { alertname: `A${n}` } })));
    await alertmanager.settled(alertmanager.service.stop());
    expect(
      alertmanager.logger.lines.filter(({ message }) => message.startsWith('Cannot store alert')),
    ).toHaveLength(1);
  });

  it('are recognised with their new content when they are sent again after garbage collection', async () => {
    const alertmanager = await aWorld();
    const say = (summary: string, endsInMs: number): Promise<void> =>
      alertmanager.post({
        labels: { alertname: 'Down' },
        annotations: { summary },
        endsAt: alertmanager.time(endsInMs),
      });
    await say('first', MINUTE);
    await alertmanager.run(HOUR);
    expect((await alertmanager.request('GET', '/api/v2/alerts')).body).toEqual([]);
    await say('second', HOUR);
    await say('third', HOUR);
    expect((await alertmanager.request('GET', '/api/v2/alerts')).body).toMatchObject([
      { annotations: { summary: 'third' } },
    ]);
  });
});
