import type { ByteStream, HostPort, PacketLink, StreamLink } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { VirtualWorld } from '../testing/virtual-world.ts';
import {
  guardPackets,
  guardStreams,
  MAX_STREAMS_PER_ADDRESS,
  PACKET_ALLOWANCE,
  STREAM_ALLOWANCE,
} from './guard.ts';

const nothing = (): void => undefined;
const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const FLOOD = '10.0.0.66:1';
const MEMBER = '10.0.0.2:9094';

describe('limits on packets', () => {
  it('refuse a flood from one address, accept other addresses, and accept the first one again later', async () => {
    const world = new VirtualWorld({ seed: 1, turn });
    let arrive: (packet: Uint8Array, from: HostPort) => void = nothing;
    const link: PacketLink = {
      local: '',
      send: nothing,
      onPacket: (receive) => void (arrive = receive),
      close: () => Promise.resolve(),
    };
    const [heard, refused]: HostPort[][] = [[], []];
    guardPackets(link, world.clock, (_, from) => refused?.push(from)).onPacket((__, from) =>
      heard?.push(from),
    );
    const packet = new Uint8Array(1);
    for (let count = 0; count < PACKET_ALLOWANCE.burst + 10; count++) arrive(packet, FLOOD);
    arrive(packet, MEMBER);
    expect([heard?.length, heard?.at(-1), refused?.length]).toEqual([PACKET_ALLOWANCE.burst + 1, MEMBER, 10]);
    await world.run(1);
    arrive(packet, FLOOD);
    expect(heard?.at(-1)).toBe(FLOOD);
  });
});

describe('limits on connections', () => {
  const open = (): {
    dial(from: HostPort): void;
    world: VirtualWorld;
    accepted: ByteStream[];
    refused: string[];
    ends: (() => void)[];
  } => {
    const world = new VirtualWorld({ seed: 1, turn });
    let arrive: (stream: ByteStream) => void = nothing;
    const link: StreamLink = {
      local: '',
      dial: () => Promise.reject(new Error('not here')),
      onStream: (accept) => void (arrive = accept),
      close: () => Promise.resolve(),
    };
    const [accepted, refused, ends]: [ByteStream[], string[], (() => void)[]] = [[], [], []];
    guardStreams(link, world.clock, (reason) => refused.push(reason)).onStream((stream) => {
      accepted.push(stream);
      stream.on({ onBytes: nothing, onEnd: nothing });
    });
    const dial = (remote: HostPort): void => {
      const on: ByteStream['on'] = ({ onEnd }) => void ends.push(() => onEnd());
      arrive({ remote, write: nothing, end: nothing, destroy: nothing, on });
    };
    return { dial, world, accepted, refused, ends };
  };

  it('apply to the open connections of each address', () => {
    const { dial, accepted, refused, ends } = open();
    for (let port = 1; port <= MAX_STREAMS_PER_ADDRESS + 1; port++) dial(`10.0.0.66:${port}`);
    dial(MEMBER);
    expect([accepted.length, refused]).toEqual([MAX_STREAMS_PER_ADDRESS + 1, ['rate']]);
    ends[0]?.();
    dial(FLOOD);
    expect(refused).toHaveLength(1);
  });

  it('apply to the rate of new connections, even if each ends at once', () => {
    const { dial, refused, ends } = open();
    for (let count = 0; count < STREAM_ALLOWANCE.burst + 5; count++) {
      dial(FLOOD);
      ends.pop()?.();
    }
    expect(refused).toHaveLength(5);
  });
});
