import { alertmanagerMetrics as metrics } from '@tocsin/alertmanager-core';
import { noLeases } from '@tocsin/cluster-core';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
  type PostedAlert,
} from '../../testing/test-alertmanager.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { configurationOf } from '../../testing/configuration.ts';
import { outcomeOf } from '../../testing/recording-receivers.ts';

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

it('reports a notification that was delivered with a warning', async () => {
  const alertmanager = await started();
  alertmanager.only.answer = () => ({ error: 'title: a template failed' });
  await alertmanager.post(down('a'));
  await alertmanager.run(MINUTE);
  expect(alertmanager.notified).toHaveLength(1);
  expect(alertmanager.meter.value(metrics.notificationsWithWarnings, { integration: 'webhook' })).toBe(1);
  expect(alertmanager.logger.lines).toContainEqual(
    expect.objectContaining({
      level: 'warn',
      message: 'Notification delivered, but not as configured',
      facts: expect.objectContaining({ receiver: 'team', err: 'title: a template failed' }) as unknown,
    }),
  );
});

describe('a group', () => {
  it('notifies exactly after group_wait', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a'));
    await alertmanager.run(10 * SECOND - 1);
    expect(alertmanager.notified).toEqual([]);
    await alertmanager.run(1);
    expect(alertmanager.notified).toEqual([
      { at: 10 * SECOND, reason: 'first notification', firing: ['a'], resolved: [] },
    ]);
  });

  it('notifies of a new alert at the next group_interval, and of nothing without a change', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(15 * SECOND);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified.map(({ at, reason, firing }) => [at, reason, firing])).toEqual([
      [10 * SECOND, 'first notification', ['a']],
      [70 * SECOND, 'new alerts added', ['a', 'b']],
    ]);
  });

  it('sends a reminder at the first group_interval after repeat_interval', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(9 * HOUR) }));
    await alertmanager.run(3 * HOUR);
    // Exactly one interval after the entry is not late enough, so the next tick sends the reminder.
    expect(alertmanager.notified.map(({ at, reason }) => [at, reason])).toEqual([
      [10 * SECOND, 'first notification'],
      [HOUR + 70 * SECOND, 'repeat interval elapsed'],
      [2 * HOUR + 130 * SECOND, 'repeat interval elapsed'],
    ]);
  });

  it('flushes at once if its first alert is old', async () => {
    const alertmanager = await started();
    await alertmanager.run(MINUTE);
    await alertmanager.post(down('a', { startsAt: alertmanager.time(-MINUTE) }));
    await alertmanager.run(0);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([MINUTE]);
  });

  it('notifies of the resolve once and is then deleted', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified.map(({ at, reason, resolved }) => [at, reason, resolved])).toEqual([
      [10 * SECOND, 'first notification', []],
      [70 * SECOND, 'all alerts resolved', ['a']],
    ]);
    expect((await alertmanager.request('GET', '/api/v2/alerts/groups')).body).toEqual([]);
  });

  it('does not notify if the alert resolves within group_wait', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(5 * SECOND);
    await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified).toEqual([]);
  });

  it('does not notify of resolves with send_resolved: false, and of the next firing as the first one', async () => {
    const alertmanager = await started({ configuration: configurationOf({ sendResolved: false }) });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
    await alertmanager.run(2 * MINUTE);
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.notified.map(({ reason, firing }) => [reason, firing])).toEqual([
      ['first notification', ['a']],
      ['first notification', ['a']],
    ]);
  });
});

