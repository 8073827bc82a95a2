/**
 * Packets and streams to the cluster port of one member that lives through all of them: messages as
 * peers send them, with odd contents, wrapped and cut in every way, then damaged.
 */
import {
  clusterMetrics,
  gossipConfig,
  startGossipCore,
  WorkerMeter,
  compoundOf,
  compressIfSmaller,
  compressMessage,
  encodeEnvelope,
  encodeFullState,
  encodeMessage,
  encodePart,
  encodeStreamMessage,
  openPacket,
  wireStates,
  withCrc,
  type GossipPort,
  type EnvelopeBody,
  type PacketMessage,
  type PushNode,
  type StreamMessage,
} from '@tocsin/cluster-core';
import { VirtualWorld } from '@tocsin/cluster-core/testing';
import { encodeNflogBlob, encodeSilenceBlob, splitNflog, splitSilences } from '@tocsin/contracts';
import { AppError, type ByteStream, type HostPort } from '@tocsin/kernel';
import { Maker, wellFormed } from './maker.ts';
import { GROWTH_BYTES_MAX, usedBytes } from './memory.ts';
import { Finding, fuzz, type FuzzTarget, type Outcome, type Tally } from './target.ts';
import { entryBytes, silenceBytes } from './wire-target.ts';

const SELF = 'self';
const ADDRESS = '10.0.0.1:9094';
/** Virtual time that passes after each input: loops run, suspicions end, limits for each address recover. */
const STEP_MS = 5;
const INPUTS_PER_STEP = 20;
const INPUTS_PER_PROOF_OF_LIFE = 500;
const VERSIONS = Uint8Array.of(1, 5, 2, 0, 0, 0);
const none = (): void => undefined;

