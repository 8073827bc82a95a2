import { ReceiversClient, notifyWindow } from '@tocsin/alertmanager-core';
import { VirtualThread, VirtualWorld } from '@tocsin/cluster-core/testing';
import { emptyNotifyRequest } from '@tocsin/contracts';
import { AppError, delay, noMeter, noTracer, type RpcLink } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { expect, it } from 'vitest';
import { RecordingReceivers } from '../../testing/recording-receivers.ts';

const settings = { integration: 'webhook', hash: 'h', json: '{}' };

it('settles all waiting requests when the only replica is lost', async () => {
  const turn = (): Promise<void> => new Promise((done) => setImmediate(done));
  const { clock, timers } = new VirtualThread(new VirtualWorld({ seed: 1, turn }), 'alertmanager');
  const receivers = new RecordingReceivers(clock);
  receivers.answer = () => new Promise(() => undefined);
  const client = new ReceiversClient([receivers.link], {
    clock,
    timers,
    logger: captureLogger(),
    meter: noMeter,
    tracer: noTracer,
  });
  const outcomes = Array.from({ length: 4 * notifyWindow }, (_, index) =>
    client.notify({ ...emptyNotifyRequest, notificationId: `n-${index}`, timeoutMs: 10_000 }, settings),
  );
  receivers.lose();
  const all = await Promise.all(outcomes);
  expect(all.every(({ status }) => status === 'retry')).toBe(true);
});

it('uses a lost replica again although it needs 3 seconds for each answer', async () => {
  const world = new VirtualWorld({ seed: 1, turn: () => new Promise((done) => setImmediate(done)) });
  const { clock, timers } = world;
  const receivers = new RecordingReceivers(clock);
  const slow: RpcLink = {
    ...receivers.link,
    call: async (method, request, options) => {
      await delay(timers, Math.min(3_000, options.deadlineMs));
      if (options.deadlineMs < 3_000) throw new AppError('deadline', 'no answer');
      return receivers.link.call(method, request, options);
    },
  };
  const deps = { clock, timers, logger: captureLogger(), meter: noMeter, tracer: noTracer };
  const client = new ReceiversClient([slow], deps);
  void client.notify({ ...emptyNotifyRequest, notificationId: 'n', timeoutMs: 10_000 }, settings);
  receivers.lose();
  await world.run(100);
  expect(client.isMissingReplicas).toBe(true);
  await world.run(30_000);
  expect(client.isMissingReplicas).toBe(false);
});
