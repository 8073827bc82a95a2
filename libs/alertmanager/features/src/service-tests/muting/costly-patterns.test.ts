/**
 * No silence, filter or configuration may keep the main thread busy for long, and such silences must not be
 * lost either.
 */
import { encodeSilence, replicatedSilence, type Silence } from '@tocsin/contracts';
import { LabelSet, addMs, instantOf } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { sha1Hex } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, reasonOf } from '../../testing/test-alertmanager.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { configurationOf } from '../../testing/configuration.ts';

const ID = '00000000-0000-4000-8000-000000000001';
const patterns = Array.from({ length: 300 }, (_, index) => `((\\pL{1,30}7){1,30}|b${index}|.+)`);
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(cluster: FakeCluster = new FakeCluster()): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf(),
    cluster: () => cluster,
  });
  await alertmanager.start();
  return alertmanager;
}

function costlySilence(alertmanager: TestAlertmanager): Silence {
  const now = instantOf(alertmanager.world.clock.wall());
  const silence = {
    id: ID,
    matcherSets: [patterns.map((value) => ({ name: 'alertname', type: '=~' as const, value }))],
    startsAt: now,
    endsAt: addMs(now, HOUR),
    updatedAt: now,
    createdBy: 'mallory',
    comment: 'quiet',
    annotations: LabelSet.empty,
    receiverMatcherSets: [],
    expiresAt: addMs(now, 120 * HOUR),
    unknownFields: new Uint8Array(0),
  };
  return { ...silence, bytes: encodeSilence(silence) };
}

async function expectKeptButNotApplied(alertmanager: TestAlertmanager): Promise<void> {
  const { body } = await alertmanager.request('GET', `/api/v2/silence/${ID}`);
  expect(body).toMatchObject({ id: ID, status: { state: 'active' } });
  expect(body).not.toHaveProperty('notApplied');
  const why = expect.stringContaining('needs too much work') as string;
  expect((await alertmanager.request('GET', '/api/v2/tocsin/silences')).body).toMatchObject({
    silences: [{ id: ID, notApplied: why }],
  });
  expect(alertmanager.logger.lines).toContainEqual({
    level: 'warn',
    message: 'Silence has no effect, so its alerts are notified; expire it and create a simpler one',
    facts: { Id: ID, CreatedBy: 'mallory', why },
  });
}

describe('a silence with 300 patterns that need too much work', () => {
  it('is refused by the API with an error that names a pattern', async () => {
    const alertmanager = await started();
    const matchers = patterns.map((value) => ({ name: 'alertname', value, isRegex: true }));
    const answer = await alertmanager.request('POST', '/api/v2/silences', {
      matchers,
      startsAt: alertmanager.time(),
      endsAt: alertmanager.time(HOUR),
      createdBy: 'mallory',
      comment: 'quiet',
    });
    expect(answer).toEqual({
      status: 400,
      body: expect.stringMatching(
        /^invalid silence: invalid label matcher 0 in set 0: regular expression ".*\|b0\|\.\+\)" needs too much work/,
      ) as string,
    });
    expect((await alertmanager.request('GET', '/api/v2/silences')).body).toEqual([]);
  });

  it('is stored and forwarded if it comes from a peer, but suppresses no alert and can be expired', async () => {
    const cluster = new FakeCluster();
    const alertmanager = await started(cluster);
    const entry = replicatedSilence(costlySilence(alertmanager));
    cluster.arrived.push({ channel: 'sil', entry });
    await alertmanager.post({ labels: { alertname: 'Disk', instance: 'a' } });
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified).toMatchObject([{ firing: ['a'] }]);
    expect(alertmanager.store.rows('silence').map(({ bytes }) => bytes)).toEqual([entry.bytes]);
    await expectKeptButNotApplied(alertmanager);
    expect((await alertmanager.request('DELETE', `/api/v2/silence/${ID}`)).status).toBe(200);
    expect(cluster.sent.filter(({ channel }) => channel === 'sil')).toMatchObject([{ entry: { key: ID } }]);
    expect((await alertmanager.request('GET', `/api/v2/silence/${ID}`)).body).toMatchObject({
      status: { state: 'expired' },
    });
    expect((await alertmanager.request('GET', '/api/v2/tocsin/cluster')).body).toMatchObject({
      findings: [],
    });
  });

  it('is sent to peers if it comes from the store, but suppresses no alert', async () => {
    const cluster = new FakeCluster();
    const alertmanager = await started(cluster);
    const entry = replicatedSilence(costlySilence(alertmanager));
    await alertmanager.store.merge('silence', [
      { ...entry, tenant: '', expiresAtMs: alertmanager.world.clock.wall() + 120 * HOUR },
    ]);
    await alertmanager.restart(MINUTE);
    expect(cluster.seeded.map((seeded) => seeded.entry.bytes)).toContainEqual(entry.bytes);
    await alertmanager.post({ labels: { alertname: 'Disk', instance: 'a' } });
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified).toMatchObject([{ firing: ['a'] }]);
    await expectKeptButNotApplied(alertmanager);
  });
});

