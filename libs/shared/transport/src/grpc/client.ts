/**
 * @module transport/grpc/client
 *
 * A connection to a gRPC service. It reconnects with bounded back-off and balances calls over all addresses
 * of the host name. Calls to an unreachable peer fail at once with `unavailable`, and the caller decides
 * whether to retry.
 */
import {
  Client,
  Metadata,
  credentials as grpcCredentials,
  status as Status,
  type ChannelCredentials,
  type ClientDuplexStream,
  type ServiceError,
  type StatusObject,
} from '@grpc/grpc-js';
import type { ServiceName } from '@tocsin/contracts';
import {
  AppError,
  messageOf,
  type CallOptions,
  type HttpTls,
  type MessageCodec,
  type RpcLink,
  type RpcMethod,
  type RpcStream,
  type StreamHandlers,
} from '@tocsin/kernel';
import { fromGrpcFailure } from '../errors.ts';
import { BatchingStream, forEachMessage, passThroughCodec } from './batches.ts';
import { isLoopbackHost } from '../listen-address.ts';
import { secureCredentials } from './credentials.ts';
import { GRPC_MESSAGE_BYTES_MAX, Undecodable, deserialize, serialize } from './definitions.ts';
import { MutualTlsCredentials } from './mutual-tls.ts';
import { setProxyExceptions } from './proxy-exceptions.ts';
import type { GrpcSecurity } from './security.ts';

/**
 * A peer that hangs or lost power does not close its connections. Pings detect that within twice this time.
 */
const PING_MS = 5_000;
const RECONNECT_MS_FIRST = 200;
const RECONNECT_MS_MAX = 5_000;
/** The minimum time between two DNS lookups. */
const RESOLVE_MS_MIN = 5_000;
const FLOW_CONTROL_WINDOW_BYTES = 1024 * 1024;

export interface DialGrpcOptions {
  /** TLS settings for services that do not belong to Tocsin. */
  readonly tls?: HttpTls;
  /** For another service of Tocsin: how connections are protected, and which service name it must have. */
  readonly service?: { readonly security: GrpcSecurity; readonly serviceName: ServiceName };
  /**
   * The interval between pings and their timeout in milliseconds. A stream waits as long for a connection. Default:
   * 5,000. 'rarely' is for servers of others, which may disconnect clients that ping while no call is running.
   */
  readonly ping?: number | 'rarely';
  /** The longest pause between two attempts to connect, in milliseconds. Calls fail during it. Default: 5,000. */
  readonly reconnectMsMax?: number;
}

/**
 * `target` is `host:port`, `dns:///name:port` or `ipv4:a:port,b:port`. The connection is opened with the
 * first call. Throws AppError `invalid` for an invalid target, certificate or key.
 */
export function dialGrpc(target: string, options: DialGrpcOptions = {}): RpcLink {
  setProxyExceptions();
  let client: Client;
  try {
    client = new Client(target, credentialsOf(target, options), {
      'grpc.max_receive_message_length': GRPC_MESSAGE_BYTES_MAX,
      'grpc.max_send_message_length': GRPC_MESSAGE_BYTES_MAX,
      ...pinging(options.ping),
      'grpc.initial_reconnect_backoff_ms': RECONNECT_MS_FIRST,
      'grpc.max_reconnect_backoff_ms': options.reconnectMsMax ?? RECONNECT_MS_MAX,
      'grpc.dns_min_time_between_resolutions_ms': RESOLVE_MS_MIN,
      // Retries inside gRPC could send a notification twice without the caller knowing.
      'grpc.enable_retries': 0,
      'grpc.enable_channelz': 0,
      // The proxy of the environment leads to the internet, and does not reach our own services.
      'grpc.enable_http_proxy': options.service === undefined ? 1 : 0,
      // Distributes calls over all addresses of the host name. Otherwise the first one that answers gets all calls.
      'grpc.service_config': JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
      // Ignores service configuration from TXT records in DNS.
      'grpc.service_config_disable_resolution': 1,
      'grpc-node.flow_control_window': FLOW_CONTROL_WINDOW_BYTES,
      ...(options.tls?.serverName === undefined
        ? {}
        : {
            'grpc.ssl_target_name_override': options.tls.serverName,
            'grpc.default_authority': options.tls.serverName,
          }),
    });
  } catch (cause) {
    throw new AppError('invalid', `invalid gRPC target ${JSON.stringify(target)}: ${messageOf(cause)}`, {
      cause,
    });
  }
  return new GrpcLink(target, client, typeof options.ping === 'number' ? options.ping : PING_MS);
}

