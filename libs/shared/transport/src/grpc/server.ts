/**
 * @module transport/grpc/server
 *
 * A gRPC server with the services of Tocsin, health checks and reflection. It takes care of codecs, status
 * codes, limits and shutdown, so that handlers only deal with messages.
 */
import {
  Server,
  status as Status,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type UntypedServiceImplementation,
  type sendUnaryData,
} from '@grpc/grpc-js';
import { ReflectionService } from '@grpc/reflection';
import {
  AppError,
  type CallContext,
  type HostPort,
  type Logger,
  type Meter,
  type RpcHandler,
  type RpcStream,
  type StreamHandlers,
} from '@tocsin/kernel';
import { HealthImplementation } from 'grpc-health-check';
import { toGrpcFailure, type GrpcFailure } from '../errors.ts';
import { isLoopbackHost, parseListenAddress } from '../listen-address.ts';
import { accessControl, callerOf } from './access.ts';
import { withBatches } from './batches.ts';
import {
  GRPC_MESSAGE_BYTES_MAX,
  Undecodable,
  definitionsOf,
  packageDefinition,
  splitPath,
} from './definitions.ts';
import { listen } from './listener.ts';
import { grpcServerMetrics as metrics } from './metrics.ts';
import { PROTECT_HINT, type GrpcSecurity } from './security.ts';

/** The maximum number of simultaneous calls and streams per connection. */
const STREAMS_PER_CONNECTION_MAX = 1_000;
/** Callers without a trusted certificate can only make health checks, which are small. */
const UNTRUSTED_LIMITS = { 'grpc.max_receive_message_length': 1024, 'grpc.max_concurrent_streams': 16 };
/**
 * How long the server waits until the last status codes have reached the callers, before it closes their
 * connections.
 */
const FINAL_STATUS_MS = 250;
const KEEPALIVE_MS = 30_000;
const KEEPALIVE_TIMEOUT_MS = 10_000;
/**
 * When a stream breaks, grpc-js reports its end two or three turns of the event loop before it reports the
 * failure.
 */
const CANCELLED_TURNS = 6;
// With the default of 64 KiB, a batch of alerts has to wait for a round trip.
const FLOW_CONTROL_WINDOW_BYTES = 1024 * 1024;

export interface ServeGrpcOptions {
  /** `host:port` or `:port`. Port 0 chooses a free port. */
  readonly address: string;
  readonly handlers: readonly RpcHandler[];
  readonly security: GrpcSecurity;
  readonly logger: Logger;
  readonly meter: Meter;
}

export interface GrpcServing {
  /** Contains the actual port. */
  readonly address: HostPort;
  /**
   * Reports NOT_SERVING to health checks, waits up to `graceMs` for running calls, and ends those that
   * remain.
   */
  stop(graceMs: number): Promise<void>;
}

/**
 * Rejects with AppError `invalid` for an invalid address, `precondition` for one that would be open to the
 * network without protection, or `unavailable`, with advice, when listening fails.
 */
export async function serveGrpc(options: ServeGrpcOptions): Promise<GrpcServing> {
  const { address, security } = options;
  assertProtected(address, security);
  const calls = new Calls(options);
  const common = {
    'grpc.keepalive_time_ms': KEEPALIVE_MS,
    'grpc.keepalive_timeout_ms': KEEPALIVE_TIMEOUT_MS,
    'grpc.enable_channelz': 0,
    interceptors: [accessControl(security, (path, code) => calls.refused(path, code))],
  };
  const trusted = new Server({
    ...common,
    'grpc.max_receive_message_length': GRPC_MESSAGE_BYTES_MAX,
    'grpc.max_send_message_length': GRPC_MESSAGE_BYTES_MAX,
    'grpc.max_concurrent_streams': STREAMS_PER_CONNECTION_MAX,
    'grpc-node.flow_control_window': FLOW_CONTROL_WINDOW_BYTES,
  });
  const untrusted = new Server({ ...common, ...UNTRUSTED_LIMITS });
  const servers = [trusted, untrusted];
  const handlers = options.handlers.map(withBatches);
  const definitions = definitionsOf(handlers);
  for (const [service, definition] of definitions) {
    const implementation = implementationOf(service, handlers, calls);
    for (const server of servers) server.addService(definition, implementation);
  }
  const services = [...definitions.keys()];
  const health = new HealthImplementation({
    '': 'SERVING',
    ...Object.fromEntries(services.map((service) => [service, 'SERVING' as const])),
  });
  const reflection = new ReflectionService(packageDefinition(), { services });
  for (const server of servers) {
    health.addToServer(server);
    reflection.addToServer(server);
  }

  const listener = await listen({ trusted, untrusted }, address, security);
  return {
    address: listener.address,
    async stop(graceMs) {
      listener.close();
      for (const service of ['', ...services]) health.setStatus(service, 'NOT_SERVING');
      const timers = [
        setTimeout(() => calls.abandonAll(), graceMs),
        ...servers.map((server) => setTimeout(() => server.forceShutdown(), graceMs + FINAL_STATUS_MS)),
      ];
      await Promise.all(servers.map((server) => new Promise((stopped) => server.tryShutdown(stopped))));
      for (const timer of timers) clearTimeout(timer);
    },
  };
}

