/** Tests against a real Mosquitto broker. */
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { OutboundMqtt } from '@tocsin/kernel';
import { freePort } from '@tocsin/runtime/testing';
import { connectAsync } from 'mqtt';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Firewall } from '../firewall.ts';
import { makeCertificate } from '../testing/certificate.ts';
import { endServers, has, startServer } from '../testing/servers.ts';
import { outboundMqtt } from './mqtt-out.ts';

type Message = Parameters<OutboundMqtt['publish']>[0];

const { certificate, key } = makeCertificate('localhost', '127.0.0.1');
const ports = { tcp: 0, ssl: 0, ws: 0, wss: 0, closed: 0 };
const message: Message = {
  brokerUrl: '',
  clientId: 'tocsin',
  topic: 'alerts/web',
  payload: 'ü',
  qos: 1,
  retain: true,
  timeoutMs: 5_000,
};

describe.runIf(has('mosquitto'))('an MQTT message', () => {
  beforeAll(async () => {
    [ports.ssl, ports.ws, ports.closed] = [await freePort(), await freePort(), await freePort()];
    ports.wss = await freePort();
    const broker = await startServer('mosquitto', (port, folder) => {
      const file = (name: string, text: string): string => {
        writeFileSync(join(folder, name), text);
        return join(folder, name);
      };
      const tls = `certfile ${file('c.pem', certificate)}\nkeyfile ${file('k.pem', key)}\ncafile ${file('ca.pem', certificate)}`;
      const open = 'allow_anonymous true';
      const listeners = [
        `listener ${port} 127.0.0.1\n${open}`,
        `listener ${ports.ssl} 127.0.0.1\n${open}\n${tls}`,
        `listener ${ports.ws} 127.0.0.1\nprotocol websockets\n${open}`,
        `listener ${ports.wss} 127.0.0.1\nprotocol websockets\n${open}\n${tls}`,
        `listener ${ports.closed} 127.0.0.1\nallow_anonymous false`,
      ];
      return ['-c', file('conf', `per_listener_settings true\nuser root\n${listeners.join('\n')}\n`)];
    });
    ports.tcp = broker.port;
  });
  afterAll(endServers);

  it.each(['tcp', 'ssl', 'ws', 'wss'] as const)('is delivered over %s', async (scheme) => {
    const brokerUrl = `${scheme}://localhost:${ports[scheme]}`;
    const topic = `alerts/${scheme}`;
    await outboundMqtt().publish({ ...message, brokerUrl, topic, tls: { caPem: certificate } });
    const reader = await connectAsync(`mqtt://127.0.0.1:${ports.tcp}`);
    const arrived = new Promise((resolve) =>
      reader.once('message', (_, payload, { retain }) => resolve([payload.toString(), retain])),
    );
    await reader.subscribeAsync(topic);
    expect(await arrived).toEqual(['ü', true]);
    await reader.endAsync();
  });

  it.each([
    ['a rejected login', () => `tcp://127.0.0.1:${ports.closed}`, 'unauthenticated'],
    ['an untrusted certificate', () => `ssl://localhost:${ports.ssl}`, 'unavailable'],
    ['an untrusted certificate of a WebSocket', () => `wss://localhost:${ports.wss}`, 'unavailable'],
    ['an unreachable broker', () => 'tcp://127.0.0.1:1', 'unavailable'],
    ['an invalid URL', () => 'http://x', 'invalid'],
  ])('fails for %s', async (_, brokerUrl, code) => {
    await expect(outboundMqtt().publish({ ...message, brokerUrl: brokerUrl() })).rejects.toMatchObject({
      code,
    });
  });

  it('fails with deadline when the broker does not respond', async () => {
    const silent = createServer();
    await new Promise<void>((listening) => silent.listen(0, '127.0.0.1', listening));
    const brokerUrl = `tcp://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    await expect(outboundMqtt().publish({ ...message, brokerUrl, timeoutMs: 50 })).rejects.toMatchObject({
      code: 'deadline',
    });
    silent.close();
  });

  it('is blocked by the firewall', async () => {
    const firewall = Firewall.of({ blocksPrivateAddresses: true, blockedNetworks: [] });
    const brokerUrl = `tcp://localhost:${ports.tcp}`;
    await expect(outboundMqtt(firewall).publish({ ...message, brokerUrl })).rejects.toMatchObject({
      code: 'permission',
    });
  });
});
