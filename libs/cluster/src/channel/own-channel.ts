/**
 * @module cluster/channel/own-channel
 *
 * Messages that only Tocsin replicas exchange, in addition to the gossip that foreign peers take part in
 * (docs/architecture.md, "The cluster"): which members are Tocsin replicas, whether their main threads run, and entries
 * until the main thread of the other replica has merged them.
 *
 * Invariants
 *  - A member that has never sent a Hello gets nothing but our Hello.
 *  - A replica is absent when it was heard before and is silent now, or when it refused a connection. One
 *    that we have not heard yet is not absent, since it may not know us yet.
 *  - UDP may be blocked in one or both directions. A replica that receives nothing although a TCP connection
 *    works asks the other one to use TCP for a while. An entry that two packets did not deliver goes over TCP
 *    in any case.
 */
import { AppError } from '@tocsin/kernel';
import type { Cancel, Clock, Logger, MonoMs, Timers } from '@tocsin/kernel';
import { joinDelimited } from '@tocsin/wire';
import type { ThrottledWarnings } from '../memberlist/throttled-warnings.ts';
import { encodePart } from '../peer/part.ts';
import type { ChannelEntry, ChannelName, PeerFacts } from '../port.ts';
import { decodeEnvelope, encodeEnvelope, OWN_CHANNEL } from './envelope.ts';
import type {
  Acknowledgement,
  Activity,
  BlobBatch,
  Envelope,
  EnvelopeBody,
  Heartbeat,
  Hello,
  ReplicaStatus,
} from './envelope.ts';
import { Outbox } from './outbox.ts';
import type { OutboxItem } from './outbox.ts';

/** Larger messages go over TCP. Like in Alertmanager, this is half of a packet. */
const MAX_PACKET_PART_BYTES = 700;
const ABSENT_MS = 2500;
/**
 * Used instead for a replica that answers over TCP, since its heartbeats are about to be sent over TCP, too.
 */
const ABSENT_DESPITE_TCP_MS = 2 * ABSENT_MS;
/** A replica that is silent for this long gets a ping over TCP. */
const TCP_PING_AFTER_MS = 1200;
/** Pings an absent replica this often, since it may be alive and only its packets may be lost. */
const TCP_PING_ABSENT_MS = 5000;
/** Capability in a Hello: "your packets do not reach me, use TCP". */
const OVER_TCP = 'over-tcp';
/** Capability in a Hello: "I exchange alerts". */
const ALERTS = 'alerts';
/** For how long TCP is used. If packets are still lost afterwards, the other replica asks again in time. */
const OVER_TCP_MS = 10_000;
const OVER_TCP_MAX_MS = 600_000;
const ASK_AGAIN_MS = 1_000;
/** Small messages being sent to one replica over TCP. Further ones are dropped, as packets would be. */
const SMALL_STREAMS_MAX = 8;
/** The same for messages about alerts. Lost ones are repaired by later exchanges. */
const ALERT_STREAMS_MAX = 8;
/** From this attempt on, an entry is sent over TCP. */
const STREAM_ATTEMPT = 3;
const CLAIM_INTERVAL_MS = 120;
/** After this many unanswered questions, silence counts as consent. */
const CLAIM_ROUNDS = 4;
/** A replica whose heartbeats arrive during this many questions is running and does not receive them. */
const CLAIM_HEARTBEATS = 2;
/** Delays between Hellos to a member that does not answer. The last one repeats. */
const HELLO_RETRY_MS: readonly number[] = [1000, 10_000];

/** Every 20th heartbeat contains the status, which is every 10 seconds. */
const STATUS_EVERY = 20;
/** The clock skew is the highest value of this many heartbeats, because the fastest one is the most exact. */
const SKEW_SAMPLES = 20;

export interface TcpPing {
  readonly outcome: 'answered' | 'refused' | 'silent';
}