describe('a failing receiver', () => {
  it('is tried again with growing pauses until it accepts the notification', async () => {
    const alertmanager = await started();
    let failures = 4;
    alertmanager.only.answer = () =>
      failures-- > 0 ? { status: 'retry', reason: 'serverError', error: 'boom' } : {};
    await alertmanager.post(down('a'));
    await alertmanager.run(MINUTE);
    const times = alertmanager.notified.map(({ at }) => at);
    expect(times).toHaveLength(5);
    const pauses = times.slice(1).map((at, index) => at - (times[index] ?? 0));
    for (const [index, pause] of pauses.entries()) {
      expect(pause).toBeGreaterThanOrEqual(500 * 1.5 ** index * 0.5);
      expect(pause).toBeLessThanOrEqual(500 * 1.5 ** index * 1.5);
    }
    expect(alertmanager.decisions('delivered')).toMatchObject([{ attempts: 5 }]);
  });

  it('is not tried before Retry-After has passed', async () => {
    const alertmanager = await started();
    let isFirst = true;
    alertmanager.only.answer = () => {
      if (!isFirst) return {};
      isFirst = false;
      return { status: 'retry', reason: 'rateLimited', error: 'slow down', retryAfterMs: 20 * SECOND };
    };
    await alertmanager.post(down('a'));
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND, 30 * SECOND]);
  });

  it('gets requests that were delayed by a pause at once, and the third one in any case', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = ({ mustBeCurrent }) =>
      mustBeCurrent === true ? { status: 'outdated', reason: 'other', error: 'paused' } : {};
    await alertmanager.post(down('a'));
    await alertmanager.run(10 * SECOND);
    expect(alertmanager.only.requests.map(({ request }) => request.mustBeCurrent)).toEqual([
      true,
      true,
      false,
    ]);
    expect(alertmanager.decisions('attempted')).toMatchObject([{ attempt: 1, status: 'delivered' }]);
    expect(alertmanager.decisions('waits-for-destination')).toEqual([]);
  });

  it('has five seconds to answer, even if the flush is almost over', async () => {
    const alertmanager = await started();
    const refusal = {
      status: 'retry',
      reason: 'serverError',
      error: 'out of order',
      statusCode: 503,
    } as const;
    let isFirst = true;
    alertmanager.only.answer = () => {
      if (!isFirst) return {};
      isFirst = false;
      return new Promise((resolve) => alertmanager.world.timers.after(59 * SECOND, () => resolve(refusal)));
    };
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(70 * SECOND - 1);
    expect(alertmanager.only.requests.map(({ request }) => request.timeoutMs)).toEqual([MINUTE, 5 * SECOND]);
  });

  it('is tried again at the next tick, not in the same flush, if it refuses for good', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({
      status: 'failed',
      reason: 'clientError',
      error: 'no such channel',
      statusCode: 404,
    });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND]);
    await alertmanager.run(20 * SECOND);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND, 70 * SECOND]);
    expect(alertmanager.decisions('gave-up')).toMatchObject([
      { failure: 'clientError' },
      { failure: 'clientError' },
    ]);
  });

  it('is notified once of the current state when it is reachable again', async () => {
    // The flush of 10 s may send from 40 s to 100 s.
    const alertmanager = await started({ cluster: () => new FakeCluster({ position: 2 }) });
    alertmanager.only.answer = () => ({ status: 'retry', reason: 'serverError', error: 'out of order' });
    await alertmanager.post(
      down('a', { endsAt: alertmanager.time(HOUR) }),
      down('b', { endsAt: alertmanager.time(HOUR) }),
    );
    await alertmanager.run(50 * SECOND);
    await alertmanager.post(
      down('b', { endsAt: alertmanager.time() }),
      down('c', { endsAt: alertmanager.time(HOUR) }),
    );
    await alertmanager.run(5 * SECOND);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    const refused = alertmanager.notified.length;
    alertmanager.only.answer = () => ({});
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified.slice(refused)).toMatchObject([{ firing: ['a', 'b', 'c'], resolved: [] }]);
  });

  it('gets no duplicate if its first answer after a pause is slow', async () => {
    const alertmanager = await started({ cluster: () => new FakeCluster({ position: 2 }) });
    alertmanager.only.answer = () => ({ status: 'retry', reason: 'serverError', error: 'out of order' });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(72 * SECOND);
    const refused = alertmanager.notified.length;
    alertmanager.only.answer = () =>
      new Promise((resolve) => void alertmanager.world.timers.after(10 * SECOND, () => resolve({})));
    await alertmanager.run(8 * SECOND);
    // The flush before covered the tick of 70 s. This is the one of 130 s.
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(10 * MINUTE);
    const sent = alertmanager.notified.slice(refused);
    expect(sent.map(({ firing }) => firing)).toEqual([['a'], ['a', 'b']]);
    expect(sent[1]?.at).toBe(160 * SECOND);
  });

  it('does not make another integration of the same receiver miss a tick', async () => {
    const hook = (name: string): object => ({ url: `http://sink.test/${name}` });
    const more = { receivers: [{ name: 'team', webhook_configs: [hook('one'), hook('two')] }] };
    const alertmanager = await started({
      configuration: configurationOf({ more }),
      cluster: () => new FakeCluster({ position: 2 }),
    });
    let isUnreachable = true;
    alertmanager.only.answer = ({ receiver }) =>
      isUnreachable && receiver?.index === 1 ? { status: 'retry', reason: 'serverError', error: 'no' } : {};
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(50 * SECOND);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(25 * SECOND);
    isUnreachable = false;
    // The tick of 70 s waits for the flush in progress, and then for its turn.
    await alertmanager.run(40 * SECOND);
    const sent = alertmanager
      .decisions('delivered')
      .map(({ receiver, firing }) => [receiver.index, firing?.length]);
    expect(sent).toEqual([
      [0, 1],
      [1, 2],
      [0, 2],
    ]);
  });

  it('does not delay the groups of another receiver', async () => {
    const alertmanager = await started({
      configuration: configurationOf({
        routes: [{ matchers: ['severity="low"'], receiver: 'slow' }],
        receivers: ['slow'],
      }),
    });
    alertmanager.only.answer = (request) =>
      request.receiver?.groupName === 'slow' ? new Promise(() => undefined) : {};
    await alertmanager.post({ labels: { alertname: 'Down', instance: 'a', severity: 'low' } }, down('b'));
    await alertmanager.run(10 * SECOND);
    expect(alertmanager.decisions('delivered').map(({ receiver }) => receiver.groupName)).toEqual(['team']);
  });

  it('keeps a resolved alert in the group until its end was notified', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    alertmanager.only.answer = () => ({ status: 'failed', reason: 'clientError', error: 'no' });
    await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
    await alertmanager.run(2 * MINUTE);
    alertmanager.only.answer = () => ({});
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified.at(-1)).toEqual({
      at: 190 * SECOND,
      reason: 'all alerts resolved',
      firing: [],
      resolved: ['a'],
    });
  });
});

