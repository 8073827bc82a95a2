import type { ConfigurationStatus } from '@tocsin/alertmanager-core';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
} from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(options: Partial<TestAlertmanagerOptions> = {}): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf(), ...options });
  await alertmanager.start();
  return alertmanager;
}
const down = (instance: string, more: object = {}): { labels: Record<string, string> } => ({
  labels: { alertname: 'Down', instance },
  ...more,
});
const silenceOf = (alertmanager: TestAlertmanager, forMs: number, more: object = {}): object => ({
  matchers: [{ name: 'instance', value: 'a', isRegex: false }],
  startsAt: alertmanager.time(),
  endsAt: alertmanager.time(forMs),
  createdBy: 'me',
  comment: 'maintenance',
  ...more,
});

describe('silences', () => {
  it('suppress matching alerts until they end', async () => {
    const alertmanager = await started();
    expect(
      (await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, 5 * MINUTE))).status,
    ).toBe(200);
    await alertmanager.post(
      down('a', { endsAt: alertmanager.time(HOUR) }),
      down('b', { endsAt: alertmanager.time(HOUR) }),
    );
    await alertmanager.run(4 * MINUTE);
    expect(alertmanager.notified.map(({ firing }) => firing)).toEqual([['b']]);
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.notified.map(({ firing, reason }) => [firing, reason])).toEqual([
      [['b'], 'first notification'],
      [['a', 'b'], 'new alerts added'],
    ]);
    expect(alertmanager.decisions('silenced')[0]).toMatchObject({ by: [expect.any(String)] });
  });

  it('stop suppressing alerts as soon as they are expired', async () => {
    const alertmanager = await started();
    const { body } = await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, HOUR));
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    const { silenceID } = body as { silenceID: string };
    expect((await alertmanager.request('DELETE', `/api/v2/silence/${silenceID}`)).status).toBe(200);
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([70 * SECOND]);
  });

  it('are acknowledged only when they are durable', async () => {
    const alertmanager = await started();
    let isStored = false;
    alertmanager.store.beforeMerge = async () => {
      await new Promise<void>((resolve) => void alertmanager.world.timers.after(400, resolve));
      isStored = true;
    };
    await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, HOUR));
    expect(isStored).toBe(true);
    expect(alertmanager.world.now).toBe(400);
  });

  it('are acknowledged after a second, with a warning, if the store is unreachable', async () => {
    const alertmanager = await started();
    alertmanager.store.isUnreachable = true;
    expect(
      (await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, HOUR))).status,
    ).toBe(200);
    expect(alertmanager.world.now).toBe(SECOND);
    expect(alertmanager.logger.lines.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('Answered a change of a silence before'),
    );
  });

  it('survive kill -9', async () => {
    const alertmanager = await started();
    await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager, HOUR));
    await alertmanager.crash(SECOND);
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified).toEqual([]);
  });
});

describe('muting', () => {
  it('inhibits an alert as long as the source alert is firing', async () => {
    const rules = [{ source_matchers: ['alertname="Datacenter"'], target_matchers: ['alertname="Down"'] }];
    const alertmanager = await started({
      configuration: configurationOf({ more: { inhibit_rules: rules } }),
    });
    await alertmanager.post({
      labels: { alertname: 'Datacenter' },
      ...{ endsAt: alertmanager.time(90 * SECOND) },
    });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(80 * SECOND);
    expect(alertmanager.notified.flatMap(({ firing }) => firing)).toEqual(['Datacenter']);
    expect(alertmanager.decisions('inhibited')).toHaveLength(2);
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified.flatMap(({ firing }) => firing)).toContain('a');
  });

  it('reports a mute time interval, and notifies of all alerts at the first tick after it', async () => {
    const alertmanager = await started({
      configuration: configurationOf({
        route: { mute_time_intervals: [] },
        routes: [{ matchers: ['alertname="Down"'], mute_time_intervals: ['always'] }],
        more: { time_intervals: [{ name: 'always', time_intervals: [{ weekdays: ['sunday:saturday'] }] }] },
      }),
    });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.notified).toEqual([]);
    expect(alertmanager.decisions('muted')[0]).toMatchObject({ by: ['always'], isOutsideActive: false });
    const groups = (await alertmanager.request('GET', '/api/v2/alerts/groups')).body as {
      alerts: { status: { mutedBy: string[] } }[];
    }[];
    expect(groups[0]?.alerts[0]?.status.mutedBy).toEqual(['always']);
  });
});

