import type { ProblemPage } from '@tocsin/api';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { SECOND, TestAlertmanager } from '../testing/index.ts';
import { foreignProblemPage, type ApiGroup } from './foreign-problems.ts';

const configuration = {
  route: {
    receiver: 'chat',
    group_by: ['alertname'],
    routes: [{ receiver: 'pager', matchers: ['team=db'] }],
  },
  receivers: [{ name: 'chat' }, { name: 'pager' }],
  inhibit_rules: [{ source_matchers: ['team=db'], target_matchers: ['instance=web-1'] }],
};

it.each([
  ['facets', 'team'],
  ['filter', 'team="web"'],
  ['receiver', 'pager'],
  ['q', 'web-2'],
])('finds the same problems and cause in API v2 as in its own alerts, with %s=%s', async (name, value) => {
  const alertmanager = new TestAlertmanager({ turn, configuration });
  await alertmanager.start();
  await alertmanager.post(
    { labels: { alertname: 'DatabaseDown', team: 'db', severity: 'critical' } },
    ...['web-1', 'web-2'].map((instance) => ({ labels: { alertname: 'Errors', team: 'web', instance } })),
  );
  await alertmanager.run(SECOND);
  const own = (
    await alertmanager.request('GET', `/api/v2/tocsin/problems?${name}=${encodeURIComponent(value)}`)
  ).body as ProblemPage;
  const groups = (await alertmanager.request('GET', '/api/v2/alerts/groups')).body as ApiGroup[];
  const request = {
    method: 'GET',
    path: '/',
    query: [[name, value]] as const,
    headers: {},
    body: new Uint8Array(),
  };
  const { cause, mostUrgent, problems, ...rest } = foreignProblemPage(groups, 0, request, Date.parse(own.at));
  expect(own).toMatchObject({ ...rest, problems: problems.map((each) => ({ ...each, receivers: [] })) });
  expect(mostUrgent?.key).toBe((own as ProblemPage).mostUrgent?.key);
  expect(cause?.problem).toMatchObject({
    inhibits: 1,
    receivers: [{ receiver: 'pager', verdict: 'unknown' }],
  });
});