function assertProtected(address: string, security: GrpcSecurity): void {
  if (security.credentials !== undefined || security.isInsecure) return;
  if (isLoopbackHost(parseListenAddress(address).host)) return;
  throw new AppError(
    'precondition',
    `--grpc.listen-address=${address}: anyone on the network could use this port. ${PROTECT_HINT}`,
  );
}

interface MethodLabels {
  readonly grpc_type: string;
  readonly grpc_service: string;
  readonly grpc_method: string;
}

/** Counts calls, logs unexpected errors, and knows all open calls. */
class Calls {
  readonly #security: GrpcSecurity;
  readonly #logger: Logger;
  readonly #meter: Meter;
  /**
   * A function for each open call that ends it. When the server stops, grpc-js alone would leave callers
   * waiting.
   */
  readonly open: Set<(failure: GrpcFailure) => void> = new Set();
  readonly #messages = new Map<MethodLabels, { received: number; sent: number }>();

  constructor({ security, logger, meter }: ServeGrpcOptions) {
    this.#security = security;
    this.#logger = logger;
    this.#meter = meter;
    meter.declare(metrics);
    meter.onCollect(() => this.#flush());
  }

  /**
   * Returns the message counters of one method. Streams are the hot path, so these are plain numbers that are
   * added to the metrics on each scrape.
   */
  counters(labels: MethodLabels): { received: number; sent: number } {
    const counters = { received: 0, sent: 0 };
    this.#messages.set(labels, counters);
    return counters;
  }

  contextOf(
    call: Pick<ServerDuplexStream<unknown, unknown>, 'metadata' | 'getPeer' | 'getAuthContext'>,
  ): CallContext {
    return {
      traceparent: String(call.metadata.get('traceparent')[0] ?? ''),
      peer: call.getPeer(),
      serviceName: callerOf(this.#security, call.getAuthContext()),
    };
  }

  refused(path: string, code: Status): void {
    const { service, name } = splitPath(path);
    const labels = { grpc_type: 'unary', grpc_service: service, grpc_method: name };
    this.started(labels);
    this.ended(labels, code);
  }

  started(labels: MethodLabels): void {
    this.#meter.add(metrics.started, 1, labels);
  }

  ended(labels: MethodLabels, code: Status): void {
    this.#meter.add(metrics.handled, 1, { ...labels, grpc_code: Status[code] });
  }

  /** Converts an error into a status. An error that is not an AppError is a bug, so it is logged. */
  failed(labels: MethodLabels, thrown: unknown): GrpcFailure {
    if (!(thrown instanceof AppError)) {
      this.#logger.error('A gRPC handler failed unexpectedly; please report this', {
        grpc_service: labels.grpc_service,
        grpc_method: labels.grpc_method,
        err: thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown),
      });
    }
    return toGrpcFailure(thrown);
  }

  abandonAll(): void {
    for (const end of this.open) end({ code: Status.UNAVAILABLE, details: 'the server is stopping' });
  }

  #flush(): void {
    for (const [labels, counters] of this.#messages) {
      this.#meter.add(metrics.received, counters.received, labels);
      this.#meter.add(metrics.sent, counters.sent, labels);
      counters.received = 0;
      counters.sent = 0;
    }
  }
}

function implementationOf(
  service: string,
  handlers: readonly RpcHandler[],
  calls: Calls,
): UntypedServiceImplementation {
  const implementation: UntypedServiceImplementation = {};
  for (const handler of handlers) {
    const path = splitPath(handler.method.path);
    if (path.service !== service) continue;
    implementation[path.name] =
      handler.kind === 'unary' ? unaryCall(handler, calls) : bidiCall(handler, calls);
  }
  return implementation;
}

const afterTurns = (count: number, run: () => void): void =>
  void setImmediate(() => (count === 1 ? run() : afterTurns(count - 1, run)));

const labelsOf = (handler: RpcHandler): MethodLabels => {
  const { service, name } = splitPath(handler.method.path);
  return {
    grpc_type: handler.kind === 'unary' ? 'unary' : 'bidi_stream',
    grpc_service: service,
    grpc_method: name,
  };
};

