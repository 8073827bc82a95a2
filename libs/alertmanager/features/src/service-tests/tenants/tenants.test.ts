import type { TenantSource } from '@tocsin/alertmanager-core';
import { AppError } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
} from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** The folder `--tenants.path`, with files by the name of the tenant. */
class Folder implements TenantSource {
  readonly folder = 'tenants';
  readonly files: Map<string, object | string>;
  limits: object = {};
  isUnreachable = false;

  constructor(files: Readonly<Record<string, object | string>>) {
    this.files = new Map(Object.entries(files));
  }

  list: TenantSource['list'] = () => {
    if (this.isUnreachable) return Promise.reject(new AppError('not-found', 'tenants: no such folder'));
    return Promise.resolve(
      [...this.files].map(([tenant, content]) => ({
        tenant,
        path: `tenants/${tenant}.yml`,
        read: () => Promise.resolve(typeof content === 'string' ? content : JSON.stringify(content)),
      })),
    );
  };
  readTemplates: TenantSource['readTemplates'] = () => Promise.resolve([]);
  readLimits = (): Promise<string> => Promise.resolve(JSON.stringify(this.limits));
}

const notifying = (receiver: string): object =>
  configurationOf({ receivers: [receiver], route: { receiver } });

async function started(
  folder: Folder,
  options: Partial<TestAlertmanagerOptions> = {},
): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf(),
    tenants: folder,
    ...options,
  });
  await alertmanager.start();
  return alertmanager;
}

async function post(
  alertmanager: TestAlertmanager,
  tenant: string,
  ...instances: readonly string[]
): Promise<number> {
  const alerts = instances.map((instance) => ({
    labels: { alertname: 'Down', instance },
    endsAt: alertmanager.time(HOUR),
  }));
  return (await alertmanager.request('POST', '/api/v2/alerts', alerts, tenant)).status;
}

/** All notifications, as `tenant receiver: instances`. */
const notified = (alertmanager: TestAlertmanager): string[] =>
  alertmanager.only.requests.map(({ request }) => {
    const instances = request.alerts.map(
      ({ labels }) => labels.find(({ name }) => name === 'instance')?.value,
    );
    return `${request.tenant} ${request.receiver?.groupName}: ${instances.toSorted().join(' ')}`;
  });

const silenceOf = (alertmanager: TestAlertmanager, instance: string): object => ({
  matchers: [{ name: 'instance', value: instance, isRegex: false }],
  startsAt: alertmanager.time(),
  endsAt: alertmanager.time(HOUR),
  createdBy: 'me',
  comment: 'maintenance',
});

describe('two tenants with the same alert', () => {
  it('are notified by their own routes, and see only their own alerts', async () => {
    const alertmanager = await started(new Folder({ a: notifying('page-a'), b: notifying('page-b') }));
    expect(await post(alertmanager, 'a', 'x')).toBe(200);
    expect(await post(alertmanager, 'b', 'x')).toBe(200);
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager).toSorted()).toEqual(['a page-a: x', 'b page-b: x']);
    await post(alertmanager, 'b', 'y');
    const lengthOf = async (path: string, tenant: string): Promise<unknown> => {
      const { body } = await alertmanager.request('GET', path, undefined, tenant);
      return Array.isArray(body) ? body.length : body;
    };
    expect(await lengthOf('/api/v2/alerts', 'a')).toBe(1);
    expect(await lengthOf('/api/v2/alerts', 'b')).toBe(2);
    expect(await lengthOf('/api/v2/alerts', '')).toBe(0);
    const { body } = await alertmanager.request(
      'GET',
      '/api/v2/tocsin/events?type=delivered',
      undefined,
      'a',
    );
    expect(body).toMatchObject({ events: [{ tenant: 'a' }] });
    expect((await alertmanager.request('GET', '/api/v2/status', undefined, 'b')).body).toMatchObject({
      config: { original: expect.stringContaining('page-b') },
    });
  });

  it('do not share silences', async () => {
    const alertmanager = await started(new Folder({ a: notifying('page-a'), b: notifying('page-b') }));
    expect(
      (await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, 'x'), 'a')).status,
    ).toBe(200);
    await post(alertmanager, 'a', 'x');
    await post(alertmanager, 'b', 'x');
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager)).toEqual(['b page-b: x']);
  });

  it('do not share silences or the notification log over gossip', async () => {
    const files = { a: notifying('page-a'), b: notifying('page-b') };
    const clusters = [new FakeCluster(), new FakeCluster({ position: 1 })] as const;
    const [first, second] = [
      await started(new Folder(files), { cluster: () => clusters[0] }),
      await started(new Folder(files), { cluster: () => clusters[1] }),
    ];
    await first.request('POST', '/api/v2/silences', silenceOf(first, 'silent'), 'a');
    await post(first, 'a', 'x');
    await first.run(15 * SECOND);
    expect(clusters[0].sent.map(({ channel }) => channel)).toEqual(['silences:a', 'notificationlog:a']);
    clusters[1].arrived.push(...clusters[0].sent);
    for (const tenant of ['a', 'b']) await post(second, tenant, 'x', 'silent');
    await second.run(MINUTE);
    // The first replica has notified tenant a of x, but not tenant b.
    expect(notified(second)).toEqual(['b page-b: silent x']);
  });
});

