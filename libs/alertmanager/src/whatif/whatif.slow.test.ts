import type { WhatIf } from '@tocsin/api';
import { unnamed, type HttpResponse, type Identity } from '@tocsin/kernel';
import { parseMatcher } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { configurationOf, HOUR, TestAlertmanager } from '../testing/index.ts';

const PATH = '/api/v2/tocsin/whatif';
const routing = (team: string, more: object = {}): object =>
  configurationOf({
    receivers: ['other'],
    routes: [{ matchers: [`team="${team}"`], receiver: 'other', ...more }],
  });

async function started(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: routing('db'),
  });
  await alertmanager.start();
  return alertmanager;
}
const ask = async (alertmanager: TestAlertmanager, question: object): Promise<WhatIf> =>
  (await alertmanager.request('POST', PATH, question)).body as WhatIf;

describe('whatif', () => {
  it('predicts the notifications that the alert then really causes, and sends none itself', async () => {
    const alertmanager = await started();
    const labels = { alertname: 'Down "a"\n', team: 'db' };
    const { alert, at } = await ask(alertmanager, { labels });
    await alertmanager.run(HOUR);
    expect(alertmanager.notified).toEqual([]);
    expect(alert).toMatchObject({ labels, routes: [{ receiver: 'other' }] });

    const start = alertmanager.world.now;
    await alertmanager.post({ labels, startsAt: alertmanager.time(), endsAt: alertmanager.time(48 * HOUR) });
    await alertmanager.run(24 * HOUR);
    const seconds = (ms: number): number => Math.round(ms / 1_000);
    expect(
      alert?.routes[0]?.steps.map((step) => [seconds(Date.parse(step.at) - Date.parse(at)), step.reason]),
    ).toEqual(alertmanager.notified.map((sent) => [seconds(sent.at - start), sent.reason]));
  });

  it('says what it has not compared if a candidate notifies nobody but moves no alert', async () => {
    const alertmanager = await started();
    await alertmanager.post({ labels: { alertname: 'Down' } });
    const config = JSON.stringify({
      route: { receiver: 'team' },
      receivers: [{ name: 'team' }],
      inhibit_rules: [{ source_matchers: ['alertname=Watchdog'] }],
    });
    const { alerts } = await ask(alertmanager, { config });
    expect(alerts).toMatchObject({ total: 1, changed: 0 });
    expect(alerts?.notCompared?.join()).toMatch(/not firing now.*integrations.*inhibition rules/);
  });

  it('counts the alerts that a candidate would send elsewhere, by old and new receivers', async () => {
    const alertmanager = await started();
    await alertmanager.post(
      ...['db', 'web', 'web', 'mail'].map((team, index) => ({ labels: { alertname: `A${index}`, team } })),
    );
    expect((await ask(alertmanager, { config: JSON.stringify(routing('web')) })).alerts).toMatchObject({
      total: 4,
      changed: 3,
      rows: [
        { before: ['team'], after: ['other'], alerts: 2 },
        { before: ['other'], after: ['team'], alerts: 1 },
        { isChanged: false },
      ],
    });
    expect((await ask(alertmanager, { filter: ['team=db'] })).alerts).toMatchObject({
      total: 1,
      rows: [{ after: ['other'] }],
    });
  });

  it('applies the time intervals and inhibition rules of the candidate', async () => {
    const alertmanager = await started();
    const config = JSON.stringify({
      ...routing('db', { mute_time_intervals: ['night'] }),
      time_intervals: [
        { name: 'night', time_intervals: [{ times: [{ start_time: '00:00', end_time: '06:00' }] }] },
      ],
      inhibit_rules: [{ source_matchers: ['alertname="Outage"'], target_matchers: ['team="db"'] }],
    });
    const reasonAt = async (time: string): Promise<string | undefined> =>
      (await ask(alertmanager, { config, labels: '{team=db}', at: `2030-01-01T${time}:00Z` })).alert
        ?.routes[0]?.steps[0]?.reason;
    expect(await reasonAt('03:00')).toMatch(/^muted by time interval night until 2030-01-01T06:00/);
    expect(await reasonAt('09:00')).toBe('first notification');
    await alertmanager.post({ labels: { alertname: 'Outage' } });
    expect(await reasonAt('09:00')).toMatch(/^inhibited by .*Outage/);
  });

  it('keeps viewers within their labels, and reads configurations only for editors', async () => {
    const alertmanager = await started();
    await alertmanager.post({ labels: { team: 'db' } }, { labels: { team: 'web' } });
    const matchers = [parseMatcher('team=db', 'fallback').matcher];
    const viewer: Identity = {
      name: 'nina',
      method: 'token',
      groups: [],
      grants: [{ role: 'viewer', tenants: 'all', matchers }],
    };
    const askAs = (identity: Identity, question: object): Promise<HttpResponse> => {
      const request = {
        method: 'POST',
        path: PATH,
        query: [],
        headers: { 'content-type': 'application/json' },
      };
      return alertmanager.settled(
        Promise.resolve(
          alertmanager.service.http({ ...request, identity, body: encodeUtf8(JSON.stringify(question)) }),
        ),
      );
    };
    expect((await askAs(viewer, { filter: [] })).body).toContain('"total":1');
    expect((await askAs(viewer, { labels: 'team=web' })).status).toBe(403);
    for (const identity of [viewer, unnamed('anonymous')]) {
      expect((await askAs(identity, { labels: 'team=db' })).status).toBe(200);
      expect((await askAs(identity, { config: '' })).status).toBe(403);
    }
  });

  it.for([
    [{}, 'body: expected labels, filter or config, found {}'],
    [{ label: {} }, 'found "label"'],
    [{ labels: { a: 1 } }, 'labels.a: expected a string, found 1'],
    [{ labels: 'a=~b' }, 'labels: expected name="value"'],
    [{ filter: 'a=b' }, 'filter: expected a list'],
    [{ filter: [], at: 'soon' }, 'at: expected RFC 3339'],
    [{ config: 'x'.repeat(300_000) }, 'body: expected at most 262144 bytes'],
  ] as const)('names the field of invalid question %#', async ([question, error]) => {
    expect(await (await started()).request('POST', PATH, question)).toMatchObject({
      status: 400,
      body: { detail: expect.stringContaining(error) },
    });
  });
});
