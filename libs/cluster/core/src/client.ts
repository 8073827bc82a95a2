/**
 * @module cluster-core/client
 *
 * The main thread's side of the cluster: a `ClusterPort` that exchanges messages with a worker thread. The
 * worker owns the sockets and the gossip engine.
 *
 * The barrier is on this side for two reasons: only the main thread can tell that it did not run for a while,
 * and only it can read the worker's messages synchronously before a decision.
 *
 * Invariants
 *  - Entries are acknowledged after `onEntries` has returned, never before.
 *  - `barrier()` delivers all messages of the worker before it checks for a stall.
 *  - There is one catch-up at a time, and `barrier()` returns undefined only if it began after the last stall.
 */
import { AppError, orAppError, watchPauses } from '@tocsin/kernel';
import type { Cancel, HostPort, MetricSpec, MonoMs, PauseWatch, Seams } from '@tocsin/kernel';
import { decodeAlertMessage, encodeAlertMessage } from './channel/alert-messages.ts';
import type { AlertMessage } from './channel/alert-messages.ts';
import type { ReplicaStatus } from './channel/envelope.ts';
import { LeaseBoard } from './lease/lease-board.ts';
import type { Examination } from './probes/examination.ts';
import { clusterMetrics } from './metrics.ts';
import type {
  ChannelEntry,
  ChannelName,
  ClusterHandlers,
  ClusterPort,
  ClusterView,
  PeerFacts,
} from './port.ts';
import type { FromWorker, MainPort, MetricSample } from './worker/messages.ts';

interface ClusterClientDeps extends Seams {
  readonly port: MainPort;
  /** The same name as in the worker's `GossipConfig`. */
  readonly name: string;
  /** Called several times a second while the main loop runs; the worker reads it as `StallSign.mainStamp`. */
  stampMain(now: MonoMs): void;
  /** Returns the worker's last `StallSign.stampWorker`, or any earlier time before its first one. */
  workerStamp(): MonoMs;
}

/** The interval between heartbeats. */
const TICK_MS = 500;
/** A thread that did not tick for longer has stalled, and its notification log may be outdated. */
const STALL_MS = 1000;
/**
 * The limit for a replica whose peers all expect gaps and wait at least twice as long for it. Each stall makes it
 * repeat its claims, for which it lacks the CPU time.
 */
const STALL_WHEN_SLOW_MS = 2000;
const CATCH_UP_MS = 2000;
/** The worker itself takes at most 10 seconds. */
const LEAVE_MS = 11_000;

const metricSpecs: ReadonlyMap<string, MetricSpec> = new Map(Object.entries(clusterMetrics));

export function clusterClient(deps: ClusterClientDeps): ClusterPort {
  return new ClusterClient(deps);
}

type Phase = 'new' | 'starting' | 'running' | 'ended';

class ClusterClient implements ClusterPort {
  name: string;
  readonly leases: LeaseBoard;
  readonly #deps: ClusterClientDeps;
  #facts: readonly PeerFacts[] = [];
  #phase: Phase = 'new';
  #handlers: ClusterHandlers | undefined;
  #view: ClusterView;
  #onStarted: ((failure?: AppError) => void) | undefined;
  #onLeft: (() => void) | undefined;
  /** The examination in progress. Callers share it. */
  #examining: Examining | undefined;
  #cancelTick: Cancel = () => undefined;
  #pauses: PauseWatch | undefined;
  #startedAt: MonoMs = 0;
  /** The worker's stamp at the last stall, so that one stall is counted once. */
  #stalledStamp: MonoMs | undefined;
  #stallMs = STALL_MS;
  #warnedAt: MonoMs = -Infinity;
  #catchUp: CatchUp | undefined;
  #catchUps = 0;

