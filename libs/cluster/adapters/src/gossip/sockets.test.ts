import { randomUUID } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { encodeTlsFrame, outsider, parseHostPort, TlsFrameReader, WorkerMeter } from '@tocsin/cluster-core';
import { AppError, type ByteStream, type Logger, type Timers } from '@tocsin/kernel';
import { freePort } from '@tocsin/runtime/testing';
import type { FreshFiles } from '@tocsin/transport';
import { makeCertificate } from '@tocsin/transport/testing';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { sharedClock } from './stamps.ts';
import { bindFramedSockets } from './framed-sockets.ts';
import { bindAll, closeSockets } from './several-sockets.ts';
import { bindGossipSockets, type GossipSockets } from './sockets.ts';
import { openGossipTls, type GossipTls } from './tls-config.ts';

const none = (): void => undefined;

const ends: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end();
});

async function bound(address = '127.0.0.1:0'): Promise<GossipSockets> {
  const sockets = await bindGossipSockets(address);
  ends.push(() => Promise.all([sockets.packets.close(), sockets.streams.close()]));
  return sockets;
}
/** Listens on all addresses, but others use its loopback address. */
async function bindToAny(): Promise<GossipSockets> {
  const { packets, streams, local } = await bound('0.0.0.0:0');
  return {
    packets: { ...packets, local: local.replace('0.0.0.0', '127.0.0.1') },
    streams,
    local: local.replace('0.0.0.0', '127.0.0.1'),
  };
}
const errorOf = async (promise: Promise<unknown>): Promise<AppError> => {
  const thrown: unknown = await promise.then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(thrown).toBeInstanceOf(AppError);
  return thrown as AppError;
};

/** Collects the text of a stream until it ends. */
function listenTo(stream: ByteStream): { text: () => string; over: Promise<Error | undefined> } {
  let text = '';
  const over = new Promise<Error | undefined>((settle) => {
    stream.on({
      onBytes: (bytes) => (text += Buffer.from(bytes).toString()),
      onEnd: (error) => settle(error),
    });
  });
  return { text: () => text, over };
}

describe('opening gossip sockets', () => {
  it('uses the same port for packets and streams, even if the port is chosen automatically', async () => {
    const { local, packets, streams } = await bound();
    expect(local).toMatch(/^127\.0\.0\.1:[1-9]\d*$/);
    expect([packets.local, streams.local]).toEqual([local, local]);
  });

  it('works on IPv6', async () => {
    const { local } = await bound('[::1]:0');
    expect(local).toMatch(/^\[::1\]:\d+$/);
  });

  it('fails with advice when the TCP or UDP port is in use, and releases the other one', async () => {
    const [tcpPort, udpPort] = [await freePort(), await freePort()];
    const server = createServer();
    await new Promise<void>((listening) => server.listen(tcpPort, '127.0.0.1', listening));
    ends.push(() => new Promise((closed) => server.close(closed)));
    const tcp = `127.0.0.1:${tcpPort}`;
    const advice =
      'is already in use; stop the program that listens there, or choose another --cluster.listen-address';
    expect((await errorOf(bindGossipSockets(tcp))).message).toBe(
      `cluster listen address ${tcp} (TCP): ${advice}`,
    );

    const socket = createSocket('udp4');
    await new Promise<void>((listening) => socket.bind(udpPort, '127.0.0.1', listening));
    const udp = `127.0.0.1:${udpPort}`;
    expect((await errorOf(bindGossipSockets(udp))).message).toBe(
      `cluster listen address ${udp} (UDP): ${advice}`,
    );
    await new Promise<void>((closed) => socket.close(closed));
    expect((await bound(udp)).local).toBe(udp);
  });
});

const quiet = { debug: none, info: none, warn: none, error: none, with: () => quiet } as unknown as Logger;

