import { noLeases } from '@tocsin/cluster-core';
import { AppError } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
} from '../../testing/test-alertmanager.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const missing = (path: string): AppError => new AppError('not-found', `${path}: no such file`);

/** A receiver `team` with its URL in a file. `files` can be changed at any time. */
async function started(
  files: Map<string, string>,
  options: Partial<TestAlertmanagerOptions> = {},
): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: {
      route: { receiver: 'team', group_wait: '10s', group_interval: '1m', repeat_interval: '1h' },
      receivers: [{ name: 'team', webhook_configs: [{ url_file: '/run/url' }] }],
    },
    readSecret: (path) => {
      const text = files.get(path);
      return text === undefined ? Promise.reject(missing(path)) : Promise.resolve(text);
    },
    ...options,
  });
  await alertmanager.start();
  return alertmanager;
}
const urlsOf = (alertmanager: TestAlertmanager): readonly unknown[] =>
  alertmanager.only.settings.map((settings) => (settings as { readonly url?: string }).url);
const down = { labels: { alertname: 'Down' } };
const PLACE = 'receiver "team": webhook_configs[0]: url_file: /run/url: no such file';

describe('a secret in a file', () => {
  it('is read for each notification, so that a new one needs no reload', async () => {
    const files = new Map([['/run/url', 'http://sink/one\n']]);
    const alertmanager = await started(files);
    await alertmanager.post({ ...down, endsAt: alertmanager.time(9 * HOUR) });
    await alertmanager.run(MINUTE);
    files.set('/run/url', 'http://sink/two\n');
    await alertmanager.run(90 * MINUTE);
    expect(alertmanager.notified).toHaveLength(2);
    expect(urlsOf(alertmanager)).toEqual(['http://sink/one', 'http://sink/two']);
    expect(new Set(alertmanager.only.configured).size).toBe(2);
    expect(JSON.stringify(alertmanager.only.settings)).not.toContain('url_file');
  });

  it('is also used for test messages', async () => {
    const files = new Map([['/run/url', 'http://sink/one']]);
    const alertmanager = await started(files);
    const test = (): Promise<unknown> =>
      alertmanager.request('POST', '/api/v2/tocsin/receivers/test', { receiver: 'team' });
    expect(await test()).toMatchObject({
      body: { receivers: [{ integrations: [{ status: 'delivered' }] }] },
    });
    expect(urlsOf(alertmanager)).toEqual(['http://sink/one']);
    files.clear();
    expect(await test()).toMatchObject({
      status: 200,
      body: {
        receivers: [{ integrations: [{ status: 'failed', error: 'url_file: /run/url: no such file' }] }],
      },
    });
  });

  it('can be replaced at the moment of a notification', async () => {
    const files = new Map<string, string>();
    const alertmanager = await started(files);
    await alertmanager.post(down);
    await alertmanager.run(10 * SECOND + 100);
    files.set('/run/url', 'http://sink/new');
    await alertmanager.run(SECOND);
    expect(urlsOf(alertmanager)).toEqual(['http://sink/new']);
    expect(alertmanager.decisions('gave-up')).toEqual([]);
  });
});

