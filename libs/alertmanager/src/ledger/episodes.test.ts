import type { EpisodePage } from '@tocsin/api';
import { parseMatcher } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { configurationOf, HOUR, MINUTE, TestAlertmanager, reasonOf } from '../testing/index.ts';

const PATH = '/api/v2/tocsin/episodes';

async function started(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf(),
  });
  await alertmanager.start();
  return alertmanager;
}

/** Fires an alert and resolves it as Prometheus does, which repeats the end. One more minute passes afterwards. */
async function fire(alertmanager: TestAlertmanager, alertname: string, minutes: number): Promise<void> {
  const alert = { labels: { alertname }, startsAt: alertmanager.time() };
  await alertmanager.post({ ...alert, endsAt: alertmanager.time(HOUR) });
  await alertmanager.run(minutes * MINUTE);
  const resolved = { ...alert, endsAt: alertmanager.time() };
  await alertmanager.post(resolved);
  await alertmanager.run(MINUTE);
  await alertmanager.post(resolved);
}

const pageOf = async (alertmanager: TestAlertmanager, query = ''): Promise<EpisodePage> =>
  (await alertmanager.request('GET', `${PATH}?${query}`)).body as EpisodePage;
const lengthsOf = ({ episodes }: EpisodePage): readonly string[] =>
  episodes.map(
    ({ endsAt, labels, startsAt }) =>
      `${labels['alertname']} ${endsAt === null ? 'fires' : Math.round((Date.parse(endsAt) - Date.parse(startsAt)) / MINUTE)}`,
  );

describe('episodes', () => {
  it('say when alerts fired and how often they flapped', async () => {
    const alertmanager = await started();
    await fire(alertmanager, 'Once', 9);
    const from = alertmanager.time();
    for (const minutes of [1, 3]) await fire(alertmanager, 'Flaps', minutes);
    await alertmanager.post({ labels: { alertname: 'Flaps' } });
    const page = await pageOf(alertmanager);
    expect(lengthsOf(page)).toEqual(['Flaps fires', 'Flaps 3', 'Flaps 1', 'Once 9']);
    expect(page.episodes.map(({ flaps }) => flaps)).toEqual([2, 2, 2, 0]);
    expect(page.names[0]).toEqual({
      alertname: 'Flaps',
      episodes: 3,
      alerts: 1,
      flaps: 2,
      longestMs: 3 * MINUTE,
    });
    expect(lengthsOf(await pageOf(alertmanager, 'state=ended&sort=longest&fold=1'))).toEqual([
      'Once 9',
      'Flaps 3',
    ]);
    for (const query of [
      `from=${from}`,
      `problem=${page.episodes[0]?.fingerprint}`,
      'filter=alertname="Flaps"',
      `fingerprint=${page.episodes[0]?.fingerprint}`,
    ])
      expect((await pageOf(alertmanager, query)).total).toBe(3);
  });

  it('survive crashes for 30 days, also if the alert only timed out', async () => {
    const alertmanager = await started();
    const query = `from=${alertmanager.time()}`;
    await fire(alertmanager, 'Resolved', 2);
    await alertmanager.post({ labels: { alertname: 'TimedOut' } });
    await alertmanager.run(10 * MINUTE);
    for (const downMs of [MINUTE, 29 * 24 * HOUR]) {
      await alertmanager.crash(downMs);
      await alertmanager.run(HOUR + MINUTE);
      expect(lengthsOf(await pageOf(alertmanager, query))).toEqual(['TimedOut 5', 'Resolved 2']);
    }
    await alertmanager.crash(24 * HOUR);
    await alertmanager.run(HOUR + MINUTE);
    expect((await pageOf(alertmanager, query)).total).toBe(0);
  });

  it('include what only another replica knows, within the scope of the caller', async () => {
    const [asked, other] = [await started(), await started()];
    other.skewMs = 40;
    for (const each of [asked, other]) await fire(each, 'Both', 2);
    await fire(other, 'Missed', 4);
    await asked.run(5 * MINUTE);
    asked.service.peerRequests.ask = async (tenant, request) => ({
      answers: new Map([['other', JSON.parse(await other.service.peerRequests.answer(tenant, request))]]),
      missing: ['dead'],
    });
    const page = await pageOf(asked);
    expect([lengthsOf(page), page.total, page.missingReplicas]).toEqual([
      ['Missed 4', 'Both 2'],
      2,
      ['dead'],
    ]);
    const scope = [[parseMatcher('alertname="Both"', 'fallback').matcher]];
    const { body } = await asked.service.http({
      method: 'GET',
      path: PATH,
      query: [],
      headers: {},
      body: new Uint8Array(),
      scope,
    });
    expect(body).toContain('"total":1');
    expect(body).not.toContain('Missed');
  });

  it.each(['state=open', 'sort=x', 'limit=501', 'from=yesterday', 'from=2999-01-01T00:00:00Z'])(
    'refuse %s',
    async (query) => {
      const { body, status } = await (await started()).request('GET', `${PATH}?${query}`);
      expect([status, reasonOf(body)]).toEqual([
        400,
        expect.stringContaining(`${query.split('=')[0]}: expected`),
      ]);
    },
  );
});
