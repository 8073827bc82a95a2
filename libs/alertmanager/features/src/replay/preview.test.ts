import type { Preview, RoutingPreview } from '@tocsin/api';
import { unnamed, type Identity } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import { configurationOf, HOUR, MINUTE, SECOND, TestAlertmanager } from '../testing/index.ts';

const OWN = '/api/v2/tocsin';
/** A Sunday. */
const START = Date.UTC(2026, 10, 22, 12);
const labels = { alertname: 'Down', team: 'db' };
const hook = (name: string): object => ({ name, webhook_configs: [{ url: `http://sink.test/${name}` }] });
const escalating = configurationOf({
  route: { group_interval: '30m' },
  more: { receivers: [{ ...hook('team'), fallback: 'lead', escalate_after: '1m' }, hook('lead')] },
});
const inhibitRules = [{ source_matchers: ['alertname="Outage"'], target_matchers: ['team="db"'] }];
const viewer = annWith(grantOf('viewer', { team: 'db' }));

async function started(configuration = configurationOf()) {
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const alertmanager = new TestAlertmanager({ turn, wallStart: START, configuration });
  await alertmanager.start();
  const get = (query = '', identity?: Identity) =>
    alertmanager.request(
      'GET',
      `${OWN}/preview?labels=alertname%3DDown&labels=team%3Ddb${query}`,
      undefined,
      '',
      identity && { identity },
    );
  const ask = async (query = '', identity?: Identity): Promise<Preview> => {
    const { body, status } = await get(query, identity);
    expect(status).toBe(200);
    expect((body as Preview).warnings.filter((each) => !each.includes('fires already'))).toEqual([]);
    return body as Preview;
  };
  const silence = async (name: string, value: string, fromMs: number, toMs: number): Promise<void> => {
    const { status } = await alertmanager.request('POST', '/api/v2/silences', {
      matchers: [{ name, value, isRegex: false, isEqual: true }],
      startsAt: alertmanager.time(fromMs),
      endsAt: alertmanager.time(toMs),
      createdBy: 'alice',
      comment: 'maintenance',
    });
    expect(status).toBe(200);
  };
  return { alertmanager, ask, get, silence };
}

/** Lines like `team 10s first notification`. */
const linesOf = ({ at, receivers }: Preview): readonly string[] =>
  receivers.flatMap(({ receiver, steps }) =>
    steps.map((step) => {
      const seconds = Math.round((Date.parse(step.at) - Date.parse(at)) / SECOND);
      return `${receiver} ${seconds}s ${step.kind === 'suppressed' ? step.by : step.reason}`;
    }),
  );

