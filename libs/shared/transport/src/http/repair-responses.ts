/**
 * @module transport/http/repair-responses
 *
 * The parser of undici refuses many responses that Go reads, and it has no lenient mode. The server has taken the
 * notification by then, so it would get it again and again. This module rewrites the head of each response, and the
 * sizes of its chunks, into the strict form before undici sees them.
 *
 * A connection carries one request at a time, so the first bytes after a request begin a response. Strict parsing
 * protects proxies, which must agree with others on where a message ends. We pass no response on.
 */
import type { Socket } from 'node:net';

/** The limit for the status line and the headers, including those of informational responses. */
export const HEAD_BYTES_MAX: number = 256 * 1024;

const STATUS_LINE = /^HTTP\/(\d\.\d) +([1-9]\d\d)(?:[ \t]|$)/;
/** Other lines are left out. The value must be free of control characters. */
const HEADER_LINE = /^([\w!#$%&'*+.^`|~-]+):([\t\x20-\x7e\x80-\xff]*)$/;
const CHUNK_LINE = /^([\da-f]{1,12})[ \t]*(?:;|$)/i;
const LINE_FEED = 10;

/** Call this before anything reads from the socket. */
export function repairResponses(socket: Socket): void {
  const [push, write] = [socket.push.bind(socket), socket.write.bind(socket)];
  let wantsMore = true;
  const repair = new ResponseRepair((bytes) => void (wantsMore = push(bytes)));
  // A stream between the socket and undici would cost CPU time for each request, and hide `unref`.
  socket.write = (...args: unknown[]) => {
    repair.expectResponse();
    return write(...(args as Parameters<typeof write>));
  };
  socket.push = (chunk: Buffer | null) => {
    wantsMore = true;
    try {
      repair.take(chunk);
    } catch (error) {
      socket.destroy(error as Error);
    }
    return wantsMore;
  };
}

export class ResponseRepair {
  readonly #emit: (bytes: Buffer | null) => void;
  /** In the state `rest`, all bytes pass unchanged. */
  #state: 'head' | 'chunks' | 'rest' | 'ended' = 'rest';
  /** The complete lines of the head, and the beginning of the next line. */
  #lines: string[] = [];
  #line = '';
  #lineBytes = 0;
  /** What is left of the current chunk, with its line end. */
  #chunkBytes = 0;

  /** `emit` gets the repaired bytes, and null at their end. */
  constructor(emit: (bytes: Buffer | null) => void) {
    this.#emit = emit;
  }

  expectResponse(): void {
    if (this.#state !== 'rest') return;
    this.#state = 'head';
    this.#lineBytes = 0;
  }

  /** Takes bytes from the server, or null at their end. Throws if they are not HTTP. */
  take(bytes: Buffer | null): void {
    if (bytes === null) return this.#end();
    for (let start = 0; start < bytes.length && this.#state !== 'ended';) {
      if (this.#state === 'rest') return this.#emit(bytes.subarray(start));
      start = this.#chunkBytes > 0 ? this.#passChunk(bytes, start) : this.#readLine(bytes, start);
    }
  }

  #passChunk(bytes: Buffer, start: number): number {
    const part = bytes.subarray(start, start + this.#chunkBytes);
    this.#chunkBytes -= part.length;
    this.#emit(part);
    return start + part.length;
  }

  #readLine(bytes: Buffer, start: number): number {
    const found = bytes.indexOf(LINE_FEED, start);
    const end = found < 0 ? bytes.length : found + 1;
    this.#lineBytes += end - start;
    if (this.#lineBytes > HEAD_BYTES_MAX)
      throw new Error(`the answer has more than ${HEAD_BYTES_MAX} bytes of headers`);
    this.#line += bytes.toString('latin1', start, end);
    if (found < 0) return end;
    const line = this.#line.slice(0, this.#line.endsWith('\r\n') ? -2 : -1);
    this.#line = '';
    if (this.#state === 'head') this.#onHeadLine(line);
    else this.#onChunkLine(line);
    return end;
  }

  #onHeadLine(line: string): void {
    const lines = this.#lines;
    if (line === '') return lines.length === 0 ? undefined : this.#onHead();
    // The line is not quoted, because a server may repeat the URL with its secret.
    if (lines.length === 0 && !STATUS_LINE.test(line)) throw new Error('malformed HTTP response');
    if (lines.length > 1 && /^[ \t]/.test(line)) lines.push(`${lines.pop()} ${line.trim()}`);
    else lines.push(line);
  }

  #onHead(): void {
    const [statusLine = '', ...lines] = this.#lines;
    this.#lines = [];
    const [, version = '', status = ''] = STATUS_LINE.exec(statusLine) ?? [];
    if (status < '200') return;
    const isOld = version < '1.1';
    const lengths = new Set<string>();
    let isChunked = false;
    let head = `HTTP/${isOld ? '1.0' : '1.1'} ${status} \r\n`;
    for (const line of lines) {
      const [, name = '', value = ''] = HEADER_LINE.exec(line) ?? [];
      const key = name.toLowerCase();
      if (key === 'content-length') lengths.add(value.trim());
      else if (key === 'transfer-encoding') isChunked ||= !isOld && /chunked$/i.test(value.trim());
      else if (key !== '') head += `${name}: ${value.trim()}\r\n`;
    }
    const [length] = lengths;
    this.#state = 'rest';
    if (status === '204' || status === '304') this.#emitText(`${head}\r\n`);
    else if (isChunked) {
      this.#state = 'chunks';
      this.#lineBytes = 0;
      this.#emitText(`${head}Transfer-Encoding: chunked\r\n\r\n`);
    } else if (length === undefined) this.#emitText(`${head}\r\n`);
    else if (lengths.size === 1 && /^\d{1,15}$/.test(length))
      this.#emitText(`${head}Content-Length: ${length}\r\n\r\n`);
    else this.#endWithoutBody(head);
  }

  #onChunkLine(line: string): void {
    const size = CHUNK_LINE.exec(line)?.[1];
    // After a damaged chunk, the body counts as broken off.
    if (size === undefined) return this.#end();
    const bytes = Number.parseInt(size, 16);
    if (bytes === 0) this.#state = 'rest';
    else this.#chunkBytes = bytes + '\r\n'.length;
    this.#lineBytes = 0;
    this.#emitText(`${size}\r\n`);
  }

  #end(): void {
    if (this.#state === 'ended') return;
    const status = STATUS_LINE.exec(this.#lines[0] ?? '')?.[2] ?? '';
    if (status.startsWith('2')) return this.#endWithoutBody(`HTTP/1.1 ${status} \r\n`);
    this.#state = 'ended';
    this.#emit(null);
  }

  /** Where the status is known and the body cannot be found, the response ends like one whose body breaks off. */
  #endWithoutBody(head: string): void {
    this.#state = 'ended';
    this.#emitText(`${head}Content-Length: 1\r\n\r\n`);
    this.#emit(null);
  }

  #emitText(text: string): void {
    this.#emit(Buffer.from(text, 'latin1'));
  }
}
