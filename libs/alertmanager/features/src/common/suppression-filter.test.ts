import type { Explanation, ProblemPage } from '@tocsin/api';
import { createMatcher, LabelSet } from '@tocsin/model';
import { expect, it } from 'vitest';
import { configurationOf, HOUR, SECOND, TestAlertmanager } from '../testing/index.ts';
import { suppressionFilter } from './suppression-filter.ts';

it('lists exactly the alerts that each number of the first page counts', async () => {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf({
      more: {
        inhibit_rules: [
          { source_matchers: ['alertname="Down"'], target_matchers: ['alertname="Slow"'], equal: ['site'] },
        ],
      },
    }),
  });
  await alertmanager.start();
  const times = { startsAt: alertmanager.time(), endsAt: alertmanager.time(HOUR) };
  for (const name of ['Down a', 'Down b', 'Slow a', 'Slow b', 'Slow c', 'Full b']) {
    const [alertname = '', site = ''] = name.split(' ');
    await alertmanager.post({ labels: { alertname, site }, annotations: { summary: name }, ...times });
  }
  const matchers = [{ name: 'site', value: 'b', isRegex: false }];
  await alertmanager.request('POST', '/api/v2/silences', {
    matchers,
    createdBy: 'a',
    comment: 'b',
    ...times,
  });
  await alertmanager.run(SECOND);
  const read = async <T>(path: string): Promise<T> =>
    (await alertmanager.request('GET', `/api/v2/tocsin/${path}`)).body as T;
  const listed = async (query: string): Promise<readonly string[]> =>
    (await read<{ alerts: { annotations: { summary: string } }[] }>(`alerts?${query}`)).alerts
      .map(({ annotations }) => annotations.summary)
      .sort();

  expect((await read<ProblemPage>('problems')).counts).toMatchObject({
    firing: 2,
    inhibited: 2,
    silenced: 2,
  });
  expect(await listed('only=inhibited')).toEqual(['Slow a', 'Slow b']);
  expect(await listed('only=silenced')).toEqual(['Down b', 'Full b']);
  expect(await listed('inhibitedBy=alertname%3DDown&inhibitedBy=site%3Da')).toEqual(['Slow a']);
  expect(await read<ProblemPage>('problems?suppressed=true&only=silenced&facets=site')).toMatchObject({
    counts: { firing: 0, inhibited: 0, silenced: 2 },
    facets: [{ values: [{ value: 'b', firing: 2 }] }],
  });
  // Acknowledging a row of such a list covers only the alerts that it shows.
  const taken = { filter: ['alertname=Slow'], only: 'inhibited', createdBy: 'a' };
  expect((await alertmanager.request('POST', '/api/v2/tocsin/acks', taken)).body).toMatchObject({
    alerts: 2,
  });
  const { alert } = await read<Explanation>('explain?filter=alertname%3DFull');
  expect(alert.annotations).toEqual({ summary: 'Full b' });
});

it('does not reveal the labels of an inhibiting alert outside of the scope', () => {
  const request = { method: 'GET', path: '/', headers: {}, body: new Uint8Array() };
  const scope = [[createMatcher('team', '=', 'db')]];
  const passes = suppressionFilter({ ...request, scope, query: [['inhibitedBy', 'host=a']] }, 'fallback');
  expect(['db', 'web'].map((team) => passes?.(LabelSet.fromObject({ team, host: 'a' }), false))).toEqual([
    true,
    false,
  ]);
});