describe('preview', () => {
  it('lists the fallback that an escalation pages', async () => {
    const preview = await (await started(escalating)).ask('&for=30m');
    expect(linesOf(preview)).toEqual(['team 10s first notification', 'lead 70s escalation']);
    expect(preview.receivers[1]).toMatchObject({
      isFallback: true,
      outcome: 'notified',
      messages: [{ integration: 'webhook' }],
    });
  });

  it('escalates an acknowledged alert only when the acknowledgement has ended', async () => {
    const { alertmanager, ask } = await started(escalating);
    await alertmanager.post({ labels, endsAt: alertmanager.time(9 * HOUR) });
    await alertmanager.request('POST', `${OWN}/acks`, {
      filter: ['team=db'],
      duration: '20m',
      createdBy: 'nina',
    });
    const preview = await ask('&for=30m');
    expect(preview.acknowledgedUntil).toBe(alertmanager.time(20 * MINUTE));
    expect(linesOf(preview)).toEqual(['team 10s first notification', 'lead 1200s escalation']);
    await alertmanager.run(21 * MINUTE);
    expect(alertmanager.notified.map(({ at }) => Math.round(at / SECOND))).toEqual([10, 1200]);
  });

  it('sends nothing, and changes neither alerts, silences nor events', async () => {
    const { alertmanager, ask, silence } = await started(escalating);
    await silence('team', 'db', HOUR, 2 * HOUR);
    const state = async (): Promise<unknown> => [
      alertmanager.events.length,
      alertmanager.service.tenantOf('').log.silences.matcherIndexSize,
      ...(await Promise.all(
        ['alerts', 'silences', 'tocsin/acks'].map((path) => alertmanager.request('GET', `/api/v2/${path}`)),
      )),
    ];
    const before = await state();
    await ask('&for=3h');
    expect(await state()).toEqual(before);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified).toEqual([]);
  });

  it('gives the time after a mute, and says so if the period ends first', async () => {
    const { ask } = await started(
      configurationOf({
        routes: [{ mute_time_intervals: ['weekend'] }],
        more: {
          time_intervals: [{ name: 'weekend', time_intervals: [{ weekdays: ['saturday', 'sunday'] }] }],
        },
      }),
    );
    expect(linesOf(await ask('&for=13h'))).toEqual([
      'team 10s mute_time_interval',
      'team 43210s first notification',
    ]);
    expect(await ask('&for=1h')).toMatchObject({
      end: 'until',
      reachedAt: '2026-11-22T13:00:00.000Z',
      receivers: [
        {
          outcome: 'not-yet',
          steps: [{ reason: 'muted by time interval weekend until 2026-11-23T00:00:00.000Z' }],
        },
      ],
    });
    expect(await ask('&resolvesAfter=1h')).toMatchObject({
      end: 'resolved',
      receivers: [{ outcome: 'never' }],
    });
    expect(linesOf(await ask('&at=2026-11-24T12:00:00Z&for=1m'))).toEqual(['team 10s first notification']);
  });

  it('waits for the last of many silences that overlap', async () => {
    const { ask, silence } = await started();
    for (let minutes = 1; minutes <= 120; minutes++) await silence('team', 'db', 0, minutes * MINUTE);
    await silence('team', 'web', 0, 9 * HOUR);
    expect(linesOf(await ask('&for=150m'))).toEqual(['team 10s silence', 'team 7210s first notification']);
  });

  it('ends before the silences that it has left out', async () => {
    const { alertmanager, ask, silence } = await started();
    for (let count = 0; count < 110; count++)
      await silence('team', 'db', count * MINUTE, (count + 2) * MINUTE);
    expect(await ask()).toMatchObject({
      end: 'limit',
      reachedAt: alertmanager.time(100 * MINUTE),
      receivers: [{ outcome: 'not-yet' }],
    });
  });

  it('keeps a silence "until resolved" while the alert fires', async () => {
    const { alertmanager, ask } = await started();
    const silence = { matchers: ['team="db"'], untilResolved: true, createdBy: 'alice', comment: 'known' };
    expect(await alertmanager.request('POST', `${OWN}/silences`, silence)).toMatchObject({ status: 200 });
    const [{ endsAt }] = (await alertmanager.request('GET', '/api/v2/silences')).body as [{ endsAt: string }];
    expect(linesOf(await ask(`&at=${endsAt}&for=1h`))).toEqual(['team 10s silence']);
  });

  it('says that its times are not those of an alert that fires already', async () => {
    const { alertmanager, ask } = await started();
    expect((await ask('&for=1m')).warnings).toEqual([]);
    await alertmanager.request('POST', '/api/v2/alerts', [{ labels }]);
    expect((await ask('&for=1m')).warnings).toEqual([expect.stringContaining('fires already')]);
  });

  it('says that later nights of a recurring silence are left out', async () => {
    const { alertmanager, ask } = await started();
    const nightly = {
      schedule: { from: '22:00', to: '06:00', timeZone: 'UTC' },
      createdBy: 'ann',
      comment: 'backup',
    };
    await alertmanager.request('POST', `${OWN}/silences/recurring`, { ...nightly, matchers: 'team=db' });
    expect((await ask('&for=1m')).assumes.join()).not.toContain('Recurring');
    expect((await ask('&for=25h')).assumes).toContain('Recurring silences only count for the next 24 hours.');
  });

  it('names silences and inhibiting alerts only to callers who may see them', async () => {
    const { alertmanager, ask, get, silence } = await started(
      configurationOf({ more: { inhibit_rules: inhibitRules } }),
    );
    const reasons = async (): Promise<readonly unknown[]> => [
      (await ask('&for=1m')).receivers[0]?.steps[0]?.reason,
      (await ask('&for=1m', viewer)).receivers[0]?.steps[0]?.reason,
    ];
    await silence('alertname', 'Down', 0, HOUR);
    expect(await reasons()).toEqual([
      expect.stringContaining('alice'),
      'silenced by a silence outside of your scope',
    ]);
    await silence('team', 'db', 0, 2 * HOUR);
    expect(await reasons()).toEqual([expect.stringContaining('alice'), expect.stringContaining('alice')]);
    await alertmanager.post({ labels: { alertname: 'Outage', team: 'web' } });
    expect(await reasons()).toEqual([
      expect.stringContaining('Outage'),
      'inhibited by an alert outside of your scope',
    ]);
    expect(linesOf(await ask('&for=3h'))).toEqual(['team 10s inhibition']);
    const other = annWith(grantOf('viewer', { team: 'web' }));
    expect((await get('', other)).status).toBe(403);
  });

  it('lists at most 200 messages, and says where it stops', async () => {
    const route = { group_interval: '1s', repeat_interval: '1s' };
    const preview = await (await started(configurationOf({ route }))).ask('&for=30d');
    expect([preview.end, preview.receivers[0]?.steps.length]).toEqual(['limit', 200]);
  });

  it.each([
    ['&for=31d', 'at most 30d'],
    ['&for=0s', 'above 0'],
    ['&for=soon', 'for: '],
    ['&resolvesAfter=-1m', 'resolvesAfter: '],
    ['&at=soon', 'at: expected RFC 3339'],
    ['&at=0001-01-01T00:00:00Z', 'at: expected a time within 10 years'],
    ['&labels=team%3Dweb', 'given twice'],
  ])('refuses %s with 400', async (query, why) => {
    const detail: unknown = expect.stringContaining(why);
    expect(await (await started()).get(query)).toMatchObject({ status: 400, body: { detail } });
  });
});

