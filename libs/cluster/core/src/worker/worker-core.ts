/**
 * @module cluster-core/worker/worker-core
 *
 * The part of the worker that is the same for gossip and message buses (`membership.ts`): copies of all
 * channels, messages between Tocsin replicas, the readiness gate, detection of stalls, and leaving. The main
 * thread's side is `client.ts`. Both communicate through `messages.ts`.
 *
 * Invariants
 *  - Entries are posted to the main thread before any view, receipt or answer that depends on them.
 *  - An envelope of entries is acknowledged only after the main thread has merged it.
 */
import { AppError, uuidV4, watchPauses } from '@tocsin/kernel';
import type { Cancel, HostPort, Logger, MonoMs, PauseWatch } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import type { Connection } from '../channel/connection.ts';
import { OWN_CHANNEL } from '../channel/envelope.ts';
import { OwnChannel } from '../channel/own-channel.ts';
import type { GossipConfig } from '../config.ts';
import { ThrottledWarnings } from '../memberlist/throttled-warnings.ts';
import { startLoop } from '../memberlist/loop.ts';
import { clusterMetrics } from '../metrics.ts';
import { readinessGateOpensAt } from '../peer/readiness-gate.ts';
import type { FirstJoin } from '../peer/readiness-gate.ts';
import type { ClusterView, Member } from '../port.ts';
import { CatchUps } from './catch-ups.ts';
import { EntryFlow } from './entry-flow.ts';
import type { Membership, MembershipContext, Peer } from './membership.ts';
import type { GossipPort, ToWorker } from './messages.ts';
import { portLogger } from './port-logger.ts';
import { ReadProgress } from './read-progress.ts';
import type { CoreDeps, GossipCore, WorkerParts } from './seams.ts';
import { WorkerMeter } from './worker-meter.ts';

const WORKER_STALL_MS = 1000;
/** The main thread cannot report its pause while it lasts, so the worker watches its timestamps. */
const MAIN_STALL_MS = 2000;
const MAIN_DEAD_MS = 30_000;
const TICKS_PER_FLUSH = 4;
const TICKS_PER_FLUSH_WHEN_SLOW = 20;
const FACTS_INTERVAL_MS = 5000;
const GARBAGE_INTERVAL_MS = 60_000;
/** How much of the 10 seconds for leaving may be spent on sending waiting entries. */
const DRAIN_MS = 5000;
const DRAIN_CHECK_MS = 20;
const LEAVE_MS = 10_000;
const LEAVE_WHEN_DEAD_MS = 3000;
const SUFFIX_CHARS = 6;
/** An update is forwarded to this many replicas, because its sender may have died or may not reach all. */
const RELAY_REPLICAS = 3;

type CoreConfig = Pick<GossipConfig, 'name' | 'channels' | 'settleTimeoutMs' | 'exchangesAlerts'>;

export function startWorkerCore(
  deps: CoreDeps,
  config: CoreConfig,
  port: GossipPort,
  newMembership: (context: MembershipContext) => Membership,
): GossipCore {
  return new WorkerCore(deps, config, port, newMembership);
}

type Phase = 'new' | 'running' | 'leaving' | 'stopped';
type MainState = 'runs' | 'stalled' | 'dead';

class WorkerCore implements GossipCore {
  readonly address: HostPort;
  readonly #deps: CoreDeps;
  readonly #config: CoreConfig;
  readonly #port: GossipPort;
  readonly #logger: Logger;
  readonly #complaints: ThrottledWarnings;
  readonly #meter: WorkerMeter;
  readonly #shared: WorkerParts;
  readonly #entries: EntryFlow;
  readonly #membership: Membership;
  readonly #channel: OwnChannel;
  readonly #reading: ReadProgress;
  readonly #catchUps: CatchUps;
  readonly #loops: Cancel[] = [];
  /** Members that have said goodbye since the last view. */
  readonly #goodbyes: string[] = [];
  #name: string;
  #ticks = 0;
  #pauses: PauseWatch | undefined;
  #awakeSince: MonoMs;
  #main: MainState = 'runs';
  #phase: Phase = 'new';
  #memberCount = 1;
  #status: ClusterView['status'] = 'settling';
  #readinessGate: { startedAt: number; firstJoin: FirstJoin; countChangedAt: number };
  #cancelReadinessGate: Cancel = () => undefined;
  #isViewStale = false;

