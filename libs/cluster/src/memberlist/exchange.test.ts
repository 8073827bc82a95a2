import type { ByteStream, StreamLink, Timers } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { serveStreams } from './exchange.ts';
import { MAX_BUFFERED_BYTES } from './limits.ts';
import { encodeStreamMessage } from './stream-message.ts';

const none = (): void => undefined;

it('accepts the message of a peer while a stranger fills the memory for incomplete ones', () => {
  let accept: (stream: ByteStream) => void = none;
  const streams = { onStream: (each: typeof accept) => void (accept = each) } as unknown as StreamLink;
  const [heard, dropped]: [string[], string[]] = [[], []];
  serveStreams(
    { streams, timers: { after: () => none } as unknown as Timers, timeoutMs: 1_000 },
    {
      onMessage: (_, from) => void heard.push(from),
      afterAnswer: none,
      onDropped: (_, from) => dropped.push(from),
    },
  );
  const send = (remote: string, bytes: Uint8Array): void =>
    accept({ remote, write: none, end: none, destroy: none, on: ({ onBytes }) => onBytes(bytes) });
  const messageOf = (bytes: number): Uint8Array =>
    encodeStreamMessage({ type: 'user', payload: new Uint8Array(bytes) });

  const incomplete = messageOf(MAX_BUFFERED_BYTES / 96).subarray(0, MAX_BUFFERED_BYTES / 96);
  for (let port = 1; port <= 96; port++) send(`10.0.0.66:${port}`, incomplete);
  send('10.0.0.1:1', messageOf(100));
  expect([heard, dropped]).toEqual([['10.0.0.1:1'], ['10.0.0.66:1']]);
});