const statusOf = async (alertmanager: TestAlertmanager): Promise<ConfigurationStatus> =>
  (
    (await alertmanager.request('GET', '/api/v2/tocsin/status')).body as {
      readonly configuration: ConfigurationStatus;
    }
  ).configuration;

describe('a reload', () => {
  const reload = (alertmanager: TestAlertmanager): Promise<{ status: number }> =>
    alertmanager.request('POST', '/-/reload');

  it('keeps the schedule of a group and causes no duplicates', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(30 * SECOND);
    expect((await reload(alertmanager)).status).toBe(200);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at, firing }) => [at, firing])).toEqual([
      [10 * SECOND, ['a']],
      [70 * SECOND, ['a', 'b']],
    ]);
  });

  it('keeps the schedule even if a new route precedes that of the group', async () => {
    const route = (name: string): object => ({ matchers: [`alertname="${name}"`], receiver: 'team' });
    const alertmanager = await started({ configuration: configurationOf({ routes: [route('Down')] }) });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(30 * SECOND);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    alertmanager.configuration = configurationOf({ routes: [route('New'), route('Down')] });
    await reload(alertmanager);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND, 70 * SECOND]);
  });

  it('does not cancel an attempt in progress, which is still logged', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = async () => {
      await new Promise<void>((resolve) => void alertmanager.world.timers.after(20 * SECOND, resolve));
      return {};
    };
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    await reload(alertmanager);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND]);
    expect(alertmanager.decisions('delivered')).toHaveLength(1);
  });

  it('never starts a second attempt for a group while one is in progress', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = async () => {
      await new Promise<void>((resolve) => void alertmanager.world.timers.after(50 * SECOND, resolve));
      return {};
    };
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(60 * SECOND);
    // Notified at 10 s and delivered at 60 s. The resolve is being sent from 70 s to 120 s.
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    alertmanager.only.answer = () => ({});
    const longer = configurationOf({ route: { group_interval: '20s' } });
    alertmanager.configuration = longer;
    await reload(alertmanager);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at, firing }) => [at, firing])).toEqual([
      [10 * SECOND, ['a']],
      [70 * SECOND, ['a', 'b']],
    ]);
  });

  it('keeps the pause that a destination asked for, and tries again right after it', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({
      status: 'retry',
      reason: 'rateLimited',
      error: '',
      retryAfterMs: 30 * SECOND,
    });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    alertmanager.only.answer = () => ({});
    await reload(alertmanager);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND, 40 * SECOND]);
  });

  it('refuses an invalid configuration and keeps the current one', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    const running = await statusOf(alertmanager);
    expect(running.lastReload).toMatchObject({ isSuccessful: true, error: '' });
    await alertmanager.run(SECOND);
    alertmanager.configuration = { route: { receiver: 'nobody' }, receivers: [{ name: 'team' }] };
    const answer = await alertmanager.request('POST', '/-/reload');
    expect(answer.status).toBe(500);
    expect(String(answer.body)).toContain('nobody');
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified).toHaveLength(1);
    expect(alertmanager.decisions('configuration-refused')).toHaveLength(1);
    const { lastReload, ...kept } = await statusOf(alertmanager);
    expect({ ...kept, lastReload: running.lastReload }).toEqual(running);
    expect(lastReload).toMatchObject({
      at: running.loadedAt + SECOND,
      isSuccessful: false,
      error: expect.stringContaining('undefined receiver "nobody"') as string,
    });
  });

  it('records events only for alerts whose groups have changed', async () => {
    const alertmanager = await started();
    await alertmanager.post(
      down('a', { endsAt: alertmanager.time(HOUR) }),
      down('b', { endsAt: alertmanager.time(HOUR) }),
    );
    await reload(alertmanager);
    expect(alertmanager.decisions('alert-routed')).toHaveLength(2);
    alertmanager.configuration = configurationOf({
      routes: [{ matchers: ['instance="b"'], receiver: 'others' }],
      receivers: ['others'],
    });
    await reload(alertmanager);
    const routed = alertmanager.decisions('alert-routed');
    expect(routed).toHaveLength(3);
    expect(routed.at(-1)?.routes.map(({ receiver }) => receiver)).toEqual(['others']);
  });

  it('notifies a new receiver at once while the old one hangs', async () => {
    const alertmanager = await started();
    const hangs = new Promise<void>((resolve) => void alertmanager.world.timers.after(4 * MINUTE, resolve));
    alertmanager.only.answer = async ({ receiver }) => {
      if (receiver?.groupName === 'team') await hangs;
      return {};
    };
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    alertmanager.configuration = configurationOf({ route: { receiver: 'others' }, receivers: ['others'] });
    await reload(alertmanager);
    await alertmanager.run(SECOND);
    expect(alertmanager.only.requests.map(({ request }) => request.receiver?.groupName)).toEqual([
      'team',
      'others',
    ]);
  });

  it('waits for an attempt that hangs before it notifies of an alert that fires again', async () => {
    const alertmanager = await started();
    let underWay = 0;
    let mostAtOnce = 0;
    alertmanager.only.answer = async () => {
      mostAtOnce = Math.max(mostAtOnce, ++underWay);
      await new Promise<void>((resolve) => void alertmanager.world.timers.after(45 * SECOND, resolve));
      underWay--;
      return {};
    };
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
    await reload(alertmanager);
    await alertmanager.run(SECOND);
    await alertmanager.post(down('a', { startsAt: alertmanager.time(), endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.length).toBeGreaterThan(0);
    expect(mostAtOnce).toBe(1);
  });

  it('uses a new receiver for existing alerts', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(30 * SECOND);
    alertmanager.configuration = configurationOf({ route: { receiver: 'others' }, receivers: ['others'] });
    await reload(alertmanager);
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.only.requests.map(({ request }) => request.receiver?.groupName)).toEqual([
      'team',
      'others',
    ]);
  });
});