async function framed(tls: FreshFiles<GossipTls> | undefined): Promise<GossipSockets> {
  const sockets = await bindFramedSockets({
    address: '127.0.0.1:0',
    tls,
    meter: new WorkerMeter(),
    logger: quiet,
  });
  ends.push(() => Promise.all([sockets.packets.close(), sockets.streams.close()]));
  return sockets;
}

const { certificate, key } = makeCertificate('member', '127.0.0.1');
const pair = { cert: certificate, key };
const mutual = {
  tls_server_config: { ...pair, client_ca: certificate, client_auth_type: 'RequireAndVerifyClientCert' },
  tls_client_config: { ...pair, ca: certificate },
};
const folder = mkdtempSync(join(tmpdir(), 'tocsin-sockets-'));
afterAll(() => rmSync(folder, { recursive: true }));

function tlsOf(config: unknown, peers: readonly string[] = []): Promise<FreshFiles<GossipTls>> {
  const path = join(folder, `${randomUUID()}.yml`);
  writeFileSync(path, JSON.stringify(config));
  return openGossipTls({ path, peers, logger: quiet });
}

describe.each([
  ['UDP and TCP', (): Promise<GossipSockets> => bound()],
  ['UDP and TCP, bound to any address', (): Promise<GossipSockets> => bindToAny()],
  ['TCP alone', (): Promise<GossipSockets> => framed(undefined)],
  ['mutual TLS', async (): Promise<GossipSockets> => framed(await tlsOf(mutual))],
])('over %s', (_, open) => {
  describe('gossip packets', () => {
    it('arrive with the address of their sender', async () => {
      const [a, b] = [await open(), await open()];
      const got = new Promise((settle) =>
        b.packets.onPacket((packet, from) => settle([Buffer.from(packet).toString(), from])),
      );
      a.packets.send(b.local, Buffer.from('ping'));
      expect(await got).toEqual(['ping', a.local]);
    });

    it('are lost without an error when the receiver or the sender is closed', async () => {
      const [a, b] = [await open(), await open()];
      await b.packets.close();
      a.packets.send(b.local, Buffer.from('x'));
      await a.packets.close();
      a.packets.send(b.local, Buffer.from('x'));
    });
  });

  describe('gossip streams', () => {
    it('transfer data in both directions and end on both sides', async () => {
      const [a, b] = [await open(), await open()];
      b.streams.onStream((stream) => {
        stream.on({
          onBytes: (bytes) => {
            stream.write(Buffer.from(`you said ${Buffer.from(bytes).toString()}`));
            stream.end();
          },
          onEnd: () => undefined,
        });
      });
      const stream = await a.streams.dial(b.local, 1_000);
      expect(stream.remote).toBe(b.local);
      const heard = listenTo(stream);
      stream.write(Buffer.from('hi'));
      expect(await heard.over).toBeUndefined();
      expect(heard.text()).toBe('you said hi');
    });

    it('keep data that arrives before there is a listener', async () => {
      const [a, b] = [await open(), await open()];
      b.streams.onStream((stream) => {
        stream.write(Buffer.from('early'));
        stream.end();
      });
      const stream = await a.streams.dial(b.local, 1_000);
      await new Promise((later) => setTimeout(later, 50));
      const heard = listenTo(stream);
      await heard.over;
      expect(heard.text()).toBe('early');
    });

    it('fail at once with the fact `refused` when the peer is down', async () => {
      const [a, b] = [await open(), await open()];
      await b.streams.close();
      const error = await errorOf(a.streams.dial(b.local, 10_000));
      expect([error.code, error.facts['refused']]).toEqual(['unavailable', true]);
    });

    it('end when the other side closes its sockets', async () => {
      const [a, b] = [await open(), await open()];
      const stream = await a.streams.dial(b.local, 1_000);
      const { over } = listenTo(stream);
      await b.streams.close();
      await over;
    });
  });
});

