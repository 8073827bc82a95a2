/**
 * @module cluster-core/channel/own-channel
 *
 * Messages that only Tocsin replicas exchange, in addition to the gossip that foreign peers take part in
 * (docs/design/who-sends.md): which members are Tocsin replicas, whether their main threads run, and entries
 * until the main thread of the other replica has merged them. Each member has a `PeerSender`, an `EntryDelivery` and a
 * `PeerPresence`; this file handles Hellos, heartbeats and clocks.
 *
 * Invariants
 *  - A member that has never sent a Hello gets nothing but our Hello.
 *  - A replica is absent when it was heard before and is silent now, or when it refused a connection. One
 *    that we have not heard yet is not absent, since it may not know us yet.
 *  - UDP may be blocked in one or both directions. A replica that receives nothing although a TCP connection
 *    works asks the other one to use TCP for a while. An entry that two packets did not deliver goes over TCP
 *    in any case.
 *  - Silence is measured by the time in which this thread has read its sockets (`read-progress.ts`).
 *  - Replicas keep lasting connections (`peer-link.ts`). Without such a connection, each message is a packet or
 *    has a connection of its own.
 */
import { AppError, type ByteStream, type Cancel, type MonoMs, type WallMs } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import { GOSSIP_TO_THE_DEAD_MS } from '../memberlist/node-table.ts';
import type { ConnectionPing } from '../memberlist/prober.ts';
import { CLOCKS_AGREE_MS, type ChannelEntry, type ChannelName, type PeerFacts } from '../port.ts';
import type { WorkerParts } from '../worker/seams.ts';
import { Claims, type ClaimRequest } from './claims.ts';
import { Connection } from './connection.ts';
import { EntryDelivery } from './entry-delivery.ts';
import { decodeEnvelope, type Envelope, type Heartbeat, type Hello } from './envelope.ts';
import type { Activity, Answer, BlobBatch, Question, ReplicaStatus } from './envelope.ts';
import { HeartbeatGaps } from './heartbeat-gaps.ts';
import { PeerLink } from './peer-link.ts';
import { PeerPresence, type PresenceDeps } from './peer-presence.ts';
import { PeerSender, type SenderDeps } from './peer-sender.ts';
import { isOlder } from './sequence.ts';

/** A slow replica leaves out a heartbeat without news if its last one is younger than this. */
const SLOW_HEARTBEAT_MS = 900;
/** Capability in a Hello: "your packets do not reach me, use TCP". */
const OVER_TCP = 'over-tcp';
/** Capability in a Hello: "I exchange alerts". */
const ALERTS = 'alerts';
/** Claims, answers and receipts that follow others within this time wait, and share a message. */
const URGENT_GAP_MS = 25;
/** The gap of a replica that is short of CPU. It does not apply to an objection, because silence counts as consent. */
const SLOW_URGENT_GAP_MS = 250;
/** Claims of one replica that are remembered until the main thread has answered them. */
const MAX_UNANSWERED = 65_536;
/** Lasting connections that no member has introduced itself on. The oldest is closed for a further one. */
const MAX_ANONYMOUS = 32;
const ANONYMOUS_MS = 10_000;
/** Delays between Hellos to a member that does not answer. The last one repeats. */
const HELLO_RETRY_MS: readonly number[] = [1000, 10_000];

/** Every 20th heartbeat contains the status, which is every 10 seconds. */
const STATUS_EVERY = 20;
/** The clock skew is the highest value of this many heartbeats, because the fastest one is the most exact. */
const SKEW_SAMPLES = 20;
const NO_ACTIVITY: Activity = { leases: [], delivered: [] };

interface OwnChannelDeps extends WorkerParts, SenderDeps, PresenceDeps {
  /** Sequence numbers start here; any number below 2^50. */
  readonly firstSeq: number;
  readonly exchangesAlerts: boolean;
  /** Dials a lasting connection. Undefined on a message bus. */
  readonly connect: ((peer: string) => Promise<ByteStream>) | undefined;
  /** The first lasting connection to a replica has opened. Each may have missed entries of the other. */
  onConnected(peer: string): void;
  /** Handles a `Part` from a lasting connection. An accepted `connection` must be passed on to `receive`. */
  onMessage(part: Uint8Array, connection?: Connection): void;
  /**
   * Must merge the entries, pass them to the main thread, and call `acknowledge` when that has merged them.
   */
  onEntries(peer: string, seq: number, batches: readonly BlobBatch[]): void;
}

