/**
 * @module cluster-core/bus/state-messages
 *
 * Splits a full state into messages that a bus accepts: NATS allows one megabyte, and Redis disconnects
 * subscribers with too much data waiting. Each message is a complete `FullState`, so Grafana merges them one
 * by one. Three additional fields, which only Tocsin reads, say who sent the state and which part this is.
 */
import { splitDelimited } from '@tocsin/contracts';
import { decodeFullState, encodeFullState } from '../peer/part.ts';
import type { Part } from '../peer/part.ts';

const STATE_MESSAGE_BYTES: number = 512 * 1024;

/** Returns at least one message. One is larger than `limit` only if it holds a single larger entry. */
export function stateMessages(
  state: Uint8Array,
  from: string,
  limit: number = STATE_MESSAGE_BYTES,
): Uint8Array[] {
  const messages: Part[][] = [[]];
  let freeBytes = limit;
  for (const { key, data } of decodeFullState(state)) {
    let start = 0;
    let end = 0;
    const cut = (): void => {
      messages.at(-1)?.push({ key, data: data.subarray(start, end) });
      start = end;
    };
    for (const entry of splitDelimited('full state', data)) {
      const next = entry.byteOffset - data.byteOffset + entry.length;
      if (next - end > freeBytes && freeBytes < limit) {
        if (end > start) cut();
        messages.push([]);
        freeBytes = limit;
      }
      freeBytes -= next - end;
      end = next;
    }
    cut();
  }
  return messages.map((parts, index) =>
    encodeFullState(parts, { from, following: messages.length - 1 - index, preceding: index }),
  );
}
