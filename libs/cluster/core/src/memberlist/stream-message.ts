/**
 * @module cluster-core/memberlist/stream-message
 *
 * Encodes and decodes the message that each side of a stream sends: a push/pull, user message, ping, ack or
 * err, which may be compressed as a whole. The message contains its own length, so it can be read in chunks
 * without starting over.
 *
 * Invariants: never more than `MAX_STREAM_BYTES` are buffered. Any bytes lead to a message, to a request for
 * more, or to an AppError `invalid` or `limit`.
 */
import { AppError } from '@tocsin/kernel';
import { NO_BYTES } from '@tocsin/wire';
import { FREE_PLAIN_BYTES, MAX_COMPRESSION_RATIO, MAX_STREAM_BYTES } from './limits.ts';
import { decompressLzw } from './lzw.ts';
import {
  encodeMessage,
  messageType,
  readCompressed,
  readPushNode,
  readPushPullHeader,
  readStructMessage,
  readUserHeader,
  writePushNode,
  writePushPullHeader,
  writeUserHeader,
} from './messages.ts';
import type { PingReply, Err, Ping, PushNode, PushPullHeader, User } from './messages.ts';
import { compressMessage } from './packet.ts';
import { RawReader, RawWriter, TruncatedError } from './raw-msgpack.ts';
import type { SignedInts } from './raw-msgpack.ts';

export interface PushPull {
  readonly type: 'push-pull';
  readonly join: boolean;
  readonly nodes: readonly PushNode[];
  readonly userState: Uint8Array;
}

export type StreamMessage = PushPull | User | Ping | PingReply | Err;

const LZW_ALGORITHM = 0;
/** First bytes of messages from members that use encryption or TLS while this one does not. */
const SECRETS: ReadonlyMap<number, string> = new Map([
  [messageType.encrypt, 'is encrypted, and --cluster.secret-file is not set here'],
  [0x16, 'is TLS, and --cluster.tls-config is not set here'],
]);
/**
 * Larger messages are not compressed, because that would keep the engine from answering pings. Peers accept
 * both.
 */
const MAX_COMPRESSED_PLAIN_BYTES = 1024 * 1024;
const FIRST_CAPACITY = 2048;

/** Encodes a message. The result must be sent in a single write. */
export function encodeStreamMessage(message: StreamMessage, ints: SignedInts = 'v05'): Uint8Array {
  const plain = encodePlain(message, ints);
  return plain.length > MAX_COMPRESSED_PLAIN_BYTES ? plain : compressMessage(plain);
}

function encodePlain(message: StreamMessage, ints: SignedInts): Uint8Array {
  switch (message.type) {
    case 'push-pull':
      return encodePushPull(message, ints);
    case 'user': {
      const writer = new RawWriter(message.payload.length + 32);
      writeUserHeader(writer, message.payload.length, ints);
      return writer.append(message.payload).done();
    }
    case 'ping':
    case 'ack':
    case 'err':
      return encodeMessage(message);
  }
}

function encodePushPull({ join, nodes, userState }: PushPull, ints: SignedInts): Uint8Array {
  const writer = new RawWriter(128 * nodes.length + userState.length + 64);
  writePushPullHeader(writer, { join, nodes: nodes.length, userStateLength: userState.length }, ints);
  for (const node of nodes) writePushNode(writer, node, ints);
  return writer.append(userState).done();
}

export class StreamMessageReader {
  #bytes: Uint8Array = NO_BYTES;
  /** False while `#bytes` is the first chunk, which belongs to the caller. */
  #isOwn = false;
  #length = 0;
  /** Reading is not attempted before there are this many bytes. */
  #needed = 1;
  #pushPull: PushPullReader | undefined;