describe('a request', () => {
  it('for an unknown tenant is refused with an explanation', async () => {
    const alertmanager = await started(new Folder({ a: notifying('page-a') }));
    const { status, body } = await alertmanager.request('POST', '/api/v2/alerts', [], 'nobody');
    expect(status).toBe(404);
    expect(body).toMatch(/tenant "nobody" is not configured: expected nobody\.yml.*X-Scope-OrgID/);
    const odd = await alertmanager.request('GET', '/api/v2/alerts', undefined, '../etc');
    expect(odd).toMatchObject({ status: 400, body: expect.stringContaining('X-Scope-OrgID "../etc"') });
  });

  it('for any tenant goes to the default one if there are no others, so that no alert is lost', async () => {
    const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf() });
    await alertmanager.start();
    expect(await post(alertmanager, 'somebody', 'x')).toBe(200);
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager)).toEqual([' team: x']);
  });
});

describe('an invalid configuration', () => {
  it('affects only its tenant at the start', async () => {
    const folder = new Folder({ a: 'no configuration', b: notifying('page-b') });
    const alertmanager = await started(folder);
    const refused = await alertmanager.request('POST', '/api/v2/alerts', [], 'a');
    expect(refused).toMatchObject({ status: 503, body: expect.stringContaining('tenant "a"') });
    expect(await post(alertmanager, 'b', 'x')).toBe(200);
    expect(await post(alertmanager, '', 'x')).toBe(200);
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager).toSorted()).toEqual([' team: x', 'b page-b: x']);

    folder.files.set('a', notifying('page-a'));
    await alertmanager.settled(alertmanager.service.reload());
    expect(await post(alertmanager, 'a', 'x')).toBe(200);
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager)).toContain('a page-a: x');
  });

  it('keeps the previous one at a reload, and does not affect other tenants', async () => {
    const folder = new Folder({ a: notifying('page-a'), b: notifying('page-b') });
    const alertmanager = await started(folder);
    folder.files.set('a', { route: { receiver: 'missing' } });
    folder.files.set('b', notifying('new-b'));
    alertmanager.configuration = notifying('new-team');
    await expect(alertmanager.settled(alertmanager.service.reload())).rejects.toThrow(
      /^tenant a: .*missing/s,
    );
    for (const tenant of ['a', 'b', '']) await post(alertmanager, tenant, 'x');
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager).toSorted()).toEqual([' new-team: x', 'a page-a: x', 'b new-b: x']);
    const successful = { name: 'tocsin_tenant_config_last_reload_successful' };
    expect(alertmanager.meter.value(successful, { tenant: 'a' })).toBe(0);
    expect(alertmanager.meter.value(successful, { tenant: 'b' })).toBe(1);
    expect((await alertmanager.request('GET', '/api/v2/tocsin/status', undefined, 'a')).body).toMatchObject({
      configuration: { lastReload: { isSuccessful: false, error: expect.stringContaining('missing') } },
    });
  });

  it('of the default tenant does not prevent others from loading theirs', async () => {
    const folder = new Folder({ b: notifying('page-b') });
    const alertmanager = await started(folder);
    alertmanager.configuration = 'no configuration';
    folder.files.set('b', notifying('new-b'));
    await expect(alertmanager.settled(alertmanager.service.reload())).rejects.toThrow(/./);
    await post(alertmanager, 'b', 'x');
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager)).toEqual(['b new-b: x']);
  });

  it('changes nothing if the limits or the folder cannot be read', async () => {
    const folder = new Folder({ a: notifying('page-a') });
    const alertmanager = await started(folder);
    folder.files.clear();
    folder.isUnreachable = true;
    await expect(alertmanager.settled(alertmanager.service.reload())).rejects.toThrow('no such folder');
    folder.isUnreachable = false;
    folder.limits = { overrides: { a: { alertmanager_max_silence: 1 } } };
    await expect(alertmanager.settled(alertmanager.service.reload())).rejects.toThrow(
      /--tenants\.limits-file: .*overrides\.a: unknown field "alertmanager_max_silence"/,
    );
    expect(await post(alertmanager, 'a', 'x')).toBe(200);
  });
});

