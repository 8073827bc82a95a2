import { joinDelimited } from '@tocsin/contracts';
import type { Logger } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { ThrottledWarnings } from '../memberlist/throttled-warnings.ts';
import { GossipQueue } from '../peer/gossip-queue.ts';
import { encodeFullState, encodePart } from '../peer/part.ts';
import type { ChannelEntry } from '../port.ts';
import { plainCodec, plainEntry } from '../testing/plain-channel.ts';
import { EntryFlow, MAX_GOSSIP_BYTES } from './entry-flow.ts';
import type { FromWorker } from './messages.ts';
import { WorkerMeter } from './worker-meter.ts';

const silent = (): void => undefined;
const quiet: Logger = { debug: silent, info: silent, warn: silent, error: silent, with: () => quiet };
const entry = (key: string, seconds = 1, size = 10): ChannelEntry =>
  plainEntry({ key, seconds, expirySeconds: 2000, payload: new Uint8Array(size) });
const blob = (...entries: readonly ChannelEntry[]): Uint8Array =>
  joinDelimited(entries.map(({ bytes }) => bytes));
const badBlob = Uint8Array.of(200, 1, 2, 3);

function testEntryFlow(
  memberCount = 3,
  meter = new WorkerMeter(),
): {
  readonly flow: EntryFlow;
  readonly queue: GossipQueue;
  readonly posted: FromWorker[];
  readonly direct: string[];
  readonly oversize: Uint8Array[];
  readonly clock: { now: number };
  gossiped(): number[][];
} {
  const posted: FromWorker[] = [];
  const direct: string[] = [];
  const oversize: Uint8Array[] = [];
  const clock = { now: 1_000_000 };
  const queue = new GossipQueue({
    meter,
    retransmitMultiplier: 3,
    memberCount: () => memberCount,
    onQueued: () => undefined,
  });
  const flow = new EntryFlow({
    port: { post: (message) => void posted.push(message), onMessage: silent },
    meter,
    complaints: new ThrottledWarnings({ mono: () => 0, wall: () => 0 }, quiet),
    channels: ['nfl', 'sil'],
    now: () => clock.now,
    codecFor: (channel) => (channel === 'nfl' || channel === 'sil' ? plainCodec : undefined),
    sendDirectly: (channel, { key }) => void direct.push(`${channel} ${key}`),
    broadcast: (_, part) => (part.length > MAX_GOSSIP_BYTES ? void oversize.push(part) : queue.add(part)),
    relay: (part) => queue.add(part),
  });
  return {
    flow,
    queue,
    posted,
    direct,
    oversize,
    clock,
    gossiped: () => queue.take(2, 10_000).map((part) => [...part]),
  };
}

const keysOf = (posted: readonly FromWorker[]): string[] =>
  posted.flatMap((message) =>
    message.type === 'entries' ? message.batches.flatMap(({ entries }) => entries.map(({ key }) => key)) : [],
  );

describe('entries that replicas send directly', () => {
  it('are passed on even if a later part of the message is invalid, but then not acknowledged', () => {
    const { flow, posted } = testEntryFlow();
    flow.onDirect({ peer: 'b', seq: 1 }, [
      { channel: 'nfl', blob: blob(entry('good')) },
      { channel: 'sil', blob: badBlob },
    ]);
    expect(posted).toHaveLength(1);
    expect(keysOf(posted)).toEqual(['good']);
    expect(posted[0]).not.toHaveProperty('receipt');
  });

  it('are acknowledged although they are known, since the main thread may not have merged them yet', () => {
    const { flow, posted } = testEntryFlow();
    const receipt = { peer: 'b', seq: 1 };
    flow.onDirect(receipt, [{ channel: 'nfl', blob: blob(entry('a')) }]);
    flow.onDirect({ ...receipt, seq: 2 }, [{ channel: 'nfl', blob: blob(entry('a')) }]);
    expect(posted.map((message) => message.type === 'entries' && message.receipt?.seq)).toEqual([1, 2]);
    expect(keysOf(posted)).toEqual(['a']);
  });

  it('are gossiped to foreign peers, once', () => {
    const { flow, gossiped } = testEntryFlow();
    flow.onDirect({ peer: 'b', seq: 1 }, [{ channel: 'nfl', blob: blob(entry('a'), entry('big', 1, 900)) }]);
    flow.onDirect({ peer: 'b', seq: 2 }, [{ channel: 'nfl', blob: blob(entry('a')) }]);
    expect(gossiped()).toEqual([[...encodePart({ key: 'nfl', data: blob(entry('a')) })]]);
  });
});