  /**
   * Returns the message once it is complete. Bytes after it are ignored. Throws AppError `invalid` or
   * `limit`.
   */
  push(chunk: Uint8Array): StreamMessage | undefined {
    this.#append(chunk);
    if (this.#length < this.#needed) return undefined;
    try {
      return this.#read();
    } catch (thrown) {
      if (!(thrown instanceof TruncatedError)) throw thrown;
      if (thrown.needed > MAX_STREAM_BYTES)
        throw new AppError(
          'limit',
          `stream: a message of ${thrown.needed} bytes, at most ${MAX_STREAM_BYTES} are allowed`,
        );
      this.#needed = Math.max(thrown.needed, this.#length + 1);
      return undefined;
    }
  }

  #append(chunk: Uint8Array): void {
    const length = this.#length + chunk.length;
    if (length > MAX_STREAM_BYTES)
      throw new AppError('limit', `stream: more than ${MAX_STREAM_BYTES} bytes without a complete message`);
    if (this.#length === 0) {
      // Most messages arrive in one chunk, which is read without copying it.
      this.#bytes = chunk;
    } else {
      if (length > this.#bytes.length || !this.#isOwn) {
        const grown = new Uint8Array(Math.max(length, 2 * this.#bytes.length, FIRST_CAPACITY));
        grown.set(this.#bytes.subarray(0, this.#length));
        this.#bytes = grown;
        this.#isOwn = true;
      }
      this.#bytes.set(chunk, this.#length);
    }
    this.#length = length;
  }

  #read(): StreamMessage {
    const bytes = this.#bytes.subarray(0, this.#length);
    const secret = SECRETS.get(bytes[0] ?? 0);
    if (secret !== undefined) throw AppError.invalid(`stream: ${secret}`, { reason: 'encryption' });
    if (bytes[0] !== messageType.compress) {
      this.#pushPull ??= new PushPullReader();
      return readPlain(bytes, this.#pushPull);
    }
    const { algorithm, buffer } = readCompressed(new RawReader(bytes, 1));
    if (algorithm !== LZW_ALGORITHM) throw AppError.invalid(`stream: compression ${algorithm} is not known`);
    const plain = decompressLzw(buffer, plainBytesAllowed(buffer.length));
    try {
      return readPlain(plain, new PushPullReader());
    } catch (thrown) {
      if (thrown instanceof TruncatedError)
        throw AppError.invalid('stream: the compressed message ends early');
      throw thrown;
    }
  }
}

const plainBytesAllowed = (packedBytes: number): number =>
  Math.min(MAX_STREAM_BYTES, Math.max(FREE_PLAIN_BYTES, MAX_COMPRESSION_RATIO * packedBytes));

/** Returns a complete message, or throws AppError `invalid` or `limit`. */
export function decodeStreamMessage(bytes: Uint8Array): StreamMessage {
  const message = new StreamMessageReader().push(bytes);
  if (message === undefined) throw AppError.invalid('stream: the message ends early');
  return message;
}

function readPlain(bytes: Uint8Array, pushPull: PushPullReader): StreamMessage {
  const reader = new RawReader(bytes);
  const type = reader.byte();
  if (type === messageType.pushPull) return pushPull.read(bytes);
  if (type === messageType.user) {
    const { length } = readUserHeader(reader);
    return { type: 'user', payload: reader.take(length) };
  }
  const message = readStructMessage(type, reader);
  if (message.type === 'ping' || message.type === 'ack' || message.type === 'err') return message;
  throw AppError.invalid(`stream: a message of type ${message.type} belongs in a packet`);
}

/** Keeps the nodes read so far, so that reading does not start over with each chunk of a slow sender. */
class PushPullReader {
  #header: PushPullHeader | undefined;
  #at = 1;
  readonly #nodes: PushNode[] = [];

  read(bytes: Uint8Array): PushPull {
    const reader = new RawReader(bytes, this.#at);
    this.#header ??= readPushPullHeader(reader);
    this.#at = reader.at;
    const { join, nodes, userStateLength } = this.#header;
    while (this.#nodes.length < nodes) {
      const node = readPushNode(reader);
      this.#nodes.push(node);
      this.#at = reader.at;
    }
    return { type: 'push-pull', join, nodes: this.#nodes, userState: reader.take(userStateLength) };
  }
}