describe('a receivers replica', () => {
  it('causes no duplicate if it is lost during an attempt and another one knows the outcome', async () => {
    const alertmanager = await started({ replicas: 2 });
    for (const replica of alertmanager.receivers) replica.answer = () => new Promise(() => undefined);
    await alertmanager.post(down('a'));
    await alertmanager.run(11 * SECOND);
    const [first, second] = alertmanager.receivers.toSorted(
      (left, right) => right.requests.length - left.requests.length,
    );
    if (first === undefined || second === undefined) throw new Error('two replicas');
    second.answer = () => ({});
    const id = first.requests[0]?.request.notificationId ?? '';
    second.outcomes.set(id, {
      notificationId: id,
      status: 'delivered',
      reason: '',
      error: '',
      retryAfterMs: 0,
      statusCode: 200,
      receiverData: new Map(),
      attempt: 1,
    });
    first.lose();
    await alertmanager.run(30 * SECOND);
    expect(second.asked).toContain(id);
    expect(alertmanager.notified).toHaveLength(1);
    expect(alertmanager.decisions('delivered')).toHaveLength(1);
  });

  it('is asked for the outcome until it answers if its answer was lost', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = (request) => {
      alertmanager.only.outcomes.set(request.notificationId, outcomeOf(request, {}));
      return new Promise(() => undefined);
    };
    await alertmanager.post(down('a'));
    await alertmanager.run(11 * SECOND);
    alertmanager.only.unanswered = 2;
    alertmanager.only.lose();
    await alertmanager.run(30 * SECOND);
    expect(alertmanager.only.requests).toHaveLength(1);
    expect(alertmanager.decisions('delivered')).toMatchObject([{ attempts: 1 }]);
  });

  it('is replaced by another one if it is lost during an attempt and nobody knows the outcome', async () => {
    const alertmanager = await started({ replicas: 2 });
    for (const replica of alertmanager.receivers) replica.answer = () => new Promise(() => undefined);
    await alertmanager.post(down('a'));
    await alertmanager.run(11 * SECOND);
    const [first, second] = alertmanager.receivers.toSorted(
      (left, right) => right.requests.length - left.requests.length,
    );
    if (first === undefined || second === undefined) throw new Error('two replicas');
    second.answer = () => ({});
    first.lose();
    await alertmanager.run(5 * SECOND);
    expect(first.requests).toHaveLength(1);
    expect(second.requests).toHaveLength(1);
    expect(second.requests[0]?.request.notificationId).toBe(first.requests[0]?.request.notificationId);
    expect(alertmanager.decisions('delivered')).toMatchObject([{ attempts: 2 }]);
  });

  it('gets nothing while it hangs, and the destination does not count as unreachable', async () => {
    const alertmanager = await started({ replicas: 2 });
    const [hanging, well] = alertmanager.receivers;
    if (hanging === undefined || well === undefined) throw new Error('two replicas');
    const postMany = (name: string): Promise<void> =>
      alertmanager.post(
        ...Array.from({ length: 20 }, (_, index) => ({ labels: { alertname: `${name}${index}` } })),
      );
    hanging.answer = () => new Promise(() => undefined);
    hanging.unanswered = Infinity;
    await postMany('First');
    await alertmanager.run(11 * SECOND);
    const before = hanging.requests.length;
    expect(before).toBeGreaterThan(5);
    hanging.lose();
    await alertmanager.run(3 * SECOND);
    expect(alertmanager.decisions('delivered')).toHaveLength(20);
    expect(hanging.requests).toHaveLength(before);
    expect(alertmanager.decisions('waits-for-destination')).toEqual([]);
    hanging.unanswered = 0;
    hanging.answer = () => ({});
    await alertmanager.run(5 * SECOND);
    await postMany('Second');
    await alertmanager.run(11 * SECOND);
    expect(alertmanager.decisions('delivered')).toHaveLength(40);
    expect(hanging.requests.length).toBeGreaterThan(before);
  });

  it('reports that it has already sent the notification for another alertmanager, which is not a duplicate', async () => {
    const named: string[] = [];
    const cluster = new FakeCluster();
    cluster.leases = { ...noLeases, delivered: (_, notificationId) => void named.push(notificationId) };
    const alertmanager = await started({ cluster: () => cluster });
    alertmanager.only.answer = ({ askedAtMs }) => ({ askedAtMs: askedAtMs ?? 0 });
    await alertmanager.post(down('a'));
    await alertmanager.run(11 * SECOND);
    alertmanager.only.answer = ({ askedAtMs = 0 }) => ({ askedAtMs: askedAtMs - 1_500 });
    await alertmanager.post({ labels: { alertname: 'Other' } });
    await alertmanager.run(11 * SECOND);
    expect(named).toEqual([alertmanager.only.requests[0]?.request.notificationId, '']);
  });

  it('gets an unknown configuration once', async () => {
    const alertmanager = await started();
    await alertmanager.post(down('a'));
    await alertmanager.run(2 * MINUTE);
    await alertmanager.post({ labels: { alertname: 'Other' } });
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.only.configured).toHaveLength(1);
    expect(alertmanager.notified).toHaveLength(2);
  });
});

