import { nflogEntryFor } from '@tocsin/alertmanager-core';
import type { ReceiversHealth } from '@tocsin/api';
import { replicatedNflogEntry } from '@tocsin/contracts';
import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { configurationOf, HOUR, MINUTE, TestAlertmanager } from '../testing/index.ts';

describe('the health of receivers', () => {
  it('says since when a receiver fails and why, until it works again, also after a restart', async () => {
    const alertmanager = new TestAlertmanager({
      turn: () => new Promise((resolve) => setImmediate(resolve)),
      configuration: configurationOf({ receivers: ['unused'] }),
    });
    await alertmanager.start();
    const healthOf = async (): Promise<ReceiversHealth['receivers']> => {
      const { body } = await alertmanager.request('GET', '/api/v2/tocsin/receivers/health');
      return (body as ReceiversHealth).receivers;
    };
    alertmanager.only.answer = () => ({
      status: 'failed',
      reason: 'clientError',
      error: 'channel_not_found',
      statusCode: 404,
    });
    await alertmanager.post({ labels: { alertname: 'Down' }, endsAt: alertmanager.time(2 * HOUR) });
    await alertmanager.run(5 * MINUTE);
    expect(await healthOf()).toMatchObject([
      {
        receiver: 'team',
        integration: 'webhook',
        state: 'refused',
        error: 'channel_not_found',
        statusCode: 404,
        lastDeliveredAt: null,
        failingSince: alertmanager.time(-5 * MINUTE + 10_000),
      },
      { receiver: 'unused', state: 'unused' },
    ]);
    alertmanager.only.answer = () => ({});
    await alertmanager.run(MINUTE);
    const [working] = await healthOf();
    expect(working).toMatchObject({ state: 'working', failingSince: null, error: '' });
    await alertmanager.restart(MINUTE);
    expect((await healthOf())[0]).toMatchObject({
      state: 'working',
      lastDeliveredAt: working?.lastDeliveredAt,
    });
  });

  it('reports a failure beyond the first 1,000 integrations, also to tocsin doctor', async () => {
    const receivers = Array.from({ length: 1_001 }, (_, index) => ({
      name: `team-${index}`,
      webhook_configs: [{ url: `http://hook.test/${index}` }],
    }));
    const alertmanager = new TestAlertmanager({
      turn: () => new Promise((resolve) => setImmediate(resolve)),
      configuration: JSON.stringify({ route: { receiver: 'team-1000', group_wait: '1s' }, receivers }),
    });
    await alertmanager.start();
    alertmanager.only.answer = () => ({ status: 'failed', reason: 'clientError', error: 'gone' });
    await alertmanager.post({ labels: { alertname: 'Down' } });
    await alertmanager.run(30_000);
    const { body } = await alertmanager.request('GET', '/api/v2/tocsin/receivers/health');
    expect((body as ReceiversHealth).receivers.at(-1)).toMatchObject({
      receiver: 'team-1000',
      state: 'refused',
    });
    const cluster = await alertmanager.request('GET', '/api/v2/tocsin/cluster');
    expect(JSON.stringify(cluster.body)).toContain('team-1000/webhook[0] fails: gone');
  });

  it('fails from the first 503 of any replica, and counts what all of them wait with once', async () => {
    const [own, peer] = [0, 1].map(
      () =>
        new TestAlertmanager({
          turn: () => new Promise((resolve) => setImmediate(resolve)),
          configuration: configurationOf(),
        }),
    ) as [TestAlertmanager, TestAlertmanager];
    const healthOf = async (
      one: TestAlertmanager,
    ): Promise<ReceiversHealth['receivers'][number] | undefined> =>
      ((await one.request('GET', '/api/v2/tocsin/receivers/health')).body as ReceiversHealth).receivers[0];
    for (const each of [peer, own]) {
      await each.start();
      each.only.answer = () => ({ status: 'retry', reason: 'serverError', error: 'busy', statusCode: 503 });
      await each.run(each === own ? MINUTE : 0);
      await each.post(...['A', 'B', 'C'].map((alertname) => ({ labels: { alertname } })));
      await each.run(10_050);
      expect(await healthOf(each)).toMatchObject({ state: 'failing', statusCode: 503 });
      await each.run(MINUTE / 2);
    }
    const { failingSince, waiting } = (await healthOf(peer)) ?? {};
    expect(waiting).toBeGreaterThan(0);
    own.service.peerRequests.ask = async (tenant, request) => ({
      answers: new Map([['peer', JSON.parse(await peer.service.peerRequests.answer(tenant, request))]]),
      missing: [],
    });
    expect(await healthOf(own)).toMatchObject({ state: 'failing', failingSince, waiting });
  });

  it('remembers a refusal after a crash, until the settings of the receiver change', async () => {
    const alertmanager = new TestAlertmanager({
      turn: () => new Promise((resolve) => setImmediate(resolve)),
      configuration: configurationOf({ route: { group_interval: '1h' } }),
    });
    await alertmanager.start();
    const healthOf = async (): Promise<unknown> =>
      ((await alertmanager.request('GET', '/api/v2/tocsin/receivers/health')).body as ReceiversHealth)
        .receivers[0];
    alertmanager.only.answer = () => ({
      status: 'failed',
      reason: 'clientError',
      error: 'no',
      statusCode: 404,
    });
    await alertmanager.post({ labels: { alertname: 'Down' } });
    await alertmanager.run(MINUTE);
    const before = await healthOf();
    expect(before).toMatchObject({ state: 'refused' });
    await alertmanager.crash(MINUTE);
    expect(await healthOf()).toEqual(before);
    alertmanager.configuration = JSON.stringify(alertmanager.configuration).replace(
      'sink.test',
      'fixed.test',
    );
    await alertmanager.restart(MINUTE);
    expect(await healthOf()).toMatchObject({ state: 'unused' });
  });

  it('is good again as soon as another replica has delivered', async () => {
    const cluster = new FakeCluster();
    const alertmanager = new TestAlertmanager({
      turn: () => new Promise((resolve) => setImmediate(resolve)),
      configuration: configurationOf(),
      cluster: () => cluster,
    });
    await alertmanager.start();
    const stateOf = async (): Promise<string | undefined> => {
      const { body } = await alertmanager.request('GET', '/api/v2/tocsin/receivers/health');
      return (body as ReceiversHealth).receivers[0]?.state;
    };
    alertmanager.only.answer = () => ({
      status: 'failed',
      reason: 'clientError',
      error: 'no',
      statusCode: 404,
    });
    await alertmanager.post({ labels: { alertname: 'Down' }, endsAt: alertmanager.time(2 * HOUR) });
    await alertmanager.run(MINUTE / 2);
    expect(await stateOf()).toBe('refused');
    const delivered = nflogEntryFor({
      groupKey: '{}:{alertname="Down"}',
      receiver: { groupName: 'team', integration: 'webhook', index: 0 },
      now: alertmanager.world.clock.wall(),
      firing: [LabelSet.fromObject({ alertname: 'Down' }).hash],
      resolved: [],
      receiverData: new Map<string, never>(),
      retentionMs: 120 * HOUR,
      repeatIntervalMs: HOUR,
      replaces: undefined,
    });
    cluster.arrived.push({ channel: 'nfl', entry: replicatedNflogEntry(delivered) });
    await alertmanager.run(5 * MINUTE);
    expect(await stateOf()).toBe('working');
  });
});
