import { RecordingReceivers } from '@tocsin/alertmanager-http/testing';
import { VirtualThread, VirtualWorld } from '@tocsin/cluster/testing';
import { emptyNotifyRequest } from '@tocsin/contracts';
import { noMeter, noTracer } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { expect, it } from 'vitest';
import { ReceiversClient, notifyWindow } from './receivers-client.ts';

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