it('flushes many groups that fall due together in several turns, each once and before the next tick', async () => {
  const alertmanager = await started({ configuration: configurationOf({ route: { group_by: ['...'] } }) });
  const alerts = Array.from({ length: 300 }, (_, number) =>
    down(`i-${number}`, { endsAt: alertmanager.time(HOUR) }),
  );
  await alertmanager.post(...alerts);
  // The first flushes are in progress and the others wait for their turn. A reload must not lose those.
  alertmanager.world.timers.after(10 * SECOND, () => void alertmanager.request('POST', '/-/reload'));
  await alertmanager.run(40 * SECOND);
  expect(alertmanager.notified.map(({ firing }) => firing.join()).toSorted()).toEqual(
    alerts.map(({ labels }) => labels['instance']).toSorted(),
  );
});

describe('a restart', () => {
  it('causes no duplicates, keeps the schedule, and notifies of changes at the next tick', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.restart(10 * SECOND);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at, firing }) => [at, firing])).toEqual([
      [10 * SECOND, ['a']],
      [70 * SECOND, ['a', 'b']],
    ]);
  });

  it('flushes once if a tick was missed, and then keeps the schedule', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(SECOND);
    await alertmanager.crash(80 * SECOND);
    await alertmanager.run(5 * SECOND);
    await alertmanager.post(down('c', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at, firing }) => [at, firing])).toEqual([
      [10 * SECOND, ['a']],
      [101 * SECOND, ['a', 'b']],
      [130 * SECOND, ['a', 'b', 'c']],
    ]);
  });

  it('sends no false resolve for an alert whose end passed during the downtime', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(2 * MINUTE) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.restart(10 * MINUTE);
    await alertmanager.run(4 * MINUTE);
    expect(alertmanager.notified.map(({ resolved }) => resolved)).toEqual([[]]);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ resolved }) => resolved)).toEqual([[], ['a']]);
  });

  it('notifies of a resolve that arrived just before it', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
    await alertmanager.run(SECOND);
    await alertmanager.crash(5 * MINUTE);
    await alertmanager.run(0);
    expect(alertmanager.notified.map(({ resolved }) => resolved)).toEqual([[], ['a']]);
  });

  it('finishes and logs the attempt in progress if it is graceful', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = async () => {
      await new Promise<void>((resolve) => void alertmanager.world.timers.after(5 * SECOND, resolve));
      return {};
    };
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(11 * SECOND);
    await alertmanager.restart(SECOND);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND]);
    expect(alertmanager.decisions('delivered')).toHaveLength(1);
    expect(alertmanager.store.rows('nflog')).toHaveLength(1);
  });

  it('repeats only the notifications in progress after kill -9', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    await alertmanager.post({ labels: { alertname: 'Other' }, ...{ endsAt: alertmanager.time(HOUR) } });
    alertmanager.only.answer = () => new Promise(() => undefined);
    await alertmanager.run(11 * SECOND);
    alertmanager.only.answer = () => ({});
    await alertmanager.crash(SECOND);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.map(({ firing }) => firing)).toEqual([['a'], ['Other'], ['Other']]);
    const ids = alertmanager.only.requests.map(({ request }) => request.notificationId);
    expect(ids[1]).toBe(ids[2]);
  });

  it('sends the restored log and silences to the cluster', async () => {
    const clusters: FakeCluster[] = [];
    const alertmanager = await started({
      cluster: () => {
        const cluster = new FakeCluster();
        clusters.push(cluster);
        return cluster;
      },
    });
    await alertmanager.request(
      'POST',
      '/api/v2/silences',
      silenceOf(alertmanager, HOUR, { matchers: [{ name: 'x', value: 'y', isRegex: false }] }),
    );
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.crash(SECOND);
    expect(clusters[1]?.seeded.map(({ channel }) => channel)).toEqual(['nfl', 'sil']);
  });
});

