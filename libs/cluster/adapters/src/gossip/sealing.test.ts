import type { ByteStream, HostPort, PacketLink, StreamLink } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { linkSealing, type Keys } from './sealing.ts';

const none = (): void => undefined;
const key = (bytes: number, value: number): Uint8Array => new Uint8Array(bytes).fill(value);
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** A member with encryption. `sent` contains what others can see on the network. */
function member(
  keys: Keys,
  label = '',
  isOptional = false,
): {
  keys: Keys;
  readonly sent: Uint8Array[];
  readonly heard: string[];
  readonly refused: string[];
  say(words: string): Uint8Array;
  receive(packet: Uint8Array): void;
} {
  const self = { keys, sent: [] as Uint8Array[], heard: [] as string[], refused: [] as string[] };
  let arrive: (packet: Uint8Array, from: HostPort) => void = none;
  const link: PacketLink = {
    local: '',
    send: (_, packet) => void self.sent.push(packet),
    onPacket: (receive) => void (arrive = receive),
    close: () => Promise.resolve(),
  };
  const sealed = linkSealing(() => self.keys, label, isOptional).packets(link, (reason) =>
    self.refused.push(reason),
  );
  sealed.onPacket((packet) => self.heard.push(text(packet)));
  return Object.assign(self, {
    say: (words: string) => (sealed.send('', Buffer.from(words)), self.sent.at(-1) ?? new Uint8Array(0)),
    receive: (packet: Uint8Array) => arrive(packet, ''),
  });
}

describe('encrypted gossip packets', () => {
  it.each([16, 24, 32])('can only be decrypted with the same key of %i bytes', (bytes) => {
    const [a, b, stranger] = [member([key(bytes, 1)]), member([key(bytes, 1)]), member([key(bytes, 2)])];
    const packet = a.say('a secret');
    expect(text(packet)).not.toContain('secret');
    expect(packet).toHaveLength('a secret'.length + linkSealing(() => [], '').overheadBytes);
    for (const each of [b, stranger]) each.receive(packet);
    expect([b.heard, stranger.heard, stranger.refused]).toEqual([['a secret'], [], ['encryption']]);
  });

  it('always arrive while keys are replaced in three steps, one member after the other', () => {
    const [old, fresh] = [key(32, 1), key(16, 2)];
    const members = [member([old]), member([old]), member([old])];
    let said = 0;
    for (const keys of [[old, fresh], [fresh, old], [fresh]]) {
      for (const changed of members) {
        changed.keys = keys;
        for (const speaker of members) {
          const packet = speaker.say(`${said++}`);
          for (const each of members) each.receive(packet);
        }
      }
    }
    for (const { heard, refused } of members) expect([heard.length, refused]).toEqual([said, []]);
  });

  it('are rejected if they are modified, truncated, unencrypted or have another label', () => {
    const [a, b, other] = [member([key(16, 1)], 'x'), member([key(16, 1)], 'x'), member([key(16, 1)], 'y')];
    const packet = a.say('words');
    const changed = packet.map((byte, index) => (index === 15 ? byte ^ 1 : byte));
    for (const bad of [changed, packet.subarray(0, 20), new Uint8Array(0), Buffer.from('words')])
      b.receive(bad);
    other.receive(packet);
    expect([b.heard, b.refused.length, other.refused]).toEqual([[], 4, ['encryption']]);
  });
});

describe('optional gossip encryption', () => {
  it('is only used for members that encrypt themselves', () => {
    const keys = [key(32, 1)];
    const [optional, strict] = [member(keys, '', true), member(keys)];
    expect(text(optional.say('hello'))).toBe('hello');
    optional.receive(strict.say('from strict'));
    strict.receive(optional.say('answer'));
    optional.receive(Buffer.from('from a real Alertmanager'));
    expect(text(optional.say('hello again'))).toBe('hello again');
    expect([optional.heard, strict.heard]).toEqual([['from strict', 'from a real Alertmanager'], ['answer']]);
    expect([optional.refused, strict.refused]).toEqual([[], []]);
  });
});

describe('an encrypted gossip stream', () => {
  /** Returns what the other side receives when `bytes` arrive in pieces. */
  function opened(bytes: Uint8Array, pieceBytes: number, keys: Keys): { heard: string[]; refused: string[] } {
    const [heard, refused]: [string[], string[]] = [[], []];
    let feed: (bytes: Uint8Array) => void = none;
    const stream: ByteStream = {
      remote: '',
      write: none,
      end: none,
      destroy: none,
      on: ({ onBytes }) => void (feed = onBytes),
    };
    const link = {
      onStream: (accept: (stream: ByteStream) => void) => accept(stream),
    } as unknown as StreamLink;
    linkSealing(() => keys, 'x')
      .streams(link, (reason) => refused.push(reason))
      .onStream((each) => each.on({ onBytes: (plain) => heard.push(text(plain)), onEnd: none }));
    for (let at = 0; at < bytes.length && refused.length === 0; at += pieceBytes)
      feed(bytes.subarray(at, at + pieceBytes));
    return { heard, refused };
  }

  it('delivers complete messages, even if they arrive in small pieces', async () => {
    const written: Uint8Array[] = [];
    const stream: ByteStream = {
      remote: '',
      write: (bytes) => void written.push(bytes),
      end: none,
      destroy: none,
      on: none,
    };
    const link = { dial: () => Promise.resolve(stream) } as unknown as StreamLink;
    const dialled = await linkSealing(() => [key(32, 1)], 'x')
      .streams(link, none)
      .dial('', 1);
    dialled.write(Buffer.from('all of it'));
    const [bytes = new Uint8Array(0)] = written;
    for (const pieceBytes of [1, 3, 5, 7, 1_000])
      expect(opened(bytes, pieceBytes, [key(16, 9), key(32, 1)])).toEqual({
        heard: ['all of it'],
        refused: [],
      });
    // A lasting connection carries many messages, and a piece may end anywhere.
    for (const pieceBytes of [1, 7, 50, 1_000])
      expect(opened(Buffer.concat([bytes, bytes, bytes]), pieceBytes, [key(32, 1)]).heard).toEqual(
        Array.from({ length: 3 }, () => 'all of it'),
      );
    expect(opened(bytes, 10, [key(32, 2)])).toEqual({ heard: [], refused: ['encryption'] });
    expect(opened(Buffer.from('in clear'), 10, [key(32, 1)])).toEqual({ heard: [], refused: ['encryption'] });
    expect(opened(Buffer.of(0x0a, 0xff, 0xff, 0xff, 0xff), 10, [key(32, 1)]).refused).toEqual(['limit']);
  });

  it('of a peer stays open while a stranger fills the memory for incomplete messages', () => {
    let accept: (stream: ByteStream) => void = none;
    const link = { onStream: (each: typeof accept) => void (accept = each) } as unknown as StreamLink;
    linkSealing(() => [key(32, 1)], 'x')
      .streams(link, none)
      .onStream((each) => each.on({ onBytes: none, onEnd: none }));
    const closed: string[] = [];
    const incomplete = Buffer.alloc(1024 * 1024);
    incomplete.set([0x0a, 1]);
    const strangers = Array.from({ length: 96 }, (_, port) => `10.0.0.66:${port}`);
    for (const remote of [...strangers, '10.0.0.1:1']) {
      const destroy = (): void => void closed.push(remote);
      accept({ remote, write: none, end: none, destroy, on: ({ onBytes }) => onBytes(incomplete) });
    }
    expect(closed).toEqual(['10.0.0.66:0']);
  });
});
