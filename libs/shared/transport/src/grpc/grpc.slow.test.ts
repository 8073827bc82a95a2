/**
 * Goal: a service behaves the same over a real gRPC connection as in the same process, even when the peer
 * misbehaves, is slow, overloaded or unreachable.
 */
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import {
  Client,
  credentials,
  loadPackageDefinition,
  Server,
  ServerCredentials,
  type sendUnaryData,
  type ServiceClientConstructor,
} from '@grpc/grpc-js';
import { service as healthService } from 'grpc-health-check';
import {
  ReceiversMethods,
  emptyNotifyRequest,
  type DescribeResponse,
  type NotifyOutcome,
  type NotifyRequest,
} from '@tocsin/contracts';
import {
  AppError,
  bidi,
  noMeter,
  unary,
  type ErrorCode,
  type LogFacts,
  type Logger,
  type RpcHandler,
  type RpcStream,
} from '@tocsin/kernel';
import { freePort } from '@tocsin/runtime/testing';
import { loadSync } from '@grpc/proto-loader';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { makeCertificate } from '../testing/certificate.ts';
import { grpcSecurity } from '../testing/grpc-security.ts';
import { dialGrpc, type DialGrpcOptions } from './client.ts';
import { serveGrpc, type GrpcServing, type ServeGrpcOptions } from './server.ts';

const logged: { message: string; facts: LogFacts | undefined }[] = [];
const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: (message, facts) => void logged.push({ message, facts }),
  error: (message, facts) => void logged.push({ message, facts }),
  with: () => logger,
};

const ends: (() => Promise<unknown> | void)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end();
  logged.length = 0;
  vi.unstubAllEnvs();
});

const unprotected = { security: await grpcSecurity('receivers'), logger, meter: noMeter };

async function serve(
  handlers: readonly RpcHandler[],
  more: Partial<ServeGrpcOptions> = {},
): Promise<GrpcServing> {
  const serving = await serveGrpc({ ...unprotected, address: '127.0.0.1:0', handlers, ...more });
  ends.push(() => serving.stop(0));
  return serving;
}
function dial(target: string, options?: DialGrpcOptions): ReturnType<typeof dialGrpc> {
  const link = dialGrpc(target, options);
  ends.push(() => link.close());
  return link;
}

const outcomeOf = (request: NotifyRequest): NotifyOutcome => ({
  notificationId: request.notificationId,
  status: 'delivered',
  reason: '',
  error: '',
  retryAfterMs: 0,
  statusCode: 200,
  receiverData: new Map([['threadTs', '1.5']]),
  attempt: request.attempt,
  askedAtMs: 0,
  message: '',
  isStopping: false,
  reached: [],
});
const describeAs = (version: string): RpcHandler =>
  unary(ReceiversMethods.describe, (): DescribeResponse => ({
    integrations: ['webhook'],
    version,
    descriptionsJson: '',
  }));
const echo = bidi(ReceiversMethods.notifyStream, (reply) => ({
  onMessage: (request) => void reply.send(outcomeOf(request)),
  onEnd: () => reply.end(),
}));
const call = { deadlineMs: 5_000 };

/** Collects the messages of a stream until it ends. */
function collect(
  open: (handlers: {
    onMessage: (outcome: NotifyOutcome) => void;
    onEnd: (error?: AppError) => void;
  }) => RpcStream<NotifyRequest>,
): { stream: RpcStream<NotifyRequest>; messages: NotifyOutcome[]; over: Promise<AppError | undefined> } {
  const messages: NotifyOutcome[] = [];
  let settle: (error: AppError | undefined) => void;
  const over = new Promise<AppError | undefined>((settled) => (settle = settled));
  const stream = open({ onMessage: (outcome) => messages.push(outcome), onEnd: (error) => settle(error) });
  return { stream, messages, over };
}

const errorOf = async (promise: Promise<unknown>): Promise<AppError> => {
  const error: unknown = await promise.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(AppError);
  return error as AppError;
};