it('keeps an alert that resolves while its group is busy until its end was notified', async () => {
  const alertmanager = await started({ settings: { alertsGcIntervalMs: 30 * SECOND } });
  await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(20 * SECOND);
  await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
  alertmanager.only.answer = () => ({ status: 'failed', reason: 'clientError', error: 'no' });
  await alertmanager.run(3 * MINUTE);
  const refused = alertmanager.notified.length;
  alertmanager.only.answer = () => ({});
  await alertmanager.crash(SECOND);
  await alertmanager.run(3 * MINUTE);
  expect(alertmanager.notified.slice(refused).map(({ resolved }) => resolved)).toEqual([['a']]);
});

it('returns the data of a receiver with the next notifications of a group until the group starts again', async () => {
  const alertmanager = await started();
  const receiverData = new Map([['threadTs', '1.2']]);
  alertmanager.only.answer = () => ({ receiverData });
  await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(20 * SECOND);
  await alertmanager.crash(10 * SECOND);
  await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(2 * MINUTE);
  await alertmanager.post(
    down('a', { endsAt: alertmanager.time() }),
    down('b', { endsAt: alertmanager.time() }),
  );
  await alertmanager.run(2 * MINUTE);
  await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(2 * MINUTE);
  expect(
    alertmanager.only.requests.map(({ request }) => [request.reason, request.receiverData.get('threadTs')]),
  ).toEqual([
    ['first notification', undefined],
    ['new alerts added', '1.2'],
    ['all alerts resolved', '1.2'],
    ['first notification', undefined],
  ]);
});
