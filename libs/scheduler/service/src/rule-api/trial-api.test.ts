import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { TRIAL_QUERIES_MAX } from '../sources/trial-source.ts';
import { get, World } from '../testing/world.ts';
import type { Running } from '../testing/world.ts';

const MINUTE = 60_000;
const grafanaRule = {
  for: '10m',
  labels: { severity: 'page' },
  annotations: { summary: '{{ $labels.host }}' },
  grafana_alert: {
    uid: '',
    title: 'CPU',
    condition: 'C',
    data: [
      {
        refId: 'A',
        datasourceUid: 'main',
        relativeTimeRange: { from: 600, to: 0 },
        model: { expr: 'cpu', instant: true },
      },
      {
        refId: 'C',
        datasourceUid: '__expr__',
        model: {
          type: 'threshold',
          expression: 'A',
          conditions: [{ evaluator: { type: 'gt', params: [80] } }],
        },
      },
    ],
  },
};

async function post(scheduler: Running, path: string, body: unknown): Promise<readonly [number, unknown]> {
  const answer = await scheduler.http({
    method: 'POST',
    path,
    query: [],
    headers: { 'content-type': 'application/json' },
    body: encodeUtf8(JSON.stringify(body)),
  });
  return [answer.status, JSON.parse(answer.body as string)];
}

describe('a rule test', () => {
  it('returns the alerts of an unsaved rule without side effects', async () => {
    const world = new World([]);
    const alertmanager = world.alertmanager('am');
    world.sources.set('cpu', { labels: { host: 'a' }, value: '93' }, { labels: { host: 'b' }, value: '5' });
    const scheduler = await world.start();
    const body = { rule: grafanaRule, folderUid: 'infra', folderTitle: 'Infra' };
    expect(await post(scheduler, '/api/v1/rule/test/grafana', body)).toEqual([
      200,
      [
        expect.objectContaining({
          labels: expect.objectContaining({
            alertname: 'CPU',
            grafana_folder: 'Infra',
            host: 'a',
          }) as unknown,
          annotations: expect.objectContaining({ summary: 'a' }) as unknown,
        }),
      ],
    ]);
    const ofPrometheus = { alert: 'Hot', expr: 'cpu', for: '5m' };
    expect((await post(scheduler, '/api/v1/rule/test/prometheus', ofPrometheus))[1]).toHaveLength(2);
    await world.time.pass(MINUTE);
    expect([alertmanager.alerts, world.store.rows.size]).toEqual([[], 0]);
    expect((await get(scheduler, '/api/v1/rules')).text).toContain('"groups":[]');
    const refused = await post(scheduler, '/api/v1/rule/test/prometheus', { alert: 'Hot', expr: 'cpu >' });
    expect(refused[0]).toBe(400);
  });
});

describe('rule tests whose data source is slow', () => {
  it('do not delay real rules, and time out', async () => {
    const world = new World([{ name: 'g', interval: '10s', rules: [{ alert: 'Down', expr: 'up == 0' }] }]);
    world.sources.set('up == 0', { labels: { host: 'a' } });
    let slowQueries = 0;
    const scheduler = await world.start(
      {},
      {
        http: {
          send: (request) => {
            const { body = '' } = request;
            const text = typeof body === 'string' ? body : decodeUtf8(body);
            if (!text.includes('slow')) return world.sources.send(request);
            slowQueries++;
            return new Promise(() => undefined);
          },
        },
      },
    );
    const tests = Array.from({ length: 50 }, (_, index) =>
      post(scheduler, '/api/v1/rule/test/prometheus', { alert: 'Slow', expr: `slow${index}` }),
    );
    await world.time.pass(15_000);
    expect(JSON.parse((await get(scheduler, '/api/v1/alerts')).text)).toMatchObject({
      data: { alerts: [{ state: 'firing', labels: { alertname: 'Down' } }] },
    });
    expect(slowQueries).toBe(TRIAL_QUERIES_MAX);
    await world.time.pass(MINUTE);
    for (const [status, answer] of await Promise.all(tests))
      expect([status, answer]).toEqual([400, expect.objectContaining({ status: 'error' })]);
  });
});

describe('an evaluation on request', () => {
  it('runs at once without changing the schedule', async () => {
    const world = new World([{ name: 'g', interval: '1h', rules: [{ alert: 'Down', expr: 'up == 0' }] }]);
    world.sources.set('up == 0', { labels: { host: 'a' } });
    const scheduler = await world.start();
    const ask = (group: string): ReturnType<typeof get> =>
      get(
        scheduler,
        '/api/v1/tocsin/evaluate',
        [
          ['file', 'rules.yml'],
          ['group', group],
        ],
        'POST',
      );
    expect(JSON.parse((await ask('g')).text)).toMatchObject({
      rules: [{ name: 'Down', state: 'firing', health: 'ok', lastError: '' }],
    });
    expect((await ask('nope')).status).toBe(404);
    await world.time.pass(2 * 60 * MINUTE);
    expect(world.sources.requests).toHaveLength(3);
  });
});

it('refuses rules whose alerts or queries would multiply without a limit', async () => {
  const scheduler = await new World([]).start();
  const labels = Object.fromEntries(Array.from({ length: 201 }, (_, index) => [`a${index}`, 'b']));
  const [query] = grafanaRule.grafana_alert.data;
  const more = Array.from({ length: 100 }, (_, index) => ({ ...query, refId: `Q${index}` }));
  const grafana = { ...grafanaRule.grafana_alert, data: [...grafanaRule.grafana_alert.data, ...more] };
  for (const [kind, body, limit] of [
    ['prometheus', { alert: 'A', expr: 'cpu', labels }, '200 labels'],
    ['prometheus', { alert: 'A', expr: 'cpu', annotations: { a: 'b'.repeat(40_000) } }, '32768 characters'],
    ['grafana', { rule: { ...grafanaRule, grafana_alert: grafana }, folderUid: 'a' }, '100 queries'],
  ] as const) {
    expect(await post(scheduler, `/api/v1/rule/test/${kind}`, body)).toMatchObject([
      400,
      { message: expect.stringContaining(`expected at most ${limit}`) },
    ]);
  }
});