interface OwnChannelDeps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly complaints: ThrottledWarnings;
  name(): string;
  /** Sequence numbers start here; any number below 2^50. */
  readonly firstSeq: number;
  readonly exchangesAlerts: boolean;
  send(peer: string, payload: Uint8Array): void;
  sendReliably(peer: string, payload: Uint8Array): Promise<void>;
  pingOverTcp(peer: string): Promise<TcpPing['outcome']>;
  /**
   * Must merge the entries, pass them to the main thread, and call `acknowledge` when that has merged them.
   */
  onEntries(peer: string, seq: number, batches: readonly BlobBatch[]): void;
  /** The main thread of a replica has merged these entries, `tookMs` after they were first sent. */
  onAcknowledged(peer: string, items: readonly OutboxItem[], tookMs: number): void;
  onActivity(peer: string, seq: number, activity: Activity): void;
  onClaim(peer: string, seq: number, id: number, key: string): void;
  onClaimAnswer(peer: string, seq: number, id: number, isHeld: boolean): void;
  /** A present replica did not answer. This counts as consent. */
  onClaimUnanswered(): void;
  onAlerts(peer: string, message: Uint8Array): void;
  /** Which members are Tocsin replicas, or which are absent, has changed. */
  onChange(): void;
  onResent(): void;
  onEntriesDropped(entries: number): void;
}

interface ClaimRequest {
  readonly id: number;
  readonly key: string;
  /** Empty when the claim has ended. */
  readonly peers: readonly string[];
  /** The replica whose silence does not count as consent. */
  readonly needed: string;
}

interface Claim {
  readonly id: number;
  readonly key: string;
  rounds: number;
  /** Replicas that have not answered, by name. */
  readonly waitingFor: Map<string, { readonly isNeeded: boolean; heartbeats: number; roundsHeard: number }>;
  cancel: Cancel;
}

interface Peer {
  readonly name: string;
  heartbeats: number;
  readonly outbox: Outbox;
  isTocsin: boolean;
  exchangesAlerts: boolean;
  alertStreams: number;
  hellos: number;
  cancelHello: Cancel;
  heardAt: MonoMs | undefined;
  isAbsent: boolean;
  hasRefused: boolean;
  /** It has answered a ping over TCP since its last heartbeat. */
  hasAnswered: boolean;
  isPinging: boolean;
  pingedAt: MonoMs;
  isStreaming: boolean;
  smallStreams: number;
  overTcpUntil: MonoMs;
  overTcpMs: number;
  askedAt: MonoMs;
  dueTimer: { readonly at: MonoMs; readonly cancel: Cancel } | undefined;
  /** Its last message said that it holds no leases. */
  isIdle: boolean;
  roundTripMs: number | undefined;
  propagationMs: number | undefined;
  /** Its wall clock minus ours. Each value is too low by the time that the message was on its way. */
  skews: number[];
  status: ReplicaStatus | undefined;
}

export class OwnChannel {
  readonly #deps: OwnChannelDeps;
  readonly #peers = new Map<string, Peer>();
  readonly #claims = new Map<number, Claim>();
  #lastSeq: number;
  /** Silence before this moment proves nothing, because this thread did not run. */
  #listeningSince: MonoMs;
  #status: ReplicaStatus | undefined;
  #heartbeats = 0;

  constructor(deps: OwnChannelDeps) {
    this.#deps = deps;
    this.#lastSeq = deps.firstSeq;
    this.#listeningSince = deps.clock.mono();
  }

  isTocsin(name: string): boolean {
    return this.#peers.get(name)?.isTocsin ?? false;
  }

  isAbsent(name: string): boolean {
    return this.#peers.get(name)?.isAbsent ?? false;
  }

  /** Whether both replicas exchange alerts. */
  exchangesAlertsWith(name: string): boolean {
    return this.#peers.get(name)?.exchangesAlerts ?? false;
  }

