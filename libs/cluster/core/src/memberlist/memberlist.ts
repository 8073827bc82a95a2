/**
 * @module cluster-core/memberlist/memberlist
 *
 * A member of a memberlist cluster. It combines the list of nodes, the prober, packets and streams, and runs
 * their regular tasks. It knows nothing about alerts: the delegate handles user data.
 *
 * Everything happens in a timer, a call, or an event of a socket, one at a time, so there are no locks and no
 * queue of incoming messages.
 *
 * Compared with hashicorp/memberlist 0.5 to 0.6 (`state.go`, `net.go`).
 */
import { AppError, ignoreAppError, messageOf, type Seams } from '@tocsin/kernel';
import type { ByteStream, Cancel, HostPort, PacketLink, Random, StreamLink } from '@tocsin/kernel';
import { hostPortOf } from './address.ts';
import { pingerOver } from '../probes/pinger.ts';
import type { PingAddress } from '../probes/pinger.ts';
import { AwaitedReplies } from './awaited-replies.ts';
import { ThrottledWarnings } from './throttled-warnings.ts';
import { dialLasting, sendMessage, sendRequest, serveStreams } from './exchange.ts';
import type { ExchangeDeps } from './exchange.ts';
import { pushPullScale } from './formulas.ts';
import { startLoop } from './loop.ts';
import type { Ping, PushNode } from './messages.ts';
import type { NodeRecord } from './node-table.ts';
import { OldSelf } from './old-self.ts';
import { PacketSide } from './packet-side.ts';
import { removePhantoms } from './phantoms.ts';
import { Prober } from './prober.ts';
import type { ConnectionPing } from './prober.ts';
import type { RefusalReason } from './refusals.ts';
import { Roster } from './roster.ts';
import type { RosterEvents } from './roster.ts';
import type { PushPull, StreamMessage } from './stream-message.ts';

interface MemberlistOptions {
  readonly name: string;
  /** Literal `ip:port` that others use. Any other text leads to an AppError `invalid`. */
  readonly advertiseAddress: HostPort;
  /** Bytes that label and encryption add to each packet. */
  readonly packetOverheadBytes: number;
  readonly gossipIntervalMs: number;
  readonly gossipNodes: number;
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  /** 0 means only on joining. */
  readonly pushPullIntervalMs: number;
  readonly tcpTimeoutMs: number;
}

interface MemberlistDeps extends Pick<Seams, 'clock' | 'timers' | 'logger'> {
  readonly random: Random;
  readonly packets: PacketLink;
  readonly streams: StreamLink;
}

/** The layer above. All calls are synchronous, and it may call methods of the memberlist in return. */
export interface MemberlistDelegate extends RosterEvents {
  /** Returns the user state for a push/pull. `request` is the user state that it answers. */
  localState(request?: Uint8Array): Uint8Array;
  mergeState(state: Uint8Array): void;
  /**
   * May replace the push/pull with a member by any number of its own. `name` is undefined when joining an
   * address. `pushPull` sends a user state, and resolves with the answer after merging it. Resolves with false
   * if an ordinary push/pull is needed.
   */
  exchangeDifferences?(
    name: string | undefined,
    pushPull: (state: Uint8Array) => Promise<Uint8Array>,
  ): Promise<boolean>;
  /** Returns undefined if there is no lasting connection to the member. */
  pingByConnection?(name: string): ConnectionPing | undefined;
  /** A member has called `connect`. If absent, such connections are invalid. */
  onConnection?(stream: ByteStream): void;
  /** Must not throw for invalid bytes. */
  onUserMessage(payload: Uint8Array, from: HostPort): void;
  /** Returns waiting user messages that fit into `limit` bytes, counting `overhead` for each. */
  takeBroadcasts(overhead: number, limit: number): readonly Uint8Array[];
  /** Returns how many user messages are waiting. */
  queuedBroadcasts(): number;
  /** Another running process uses the name of this member. Returns a new name. If absent, the name stays. */
  rename?(): string;
  onRoundTrip(name: string, rttMs: number): void;
  onBadPacket(reason: RefusalReason): void;
  onDroppedStream(reason: RefusalReason): void;
}