describe('gossip over TLS', () => {
  it('rejects members without a certificate', async () => {
    const member = await framed(await tlsOf(mutual));
    const { ca } = mutual.tls_client_config;
    const other = await framed(await tlsOf({ ...mutual, tls_client_config: { ca } }));
    const accepted: ByteStream[] = [];
    member.streams.onStream((stream) => accepted.push(stream));
    // With TLS 1.3, the client only notices the rejection after its own part of the handshake.
    const { over } = await other.streams
      .dial(member.local, 1_000)
      .then(listenTo, () => ({ over: undefined }));
    await over;
    expect(accepted).toEqual([]);
  });

  it('rejects a member whose certificate is for another address', async () => {
    const stranger = makeCertificate('stranger', '127.0.0.9');
    const wrong = { cert: stranger.certificate, key: stranger.key };
    const config = { ...mutual, tls_server_config: wrong };
    const [a, b] = [await framed(await tlsOf(mutual)), await framed(await tlsOf(config))];
    expect((await errorOf(a.streams.dial(b.local, 1_000))).message).toContain(`${b.local}: TLS: `);
  });

  it.each([
    [{}, 'tls_server_config is missing'],
    [{ tls_server_config: pair }, 'tls_client_config is missing'],
    [{ ...mutual, tls_client_config: { cert: certificate } }, 'needs key_file or key, too'],
    [{ ...mutual, tls_client_config: { ca: 'x' } }, 'tls_client_config.ca: not a certificate in PEM format'],
    [{ ...mutual, tls_client_config: { cafile: 'x' } }, 'cafile'],
  ])('does not start with an incomplete configuration: %#', async (config, why) => {
    const { message } = await errorOf(tlsOf(config));
    expect(message).toMatch(/^--cluster\.tls-config: \S+\.yml: /);
    expect(message).toContain(why);
  });
});

describe('gossip frames', () => {
  it('are read correctly if they arrive in pieces, and may be followed by a stream', async () => {
    const member = await framed(undefined);
    const packets: string[] = [];
    member.packets.onPacket((packet) => packets.push(Buffer.from(packet).toString()));
    const streamed = new Promise<string>((settle) =>
      member.streams.onStream((stream) => {
        const heard = listenTo(stream);
        void heard.over.then(() => settle(heard.text()));
      }),
    );
    const frame = (text: string): Uint8Array =>
      encodeTlsFrame({ kind: 'packet', from: '127.0.0.1:9', bytes: Buffer.from(text) });
    const stream = encodeTlsFrame({ kind: 'stream', from: '', bytes: new Uint8Array(0) });
    const bytes = Buffer.concat([frame('one'), frame('two'), frame('three'), stream, Buffer.from('and on')]);
    const socket = connect(parseHostPort(member.local, 'address'));
    for (const part of [bytes.subarray(0, 3), bytes.subarray(3, 50), bytes.subarray(50)]) {
      socket.write(part);
      await new Promise((later) => setTimeout(later, 20));
    }
    socket.end();
    expect(await streamed).toBe('and on');
    expect(packets).toEqual(['one', 'two', 'three']);
  });

  it('are sent in TLS records of their own, because Alertmanager discards the rest of a record', async () => {
    const member = await framed(await tlsOf(mutual));
    const records: string[] = [];
    const all = new Promise<void>((settle) => {
      // There is one event for each record.
      const server = createTlsServer(pair, (socket) =>
        socket.on('data', (record: Buffer) => {
          const reader = new TlsFrameReader();
          reader.push(record);
          records.push(Buffer.from(reader.next()?.bytes ?? []).toString());
          expect(reader.rest()).toHaveLength(0);
          if (records.length === 50) settle();
        }),
      ).listen(0, '127.0.0.1', () => {
        const { port } = server.address() as AddressInfo;
        for (let count = 0; count < 50; count++)
          member.packets.send(`127.0.0.1:${port}`, Buffer.from(String(count)));
      });
      ends.push(() => Promise.resolve(server.close()));
    });
    await all;
    expect(records).toEqual(Array.from({ length: 50 }, (_, index) => String(index)));
  });

  it('close the connection if they are invalid', async () => {
    const member = await framed(undefined);
    const socket = connect(parseHostPort(member.local, 'address'));
    socket.on('error', none);
    const closed = new Promise((settle) => socket.once('close', settle));
    socket.write(Buffer.alloc(100, 0xff));
    await closed;
  });
});

