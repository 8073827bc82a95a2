/** Tests the additions to API v2 for lists that are too long for one response. */
import type { HttpResponse } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  textOf,
  type TestAlertmanagerOptions,
} from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(options: Partial<TestAlertmanagerOptions> = {}): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf({
      receivers: ['other'],
      routes: [{ receiver: 'other', matchers: ['team="other"'] }],
      more: {
        inhibit_rules: [
          {
            source_matchers: ['severity="critical"'],
            target_matchers: ['severity="warning"'],
            equal: ['team'],
          },
        ],
      },
    }),
    ...options,
  });
  await alertmanager.start();
  return alertmanager;
}

interface AlertShown {
  readonly labels: Readonly<Record<string, string>>;
}
const get = async (alertmanager: TestAlertmanager, target: string): Promise<Record<string, unknown>> => {
  const { status, body } = await alertmanager.request('GET', `/api/v2/${target}`);
  expect(status, JSON.stringify(body)).toBe(200);
  return body as Record<string, unknown>;
};
const namesOf = (page: Record<string, unknown>): string[] =>
  (page['alerts'] as AlertShown[]).map(({ labels }) => labels['alertname'] ?? '');

async function posted(alertmanager: TestAlertmanager): Promise<void> {
  const alert = (
    alertname: string,
    more: Readonly<Record<string, string>>,
  ): { labels: Record<string, string>; endsAt: string } => ({
    labels: { alertname, ...more },
    endsAt: alertmanager.time(HOUR),
  });
  await alertmanager.post(
    alert('A', { team: 'x', severity: 'critical' }),
    alert('B', { team: 'x', severity: 'warning' }),
    alert('C', { team: 'other', severity: 'warning' }),
    alert('D', { team: 'y' }),
  );
  await alertmanager.request('POST', '/api/v2/silences', {
    matchers: [{ name: 'alertname', value: 'D', isRegex: false }],
    startsAt: alertmanager.time(),
    endsAt: alertmanager.time(HOUR),
    createdBy: 'me',
    comment: 'c',
  });
}

describe('pages of alerts', () => {
  it('have the same alerts as the plain list, sorted as requested, with their total number', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    const plain = (await alertmanager.request('GET', '/api/v2/alerts')).body as AlertShown[];
    expect(await get(alertmanager, 'tocsin/alerts')).toEqual({ alerts: plain, total: 4 });
    const first = await get(alertmanager, 'tocsin/alerts?sort=-alertname&limit=3');
    expect([namesOf(first), first['total']]).toEqual([['D', 'C', 'B'], 4]);
    const second = await get(
      alertmanager,
      `tocsin/alerts?sort=-alertname&limit=3&cursor=${String(first['next'])}`,
    );
    expect([namesOf(second), second['total'], second['next']]).toEqual([['A'], 4, undefined]);
    expect(namesOf(await get(alertmanager, 'tocsin/alerts?sort=label.severity'))).toEqual([
      'D',
      'A',
      expect.any(String),
      expect.any(String),
    ]);
  });

  it('can be filtered by matcher, receiver and state like the plain list', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    const select = async (query: string): Promise<string[]> =>
      namesOf(await get(alertmanager, `tocsin/alerts?sort=alertname&${query}`));
    expect(await select('filter=team%3D%22x%22')).toEqual(['A', 'B']);
    expect(await select('receiver=other')).toEqual(['C']);
    expect(await select('receiver_matchers=name%3Dother')).toEqual(['C']);
    expect(await select('active=false')).toEqual(['B', 'D']);
    expect(await select('silenced=false&inhibited=false')).toEqual(['A', 'C']);
  });

  it.each([
    'sort=nothing',
    'sort=label.',
    `sort=label.${'x'.repeat(257)}`,
    'limit=0',
    'cursor=!',
    'filter=x',
    'receiver=(',
  ])('are refused with 400 for %s', async (query) => {
    const alertmanager = await started();
    expect((await alertmanager.request('GET', `/api/v2/tocsin/alerts?${query}`)).status).toBe(400);
  });

  it('of a long list are complete although alerts arrive meanwhile, and let other work run', async () => {
    const alertmanager = await started();
    const batch = (from: number): Promise<void> =>
      alertmanager.post(
        ...Array.from({ length: 2_500 }, (_, index) => ({
          labels: { alertname: 'Many', n: String(from + index) },
          endsAt: alertmanager.time(HOUR),
        })),
      );
    await batch(0);
    const seen = new Set<string>();
    let cursor = '';
    for (let pages = 0; pages < 20; pages++) {
      const page = await get(alertmanager, `tocsin/alerts?limit=1000&sort=label.n&cursor=${cursor}`);
      for (const { labels } of page['alerts'] as AlertShown[]) {
        expect(seen.has(labels['n'] ?? '')).toBe(false);
        seen.add(labels['n'] ?? '');
      }
      if (pages === 0) await batch(2_500);
      if (page['next'] === undefined) break;
      cursor = page['next'] as string;
    }
    for (let n = 0; n < 2_500; n++) expect(seen).toContain(String(n));
  });
});