/** The parts that talk to one member, and what it has said about itself. */
interface Peer {
  readonly name: string;
  readonly link: PeerLink;
  readonly sender: PeerSender;
  readonly entries: EntryDelivery;
  readonly presence: PeerPresence;
  /** The keys of its claims that the main thread has not answered yet, by their IDs. */
  readonly unanswered: Map<number, string>;
  isTocsin: boolean;
  /** False until it says Hello, and after it has rejected a connection: a foreign peer may have taken its name. */
  hasFlowControl: boolean;
  exchangesAlerts: boolean;
  hellos: number;
  cancelHello?: Cancel;
  /** The number of its newest message about a lease. Undefined if a later one said that it holds none. */
  busySeq?: number | undefined;
  roundTripMs?: number;
  fastestRoundTripMs?: number;
  pausedMs?: number | undefined;
  /** Its wall clock minus our monotonic one. Each value is too low by the time that the message was on its way. */
  origins: number[];
  status?: ReplicaStatus;
}

function markBusy(peer: Peer, seq: number): void {
  if (!isOlder(seq, peer.busySeq ?? seq)) peer.busySeq = seq;
}

export class OwnChannel {
  readonly #deps: OwnChannelDeps;
  readonly #peers = new Map<string, Peer>();
  readonly #claims: Claims;
  /** With the time at which they were accepted. */
  readonly #anonymous = new Map<Connection, number>();
  /** All peers by name, beginning after this replica. */
  #ring: readonly Peer[] = [];
  #lastSeq: number;
  /** The median of the clocks of the peers, like `Peer.origins`. With two peers, it is the later one. */
  #medianOrigin: WallMs = Infinity;
  /** Silence before this moment proves nothing, because this replica could not receive anything. */
  #listeningSince = -Infinity;
  #status: ReplicaStatus | undefined;
  #heartbeats = 0;
  #sentHeartbeatAt: MonoMs = -Infinity;
  #ticks = 0;
  #wasIdle = true;
  readonly #gaps = new HeartbeatGaps();
  #areGapsExpected = false;
  /** A foreign peer that was declared dead may only be paused. It still gets gossip, and does not catch up. */
  #foreignLeftAt: MonoMs = -Infinity;
  #flushedAt: MonoMs = -Infinity;
  #flush: { readonly cancel: Cancel; readonly isLate: boolean } | undefined;

