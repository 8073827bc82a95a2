import { alertmanagerMetrics, type Hosting, type TenantSource } from '@tocsin/alertmanager-core';
import { delay } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

class FakeHosting implements Hosting {
  isRunning = true;
  isMissingRepeats = false;
  rows: ReturnType<Hosting['rowsOf']>;
  #confirmed: Promise<void> | undefined;

  place = (): Promise<void> => Promise.resolve();
  runs = (): boolean => this.isRunning;
  rowsOf: Hosting['rowsOf'] = () => this.rows;
  whenConfirmed = (): Promise<void> | undefined => this.#confirmed;
  mayMissRepeats = (): boolean => this.isMissingRepeats;

  /** Returns the function that confirms. */
  doubt(): () => void {
    let resolve = (): void => undefined;
    this.#confirmed = new Promise((done) => (resolve = done));
    return () => {
      this.#confirmed = undefined;
      resolve();
    };
  }
}

async function started(configuration = configurationOf(), tenants?: TenantSource) {
  const hosting = new FakeHosting();
  const alertmanager = new TestAlertmanager({
    turn,
    configuration,
    ...(tenants && { tenants }),
    features: (all) => [...all, { name: 'hosting', parts: { hosting } }],
  });
  await alertmanager.start();
  const setRunning = (isRunning: boolean, tenant = ''): Promise<void> => {
    hosting.isRunning = isRunning;
    return alertmanager.settled(alertmanager.service.tenants.settle(tenant));
  };
  const post = (instances: readonly string[], endsInMs = HOUR): Promise<void> =>
    alertmanager.post(
      ...instances.map((instance) => ({
        labels: { alertname: 'Down', instance },
        endsAt: alertmanager.time(endsInMs),
      })),
    );
  return { alertmanager, hosting, post, setRunning };
}

const hosts = (count: number): string[] => Array.from({ length: count }, (_, at) => `host-${at}`);
const reasons = ({ notified }: TestAlertmanager): string[] => notified.map(({ reason }) => reason);
const withReceiver = (receiver: object, route: object = {}, more: object = {}): object =>
  configurationOf({
    route,
    more: {
      receivers: [{ name: 'team', slack_configs: [{ api_url: 'http://slack.test' }], ...receiver }],
      ...more,
    },
  });

/** Returns the function that lets the receivers answer. */
function holdAnswers({ only }: TestAlertmanager): () => void {
  let answer = (): void => undefined;
  only.answer = () => new Promise((resolve) => (answer = () => resolve({})));
  return () => answer();
}

describe('a tenant that does not run here', () => {
  it('restores nothing, refuses alerts, and sends no canary', async () => {
    const { alertmanager, hosting, post } = await started(withReceiver({ canary: '1h' }));
    await post(['a']);
    await alertmanager.run(MINUTE);
    const before = alertmanager.notified.length;
    hosting.isRunning = false;
    await alertmanager.restart(SECOND);
    expect(alertmanager.service.tenantOf('')).toMatchObject({ isHosted: false, alerts: { size: 0 } });
    const alert = { labels: { alertname: 'Down' } };
    expect(await alertmanager.request('POST', '/api/v2/alerts', [alert])).toMatchObject({ status: 503 });
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified).toHaveLength(before);
  });

  it('can run if its configuration is valid, and starts from the rows that it is given', async () => {
    const files = { good: JSON.stringify(configurationOf()), bad: '{}' };
    const { alertmanager, hosting, setRunning } = await started(configurationOf(), {
      folder: '',
      readTemplates: () => Promise.resolve([]),
      list: () =>
        Promise.resolve(
          Object.entries(files).map(([tenant, text]) => ({
            tenant,
            path: '',
            read: () => Promise.resolve(text),
          })),
        ),
    });
    const { tenants } = alertmanager.service;
    await alertmanager.request('POST', '/api/v2/alerts', [{ labels: { alertname: 'Down' } }], 'good');
    await setRunning(false, 'good');
    await alertmanager.settled(tenants.whenWritten('good'));
    expect(['', 'good', 'bad', 'unknown'].filter((name) => tenants.canRun(name))).toEqual(['', 'good']);
    expect(() => tenants.of('good')).toThrow('does not run in this cell');
    const rows = alertmanager.store.rows('alert');
    await alertmanager.store.collectGarbage('alert', Infinity);
    hosting.rows = { load: (kind) => Promise.resolve(kind === 'alert' ? rows : []) };
    await setRunning(true, 'good');
    expect(tenants.of('good').alerts.size).toBe(1);
  });
});

