/**
 * @module kernel/rpc
 *
 * Calls between services. Callers and handlers only deal with messages. In production they are sent by
 * grpc-js (libs/shared/transport), within a process by `loopback`, and in tests over the virtual network of the
 * simulator.
 */
import { AppError } from './errors.ts';
import type { HttpTls } from './http.ts';

export interface MessageCodec<T> {
  encode(message: T): Uint8Array;
  /** Throws if the bytes are not a valid message of this type. */
  decode(bytes: Uint8Array): T;
}

/** A method of a service. `libs/shared/contracts` contains all of them. */
export interface RpcMethod<Req, Res> {
  /** `/package.Service/Method` */
  readonly path: string;
  readonly kind: 'unary' | 'bidi';
  readonly request: MessageCodec<Req>;
  readonly response: MessageCodec<Res>;
  /** Set if the messages of this stream travel in lists, because each gRPC message is expensive. */
  readonly batched?: {
    readonly request: MessageCodec<readonly Req[]>;
    readonly response: MessageCodec<readonly Res[]>;
  };
}

export interface CallOptions {
  /** After this time in milliseconds, the call fails with AppError `deadline`. */
  readonly deadlineMs: number;
  /** W3C trace context of the caller. */
  readonly traceparent?: string;
}

/** The sending side of a bidirectional stream. */
export interface RpcStream<Req> {
  /**
   * Returns false when the peer reads too slowly. Then wait for `onDrain` before sending more. If the method is
   * batched, a request that is too large throws AppError `limit`, and the stream stays open.
   */
  send(message: Req): boolean;
  /** Call this after the last message. */
  end(): void;
  /** Cancels the stream at once. `onEnd` is not called afterwards. */
  cancel(): void;
}

export interface StreamHandlers<Message> {
  onMessage(message: Message): void;
  /** Called once. There is no error if the other side has ended the stream normally. */
  onEnd(error?: AppError): void;
  onDrain?(): void;
}

/** A connection to a service, which reconnects when necessary. */
export interface RpcLink {
  readonly target: string;
  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: CallOptions): Promise<Res>;
  openStream<Req, Res>(method: RpcMethod<Req, Res>, handlers: StreamHandlers<Res>): RpcStream<Req>;
  close(): void;
}

/** Opens a connection, unencrypted if there is no `tls`. Throws AppError `invalid` for an invalid target. */
export type DialRpc = (target: string, tls: HttpTls | undefined) => RpcLink | Promise<RpcLink>;

export interface CallContext {
  readonly traceparent: string;
  /** The address of the caller, if the transport knows it. */
  readonly peer: string;
  /** The service name in the certificate of the caller, if there is one. */
  readonly serviceName?: string | undefined;
}

type UnaryHandler<Req, Res> = (request: Req, context: CallContext) => Promise<Res> | Res;
/**
 * Called when a peer opens the stream. Returns handlers for its messages, and can send messages with `reply`.
 */
type StreamHandler<Req, Res> = (reply: RpcStream<Res>, context: CallContext) => StreamHandlers<Req>;

export type RpcHandler =
  | {
      readonly kind: 'unary';
      readonly method: RpcMethod<unknown, unknown>;
      readonly handle: UnaryHandler<unknown, unknown>;
    }
  | {
      readonly kind: 'bidi';
      readonly method: RpcMethod<unknown, unknown>;
      readonly handle: StreamHandler<unknown, unknown>;
    };

export function unary<Req, Res>(method: RpcMethod<Req, Res>, handle: UnaryHandler<Req, Res>): RpcHandler {
  return { kind: 'unary', method, handle } as RpcHandler;
}
export function bidi<Req, Res>(method: RpcMethod<Req, Res>, handle: StreamHandler<Req, Res>): RpcHandler {
  return { kind: 'bidi', method, handle };
}

export const LOOPBACK_TARGET = 'in-process';

/**
 * Connects to handlers in the same process, with the given service name. Messages are passed without encoding them.
 * Calls settle in a later microtask.
 */
export function loopback(
  handlers: readonly RpcHandler[],
  target: string = LOOPBACK_TARGET,
  serviceName?: string,
): RpcLink {
  const byPath = new Map(handlers.map((handler) => [handler.method.path, handler]));
  const find = <K extends RpcHandler['kind']>(path: string, kind: K): Extract<RpcHandler, { kind: K }> => {
    const handler = byPath.get(path);
    if (handler === undefined || handler.kind !== kind)
      throw new AppError('not-found', `no ${kind} method ${path}`);
    return handler as Extract<RpcHandler, { kind: K }>;
  };
  return {
    target,
    async call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: CallOptions): Promise<Res> {
      const handler = find(method.path, 'unary');
      return (await handler.handle(request, {
        traceparent: options.traceparent ?? '',
        peer: 'in-process',
        serviceName,
      })) as Res;
    },
    openStream<Req, Res>(method: RpcMethod<Req, Res>, caller: StreamHandlers<Res>): RpcStream<Req> {
      const handler = find(method.path, 'bidi');
      let open = true;
      const later = (run: () => void): void => void Promise.resolve().then(() => (open ? run() : undefined));
      const reply: RpcStream<unknown> = {
        send: (message) => (later(() => caller.onMessage(message as Res)), true),
        end: () => later(() => ((open = false), caller.onEnd())),
        cancel: () =>
          later(() => ((open = false), caller.onEnd(new AppError('cancelled', 'cancelled by the server')))),
      };
      const server = handler.handle(reply, { traceparent: '', peer: 'in-process', serviceName });
      return {
        send: (message) => (later(() => server.onMessage(message)), true),
        end: () => later(() => server.onEnd()),
        cancel: () => {
          if (!open) return;
          open = false;
          server.onEnd(new AppError('cancelled', 'cancelled by the caller'));
        },
      };
    },
    close: () => undefined,
  };
}
