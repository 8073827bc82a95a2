/**
 * @module cluster-core/probes/examine
 *
 * Examines peers from one place in the network: what their names resolve to, and what answers there over TCP
 * and UDP. It speaks the protocol of the cluster but does not join it. A running replica uses the sockets of
 * its cluster port, `tocsin doctor` opens its own. `checks.ts` interprets the results.
 *
 * A missing answer alone says nothing about the network, because either process may have been paused. So the
 * results distinguish these cases.
 */
import { AppError, ignoreAppError, messageOf, withTimeout, type Seams } from '@tocsin/kernel';
import type { Cancel, HostPort, StreamLink } from '@tocsin/kernel';
import { hostPortOf } from '../memberlist/address.ts';
import { sendRequest } from '../memberlist/exchange.ts';
import { messageType } from '../memberlist/messages.ts';
import { encodeStreamMessage } from '../memberlist/stream-message.ts';
import type { PushPull } from '../memberlist/stream-message.ts';
import { requestForNothing } from '../peer/differences.ts';
import { resolvePeer } from '../peer/resolve-peer.ts';
import type { Resolver } from '../worker/seams.ts';
import { pingOf, type PingAddress } from './pinger.ts';
import type { Examination, PeerLookup, PeerProbe, TcpOutcome, ListedMember } from './examination.ts';

export interface ExamineDeps extends Pick<Seams, 'clock' | 'timers'> {
  readonly resolver: Resolver;
  /** Connections with the label and encryption of the cluster. */
  readonly streams: StreamLink;
  /** Connections without either, to find out what else answers. */
  readonly plainStreams: StreamLink;
  readonly ping: PingAddress;
}

interface ExamineSubject {
  /** Name of the member that examines; '' if it is not a member. */
  readonly name: string;
  readonly address: HostPort;
  readonly label: string;
  readonly isEncrypted: boolean;
  /** `--cluster.peer` */
  readonly peers: readonly string[];
  /** Addresses of known members. They are not asked for their list of members. */
  readonly members: readonly HostPort[];
}

const TCP_TIMEOUT_MS = 3000;
const PACKET_GAP_MS = 500;
/** An ack still counts when `roundTrip` has tried everything. */
const LATE_ACK_MS = 9000;
const PAUSE_TICK_MS = 250;
/** After a pause of this length, a deadline may have passed although the answer was there. */
const PAUSE_MS = 1000;
/** Single packets can get lost, but not this many in a row. */
const PACKET_TRIES = 4;
/** At most this many addresses are examined. In a larger cluster the first ones show the same problems. */
const MAX_PROBED = 64;
const MAX_LISTED = 256;

/** Never rejects. Takes about three seconds if a peer does not answer, and rarely more than ten. */
export async function examine(deps: ExamineDeps, subject: ExamineSubject): Promise<Examination> {
  const lookups = await Promise.all(subject.peers.map((peer) => lookUp(deps.resolver, peer)));
  const found = new Set([...lookups.flatMap(({ addresses }) => addresses), ...subject.members]);
  found.delete(subject.address);
  const probes = await Promise.all(
    [...found].slice(0, MAX_PROBED).map((address) => probe(deps, subject, address)),
  );
  const { address, label, isEncrypted } = subject;
  return { at: deps.clock.wall(), address, label, isEncrypted, lookups, probes };
}

async function lookUp(resolver: Resolver, peer: string): Promise<PeerLookup> {
  try {
    return { peer, addresses: await resolvePeer(resolver, peer) };
  } catch (thrown) {
    return { peer, addresses: [], error: messageOf(thrown) };
  }
}

async function probe(deps: ExamineDeps, subject: ExamineSubject, address: HostPort): Promise<PeerProbe> {
  const stopWatching = watchForPause(deps);
  const found = await probeAddress(deps, subject, address);
  const isInterrupted = stopWatching() && found.tcp !== 'answered' && found.tcp !== 'refused';
  return isInterrupted ? { address, tcp: 'interrupted' } : { address, ...found };
}

/** The returned function ends the watch, and says whether this thread was paused during it. */
function watchForPause({ clock, timers }: ExamineDeps): () => boolean {
  let tickedAt = clock.mono();
  let isPaused = false;
  let cancel: Cancel;
  const tick = (): void => {
    isPaused ||= clock.mono() - tickedAt > PAUSE_MS;
    tickedAt = clock.mono();
    cancel = timers.after(PAUSE_TICK_MS, tick);
  };
  tick();
  return () => {
    cancel();
    return isPaused || clock.mono() - tickedAt > PAUSE_MS;
  };
}

async function probeAddress(
  deps: ExamineDeps,
  subject: ExamineSubject,
  to: HostPort,
): Promise<Omit<PeerProbe, 'address'>> {
  const asking = subject.members.includes(to) ? pingOverTcp(deps, to) : requestState(deps, subject, to);
  const askAgain = async (): Promise<TcpOutcome> => {
    const { tcp } = await asking;
    return tcp === 'answered' ? (await pingOverTcp(deps, to)).tcp : tcp;
  };
  const [stream, packet] = await Promise.all([asking, roundTrip(deps, to, askAgain)]);
  return typeof packet === 'number' ? { ...stream, packetMs: packet } : { ...stream, tcp: packet };
}

// ---- packets ----------------------------------------------------------------------------------------

/**
 * Resolves with the milliseconds until the first ack, however late it is. Without one, the result is that of
 * `askAgain`. Only `answered` means that the packets were lost, because the peer has run since they were sent.
 */