describe('a unary call', () => {
  it('carries the message, the answer and the trace context', async () => {
    let traceparent = '';
    const { address } = await serve([
      unary(ReceiversMethods.notify, (request, context) => {
        ({ traceparent } = context);
        return outcomeOf(request);
      }),
    ]);
    const request = { ...emptyNotifyRequest, notificationId: 'n-1', attempt: 3 };
    const given = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
    const outcome = await dial(address).call(ReceiversMethods.notify, request, {
      ...call,
      traceparent: given,
    });
    expect(outcome).toEqual(outcomeOf(request));
    expect(traceparent).toBe(given);
  });

  const codes: readonly ErrorCode[] = [
    'invalid',
    'not-found',
    'conflict',
    'limit',
    'precondition',
    'unauthenticated',
    'permission',
    'unavailable',
    'deadline',
    'cancelled',
    'internal',
  ];
  it.each(codes)('returns an error with code %s and its message to the caller', async (code) => {
    const { address } = await serve([
      unary(ReceiversMethods.describe, () => {
        throw new AppError(code, 'the größte of troubles');
      }),
    ]);
    const error = await errorOf(dial(address).call(ReceiversMethods.describe, {}, call));
    expect(error.code).toBe(code);
    expect(error.message).toContain('the größte of troubles');
    expect(error.message).toContain(address);
  });

  it('logs an unexpected error of a handler, but hides its message from the caller', async () => {
    const { address } = await serve([
      unary(ReceiversMethods.describe, () => {
        throw new Error('password is hunter2');
      }),
    ]);
    const error = await errorOf(dial(address).call(ReceiversMethods.describe, {}, call));
    expect(error.code).toBe('internal');
    expect(error.message).not.toContain('hunter2');
    expect(JSON.stringify(logged)).toContain('hunter2');
  });

  it('fails with deadline when the handler never answers', async () => {
    const { address } = await serve([
      unary(ReceiversMethods.describe, () => new Promise<never>(() => undefined)),
    ]);
    expect((await errorOf(dial(address).call(ReceiversMethods.describe, {}, { deadlineMs: 50 }))).code).toBe(
      'deadline',
    );
  });

  it('fails with unavailable while the server is down, and recovers on the same link', async () => {
    const port = await freePort();
    const link = dial(`127.0.0.1:${port}`);
    expect((await errorOf(link.call(ReceiversMethods.describe, {}, call))).code).toBe('unavailable');
    await serve([describeAs('back')], { address: `127.0.0.1:${port}` });
    await expect
      .poll(() => link.call(ReceiversMethods.describe, {}, call).catch(() => undefined), { timeout: 10_000 })
      .toMatchObject({ version: 'back' });
  });

  it('returns invalid for a message that cannot be decoded', async () => {
    const { address } = await serve([unary(ReceiversMethods.notify, outcomeOf)]);
    const raw = new Client(address, credentials.createInsecure());
    ends.push(() => raw.close());
    const answer = await new Promise<{ code?: number; details?: string } | null>((settle) => {
      const bytes = (value: Buffer): Buffer => value;
      raw.makeUnaryRequest(
        ReceiversMethods.notify.path,
        bytes,
        bytes,
        Buffer.from([0x0a, 0x05, 0x41]),
        (error) => settle(error),
      );
    });
    expect(answer?.code).toBe(3);
    expect(answer?.details).toContain('NotifyRequest');
  });

  it('fails with limit when the message is too large', async () => {
    const { address } = await serve([unary(ReceiversMethods.notify, outcomeOf)]);
    const huge = { ...emptyNotifyRequest, groupKey: 'x'.repeat(17 * 1024 * 1024) };
    expect((await errorOf(dial(address).call(ReceiversMethods.notify, huge, call))).code).toBe('limit');
  });

  it('fails at once after the link was closed', async () => {
    const { address } = await serve([describeAs('1')]);
    const link = dial(address);
    link.close();
    expect((await errorOf(link.call(ReceiversMethods.describe, {}, call))).code).toBe('cancelled');
  });
});