describe('a tenant that is stopped', () => {
  it.each([
    ['a notification', configurationOf(), false],
    ['a notification from before a reload', configurationOf(), true],
    ['a canary', withReceiver({ canary: '1h' }, { group_wait: '1h' }), false],
  ])('counts as written only when %s in flight is in the store', async (_, configuration, isReloaded) => {
    const { alertmanager, post, setRunning } = await started(configuration);
    await alertmanager.run(HOUR - 5 * SECOND);
    await alertmanager.store.collectGarbage('nflog', Infinity);
    const before = alertmanager.notified.length;
    const answer = holdAnswers(alertmanager);
    await post(['a']);
    await alertmanager.world.runUntil(() => alertmanager.notified.length > before, HOUR);
    if (isReloaded) {
      alertmanager.configuration = configurationOf({ route: { group_by: ['instance'], group_wait: '1h' } });
      await alertmanager.settled(alertmanager.service.reload());
    }
    alertmanager.store.beforeMerge = () => delay(alertmanager.world.timers, 100);
    await setRunning(false);
    alertmanager.world.timers.after(2 * SECOND, answer);
    await alertmanager.settled(alertmanager.service.tenants.whenWritten(''));
    expect(alertmanager.store.rows('nflog')).toHaveLength(1);
  });

  it('leaves the digest of a storm to its next start, without a dead letter', async () => {
    const { alertmanager, post, setRunning } = await started(
      withReceiver(
        { storm_digest: { messages_per_minute: 10 } },
        { group_by: ['instance'], group_interval: '5m' },
      ),
    );
    await post(hosts(40));
    await alertmanager.run(11 * SECOND);
    await setRunning(false);
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified).toHaveLength(10);
    expect(alertmanager.store.rows('dead-letter')).toEqual([]);
    await setRunning(true);
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.notified.flatMap(({ firing }) => firing).toSorted()).toEqual(hosts(40).toSorted());
  });

  it('does not turn a failed notification into a dead letter if it leaves right after its start', async () => {
    const { alertmanager, post, setRunning } = await started();
    alertmanager.only.answer = () => ({ status: 'retry' });
    await post(['a']);
    await alertmanager.run(2 * MINUTE);
    for (const isRunning of [false, true, false]) {
      await setRunning(isRunning);
      await alertmanager.settled(alertmanager.service.tenants.whenWritten(''));
    }
    await alertmanager.run(MINUTE);
    expect(alertmanager.decisions('dead-letter')).toEqual([]);
  });
});

describe('a tenant that arrives', () => {
  it('flushes no group before all its alerts have joined', async () => {
    const { alertmanager, post, setRunning } = await started(
      configurationOf({ route: { repeat_interval: '2m' } }),
    );
    await post(hosts(4_100));
    await alertmanager.run(15 * SECOND);
    await setRunning(false);
    await alertmanager.run(5 * MINUTE);
    await setRunning(true);
    await alertmanager.run(15 * SECOND);
    expect(alertmanager.decisions('flush-due').map(({ alerts }) => alerts.length)).toEqual([4_100, 4_100]);
  });

  it('notifies of an end that was still due, even if garbage is collected before its groups exist', async () => {
    const { alertmanager, post, setRunning } = await started();
    await post(['a']);
    await alertmanager.run(15 * SECOND);
    await post(['a'], 0);
    await setRunning(false);
    await alertmanager.run(SECOND);
    await setRunning(true);
    await alertmanager.settled(alertmanager.service.tenants.collectGarbage());
    await alertmanager.run(10 * MINUTE);
    expect(reasons(alertmanager)).toEqual(['first notification', 'all alerts resolved']);
  });
});