type Pinged = Pick<NodeRecord, 'name' | 'hostPort'>;

/** Short, so that a new connection works soon after an interruption has ended. */
const CONNECT_MS = 2000;
/** Interval of gossip while somebody waits for the queues to empty. */
const HURRIED_GOSSIP_MS = 40;

export class Memberlist {
  /** Works for any address, whether or not it belongs to a member. */
  readonly ping: PingAddress;
  readonly #deps: MemberlistDeps;
  readonly #options: MemberlistOptions;
  readonly #delegate: MemberlistDelegate;
  readonly #exchange: ExchangeDeps;
  readonly #complaints: ThrottledWarnings;
  readonly #replies: AwaitedReplies;
  readonly #roster: Roster;
  readonly #packets: PacketSide;
  readonly #prober: Prober;
  readonly #oldSelf: OldSelf;
  readonly #loops: Cancel[] = [];
  /** By the name of the member. */
  readonly #pushPulls = new Map<string, { readonly running: Promise<unknown>; next?: Promise<unknown> }>();
  #hurries = 0;
  #cancelGossip: Cancel = () => undefined;
  #isGossiping = false;
  #isStopped = false;

  constructor(deps: MemberlistDeps, options: MemberlistOptions, delegate: MemberlistDelegate) {
    this.#deps = deps;
    this.#options = options;
    this.#delegate = delegate;
    this.#exchange = { timers: deps.timers, streams: deps.streams, timeoutMs: options.tcpTimeoutMs };
    this.#complaints = new ThrottledWarnings(deps.clock, deps.logger);
    this.#replies = new AwaitedReplies(deps.timers);
    this.ping = pingerOver(deps.packets, deps.clock, this.#replies);
    this.#roster = new Roster({
      ...deps,
      ...options,
      complaints: this.#complaints,
      events: delegate,
      onRefuted: () => this.#prober.adjustHealth(1),
      onDuplicateName: (address) => this.#oldSelf.onGossip(address),
      onNewName: (node) =>
        removePhantoms(this.#roster, node, (each) => this.#pingByStream(each, 0, options.probeIntervalMs)),
      onQueued: () => this.wakeGossip(),
    });
    this.#packets = this.#newPacketSide();
    this.#prober = this.#newProber();
    this.#oldSelf = this.#newOldSelf();
  }

  // ---- what others call ---------------------------------------------------------------------------