describe('a stream', () => {
  it('answers every message in order and ends cleanly', async () => {
    const { address } = await serve([echo]);
    const { stream, messages, over } = collect((handlers) =>
      dial(address).openStream(ReceiversMethods.notifyStream, handlers),
    );
    const ids = Array.from({ length: 500 }, (_, index) => `n-${index}`);
    for (const notificationId of ids) stream.send({ ...emptyNotifyRequest, notificationId });
    stream.end();
    expect(await over).toBeUndefined();
    expect(messages.map((message) => message.notificationId)).toEqual(ids);
  });

  it('applies back-pressure to a fast sender', async () => {
    const { address } = await serve([
      bidi(ReceiversMethods.notifyStream, (reply) => ({
        onMessage: () => undefined,
        onEnd: () => reply.end(),
      })),
    ]);
    const link = dial(address);
    const big = { ...emptyNotifyRequest, groupKey: 'x'.repeat(1024 * 1024) };
    await new Promise<void>((drained) => {
      const stream = link.openStream(ReceiversMethods.notifyStream, {
        onMessage: () => undefined,
        onEnd: () => undefined,
        onDrain: () => drained(),
      });
      let sent = 0;
      while (stream.send(big)) expect(++sent).toBeLessThan(1000);
    });
  });

  it('combines small messages that are sent at the same time into one batch', async () => {
    const batches: number[] = [];
    const { address } = await serve([
      bidi(
        { path: ReceiversMethods.notifyStream.path, kind: 'bidi', ...ReceiversMethods.notifyStream.batched },
        (reply) => ({
          onMessage: (batch) => void batches.push(batch.length),
          onEnd: () => reply.end(),
        }),
      ),
    ]);
    const { stream, over } = collect((handlers) =>
      dial(address).openStream(ReceiversMethods.notifyStream, handlers),
    );
    for (let count = 0; count < 5; count++) stream.send(emptyNotifyRequest);
    // Together they would exceed the limit of one message.
    const large = { ...emptyNotifyRequest, groupKey: 'x'.repeat(7 * 1024 * 1024) };
    for (let count = 0; count < 3; count++) stream.send(large);
    stream.end();
    expect(await over).toBeUndefined();
    expect(batches).toEqual([5, 1, 1, 1]);
  });

  it('refuses a request that is too large, and keeps the stream open for others', async () => {
    const { address } = await serve([echo]);
    const { stream, messages, over } = collect((handlers) =>
      dial(address).openStream(ReceiversMethods.notifyStream, handlers),
    );
    const large = { ...emptyNotifyRequest, groupKey: 'x'.repeat(16 * 1024 * 1024) };
    expect(() => stream.send(large)).toThrow(expect.objectContaining({ code: 'limit' }));
    stream.send({ ...emptyNotifyRequest, notificationId: 'n-1' });
    stream.end();
    expect(await over).toBeUndefined();
    expect(messages).toMatchObject([{ notificationId: 'n-1' }]);
  });

  it('ends with unavailable when the server is down', async () => {
    const port = await freePort();
    const { over } = collect((handlers) =>
      dial(`127.0.0.1:${port}`).openStream(ReceiversMethods.notifyStream, handlers),
    );
    expect((await over)?.code).toBe('unavailable');
  });

  it('ends with an error when the server stops', async () => {
    const serving = await serve([echo]);
    const { stream, messages, over } = collect((handlers) =>
      dial(serving.address).openStream(ReceiversMethods.notifyStream, handlers),
    );
    stream.send({ ...emptyNotifyRequest, notificationId: 'n-1' });
    await expect.poll(() => messages.length).toBe(1);
    await serving.stop(0);
    expect(await over).toBeInstanceOf(AppError);
  });

  it('ends when the server hangs or loses power without closing the connection', async () => {
    const { address } = await serve([echo]);
    const [host = '', port] = address.split(':');
    const sockets: Socket[] = [];
    const wire = createServer((near) => {
      const far = connect(Number(port), host);
      sockets.push(near, far);
      for (const socket of [near, far]) socket.on('error', () => undefined);
      near.pipe(far).pipe(near);
    });
    await new Promise<void>((listening) => wire.listen(0, '127.0.0.1', listening));
    ends.push(() => {
      wire.close();
      for (const socket of sockets) socket.destroy();
    });
    const link = dial(`127.0.0.1:${(wire.address() as AddressInfo).port}`, { ping: 100 });
    const { stream, messages, over } = collect((handlers) =>
      link.openStream(ReceiversMethods.notifyStream, handlers),
    );
    stream.send({ ...emptyNotifyRequest, notificationId: 'n-1' });
    await expect.poll(() => messages.length).toBe(1);
    for (const socket of sockets) socket.unpipe().pause();
    expect((await over)?.code).toBe('unavailable');
  });

  it('ends when the server never answers the attempt to connect', { timeout: 10_000 }, async () => {
    const silent = createServer((socket) => ends.push(() => void socket.destroy()));
    await new Promise<void>((listening) => silent.listen(0, '127.0.0.1', listening));
    ends.push(() => void silent.close());
    const link = dial(`127.0.0.1:${(silent.address() as AddressInfo).port}`, { ping: 100 });
    const { over } = collect((handlers) => link.openStream(ReceiversMethods.notifyStream, handlers));
    expect((await over)?.message).toContain('no connection within 100 ms');
  });

  it('informs the server when the caller cancels, and calls no handler of the caller afterwards', async () => {
    const heard: (AppError | undefined)[] = [];
    let calls = 0;
    const { address } = await serve([
      bidi(ReceiversMethods.notifyStream, (reply) => ({
        onMessage: (request) => void reply.send(outcomeOf(request)),
        onEnd: (error) => void heard.push(error),
      })),
    ]);
    const stream = dial(address).openStream(ReceiversMethods.notifyStream, {
      onMessage: () => stream.cancel(),
      onEnd: () => calls++,
    });
    stream.send(emptyNotifyRequest);
    await expect.poll(() => heard.length).toBe(1);
    expect(heard[0]?.code).toBe('cancelled');
    expect(calls).toBe(0);
  });

  it('ends with the error of a handler that throws, and calls its onEnd once', async () => {
    const heard: (AppError | undefined)[] = [];
    const { address } = await serve([
      bidi(ReceiversMethods.notifyStream, () => ({
        onMessage: () => {
          throw new AppError('precondition', 'not now');
        },
        onEnd: (error) => void heard.push(error),
      })),
    ]);
    const { stream, over } = collect((handlers) =>
      dial(address).openStream(ReceiversMethods.notifyStream, handlers),
    );
    stream.send(emptyNotifyRequest);
    expect((await over)?.code).toBe('precondition');
    expect(heard.map((error) => error?.code)).toEqual(['precondition']);
  });

  it('ends with cancelled when the server cancels it', async () => {
    const { address } = await serve([
      bidi(ReceiversMethods.notifyStream, (reply) => ({
        onMessage: () => reply.cancel(),
        onEnd: () => undefined,
      })),
    ]);
    const { stream, over } = collect((handlers) =>
      dial(address).openStream(ReceiversMethods.notifyStream, handlers),
    );
    stream.send(emptyNotifyRequest);
    expect((await over)?.code).toBe('cancelled');
  });
});