describe('a file that cannot be read', () => {
  let repair = (): void => undefined;

  it('is named at the start, in failed notifications and in findings, until it exists', async () => {
    const files = new Map<string, string>();
    const alertmanager = await started(files);
    expect(JSON.stringify(alertmanager.logger.lines)).toContain(JSON.stringify(PLACE).slice(1, -1));
    await alertmanager.post(down);
    await alertmanager.run(15 * SECOND);
    expect(alertmanager.notified).toEqual([]);
    expect(alertmanager.decisions('gave-up')).toMatchObject([
      { failure: 'other', error: expect.stringContaining('url_file: /run/url: no such file') as string },
    ]);
    const findings = async (): Promise<unknown> =>
      ((await alertmanager.request('GET', '/api/v2/tocsin/cluster?fresh=true')).body as { findings: unknown })
        .findings;
    expect(await findings()).toMatchObject([
      { check: 'secret-file', severity: 'error', seen: [expect.stringContaining(PLACE)] },
      { check: 'dead-letters' },
    ]);
    files.set('/run/url', 'http://sink/one');
    expect(await findings()).toMatchObject([{ check: 'dead-letters' }]);
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified).toHaveLength(1);
    expect(await findings()).toEqual([]);
  });

  it('leads to a notification of the fallback at once', async () => {
    const configuration = {
      route: { receiver: 'team', group_wait: '10s' },
      receivers: [
        { name: 'team', fallback: 'phone', webhook_configs: [{ url_file: '/run/url' }] },
        { name: 'phone', webhook_configs: [{ url: 'http://phone/' }] },
      ],
    };
    const alertmanager = await started(new Map(), { configuration });
    await alertmanager.post(down);
    await alertmanager.run(12 * SECOND);
    expect(urlsOf(alertmanager)).toEqual(['http://phone/']);
    expect(alertmanager.only.requests[0]?.request.notice).toContain('url_file: /run/url: no such file');
  });

  it('delays nothing else if its disk hangs', async () => {
    let reads = 0;
    const readSecret = (): Promise<string> => {
      reads++;
      return new Promise(() => undefined);
    };
    const alertmanager = await started(new Map(), { readSecret });
    await alertmanager.post(down);
    await alertmanager.run(80 * SECOND);
    const [{ error = '' } = {}] = alertmanager.decisions('gave-up');
    expect(error).toContain('/run/url: could not be read within 5 seconds');
    expect(error).not.toContain('unrecoverable');
    expect(reads).toBe(1);
  });

  it.each([
    ['hangs', () => new Promise<void>((resolve) => (repair = resolve))],
    ['fails', () => Promise.reject(new AppError('unavailable', '/run/url: too many open files'))],
  ])('is tried again within the flush if its disk %s for a while', async (_, fault) => {
    let isBroken = false;
    const readSecret = async (): Promise<string> => {
      if (isBroken) await fault();
      return 'http://sink/';
    };
    const alertmanager = await started(new Map(), { readSecret });
    isBroken = true;
    await alertmanager.post(down);
    await alertmanager.run(17 * SECOND);
    isBroken = false;
    repair();
    await alertmanager.run(10 * SECOND);
    expect(alertmanager.notified).toHaveLength(1);
    expect(alertmanager.decisions('attempted')[0]).toMatchObject({ status: 'retry', attempt: 1 });
    expect(alertmanager.decisions('gave-up')).toEqual([]);
  });
});

it('sends a notification once if a reload happens while files are read', async () => {
  let pause = (): Promise<void> => Promise.resolve();
  const readSecret = async (): Promise<string> => {
    await pause();
    return 'http://sink/';
  };
  const alertmanager = await started(new Map(), { readSecret });
  await alertmanager.post(down);
  await alertmanager.run(5 * SECOND);
  pause = () => new Promise((resolve) => void alertmanager.world.timers.after(3 * SECOND, resolve));
  await alertmanager.run(6 * SECOND);
  expect((await alertmanager.request('POST', '/-/reload')).status).toBe(200);
  await alertmanager.run(30 * SECOND);
  expect(alertmanager.notified).toHaveLength(1);
});

it('sends nothing that a peer has sent while files were read', async () => {
  const files = new Map([['/run/url', 'http://sink/']]);
  const [one, two] = [new FakeCluster(), new FakeCluster()];
  // The entry of the peer arrives only if the replica asks.
  two.leases = { ...noLeases, claim: () => (two.arrived.push(...one.sent), true) };
  const first = await started(files, { cluster: () => one });
  let pause = (): Promise<void> => Promise.resolve();
  const second = await started(files, {
    cluster: () => two,
    readSecret: async (path) => {
      await pause();
      return files.get(path) ?? '';
    },
    settings: { peerTimeoutMs: 5 * SECOND },
  });
  pause = () => new Promise((resolve) => void second.world.timers.after(4 * SECOND, resolve));
  await first.post(down);
  await second.post(down);
  await first.run(11 * SECOND);
  await second.run(MINUTE);
  expect(first.notified).toHaveLength(1);
  expect(second.notified).toEqual([]);
});