  /** Starts to listen, with this member as the only one. */
  start(): void {
    this.#packets.listen();
    serveStreams(this.#exchange, {
      onMessage: (message, from) => this.#answer(message, from),
      onLasting: this.#delegate.onConnection,
      afterAnswer: (message) => void (message.type === 'push-pull' && this.#merge(message)),
      onDropped: (reason, from, why) => {
        this.#delegate.onDroppedStream(reason);
        this.#complaints.warn('Dropped an invalid connection; check what connects to the cluster port', {
          reason,
          from,
          why,
        });
      },
    });
    this.#roster.start();
    this.#startLoops();
  }

  /** Alive and suspect nodes, including this one, in no particular order. */
  members(): readonly NodeRecord[] {
    return this.#roster.members();
  }

  node(name: string): NodeRecord | undefined {
    return this.#roster.get(name);
  }

  get name(): string {
    return this.#roster.self.name;
  }

  /** The address that other members know. */
  get address(): HostPort {
    return this.#roster.self.hostPort;
  }

  /** Changes the address at which this member can be reached. It must be a literal one. */
  moveTo(address: HostPort): void {
    this.#roster.moveTo(address);
  }

  get healthScore(): number {
    return this.#prober.healthScore;
  }

  /**
   * Exchanges state with the member at `address` and merges the answer. Resolves with the number of other
   * living nodes in the answer; 0 means that the address is our own.
   */
  async join(address: HostPort, isJoin = true, member?: string): Promise<number> {
    let nodes: readonly PushNode[] | undefined;
    const pushPull = async (state: Uint8Array): Promise<Uint8Array> => {
      const answer = await this.#pushPull(address, isJoin && nodes === undefined, state);
      nodes ??= answer.nodes;
      return answer.userState;
    };
    const isDone = (await this.#delegate.exchangeDifferences?.(member, pushPull)) ?? false;
    if (!isDone) await pushPull(this.#delegate.localState());
    const isOther = ({ name, addr, port, state }: PushNode): boolean =>
      !this.#isSelf(name, addr, port) && (state === 'alive' || state === 'suspect');
    return nodes?.filter(isOther).length ?? 0;
  }

  /**
   * Only one push/pull with a member runs at a time. Callers that come meanwhile share the next one, because
   * the running one may have read its state too early for them.
   */
  pushPullWith(node: NodeRecord): Promise<unknown> {
    const { name, hostPort } = node;
    const busy = this.#pushPulls.get(name);
    if (busy !== undefined) {
      const again = (): Promise<unknown> => this.pushPullWith(node);
      return (busy.next ??= busy.running.then(again, again));
    }
    if (this.#isStopped) return Promise.resolve();
    const running = this.join(hostPort, false, name).finally(() => this.#pushPulls.delete(name));
    this.#pushPulls.set(name, { running });
    return running;
  }

  async #pushPull(address: HostPort, isJoin: boolean, userState: Uint8Array): Promise<PushPull> {
    const answer = await sendRequest(this.#exchange, address, this.#ownState(isJoin, userState));
    if (answer.type === 'err') throw AppError.invalid(`peer ${address}: refused: ${answer.error}`);
    if (answer.type !== 'push-pull')
      throw AppError.invalid(`peer ${address}: answered a push/pull with a message of type ${answer.type}`);
    if (this.#isStopped) throw new AppError('cancelled', `peer ${address}: the cluster was left meanwhile`);
    if (!this.#merge(answer))
      throw AppError.invalid(`peer ${address}: speaks a protocol version that does not fit`);
    return answer;
  }

  /**
   * Does a push/pull with up to `count` living members at the same time, and resolves with true after the
   * first answer. Resolves with false if there is no living member. Rejects if none of them answered.
   */
  async pushPullWithAny(count: number): Promise<boolean> {
    const nodes = this.#roster.sampleAlive(count);
    if (nodes.length === 0) return false;
    await firstOf(nodes.map((node) => this.pushPullWith(node)));
    return true;
  }

  /** Checks over TCP whether the member answers. Never rejects. */
  async pingOverTcp(node: NodeRecord): Promise<'answered' | 'refused' | 'silent'> {
    try {
      await this.#askPing(node, 0, this.#options.probeIntervalMs);
      return 'answered';
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      return thrown.facts['refused'] === true ? 'refused' : 'silent';
    }
  }

  /** Sends one packet, which may get lost. */
  send(node: NodeRecord, payload: Uint8Array): void {
    this.#packets.sendUser(node, payload);
  }

  /** Sends the message over TCP. Rejects if that fails. */
  sendReliably(node: NodeRecord, payload: Uint8Array): Promise<void> {
    return sendMessage(this.#exchange, node.hostPort, { type: 'user', payload });
  }

  /** Dials a lasting connection, which only Tocsin replicas accept. Rejects with AppError `unavailable`. */
  connect(node: NodeRecord): Promise<ByteStream> {
    return dialLasting(this.#deps.streams, node.hostPort, CONNECT_MS);
  }

  /** To be called when the delegate has a new message to broadcast. */
  wakeGossip(): void {
    if (!this.#isGossiping) this.#restartGossip();
  }

  /** Gossips faster until the returned function is called, for callers that wait for the queues to empty. */
  hurry(): Cancel {
    this.#hurries++;
    this.#restartGossip();
    let isDone = false;
    return () => {
      if (!isDone) this.#hurries--;
      isDone = true;
    };
  }

  /** Says goodbye. Resolves when that was gossiped, or after `timeoutMs`. */
  leave(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const calmDown = this.hurry();
      const finish = (): void => {
        cancel();
        calmDown();
        resolve();
      };
      const cancel = this.#deps.timers.after(timeoutMs, finish);
      this.#roster.leave(finish);
      this.#packets.gossip();
    });
  }

  /** Stops everything at once. The caller has to close the links. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelGossip();
    for (const cancel of this.#loops) cancel();
    this.#packets.stop();
    this.#roster.stop();
    this.#prober.stop();
    this.#oldSelf.stop();
    this.#replies.clear();
  }

  // ---- parts and their rhythm -----------------------------------------------------------------------

  #newPacketSide(): PacketSide {
    const delegate = this.#delegate;
    return new PacketSide({
      ...this.#options,
      link: this.#deps.packets,
      roster: this.#roster,
      replies: this.#replies,
      onUserMessage: (payload, from) => delegate.onUserMessage(payload, from),
      takeBroadcasts: (overhead, limit) => delegate.takeBroadcasts(overhead, limit),
      queuedBroadcasts: () => delegate.queuedBroadcasts(),
      onBad: (reason, from, why) => {
        delegate.onBadPacket(reason);
        this.#complaints.warn('Dropped an invalid packet; check what sends to the cluster port', {
          from,
          why,
        });
      },
    });
  }

  #newProber(): Prober {
    return new Prober({
      ...this.#deps,
      ...this.#options,
      replies: this.#replies,
      nextTarget: () => this.#roster.nextToProbe(),
      helpers: (target, count) => this.#roster.sampleAlive(count, (node) => node !== target),
      ping: (target, seqNo) => this.#packets.ping(target, seqNo),
      pingThrough: (...request) => this.#packets.pingThrough(...request),
      pingByStream: (target, seqNo, timeoutMs) => this.#pingByStream(target, seqNo, timeoutMs),
      pingByConnection: (target) => this.#delegate.pingByConnection?.(target.name),
      onRoundTrip: (target, rttMs) => this.#delegate.onRoundTrip(target.name, rttMs),
      onOnlyTcp: (target, address) =>
        this.#complaints.warn('Member answers over TCP but not over UDP; open the cluster port for UDP', {
          peer: target.name,
          address,
        }),
      onFailed: ({ name, incarnation }) =>
        this.#roster.onSuspect({ type: 'suspect', node: name, incarnation, from: this.name }),
    });
  }

  #newOldSelf(): OldSelf {
    const { probeIntervalMs } = this.#options;
    return new OldSelf({
      ...this.#deps,
      isAlive: (address) => this.#pingByStream({ name: this.name, hostPort: address }, 0, probeIntervalMs),
      takeOver: (incarnation) => {
        this.#deps.logger.info('Other members know an old address of this one; sending them the new one');
        this.#roster.takeOver(incarnation);
      },
      onDuplicateName: (address) => this.#onDuplicateName(address),
      exchangeAgain: () => this.#pushPullTick(),
    });
  }

  #onDuplicateName(address: HostPort): void {
    const { self } = this.#roster;
    if (!self.isMember || this.#isStopped) return;
    const name = this.#delegate.rename?.();
    if (name === undefined) return this.#roster.onConflict(self, address);
    this.#delegate.onConflict(self);
    this.#roster.rename(name);
    // Everything about the other process was ignored while it had our name.
    this.join(address).catch(() => this.#pushPullTick());
  }

  #isSelf(name: string, addr: Uint8Array, port: number): boolean {
    return name === this.name && hostPortOf(addr, port) === this.address;
  }

  #startLoops(): void {
    const { probeIntervalMs, pushPullIntervalMs } = this.#options;
    const loop = (intervalMs: () => number, run: () => void): void => {
      this.#loops.push(startLoop(this.#deps, intervalMs, run));
    };
    loop(
      () => probeIntervalMs,
      () => this.#prober.tick(),
    );
    if (pushPullIntervalMs > 0)
      loop(
        () => pushPullScale(pushPullIntervalMs, this.#roster.size),
        () => this.#pushPullTick(),
      );
    this.#restartGossip();
  }

  #restartGossip(): void {
    this.#cancelGossip();
    this.#isGossiping = !this.#isStopped;
    if (this.#isStopped) return;
    this.#cancelGossip = startLoop(
      this.#deps,
      () => (this.#hurries > 0 ? HURRIED_GOSSIP_MS : this.#options.gossipIntervalMs),
      () => this.#gossip(),
    );
  }

  /**
   * Stops when nothing is waiting. Waking the thread five times a second would be most of what an idle
   * replica costs.
   */
  #gossip(): void {
    this.#isGossiping = this.#packets.hasBroadcasts;
    if (this.#isGossiping) this.#packets.gossip();
    else this.#cancelGossip();
  }

  #pushPullTick(): void {
    this.pushPullWithAny(1).catch((thrown: unknown) =>
      this.#complaints.warn('Regular exchange of state with a member failed; trying again later', {
        err: messageOf(thrown),
      }),
    );
  }

  // ---- streams --------------------------------------------------------------------------------------

  #askPing(target: Pinged, seqNo: number, timeoutMs: number): Promise<StreamMessage> {
    const ping: Ping = { type: 'ping', node: target.name, seqNo, ...this.#packets.source() };
    return sendRequest(this.#exchange, target.hostPort, ping, timeoutMs);
  }

  async #pingByStream(target: Pinged, seqNo: number, timeoutMs: number): Promise<boolean> {
    const answer = await this.#askPing(target, seqNo, timeoutMs).catch(ignoreAppError);
    return answer?.type === 'ack' && answer.seqNo === seqNo;
  }

  #ownState(join: boolean, userState: Uint8Array): PushPull {
    return {
      type: 'push-pull',
      join,
      nodes: this.#roster.all().map((node) => node.toPushNode()),
      userState,
    };
  }

  #answer(message: StreamMessage, from: HostPort): StreamMessage | undefined {
    switch (message.type) {
      case 'push-pull':
        return this.#ownState(message.join, this.#delegate.localState(message.userState));
      case 'user':
        this.#delegate.onUserMessage(message.payload, from);
        return undefined;
      case 'ping':
        if (message.node !== '' && message.node !== this.name) return undefined;
        // A previous address may still lead to this process, which must not look like a second one with our name.
        if (this.#isSelf(message.sourceNode, message.sourceAddr, message.sourcePort)) return undefined;
        return { type: 'ack', seqNo: message.seqNo, payload: undefined };
      case 'ack':
      case 'err':
        return undefined;
    }
  }

  /** Returns false, and merges nothing, if protocol versions are incompatible. */
  #merge({ nodes, userState }: PushPull): boolean {
    const { self } = this.#roster;
    const old = nodes.find((node) => node.name === self.name && node.state !== 'left');
    const address = old && hostPortOf(old.addr, old.port);
    if (old !== undefined && address !== undefined && address !== self.hostPort)
      this.#oldSelf.onPeerRecord(address, old.incarnation, old.state === 'dead');
    if (!this.#roster.merge(nodes)) return false;
    if (userState.length > 0) this.#delegate.mergeState(userState);
    return true;
  }
}

/** Resolves with the first success. Rejects with the last failure if there is none. */
function firstOf(attempts: readonly Promise<unknown>[]): Promise<void> {
  return new Promise((resolve, reject) => {
    let left = attempts.length;
    for (const attempt of attempts)
      attempt.then(
        () => resolve(),
        (thrown: unknown) => {
          if (--left === 0)
            reject(thrown instanceof Error ? thrown : new AppError('internal', String(thrown)));
        },
      );
  });
}
