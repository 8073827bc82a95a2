import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { freePort } from '@tocsin/runtime/testing';
import { aRow } from './testing/state-store.contract.ts';
import { logger, closeStores, openStore, failureOf } from './testing/postgres-stores.ts';

afterEach(closeStores);

describe('postgresStateStore without a server', () => {
  it('names the address of an unreachable server, but never the password', async () => {
    const url = `postgres://user:secret-word@127.0.0.1:${await freePort()}/tocsin`;
    const failure = await failureOf(openStore(url).merge('nflog', [aRow('a')]));
    expect(failure.code).toBe('unavailable');
    expect(failure.message).toContain('127.0.0.1');
    expect(JSON.stringify([failure.message, failure.facts, logger.lines])).not.toContain('secret-word');
  });

  it('survives a server that closes connections right after they were opened', async () => {
    const message = (type: string, ...parts: readonly (Buffer | string)[]): Buffer => {
      const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
      const length = Buffer.alloc(4);
      length.writeUInt32BE(body.length + 4);
      return Buffer.concat([Buffer.from(type), length, body]);
    };
    const answer = Buffer.concat([
      message('R', Buffer.alloc(4)),
      message('Z', 'I'),
      message('E', 'SFATAL\0C57P01\0Mterminating connection due to administrator command\0\0'),
    ]);
    const server = createServer((socket) => {
      socket.on('error', () => undefined).once('data', () => socket.end(answer));
    });
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    const { port } = server.address() as AddressInfo;
    const failure = await failureOf(
      openStore(`postgres://a:b@127.0.0.1:${port}/c`).merge('nflog', [aRow('a')]),
    );
    expect(failure.code).toBe('unavailable');
    server.close();
  });

  it.each(['not a url', 'mysql://user:secret-word@host/db'])('rejects the invalid URL %s at once', (url) => {
    expect(() => openStore(url)).toThrow(/database URL/);
    expect(() => openStore(url)).not.toThrow(/secret-word/);
  });
});