  constructor(deps: ClusterClientDeps) {
    this.#deps = deps;
    this.name = deps.name;
    this.leases = new LeaseBoard({ ...deps, post: (message) => deps.port.post(message) });
    const self = { name: deps.name, address: '', isSelf: true, isTocsin: true, isAbsent: false };
    this.#view = { status: 'settling', members: [self], position: 0 };
    deps.port.onMessage((message) => this.#receive(message));
  }

  seed(channel: ChannelName, entries: readonly ChannelEntry[]): void {
    this.#deps.port.post({ type: 'seed', channel, entries });
  }

  start(handlers: ClusterHandlers): Promise<void> {
    if (this.#phase !== 'new') throw new AppError('precondition', 'cluster: start was called twice');
    this.#phase = 'starting';
    this.#handlers = handlers;
    this.#deps.meter.declare(clusterMetrics);
    const stallMs = (): number => this.#stallMs;
    this.#pauses = watchPauses(this.#deps, {
      get longerThanMs() {
        return stallMs();
      },
      onPause: (ms) => {
        if (this.#phase === 'running') this.#onStall('main', ms);
      },
      // The worker tells the peers when this timestamp is old. That must only happen in a pause that is noticed here.
      onTick: () => this.#deps.stampMain(this.#deps.clock.mono()),
    });
    this.#tick();
    return new Promise((resolve, reject) => {
      this.#onStarted = (failure): void => (failure === undefined ? resolve() : reject(failure));
      this.#deps.port.post({ type: 'start' });
    });
  }

  broadcast(channel: ChannelName, entry: ChannelEntry): void {
    if (this.#phase === 'ended') return;
    this.#deps.port.post({ type: 'broadcast', channel, entry: withOwnBuffer(entry) });
  }

  setDatabasePeers(addresses: readonly HostPort[]): void {
    if (this.#phase !== 'ended') this.#deps.port.post({ type: 'database-peers', addresses });
  }

  view(): ClusterView {
    return this.#view;
  }

  announceStatus(status: ReplicaStatus): void {
    if (this.#phase !== 'ended') this.#deps.port.post({ type: 'status', status });
  }

  sendAlerts(peer: string, message: AlertMessage): void {
    if (this.#phase !== 'running') return;
    const isRepeated = message.body.type === 'kept' && message.body.answerTo === 0;
    this.#deps.port.post({ type: 'alerts', peer, message: encodeAlertMessage(message), isRepeated });
  }

  facts(): readonly PeerFacts[] {
    return this.#facts;
  }

  barrier(): Promise<void> | undefined {
    if (this.#phase !== 'running') return undefined;
    this.#deps.port.drain();
    this.#lookForStall();
    return this.#catchUp?.done;
  }

  examine(): Promise<Examination | undefined> {
    if (this.#phase !== 'running') return Promise.resolve(undefined);
    if (this.#examining === undefined) {
      let finish: Examining['finish'] = () => undefined;
      const done = new Promise<Examination | undefined>((resolve) => (finish = resolve));
      this.#examining = { done, finish };
      this.#deps.port.post({ type: 'examine' });
    }
    return this.#examining.done;
  }

  leave(): Promise<void> {
    if (this.#phase === 'new' || this.#phase === 'ended') return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#deps.timers.after(LEAVE_MS, () => this.#onLeft?.());
      this.#onLeft = (): void => {
        cancel();
        this.#end();
        resolve();
      };
      this.#deps.port.post({ type: 'leave' });
    });
  }

  #end(): void {
    this.#phase = 'ended';
    this.#onLeft = undefined;
    this.#cancelTick();
    this.#pauses?.stop();
    this.#finishCatchUp();
    this.#finishExamining(undefined);
  }

  #tick(): void {
    this.#cancelTick = this.#deps.timers.after(TICK_MS, () => this.#tick());
    this.#lookForStall();
    this.#deps.stampMain(this.#deps.clock.mono());
    if (this.#phase === 'running')
      this.#deps.port.post({ type: 'heartbeat', activity: this.leases.activity() });
  }

  /** Starts to catch up if this thread or the worker did not run for too long. */
  #lookForStall(): void {
    if (this.#pauses?.check() === true || this.#phase !== 'running') return;
    const now = this.#deps.clock.mono();
    const stamp = Math.max(this.#deps.workerStamp(), this.#startedAt);
    if (now - stamp <= this.#stallMs || stamp === this.#stalledStamp) return;
    this.#stalledStamp = stamp;
    this.#onStall('worker', now - stamp);
  }

  #onStall(thread: 'main' | 'worker', forMs: number): void {
    this.leases.onStall();
    this.#deps.meter.add(clusterMetrics.stalls, 1, { thread });
    const now = this.#deps.clock.mono();
    const stalledAt = now - forMs + TICK_MS;
    // Both threads notice a pause of the whole process.
    if (stalledAt > this.#warnedAt) {
      this.#warnedAt = now;
      this.#deps.logger.warn(
        'Thread got no CPU time for a while; catching up with the cluster before the next decision. If this repeats, give the process more CPU',
        { thread, for_ms: Math.round(forMs) },
      );
    }
    // A catch-up in progress is never started again, because on a replica that stalls often it would never end.
    // If the stall began after it, one more follows. Otherwise both threads have reported the same pause.
    if (this.#catchUp === undefined) this.#startCatchUp();
    else this.#catchUp.isOutdated ||= stalledAt > this.#catchUp.startedAt;
  }

  #startCatchUp(): void {
    const id = ++this.#catchUps;
    let resolve = (): void => undefined;
    const done = new Promise<void>((settle) => (resolve = settle));
    const cancel = this.#deps.timers.after(CATCH_UP_MS, () => this.#finishCatchUp());
    this.#catchUp = { done, resolve, cancel, startedAt: this.#deps.clock.mono(), isOutdated: false };
    this.#deps.port.post({ type: 'catch-up', id });
  }

  #finishCatchUp(): void {
    const finished = this.#catchUp;
    this.#catchUp = undefined;
    finished?.cancel();
    finished?.resolve();
    if (finished?.isOutdated === true && this.#phase === 'running') this.#startCatchUp();
  }

  #finishExamining(examination: Examination | undefined): void {
    this.#examining?.finish(examination);
    this.#examining = undefined;
  }

  #receive(message: FromWorker): void {
    switch (message.type) {
      case 'started':
        this.#phase = 'running';
        this.#view = {
          ...this.#view,
          members: this.#view.members.map((self) => ({ ...self, address: message.address })),
        };
        this.#startedAt = this.#deps.clock.mono();
        this.#deps.meter.set(clusterMetrics.enabled, 1, {});
        this.#onStarted?.();
        return;
      case 'failed':
        this.#end();
        this.#onStarted?.(new AppError(message.code, message.message));
        return;
      case 'entries':
        for (const batch of message.batches)
          this.#handlers?.onEntries(batch.channel, batch.entries, message.receipt?.peer);
        if (message.receipt !== undefined)
          this.#deps.port.post({ type: 'receipts', receipts: [message.receipt] });
        return;
      case 'view':
        this.#view = message.view;
        this.name = message.view.members.find(({ isSelf }) => isSelf)?.name ?? this.name;
        this.leases.onView(message.view);
        this.#handlers?.onView(message.view);
        return;
      case 'activity':
        return this.leases.onActivity(message.peer, message.seq, message.activity);
      case 'claim':
        return this.leases.onClaim(message.peer, message.seq, message.id, message.key);
      case 'claim-answer':
        return this.leases.onClaimAnswer(message.peer, message.seq, message.id, message.isLeased);
      case 'alerts':
        return this.#onAlerts(message.peer, message.message);
      case 'facts':
        this.#facts = message.facts;
        return;
      case 'acknowledged':
        this.leases.onAcknowledged(message.peer, message.entries);
        this.#handlers?.onAcknowledged?.(message.peer, message.entries);
        return;
      case 'stalled':
        if (message.forMs > this.#stallMs) this.#onStall('worker', message.forMs);
        return;
      case 'gaps-expected':
        this.#stallMs = message.areExpected ? STALL_WHEN_SLOW_MS : STALL_MS;
        this.leases.isSlow = message.areExpected;
        return;
      case 'caught-up':
        if (message.id === this.#catchUps) this.#finishCatchUp();
        return;
      case 'examined':
        return this.#finishExamining(message.examination);
      case 'metrics':
        for (const sample of message.samples) this.#apply(sample);
        return;
      case 'log':
        return this.#deps.logger[message.level](message.message, message.facts);
      case 'left':
        this.#onLeft?.();
        return;
    }
  }

  #onAlerts(peer: string, bytes: Uint8Array): void {
    const message = orAppError(() => decodeAlertMessage(bytes));
    if (message instanceof AppError)
      this.#deps.logger.debug('Dropped an invalid message about alerts', { peer, err: message.message });
    else if (message !== undefined) this.#handlers?.onAlerts?.(peer, message);
  }

  #apply({ kind, metric, value, labels }: MetricSample): void {
    const spec = metricSpecs.get(metric);
    if (spec === undefined) return;
    this.#deps.meter[kind](spec, value, labels);
  }
}

/** Copies the bytes if they are a view, because posting a view would copy the whole buffer behind it. */
function withOwnBuffer(entry: ChannelEntry): ChannelEntry {
  const { bytes } = entry;
  return bytes.byteLength === bytes.buffer.byteLength ? entry : { ...entry, bytes: new Uint8Array(bytes) };
}

interface Examining {
  readonly done: Promise<Examination | undefined>;
  readonly finish: (examination: Examination | undefined) => void;
}

interface CatchUp {
  readonly done: Promise<void>;
  readonly resolve: () => void;
  readonly cancel: Cancel;
  readonly startedAt: MonoMs;
  /** There was another stall since it began. */
  isOutdated: boolean;
}