describe('the preview of a whole configuration', () => {
  const tried = (alertmanager: TestAlertmanager, body: object, identity?: Identity) =>
    alertmanager.request(
      'POST',
      `${OWN}/routing/preview`,
      { kind: 'configuration', ...body },
      '',
      identity && { identity },
    );

  it('uses its receivers and inhibition rules', async () => {
    const { alertmanager } = await started();
    const text = JSON.stringify({ ...escalating, inhibit_rules: inhibitRules });
    const lines = async (): Promise<readonly string[]> => {
      const { alert } = (await tried(alertmanager, { text, labels: '{team="db"}' })).body as RoutingPreview;
      return linesOf(alert as Preview);
    };
    expect(await lines()).toContain('lead 70s escalation');
    await alertmanager.post({ labels: { alertname: 'Outage' } });
    expect(await lines()).toEqual(['team 10s inhibition']);
  });

  it('reports errors, and refuses long texts and callers who may not edit everything', async () => {
    const { alertmanager } = await started();
    expect((await tried(alertmanager, { text: '{"route": 5}' })).body).toMatchObject({
      alert: null,
      errors: { 0: { path: 'route' } },
    });
    expect((await tried(alertmanager, { text: 'x'.repeat(300_000) })).status).toBe(400);
    const editor = annWith(grantOf('editor', { team: 'db' }));
    for (const identity of [viewer, editor, unnamed('anonymous')])
      expect((await tried(alertmanager, { text: '' }, identity)).status).toBe(403);
  });
});