describe.each(['grpc_proxy', 'https_proxy', 'http_proxy'])(
  'with a proxy in %s that refuses all',
  (variable) => {
    /** Returns the targets that the proxy is asked for. */
    async function startProxy(): Promise<readonly string[]> {
      const targets: string[] = [];
      const proxy = createServer((socket) =>
        socket.once('data', (request) => {
          targets.push(request.toString().split(' ')[1] ?? '');
          socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
        }),
      );
      await new Promise<void>((listening) => proxy.listen(0, '127.0.0.1', listening));
      ends.push(() => void proxy.close());
      for (const name of ['grpc_proxy', 'https_proxy', 'no_proxy', 'no_grpc_proxy'])
        vi.stubEnv(name, undefined);
      vi.stubEnv(variable, `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
      return targets;
    }
    // This address reaches the own machine, although it is no loopback address.
    const elsewhere = (address: string): string => address.replace('127.0.0.1', '0.0.0.0');

    it('calls our own services, loopback addresses and those of NO_PROXY directly', async () => {
      const targets = await startProxy();
      const { address } = await serve([describeAs('direct')]);
      const service = { security: unprotected.security, serviceName: 'receivers' } as const;
      const links = [dial(elsewhere(address), { service }), dial(address)];
      vi.stubEnv('NO_PROXY', 'example.org, 0.0.0.0');
      links.push(dial(elsewhere(address)));
      for (const link of links)
        expect(await link.call(ReceiversMethods.describe, {}, call)).toMatchObject({ version: 'direct' });
      expect(targets).toEqual([]);
    });

    it('names the proxy in the error of a call to a service of others', async () => {
      const targets = await startProxy();
      const { message } = await errorOf(dial('pager.invalid:443').call(ReceiversMethods.describe, {}, call));
      expect(message).toMatch(/at pager\.invalid:443: the proxy of grpc_proxy, https_proxy or http_proxy/);
      expect(targets).toContain('pager.invalid:443');
    });
  },
);

describe('a host name with several addresses', () => {
  it('has its calls balanced over all servers that are up', async () => {
    const [one, two] = [await serve([describeAs('one')]), await serve([describeAs('two')])];
    const link = dial(`ipv4:${one.address},${two.address}`);
    const ask = async (): Promise<string> => (await link.call(ReceiversMethods.describe, {}, call)).version;
    await expect.poll(async () => new Set([await ask(), await ask()]).size, { timeout: 5_000 }).toBe(2);
    await one.stop(0);
    await expect
      .poll(async () => [await ask(), await ask(), await ask()], { timeout: 5_000 })
      .toEqual(['two', 'two', 'two']);
  });

  it('is resolved by DNS', async () => {
    const { address } = await serve([describeAs('dns')]);
    const port = address.split(':')[1];
    const answer = await dial(`dns:///localhost:${port}`).call(ReceiversMethods.describe, {}, call);
    expect(answer.version).toBe('dns');
  });
});