describe('the canary of a tenant', () => {
  it('is not hidden by the canary of another tenant whose receiver has the same name', async () => {
    const written = configurationOf() as { receivers: object[] };
    const file = { ...written, receivers: written.receivers.map((each) => ({ ...each, canary: '1h' })) };
    const alertmanager = await started(new Folder({ a: file, b: file }));
    alertmanager.only.answer = ({ tenant }) => (tenant === 'a' ? { status: 'failed' } : {});
    await alertmanager.run(3 * HOUR);
    const deliveredAt = (tenant: string): number =>
      alertmanager.meter.value(
        { name: 'tocsin_canary_last_delivered_timestamp_seconds' },
        { tenant, receiver: 'team', integration: 'webhook', index: '0' },
      );
    expect(deliveredAt('a')).toBe(0);
    expect(deliveredAt('b')).toBeGreaterThan(0);
  });
});

describe('a limit', () => {
  it('applies only to the tenant that has reached it', async () => {
    const folder = new Folder({ a: notifying('page-a'), b: notifying('page-b') });
    folder.limits = {
      limits: { alertmanager_max_alerts_count: 1, alertmanager_max_silences_count: 1 },
      overrides: { b: { alertmanager_max_alerts_count: 2, alertmanager_max_silences_count: 0 } },
    };
    const alertmanager = await started(folder);
    const [ofA, ofB, ofDefault] = [
      await post(alertmanager, 'a', 'x', 'y'),
      await post(alertmanager, 'b', 'x', 'y'),
      await post(alertmanager, '', 'x', 'y', 'z'),
    ];
    expect([ofA, ofB, ofDefault]).toEqual([400, 200, 200]);
    expect(alertmanager.decisions('alert-rejected')).toMatchObject([
      { error: 'the limit of 1 alerts is reached' },
    ]);
    for (const tenant of ['a', 'b'])
      await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, 'other'), tenant);
    const statuses = ['a', 'b'].map(
      async (tenant) =>
        (await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, 'more'), tenant))
          .status,
    );
    expect(await Promise.all(statuses)).toEqual([400, 200]);
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager).toSorted()).toEqual([' team: x y z', 'a page-a: x', 'b page-b: x y']);
    const reached = { name: 'tocsin_tenant_limit_reached_total' };
    expect(alertmanager.meter.value(reached, { tenant: 'a', limit: 'alerts' })).toBe(1);
    expect(alertmanager.meter.value(reached, { tenant: 'a', limit: 'silences' })).toBe(1);
    expect(alertmanager.meter.value(reached, { tenant: 'b', limit: 'alerts' })).toBe(0);
    expect(alertmanager.meter.has(reached, { tenant: 'b', limit: 'alerts' })).toBe(true);
  });

  it('is counted when the notification log is too full for the entries of peers', async () => {
    const folder = new Folder({ a: configurationOf({ route: { group_by: ['instance'] } }) });
    const [ofPeer, cluster] = [new FakeCluster(), new FakeCluster()];
    const peer = await started(folder, { cluster: () => ofPeer });
    await post(peer, 'a', 'x', 'y', 'z');
    await peer.run(15 * SECOND);
    const { meter } = await started(folder, { cluster: () => cluster, settings: { nflogEntriesMax: 1 } });
    cluster.arrived.push(...ofPeer.sent);
    await cluster.barrier();
    const refused = (tenant: string): unknown => {
      meter.collect();
      return meter.value(
        { name: 'tocsin_tenant_limit_reached_total' },
        { tenant, limit: 'notification_log' },
      );
    };
    expect([refused('a'), refused('a'), refused('')]).toEqual([2, 2, 0]);
  });

  it('changes with a reload, even if the configuration is invalid', async () => {
    const folder = new Folder({ a: configurationOf({ route: { group_by: ['instance'] } }) });
    folder.limits = { overrides: { a: { alertmanager_max_dispatcher_aggregation_groups: 1 } } };
    const alertmanager = await started(folder);
    await post(alertmanager, 'a', 'x', 'y');
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager)).toEqual(['a team: x']);
    folder.limits = {};
    folder.files.set('a', 'no configuration');
    await expect(alertmanager.settled(alertmanager.service.reload())).rejects.toThrow('tenant a: ');
    await post(alertmanager, 'a', 'y');
    await alertmanager.run(15 * SECOND);
    expect(notified(alertmanager)).toEqual(['a team: x', 'a team: y']);
  });

  it('applies to the size of a configuration', async () => {
    const folder = new Folder({ a: notifying('page-a') });
    folder.limits = { limits: { alertmanager_max_config_size_bytes: 100 } };
    const alertmanager = await started(folder);
    const { body } = await alertmanager.request('GET', '/api/v2/alerts', undefined, 'a');
    expect(body).toMatch(/configuration of \d+ bytes \(limit: alertmanager_max_config_size_bytes, 100\)/);
  });
});

