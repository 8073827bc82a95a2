/**
 * @module cluster-core/lease/lease-board
 *
 * The main thread's side of leases: those of this replica, those of the others, and who may send first.
 * A lease says that a replica is sending a certain notification at the moment.
 *
 * Heartbeats list all leases of their sender. So a lost heartbeat does no harm, and a lease ends with the
 * first heartbeat that no longer lists it. But a heartbeat may be half a second old. A replica that wants to
 * send out of turn therefore makes a claim: it asks the others directly.
 *
 * Any replica, and either of its threads, may pause at any moment for any time. So the decision who may send
 * never rests on a timer that fired before the waiting answers were read, nor on answers from before a pause.
 *
 * Invariants
 *  - The replica that is first in turn sends without a claim. So the others need its answer, unless it is
 *    absent.
 *  - If two replicas claim the same key at once, the one with the lower name (and position) wins, unless the
 *    other one is taking over from it.
 *  - A key stays held until all present replicas have merged the log entry, for at most 5 seconds.
 *  - An absent replica holds nothing.
 */
import type { Cancel, MonoMs, Seams } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import { MAX_LEASES } from '../channel/envelope.ts';
import type { Activity, LeaseReport } from '../channel/envelope.ts';
import { isOlder } from '../channel/sequence.ts';
import { clusterMetrics } from '../metrics.ts';
import { isNewer } from '../peer/entry-rules.ts';
import type { ClusterView, EntryStamp } from '../port.ts';
import type { ToWorker } from '../worker/messages.ts';
import { Deliveries } from './deliveries.ts';
import type { Failure, Holder, LeaseKey, Leases } from './leases.ts';

/** After a pause of this replica, it may take the others this long to count it as present again. */
const RETURN_GRACE_MS = 5_000;
/** Leases that end within this time are announced together, unless the list is long. */
const ANNOUNCE_DELAY_MS = 20;
/**
 * In a storm, a replica holds thousands of leases, and reading that list twice a second would take all the CPU time
 * of the others. So the longer a list is, the longer the next one waits. A late list causes no duplicate: a replica
 * that does not know of a lease makes a claim, and learns of it then.
 */
const LONG_LIST = 20;
const PAUSE_MS_PER_LEASE = 5;
const MAX_LIST_PAUSE_MS = 10_000;
/** Limit for waiting until the others have merged a log entry. */
const ACKS_MAX_MS = 5_000;
/** How long the others are informed that this replica gave up. */
const FAILURE_KEPT_MS = 60_000;

interface LeaseBoardDeps extends Seams {
  readonly name: string;
  readonly post: (message: Extract<ToWorker, { type: 'claim' | 'claim-answer' | 'heartbeat' }>) => void;
}

/** `failed`: nothing is held, and the others learn that they may send. */
type OwnLease =
  | { readonly state: 'claiming'; readonly since: MonoMs; readonly claim: PendingClaim }
  | { readonly state: 'sending'; readonly since: MonoMs }
  | { readonly state: 'awaiting-receipts'; readonly since: MonoMs; readonly receipts: AwaitedReceipts }
  | { readonly state: 'failed'; readonly since: MonoMs; readonly pauseUntil: MonoMs };

interface PendingClaim {
  readonly id: number;
  readonly askedAt: MonoMs;
  /** Replicas that have been sending for too long. They are not asked. */
  readonly overdue: ReadonlySet<string>;
  /** Replicas that have not answered. */
  readonly waitingFor: Set<string>;
  readonly resolve: (isWon: boolean | Promise<boolean>) => void;
}

interface AwaitedReceipts {
  readonly entry: EntryStamp;
  readonly waitingFor: Set<string>;
}

interface PeerLease {
  readonly since: MonoMs;
  /** Number of the message that announced the lease. Older heartbeats neither end nor change it. */
  readonly seq: number;
  readonly failure: Failure | undefined;
}

