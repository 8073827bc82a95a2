/**
 * @module cluster-core/channel/connection
 *
 * One end of a lasting connection between two Tocsin replicas. It carries messages in both directions, each
 * after four bytes with its length.
 *
 * A socket accepts data whether or not the other side reads it. So each end confirms what it has read, with
 * four bytes whose highest bit is set. The unconfirmed bytes tell the writer when to hold back, and show a
 * connection that no longer works long before TCP gives up.
 */
import type { ByteStream } from '@tocsin/kernel';

/** Larger messages need a connection of their own. */
export const MAX_MESSAGE_BYTES: number = 1024 * 1024;
const HEADER_BYTES = 4;
const CONFIRMATION = 2 ** 31;
/** This much is confirmed at once. Less waits for the next write or tick. */
const CONFIRM_BYTES = 32 * 1024;
const OVERDUE_MS = 1000;

interface ConnectionDeps {
  /** See `ReadProgress`. */
  listenedMs(): number;
  onMessage(message: Uint8Array, connection: Connection): void;
  onConfirmed(): void;
  /** Called once. `isRejected`: the other side has closed the connection without ever writing to it. */
  onClosed(connection: Connection, isRejected: boolean): void;
}

export class Connection {
  readonly #stream: ByteStream;
  readonly #deps: ConnectionDeps;
  readonly #header = new Uint8Array(HEADER_BYTES);
  /** The header or the message that is being read. */
  #target: Uint8Array = this.#header;
  #filled = 0;
  #toConfirm = 0;
  #unconfirmedBytes = 0;
  #waitingSince = 0;
  #readAt: number;
  #hasRead = false;
  #isClosed = false;

  constructor(stream: ByteStream, deps: ConnectionDeps) {
    this.#stream = stream;
    this.#deps = deps;
    this.#readAt = deps.listenedMs();
    stream.on({ onBytes: (bytes) => this.#read(bytes), onEnd: () => this.#close(!this.#hasRead) });
  }

  get unconfirmedBytes(): number {
    return this.#unconfirmedBytes;
  }

  /** For how long the other side has confirmed nothing although it should; 0 if nothing is unconfirmed. */
  get waitedMs(): number {
    return this.#unconfirmedBytes === 0 ? 0 : this.#deps.listenedMs() - this.#waitingSince;
  }

  /** The other side is paused, or the connection is interrupted. */
  get isOverdue(): boolean {
    return this.waitedMs > OVERDUE_MS;
  }

  get silentMs(): number {
    return this.#deps.listenedMs() - this.#readAt;
  }

  /** Sends the messages and a pending confirmation in one write. Each has 1 to `MAX_MESSAGE_BYTES` bytes. */
  write(messages: readonly Uint8Array[]): void {
    const length = messages.reduce((sum, message) => sum + HEADER_BYTES + message.length, 0);
    let at = this.#toConfirm > 0 ? HEADER_BYTES : 0;
    if (this.#isClosed || at + length === 0) return;
    const bytes = new Uint8Array(at + length);
    if (at > 0) writeHeader(bytes, 0, CONFIRMATION + this.#toConfirm);
    for (const message of messages) {
      writeHeader(bytes, at, message.length);
      bytes.set(message, at + HEADER_BYTES);
      at += HEADER_BYTES + message.length;
    }
    if (this.#unconfirmedBytes === 0) this.#waitingSince = this.#deps.listenedMs();
    this.#unconfirmedBytes += length;
    this.#toConfirm = 0;
    this.#stream.write(bytes);
  }

  /** To be called several times a second. */
  confirm(): void {
    if (this.#toConfirm > 0) this.write([]);
  }

  close(): void {
    this.#close(false);
  }

  #close(isRejected: boolean): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stream.destroy();
    this.#deps.onClosed(this, isRejected);
  }

  #read(bytes: Uint8Array): void {
    this.#hasRead = true;
    this.#readAt = this.#deps.listenedMs();
    for (let at = 0; at < bytes.length && !this.#isClosed;) {
      const piece = bytes.subarray(at, at + this.#target.length - this.#filled);
      this.#target.set(piece, this.#filled);
      this.#filled += piece.length;
      at += piece.length;
      if (this.#filled < this.#target.length) break;
      this.#filled = 0;
      if (this.#target === this.#header) this.#onHeader();
      else this.#onMessage();
    }
    if (this.#toConfirm >= CONFIRM_BYTES) this.confirm();
  }

  #onHeader(): void {
    const value = this.#header.reduce((sum, byte) => 256 * sum + byte, 0);
    if (value > CONFIRMATION && value - CONFIRMATION <= this.#unconfirmedBytes) {
      this.#unconfirmedBytes -= value - CONFIRMATION;
      this.#waitingSince = this.#readAt;
      this.#deps.onConfirmed();
    } else if (value > 0 && value <= MAX_MESSAGE_BYTES) this.#target = new Uint8Array(value);
    else this.close();
  }

  #onMessage(): void {
    const message = this.#target;
    this.#target = this.#header;
    this.#toConfirm += HEADER_BYTES + message.length;
    this.#deps.onMessage(message, this);
  }
}

function writeHeader(bytes: Uint8Array, at: number, value: number): void {
  bytes.set([value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff], at);
}