describe('a full state', () => {
  it('with an invalid part delivers the parts before it', () => {
    const { flow, posted } = testEntryFlow();
    flow.onState(
      encodeFullState([
        { key: 'nfl', data: blob(entry('a')) },
        { key: 'unknown', data: blob(entry('x')) },
        { key: 'sil', data: badBlob },
        { key: 'nfl', data: blob(entry('b')) },
      ]),
    );
    expect(keysOf(posted)).toEqual(['a']);
  });

  it('with invalid data changes nothing', () => {
    const { flow, posted } = testEntryFlow();
    flow.onState(Uint8Array.of(255, 255, 255));
    flow.onUpdate({ key: 'nfl', data: badBlob }, badBlob);
    expect(flow.readPart(Uint8Array.of(10, 200))).toBeUndefined();
    expect(posted).toEqual([]);
  });
});

describe('an update', () => {
  it('is forwarded byte by byte if it changed something', () => {
    const { flow, posted, gossiped } = testEntryFlow();
    // A field that only newer peers know.
    const bytes = Uint8Array.from([...encodePart({ key: 'nfl', data: blob(entry('a')) }), 0x98, 0x06, 0x01]);
    const part = flow.readPart(bytes);
    if (part !== undefined) flow.onUpdate(part, bytes);
    if (part !== undefined) flow.onUpdate(part, bytes);
    expect(keysOf(posted)).toEqual(['a']);
    expect(gossiped()).toEqual([[...bytes]]);
  });

  it('that is outdated is answered with the newer entry, once a minute', () => {
    const { flow, posted, gossiped, oversize, clock } = testEntryFlow();
    flow.seed('sil', [entry('ended', 5), entry('large', 5, 900)]);
    const older = { key: 'sil', data: blob(entry('ended', 4), entry('large', 4)) };
    for (let times = 0; times < 3; times++) flow.onUpdate(older, encodePart(older));
    expect(gossiped()).toEqual([[...encodePart({ key: 'sil', data: blob(entry('ended', 5)) })]]);
    expect(oversize).toHaveLength(1);
    clock.now += 60_000;
    flow.onDirect({ peer: 'b', seq: 1 }, [{ channel: 'sil', blob: blob(entry('large', 4)) }]);
    expect(oversize).toHaveLength(2);
    expect(keysOf(posted)).toEqual([]);
  });

  it('above 700 bytes is not forwarded', () => {
    const { flow, posted, gossiped } = testEntryFlow();
    const part = { key: 'nfl', data: blob(entry('a', 1, 800)) };
    flow.onUpdate(part, encodePart(part));
    expect(keysOf(posted)).toEqual(['a']);
    expect(gossiped()).toEqual([]);
  });
});

describe('an entry of this replica', () => {
  it('is sent directly to Tocsin replicas, and by gossip or TCP to all members', () => {
    const { flow, direct, oversize, gossiped, posted } = testEntryFlow();
    flow.broadcast('nfl', entry('small'));
    flow.broadcast('sil', entry('large', 1, 900));
    flow.broadcast('nfl', entry('small'));
    expect(direct).toEqual(['nfl small', 'sil large']);
    expect(gossiped()).toHaveLength(1);
    expect(oversize).toHaveLength(1);
    expect(posted).toEqual([]);
  });

  it('is not sent if the worker has a newer one', () => {
    const { flow, direct } = testEntryFlow();
    flow.seed('nfl', [entry('a', 5)]);
    flow.broadcast('nfl', entry('a', 4));
    flow.broadcast('nfl', entry('a', 5));
    expect(direct).toEqual([]);
  });

  it('is not queued while there are no other members', () => {
    const { flow, queue } = testEntryFlow(1);
    flow.broadcast('nfl', entry('a'));
    expect(queue.size).toBe(0);
  });
});

it('entries of an unknown tenant are passed on when it is added', () => {
  const { flow, posted } = testEntryFlow();
  flow.onUpdate({ key: 'sil', data: blob(entry('a')) }, new Uint8Array());
  posted.length = 0;
  flow.seed('sil', [entry('b')]);
  flow.seed('nfl', [entry('c')]);
  expect(keysOf(posted)).toEqual(['a']);
});

it('messages and bytes are counted in the metrics of Alertmanager', () => {
  const meter = new WorkerMeter();
  const { flow, queue } = testEntryFlow(3, meter);
  const state = encodeFullState([{ key: 'nfl', data: blob(entry('a')) }]);
  flow.onState(state);
  flow.localState();
  const part = encodePart({ key: 'nfl', data: blob(entry('a')) });
  queue.take(3, 1000);
  const counted = Object.fromEntries(
    meter.flush().map(({ metric, labels, value }) => [`${metric} ${labels['msg_type']}`, value]),
  );
  expect(counted).toMatchObject({
    'messagesReceived full_state': 1,
    'messagesReceivedSize full_state': state.length,
    'messagesSent full_state': 1,
    'messagesSent update': 1,
    'messagesSentSize update': part.length,
  });
  expect(meter.flush()).toEqual([]);
});