describe('counts of alerts', () => {
  it('are grouped by label values and state, the largest group first', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    expect(await get(alertmanager, 'tocsin/alerts/counts?by=severity')).toEqual({
      by: ['severity'],
      total: { count: 4, active: 2, suppressed: 2, silenced: 1, inhibited: 1 },
      buckets: [
        { labels: { severity: 'warning' }, count: 2, active: 1, suppressed: 1, silenced: 0, inhibited: 1 },
        { labels: { severity: '' }, count: 1, active: 0, suppressed: 1, silenced: 1, inhibited: 0 },
        { labels: { severity: 'critical' }, count: 1, active: 1, suppressed: 0, silenced: 0, inhibited: 0 },
      ],
    });
    const two = await get(alertmanager, 'tocsin/alerts/counts?by=team,severity&by=team&active=false');
    expect(two['by']).toEqual(['team', 'severity']);
    expect((two['buckets'] as AlertShown[]).map(({ labels }) => labels)).toEqual([
      { team: 'x', severity: 'warning' },
      { team: 'y', severity: '' },
    ]);
    expect((await get(alertmanager, 'tocsin/alerts/counts'))['buckets']).toEqual([]);
  });

  it('sum up what does not fit into the answer, and report that in the answer', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    const answer = await get(alertmanager, 'tocsin/alerts/counts?by=alertname&limit=1');
    expect((answer['buckets'] as object[]).length).toBe(1);
    expect(answer['others']).toEqual({
      buckets: 3,
      isMore: false,
      count: 3,
      active: 1,
      suppressed: 2,
      silenced: 1,
      inhibited: 1,
    });
  });

  it('treat a label named __proto__ like any other', async () => {
    const alertmanager = await started();
    await alertmanager.post({
      labels: JSON.parse('{"a":"b","__proto__":"x"}') as Record<string, string>,
      endsAt: alertmanager.time(HOUR),
    });
    const { body } = await alertmanager.request('GET', '/api/v2/tocsin/alerts/counts?by=__proto__');
    expect(JSON.stringify(body)).toContain('"labels":{"__proto__":"x"}');
  });

  it.each(['by=a,b,c,d,e,f', `by=${'x'.repeat(257)}`, 'limit=0', 'limit=1001'])(
    'are refused for %s',
    async (query) => {
      const alertmanager = await started();
      expect((await alertmanager.request('GET', `/api/v2/tocsin/alerts/counts?${query}`)).status).toBe(400);
    },
  );
});

describe('silences', () => {
  const silence = (alertmanager: TestAlertmanager, n: number): object => ({
    matchers: [{ name: 'n', value: String(n), isRegex: false }],
    startsAt: alertmanager.time(n * MINUTE),
    endsAt: alertmanager.time(HOUR + n * MINUTE),
    createdBy: `author-${n % 3}`,
    comment: 'c',
  });
  const idsOf = (list: unknown): string[] => (list as { id: string }[]).map(({ id }) => id);

  it('come in pages too, sorted by start, newest first, by default', async () => {
    const alertmanager = await started();
    for (let n = 0; n < 7; n++)
      await alertmanager.request('POST', '/api/v2/silences', silence(alertmanager, n));
    const plain = (await alertmanager.request('GET', '/api/v2/silences')).body as {
      id: string;
      startsAt: string;
    }[];
    const byStart = plain.toSorted((left, right) => (left.startsAt > right.startsAt ? -1 : 1));
    const first = await get(alertmanager, 'tocsin/silences?limit=4');
    expect([first['silences'], first['total']]).toEqual([byStart.slice(0, 4), 7]);
    const rest = await get(alertmanager, `tocsin/silences?limit=4&cursor=${String(first['next'])}`);
    expect([rest['silences'], rest['next']]).toEqual([byStart.slice(4), undefined]);
    const pending = await get(alertmanager, 'tocsin/silences?active=false&sort=createdBy');
    expect(pending['total']).toBe(6);
    expect((pending['silences'] as { createdBy: string }[]).map(({ createdBy }) => createdBy)).toEqual([
      'author-0',
      'author-0',
      'author-1',
      'author-1',
      'author-2',
      'author-2',
    ]);
  });

  it('are printed in slices when the list is long, with the same result', async () => {
    const alertmanager = await started();
    for (let n = 0; n < 1_200; n++)
      void alertmanager.service.http({
        method: 'POST',
        path: '/api/v2/silences',
        query: [],
        headers: { 'content-type': 'application/json' },
        body: new TextEncoder().encode(JSON.stringify(silence(alertmanager, n))),
      });
    await alertmanager.run(2_000);
    const answer = (await alertmanager.service.http({
      method: 'GET',
      path: '/api/v2/silences',
      query: [],
      headers: {},
      body: new Uint8Array(),
    })) as HttpResponse;
    expect(typeof answer.body).toBe('object');
    const list = JSON.parse(await alertmanager.settled(textOf(answer))) as unknown;
    expect(new Set(idsOf(list)).size).toBe(1_200);
    const walked: string[] = [];
    for (let cursor: string | undefined = ''; cursor !== undefined;) {
      const page: Record<string, unknown> = await get(
        alertmanager,
        `tocsin/silences?limit=500&sort=endsAt&cursor=${cursor}`,
      );
      walked.push(...idsOf(page['silences']));
      cursor = page['next'] as string | undefined;
    }
    expect(walked.toSorted()).toEqual(idsOf(list).toSorted());
  });
});