  /** Number of entries that at least one present replica has not acknowledged. */
  unacknowledged(): number {
    let sum = 0;
    for (const peer of this.#peers.values()) if (!peer.isAbsent) sum += peer.outbox.size;
    return sum;
  }

  onJoin(name: string): void {
    this.onLeave(name);
    const peer: Peer = {
      name,
      heartbeats: 0,
      outbox: new Outbox(() => ++this.#lastSeq),
      isTocsin: false,
      exchangesAlerts: false,
      alertStreams: 0,
      hellos: 0,
      cancelHello: () => undefined,
      heardAt: undefined,
      isAbsent: false,
      hasRefused: false,
      hasAnswered: false,
      isPinging: false,
      pingedAt: -Infinity,
      isStreaming: false,
      smallStreams: 0,
      overTcpUntil: -Infinity,
      overTcpMs: OVER_TCP_MS,
      askedAt: -Infinity,
      dueTimer: undefined,
      isIdle: true,
      roundTripMs: undefined,
      propagationMs: undefined,
      skews: [],
      status: undefined,
    };
    this.#peers.set(name, peer);
    this.#sayHello(peer);
  }

  onLeave(name: string): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    peer.cancelHello();
    peer.dueTimer?.cancel();
    this.#peers.delete(name);
  }

  stop(): void {
    for (const id of this.#claims.keys()) this.#endClaim(id);
    for (const name of this.#peers.keys()) this.onLeave(name);
  }

  /** Sends an entry of this replica to all others until they acknowledge it. */
  broadcast(channel: ChannelName, entry: ChannelEntry): void {
    for (const peer of this.#peers.values()) {
      if (!peer.isTocsin) continue;
      const dropped = peer.outbox.add({ channel, entry });
      if (dropped > 0) this.#deps.onEntriesDropped(dropped);
      this.#armOutbox(peer);
    }
  }

  /** To be called while the main thread of this replica runs. */
  heartbeat(activity: Activity): void {
    const status = this.#heartbeats++ % STATUS_EVERY === 0 ? this.#status : undefined;
    const wallMs = Math.max(0, this.#deps.clock.wall());
    this.#sendToAll({ type: 'heartbeat', wallMs, activity, ...(status && { status }) });
  }

  /** To be called when the main thread of this replica has stopped responding. */
  stalled(): void {
    this.#sendToAll({ type: 'stalled' });
  }

  /**
   * The status is sent with the next heartbeat if a configuration has changed, otherwise within 10 seconds.
   */
  setStatus(status: ReplicaStatus): void {
    const { configurationHash, tenantsHash } = this.#status ?? {};
    if (status.configurationHash !== configurationHash || status.tenantsHash !== tenantsHash)
      this.#heartbeats = 0;
    this.#status = status;
  }

  /**
   * Asks until all replicas have answered. Half a second of silence counts as consent, except from the
   * replica that is `needed`: it may have paused while it is sending. That one consents when it becomes
   * absent, or when its heartbeats arrive although it does not answer.
   *
   * This counts rounds, not time. After a pause of this thread, its timers run before it reads the answers
   * that have arrived meanwhile.
   */
  claim({ peers, needed, id, key }: ClaimRequest): void {
    this.#endClaim(id);
    if (peers.length === 0) return;
    const waitingFor = new Map(
      peers.map((name) => {
        const heartbeats = this.#peers.get(name)?.heartbeats ?? 0;
        return [name, { isNeeded: name === needed, heartbeats, roundsHeard: 0 }];
      }),
    );
    const claim: Claim = { id, key, rounds: 0, waitingFor, cancel: () => undefined };
    this.#claims.set(id, claim);
    this.#ask(claim);
  }

  #ask(claim: Claim): void {
    const { id, key, waitingFor } = claim;
    for (const [name, asked] of waitingFor) {
      const peer = this.#peers.get(name);
      if (peer !== undefined) this.#send(peer, { type: 'claim', id, key });
      if (peer === undefined || peer.isAbsent) {
        this.#onClaimAnswer(name, 0, id, false);
        continue;
      }
      if (peer.heartbeats > asked.heartbeats) asked.roundsHeard++;
      asked.heartbeats = peer.heartbeats;
      const isUnreached = peer.heardAt === undefined || asked.roundsHeard >= CLAIM_HEARTBEATS;
      if (claim.rounds < CLAIM_ROUNDS || (asked.isNeeded && !isUnreached)) continue;
      this.#deps.onClaimUnanswered();
      this.#onClaimAnswer(name, 0, id, false);
    }
    claim.rounds++;
    if (waitingFor.size > 0)
      claim.cancel = this.#deps.timers.after(CLAIM_INTERVAL_MS, () => this.#ask(claim));
  }

  #onClaimAnswer(peer: string, seq: number, id: number, isHeld: boolean): void {
    const claim = this.#claims.get(id);
    claim?.waitingFor.delete(peer);
    if (claim?.waitingFor.size === 0) this.#endClaim(id);
    this.#deps.onClaimAnswer(peer, seq, id, isHeld);
  }

  #endClaim(id: number): void {
    this.#claims.get(id)?.cancel();
    this.#claims.delete(id);
  }

  answerClaim(peerName: string, id: number, isHeld: boolean): void {
    const peer = this.#peers.get(peerName);
    if (peer !== undefined) this.#send(peer, { type: 'claim-answer', id, isHeld });
  }

  /** The message may be lost. Nothing is sent to a replica that does not exchange alerts. */
  sendAlerts(peerName: string, message: Uint8Array, mayBePacket: boolean): void {
    const peer = this.#peers.get(peerName);
    if (peer?.exchangesAlerts !== true) return;
    const part = this.#wrap(++this.#lastSeq, { type: 'alerts', message });
    const isPacket = mayBePacket && part.length <= MAX_PACKET_PART_BYTES;
    if (isPacket && this.#deps.clock.mono() >= peer.overTcpUntil) return this.#deps.send(peer.name, part);
    // Messages about alerts have streams of their own, so that heartbeats and leases do not wait for them.
    if (peer.alertStreams >= ALERT_STREAMS_MAX) return;
    peer.alertStreams++;
    void this.#stream(peer, part).finally(() => peer.alertStreams--);
  }

  onRoundTrip(name: string, roundTripMs: number): void {
    const peer = this.#peers.get(name);
    if (peer !== undefined) peer.roundTripMs = roundTripMs;
  }

  facts(): readonly PeerFacts[] {
    return [...this.#peers.values()].map(({ name, roundTripMs, propagationMs, skews, status }) => ({
      name,
      ...(roundTripMs !== undefined && { roundTripMs }),
      ...(propagationMs !== undefined && { propagationMs }),
      ...(skews.length > 0 && { clockSkewMs: Math.max(...skews) + (roundTripMs ?? 0) / 2 }),
      ...(status && { status }),
    }));
  }

