/**
 * @module cluster-core/memberlist/exchange
 *
 * Both sides of a TCP exchange: one message, and at most one answer, within one deadline. Encoding and
 * meaning of the messages are defined elsewhere.
 *
 * Invariants: there are limits for all peers together on connections, on incomplete messages and on answers
 * that are being sent. If incomplete messages reach theirs, the address that holds most loses its oldest connection.
 * One address cannot take all push/pulls, or all memory for answers.
 * Whatever a peer does or fails to do, its connection is closed after the deadline.
 * Only a lasting connection between Tocsin replicas is handed on after its first byte, with its own deadlines.
 */
import { AppError, orAppError, Shares } from '@tocsin/kernel';
import type { ByteStream, Claim, HostPort, StreamLink, Timers } from '@tocsin/kernel';
import {
  MAX_ANSWER_BYTES,
  MAX_ANSWER_BYTES_PER_ADDRESS,
  MAX_BUFFERED_BYTES,
  MAX_INCOMING_PUSH_PULLS,
  MAX_INCOMING_STREAMS,
  MAX_PUSH_PULLS_PER_ADDRESS,
} from './limits.ts';
import { reasonOf } from './refusals.ts';
import type { OnRefused, RefusalReason } from './refusals.ts';
import { encodeStreamMessage, StreamMessageReader } from './stream-message.ts';
import type { StreamMessage } from './stream-message.ts';

export interface ExchangeDeps {
  readonly timers: Timers;
  readonly streams: StreamLink;
  readonly timeoutMs: number;
}

/**
 * Sends a message and resolves with the answer. Rejects with AppError `unavailable`, `deadline`, `invalid` or
 * `limit`.
 */
export async function sendRequest(
  deps: ExchangeDeps,
  to: HostPort,
  request: StreamMessage,
  timeoutMs: number = deps.timeoutMs,
): Promise<StreamMessage> {
  const stream = await deps.streams.dial(to, timeoutMs);
  return new Promise<StreamMessage>((resolve, reject) => {
    const reader = new StreamMessageReader();
    let isFinished = false;
    const finish = (result: StreamMessage | AppError): void => {
      isFinished = true;
      cancel();
      stream.destroy();
      if (result instanceof AppError) reject(result);
      else resolve(result);
    };
    const cancel = deps.timers.after(timeoutMs, () => finish(tooLate(to, timeoutMs)));
    stream.on({
      onBytes: (bytes) => {
        const message = orAppError(() => reader.push(bytes));
        if (message !== undefined) finish(message);
      },
      onEnd: (error) => {
        if (!isFinished) finish(endedEarly(to, error));
      },
    });
    stream.write(encodeStreamMessage(request));
  });
}

/** Sends a message without an answer. Resolves when the peer has closed the connection without an error. */
export async function sendMessage(deps: ExchangeDeps, to: HostPort, message: StreamMessage): Promise<void> {
  const stream = await deps.streams.dial(to, deps.timeoutMs);
  return new Promise<void>((resolve, reject) => {
    const cancel = deps.timers.after(deps.timeoutMs, () => {
      reject(tooLate(to, deps.timeoutMs));
      stream.destroy();
    });
    stream.on({
      onBytes: () => undefined,
      onEnd: (error) => {
        cancel();
        if (error === undefined) resolve();
        else reject(endedEarly(to, error));
      },
    });
    stream.write(encodeStreamMessage(message));
    stream.end();
  });
}

/** Memberlist has no message of this type. */
const LASTING = 0x54;

/** Rejects with AppError `unavailable`. */
export async function dialLasting(streams: StreamLink, to: HostPort, timeoutMs: number): Promise<ByteStream> {
  const stream = await streams.dial(to, timeoutMs);
  stream.write(Uint8Array.of(LASTING));
  return stream;
}

const tooLate = (to: HostPort, timeoutMs: number): AppError =>
  new AppError('deadline', `peer ${to}: did not answer within ${timeoutMs} ms`, {
    facts: { unanswered: true },
  });

const endedEarly = (to: HostPort, cause: unknown): AppError =>
  new AppError('unavailable', `peer ${to}: closed the connection before the exchange was over`, {
    cause,
    facts: { cutShort: true },
  });

interface StreamHandlers {
  /** Returns the answer, or undefined for none. Called once for each stream. */
  onMessage(message: StreamMessage, from: HostPort): StreamMessage | undefined;
  /** Called after the answer was passed to the socket. */
  afterAnswer(message: StreamMessage, from: HostPort): void;
  /** Takes over a connection from `dialLasting`. */
  readonly onLasting?: ((stream: ByteStream) => void) | undefined;
  readonly onDropped: OnRefused;
}

/** Accepts streams until its link is closed. */
export function serveStreams(deps: ExchangeDeps, handlers: StreamHandlers): void {
  const usage: Usage = {
    streams: 0,
    pushPulls: new Set(),
    buffered: new Shares(MAX_BUFFERED_BYTES),
    answers: 0,
  };
  deps.streams.onStream((stream) => {
    if (usage.streams >= MAX_INCOMING_STREAMS) {
      stream.on({ onBytes: () => undefined, onEnd: () => undefined });
      stream.destroy();
      handlers.onDropped('limit', stream.remote, `${MAX_INCOMING_STREAMS} connections are open already`);
      return;
    }
    new Incoming(deps, handlers, usage, stream).listen();
  });
}

