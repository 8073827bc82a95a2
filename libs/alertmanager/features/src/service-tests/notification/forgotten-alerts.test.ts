/** A peer that lacks an alert writes a log entry without it. People must still be notified of its end. */
import { expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND, type PostedAlert } from '../../testing/test-alertmanager.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

interface Pair {
  readonly holder: TestAlertmanager;
  readonly peer: TestAlertmanager;
  /** Lets time pass for both. Then the holder gets the last entry of the peer. */
  readonly run: (seconds: number) => Promise<void>;
}

async function started(): Promise<Pair> {
  const [own, other] = [new FakeCluster(), new FakeCluster()];
  const configuration = configurationOf({ route: { group_interval: '1m' } });
  const holder = new TestAlertmanager({ turn, configuration, cluster: () => own });
  const peer = new TestAlertmanager({ turn, configuration, cluster: () => other });
  for (const each of [holder, peer]) await each.start();
  const run = async (seconds: number): Promise<void> => {
    for (const each of [holder, peer]) await each.run(seconds * SECOND);
    own.arrived.push(...other.sent.splice(0).slice(-1));
    await own.barrier();
  };
  return { holder, peer, run };
}

const down = (alertmanager: TestAlertmanager, instance: string, forMs: number): PostedAlert => ({
  labels: { alertname: 'Down', instance },
  startsAt: alertmanager.time(),
  endsAt: alertmanager.time(forMs),
});
const messages = ({ notified }: TestAlertmanager): string[] =>
  notified.map(({ firing, resolved }) => `${firing.join('')}/${resolved.join('')}`);

it('notifies of the end of an alert that ended before the entry of the peer', async () => {
  const { holder, peer, run } = await started();
  await holder.post(down(holder, 'a', 20 * SECOND), down(holder, 'b', HOUR));
  await run(30);
  await peer.post(down(peer, 'b', HOUR));
  await run(15);
  await run(180);
  expect(messages(holder)).toEqual(['ab/', 'b/a']);
});

it('notifies of an end that the log has forgotten if it restarts before its next flush', async () => {
  const { holder, peer, run } = await started();
  await holder.post(down(holder, 'a', HOUR), down(holder, 'b', HOUR));
  await run(30);
  await holder.post(down(holder, 'a', 0));
  await peer.post(down(peer, 'b', HOUR));
  await run(15);
  await holder.run(SECOND);
  await holder.crash(SECOND);
  await holder.post(down(holder, 'b', HOUR));
  await run(180);
  expect(messages(holder)).toEqual(['ab/', 'b/a']);
});

it('notifies of the timeout of a forgotten alert that no flush has seen before a restart', async () => {
  const { holder, peer, run } = await started();
  await holder.post(down(holder, 'a', 40 * SECOND), down(holder, 'b', HOUR));
  await run(30);
  await holder.post(down(holder, 'a', 20 * SECOND));
  await peer.post(down(peer, 'b', HOUR));
  await run(15);
  await holder.run(10 * SECOND);
  await holder.crash(SECOND);
  await holder.post(down(holder, 'b', HOUR));
  await run(480);
  expect(messages(holder)).toEqual(['ab/', 'b/a']);
});

it('notifies of the end of an alert after the peer has called the group resolved', async () => {
  const { holder, peer, run } = await started();
  await holder.post(down(holder, 'a', 100 * SECOND), down(holder, 'b', 75 * SECOND));
  await run(10);
  await peer.post(down(peer, 'b', 65 * SECOND));
  await run(65);
  await run(10);
  await run(180);
  expect(messages(peer)).toEqual(['b/', '/b']);
  expect(messages(holder).at(-1)).toBe('/ab');
});

it('does not repeat an end that an entry which it never got can have covered', async () => {
  const { holder, peer, run } = await started();
  for (const each of [holder, peer]) await each.post(down(each, 'a', 20 * SECOND), down(each, 'b', HOUR));
  await run(15);
  await holder.post(down(holder, 'a', 0));
  await peer.run(MINUTE);
  await peer.post(down(peer, 'c', HOUR));
  await peer.run(MINUTE);
  await run(0);
  await run(180);
  expect(messages(peer)).toEqual(['ab/', 'b/a', 'bc/']);
  expect(messages(holder)).toEqual(['ab/']);
});

/** Holds back the next answer of the receivers until the returned function is called. */
function delayAnswer({ only }: TestAlertmanager): () => void {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  only.answer = ({ askedAtMs }) => released.then(() => ({ askedAtMs }));
  return release;
}

it('keeps the alerts that a peer has added while the answer to an earlier message was on its way', async () => {
  const { holder, peer, run } = await started();
  const release = delayAnswer(holder);
  await holder.post(down(holder, 'a', HOUR));
  await run(12);
  for (const each of [holder, peer]) await each.post(down(each, 'a', HOUR), down(each, 'b', HOUR));
  await run(12);
  release();
  await run(180);
  expect([messages(holder), messages(peer)]).toEqual([['a/'], ['ab/']]);
});

it('notifies again if a late end may have arrived after the peer reported the alert as firing', async () => {
  const { holder, peer, run } = await started();
  await holder.post(down(holder, 'a', HOUR), down(holder, 'b', 30 * SECOND));
  await run(60);
  const release = delayAnswer(holder);
  await run(12);
  for (const each of [holder, peer]) await each.post(down(each, 'a', HOUR), down(each, 'b', HOUR));
  await run(12);
  release();
  await run(180);
  expect(messages(holder)).toEqual(['ab/', 'a/b', 'ab/']);
});