describe('requests whose patterns together need too much work', () => {
  const heavy = Array.from({ length: 20 }, (_, index) => `\\pL{40}${index}`);
  const query = heavy.map(
    (text) => `filter=${encodeURIComponent(`alertname=~"${text.replace('\\', '\\\\')}"`)}`,
  );

  it.each([
    'alerts',
    'alerts/groups',
    'silences',
    'tocsin/alerts',
    'tocsin/alerts/counts',
    'tocsin/silences',
  ])('are refused by GET %s', async (path) => {
    const alertmanager = await started();
    const { status, body } = await alertmanager.request('GET', `/api/v2/${path}?${query.join('&')}`);
    expect([status, reasonOf(body)]).toEqual([400, expect.stringContaining('needs too much work')]);
    expect((await alertmanager.request('GET', `/api/v2/${path}?${query[0] ?? ''}`)).status).toBe(200);
  });

  it.each(['alerts', 'alerts/groups', 'tocsin/alerts', 'tocsin/alerts/counts'])(
    'are refused by GET %s if small patterns are expensive for the current alerts',
    async (path) => {
      const alertmanager = await started();
      const pods = Array.from({ length: 400 }, (_, index) => sha1Hex(encodeUtf8(String(index))));
      await alertmanager.post(
        ...pods.map((pod) => ({ labels: { alertname: 'Crash', pod: `checkout-${pod}` } })),
      );
      const filter = (index: number): string =>
        `filter=${encodeURIComponent(`pod=~"[^z]*[0-7][^z]{${20 + (index % 25)}}\\\\b|x${index}|.+"`)}`;
      const many = Array.from({ length: 50 }, (_, index) => filter(index)).join('&');
      const { body, status } = await alertmanager.request('GET', `/api/v2/${path}?${many}`);
      expect(status).toBe(400);
      expect(reasonOf(body)).toContain('needs too much work for the alerts in memory');
      expect((await alertmanager.request('GET', `/api/v2/${path}?${filter(0)}`)).status).toBe(200);
    },
  );

  it('are refused if the patterns are for receivers', async () => {
    const alertmanager = await started();
    const receiver = encodeURIComponent('(\\pL{1,30}7){1,30}');
    expect(await alertmanager.request('GET', `/api/v2/alerts?receiver=${receiver}`)).toMatchObject({
      status: 400,
      body: expect.stringContaining('needs too much work') as string,
    });
  });

  it('cause a warning when a configuration is validated, because Alertmanager would accept it', async () => {
    const alertmanager = await started();
    const routes = patterns.map((text) => ({ match_re: { team: text } }));
    const config = JSON.stringify(configurationOf({ routes }));
    expect((await alertmanager.request('POST', '/api/v2/config/validate', { config })).body).toMatchObject({
      valid: true,
      warnings: expect.arrayContaining([expect.stringContaining('needs too much work')]) as string[],
    });
  });
});