/** Totals of all incoming streams. */
interface Usage {
  streams: number;
  readonly pushPulls: Set<Incoming>;
  readonly buffered: Shares;
  answers: number;
}

class Incoming {
  readonly #deps: ExchangeDeps;
  readonly #handlers: StreamHandlers;
  readonly #usage: Usage;
  readonly #stream: ByteStream;
  readonly #host: string;
  readonly #reader = new StreamMessageReader();
  #phase: 'reading' | 'answered' | 'closed' = 'reading';
  #lasting: Parameters<ByteStream['on']>[0] | undefined;
  #buffered: Claim | undefined;
  #answer = 0;

  constructor(deps: ExchangeDeps, handlers: StreamHandlers, usage: Usage, stream: ByteStream) {
    this.#deps = deps;
    this.#handlers = handlers;
    this.#usage = usage;
    this.#stream = stream;
    this.#host = stream.remote.replace(/:\d+$/, '');
  }

  listen(): void {
    this.#usage.streams++;
    const cancel = this.#deps.timers.after(this.#deps.timeoutMs, () =>
      this.#drop('deadline', `nothing complete within ${this.#deps.timeoutMs} ms`),
    );
    this.#stream.on({
      onBytes: (bytes) => {
        if (this.#lasting !== undefined) return this.#lasting.onBytes(bytes);
        if (this.#phase !== 'reading') return;
        const { onLasting } = this.#handlers;
        if (this.#buffered !== undefined || bytes[0] !== LASTING || onLasting === undefined)
          return this.#receive(bytes);
        cancel();
        this.#handOver(onLasting, bytes.subarray(1));
      },
      onEnd: (error) => {
        cancel();
        this.#close();
        this.#lasting?.onEnd(error);
      },
    });
  }

  #handOver(onLasting: (stream: ByteStream) => void, rest: Uint8Array): void {
    const stream = this.#stream;
    onLasting({
      remote: stream.remote,
      write: (bytes) => stream.write(bytes),
      end: () => stream.end(),
      destroy: () => stream.destroy(),
      on: (handlers) => void (this.#lasting = handlers),
    });
    this.#lasting?.onBytes(rest);
  }

  #receive(bytes: Uint8Array): void {
    const { buffered } = this.#usage;
    const giveWay = (): boolean => {
      this.#drop('limit', `${buffered.used} bytes of unfinished messages are buffered already`);
      return true;
    };
    this.#buffered ??= buffered.take(this.#host, 0, giveWay);
    if (this.#buffered?.grow(bytes.length) !== true) return void giveWay();
    const message = orAppError(() => this.#reader.push(bytes));
    if (message instanceof AppError) return this.#drop(reasonOf(message), message.message);
    if (message === undefined) return;
    this.#buffered.release();
    this.#respond(message);
  }

  #respond(message: StreamMessage): void {
    if (message.type === 'push-pull') {
      const refusal = this.#pushPullRefusal();
      if (refusal !== undefined) return this.#drop('limit', refusal);
      this.#usage.pushPulls.add(this);
    }
    this.#phase = 'answered';
    const answer = this.#handlers.onMessage(message, this.#stream.remote);
    if (answer !== undefined) {
      const bytes = encodeStreamMessage(answer);
      if (this.#usage.answers + bytes.length > MAX_ANSWER_BYTES)
        return this.#drop('limit', `${this.#usage.answers} bytes of answers are under way already`);
      this.#answer = bytes.length;
      this.#usage.answers += bytes.length;
      this.#stream.write(bytes);
    }
    this.#stream.end();
    this.#handlers.afterAnswer(message, this.#stream.remote);
  }

  #pushPullRefusal(): string | undefined {
    const { pushPulls } = this.#usage;
    if (pushPulls.size >= MAX_INCOMING_PUSH_PULLS) return `${pushPulls.size} push/pulls are going on already`;
    const own = [...pushPulls].filter((each) => each.#host === this.#host);
    const bytes = own.reduce((sum, each) => sum + each.#answer, 0);
    if (own.length < MAX_PUSH_PULLS_PER_ADDRESS && bytes < MAX_ANSWER_BYTES_PER_ADDRESS) return undefined;
    return `${own.length} push/pulls of this address, with answers of ${bytes} bytes, are going on already`;
  }

  #drop(reason: RefusalReason, why: string): void {
    if (this.#phase === 'closed') return;
    // After an answer, a peer that keeps the connection open is no reason for a warning.
    if (this.#phase === 'reading' || reason === 'limit')
      this.#handlers.onDropped(reason, this.#stream.remote, why);
    this.#close();
    this.#stream.destroy();
  }

  #close(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.#buffered?.release();
    this.#usage.streams--;
    this.#usage.answers -= this.#answer;
    this.#usage.pushPulls.delete(this);
  }
}