function unaryCall(handler: RpcHandler & { kind: 'unary' }, calls: Calls) {
  const labels = labelsOf(handler);
  const counters = calls.counters(labels);
  const answer = async (call: ServerUnaryCall<unknown, unknown>): Promise<unknown> => {
    if (call.request instanceof Undecodable) throw call.request.cause;
    return handler.handle(call.request, calls.contextOf(call));
  };
  const serve = async (
    call: ServerUnaryCall<unknown, unknown>,
    reply: sendUnaryData<unknown>,
  ): Promise<void> => {
    calls.started(labels);
    counters.received++;
    const fail = (failure: GrpcFailure): void => {
      if (!calls.open.delete(fail)) return;
      calls.ended(labels, failure.code);
      reply(failure);
    };
    calls.open.add(fail);
    try {
      const response = await answer(call);
      if (!calls.open.delete(fail)) return;
      counters.sent++;
      calls.ended(labels, Status.OK);
      reply(null, response);
    } catch (thrown) {
      fail(calls.failed(labels, thrown));
    }
  };
  return (call: ServerUnaryCall<unknown, unknown>, reply: sendUnaryData<unknown>): void =>
    void serve(call, reply);
}

function bidiCall(handler: RpcHandler & { kind: 'bidi' }, calls: Calls) {
  const labels = labelsOf(handler);
  const counters = calls.counters(labels);
  return (call: ServerDuplexStream<unknown, unknown>): void => {
    calls.started(labels);
    new ServerStream(call, { labels, counters, calls }).open(handler);
  };
}

interface Counting {
  readonly labels: MethodLabels;
  readonly counters: { received: number; sent: number };
  readonly calls: Calls;
}

/**
 * One open stream. Both directions end independently: `onEnd` tells the handler that the peer has finished,
 * and the handler calls `reply.end()` when it has finished itself. A failure ends both directions.
 */
class ServerStream {
  readonly #call: ServerDuplexStream<unknown, unknown>;
  readonly #counting: Counting;
  #handlers: StreamHandlers<unknown> | undefined;
  #hasEnded = false;
  #isClosed = false;

  constructor(call: ServerDuplexStream<unknown, unknown>, counting: Counting) {
    this.#call = call;
    this.#counting = counting;
  }

  open(handler: RpcHandler & { kind: 'bidi' }): void {
    const call = this.#call;
    this.#counting.calls.open.add(this.#abandon);
    // A broken stream emits `cancelled`. It also emits `error`, which would end the process without a
    // listener.
    call.on('error', () => undefined);
    call.on('cancelled', () => this.#onCancelled());
    try {
      this.#handlers = handler.handle(this.#reply(), this.#counting.calls.contextOf(call));
    } catch (thrown) {
      this.#fail(thrown);
      return;
    }
    call.on('drain', () => this.#guard(() => this.#handlers?.onDrain?.()));
    call.on('data', (message: unknown) => this.#received(message));
    // A broken stream also emits `end`, some turns before `cancelled`.
    call.on('end', () => afterTurns(CANCELLED_TURNS, () => this.#guard(() => this.#end())));
  }

  #reply(): RpcStream<unknown> {
    return {
      send: (message) => {
        if (this.#isClosed) return true;
        this.#counting.counters.sent++;
        return this.#call.write(message);
      },
      end: () => {
        if (this.#close(Status.OK)) this.#call.end();
      },
      cancel: () => {
        this.#hasEnded = true;
        this.#refuse({ code: Status.CANCELLED, details: 'cancelled by the server' });
      },
    };
  }

  readonly #abandon = (failure: GrpcFailure): void => {
    this.#refuse(failure);
    this.#end(new AppError('cancelled', failure.details));
  };

  #received(message: unknown): void {
    if (this.#isClosed) return;
    this.#counting.counters.received++;
    if (message instanceof Undecodable) return this.#fail(message.cause);
    this.#guard(() => this.#handlers?.onMessage(message));
  }

  #guard(run: () => void): void {
    try {
      run();
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  #fail(thrown: unknown): void {
    this.#refuse(this.#counting.calls.failed(this.#counting.labels, thrown));
    this.#end(
      thrown instanceof AppError
        ? thrown
        : new AppError('internal', 'the stream handler failed', { cause: thrown }),
    );
  }

  #onCancelled(): void {
    this.#close(Status.CANCELLED);
    this.#end(new AppError('cancelled', `the stream was cancelled by ${this.#call.getPeer()}`));
  }

  /**
   * Ends both directions with a status. grpc-js takes it from the `error` event and sends it after all
   * written messages.
   */
  #refuse(failure: GrpcFailure): void {
    if (this.#close(failure.code)) this.#call.emit('error', failure);
  }

  #end(error?: AppError): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#handlers?.onEnd(error);
  }

  #close(code: Status): boolean {
    if (this.#isClosed) return false;
    this.#isClosed = true;
    this.#counting.calls.open.delete(this.#abandon);
    this.#counting.calls.ended(this.#counting.labels, code);
    return true;
  }
}
