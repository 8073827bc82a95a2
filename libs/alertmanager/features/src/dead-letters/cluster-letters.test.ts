import type { DeadLetterSummary } from '@tocsin/api';
import type { HttpResponse, Identity } from '@tocsin/kernel';
import { parseMatcher } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { configurationOf, MINUTE, TestAlertmanager } from '../testing/index.ts';

const PATH = '/api/v2/tocsin/deadletters';
const matchers = [parseMatcher('team=db', 'fallback').matcher];
const identity: Identity = {
  name: 'nina',
  method: 'token',
  groups: [],
  grants: [{ role: 'responder', tenants: 'all', matchers }],
};

/** Has one dead letter of the team `db`, and one that it shares with another team. */
async function refusing(name: string): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf(),
  });
  await alertmanager.start();
  alertmanager.only.answer = () => ({
    status: 'failed',
    reason: 'clientError',
    error: 'no',
    statusCode: 410,
  });
  await alertmanager.post(
    { labels: { alertname: name, team: 'db' } },
    ...['db', 'web'].map((team) => ({ labels: { alertname: `${name}Shared`, team } })),
  );
  await alertmanager.run(MINUTE);
  return alertmanager;
}

it('keeps dead letters with alerts of other teams from a limited caller, on every replica', async () => {
  const [own, peer] = [await refusing('Own'), await refusing('Peer')];
  own.service.peerRequests.ask = async (tenant, request) => ({
    answers: new Map([['peer', JSON.parse(await peer.service.peerRequests.answer(tenant, request))]]),
    missing: ['third'],
  });
  const ask = async (method: string, path: string, body = ''): Promise<HttpResponse> =>
    own.service.http({
      method,
      path,
      identity,
      query: [['replicas', 'all']],
      headers: { 'content-type': 'application/json' },
      body: encodeUtf8(body),
    });
  const { body, headers } = await ask('GET', PATH);
  expect(JSON.parse(body as string)).toMatchObject(
    ['Own', 'Peer'].map((alertname) => ({ groupLabels: { alertname }, statusCode: 410 })),
  );
  expect(headers['Tocsin-Missing-Replicas']).toBe('third');

  const all = (await own.request('GET', `${PATH}?replicas=all`)).body as readonly DeadLetterSummary[];
  const resends = all
    .filter(({ alerts }) => alerts === 2)
    .map(({ id }) => ask('POST', `${PATH}/resend`, JSON.stringify({ id })));
  const unknown = { status: 404, body: expect.stringContaining('"missingReplicas":["third"]') as string };
  expect(await Promise.all(resends)).toMatchObject([unknown, unknown]);
});

it('sends a dead letter once if two people resend it at the same time, and again after a failure', async () => {
  const alertmanager = await refusing('Down');
  const [letter] = (await alertmanager.request('GET', PATH)).body as readonly DeadLetterSummary[];
  const resend = async (): Promise<HttpResponse> =>
    alertmanager.service.http({
      method: 'POST',
      path: `${PATH}/resend`,
      query: [],
      headers: { 'content-type': 'application/json' },
      body: encodeUtf8(JSON.stringify({ id: letter?.id })),
    });
  for (const status of ['failed', 'delivered'] as const) {
    const before = alertmanager.only.requests.length;
    alertmanager.only.answer = () => ({ status });
    const answers = await alertmanager.settled(Promise.all([resend(), resend()]));
    expect(answers.map(({ body }): unknown => JSON.parse(body as string))).toMatchObject([
      { status },
      { status },
    ]);
    expect(alertmanager.only.requests).toHaveLength(before + 1);
  }
});