async function roundTrip(
  deps: ExamineDeps,
  to: HostPort,
  askAgain: () => Promise<TcpOutcome>,
): Promise<number | TcpOutcome> {
  let onAck = (_ms: number): void => undefined;
  const ack = new Promise<number>((resolve) => (onAck = resolve));
  const ackSoon = (): Promise<number | undefined> =>
    withTimeout(deps.timers, PACKET_GAP_MS, 'the ping', ack).catch(() => undefined);
  for (let attempt = 0; attempt < PACKET_TRIES; attempt++) {
    void deps.ping(to, LATE_ACK_MS).then((ms) => ms !== undefined && onAck(ms));
    const ms = await ackSoon();
    if (ms !== undefined) return ms;
  }
  const tcp = await askAgain();
  return tcp === 'answered' ? ((await ackSoon()) ?? tcp) : tcp;
}

// ---- streams ----------------------------------------------------------------------------------------

type StreamResult = Omit<PeerProbe, 'address' | 'packetMs'>;

/**
 * Members answer this with their state, Tocsin replicas without their entries. It names no node, so the sender
 * does not become a member.
 */
const stateRequest: PushPull = { type: 'push-pull', join: false, nodes: [], userState: requestForNothing() };

/** Checks whether a member answers, without requesting its state. */
async function pingOverTcp(deps: ExamineDeps, to: HostPort): Promise<StreamResult> {
  try {
    await sendRequest({ ...deps, timeoutMs: TCP_TIMEOUT_MS }, to, pingOf(''));
    return { tcp: 'answered' };
  } catch (thrown) {
    return { tcp: await outcomeOf(deps, to, thrown) };
  }
}

async function requestState(deps: ExamineDeps, subject: ExamineSubject, to: HostPort): Promise<StreamResult> {
  try {
    const answer = await sendRequest({ ...deps, timeoutMs: TCP_TIMEOUT_MS }, to, stateRequest);
    if (answer.type !== 'push-pull') return { tcp: answer.type === 'err' ? 'closed' : 'other' };
    const listed = livingMembersOf(answer);
    const isElsewhere = subject.name !== '' && !listed.some(({ address }) => address === to);
    if (isElsewhere && (await isNamed(deps, to, subject.name)))
      return { tcp: 'answered', told: listed, isSelf: true };
    return { tcp: 'answered', told: listed };
  } catch (thrown) {
    return { tcp: await outcomeOf(deps, to, thrown) };
  }
}

/** Whether the member there has this name. Members do not answer pings with another one. */
async function isNamed(deps: ExamineDeps, to: HostPort, name: string): Promise<boolean> {
  return (
    (await sendRequest({ ...deps, timeoutMs: TCP_TIMEOUT_MS }, to, pingOf(name)).catch(ignoreAppError))
      ?.type === 'ack'
  );
}

function livingMembersOf({ nodes }: PushPull): readonly ListedMember[] {
  return nodes
    .filter(({ state }) => state === 'alive' || state === 'suspect')
    .slice(0, MAX_LISTED)
    .flatMap(({ name, addr, port }) => {
      const address = hostPortOf(addr, port);
      return address === undefined ? [] : [{ name, address }];
    });
}

async function outcomeOf(deps: ExamineDeps, to: HostPort, thrown: unknown): Promise<TcpOutcome> {
  if (!(thrown instanceof AppError)) throw thrown;
  if (thrown.facts['refused'] === true) return 'refused';
  if (thrown.facts['unanswered'] === true) return 'unanswered';
  if (thrown.facts['noTls'] === true) return 'no-tls';
  const hasAnswered = thrown.code === 'invalid' || thrown.facts['cutShort'] === true;
  return hasAnswered ? identify(deps, to) : 'silent';
}

/** Something other than a member of this cluster listens there. Its first byte shows what it is. */
async function identify(deps: ExamineDeps, to: HostPort): Promise<TcpOutcome> {
  const first = await firstByte(deps, to, encodeStreamMessage(stateRequest));
  if (first !== undefined) return protocols.get(first) ?? 'other';
  const second = await firstByte(deps, to, TLS_HELLO);
  return second !== undefined && protocols.get(second) === 'tls' ? 'tls' : 'closed';
}

const TLS_ALERT = 21;
const TLS_HANDSHAKE = 22;
const protocols: ReadonlyMap<number, TcpOutcome> = new Map([
  [messageType.compress, 'plain'],
  [messageType.pushPull, 'plain'],
  [messageType.err, 'plain'],
  [messageType.encrypt, 'encrypted'],
  [TLS_ALERT, 'tls'],
  [TLS_HANDSHAKE, 'tls'],
  ['H'.charCodeAt(0), 'http'],
]);

/** Undefined if the connection was closed or nothing came. */
async function firstByte(
  { plainStreams, timers }: ExamineDeps,
  to: HostPort,
  message: Uint8Array,
): Promise<number | undefined> {
  const stream = await plainStreams.dial(to, TCP_TIMEOUT_MS).catch(ignoreAppError);
  if (stream === undefined) return undefined;
  return new Promise((resolve) => {
    const finish = (byte: number | undefined): void => {
      cancel();
      stream.destroy();
      resolve(byte);
    };
    const cancel = timers.after(TCP_TIMEOUT_MS, () => finish(undefined));
    stream.on({ onBytes: (bytes) => finish(bytes[0]), onEnd: () => finish(undefined) });
    stream.write(message);
  });
}

/**
 * A ClientHello of TLS 1.2 with one common cipher. Any TLS server answers it with a TLS record, if only an
 * alert.
 */
const TLS_HELLO: Uint8Array = Uint8Array.from([
  ...[TLS_HANDSHAKE, 3, 1, 0, 45],
  ...[1, 0, 0, 41, 3, 3],
  ...Array.from({ length: 32 }, (_, index) => index),
  ...[0, 0, 2, 0xc0, 0x2f, 1, 0],
]);
