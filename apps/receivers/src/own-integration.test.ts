/** Tests the example in docs/guides/own-integrations.md with a real receivers replica. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { emptyNotifyRequest, ReceiversMethods } from '@tocsin/contracts';
import { loopback, noMeter, noTracer } from '@tocsin/kernel';
import { startReceivers } from '@tocsin/receivers';
import { logger, nodeClock, nodeTimers, readTextFile, sha256Hex } from '@tocsin/runtime';
import { outboundHttp, grpcLinkCache } from '@tocsin/transport';
import { afterAll, expect, it } from 'vitest';

const service = fileURLToPath(new URL('../../../examples/own-integration/service.mjs', import.meta.url));
const child = spawn(process.execPath, [service, '127.0.0.1:0'], { stdio: ['ignore', 'pipe', 'inherit'] });
const folder = await mkdtemp(join(tmpdir(), 'tocsin-own-'));
const links = grpcLinkCache();
afterAll(async () => {
  links.close();
  child.kill();
  await rm(folder, { recursive: true });
});

it('delivers notifications through the example service', async () => {
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  const port = /port (\d+)/.exec(line.toString())?.[1] ?? '';
  const receivers = startReceivers({
    clock: nodeClock(),
    timers: nodeTimers(),
    http: outboundHttp(),
    dialRpc: links.dial,
    sha256Hex,
    readSecret: readTextFile,
    logger: logger({ level: 'error', format: 'logfmt' }),
    meter: noMeter,
    tracer: noTracer,
    version: 'test',
  });
  const link = loopback(receivers.handlers);
  const file = join(folder, 'alerts.txt');
  const settingsJson = JSON.stringify({ address: `127.0.0.1:${port}`, settings: { file } });
  const firing = { labels: [{ name: 'alertname', value: 'Down' }], annotations: [], generatorUrl: '' };
  const notification = {
    ...emptyNotifyRequest,
    notificationId: 'n-1',
    alerts: [firing, { ...firing, endsAt: { seconds: 1, nanos: 0 } }],
  };
  for (let times = 0; times < 2; times++) {
    const request = { integration: 'grpc', settingsJson, notification };
    const outcome = await link.call(ReceiversMethods.test, request, { deadlineMs: 10_000 });
    expect(outcome).toMatchObject({ status: 'delivered', error: '' });
  }
  expect(await readFile(file, 'utf8')).toBe('firing alertname=Down\nresolved alertname=Down\n');
  await receivers.stop();
});