describe('mutual TLS with a service of others', () => {
  it('sends the client certificate and verifies the server', async () => {
    const { key, certificate } = makeCertificate('tocsin.test');
    const pair = { private_key: Buffer.from(key), cert_chain: Buffer.from(certificate) };
    const server = new Server();
    const { path } = ReceiversMethods.describe;
    const answer = Buffer.from(
      ReceiversMethods.describe.response.encode({ integrations: [], version: 'tls', descriptionsJson: '' }),
    );
    const raw = (bytes: Buffer): Buffer => bytes;
    server.register(
      path,
      (_: unknown, reply: sendUnaryData<Buffer>) => reply(null, answer),
      raw,
      raw,
      'unary',
    );
    const theirs = ServerCredentials.createSsl(Buffer.from(certificate), [pair], true);
    const port = await new Promise<number>((resolve, reject) =>
      server.bindAsync('127.0.0.1:0', theirs, (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      ),
    );
    ends.push(() => server.forceShutdown());
    const address = `127.0.0.1:${port}`;
    const trusted = dial(address, {
      tls: { caPem: certificate, certificatePem: certificate, keyPem: key, serverName: 'tocsin.test' },
    });
    expect((await trusted.call(ReceiversMethods.describe, {}, call)).version).toBe('tls');
    const stranger = dial(address, { tls: { caPem: certificate, serverName: 'tocsin.test' } });
    expect((await errorOf(stranger.call(ReceiversMethods.describe, {}, call))).code).toBe('unavailable');
    const plain = dial(address);
    expect((await errorOf(plain.call(ReceiversMethods.describe, {}, call))).code).toBe('unavailable');
  });
});

describe('a gRPC server', () => {
  it('reports that its address is already in use', async () => {
    const { address } = await serve([describeAs('1')]);
    const error = await errorOf(serveGrpc({ ...unprotected, address, handlers: [] }));
    expect(error.message).toBe(
      `${address} is already in use: stop the program that listens there, or choose another port`,
    );
  });

  it('rejects an invalid listen address', async () => {
    const error = await errorOf(serveGrpc({ ...unprotected, address: 'localhost', handlers: [] }));
    expect(error.code).toBe('invalid');
    expect(error.message).toContain('invalid listen address "localhost"');
  });

  it('listens on all addresses when the host is empty', async () => {
    const security = await grpcSecurity('receivers', { isInsecure: true });
    const { address } = await serve([describeAs('all')], { address: ':0', security });
    expect(address).toMatch(/^:\d+$/);
    expect((await dial(`127.0.0.1${address}`).call(ReceiversMethods.describe, {}, call)).version).toBe('all');
  });

  it('answers health checks for itself and each service', async () => {
    const { address } = await serve([describeAs('1')]);
    expect(await healthOf(address, '')).toBe('SERVING');
    expect(await healthOf(address, 'tocsin.receivers.v1.ReceiversService')).toBe('SERVING');
    await expect(healthOf(address, 'nobody')).rejects.toThrow(/NOT_FOUND/);
  });

  it('lists its services by reflection, with their messages', async () => {
    const { address } = await serve([describeAs('1')]);
    const answers = await reflect(address, [
      { listServices: '*' },
      { fileContainingSymbol: 'tocsin.receivers.v1.NotifyRequest' },
    ]);
    expect(JSON.stringify(answers[0])).toContain('tocsin.receivers.v1.ReceiversService');
    expect(JSON.stringify(answers[0])).not.toContain('AlertmanagerService');
    expect(answers[1]).toHaveProperty('fileDescriptorResponse');
  });

  it('waits for running calls when it stops, and ends streams after the grace period', async () => {
    const serving = await serve([
      unary(ReceiversMethods.describe, async () => {
        await new Promise((later) => setTimeout(later, 100));
        return { integrations: [], version: 'late', descriptionsJson: '' };
      }),
      echo,
    ]);
    const link = dial(serving.address);
    const { stream, messages, over } = collect((handlers) =>
      link.openStream(ReceiversMethods.notifyStream, handlers),
    );
    stream.send(emptyNotifyRequest);
    await expect.poll(() => messages.length).toBe(1);
    const answer = link.call(ReceiversMethods.describe, {}, call);
    await new Promise((later) => setTimeout(later, 30));
    const [, { version }, error] = await Promise.all([serving.stop(300), answer, over]);
    expect(version).toBe('late');
    expect(error).toBeInstanceOf(AppError);
  });
});

function healthOf(address: string, name: string): Promise<unknown> {
  const Health = loadPackageDefinition({ 'grpc.health.v1.Health': healthService }) as unknown as {
    grpc: { health: { v1: { Health: ServiceClientConstructor } } };
  };
  const client = new Health.grpc.health.v1.Health(address, credentials.createInsecure());
  ends.push(() => client.close());
  const check = client['check'] as unknown as (
    request: object,
    answer: (error: Error | null, response?: { status: unknown }) => void,
  ) => void;
  return new Promise((settle, fail) => {
    check.call(client, { service: name }, (error, response) =>
      error === null ? settle(response?.status) : fail(error),
    );
  });
}

async function reflect(address: string, requests: readonly object[]): Promise<unknown[]> {
  const path = join(
    import.meta.dirname,
    '../../../../../node_modules/@grpc/reflection/build/proto/grpc/reflection/v1/reflection.proto',
  );
  const loaded = loadPackageDefinition(loadSync(path, { oneofs: true, longs: String })) as unknown as {
    grpc: { reflection: { v1: { ServerReflection: ServiceClientConstructor } } };
  };
  const client = new loaded.grpc.reflection.v1.ServerReflection(address, credentials.createInsecure());
  ends.push(() => client.close());
  const open = client['ServerReflectionInfo'] as unknown as () => NodeJS.EventEmitter & {
    write(request: object): void;
    end(): void;
  };
  const stream = open.call(client);
  const answers: unknown[] = [];
  for (const request of requests) stream.write(request);
  stream.end();
  await new Promise((ended, fail) => {
    stream.on('data', (answer) => answers.push(answer));
    stream.on('end', ended);
    stream.on('error', fail);
  });
  return answers;
}
