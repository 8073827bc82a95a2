/**
 * @module transport/grpc/batches
 *
 * Sends many small messages of a stream as one gRPC message, because each gRPC message costs more CPU than
 * most of its content. Such methods have the field `batched` (see `RpcMethod` in the kernel).
 * Everything that is sent in one turn of the event loop becomes one batch.
 */
import {
  bidi,
  type MessageCodec,
  type RpcHandler,
  type RpcStream,
  type StreamHandlers,
} from '@tocsin/kernel';

/** A batch of this size is sent at once, so that small messages together do not exceed the message limit. */
const BATCH_BYTES_MAX = 256 * 1024;

/** Messages are encoded one by one and then concatenated, which protobuf allows for repeated fields. */
export const passThroughCodec: MessageCodec<Uint8Array> = {
  encode: (bytes) => bytes,
  decode: (bytes) => bytes,
};

export class BatchingStream<T> implements RpcStream<T> {
  readonly #stream: RpcStream<Uint8Array>;
  readonly #codec: MessageCodec<readonly T[]>;
  #waiting: Uint8Array[] = [];
  #bytes = 0;
  /** False while the peer reads too slowly. */
  #isFlowing = true;

  constructor(stream: RpcStream<Uint8Array>, codec: MessageCodec<readonly T[]>) {
    this.#stream = stream;
    this.#codec = codec;
  }

  send(message: T): boolean {
    const bytes = this.#codec.encode([message]);
    if (this.#bytes + bytes.length > BATCH_BYTES_MAX) this.#flush();
    if (this.#waiting.push(bytes) === 1) setImmediate(() => this.#flush());
    this.#bytes += bytes.length;
    return this.#isFlowing;
  }

  end(): void {
    this.#flush();
    this.#stream.end();
  }

  cancel(): void {
    this.#waiting = [];
    this.#stream.cancel();
  }

  drained(): void {
    this.#isFlowing = true;
  }

  #flush(): void {
    const [first, ...others] = this.#waiting;
    if (first === undefined) return;
    this.#waiting = [];
    this.#bytes = 0;
    this.#isFlowing = this.#stream.send(others.length === 0 ? first : Buffer.concat([first, ...others]));
  }
}

/**
 * Passes each message of a batch to the handlers. `onDrain` is also called, for the stream in the other
 * direction.
 */
export const forEachMessage = <T>(
  handlers: StreamHandlers<T>,
  onDrain: () => void,
): StreamHandlers<readonly T[]> => ({
  onMessage: (batch) => {
    for (const message of batch) handlers.onMessage(message);
  },
  onEnd: (error) => handlers.onEnd(error),
  onDrain: () => {
    onDrain();
    handlers.onDrain?.();
  },
});

/** Returns the handler for the messages as they travel. */
export function withBatches(handler: RpcHandler): RpcHandler {
  if (handler.kind !== 'bidi' || handler.method.batched === undefined) return handler;
  const { path, kind } = handler.method;
  const { request, response } = handler.method.batched;
  return bidi({ path, kind, request, response: passThroughCodec }, (reply, context) => {
    const stream = new BatchingStream(reply, response);
    return forEachMessage(handler.handle(stream, context), () => stream.drained());
  });
}
