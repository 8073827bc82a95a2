import type { ByteStream, StreamLink, Timers } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { serveStreams } from './exchange.ts';
import { MAX_BUFFERED_BYTES } from './limits.ts';
import { encodeStreamMessage, type StreamMessage } from './stream-message.ts';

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

it.each([
  ['small', 100, 32],
  ['large', 6 * 1024 * 1024, 3],
])('answers a peer while another address does not read its %s answers', (_, bytes, answersMax) => {
  let accept: (stream: ByteStream) => void = none;
  const streams = { onStream: (each: typeof accept) => void (accept = each) } as unknown as StreamLink;
  const pushPull = (userState: Uint8Array): StreamMessage => ({
    type: 'push-pull',
    join: false,
    nodes: [],
    userState,
  });
  serveStreams(
    { streams, timers: { after: () => none } as unknown as Timers, timeoutMs: 1_000 },
    { onMessage: () => pushPull(new Uint8Array(bytes)), afterAnswer: none, onDropped: none },
  );
  const answered: string[] = [];
  const ask = (remote: string): void =>
    accept({
      remote,
      write: () => void answered.push(remote),
      end: none,
      destroy: none,
      on: ({ onBytes }) => onBytes(encodeStreamMessage(pushPull(new Uint8Array()))),
    });

  for (let port = 1; port <= 128; port++) ask(`10.0.0.66:${port}`);
  ask('10.0.0.1:1');
  expect(answered.slice(answersMax)).toEqual(['10.0.0.1:1']);
});
