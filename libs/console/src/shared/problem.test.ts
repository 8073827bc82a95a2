import type { NotifiedReceiver, ShownProblem } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { notifiedOf } from './notified.ts';
import { frozen, linkOf, notesOf, rowsOf, shortError, whereOf } from './problem.ts';

const problem = (key: string, change: Partial<ShownProblem> = {}): ShownProblem => ({
  key,
  labels: { alertname: 'Down', service: key },
  severity: 'critical',
  urgency: 'critical',
  firing: 1,
  inhibited: 0,
  silenced: 0,
  inhibits: 0,
  since: '2026-12-24T07:00:00.000Z',
  commonLabels: {},
  commonAnnotations: {},
  differing: [],
  example: '',
  receivedAt: '',
  acknowledgement: null,
  summary: '',
  receivers: [],
  ...change,
});
const keysOf = (problems: readonly { readonly key: string }[]): readonly string[] =>
  problems.map(({ key }) => key);
const problems = (...keys: readonly string[]): readonly ShownProblem[] => keys.map((key) => problem(key));

describe('rows', () => {
  it('fold more than five problems with the same name and urgency until the reader opens them', () => {
    const same = problems('a', 'b', 'c', 'd', 'e');
    const other = problem('x', { labels: { alertname: 'Other' } });
    const warning = problem('w', { urgency: 'warning' });
    expect(keysOf(rowsOf([...same, other, warning], new Set()))).toEqual(['a', 'b', 'c', 'd', 'e', 'x', 'w']);
    const more = [...same, other, problem('f'), warning];
    const [fold, ...rest] = rowsOf(more, new Set());
    expect(fold?.problems).toHaveLength(6);
    expect(keysOf(rest)).toEqual(['x', 'w']);
    expect(keysOf(rowsOf(more, new Set([fold?.key ?? ''])))).toEqual([
      fold?.key,
      'a',
      'b',
      'c',
      'd',
      'e',
      'f',
      'x',
      'w',
    ]);
  });

  it('stay in place while the reader points at them', () => {
    const updated = problem('b', { firing: 7 });
    const now = frozen(problems('a', 'b'), [problem('new'), updated]);
    expect(now.problems).toEqual([problem('a'), updated]);
    expect([...now.gone]).toEqual(['a']);
    expect(now.waiting).toBe(1);
  });
});

it('names first who was not notified, with the worst verdict of each receiver', () => {
  const receiver = (name: string, verdict: NotifiedReceiver['verdict'], error = ''): NotifiedReceiver => ({
    receiver: name,
    integration: 'slack',
    index: 0,
    verdict,
    at: null,
    error,
    statusCode: 0,
  });
  const found = notifiedOf([
    problem('a', { receivers: [receiver('pager', 'notified'), receiver('chat', 'notified')] }),
    problem('b', { receivers: [receiver('chat', 'failed', 'gone')] }),
    problem('c', { receivers: [receiver('sheet', 'notified'), receiver('sheet', 'unconfirmed')] }),
  ]);
  expect(found.map(({ receiver: name, verdict }) => `${name} ${verdict}`)).toEqual([
    'chat failed',
    'sheet unconfirmed',
    'pager notified',
  ]);
});

it('adds up the alerts of a fold, but not those of two integrations', () => {
  const slack = {
    receiver: 'chat',
    integration: 'slack',
    index: 0,
    at: null,
    error: '',
    statusCode: 0,
    alerts: 2,
  };
  const whole: NotifiedReceiver = { ...slack, verdict: 'notified', unnotified: 0 };
  const receivers: NotifiedReceiver[] = [{ ...slack, verdict: 'waiting', unnotified: 1 }];
  const folded = { problems: 2, alerts: 2, inhibits: 0, receivers };
  expect(notifiedOf([problem('a', { receivers: [whole, { ...whole, index: 1 }], folded })])).toMatchObject([
    { verdict: 'waiting', alerts: 4, unnotified: 1 },
  ]);
});

it('says where a problem is, from the smallest place to the largest', () => {
  const labels = { alertname: 'Down', cluster: 'eu-1', service: 'shop', severity: 'critical' };
  expect(whereOf({ labels, commonLabels: {} })).toBe('shop · eu-1');
  expect(whereOf({ labels: { app: 'shop', instance: 'a' }, commonLabels: {} })).toBe('a · shop');
  expect(whereOf({ labels: { alertname: 'Down' }, commonLabels: { instance: 'db-1', a: 'b' } })).toBe('db-1');
});

it('says why a list is empty or incomplete', () => {
  const loaded = problems('a', 'b', 'c');
  const all = { counts: { heartbeats: 0, problems: 3 }, problems: loaded };
  const cut = { counts: { heartbeats: 0, problems: 3_000 }, problems: loaded };
  expect(notesOf(cut, 3)).toEqual(['2,997 more problems not shown. Filter to see more.']);
  expect(notesOf(all, 0)).toEqual(['Nothing that fires matches this filter.']);
  expect(notesOf(all, 1)).toEqual([]);
});

it('only links to web addresses', () => {
  expect(linkOf({ runbook: 'javascript:alert(1)' }, ['runbook'])).toBeUndefined();
  expect(linkOf({ runbook: 'https://run.test/x' }, ['runbook_url', 'runbook'])).toBe('https://run.test/x');
});

it('shortens errors to what says most', () => {
  expect(shortError('unexpected status code 503: x', 503)).toBe('503 x');
  expect(shortError('channel "#x": unexpected status code 404: channel_not_found', 404)).toBe(
    '404 channel_not_found',
  );
  expect(shortError('connect ECONNREFUSED 10.0.0.1:80', 0)).toBe('connect ECONNREFUSED 10.0.0.1:80');
});