describe.each([
  { isKept: true, does: 'sends it if the tenant is still here' },
  { isKept: false, does: 'drops it if the tenant has left' },
])('a replica that has paused waits for the confirmation, and then $does', ({ isKept }) => {
  async function expectWaiting(
    { alertmanager, setRunning }: Awaited<ReturnType<typeof started>>,
    confirm: () => void,
    sent: number,
  ): Promise<void> {
    await alertmanager.run(3 * SECOND);
    expect(alertmanager.notified).toHaveLength(sent);
    await setRunning(isKept);
    confirm();
    await alertmanager.run(SECOND);
    expect(alertmanager.notified).toHaveLength(isKept ? sent + 1 : sent);
  }

  it('for a notification', async () => {
    const replica = await started();
    await replica.post(['a']);
    const confirm = replica.hosting.doubt();
    await replica.alertmanager.pause(2 * MINUTE);
    await expectWaiting(replica, confirm, 0);
  });

  it('for an overdue notification', async () => {
    const replica = await started();
    const { alertmanager, hosting } = replica;
    let confirm: (() => void) | undefined;
    // Two outdated requests use up the time for which a notification waits for the cluster.
    alertmanager.only.answer = async () => {
      if (confirm !== undefined) return {};
      await delay(alertmanager.world.timers, 5 * SECOND);
      if (alertmanager.notified.length === 2) confirm = hosting.doubt();
      return { status: 'outdated' };
    };
    await replica.post(['a']);
    await alertmanager.run(21 * SECOND);
    await expectWaiting(replica, () => confirm?.(), 2);
    expect(alertmanager.meter.value(alertmanagerMetrics.overdue)).toBe(isKept ? 1 : 0);
  });

  it('for the digest of a storm', async () => {
    const replica = await started(
      withReceiver(
        { storm_digest: { messages_per_minute: 10 } },
        { group_by: ['instance'], group_interval: '5m' },
      ),
    );
    await replica.post(hosts(40));
    await replica.alertmanager.run(11 * SECOND);
    const confirm = replica.hosting.doubt();
    await replica.alertmanager.pause(2 * MINUTE);
    await expectWaiting(replica, confirm, 10);
  });

  it('for the resend of a dead letter', async () => {
    const replica = await started();
    const { alertmanager } = replica;
    alertmanager.only.answer = () => ({ status: 'failed' });
    await replica.post(['a'], 30 * SECOND);
    await alertmanager.run(3 * MINUTE);
    const [letter] = (await alertmanager.request('GET', '/api/v2/tocsin/deadletters')).body as {
      id: string;
    }[];
    const confirm = replica.hosting.doubt();
    void alertmanager.service.http({
      method: 'POST',
      path: '/api/v2/tocsin/deadletters/resend',
      query: [],
      headers: { 'content-type': 'application/json' },
      body: Uint8Array.from(JSON.stringify({ id: letter?.id }), (char) => char.charCodeAt(0)),
    });
    await expectWaiting(replica, confirm, 1);
  });
});

describe('while senders may reach only another cell', () => {
  it('postpones timeouts until two and a half minutes afterwards', async () => {
    const { alertmanager, hosting, post } = await started();
    await post(['a'], MINUTE);
    hosting.isMissingRepeats = true;
    await alertmanager.run(5 * MINUTE);
    hosting.isMissingRepeats = false;
    await alertmanager.run(140 * SECOND);
    expect(reasons(alertmanager)).toEqual(['first notification']);
    expect(
      alertmanager.logger.lines.filter(({ message }) => message.includes('only another cell')),
    ).toHaveLength(1);
    await alertmanager.run(MINUTE);
    expect(reasons(alertmanager)).toEqual(['first notification', 'all alerts resolved']);
  });

  it('postpones the timeouts of restored alerts, but for no more than 15 minutes', async () => {
    const { alertmanager, hosting, post, setRunning } = await started();
    await post(['a'], MINUTE);
    await alertmanager.run(15 * SECOND);
    await setRunning(false);
    await alertmanager.run(SECOND);
    hosting.isMissingRepeats = true;
    await setRunning(true);
    await alertmanager.run(15 * MINUTE);
    expect(reasons(alertmanager)).toEqual(['first notification']);
    await alertmanager.run(3 * MINUTE);
    expect(reasons(alertmanager)).toEqual(['first notification', 'all alerts resolved']);
  });
});