export class LeaseBoard implements Leases {
  /** Whether this replica is short of CPU. Its changes then wait for the next heartbeat. */
  isSlow = false;
  readonly #deps: LeaseBoardDeps;
  readonly #own = new Map<LeaseKey, OwnLease>();
  readonly #settlingByEntry = new Map<string, LeaseKey>();
  readonly #peerLeases = new Map<string, Map<LeaseKey, PeerLease>>();
  /** The keys of the claims in progress, by their IDs. */
  readonly #claimed = new Map<number, LeaseKey>();
  readonly #watchers = new Map<LeaseKey, Set<() => void>>();
  /** Present Tocsin replicas, without this one. */
  #present: ReadonlySet<string> = new Set();
  #absent: readonly string[] = [];
  /** The member that is first in turn. It sends without a claim. */
  #first = '';
  #claims = 0;
  #stalledAt: MonoMs = -Infinity;
  #isAnnouncing = false;
  #nextListAt: MonoMs = -Infinity;
  readonly #deliveries = new Deliveries();
  /** When replicas became absent, by name. */
  readonly #absentSince = new Map<string, MonoMs>();
  #name: string;

  constructor(deps: LeaseBoardDeps) {
    this.#deps = deps;
    this.#name = deps.name;
  }

  // ---- what notify.ts and turns.ts ask ---------------------------------------------------------------------