const pinging = (ping: DialGrpcOptions['ping'] = PING_MS): Readonly<Record<string, number>> =>
  ping === 'rarely'
    ? { 'grpc.keepalive_time_ms': 4 * PING_MS, 'grpc.keepalive_timeout_ms': PING_MS }
    : {
        'grpc.keepalive_time_ms': ping,
        'grpc.keepalive_timeout_ms': ping,
        'grpc.keepalive_permit_without_calls': 1,
      };

function credentialsOf(target: string, { tls, service }: DialGrpcOptions): ChannelCredentials {
  if (service?.security.credentials !== undefined)
    return new MutualTlsCredentials(service.security, service.security.credentials, service.serviceName);
  if (service !== undefined && !isLocal(target)) service.security.warnUnencrypted(target);
  if (tls === undefined) return grpcCredentials.createInsecure();
  try {
    return secureCredentials(tls);
  } catch (cause) {
    throw new AppError('invalid', `invalid certificate or key for gRPC calls: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** Accepts `host:port`, `[ipv6]:port` and `dns:///host:port`. */
const isLocal = (target: string): boolean => {
  const address = /([^/]*)$/.exec(target)?.[1] ?? '';
  return isLoopbackHost(address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1'));
};

/** Refuses a message that is too large. gRPC would end the stream, and with it all other requests on it. */
const limited = <T>(codec: MessageCodec<T>): MessageCodec<T> => ({
  decode: (bytes) => codec.decode(bytes),
  encode(message) {
    const bytes = codec.encode(message);
    if (bytes.length <= GRPC_MESSAGE_BYTES_MAX) return bytes;
    throw new AppError(
      'limit',
      `the request has ${bytes.length} bytes; at most ${GRPC_MESSAGE_BYTES_MAX} can be sent`,
    );
  },
});

interface MethodCodecs {
  readonly write: (message: unknown) => Buffer;
  readonly read: (bytes: Buffer) => unknown;
}

class GrpcLink implements RpcLink {
  readonly target: string;
  readonly #client: Client;
  readonly #connectMs: number;
  readonly #codecs = new Map<string, MethodCodecs>();
  readonly #streams = new Set<{ abandon(error: AppError): void }>();
  #isClosed = false;

  constructor(target: string, client: Client, connectMs: number) {
    this.target = target;
    this.#client = client;
    this.#connectMs = connectMs;
  }

  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: CallOptions): Promise<Res> {
    if (this.#isClosed) return Promise.reject(this.#closed());
    const { write, read } = this.#codecsOf(method);
    const metadata = new Metadata();
    if (options.traceparent !== undefined && options.traceparent !== '')
      metadata.set('traceparent', options.traceparent);
    const callOptions = { deadline: Date.now() + options.deadlineMs };
    return new Promise((settle, fail) => {
      this.#client.makeUnaryRequest(
        method.path,
        write,
        read,
        request,
        metadata,
        callOptions,
        (error, response) => {
          if (error !== null) fail(fromGrpcFailure(this.#what(method), error));
          else if (response instanceof Undecodable) fail(this.#undecodable(method, response));
          else settle(response as Res);
        },
      );
    });
  }

  openStream<Req, Res>(method: RpcMethod<Req, Res>, handlers: StreamHandlers<Res>): RpcStream<Req> {
    if (this.#isClosed) {
      queueMicrotask(() => handlers.onEnd(this.#closed()));
      return { send: () => true, end: () => undefined, cancel: () => undefined };
    }
    const { batched } = method;
    if (batched !== undefined)
      return this.#openBatched({ path: method.path, kind: method.kind, ...batched }, handlers);
    const { write, read } = this.#codecsOf(method);
    const call = this.#client.makeBidiStreamRequest(method.path, write, read, new Metadata());
    const stream: ClientStream<Req, Res> = new ClientStream(call, handlers, this.#what(method), () =>
      this.#streams.delete(stream),
    );
    this.#streams.add(stream);
    // A machine without power does not refuse connections. Streams have no deadline, and pings need a connection.
    this.#client.waitForReady(Date.now() + this.#connectMs, (error) => {
      if (error === undefined) return;
      const message = `${this.#what(method)}: no connection within ${this.#connectMs} ms`;
      stream.abandon(new AppError('unavailable', message));
    });
    return stream;
  }

  #openBatched<Req, Res>(
    { path, kind, request, response }: RpcMethod<readonly Req[], readonly Res[]>,
    handlers: StreamHandlers<Res>,
  ): RpcStream<Req> {
    const each = forEachMessage(handlers, () => stream.drained());
    const plain = this.openStream({ path, kind, request: passThroughCodec, response }, each);
    const stream: BatchingStream<Req> = new BatchingStream(plain, limited(request));
    return stream;
  }

  close(): void {
    this.#isClosed = true;
    for (const stream of this.#streams) stream.abandon(this.#closed());
    this.#client.close();
  }

  #codecsOf(method: RpcMethod<never, never> | RpcMethod<unknown, unknown>): MethodCodecs {
    const { path, request, response } = method as RpcMethod<unknown, unknown>;
    let codecs = this.#codecs.get(path);
    if (codecs === undefined) {
      codecs = { write: serialize(request), read: deserialize(response) };
      this.#codecs.set(path, codecs);
    }
    return codecs;
  }

  #what(method: { readonly path: string }): string {
    return `${method.path} at ${this.target}`;
  }

  #closed(): AppError {
    return new AppError('cancelled', `the link to ${this.target} is closed`);
  }

  #undecodable(method: { readonly path: string }, { cause }: Undecodable): AppError {
    return new AppError('internal', `${this.#what(method)} answered ${messageOf(cause)}`, { cause });
  }
}

class ClientStream<Req, Res> implements RpcStream<Req> {
  readonly #call: ClientDuplexStream<unknown, unknown>;
  readonly #handlers: StreamHandlers<Res>;
  readonly #what: string;
  readonly #onOver: () => void;
  #isOver = false;

  constructor(
    call: ClientDuplexStream<unknown, unknown>,
    handlers: StreamHandlers<Res>,
    what: string,
    onOver: () => void,
  ) {
    this.#onOver = onOver;
    this.#call = call;
    this.#handlers = handlers;
    this.#what = what;
    call.on('data', (message: unknown) => this.#received(message));
    call.on('error', (error: Partial<ServiceError>) => this.#over(fromGrpcFailure(what, error)));
    // The status OK arrives after the last message.
    call.on('status', (status: StatusObject) => {
      if (status.code === Status.OK) this.#over();
    });
    if (handlers.onDrain !== undefined) {
      call.on('drain', () => {
        if (!this.#isOver) handlers.onDrain?.();
      });
    }
  }

  send(message: Req): boolean {
    return this.#isOver || this.#call.write(message);
  }

  end(): void {
    if (!this.#isOver) this.#call.end();
  }

  cancel(): void {
    if (this.#close()) this.#call.cancel();
  }

  /** Ends the stream from outside, because the link is closed or cannot connect. */
  abandon(error: AppError): void {
    if (this.#isOver) return;
    this.#call.cancel();
    this.#over(error);
  }

  #received(message: unknown): void {
    if (this.#isOver) return;
    if (!(message instanceof Undecodable)) return this.#handlers.onMessage(message as Res);
    this.#call.cancel();
    this.#over(
      new AppError('internal', `${this.#what} answered ${messageOf(message.cause)}`, {
        cause: message.cause,
      }),
    );
  }

  #over(error?: AppError): void {
    if (this.#close()) this.#handlers.onEnd(error);
  }

  #close(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#onOver();
    return true;
  }
}