  /** Tells a replica that our main thread has merged its envelopes. */
  acknowledge(peerName: string, seqs: readonly number[]): void {
    const peer = this.#peers.get(peerName);
    if (peer !== undefined) this.#send(peer, { type: 'ack', seqs });
  }

  /** `data` is the content of a message with the key `OWN_CHANNEL`. Throws AppError `invalid`. */
  receive(data: Uint8Array): void {
    const envelope = decodeEnvelope(data);
    if (envelope === undefined || envelope.from === this.#deps.name()) return;
    const peer = this.#peers.get(envelope.from);
    // If the sender is not a member yet, gossip introduces it soon. It then sends its Hello and entries
    // again.
    if (peer !== undefined) this.#handle(peer, envelope);
  }

  /** Checks for silent replicas. To be called several times a second. */
  tick(now: MonoMs): void {
    for (const peer of this.#peers.values()) {
      if (!peer.isTocsin || peer.heardAt === undefined) continue;
      const silentMs = now - Math.max(peer.heardAt, this.#listeningSince);
      const mustPing = !peer.isAbsent || now - peer.pingedAt > TCP_PING_ABSENT_MS;
      if (silentMs > TCP_PING_AFTER_MS && !peer.isPinging && mustPing) this.#pingOverTcp(peer);
      this.#updatePresence(peer, silentMs);
    }
  }

  /** This thread did not run for a while, so silence during that time proves nothing. */
  resume(now: MonoMs): void {
    this.#listeningSince = now;
  }

  #handle(peer: Peer, { seq, body }: Envelope): void {
    switch (body.type) {
      case 'hello':
        return this.#onHello(peer, body);
      case 'heartbeat':
        return this.#onHeartbeat(peer, seq, body);
      case 'stalled':
        return this.#onStalled(peer);
      case 'claim':
        peer.isIdle = false;
        return this.#deps.onClaim(peer.name, seq, body.id, body.key);
      case 'claim-answer':
        peer.isIdle &&= !body.isHeld;
        return this.#onClaimAnswer(peer.name, seq, body.id, body.isHeld);
      case 'entries':
        return this.#deps.onEntries(peer.name, seq, body.batches);
      case 'ack':
        return this.#onAck(peer, body);
      case 'alerts':
        if (peer.exchangesAlerts) this.#deps.onAlerts(peer.name, body.message);
        return;
    }
  }

  #onHello(peer: Peer, hello: Hello): void {
    peer.cancelHello();
    if (hello.capabilities.includes(OVER_TCP)) this.#switchToTcp(peer);
    if (!hello.isAnswer) this.#send(peer, this.#hello(true));
    this.#compareConfiguration(peer, hello.configurationHash);
    const exchangesAlerts = this.#deps.exchangesAlerts && hello.capabilities.includes(ALERTS);
    if (peer.isTocsin && peer.exchangesAlerts === exchangesAlerts) return;
    peer.exchangesAlerts = exchangesAlerts;
    if (peer.isTocsin) return this.#deps.onChange();
    peer.isTocsin = true;
    this.#deps.logger.info('Found a Tocsin replica', { peer: peer.name });
    this.#deps.onChange();
  }

