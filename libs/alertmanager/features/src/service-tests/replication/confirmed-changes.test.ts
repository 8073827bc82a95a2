import { setImmediate as turn } from 'node:timers/promises';
import { encodeUtf8 } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { HOUR, TestAlertmanager } from '../../testing/test-alertmanager.ts';

const peer = { name: 'peer', address: '10.0.0.9:9094', isSelf: false, isTocsin: true, isAbsent: false };

it.each([
  ['has merged it', (cluster: FakeCluster) => cluster.acknowledge(), 100, 'm0,peer'],
  [
    'has died',
    (cluster: FakeCluster) => cluster.change({ members: [{ ...peer, isAbsent: true }] }),
    100,
    'm0',
  ],
  ['has not answered for almost 5 seconds', () => undefined, 3_000, 'm0'],
])('confirms a silence to the gateway when the peer %s', async (_, act, waitMs, expected) => {
  const cluster = new FakeCluster();
  const configuration = { route: { receiver: 'team' }, receivers: [{ name: 'team' }] };
  const alertmanager = new TestAlertmanager({ turn, configuration, cluster: () => cluster });
  await alertmanager.start();
  cluster.change({
    members: [...cluster.view().members, peer, { ...peer, name: 'foreign', isTocsin: false }],
  });
  const silence = {
    matchers: [{ name: 'a', value: 'b', isRegex: false }],
    startsAt: alertmanager.time(),
    endsAt: alertmanager.time(HOUR),
    createdBy: 'nina',
    comment: 'deploy',
  };
  const answer = alertmanager.service.http({
    method: 'POST',
    path: '/api/v2/silences',
    query: [],
    headers: { 'content-type': 'application/json', 'tocsin-report': '0' },
    body: encodeUtf8(JSON.stringify(silence)),
  });
  let applied: string | undefined = 'no answer';
  void Promise.resolve(answer).then(({ headers }) => (applied = headers['Tocsin-Applied']));
  await alertmanager.run(2_000);
  expect(applied).toBe('no answer');
  act(cluster);
  await alertmanager.run(waitMs);
  expect(applied).toBe(expected);
});