  constructor(deps: OwnChannelDeps) {
    this.#deps = deps;
    this.#lastSeq = deps.firstSeq;
    this.#claims = new Claims({
      timers: deps.timers,
      isSendingLess: () => this.#isSendingLess,
      afterReading: (run) => deps.reading.afterReading(run),
      peer: (name) => this.#peers.get(name),
      ask: (name, question, isRepeated) => {
        const sender = this.#urgentTo(name);
        sender?.urgent.questions.push(question);
        if (sender !== undefined) sender.hasRepeatedQuestion ||= isRepeated;
      },
      onAnswer: (peer, seq, id, isLeased) =>
        deps.port.post({ type: 'claim-answer', peer, seq, id, isLeased }),
    });
  }

  /** Undefined for a member that has only just joined and may still say Hello. */
  hasFlowControl(name: string): boolean | undefined {
    const peer = this.#peers.get(name);
    if (peer === undefined || (!peer.isTocsin && peer.hellos <= HELLO_RETRY_MS.length)) return undefined;
    return peer.hasFlowControl;
  }

  isConnected(name: string): boolean {
    return this.#peers.get(name)?.link.isOpen ?? false;
  }

  pingByConnection(name: string): ConnectionPing | undefined {
    return this.#peers.get(name)?.link.ping();
  }

  /** Whether there is a lasting connection to every other member, so that updates need no gossip. */
  isConnectedToAll(): boolean {
    if (this.#deps.clock.mono() - this.#foreignLeftAt < GOSSIP_TO_THE_DEAD_MS) return false;
    return this.#ring.length > 0 && this.#ring.every(({ link }) => link.isOpen);
  }

  /** Whether this replica has been short of CPU in the last 30 seconds. */
  get isSlow(): boolean {
    return this.#gaps.expectedMs > 0;
  }

  /** Whether this replica is slow and may send less, because all members know it and are connected. */
  get #isSendingLess(): boolean {
    return this.isSlow && this.isConnectedToAll();
  }

  isPeerSlow(name: string): boolean {
    return this.#peers.get(name)?.presence.isSlow ?? false;
  }

  isTocsin(name: string): boolean {
    return this.#peers.get(name)?.isTocsin ?? false;
  }

  isAbsent(name: string): boolean {
    return this.#peers.get(name)?.presence.isAbsent ?? false;
  }

  /** Whether both replicas exchange alerts. */
  exchangesAlertsWith(name: string): boolean {
    return this.#peers.get(name)?.exchangesAlerts ?? false;
  }

  /** Number of entries that at least one present replica has not acknowledged. */
  unacknowledged(): number {
    let sum = 0;
    for (const { entries, presence } of this.#ring) if (!presence.isAbsent) sum += entries.outbox.size;
    return sum;
  }

  onJoin(name: string): void {
    this.onLeave(name);
    const peer = this.#newPeer(name);
    this.#peers.set(name, peer);
    this.#sortRing();
    this.#sayHello(peer);
  }

  onLeave(name: string): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    if (!peer.hasFlowControl) this.#foreignLeftAt = this.#deps.clock.mono();
    peer.link.close();
    peer.cancelHello?.();
    peer.entries.stop();
    peer.presence.stop();
    this.#peers.delete(name);
    this.#sortRing();
  }

  #sortRing(): void {
    const own = this.#deps.name();
    const isBefore = ({ name }: Peer): number => Number(compareUtf8(name, own) < 0);
    this.#ring = [...this.#peers.values()].sort(
      (left, right) => isBefore(left) - isBefore(right) || compareUtf8(left.name, right.name),
    );
  }

  stop(): void {
    this.#claims.stop();
    this.#flush?.cancel();
    for (const connection of this.#anonymous.keys()) connection.close();
    for (const name of this.#peers.keys()) this.onLeave(name);
  }

  /** Another replica has dialled a lasting connection. Its first message says who it is. */
  onConnection(stream: ByteStream): void {
    const { reading } = this.#deps;
    const [oldest] = this.#anonymous.keys();
    if (this.#anonymous.size >= MAX_ANONYMOUS) oldest?.close();
    const accepted = new Connection(stream, {
      listenedMs: () => reading.listenedMs(),
      onMessage: (part, connection) => this.#deps.onMessage(part, connection),
      onConfirmed: () => undefined,
      onClosed: (connection) => {
        this.#anonymous.delete(connection);
        for (const { link } of this.#ring) link.onAcceptedClosed(connection);
      },
    });
    this.#anonymous.set(accepted, reading.listenedMs());
  }

  /**
   * Forwards an update over lasting connections to the next `count` present replicas, and to absent ones in
   * between. It is sent with the next tick, and may be lost.
   */
  relay(part: Uint8Array, count: number, from?: string): void {
    let left = count;
    for (const { name, link, presence } of this.#ring) {
      if (left === 0) return;
      if (name === from || !link.enqueue(part)) continue;
      this.#deps.meter.countMessages('Sent', 'update', [part]);
      if (!presence.isAbsent) left--;
    }
  }

  /** Sends an entry of this replica to all others until they acknowledge it. */
  broadcast(channel: ChannelName, entry: ChannelEntry): void {
    for (const peer of this.#peers.values()) if (peer.isTocsin) peer.entries.add({ channel, entry });
  }

  /** To be called while the main thread of this replica runs. */
  heartbeat(activity: Activity | undefined): void {
    // Peers order leases by sequence numbers, so earlier claims and answers must get lower ones.
    this.#flushUrgent();
    const wasSlow = this.isSlow;
    const now = this.#deps.clock.mono();
    this.#gaps.onHeartbeat(now);
    const { expectedMs: gapMs, pausedMs } = this.#gaps;
    const isNews = activity !== undefined && !(isEmpty(activity) && this.#wasIdle);
    if (!isNews && wasSlow && this.#isSendingLess && now - this.#sentHeartbeatAt < SLOW_HEARTBEAT_MS) return;
    this.#sentHeartbeatAt = now;
    const status = this.#heartbeats++ % STATUS_EVERY === 0 ? this.#status : undefined;
    const wallMs = Math.max(0, this.#deps.clock.wall());
    if (activity !== undefined) this.#wasIdle = isEmpty(activity);
    const heartbeat: Heartbeat = {
      type: 'heartbeat',
      wallMs,
      activity: activity ?? NO_ACTIVITY,
      ...(activity === undefined && { isSign: true }),
      ...(status && { status }),
      ...(gapMs > 0 && { gapMs }),
      ...(pausedMs !== undefined && { pausedMs }),
    };
    for (const peer of this.#peers.values()) if (peer.isTocsin) peer.sender.send(heartbeat);
    // Foreign peers do not wait longer for this replica.
    const areExpected = this.isSlow && this.#ring.every((peer) => peer.hasFlowControl);
    if (areExpected !== this.#areGapsExpected) this.#deps.port.post({ type: 'gaps-expected', areExpected });
    this.#areGapsExpected = areExpected;
  }

  /** To be called when the main thread of this replica has stopped responding. */
  stalled(): void {
    for (const peer of this.#peers.values()) if (peer.isTocsin) peer.sender.send({ type: 'stalled' });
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

  /** See `claims.ts`. */
  claim(request: ClaimRequest): void {
    this.#claims.claim(request);
  }

  answerClaim(peerName: string, id: number, isLeased: boolean): void {
    this.#peers.get(peerName)?.unanswered.delete(id);
    this.#urgentTo(peerName, isLeased)?.urgent.answers.push({ id, isLeased });
  }

  /** The message may be lost. Nothing is sent to a replica that does not exchange alerts. */
  sendAlerts(peerName: string, message: Uint8Array, mayBePacket: boolean): void {
    const peer = this.#peers.get(peerName);
    if (peer?.exchangesAlerts === true) peer.sender.sendAlerts(message, mayBePacket);
  }

  onRoundTrip(name: string, roundTripMs: number): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    peer.roundTripMs = roundTripMs;
    peer.fastestRoundTripMs = Math.min(roundTripMs, peer.fastestRoundTripMs ?? Infinity);
  }

  facts(): readonly PeerFacts[] {
    const { clock } = this.#deps;
    const ownOrigin = clock.wall() - clock.mono();
    const peers = [...this.#peers.values()].map(
      ({ name, roundTripMs, fastestRoundTripMs = 0, entries, pausedMs, origins, status }) => ({
        name,
        ...(roundTripMs !== undefined && { roundTripMs }),
        ...(entries.propagationMs !== undefined && { propagationMs: entries.propagationMs }),
        ...(pausedMs !== undefined && { pausedMs }),
        // A slower round trip may contain a pause of either replica.
        ...(origins.length > 0 && {
          clockSkewMs: Math.max(...origins) - ownOrigin + fastestRoundTripMs / 2,
          clockOrigin: Math.max(...origins),
        }),
        ...(status && { status }),
      }),
    );
    const { pausedMs } = this.#gaps;
    return pausedMs === undefined ? peers : [...peers, { name: this.#deps.name(), pausedMs }];
  }

  /**
   * The time by which entries expire. If our clock is far ahead of the others, theirs counts. Otherwise this replica
   * would neither accept nor send entries that are still needed.
   */
  expiryTime(): WallMs {
    const { clock } = this.#deps;
    const [wall, theirs] = [clock.wall(), this.#medianOrigin + clock.mono()];
    return wall - theirs > CLOCKS_AGREE_MS ? Math.floor(theirs) : wall;
  }

  /** Tells a replica that our main thread has merged one of its envelopes. */
  acknowledge(peerName: string, seq: number): void {
    this.#urgentTo(peerName)?.urgent.receipts.push(seq);
  }

  /** `data` is the content of a message with the key `OWN_CHANNEL`. Throws AppError `invalid`. */
  receive(data: Uint8Array, connection?: Connection): void {
    const envelope = decodeEnvelope(data);
    if (envelope === undefined || envelope.from === this.#deps.name()) return;
    const peer = this.#peers.get(envelope.from);
    // If the sender is not a member yet, gossip introduces it soon. It then sends its Hello and entries
    // again.
    if (peer === undefined) return;
    if (connection !== undefined && this.#anonymous.delete(connection)) peer.link.accept(connection);
    this.#handle(peer, envelope);
  }

  /** Looks after the connections and checks for silent replicas. To be called every 250 ms. */
  tick(): void {
    const { reading } = this.#deps;
    // Each tick may confirm what was read, with a write of its own for every connection.
    if (this.#ticks++ % 2 === 0 || !this.#isSendingLess) for (const { link } of this.#ring) link.tick();
    for (const [connection, acceptedAt] of this.#anonymous) {
      if (reading.listenedMs() - acceptedAt > ANONYMOUS_MS) connection.close();
      else connection.confirm();
    }
    reading.tick(this.#checkSilence);
  }

  /** This replica cannot receive anything at the moment, so silence until now proves nothing. */
  forgetSilence(): void {
    this.#listeningSince = this.#deps.reading.listenedMs();
  }

  readonly #checkSilence = (): void => {
    for (const peer of this.#peers.values()) if (peer.isTocsin) peer.presence.check();
  };

  #handle(peer: Peer, { seq, body }: Envelope): void {
    switch (body.type) {
      case 'hello':
        return this.#onHello(peer, body);
      case 'heartbeat':
        return this.#onHeartbeat(peer, seq, body);
      case 'stalled':
        return peer.presence.onStalled();
      case 'claims':
        for (const question of body.questions) this.#onQuestion(peer, seq, question);
        for (const answer of body.answers) this.#onAnswer(peer, seq, answer);
        return;
      case 'entries':
        return this.#deps.onEntries(peer.name, seq, body.batches);
      case 'receipt':
        return peer.entries.onReceipt(body.seqs);
      case 'alerts':
        // A copy, because posting a view would send the whole packet to the main thread.
        if (peer.exchangesAlerts)
          this.#deps.port.post({ type: 'alerts', peer: peer.name, message: body.message.slice() });
        return;
    }
  }

  /** A repeated question must not add to the work of a main thread that is too busy to answer the first. */
  #onQuestion(peer: Peer, seq: number, { id, key }: Question): void {
    markBusy(peer, seq);
    if (peer.unanswered.get(id) === key) return;
    if (peer.unanswered.size < MAX_UNANSWERED) peer.unanswered.set(id, key);
    this.#deps.port.post({ type: 'claim', peer: peer.name, seq, id, key });
  }

  #onAnswer(peer: Peer, seq: number, { id, isLeased }: Answer): void {
    if (isLeased) markBusy(peer, seq);
    this.#claims.onAnswer(peer.name, seq, id, isLeased);
  }

  #onHello(peer: Peer, hello: Hello): void {
    peer.cancelHello?.();
    // The clock of a replica must be known before alerts are exchanged with it.
    this.#ageOf(peer, hello.wallMs);
    this.#setFlowControl(peer, true);
    if (hello.capabilities.includes(OVER_TCP)) peer.sender.switchToTcp();
    else if (!hello.isAnswer && peer.link.isOpen) {
      // The replica has only now counted this one as a member, and has ignored what came before.
      peer.link.greet();
      peer.entries.resendAll();
    }
    if (!hello.isAnswer) peer.sender.send(this.#hello(true));
    else peer.presence.onHelloAnswered();
    this.#compareConfiguration(peer, hello.configurationHash);
    const exchangesAlerts = this.#deps.exchangesAlerts && hello.capabilities.includes(ALERTS);
    if (peer.isTocsin && peer.exchangesAlerts === exchangesAlerts) return;
    peer.exchangesAlerts = exchangesAlerts;
    if (peer.isTocsin) return this.#deps.onChange();
    peer.isTocsin = true;
    this.#deps.logger.info('Found a Tocsin replica', { peer: peer.name });
    this.#deps.onChange();
  }

  #setFlowControl(peer: Peer, hasFlowControl: boolean): void {
    peer.hasFlowControl = hasFlowControl;
    if (hasFlowControl && this.#deps.connect !== undefined) peer.link.open();
    else peer.link.close();
  }

  #newPeer(name: string): Peer {
    const { clock, reading, connect } = this.#deps;
    let hasConnected = false;
    const link: PeerLink = new PeerLink({
      clock,
      listenedMs: () => reading.listenedMs(),
      dial: () => connect?.(name) ?? Promise.reject(new AppError('unavailable', 'there are no connections')),
      greeting: () => sender.wrap(this.#hello(true)),
      onMessage: (part) => this.#deps.onMessage(part),
      onChange: () => {
        entries.resendAll();
        if (hasConnected || !link.isOpen) return;
        hasConnected = true;
        this.#deps.onConnected(name);
      },
      onCapacity: () => entries.arm(),
      onRejected: () => {
        this.#setFlowControl(peer, false);
        this.#sayHello(peer);
      },
    });
    const deps = { ...this.#deps, peer: name, link, nextSeq: (): number => ++this.#lastSeq };
    const sender: PeerSender = new PeerSender({ ...deps, onRefused: () => presence.onRefused() });
    const entries = new EntryDelivery({
      ...deps,
      sender,
      isSlow: () => this.isSlow,
      expiryTime: () => this.expiryTime(),
    });
    const requestTcp = (): void => this.#requestTcp(peer);
    const presence = new PeerPresence({ ...deps, requestTcp, listeningSince: () => this.#listeningSince });
    const peer: Peer = {
      name,
      link,
      sender,
      entries,
      presence,
      unanswered: new Map(),
      isTocsin: false,
      hasFlowControl: false,
      exchangesAlerts: false,
      hellos: 0,
      origins: [],
    };
    return peer;
  }

  #compareConfiguration({ name }: Peer, hash: string): void {
    const own = this.#status?.configurationHash ?? '';
    if (own === '' || hash === '' || hash === own) return;
    this.#deps.complaints.warn(
      'Another replica has a different configuration; people may be notified twice. Use the same file on all replicas',
      { peer: name },
    );
  }

  #onHeartbeat(peer: Peer, seq: number, heartbeat: Heartbeat): void {
    const { wallMs, activity, status, gapMs = 0, pausedMs, isSign } = heartbeat;
    peer.pausedMs = pausedMs;
    const ageMs = this.#ageOf(peer, wallMs);
    const wasSlow = peer.presence.isSlow;
    peer.presence.onHeartbeat(ageMs, gapMs);
    // A new view wakes every notification that waits for its turn, and turns only depend on the first replica.
    if (wasSlow !== peer.presence.isSlow && this.#isFirst(peer)) this.#deps.onChange();
    if (status !== undefined) {
      peer.status = status;
      this.#compareConfiguration(peer, status.configurationHash);
    }
    if (isSign === true) return;
    const isIdle = isEmpty(activity);
    if (!isIdle || peer.busySeq !== undefined)
      this.#deps.port.post({ type: 'activity', peer: peer.name, seq, activity: aged(activity, ageMs) });
    if (!isIdle) markBusy(peer, seq);
    // A heartbeat that was overtaken ends no lease, so the next one must be passed on, too.
    else if (!isOlder(seq, peer.busySeq ?? seq)) peer.busySeq = undefined;
    // The replica knows us, but its Hello was lost.
    if (!peer.isTocsin && peer.hellos >= HELLO_RETRY_MS.length) this.#sayHello(peer);
  }

  #isFirst({ name }: Peer): boolean {
    return [this.#deps.name(), ...this.#peers.keys()].every((other) => compareUtf8(name, other) <= 0);
  }

  /**
   * For how long a heartbeat has waited in our socket. Only while this thread is behind does the clock of the
   * sender matter: it is compared with heartbeats that were read at once.
   */
  #ageOf(peer: Peer, wallMs: number): number {
    const origin = wallMs - this.#deps.clock.mono();
    const lagMs = this.#deps.reading.lagMs();
    if (lagMs === 0) this.#measureClock(peer, origin);
    if (lagMs === 0 || peer.origins.length === 0) return lagMs;
    return Math.min(lagMs, Math.max(0, Math.max(...peer.origins) - origin));
  }

  #measureClock(peer: Peer, origin: WallMs): void {
    const before = Math.max(...peer.origins);
    peer.origins = [...peer.origins.slice(1 - SKEW_SAMPLES), origin];
    if (Math.abs(Math.max(...peer.origins) - before) <= CLOCKS_AGREE_MS) return;
    const all = [...this.#peers.values()].flatMap(({ origins }) =>
      origins.length > 0 ? [Math.max(...origins)] : [],
    );
    this.#medianOrigin = all.sort((left, right) => left - right)[all.length >> 1] ?? Infinity;
    this.#deps.onChange();
  }

  // ---- sending --------------------------------------------------------------------------------------

  #sayHello(peer: Peer): void {
    peer.cancelHello?.();
    // Every other Hello goes over TCP and asks for TCP, in case UDP is blocked.
    if (peer.hellos % 2 === 0) peer.sender.send(this.#hello(false));
    else this.#requestTcp(peer);
    const delayMs = HELLO_RETRY_MS[Math.min(peer.hellos++, HELLO_RETRY_MS.length - 1)] ?? 0;
    peer.cancelHello = this.#deps.timers.after(delayMs, () => this.#sayHello(peer));
  }

  #requestTcp({ sender }: Peer): void {
    sender.streamSmall(sender.wrap(this.#hello(false, [OVER_TCP])));
  }

  #hello(isAnswer: boolean, capabilities: readonly string[] = []): Hello {
    const { clock } = this.#deps;
    return {
      type: 'hello',
      capabilities: [...capabilities, ...(this.#deps.exchangesAlerts ? [ALERTS] : [])],
      configurationHash: this.#status?.configurationHash ?? '',
      wallMs: Math.max(0, clock.wall()),
      monoMs: Math.max(0, clock.mono()),
      isAnswer,
    };
  }

  /** Returns the sender of the replica, and makes sure that its urgent lists are sent soon. */
  #urgentTo(name: string, isObjection = false): PeerSender | undefined {
    const { clock, timers } = this.#deps;
    if (this.#flush === undefined || (isObjection && this.#flush.isLate)) {
      this.#flush?.cancel();
      const isLate = !isObjection && this.#isSendingLess;
      const at = this.#flushedAt + (isLate ? SLOW_URGENT_GAP_MS : URGENT_GAP_MS);
      const cancel = timers.after(Math.max(0, at - clock.mono()), () => this.#flushUrgent());
      this.#flush = { cancel, isLate };
    }
    return this.#peers.get(name)?.sender;
  }

  #flushUrgent(): void {
    if (this.#flush === undefined) return;
    this.#flush.cancel();
    this.#flush = undefined;
    this.#flushedAt = this.#deps.clock.mono();
    for (const { sender } of this.#ring) sender.flushUrgent();
  }
}

const isEmpty = ({ leases, delivered }: Activity): boolean => leases.length === 0 && delivered.length === 0;

/** Corrects the times in the leases of a heartbeat that is `byMs` old. */
function aged(activity: Activity, byMs: number): Activity {
  if (byMs === 0) return activity;
  const leases = activity.leases.map(({ key, hasFailed, ageMs, pauseMs }) => ({
    key,
    hasFailed,
    ageMs: ageMs + byMs,
    pauseMs: Math.max(0, pauseMs - byMs),
  }));
  return { leases, delivered: activity.delivered };
}