  constructor(
    deps: CoreDeps,
    config: CoreConfig,
    port: GossipPort,
    newMembership: (context: MembershipContext) => Membership,
  ) {
    const now = deps.clock.mono();
    this.#deps = deps;
    this.#config = config;
    this.#name = config.name;
    this.#port = port;
    this.#logger = portLogger(port);
    this.#meter = deps.meter ?? new WorkerMeter();
    this.#complaints = new ThrottledWarnings(deps.clock, this.#logger);
    const { clock, random, timers } = deps;
    this.#shared = {
      clock,
      random,
      timers,
      port,
      logger: this.#logger,
      meter: this.#meter,
      complaints: this.#complaints,
    };
    this.#reading = new ReadProgress(deps);
    this.#catchUps = this.#newCatchUps();
    this.#entries = this.#newEntryFlow();
    this.#membership = newMembership(this.#context());
    this.address = this.#membership.address;
    this.#channel = this.#newChannel();
    this.#awakeSince = now;
    this.#readinessGate = { startedAt: now, firstJoin: 'pending', countChangedAt: now };
    port.onMessage((message) => this.#receive(message));
  }

  async stop(): Promise<void> {
    if (this.#phase === 'stopped') return;
    this.#phase = 'stopped';
    this.#cancelReadinessGate();
    for (const cancel of this.#loops) cancel();
    this.#channel.stop();
    await this.#membership.stop();
  }

  // ---- parts ----------------------------------------------------------------------------------------

  #context(): MembershipContext {
    return {
      ...this.#shared,
      localState: (request) => this.#entries.localState(request),
      exchangeDifferences: (peer, pushPull) => {
        const hasFlowControl = peer === undefined ? undefined : this.#channel.hasFlowControl(peer);
        // Trying it with a foreign peer costs one more push/pull, which is only worth it for a large state.
        return (hasFlowControl ?? this.#entries.isLarge)
          ? this.#entries.exchangeDifferences(pushPull)
          : Promise.resolve(false);
      },
      isConnected: (peer) => this.#channel.isConnected(peer),
      pingByConnection: (peer) => this.#channel.pingByConnection(peer),
      onConnection: (stream) => this.#channel.onConnection(stream),
      onPacket: () => this.#reading.onRead(),
      onState: (state) => this.#entries.onState(state),
      onMessage: (part) => this.#onMessage(part),
      onJoin: (peer) => this.#onJoin(peer),
      onLeave: (peer, state) => this.#onLeave(peer, state),
      onGoodbye: (peer) => {
        this.#goodbyes.push(peer);
        this.#touchView();
      },
      onMove: () => this.#touchView(),
      rename: () => this.#rename(),
      onFirstJoin: (outcome) => this.#onFirstJoin(outcome),
      onRoundTrip: (peer, rttMs) => this.#channel.onRoundTrip(peer, rttMs),
    };
  }

  #newEntryFlow(): EntryFlow {
    return new EntryFlow({
      ...this.#shared,
      channels: this.#config.channels,
      now: () => this.#channel.expiryTime(),
      codecFor: (channel) => this.#deps.codecFor(channel),
      sendDirectly: (channel, entry) => this.#channel.broadcast(channel, entry),
      broadcast: (channel, part, isSentDirectly) => {
        if (!isSentDirectly) this.#channel.relay(part, Infinity);
        if (!this.#channel.isConnectedToAll()) this.#membership.broadcast(channel, part);
      },
      relay: (part, from) => {
        // One is enough while all connections work, because each replica forwards what was new to it.
        const count = this.#channel.isSlow ? 1 : RELAY_REPLICAS;
        if (this.#channel.isConnectedToAll()) this.#channel.relay(part, count, from);
        else this.#membership.relay(part);
      },
    });
  }

  #newCatchUps(): CatchUps {
    return new CatchUps({
      ...this.#shared,
      isRunning: () => this.#phase === 'running',
      afterReading: (run) => this.#reading.afterReading(run),
      isConnectedToAll: () => this.#channel.isConnectedToAll(),
      exchange: () => this.#membership.exchange(),
      exchangedBytes: () => this.#entries.exchangedBytes,
    });
  }

  #newChannel(): OwnChannel {
    return new OwnChannel({
      ...this.#shared,
      reading: this.#reading,
      name: () => this.#name,
      firstSeq: this.#deps.random.below(2 ** 31) * 2 ** 16,
      exchangesAlerts: this.#config.exchangesAlerts,
      send: (peer, payload) => this.#membership.send(peer, payload),
      sendReliably: (peer, payload) => this.#membership.sendReliably(peer, payload),
      pingOverTcp: (peer) => this.#membership.pingOverTcp(peer),
      connect: this.#membership.connect?.bind(this.#membership),
      onConnected: (peer) => this.#membership.exchangeWith?.(peer),
      onMessage: (part, connection) => this.#onMessage(part, connection),
      onEntries: (peer, seq, batches) => this.#entries.onDirect({ peer, seq }, batches),
      onChange: () => this.#touchView(),
    });
  }

  // ---- from the main thread -------------------------------------------------------------------------

  #receive(message: ToWorker): void {
    if (this.#phase === 'stopped') return;
    switch (message.type) {
      case 'seed':
        this.#membership.follow(message.channel);
        return this.#entries.seed(message.channel, message.entries);
      case 'start':
        return this.#start();
      case 'database-peers':
        return this.#membership.setDatabasePeers?.(message.addresses);
      case 'broadcast':
        return this.#entries.broadcast(message.channel, message.entry);
      case 'heartbeat':
        // The first heartbeat after a pause of the main thread must not be lost. Until it arrives, others
        // consider this replica absent and may send in its place.
        if (this.#main !== 'runs') this.#tick();
        if (this.#main === 'runs') this.#channel.heartbeat(message.activity);
        return;
      case 'status':
        return this.#channel.setStatus(message.status);
      case 'claim':
        return this.#channel.claim(message);
      case 'claim-answer':
        return this.#channel.answerClaim(message.peer, message.id, message.isLeased);
      case 'alerts':
        return this.#channel.sendAlerts(message.peer, message.message, message.isRepeated);
      case 'receipts':
        for (const { peer, seq } of message.receipts) this.#channel.acknowledge(peer, seq);
        return;
      case 'catch-up':
        return this.#catchUps.request(message.id);
      case 'examine':
        void this.#examine();
        return;
      case 'leave':
        void this.#leave();
        return;
    }
  }

  #start(): void {
    if (this.#phase !== 'new') return;
    const now = this.#deps.clock.mono();
    this.#phase = 'running';
    this.#readinessGate = { startedAt: now, firstJoin: 'pending', countChangedAt: now };
    this.#port.post({ type: 'started', address: this.address });
    this.#membership.start();
    this.#startLoops();
    this.#membership.join();
    this.#meter.set(clusterMetrics.peerInfo, 1, { peer: this.#name });
    this.#touchView();
    this.#armReadinessGate();
  }

  #startLoops(): void {
    const loop = (intervalMs: number, run: () => void): void => {
      this.#loops.push(startLoop(this.#deps, () => intervalMs, run));
    };
    this.#pauses = watchPauses(this.#deps, {
      longerThanMs: WORKER_STALL_MS,
      onPause: (forMs) => {
        this.#awakeSince = this.#deps.clock.mono();
        this.#port.post({ type: 'stalled', forMs });
      },
      onTick: () => this.#tick(),
    });
    this.#loops.push(this.#pauses.stop);
    loop(FACTS_INTERVAL_MS, () => this.#postFacts());
    loop(GARBAGE_INTERVAL_MS, () => this.#entries.collectGarbage());
  }

  async #examine(): Promise<void> {
    const examination = await this.#membership.examine();
    this.#port.post({ type: 'examined', examination });
  }

  // ---- entries --------------------------------------------------------------------------------------

  #onMessage(payload: Uint8Array, connection?: Connection): void {
    if (connection === undefined) this.#reading.onRead();
    const part = this.#entries.readPart(payload);
    if (part === undefined) return;
    if (part.key !== OWN_CHANNEL) return this.#entries.onUpdate(part, payload);
    try {
      this.#channel.receive(part.data, connection);
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      this.#complaints.warn(
        'Dropped an invalid message of another replica; check the versions of all replicas',
        {
          why: thrown.message,
        },
      );
    }
  }

  // ---- members --------------------------------------------------------------------------------------

  #onJoin({ name, address }: Peer): void {
    this.#onCountChange();
    if (name === this.#name) return;
    this.#meter.add(clusterMetrics.peersJoined, 1, {});
    this.#logger.info('Member joined', { peer: name, address });
    this.#channel.onJoin(name);
  }

  #onLeave({ name, address }: Peer, state: string): void {
    this.#onCountChange();
    if (name === this.#name) return;
    this.#meter.add(clusterMetrics.peersLeft, 1, {});
    this.#logger.info('Member left or died', { peer: name, address, state });
    this.#channel.onLeave(name);
  }

  #rename(): string {
    this.#meter.set(clusterMetrics.peerInfo, 0, { peer: this.#name });
    this.#name = `${this.#config.name}-${uuidV4(this.#deps.random).slice(0, SUFFIX_CHARS)}`;
    this.#meter.set(clusterMetrics.peerInfo, 1, { peer: this.#name });
    this.#logger.warn(
      'Another running replica has the same name; continuing with a suffix. Give each replica its own peer name, or none',
      { configured: this.#config.name, name: this.#name },
    );
    this.#onCountChange();
    return this.#name;
  }

  #onCountChange(): void {
    this.#memberCount = this.#membership.members().length;
    this.#readinessGate.countChangedAt = this.#deps.clock.mono();
    this.#touchView();
    this.#armReadinessGate();
  }

  #onFirstJoin(outcome: FirstJoin): void {
    this.#readinessGate.firstJoin = outcome;
    this.#armReadinessGate();
  }

  #armReadinessGate(): void {
    this.#cancelReadinessGate();
    if (this.#status !== 'settling' || this.#phase !== 'running') return;
    const now = this.#deps.clock.mono();
    const delayMs = readinessGateOpensAt(this.#readinessGate, this.#config.settleTimeoutMs) - now;
    this.#cancelReadinessGate = this.#deps.timers.after(Math.max(0, delayMs), () => {
      this.#status = 'ready';
      this.#logger.info('Cluster has settled', {
        after_ms: Math.round(this.#deps.clock.mono() - this.#readinessGate.startedAt),
        members: this.#memberCount,
        first_join: this.#readinessGate.firstJoin,
      });
      this.#touchView();
    });
  }

  /** Combines all changes of one turn into one view. */
  #touchView(): void {
    if (this.#isViewStale || this.#phase === 'new') return;
    this.#isViewStale = true;
    this.#deps.timers.after(0, () => {
      this.#isViewStale = false;
      if (this.#phase !== 'stopped') this.#postView();
    });
  }

  #postView(): void {
    const members: Member[] = this.#membership.members().map(({ name, address }) => ({
      name,
      address,
      isSelf: name === this.#name,
      isTocsin: name === this.#name || this.#channel.isTocsin(name),
      isAbsent: this.#channel.isAbsent(name),
      exchangesAlerts:
        name === this.#name ? this.#config.exchangesAlerts : this.#channel.exchangesAlertsWith(name),
    }));
    members.sort((left, right) => compareUtf8(left.name, right.name));
    const position = Math.max(
      0,
      members.findIndex(({ isSelf }) => isSelf),
    );
    this.#meter.set(clusterMetrics.members, members.length, {});
    this.#meter.set(clusterMetrics.position, position, {});
    this.#postFacts();
    const goodbyes = this.#goodbyes.splice(0);
    const view = { status: this.#status, members, position, ...(goodbyes.length > 0 && { goodbyes }) };
    const isFirstSlow = this.#channel.isPeerSlow(members[0]?.name ?? '');
    this.#port.post({ type: 'view', view: isFirstSlow ? { isFirstSlow, ...view } : view });
  }

  // ---- time -----------------------------------------------------------------------------------------

  #tick(): void {
    const now = this.#deps.clock.mono();
    this.#pauses?.check();
    this.#deps.stall.stampWorker(now);
    // If the whole process was paused, the worker may run first and see an old timestamp of the main thread.
    const silentMs = now - Math.max(this.#deps.stall.mainStamp(), this.#awakeSince);
    const main = silentMs > MAIN_DEAD_MS ? 'dead' : silentMs > MAIN_STALL_MS ? 'stalled' : 'runs';
    if (main !== this.#main) this.#onMainChange(main);
    if (this.#membership.isCutOff) this.#channel.forgetSilence();
    this.#channel.tick();
    if (this.#ticks++ % (this.#channel.isSlow ? TICKS_PER_FLUSH_WHEN_SLOW : TICKS_PER_FLUSH) === 0)
      this.#flushMetrics();
  }

  #onMainChange(main: MainState): void {
    this.#main = main;
    if (main === 'runs') return this.#logger.info('Main thread is running again');
    if (main === 'stalled') {
      this.#meter.add(clusterMetrics.stalls, 1, { thread: 'main' });
      this.#channel.stalled();
      // The main thread logs the warning when it runs again.
      return this.#logger.info('Main thread has stalled; peers no longer wait for this replica');
    }
    this.#logger.error('Main thread has stalled for too long; leaving the cluster and ending the process');
    void this.#membership.leave(LEAVE_WHEN_DEAD_MS).then(() => this.#deps.onMainDead());
  }

  #flushMetrics(): void {
    this.#membership.measure();
    this.#port.post({ type: 'metrics', samples: this.#meter.flush() });
  }

  #postFacts(): void {
    const facts = this.#channel.facts();
    for (const { name, clockSkewMs } of facts)
      if (clockSkewMs !== undefined)
        this.#meter.set(clusterMetrics.clockSkew, clockSkewMs / 1000, { peer: name });
    this.#port.post({ type: 'facts', facts });
  }

  // ---- leaving --------------------------------------------------------------------------------------

  async #leave(): Promise<void> {
    if (this.#phase === 'new') {
      await this.stop();
      return this.#port.post({ type: 'left' });
    }
    if (this.#phase !== 'running') return;
    const startedAt = this.#deps.clock.mono();
    this.#phase = 'leaving';
    this.#membership.prepareToLeave();
    await this.#drained(startedAt + DRAIN_MS);
    await this.#membership.leave(Math.max(0, startedAt + LEAVE_MS - this.#deps.clock.mono()));
    this.#flushMetrics();
    await this.stop();
    this.#port.post({ type: 'left' });
  }

  /**
   * Resolves when all entries were acknowledged by Tocsin replicas and gossiped to others, or when the time
   * is up.
   */
  #drained(giveUpAt: number): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        const isDone =
          this.#memberCount < 2 || (this.#membership.isDrained && this.#channel.unacknowledged() === 0);
        if (isDone || this.#deps.clock.mono() >= giveUpAt) resolve();
        else this.#deps.timers.after(DRAIN_CHECK_MS, check);
      };
      check();
    });
  }
}
