import type { RuleChart, RuleSummaries } from '@tocsin/api';
import type { HttpRequest } from '@tocsin/kernel';
import { createMatcher } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { beforeEach, describe, expect, it } from 'vitest';
import { World, type Running } from '../testing/world.ts';

const RULES = '/api/v1/tocsin/rules';
const PAGE_URL = 'http://shop:8080/metrics';
const PAGE = 'cpu{team="db"} 93\ncpu{team="web"} 20\nmemory 7\n';

let world: World;
let scheduler: Running;
let page: { readonly status: number; readonly body: string };
let path: string;

async function call<T>(
  method: string,
  to: string,
  body: unknown = {},
  more: Partial<HttpRequest> = {},
): Promise<T> {
  const headers = { 'content-type': 'application/json' };
  const request = { method, path: to, query: [], headers, body: encodeUtf8(JSON.stringify(body)), ...more };
  const answer = await scheduler.http(request);
  if (answer.status >= 400) throw new Error(`${answer.status} ${answer.body as string}`);
  return JSON.parse(answer.body as string) as T;
}
const chart = (more: Partial<HttpRequest> = {}): Promise<RuleChart> => call('GET', `${path}/chart`, {}, more);
/** Returns the values of each series without repetitions. */
const changesOf = ({ series }: RuleChart): unknown =>
  series.map(({ values }) => values.filter((value, index) => value !== values[index - 1]));
async function serve(body: string, status = 200): Promise<void> {
  page = { status, body };
  await world.time.pass(10_000);
}

const prometheusRule = (): Promise<unknown> =>
  call('POST', '/prometheus/config/v1/rules/shop', {
    name: 'load',
    interval: '10s',
    rules: [{ alert: 'Hot', expr: 'cpu > 80' }],
  });
const grafanaRule = (): Promise<unknown> =>
  call('PUT', '/api/v1/provisioning/folder/shop/rule-groups/load', {
    title: 'load',
    interval: 10,
    rules: [
      {
        uid: 'hot',
        title: 'Hot',
        folderUID: 'shop',
        ruleGroup: 'load',
        condition: 'query',
        data: [
          {
            refId: 'query',
            datasourceUid: 'shop',
            relativeTimeRange: { from: 600, to: 0 },
            model: { expr: 'cpu > 80' },
          },
        ],
      },
    ],
  });

describe.each([
  ['Prometheus', prometheusRule],
  ['Grafana', grafanaRule],
])('the chart of a %s rule on a metrics page', (_, saveRule) => {
  beforeEach(async () => {
    world = new World([], [{ name: 'shop', type: 'exposition', url: PAGE_URL }]);
    world.sources.overrides.set(PAGE_URL, () => Promise.resolve(page));
    scheduler = await world.start();
    await saveRule();
    await serve(PAGE);
    await serve(PAGE);
    path = `${RULES}/${(await call<RuleSummaries>('GET', RULES)).rules[0]?.id}`;
  });

  it('shows the series on both sides of the threshold, narrowed to the first minute', async () => {
    const shown = await chart();
    expect([shown.thresholds, changesOf(shown), shown.to - shown.from]).toEqual([[80], [[93], [20]], 60]);
    expect(shown.recorded?.since).toBeGreaterThanOrEqual(shown.to - 20);
    expect(shown.times[0]).toBeGreaterThanOrEqual(shown.recorded?.since ?? Infinity);
  });

  it('has gaps for a failed scrape and a vanished series', async () => {
    await serve('', 500);
    await serve('cpu{team="db"} 95\n');
    await serve(PAGE);
    expect(changesOf(await chart())).toEqual([
      [93, null, 95, 93],
      [20, null, 20],
    ]);
  });

  it('has a gap while the rule is paused', async () => {
    for (const isPaused of [true, false]) {
      await call('PATCH', path, { isPaused });
      await world.time.pass(60_000);
    }
    expect(changesOf(await chart())).toEqual([
      [93, null, 93],
      [20, null, 20],
    ]);
  });

  it('previews a new threshold without a scrape, and has no samples of a selector that was only tested', async () => {
    const preview = (query: string): Promise<RuleChart> =>
      call('POST', `${path}/chart`, { steps: { query } });
    await call('POST', '/api/v1/rule/test/prometheus', { alert: 'Full', expr: 'memory > 1' });
    const [before, scrapes] = [await chart(), world.sources.requests.length];
    expect(await preview('cpu > 95')).toEqual({ ...before, thresholds: [95] });
    expect(await preview('memory > 1')).toMatchObject({ series: [], recorded: { since: null } });
    expect([await chart(), world.sources.requests.length]).toEqual([before, scrapes]);
  });

  it('keeps its samples in a reload', async () => {
    const before = await chart();
    world.setGroups({ name: 'other', rules: [{ alert: 'Full', expr: 'memory > 9' }] });
    expect(
      await scheduler.http({
        method: 'POST',
        path: '/-/reload',
        query: [],
        headers: {},
        body: new Uint8Array(),
      }),
    ).toMatchObject({ status: 200 });
    expect(await chart()).toEqual(before);
  });

  it('answers 409 on a scheduler that does not evaluate the rule', async () => {
    await Promise.all([scheduler.stop(), world.time.pass(60_000)]);
    scheduler = await world.start({ isEvaluating: false });
    await expect(chart()).rejects.toThrow(/^409 .*does not evaluate the rule/);
  });

  it('shows a limited viewer only the series in the scope', async () => {
    const grants = [{ role: 'viewer', tenants: [''], matchers: [createMatcher('team', '=', 'db')] }] as const;
    const shown = await chart({ identity: { name: 'dora', method: 'token', groups: [], grants } });
    expect([shown.seriesCount, changesOf(shown)]).toEqual([1, [[93]]]);
  });
});

describe('a new rule on a metrics page', () => {
  beforeEach(async () => {
    world = new World([], [{ name: 'shop', type: 'exposition', url: PAGE_URL }]);
    world.sources.overrides.set(PAGE_URL, () => Promise.resolve({ status: 200, body: PAGE }));
    scheduler = await world.start();
  });

  it('gets the names of the metrics, and a chart of their current values', async () => {
    expect(await call('GET', '/api/v1/tocsin/new-rule')).toMatchObject({
      isShared: true,
      metrics: ['cpu', 'memory'],
    });
    const drawn = await call<RuleChart>('POST', '/api/v1/tocsin/new-rule/chart', {
      alert: 'Hot',
      expr: 'cpu > 80',
    });
    expect([changesOf(drawn), drawn.thresholds]).toEqual([[[93], [20]], [80]]);
  });

  it('says why there are no names if the page fails', async () => {
    world.sources.overrides.set(PAGE_URL, () => Promise.resolve({ status: 503, body: '' }));
    expect(await call('GET', '/api/v1/tocsin/new-rule')).toMatchObject({
      metricsError: expect.stringContaining('503') as unknown,
    });
  });

  it('does not replace a group that somebody else creates at the same time', async () => {
    const headers = { 'content-type': 'application/json', 'if-none-match': '*' };
    const results = await Promise.allSettled(
      ['First', 'Second'].map((alert) =>
        call(
          'POST',
          '/prometheus/config/v1/rules/shop',
          { name: 'load', rules: [{ alert, expr: 'cpu' }] },
          { headers },
        ),
      ),
    );
    expect(results).toMatchObject([
      { status: 'fulfilled' },
      { reason: { message: expect.stringMatching(/^409/) as unknown } },
    ]);
    expect((await call<RuleSummaries>('GET', RULES)).rules).toMatchObject([{ name: 'First' }]);
  });
});
