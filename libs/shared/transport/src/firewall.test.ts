import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Firewall } from './firewall.ts';
import { outboundHttp } from './http/out.ts';
import { outboundMqtt } from './mqtt/mqtt-out.ts';
import { outboundMail } from './smtp/smtp-out.ts';

const hits: string[] = [];
let server: Server;
let port = 0;
beforeAll(async () => {
  server = createServer((request, response) => {
    hits.push(request.url ?? '');
    response.end();
  });
  await new Promise<void>((listening) => server.listen(0, 'localhost', listening));
  port = (server.address() as AddressInfo).port;
});
afterAll(async () => {
  server.closeAllConnections();
  await new Promise((closed) => server.close(closed));
});

const get = { method: 'GET', headers: {}, timeoutMs: 5_000, maxBytes: 1_000 };
const firewall = Firewall.of({ blocksPrivateAddresses: true, blockedNetworks: [] });

describe('a firewall', () => {
  it.each<[url: string, proxy?: string]>([
    ['http://localhost:PORT/'],
    ['http://127.0.0.1:PORT/'],
    ['http://2130706433:PORT/'],
    ['http://[::ffff:127.0.0.1]:PORT/'],
    ['http://[::1]:PORT/'],
    ['http://169.254.169.254/latest/meta-data'],
    ['http://example.invalid/', 'http://localhost:PORT'],
    ['https://example.invalid/', 'http://127.0.0.1:PORT'],
    ['https://example.invalid/', 'http://localhost:PORT'],
    ['http://example.invalid/', 'socks5://localhost:PORT'],
  ])('blocks requests to private addresses: %s %s', async (url, proxy) => {
    const here = (text: string): string => text.replace('PORT', String(port));
    const out = outboundHttp({ firewall });
    const sending = out.send({
      ...get,
      url: here(url),
      ...(proxy === undefined ? {} : { connection: { proxyUrl: here(proxy) } }),
    });
    await expect(sending).rejects.toMatchObject({ code: 'permission', isRetryable: false });
    expect(hits).toEqual([]);
    await out.close();
  });

  it.each([
    ['NAT64', '64:ff9b::a9fe:a9fe', '64:ff9b::808:808'],
    ['local NAT64', '64:ff9b:1::10.0.0.1', '64:ff9b:1::8.8.8.8'],
    ['local NAT64 with 64 bits', '64:ff9b:1:0:a:0:100:0', '64:ff9b:1:0:8:808:800:0'],
    ['6to4', '2002:7f00:1::1', '2002:808:808::1'],
    ['Teredo client', '2001:0:808:808:0:0:f5ff:fffe', '2001:0:808:808:0:0:f7f7:f7f7'],
    ['Teredo server', '2001:0:c0a8:1:0:0:f7f7:f7f7', '2001:4860:c0a8:1::8888'],
    ['mapped', '::ffff:a00:1', '::ffff:808:808'],
    ['translated', '::ffff:0:a00:1', '::ffff:0:808:808'],
    ['compatible', '::127.0.0.1', '::8.8.8.8'],
    ['ISATAP', '2001:4860::5efe:a00:1', '2001:4860::200:5efe:808:808'],
  ])('judges an IPv6 address by the IPv4 address in it: %s', (_, hidden, open) => {
    expect(() => firewall?.check(`[${hidden}]`)).toThrow('blocked');
    expect(() => firewall?.check(`[${open}]`)).not.toThrow();
  });

  it('lets tenants reach the networks that are meant for them, unless they are blocked for all', async () => {
    const options = {
      blocksPrivateAddresses: false,
      blockedNetworks: ['10.8.1.0/24'],
      tenantNetworks: ['10.8.0.0/16'],
    };
    const hosts = ['10.8.0.1', '8.8.8.8', '10.8.1.1', '10.9.0.1', 'localhost', '[::1]', '0x7f.1'];
    expect(await Promise.all(hosts.map(Firewall.forTenants(options).isBlocked))).toEqual(
      hosts.map((_, index) => index > 1),
    );
    expect(
      await Firewall.forTenants({ ...options, blocksPrivateAddresses: true }).isBlocked('10.8.0.1'),
    ).toBe(true);
  });

  it('does not let the path in the URL of an MQTT broker lead to a Unix socket', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'tocsin-'));
    let connections = 0;
    const socket = createServer().on('connection', (each) => {
      connections++;
      each.destroy();
    });
    await new Promise<void>((listening) => socket.listen(join(folder, 's'), listening));
    const message = {
      topic: 'a',
      payload: 'b',
      clientId: 'c',
      qos: 0,
      retain: false,
      timeoutMs: 5_000,
    } as const;
    const brokerUrl = `tcp://127.0.0.1:1${join(folder, 's')}`;
    await expect(outboundMqtt().publish({ ...message, brokerUrl })).rejects.toThrow('MQTT');
    socket.close();
    rmSync(folder, { recursive: true });
    expect(connections).toBe(0);
  });

  it('blocks mail servers, too', async () => {
    const mail = { from: 'a@x.test', to: ['b@x.test'], message: 'x', timeoutMs: 5_000 };
    const to = { host: 'localhost', port, hello: 'x', encryption: 'none' } as const;
    await expect(outboundMail(firewall).send({ ...mail, server: to })).rejects.toMatchObject({
      code: 'permission',
    });
  });

  it('blocks the configured networks and rejects invalid ones', async () => {
    const blocking = (network: string): Firewall | undefined =>
      Firewall.of({ blocksPrivateAddresses: false, blockedNetworks: [network] });
    const other = outboundHttp({ firewall: blocking('192.0.2.0/24') });
    const url = `http://localhost:${port}/open`;
    await other.send({ ...get, url });
    expect(hits).toEqual(['/open']);
    await other.close();
    expect(() => blocking('192.0.2.0/24')?.check('192.0.2.7')).toThrow('blocked');
    expect(() => blocking('10.0.0.0')).toThrow(
      'block-cidr-networks: expected a network like 10.0.0.0/8, found "10.0.0.0"',
    );
    expect(Firewall.of({ blocksPrivateAddresses: false, blockedNetworks: [] })).toBeUndefined();
  });
});
