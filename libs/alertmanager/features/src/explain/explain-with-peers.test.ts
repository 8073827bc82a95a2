import type { Explanation } from '@tocsin/api';
import { expect, it } from 'vitest';
import { configurationOf, HOUR, MINUTE, TestAlertmanager } from '../testing/index.ts';

it('adds what the other replicas have done, and names those that do not answer', async () => {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf(),
  });
  await alertmanager.start();
  await alertmanager.post({ labels: { alertname: 'Down' }, endsAt: alertmanager.time(HOUR) });
  await alertmanager.run(MINUTE);
  const explained = async (query = ''): Promise<Explanation> =>
    (await alertmanager.request('GET', `/api/v2/tocsin/explain?filter=alertname%3DDown${query}`))
      .body as Explanation;
  const own = await explained();
  const theirs = { ...own, story: own.story.map((item) => ({ ...item, replica: 'alertmanager-2' })) };
  const requests: string[] = [];
  alertmanager.service.peerRequests.ask = (_tenant, request) => {
    requests.push(request);
    return Promise.resolve({ answers: new Map([['alertmanager-2', theirs]]), missing: ['alertmanager-3'] });
  };
  const all = await explained('&replicas=all');
  expect(all.story).toHaveLength(2 * own.story.length);
  expect(all.story.map(({ at }) => at)).toEqual(all.story.map(({ at }) => at).toSorted());
  expect(all.missingReplicas).toEqual(['alertmanager-3']);
  // Otherwise replicas would ask each other in circles.
  expect(requests.join()).toContain('["replicas","own"]]');
  // Only the other replica knows this alert.
  expect((await explained('&fingerprint=00000000000000aa&replicas=all')).story).toEqual(theirs.story);
});