describe('the state of a tenant', () => {
  it.each(['restart', 'crash'] as const)('survives a %s', async (how) => {
    const alertmanager = await started(new Folder({ a: notifying('page-a'), b: notifying('page-b') }));
    await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, 'silent'), 'a');
    await post(alertmanager, 'a', 'x', 'silent');
    await post(alertmanager, 'b', 'x', 'silent');
    await alertmanager.run(30 * SECOND);
    await alertmanager[how](SECOND);
    await alertmanager.run(5 * MINUTE);
    // Nothing is sent again, and silenced alerts are not sent either.
    expect(notified(alertmanager).toSorted()).toEqual(['a page-a: x', 'b page-b: silent x']);
    const { body } = await alertmanager.request('GET', '/api/v2/alerts', undefined, 'a');
    expect(body).toHaveLength(2);
  });

  it('is kept while the tenant is removed, and nothing is sent for it', async () => {
    const folder = new Folder({ a: notifying('page-a'), b: notifying('page-b') });
    const cluster = new FakeCluster();
    const alertmanager = await started(folder, { cluster: () => cluster });
    await post(alertmanager, 'a', 'x');
    await alertmanager.run(15 * SECOND);
    await post(alertmanager, 'a', 'y');
    folder.files.delete('a');
    await alertmanager.settled(alertmanager.service.reload());
    expect(await post(alertmanager, 'a', 'z')).toBe(404);
    await alertmanager.run(5 * MINUTE);
    expect(notified(alertmanager)).toEqual(['a page-a: x']);
    alertmanager.meter.collect();
    expect(alertmanager.meter.value({ name: 'alertmanager_receivers' })).toBe(2);

    folder.files.set('a', notifying('page-a'));
    cluster.seeded.length = 0;
    await alertmanager.settled(alertmanager.service.reload());
    // The entries of its channels arrive before anything is decided.
    expect(cluster.seeded.map(({ channel }) => channel)).toContain('notificationlog:a');
    await alertmanager.run(2 * MINUTE);
    expect(notified(alertmanager)).toEqual(['a page-a: x', 'a page-a: x y']);
  });
});

it('metrics of Alertmanager cover all tenants', async () => {
  const alertmanager = await started(new Folder({ a: notifying('page-a'), b: notifying('page-b') }));
  await post(alertmanager, 'a', 'x');
  await post(alertmanager, 'b', 'x', 'y');
  await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, 'other'), 'a');
  alertmanager.meter.collect();
  expect(alertmanager.meter.value({ name: 'alertmanager_alerts' }, { state: 'unprocessed' })).toBe(3);
  expect(alertmanager.meter.value({ name: 'alertmanager_silences' }, { state: 'active' })).toBe(1);
  expect(alertmanager.meter.value({ name: 'alertmanager_silences_state_size' })).toBe(1);
  expect(alertmanager.meter.value({ name: 'alertmanager_dispatcher_aggregation_groups' })).toBe(2);
  expect(alertmanager.meter.value({ name: 'tocsin_tenant_alerts' }, { tenant: 'b' })).toBe(2);

  alertmanager.only.answer = ({ tenant }) =>
    tenant === 'b' ? { status: 'failed', reason: 'clientError' } : {};
  await alertmanager.run(15 * SECOND);
  const failed = (tenant: string): number =>
    alertmanager.meter.value({ name: 'tocsin_tenant_notifications_failed_total' }, { tenant });
  expect([failed('a'), failed('b')]).toEqual([0, 1]);
  expect(
    alertmanager.meter.value({ name: 'alertmanager_notifications_total' }, { integration: 'webhook' }),
  ).toBe(2);
});
