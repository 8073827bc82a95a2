import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** The fallback of `team` is `oncall`, whose fallback is `boss`. */
function configuration(): object {
  const written = configurationOf({ receivers: ['oncall', 'boss'] }) as { receivers: object[] };
  const fallbacks = [{ fallback: 'oncall' }, { fallback: 'boss' }, {}];
  return {
    ...written,
    receivers: written.receivers.map((each, index) => ({ ...each, ...fallbacks[index] })),
  };
}

describe('the fallback of a receiver', () => {
  async function started(
    cluster?: FakeCluster,
  ): Promise<{ alertmanager: TestAlertmanager; notificationsOf: (name: string) => readonly unknown[] }> {
    const alertmanager = new TestAlertmanager({
      turn,
      configuration: configuration(),
      ...(cluster === undefined ? {} : { cluster: () => cluster }),
    });
    await alertmanager.start();
    return {
      alertmanager,
      notificationsOf: (name) =>
        alertmanager.only.requests
          .filter(({ request }) => request.receiver?.groupName === name)
          .map(({ at, request }) => [at / SECOND, request.alerts.map(({ endsAt }) => endsAt === undefined)]),
    };
  }
  const down = (alertmanager: TestAlertmanager, endsInMs: number): object => ({
    labels: { alertname: 'Down', instance: 'a' },
    endsAt: alertmanager.time(endsInMs),
  });

  it('is notified once with the reason if the receiver refuses, and again when the alert ends', async () => {
    const { alertmanager, notificationsOf } = await started();
    alertmanager.only.answer = ({ receiver }) =>
      receiver?.groupName === 'team' ? { status: 'failed', reason: 'authError', error: 'token revoked' } : {};
    await alertmanager.post(down(alertmanager, 5 * MINUTE) as never);
    await alertmanager.run(4 * MINUTE);
    expect(notificationsOf('oncall')).toEqual([[10, [true]]]);
    const [message] = alertmanager.only.requests.filter(
      ({ request }) => request.receiver?.groupName === 'oncall',
    );
    expect(message?.request.notice).toBe(
      'This is for team (webhook), which could not be reached: token revoked',
    );
    alertmanager.only.answer = () => ({});
    await alertmanager.run(10 * MINUTE);
    expect(notificationsOf('oncall')).toEqual([
      [10, [true]],
      [310, [false]],
    ]);
  });

  it('is notified if the receiver is unreachable for half of the group interval', async () => {
    const { alertmanager, notificationsOf } = await started();
    alertmanager.only.answer = ({ receiver }) =>
      receiver?.groupName === 'team' ? { status: 'retry', reason: 'other', error: 'connection refused' } : {};
    await alertmanager.post(down(alertmanager, HOUR) as never);
    await alertmanager.run(MINUTE);
    const [[at] = [0]] = notificationsOf('oncall') as [[number]];
    expect(at).toBeGreaterThan(15);
    expect(at).toBeLessThan(41);
  });

  it('is replaced by its own fallback in the same flush if it is unreachable, too', async () => {
    const { alertmanager, notificationsOf } = await started();
    alertmanager.only.answer = ({ receiver }) =>
      receiver?.groupName === 'boss' ? {} : { status: 'retry', reason: 'other', error: 'connection refused' };
    await alertmanager.post(down(alertmanager, HOUR) as never);
    await alertmanager.run(70 * SECOND);
    expect(notificationsOf('oncall').length).toBeGreaterThan(1);
    expect(notificationsOf('boss')).toHaveLength(1);
  });

  it('is notified by one replica, even if no replica can reach the receiver', async () => {
    const cluster = new FakeCluster({ position: 1 });
    const replicas = [await started(), await started(cluster)] as const;
    const [first, second] = replicas;
    for (const { alertmanager } of replicas) {
      alertmanager.only.answer = ({ receiver }) =>
        receiver?.groupName === 'team' ? { status: 'failed', reason: 'authError', error: 'no' } : {};
      await alertmanager.post(down(alertmanager, HOUR) as never);
      await alertmanager.run(12 * SECOND);
    }
    const [row] = first.alertmanager.store.rows('nflog');
    if (row === undefined) throw new Error('the first replica has logged the notification of the fallback');
    const entry = { ...row, expirySeconds: Math.ceil(row.expiresAtMs / 1000), expiryNanos: 0 };
    cluster.arrived.push({ channel: 'nfl', entry });
    await second.alertmanager.run(5 * MINUTE);
    expect(second.notificationsOf('team').length).toBeGreaterThan(0);
    expect(second.notificationsOf('oncall')).toEqual([]);
  });

  it.each(['stop', 'reload'] as const)(
    'is not notified if a %s interrupts the attempts, because they continue afterwards',
    async (what) => {
      const { alertmanager, notificationsOf } = await started();
      alertmanager.only.answer = ({ receiver }) =>
        receiver?.groupName === 'team' ? { status: 'retry', reason: 'other', error: 'out of order' } : {};
      await alertmanager.post(down(alertmanager, HOUR) as never);
      await alertmanager.run(12 * SECOND);
      expect(notificationsOf('team').length).toBeGreaterThan(0);
      const { service } = alertmanager;
      await alertmanager.settled(what === 'stop' ? service.stop() : service.reload());
      expect(notificationsOf('oncall')).toEqual([]);
    },
  );

  it('is not notified if the receiver is reachable', async () => {
    const { alertmanager, notificationsOf } = await started();
    await alertmanager.post(down(alertmanager, 5 * MINUTE) as never);
    await alertmanager.run(HOUR);
    expect(notificationsOf('team')).toHaveLength(2);
    expect(notificationsOf('oncall')).toEqual([]);
  });
});

it('notifies a fallback once if several integrations along its chain fail', async () => {
  const written = configuration() as { receivers: { name: string }[] };
  const receivers = written.receivers.map((each) => ({
    ...each,
    webhook_configs: ['a', 'b', 'c'].map((path) => ({ url: `http://sink.test/${each.name}/${path}` })),
  }));
  const alertmanager = new TestAlertmanager({ turn, configuration: { ...written, receivers } });
  await alertmanager.start();
  alertmanager.only.answer = ({ receiver }) =>
    receiver?.groupName === 'boss' ? {} : { status: 'failed', reason: 'authError', error: 'token revoked' };
  await alertmanager.post({ labels: { alertname: 'Down' } });
  await alertmanager.run(20 * SECOND);
  const notified = alertmanager.only.requests.map(({ request }) => request.receiver?.groupName);
  expect(notified).toEqual(['team', 'oncall', 'boss'].flatMap((name) => [name, name, name]));
});