  holderOf(key: LeaseKey): Holder | undefined {
    let newest: Holder | undefined;
    for (const holder of this.#holdersOf(key))
      if (newest === undefined || newest.since < holder.since) newest = holder;
    return newest;
  }

  keysOfPeers(): readonly LeaseKey[] {
    return [...this.#peerLeases.values()].flatMap((leases) => [...leases.keys()]);
  }

  failureOf(peer: string, key: LeaseKey): Failure | undefined {
    return this.#peerLeases.get(peer)?.get(key)?.failure;
  }

  hasGivenUp(key: LeaseKey): boolean {
    return this.#own.get(key)?.state === 'failed';
  }

  get mustClaim(): boolean {
    return this.#deps.clock.mono() < this.#stalledAt + RETURN_GRACE_MS;
  }

  take(key: LeaseKey): void {
    this.#hold(key, { state: 'sending', since: this.#deps.clock.mono() });
  }

  claim(key: LeaseKey, isTakeOver = false): true | Promise<boolean> {
    const existing = this.#own.get(key);
    if (existing?.state === 'sending') return true;
    const overdue = new Set<string>();
    for (const { peer } of this.#holdersOf(key)) {
      if (!isTakeOver) return Promise.resolve(false);
      overdue.add(peer);
    }
    return this.#askAll(key, overdue);
  }

  release(key: LeaseKey): void {
    const state = this.#own.get(key)?.state;
    if (state !== 'sending' && state !== 'claiming') return;
    this.#drop(key);
    this.#announceSoon();
  }

  giveUp(key: LeaseKey, pauseMs: number): void {
    if (this.#present.size === 0) return this.#drop(key);
    this.#announceSoon();
    const now = this.#deps.clock.mono();
    this.#hold(key, { state: 'failed', since: now, pauseUntil: now + pauseMs });
  }

  delivered(key: LeaseKey, notificationId: string, entry: EntryStamp): void {
    // Recorded even while all others are absent: one that had paused may have sent the same notification.
    if (this.#hasPeers) {
      const senders = this.#deliveries.add(notificationId, this.#deps.clock.mono());
      for (const peer of senders) this.#countDuplicate(peer, notificationId);
    }
    if (this.#present.size === 0) return this.#drop(key);
    const receipts = { entry, waitingFor: new Set(this.#present) };
    this.#hold(key, { state: 'awaiting-receipts', since: this.#deps.clock.mono(), receipts });
    this.#settlingByEntry.set(entryId(entry), key);
  }

  watch(key: LeaseKey, onChange: () => void): Cancel {
    const watchers = this.#watchers.get(key) ?? new Set();
    this.#watchers.set(key, watchers);
    watchers.add(onChange);
    return () => {
      watchers.delete(onChange);
      if (watchers.size === 0 && this.#watchers.get(key) === watchers) this.#watchers.delete(key);
    };
  }

  /** This process or one of its threads has paused, so others may have considered it absent. */
  onStall(): void {
    this.#stalledAt = this.#deps.clock.mono();
  }

  // ---- what others say --------------------------------------------------------------------------------

  onView({ members }: ClusterView): void {
    const present = new Set<string>();
    const names = new Set<string>();
    for (const { name, isSelf, isTocsin, isAbsent } of members) {
      names.add(name);
      if (isSelf) this.#name = name;
      if (isTocsin && !isAbsent && !isSelf) present.add(name);
    }
    const hasJoined = [...present].some((name) => !this.#present.has(name) && !this.#absent.includes(name));
    this.#first = members[0]?.name ?? '';
    this.#absent = members.flatMap(({ name, isTocsin, isAbsent }) => (isTocsin && isAbsent ? [name] : []));
    this.#noteAbsence(present);
    this.#present = present;
    // Prometheus does not see an increase in the first sample of a counter, so that sample must be 0.
    for (const peer of present) this.#deps.meter.add(clusterMetrics.duplicates, 0, { peer });
    for (const name of this.#peerLeases.keys()) if (!names.has(name)) this.#peerLeases.delete(name);
    for (const [key, lease] of [...this.#own]) {
      if (lease.state === 'claiming') this.#countAnswers(key, lease.claim);
      if (lease.state === 'awaiting-receipts') this.#countReceipts(key, lease.receipts);
    }
    for (const key of [...this.#watchers.keys()]) this.#changed(key);
    // The new replica may be first in turn and send without a claim, so it must know what is being sent.
    if (hasJoined && this.#own.size > 0) {
      this.#nextListAt = -Infinity;
      this.#deps.post({ type: 'heartbeat', activity: this.activity() });
    }
  }

  onActivity(peer: string, seq: number, activity: Activity): void {
    const before = this.#peerLeases.get(peer) ?? noPeerLeases;
    const now = this.#deps.clock.mono();
    const after = new Map(activity.leases.map((report) => [report.key, peerLeaseOf(report, seq, now)]));
    for (const [key, lease] of before) if (isOlder(seq, lease.seq)) after.set(key, lease);
    if (after.size > 0) this.#peerLeases.set(peer, after);
    else this.#peerLeases.delete(peer);
    for (const [key, lease] of before) if (!isSameState(lease, after.get(key))) this.#changed(key);
    for (const [key, { failure }] of after) if (failure !== undefined && !before.has(key)) this.#changed(key);
    for (const id of activity.delivered)
      if (this.#deliveries.onPeerDelivered(peer, id)) this.#countDuplicate(peer, id);
  }

  onClaim(peer: string, seq: number, id: number, key: LeaseKey): void {
    const own = this.#own.get(key);
    const isLeased =
      own?.state === 'sending' ||
      own?.state === 'awaiting-receipts' ||
      (own?.state === 'claiming' && this.#winsAgainst(own.claim, peer));
    this.#deps.post({ type: 'claim-answer', peer, id, isLeased });
    if (isLeased) return;
    this.#recordHolder(peer, seq, key);
    if (own?.state === 'claiming') this.#endClaim(key, own.claim, false);
  }

  onClaimAnswer(peer: string, seq: number, id: number, isLeased: boolean): void {
    const key = this.#claimed.get(id);
    const lease = key === undefined ? undefined : this.#own.get(key);
    if (key === undefined || lease?.state !== 'claiming') return;
    if (isLeased) {
      this.#recordHolder(peer, seq, key);
      this.#endClaim(key, lease.claim, false);
    } else {
      lease.claim.waitingFor.delete(peer);
      this.#countAnswers(key, lease.claim);
    }
  }

  /** The main thread of that replica has merged these entries. */
  onAcknowledged(peer: string, entries: readonly EntryStamp[]): void {
    if (this.#settlingByEntry.size === 0) return;
    for (const entry of entries) {
      const key = this.#settlingByEntry.get(entryId(entry));
      const lease = key === undefined ? undefined : this.#own.get(key);
      if (key === undefined || lease?.state !== 'awaiting-receipts' || isNewer(lease.receipts.entry, entry))
        continue;
      lease.receipts.waitingFor.delete(peer);
      this.#countReceipts(key, lease.receipts);
    }
  }

  /** Returns what the next heartbeat lists, or undefined if it is only a sign of life. */
  activity(): Activity | undefined {
    if (this.#own.size === 0 && !this.#deliveries.hasUnannounced) return noActivity;
    const now = this.#deps.clock.mono();
    if (this.#own.size > LONG_LIST && now < this.#nextListAt) return undefined;
    this.#nextListAt = now + Math.min(this.#own.size * PAUSE_MS_PER_LEASE, MAX_LIST_PAUSE_MS);
    const leases: LeaseReport[] = [];
    for (const [key, lease] of [...this.#own]) {
      const ageMs = now - lease.since;
      if (lease.state === 'awaiting-receipts' && ageMs > ACKS_MAX_MS) this.#drop(key);
      else if (lease.state === 'failed' && ageMs > FAILURE_KEPT_MS) this.#drop(key);
      else if (leases.length < MAX_LEASES) {
        const hasFailed = lease.state === 'failed';
        leases.push({ key, hasFailed, ageMs, pauseMs: hasFailed ? Math.max(0, lease.pauseUntil - now) : 0 });
      }
    }
    return { leases, delivered: this.#deliveries.next() };
  }

  *#holdersOf(key: LeaseKey): Iterable<Holder> {
    for (const [peer, leases] of this.#peerLeases) {
      const lease = leases.get(key);
      if (lease !== undefined && lease.failure === undefined && this.#present.has(peer))
        yield { peer, since: lease.since };
    }
  }

  // ---- claims -----------------------------------------------------------------------------------------

  #askAll(key: LeaseKey, overdue: ReadonlySet<string>): true | Promise<boolean> {
    const id = ++this.#claims;
    const waitingFor = new Set([...this.#present].filter((name) => !overdue.has(name)));
    // Absent replicas are informed, too. One that only paused reads the claim before it decides anything.
    const peers = [...waitingFor, ...this.#absent];
    if (peers.length > 0) this.#deps.post({ type: 'claim', peers, needed: this.#first, id, key });
    if (waitingFor.size === 0) {
      this.take(key);
      return true;
    }
    return new Promise((resolve) => {
      const askedAt = this.#deps.clock.mono();
      const claim = { id, askedAt, overdue, waitingFor, resolve };
      this.#hold(key, { state: 'claiming', since: askedAt, claim });
      this.#claimed.set(id, key);
    });
  }

  #countAnswers(key: LeaseKey, claim: PendingClaim): void {
    for (const peer of claim.waitingFor) if (!this.#present.has(peer)) claim.waitingFor.delete(peer);
    if (claim.waitingFor.size === 0) this.#endClaim(key, claim, true);
  }

  #endClaim(key: LeaseKey, claim: PendingClaim, isWon: boolean): void {
    this.#stopAsking(key, claim);
    this.#own.delete(key);
    if (isWon && this.#isVoid(claim)) return claim.resolve(this.#askAll(key, claim.overdue));
    if (isWon) this.take(key);
    claim.resolve(isWon);
  }

  /** A claim that takes over from the peer must win, because it would otherwise be repeated without asking that peer. */
  #winsAgainst(claim: PendingClaim, peer: string): boolean {
    return !this.#isVoid(claim) && (claim.overdue.has(peer) || compareUtf8(this.#name, peer) < 0);
  }

  /**
   * A replica that consented before this one paused may have considered it absent since, and may be sending.
   */
  #isVoid({ askedAt }: PendingClaim): boolean {
    return this.#stalledAt >= askedAt;
  }

  #stopAsking(key: LeaseKey, { id }: PendingClaim): void {
    this.#claimed.delete(id);
    // An empty list tells the worker that the claim has ended.
    this.#deps.post({ type: 'claim', peers: [], needed: '', id, key });
  }

  /** Records that a replica holds the key, as its own message has just shown. */
  #recordHolder(peer: string, seq: number, key: LeaseKey): void {
    const leases = this.#peerLeases.get(peer) ?? new Map<LeaseKey, PeerLease>();
    const since = this.#deps.clock.mono();
    leases.set(key, { since, seq, failure: undefined });
    this.#peerLeases.set(peer, leases);
  }

  // ---- deliveries -------------------------------------------------------------------------------------

  #countReceipts(key: LeaseKey, receipts: AwaitedReceipts): void {
    for (const peer of receipts.waitingFor) if (!this.#present.has(peer)) receipts.waitingFor.delete(peer);
    if (receipts.waitingFor.size === 0) this.#drop(key);
  }

  #noteAbsence(present: ReadonlySet<string>): void {
    const now = this.#deps.clock.mono();
    for (const name of this.#present) if (!present.has(name)) this.#absentSince.set(name, now);
    for (const name of present) {
      const since = this.#absentSince.get(name);
      if (since === undefined) continue;
      this.#absentSince.delete(name);
      this.#deliveries.announceAgain(since);
    }
  }

  #countDuplicate(peer: string, notification: string): void {
    this.#deps.meter.add(clusterMetrics.duplicates, 1, { peer });
    this.#deps.logger.warn(
      'This replica and another one sent the same notification, so people got a duplicate. Run `tocsin doctor` to check the connection between them',
      { peer, notification },
    );
  }

  get #hasPeers(): boolean {
    return this.#present.size + this.#absentSince.size > 0;
  }

  // ---- inside -----------------------------------------------------------------------------------------

  /** Announces changes before the next heartbeat, because others may be waiting for them. */
  #announceSoon(): void {
    if (this.#isAnnouncing || this.isSlow || this.#present.size === 0 || this.#own.size > LONG_LIST) return;
    this.#isAnnouncing = true;
    this.#deps.timers.after(ANNOUNCE_DELAY_MS, () => {
      this.#isAnnouncing = false;
      this.#deps.post({ type: 'heartbeat', activity: this.activity() });
    });
  }

  /** Puts the lease at the end of the map, which is sorted by age. */
  #hold(key: LeaseKey, lease: OwnLease): void {
    this.#drop(key);
    this.#own.set(key, lease);
  }

  #drop(key: LeaseKey): void {
    const own = this.#own.get(key);
    if (own === undefined) return;
    this.#own.delete(key);
    if (own.state === 'awaiting-receipts') this.#settlingByEntry.delete(entryId(own.receipts.entry));
    if (own.state === 'claiming') {
      this.#stopAsking(key, own.claim);
      own.claim.resolve(false);
    }
  }

  #changed(key: LeaseKey): void {
    for (const onChange of [...(this.#watchers.get(key) ?? [])]) onChange();
  }
}

const noActivity: Activity = { leases: [], delivered: [] };
const noPeerLeases: ReadonlyMap<LeaseKey, PeerLease> = new Map();

const entryId = ({ channel, key }: EntryStamp): string => `${channel}\0${key}`;

const peerLeaseOf = ({ hasFailed, ageMs, pauseMs }: LeaseReport, seq: number, now: MonoMs): PeerLease => ({
  since: now - ageMs,
  seq,
  failure: hasFailed ? { at: now - ageMs, pauseUntil: now + pauseMs } : undefined,
});

const isSameState = (left: PeerLease, right: PeerLease | undefined): boolean =>
  right !== undefined && (left.failure === undefined) === (right.failure === undefined);