it('tells whether the examined peer or the examining side does not use TLS', async () => {
  const [plain, secure] = [await bound(), await framed(await tlsOf(mutual))];
  const timers: Timers = {
    after: (ms, run) => {
      const timer = setTimeout(run, ms);
      return () => clearTimeout(timer);
    },
  };
  const look = async (from: GossipSockets, to: string): Promise<unknown> => {
    const examine = outsider({ ...from, clock: sharedClock, timers, resolver: { resolve: none as never } });
    return (await examine([to], [], '')).probes;
  };
  const [fromPlain, fromSecure] = await Promise.all([look(plain, secure.local), look(secure, plain.local)]);
  expect(fromPlain).toEqual([{ address: secure.local, tcp: 'tls' }]);
  expect(fromSecure).toEqual([{ address: plain.local, tcp: 'no-tls' }]);
});

describe('several listen addresses', () => {
  it('accept connections and answer packets, each in its own address family', async () => {
    const both = await bindAll(['127.0.0.1:0', '[::1]:0'], bindGossipSockets);
    ends.push(() => closeSockets(both));
    both.packets.onPacket((packet, from) => both.packets.send(from, packet));
    for (const address of both.bound) {
      const peer = await bound(address.replace(/\d+$/, '0'));
      const answered = new Promise((resolve) => peer.packets.onPacket((_, from) => resolve(from)));
      peer.packets.send(address, Uint8Array.of(1));
      expect(await answered).toBe(address);
      const accepted = new Promise((resolve) => both.streams.onStream(resolve));
      await peer.streams.dial(address, 10_000);
      await accepted;
    }
  });

  it('may be the wildcards of IPv4 and IPv6 with the same port', async () => {
    const port = await freePort();
    const both = await bindAll([`0.0.0.0:${port}`, `[::]:${port}`], bindGossipSockets);
    ends.push(() => closeSockets(both));
    expect(both.bound).toEqual([`0.0.0.0:${port}`]);
  });

  it('are all released if one is in use', async () => {
    const [free, taken] = [`127.0.0.1:${await freePort()}`, (await bound()).local];
    await expect(bindAll([free, taken], bindGossipSockets)).rejects.toThrow(
      `${taken} (TCP): is already in use`,
    );
    expect((await bound(free)).local).toBe(free);
  });
});

describe('a member whose certificate has a name but no address', () => {
  const named = makeCertificate('am.example');
  const dialWith = async (peers: readonly string[], client: object = {}): Promise<ByteStream> => {
    const config = {
      tls_server_config: { cert: named.certificate, key: named.key },
      tls_client_config: { ca: named.certificate, ...client },
    };
    const tls = await tlsOf(config, peers);
    return (await framed(tls)).streams.dial((await framed(tls)).local, 10_000);
  };

  it.each(['am.example:9094', 'am.example.:9094', '_cluster._tcp.am.example'])(
    'is accepted with the peer %s',
    async (peer) => {
      await expect(dialWith(['other.example:9094', peer])).resolves.toBeDefined();
    },
  );

  it('is refused if no peer has that name, or if server_name demands another one', async () => {
    await expect(dialWith(['other.example:9094', 'example:9094'])).rejects.toThrow('does not match');
    await expect(dialWith(['am.example:9094'], { server_name: 'other' })).rejects.toThrow('does not match');
  });

  it('is refused if another authority has issued the certificate', async () => {
    await expect(dialWith(['am.example:9094'], { ca: certificate })).rejects.toThrow('self-signed');
  });
});