describe('a replica in position p', () => {
  it('waits for its position times the peer timeout, then sends if nobody else has', async () => {
    const alertmanager = await started({ cluster: () => new FakeCluster({ position: 2 }) });
    await alertmanager.post(down('a'));
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([40 * SECOND]);
    expect(alertmanager.decisions('waited-for-turn')[0]).toMatchObject({ position: 2, waitMs: 30 * SECOND });
  });

  it('sends nothing if the log entry of a peer arrives only with the barrier before the decision', async () => {
    const one = new FakeCluster();
    const two = new FakeCluster({ position: 1 });
    const first = await started({ cluster: () => one });
    const second = await started({ cluster: () => two });
    await first.post(down('a'));
    await second.post(down('a'));
    await first.run(10 * SECOND);
    two.arrived.push(...one.sent);
    await second.run(2 * MINUTE);
    expect(first.notified).toHaveLength(1);
    expect(second.notified).toEqual([]);
    expect(second.decisions('deduplicated')[0]).toMatchObject({ entry: { isOwn: false } });
  });

  it('reads the log again before a retry, and stops if a peer has delivered meanwhile', async () => {
    const one = new FakeCluster();
    const two = new FakeCluster({ position: 1 });
    const first = await started({ cluster: () => one });
    const second = await started({ cluster: () => two });
    await first.post(down('a'));
    await second.post(down('a'));
    await first.run(10 * SECOND);
    second.only.answer = () => {
      two.arrived.push(...one.sent);
      return { status: 'retry', reason: 'serverError', error: 'boom' };
    };
    await second.run(55 * SECOND);
    expect(second.notified).toHaveLength(1);
    expect(second.decisions('deduplicated')).toHaveLength(1);
    expect(second.decisions('gave-up')).toEqual([]);
  });

  it('neither sends nor logs alerts that are silenced while it waits', async () => {
    const cluster = new FakeCluster({ position: 2 });
    const alertmanager = await started({ cluster: () => cluster });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.request('POST', '/api/v2/silences', {
      matchers: [{ name: 'instance', value: 'a', isRegex: false }],
      startsAt: alertmanager.time(),
      endsAt: alertmanager.time(10 * MINUTE),
      createdBy: 'me',
      comment: '',
    });
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified).toEqual([]);
    expect(cluster.sent.filter(({ channel }) => channel === 'nfl')).toEqual([]);
  });

  it('notifies of the state after its wait, not of that before', async () => {
    const alertmanager = await started({ cluster: () => new FakeCluster({ position: 2 }) });
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(MINUTE);
    await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(20 * SECOND);
    await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
    await alertmanager.run(30 * SECOND);
    expect(alertmanager.notified.map(({ firing, resolved }) => [firing, resolved])).toEqual([
      [['a'], []],
      [['b'], ['a']],
    ]);
  });

  it('leaves later changes to the next flush if a peer has sent this notification', async () => {
    const one = new FakeCluster();
    const two = new FakeCluster({ position: 1 });
    const first = await started({ cluster: () => one });
    const second = await started({ cluster: () => two });
    const both = (...alerts: readonly PostedAlert[]): Promise<unknown> =>
      Promise.all([first.post(...alerts), second.post(...alerts)]);
    await both(down('a', { endsAt: first.time(HOUR) }));
    await Promise.all([first.run(11 * SECOND), second.run(11 * SECOND)]);
    await both(down('a', { endsAt: first.time() }));
    two.arrived.push(...one.sent);
    // Its turn comes. The peer may flush at the same moment and could not know that this replica sends.
    await second.run(30 * SECOND);
    expect(second.notified).toEqual([]);
    await second.run(2 * MINUTE);
    expect(second.notified.map(({ resolved }) => resolved)).toEqual([['a']]);
  });

  it('does not report an alert as resolved that a peer has notified of while this one waited', async () => {
    const one = new FakeCluster();
    const two = new FakeCluster({ position: 1 });
    const first = await started({ cluster: () => one });
    const second = await started({ cluster: () => two });
    const both = (...alerts: readonly PostedAlert[]): Promise<unknown> =>
      Promise.all([first.post(...alerts), second.post(...alerts)]);
    await both(down('a', { endsAt: first.time(HOUR) }));
    await Promise.all([first.run(20 * SECOND), second.run(20 * SECOND)]);
    await both(down('b', { endsAt: first.time(HOUR) }));
    // The peer notifies of both. Its entry reaches the other replica only with the barrier.
    await first.run(MINUTE);
    await second.post(down('a', { endsAt: second.time() }));
    two.arrived.push(...one.sent);
    await second.run(70 * SECOND);
    expect(second.notified.map(({ firing, resolved }) => [firing, resolved])).toEqual([[['b'], ['a']]]);
  });

  it('applies group_wait to a new alert if the group is only waiting to report its last resolve', async () => {
    const one = new FakeCluster();
    const two = new FakeCluster({ position: 1 });
    const first = await started({ cluster: () => one });
    const second = await started({ cluster: () => two });
    const both = (...alerts: readonly PostedAlert[]): Promise<unknown> =>
      Promise.all([first.post(...alerts), second.post(...alerts)]);
    const run = async (ms: number): Promise<void> => {
      await first.run(ms);
      two.arrived.push(...one.sent.splice(0));
      await second.run(ms);
    };
    await both(down('a', { endsAt: first.time(HOUR) }));
    await run(30 * SECOND);
    await both(down('a', { endsAt: first.time() }));
    // The flush of the resolve waits from 70 s to 85 s. The peer has deleted the group at 70 s.
    await run(45 * SECOND);
    await second.post(down('b', { endsAt: second.time(HOUR) }));
    await second.run(5 * MINUTE);
    expect(second.notified.map(({ at, firing }) => [at, firing])).toEqual([[100 * SECOND, ['b']]]);
  });

  it('decides only after catching up if it had stalled', async () => {
    const cluster = new FakeCluster();
    const alertmanager = await started({ cluster: () => cluster });
    let caughtUp = (): void => undefined;
    cluster.stalled = new Promise((resolve) => (caughtUp = resolve));
    await alertmanager.post(down('a'));
    await alertmanager.run(12 * SECOND);
    expect(alertmanager.notified).toEqual([]);
    caughtUp();
    await alertmanager.run(0);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([12 * SECOND]);
  });

  it('sends nothing before the readiness gate opens, and everything that is due right after', async () => {
    const cluster = new FakeCluster({ status: 'settling' });
    const alertmanager = await started({ cluster: () => cluster });
    await alertmanager.post(down('a'));
    await alertmanager.run(25 * SECOND);
    expect(alertmanager.notified).toEqual([]);
    expect((await alertmanager.request('GET', '/-/ready?state=1')).status).toBe(503);
    cluster.change({ status: 'ready' });
    await alertmanager.run(0);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([25 * SECOND]);
    expect((await alertmanager.request('GET', '/-/ready?state=1')).status).toBe(200);
  });
});