  /** Doubles the time when packets fail again, because each return to UDP costs seconds of silence. */
  #switchToTcp(peer: Peer): void {
    const now = this.#deps.clock.mono();
    if (now < peer.overTcpUntil) return;
    const isAgain = now < peer.overTcpUntil + OVER_TCP_MS;
    peer.overTcpMs = isAgain ? Math.min(2 * peer.overTcpMs, OVER_TCP_MAX_MS) : OVER_TCP_MS;
    peer.overTcpUntil = now + peer.overTcpMs;
  }

  #compareConfiguration({ name }: Peer, hash: string): void {
    const own = this.#status?.configurationHash ?? '';
    if (own === '' || hash === '' || hash === own) return;
    this.#deps.complaints.warn(
      'Another replica has a different configuration; people may be notified twice. Use the same file on all replicas',
      { peer: name },
    );
  }

  #onHeartbeat(peer: Peer, seq: number, { wallMs, activity, status }: Heartbeat): void {
    peer.heardAt = this.#deps.clock.mono();
    peer.heartbeats++;
    peer.hasRefused = false;
    peer.hasAnswered = false;
    this.#updatePresence(peer, 0);
    peer.skews = [...peer.skews.slice(1 - SKEW_SAMPLES), wallMs - this.#deps.clock.wall()];
    if (status !== undefined) {
      peer.status = status;
      this.#compareConfiguration(peer, status.configurationHash);
    }
    const isIdle = activity.leases.length === 0 && activity.delivered.length === 0;
    if (!isIdle || !peer.isIdle) this.#deps.onActivity(peer.name, seq, activity);
    peer.isIdle = isIdle;
    // The replica knows us, but its Hello was lost.
    if (!peer.isTocsin && peer.hellos >= HELLO_RETRY_MS.length) this.#sayHello(peer);
  }

  /** The other replica's worker reports that its main thread does not run. */
  #onStalled(peer: Peer): void {
    if (peer.heardAt === undefined) return;
    peer.heardAt = this.#deps.clock.mono() - ABSENT_MS - 1;
    peer.hasAnswered = false;
    this.#updatePresence(peer, Infinity);
  }

  #onAck(peer: Peer, { seqs }: Acknowledgement): void {
    for (const seq of seqs) {
      const sentAt = peer.outbox.sentAt(seq);
      const items = peer.outbox.acknowledge(seq);
      if (sentAt === undefined || items.length === 0) continue;
      peer.propagationMs = this.#deps.clock.mono() - sentAt;
      this.#deps.onAcknowledged(peer.name, items, peer.propagationMs);
    }
  }

  #updatePresence(peer: Peer, silentMs: number): void {
    const limitMs = peer.hasAnswered ? ABSENT_DESPITE_TCP_MS : ABSENT_MS;
    const isAbsent = peer.hasRefused || silentMs > limitMs;
    if (isAbsent === peer.isAbsent) return;
    peer.isAbsent = isAbsent;
    this.#deps.logger.info(isAbsent ? 'Replica is absent' : 'Replica is back', {
      peer: peer.name,
      refused: peer.hasRefused,
    });
    this.#deps.onChange();
  }

  #pingOverTcp(peer: Peer): void {
    peer.isPinging = true;
    peer.pingedAt = this.#deps.clock.mono();
    void this.#deps.pingOverTcp(peer.name).then((outcome) => {
      peer.isPinging = false;
      const isSilent =
        peer.heardAt !== undefined && this.#deps.clock.mono() - peer.heardAt > TCP_PING_AFTER_MS;
      if (!isSilent || this.#peers.get(peer.name) !== peer) return;
      if (outcome === 'refused') this.#refused(peer);
      if (outcome !== 'answered') return;
      if (!peer.isAbsent) peer.hasAnswered = true;
      this.#requestTcp(peer);
    });
  }

  /** The replica is alive, but its packets do not arrive. */
  #requestTcp(peer: Peer): void {
    const now = this.#deps.clock.mono();
    if (now - peer.askedAt < ASK_AGAIN_MS) return;
    peer.askedAt = now;
    this.#streamSmall(peer, this.#wrap(++this.#lastSeq, this.#hello(false, [OVER_TCP])));
  }

  #refused(peer: Peer): void {
    peer.hasRefused = true;
    this.#updatePresence(peer, 0);
  }

  // ---- sending --------------------------------------------------------------------------------------

  #sayHello(peer: Peer): void {
    peer.cancelHello();
    // Every other Hello goes over TCP and asks for TCP, in case UDP is blocked.
    if (peer.hellos % 2 === 0) this.#send(peer, this.#hello(false));
    else this.#streamSmall(peer, this.#wrap(++this.#lastSeq, this.#hello(false, [OVER_TCP])));
    const delayMs = HELLO_RETRY_MS[Math.min(peer.hellos++, HELLO_RETRY_MS.length - 1)] ?? 0;
    peer.cancelHello = this.#deps.timers.after(delayMs, () => this.#sayHello(peer));
  }

  #hello(isAnswer: boolean, capabilities: readonly string[] = []): Hello {
    const { clock } = this.#deps;
    return {
      type: 'hello',
      capabilities: this.#deps.exchangesAlerts ? [...capabilities, ALERTS] : capabilities,
      configurationHash: this.#status?.configurationHash ?? '',
      wallMs: Math.max(0, clock.wall()),
      monoMs: Math.max(0, clock.mono()),
      isAnswer,
    };
  }

  #sendToAll(body: EnvelopeBody): void {
    for (const peer of this.#peers.values()) if (peer.isTocsin) this.#send(peer, body);
  }

  #send(peer: Peer, body: EnvelopeBody): void {
    const part = this.#wrap(++this.#lastSeq, body);
    if (part.length <= MAX_PACKET_PART_BYTES) this.#sendSmall(peer, part, false);
    else void this.#stream(peer, part);
  }

  #sendSmall(peer: Peer, part: Uint8Array, mustStream: boolean): void {
    if (mustStream || this.#deps.clock.mono() < peer.overTcpUntil) this.#streamSmall(peer, part);
    else this.#deps.send(peer.name, part);
  }

  #streamSmall(peer: Peer, part: Uint8Array): void {
    if (peer.smallStreams >= SMALL_STREAMS_MAX) return;
    peer.smallStreams++;
    void this.#stream(peer, part).finally(() => peer.smallStreams--);
  }

  #wrap(seq: number, body: EnvelopeBody): Uint8Array {
    return encodePart({ key: OWN_CHANNEL, data: encodeEnvelope({ from: this.#deps.name(), seq, body }) });
  }

  #sendDue(peer: Peer): void {
    peer.dueTimer = undefined;
    const { clock } = this.#deps;
    for (const { seq, items, attempt } of peer.outbox.takeDue(
      clock.mono(),
      clock.wall(),
      !peer.isStreaming,
    )) {
      if (attempt > 1) this.#deps.onResent();
      const part = this.#wrap(seq, { type: 'entries', batches: batchesOf(items) });
      if (part.length <= MAX_PACKET_PART_BYTES) this.#sendSmall(peer, part, attempt >= STREAM_ATTEMPT);
      else void this.#streamEntries(peer, part);
    }
    this.#armOutbox(peer);
  }

  /** Only one stream to a replica at a time. If it hangs, others would pile up. */
  async #streamEntries(peer: Peer, part: Uint8Array): Promise<void> {
    peer.isStreaming = true;
    await this.#stream(peer, part);
    peer.isStreaming = false;
    if (this.#peers.get(peer.name) === peer) this.#armOutbox(peer);
  }

  async #stream(peer: Peer, part: Uint8Array): Promise<void> {
    try {
      await this.#deps.sendReliably(peer.name, part);
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      if (thrown.facts['refused'] === true) this.#refused(peer);
    }
  }

  /** The timer fires after the current turn, so that all entries of one flush share a packet. */
  #armOutbox(peer: Peer): void {
    const now = this.#deps.clock.mono();
    const dueAt = peer.outbox.nextDueAt(now, !peer.isStreaming);
    if (dueAt === undefined || (peer.dueTimer !== undefined && peer.dueTimer.at <= dueAt)) return;
    peer.dueTimer?.cancel();
    const cancel = this.#deps.timers.after(Math.max(0, dueAt - now), () => this.#sendDue(peer));
    peer.dueTimer = { at: dueAt, cancel };
  }
}

function batchesOf(items: readonly OutboxItem[]): BlobBatch[] {
  const byChannel = new Map<ChannelName, Uint8Array[]>();
  for (const { channel, entry } of items) {
    const entries = byChannel.get(channel);
    if (entries === undefined) byChannel.set(channel, [entry.bytes]);
    else entries.push(entry.bytes);
  }
  return [...byChannel].map(([channel, entries]) => ({ channel, blob: joinDelimited(entries) }));
}
