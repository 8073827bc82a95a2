/**
 * Goal: no caller can take what others need, with and without a login.
 * Method: raw sockets connect to a real server. Callers without a login differ by their loopback address.
 */
import { connect, type Socket } from 'node:net';
import { BODY_BYTES, type HttpHandler, type HttpResponse, type RouteFinder } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { hashOfToken } from '../access/tokens.ts';
import { startSecuredServer } from '../testing/secured-server.ts';
import { BODIES_AT_ONCE, EVENT_STREAMS_MAX } from './capacity.ts';
import { serveHttp, type HttpServing, type ServeHttpOptions } from './server.ts';

const SOON = { timeout: 20_000 };
const [GREEDY, OTHER] = ['127.0.0.1', '127.0.0.2'];
const OK: HttpResponse = { status: 200, headers: {}, body: 'ok' };
const ENDLESS: AsyncIterable<string> = {
  [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }),
};

const routeOf: RouteFinder = ({ path }) => {
  if (path === '/alerts') return { right: 'send', bodyBytesMax: Infinity };
  return path === '/rules' ? { right: 'edit', bodyBytesMax: BODY_BYTES.form } : undefined;
};

interface Client {
  readonly socket: Socket;
  /** Resolves with the status of the first answer, or with 0 if the connection is closed without one. */
  readonly status: Promise<number>;
}

function send(address: string, text: string, localAddress = GREEDY): Client {
  const socket = connect({ port: Number(address.split(':')[1]), host: GREEDY, localAddress });
  onTestFinished(() => void socket.destroy());
  socket.on('error', () => undefined).write(text);
  const status = new Promise<number>((answered) => {
    socket.once('data', (head: Buffer) => {
      socket.pause();
      answered(Number(head.toString('latin1', 9, 12)));
    });
    socket.once('close', () => answered(0));
  });
  return { socket, status };
}

const head = (line: string, length = 0, more = ''): string =>
  `${line} HTTP/1.1\r\nHost: x\r\n${more}Content-Length: ${length}\r\n\r\n`;
const post = (path: string, length: number, sent = length): string =>
  head(`POST ${path}`, length) + 'x'.repeat(sent);
const many = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

async function serve(
  handler: HttpHandler = () => OK,
  more: Partial<ServeHttpOptions> = {},
): Promise<HttpServing & { send: (text: string, from?: string) => Client }> {
  const options = { addresses: [`${GREEDY}:0`], maxBodyBytes: 2 * BODY_BYTES.form, getConcurrency: 2 };
  const serving = await serveHttp({ ...options, handler, routeOf, logger: captureLogger(), ...more });
  onTestFinished(() => serving.stop(0));
  return { ...serving, send: (text, from) => send(serving.addresses.join(), text, from) };
}

describe('request bodies', () => {
  it('may be as large as their route says, and small without a route', async () => {
    const server = await serve();
    const limits = { '/alerts': 2 * BODY_BYTES.form, '/rules': BODY_BYTES.form, '/other': BODY_BYTES.small };
    for (const [path, limit] of Object.entries(limits)) {
      expect(await server.send(post(path, limit)).status, path).toBe(200);
      expect(await server.send(post(path, limit + 1, 0)).status, path).toBe(413);
    }
  });

  it('are not waited for when the caller lacks the right', async () => {
    const server = await startSecuredServer({
      security: 'tokens: [{name: bot, hash_file: hash, role: sender}]',
      hash: hashOfToken('secret'),
    });
    onTestFinished(() => server.stop());
    expect(await send(server.address, head('GET /', 1)).status).toBe(401);
    expect(await send(server.address, head('POST /', 1e6, 'Authorization: Bearer secret\r\n')).status).toBe(
      403,
    );
  });

  it.for(['/rules', '/alerts'])(
    'that never end at %s do not keep out alerts from the same address',
    async (path) => {
      const server = await serve(undefined, { maxBodyBytes: 1000 });
      const unfinished = many(BODIES_AT_ONCE + 1, () => server.send(post(path, 1000, 999)).status);
      expect(await Promise.race(unfinished)).toBe(503);
      expect(await server.send(post('/alerts', 1000)).status).toBe(200);
    },
  );

  it('count until their handler has finished, and only against their own sender', async () => {
    const waiting: (() => void)[] = [];
    const later: HttpHandler = () => new Promise((answer) => waiting.push(() => answer(OK)));
    const server = await serve(later, { maxBodyBytes: 1000 });
    const answers = many(BODIES_AT_ONCE, () => server.send(post('/rules', 1000)).status);
    await expect.poll(() => waiting.length, SOON).toBe(BODIES_AT_ONCE);
    expect(await server.send(post('/rules', 1000)).status).toBe(503);
    answers.push(server.send(post('/rules', 1000), OTHER).status);
    await expect.poll(() => waiting.length, SOON).toBe(BODIES_AT_ONCE + 1);
    for (const answer of waiting) answer();
    expect(new Set(await Promise.all(answers))).toEqual(new Set([200]));
  });
});

describe('reads', () => {
  const slowly: HttpHandler = ({ path }) => (path === '/slow' ? { ...OK, body: ENDLESS } : OK);

  it('do not count as running while their body is missing', async () => {
    const server = await serve();
    const waiting = many(8, () => server.send(head('GET /', 1, 'Expect: 100-continue\r\n')).status);
    await Promise.all(waiting);
    expect(await server.send(head('GET /')).status).toBe(200);
  });

  it('of one caller do not keep out another caller, /metrics or health checks', async () => {
    const server = await serve(slowly);
    many(2, () => server.send(head('GET /slow')));
    await expect.poll(server.getsInFlight, SOON).toBe(2);
    for (const line of ['GET /', 'HEAD /']) expect(await server.send(head(line)).status).toBe(503);
    expect(await server.send(head('GET /'), OTHER).status).toBe(200);
    for (const path of ['/metrics', '/-/ready'])
      expect(await server.send(head(`GET ${path}`)).status).toBe(200);
  });

  it('give way to the same address when their answer has been sent for 10 seconds', async () => {
    const server = await serve(() => ({ ...OK, body: Buffer.alloc(32_000_000) }));
    await Promise.all(many(2, () => server.send(head('GET /')).status));
    expect(await server.send(head('GET /')).status).toBe(503);
    const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 10_001);
    onTestFinished(() => now.mockRestore());
    expect(await server.send(head('GET /')).status).toBe(200);
  });

  it('are all released when a client disconnects with pipelined requests', async () => {
    const server = await serve(slowly);
    const { socket } = server.send(head('GET /slow').repeat(8));
    await expect.poll(server.getsInFlight, SOON).toBeGreaterThan(0);
    socket.destroy();
    await expect.poll(server.getsInFlight, SOON).toBe(0);
  });

  it('are cut off when the unread answers of their caller take too much memory', async () => {
    const body = Buffer.alloc(300 * 1024 * 1024);
    const server = await serve(() => ({ ...OK, body }), { getConcurrency: 0 });
    for (let count = 0; count < 5; count++) expect(await server.send(head('GET /')).status).toBe(200);
    await expect.poll(server.getsInFlight, SOON).toBe(2);
  });
});

it('ends an event stream of the caller who has all of them when another one needs one', async () => {
  const server = await serve(() => ({
    status: 200,
    headers: { 'Content-Type': 'text/event-stream' },
    body: ENDLESS,
  }));
  for (let count = 0; count < EVENT_STREAMS_MAX; count++) await server.send(head('GET /')).status;
  expect(await server.send(head('GET /')).status).toBe(503);
  expect(await server.send(head('GET /'), OTHER).status).toBe(200);
});