it('a resolve that is sent repeatedly and was already notified causes no decisions', async () => {
  const alertmanager = await started();
  await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(20 * SECOND);
  const end = alertmanager.time();
  for (let times = 0; times < 10; times++) {
    await alertmanager.post(down('a', { endsAt: end }));
    await alertmanager.run(20 * SECOND);
  }
  expect(alertmanager.notified).toHaveLength(2);
  expect(alertmanager.decisions('flush-due')).toHaveLength(2);
  expect(alertmanager.decisions('alert-routed')).toHaveLength(1);
});

it('ticks before the readiness gate opens lead to one flush with the current state', async () => {
  const cluster = new FakeCluster({ status: 'settling' });
  const alertmanager = await started({ cluster: () => cluster });
  await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(100 * SECOND);
  await alertmanager.post(down('b', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(30 * SECOND);
  cluster.change({ status: 'ready' });
  await alertmanager.run(MINUTE);
  expect(alertmanager.notified.map(({ at, firing }) => [at, firing])).toEqual([[130 * SECOND, ['a', 'b']]]);
});

it('the events of an alert describe its whole life', async () => {
  const alertmanager = await started();
  await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
  await alertmanager.run(2 * MINUTE);
  await alertmanager.post(down('a', { endsAt: alertmanager.time() }));
  await alertmanager.run(2 * MINUTE);
  expect(alertmanager.events.map(({ decision }) => decision.type)).toEqual([
    'configuration-loaded',
    'gate-opened',
    'alert-received',
    'group-created',
    'alert-routed',
    'flush-due',
    'attempted',
    'delivered',
    'flush-due',
    'deduplicated',
    'alert-received',
    'flush-due',
    'attempted',
    'delivered',
    'group-gone',
  ]);
});

it('a replica that learns late about a resolve does not notify of it again', async () => {
  const one = new FakeCluster();
  const two = new FakeCluster({ position: 1 });
  const first = await started({ cluster: () => one });
  const second = await started({ cluster: () => two });
  const far = first.time(HOUR);
  const bothPost = async (...alerts: PostedAlert[]): Promise<void> => {
    await first.post(...alerts);
    await second.post(...alerts);
  };
  const bothRun = async (ms: number): Promise<void> => {
    await first.run(ms);
    two.arrived.push(...one.sent.splice(0));
    await second.run(ms);
  };
  await bothPost(down('a', { endsAt: far }), down('b', { endsAt: far }), down('c', { endsAt: far }));
  await bothRun(30 * SECOND);
  const ended = down('b', { endsAt: first.time() });
  await bothPost(ended);
  await bothRun(2 * MINUTE);
  await bothPost(down('c', { endsAt: first.time() }));
  await first.run(70 * SECOND);
  // Sent again only to this replica, as after its restart. The entry of the other one no longer lists it.
  await second.post(ended);
  await second.run(5 * SECOND);
  two.arrived.push(...one.sent.splice(0));
  await second.run(5 * MINUTE);
  expect(first.notified.map(({ resolved }) => resolved)).toEqual([[], ['b'], ['c']]);
  expect(second.notified).toEqual([]);
});