class GossipTarget implements FuzzTarget {
  readonly name = 'gossip';
  readonly #world = new VirtualWorld({
    seed: 'gossip',
    turn: () => new Promise((resolve) => void setImmediate(resolve)),
  });
  readonly #sent: Uint8Array[] = [];
  #onPacket: (packet: Uint8Array, from: HostPort) => void = none;
  #onStream: (stream: ByteStream) => void = none;
  #inputs = 0;
  #refused = 0;

  constructor() {
    const { clock, timers, random } = this.#world;
    const meter = new WorkerMeter();
    const count = meter.add.bind(meter);
    meter.add = (spec, value, labels): void => {
      if (spec.name === clusterMetrics.refusedMessages.name) this.#refused++;
      count(spec, value, labels);
    };
    const closed = (): Promise<void> => Promise.resolve();
    const toMain = { start: none };
    const port: GossipPort = {
      post: none,
      onMessage: (handle) => void (toMain.start = (): void => handle({ type: 'start' })),
    };
    startGossipCore(
      {
        clock,
        timers,
        random,
        meter,
        packets: {
          local: ADDRESS,
          send: (_, packet) => void (this.#sent[0] = packet),
          onPacket: (receive) => void (this.#onPacket = receive),
          close: closed,
        },
        streams: {
          local: ADDRESS,
          dial: (to) => Promise.reject(new AppError('unavailable', `${to}: nobody is there`)),
          onStream: (accept) => void (this.#onStream = accept),
          close: closed,
        },
        resolver: { resolve: () => Promise.resolve([]) },
        stall: { mainStamp: () => clock.mono(), stampWorker: none },
        codecFor: (channel) =>
          channel === 'nfl'
            ? { split: splitNflog }
            : channel === 'sil'
              ? { split: splitSilences }
              : undefined,
        onMainDead: none,
      },
      gossipConfig({ name: SELF, advertiseAddress: ADDRESS }),
      port,
    );
    toMain.start();
  }

  async run(maker: Maker): Promise<Outcome> {
    const refused = this.#refused;
    const from = `10.0.${maker.random.below(4)}.${maker.random.below(250)}:${1 + maker.random.below(60_000)}`;
    const isStream = maker.chance(5);
    const bytes = isStream ? streamBytes(maker) : packetBytes(maker);
    try {
      if (isStream !== maker.chance(20)) this.#stream(maker, bytes, from);
      else this.#onPacket(bytes, from);
      if (++this.#inputs % INPUTS_PER_STEP === 0) await this.#world.run(INPUTS_PER_STEP * STEP_MS);
    } catch (error) {
      throw new Finding('the member threw', Buffer.from(bytes).toString('hex'), error);
    }
    if (this.#inputs % INPUTS_PER_PROOF_OF_LIFE === 0) this.#proveLife();
    return this.#refused > refused ? 'refused' : 'accepted';
  }

  #stream(maker: Maker, bytes: Uint8Array, remote: HostPort): void {
    const heard: { onBytes: (bytes: Uint8Array) => void; onEnd: (error?: Error) => void }[] = [];
    let isOpen = true;
    const close = (): void => void (isOpen = false);
    this.#onStream({
      remote,
      write: none,
      end: close,
      destroy: close,
      on: (handlers) => heard.push(handlers),
    });
    const [handlers] = heard;
    const piece = maker.chance(3) ? 1 + maker.random.below(50) : bytes.length + 1;
    for (let at = 0; at < bytes.length && isOpen; at += piece)
      handlers?.onBytes(bytes.subarray(at, at + piece));
    handlers?.onEnd();
  }

  /** Whatever came, it answers a ping with the right ack. */
  #proveLife(): void {
    const seqNo = this.#inputs;
    const source = { sourceAddr: new Uint8Array(0), sourcePort: 0, sourceNode: '' };
    this.#onPacket(encodeMessage({ type: 'ping', node: SELF, seqNo, ...source }), '10.0.9.9:1');
    const { messages } = openPacket(this.#sent[0] ?? new Uint8Array(1));
    if (!messages.some((message) => message.type === 'ack' && message.seqNo === seqNo))
      throw new Finding('a ping was not answered', messages);
  }
}

/** `runs` inputs to one member; what they leave in memory is a finding when it is too much. */
export async function fuzzGossip(seed: string, runs: number): Promise<Tally> {
  const target = new GossipTarget();
  const run = (each: string, count: number): Promise<Tally> =>
    fuzz(
      target,
      each,
      (one) => new Maker(one),
      (done) => done >= count,
    );
  // What is made once, by the fuzzer as well, does not count.
  await run(`${seed}/first`, Math.min(2_000, runs / 2));
  const before = usedBytes();
  const tally = await run(seed, runs);
  const growth = usedBytes() - before;
  const findings =
    growth < GROWTH_BYTES_MAX
      ? []
      : [`memory grew by ${growth} bytes, at most ${GROWTH_BYTES_MAX} are allowed`];
  return {
    ...tally,
    target: `gossip (memory grew by ${(growth / 1e6).toFixed(1)} MB)`,
    findings: [...tally.findings, ...findings],
  };
}

const nodeName = (maker: Maker): string =>
  maker.chance(4) ? SELF : maker.chance(3) ? wellFormed(maker.text()) : `member-${maker.random.below(40)}`;
const address = (maker: Maker): Uint8Array =>
  maker.chance(10)
    ? maker.random.bytes(maker.random.below(20))
    : Uint8Array.of(10, 0, 0, maker.random.below(9));
const port = (maker: Maker): number => maker.pick([9094, 9094, 0, 65_535]);
const versions = (maker: Maker): Uint8Array => (maker.chance(10) ? maker.random.bytes(6) : VERSIONS);
const incarnation = (maker: Maker): number => maker.pick([0, 1, 2, 3, 0xffff_ffff, maker.random.below(100)]);
const meta = (maker: Maker): Uint8Array =>
  maker.random.bytes(maker.chance(50) ? 5_000 : maker.random.below(3));

function anyMessage(maker: Maker): PacketMessage {
  const seqNo = maker.random.below(200);
  const source = { sourceAddr: address(maker), sourcePort: port(maker), sourceNode: nodeName(maker) };
  const node = nodeName(maker);
  switch (maker.pick(['ping', 'indirect-ping', 'ack', 'nack', 'suspect', 'dead', 'alive', 'user'] as const)) {
    case 'ping':
      return { type: 'ping', node, seqNo, ...source };
    case 'indirect-ping':
      return {
        type: 'indirect-ping',
        node,
        seqNo,
        nack: true,
        port: port(maker),
        target: address(maker),
        ...source,
      };
    case 'ack':
      return { type: 'ack', seqNo, payload: undefined };
    case 'nack':
      return { type: 'nack', seqNo };
    case 'suspect':
      return { type: 'suspect', node, from: nodeName(maker), incarnation: incarnation(maker) };
    case 'dead':
      return {
        type: 'dead',
        node,
        from: maker.chance(2) ? node : nodeName(maker),
        incarnation: incarnation(maker),
      };
    case 'alive': {
      const where = { addr: address(maker), port: port(maker) };
      return {
        type: 'alive',
        node,
        ...where,
        incarnation: incarnation(maker),
        meta: meta(maker),
        vsn: versions(maker),
      };
    }
    case 'user':
      return { type: 'user', payload: partBytes(maker) };
  }
}

function partBytes(maker: Maker): Uint8Array {
  if (maker.chance(3)) {
    const from = nodeName(maker);
    const data = encodeEnvelope({ from, seq: maker.random.below(50), body: envelopeBody(maker) });
    return encodePart({ key: 'tocsin/1', data: maker.chance(4) ? maker.damagedBytes(data) : data });
  }
  const key = maker.pick(['nfl', 'sil', wellFormed(maker.text())]);
  return encodePart({ key, data: blob(maker, key) });
}

/** Making entries takes longer than reading them: each blob is used, and damaged, many times. */
const blobs = new Map<string, Uint8Array[]>();
const BLOBS_MAX = 500;
const BLOB_BYTES_MAX = 4_000;

function blob(maker: Maker, key: string): Uint8Array {
  const made = blobs.get(key === 'sil' ? 'sil' : 'nfl') ?? [];
  blobs.set(key === 'sil' ? 'sil' : 'nfl', made);
  if (made.length < BLOBS_MAX) {
    const bytes =
      key === 'sil'
        ? encodeSilenceBlob(maker.times(3, () => ({ bytes: silenceBytes(maker) })))
        : encodeNflogBlob(maker.times(3, () => ({ bytes: entryBytes(maker) })));
    if (bytes.length <= BLOB_BYTES_MAX) made.push(bytes);
  }
  const bytes = made.length === 0 ? new Uint8Array(0) : maker.pick(made);
  return maker.chance(4) ? maker.damagedBytes(bytes) : bytes;
}

function envelopeBody(maker: Maker): EnvelopeBody {
  const hello = { capabilities: maker.times(3, () => wellFormed(maker.text())), configurationHash: 'x' };
  const times = { wallMs: maker.random.below(2 ** 40), monoMs: maker.random.below(2 ** 40) };
  return maker.pick<EnvelopeBody>([
    { type: 'hello', ...hello, ...times, isAnswer: maker.chance(2) },
    {
      type: 'heartbeat',
      wallMs: times.wallMs,
      activity: {
        leases: maker.times(3, () => ({
          key: wellFormed(maker.text()),
          hasFailed: maker.chance(2),
          ageMs: maker.random.below(2 ** 40),
          pauseMs: maker.random.below(2 ** 40),
        })),
        delivered: maker.times(3, () => wellFormed(maker.text())),
      },
    },
    {
      type: 'claims',
      questions: [{ key: wellFormed(maker.text()), id: maker.random.below(50) }],
      answers: [{ id: maker.random.below(50), isLeased: maker.chance(2) }],
    },
    { type: 'stalled' },
    { type: 'entries', batches: maker.times(3, () => ({ channel: 'nfl', blob: blob(maker, 'nfl') })) },
    { type: 'receipt', seqs: maker.times(5, () => maker.random.below(50)) },
  ]);
}

function packetBytes(maker: Maker): Uint8Array {
  if (maker.chance(20)) return maker.random.bytes(maker.random.below(1_500));
  const [first = new Uint8Array(0), ...others] = maker.times(6, () => encodeMessage(anyMessage(maker)));
  let bytes = others.length === 0 ? first : compoundOf([first, ...others]);
  if (maker.chance(3)) bytes = maker.chance(2) ? compressMessage(bytes) : compressIfSmaller(bytes);
  if (maker.chance(8)) bytes = maker.damagedBytes(bytes);
  if (maker.chance(3)) bytes = withCrc(bytes);
  return maker.chance(6) ? maker.damagedBytes(bytes) : bytes;
}

function streamBytes(maker: Maker): Uint8Array {
  const node = (): PushNode => ({
    addr: address(maker),
    port: port(maker),
    incarnation: incarnation(maker),
    meta: meta(maker),
    name: nodeName(maker),
    state: maker.pick(wireStates),
    vsn: versions(maker),
  });
  const parts = (): Uint8Array =>
    encodeFullState(['nfl', 'sil'].map((key) => ({ key, data: blob(maker, key) })));
  const said: StreamMessage = maker.chance(4)
    ? { type: 'user', payload: partBytes(maker) }
    : { type: 'push-pull', join: maker.chance(2), nodes: maker.times(8, node), userState: parts() };
  const bytes = encodeStreamMessage(said);
  return maker.chance(3) ? maker.damagedBytes(bytes) : bytes;
}
