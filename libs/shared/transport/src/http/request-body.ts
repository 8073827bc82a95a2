/** Reads the body of a request, and counts the memory that it takes for its caller. */
import type { Claim, Shares } from '@tocsin/kernel';
import type { Wire } from './wire.ts';

interface BodyOptions {
  readonly bytesMax: number;
  readonly memory: Shares;
  readonly caller: string;
  /** The bytes stay counted until the claim is released. */
  readonly onBody: (body: Uint8Array, claim: Claim | undefined) => void;
  readonly onRefused: (reason: 'too-large' | 'no-capacity') => void;
}

const EMPTY: Buffer = Buffer.alloc(0);

/** Calls one of the two functions once, unless the client disconnects. An incomplete body gives way to others. */
export function readBody(wire: Wire, { bytesMax, caller, memory, onBody, onRefused }: BodyOptions): void {
  const expected = Number(wire.headers['content-length'] ?? bytesMax);
  if (expected > bytesMax) return onRefused('too-large');
  let buffer = EMPTY;
  let length = 0;
  let claim: Claim | undefined;
  let isReading = true;
  const stop = (reason?: 'too-large' | 'no-capacity'): boolean => {
    if (!isReading) return false;
    isReading = false;
    buffer = EMPTY;
    claim?.release();
    if (reason !== undefined) onRefused(reason);
    return true;
  };
  const onChunk = (chunk: Buffer): void => {
    if (!isReading) return;
    const needed = length + chunk.length;
    if (needed > bytesMax) return void stop('too-large');
    if (claim === undefined) {
      // Most bodies arrive in one chunk, which is not copied.
      buffer = chunk;
      claim = memory.take(caller, needed, () => stop('no-capacity'));
      if (claim === undefined) return void stop('no-capacity');
    } else {
      // A list of chunks would take a hundred times the memory that is counted if each had a single byte.
      if (needed > buffer.length) {
        const size = Math.max(needed, Math.min(2 * buffer.length, expected));
        if (!claim.grow(size - buffer.length)) return void stop('no-capacity');
        buffer = Buffer.concat([buffer], size);
      }
      chunk.copy(buffer, length);
    }
    length = needed;
  };
  wire.onGone(() => stop());
  wire.readBody(onChunk, () => {
    if (!isReading) return;
    isReading = false;
    const body = length === buffer.length ? buffer : buffer.subarray(0, length);
    buffer = EMPTY;
    onBody(body, claim);
  });
}
