/**
 * @module alertmanager-core/notification/notify
 *
 * Runs one notification through its states (`notification.ts` contains the table and a diagram). It
 * waits for what each state needs, reports the result, and carries out the effects.
 *
 * Two replicas send the same notification if one of them decides before it has read what the other one has
 * sent. In Node.js this can easily happen, because a timer that is due runs before messages that have already
 * arrived. Therefore `#decideNow` handles all messages from peers, reads the log, decides, and sends in one
 * synchronous call.
 */
import type { ReceiverConfig } from '@tocsin/alertmanager-config';
import { integrationDataOf, isListed } from '@tocsin/contracts';
import {
  AppError,
  assert,
  nextSlice,
  SLICE_LENGTH,
  type MonoMs,
  type Random,
  type Span,
  type Timers,
  type Tracer,
} from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { escalationRef } from './escalation-ref.ts';
import { leaseKey } from './notification-id.ts';
import { startNotification, step, type Effect, type EventOf, type Notification } from './notification.ts';
import { withMissedAlerts } from './missed-alerts.ts';
import type { Batch } from './suppressed-ends.ts';
import type { FlushAlert } from '../groups/group-rules.ts';
import type { ObstacleReason, Slot } from './circuit-breaker.ts';
import { sleep } from '../cancel.ts';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import type { Stay } from '../tenants/stay.ts';
import { Coordination } from './coordination.ts';
import type { Destinations, StormRule } from './destinations.ts';
import { digestMember } from './digest-member.ts';
import { aboutNotification, Draft, explainNotSent, requestFor, type PendingNotification } from './draft.ts';
import { about, type CoveredUntil, type FlushContext } from './flush-context.ts';
import {
  adoptDelivery,
  recordAttempt,
  recordDelivery,
  recordGivingUp,
  recordMissed,
  writeLogEntry,
  type OutcomeDeps,
} from './outcome.ts';
import {
  notSent,
  type ClientOutcome,
  type IntegrationSettings,
  type ReceiversClient,
} from './receivers-client.ts';
import type { DigestMember } from './send-digest.ts';
import { collectMs } from './storm.ts';
import { claimLease, isAnyoneAbsent, waitForTurn, type Waited } from './turns.ts';

const PAUSES_IN_ATTEMPT_MAX_MS = 60_000;
/** An end that only a peer has received usually arrives here within a second. */
const END_EXCHANGE_MS = 3_000;

export interface NotifyDeps extends OutcomeDeps {
  readonly replica: string;
  readonly timers: Timers;
  readonly random: Random;
  readonly tracer: Tracer;
  readonly receivers: ReceiversClient;
  readonly peerTimeoutMs: number;
  /** Returns the settings for a receivers replica. Rejects with AppError if a file cannot be read. */
  readonly readSettings: (integration: IntegrationConfig) => Promise<IntegrationSettings>;
  /** See `Recovery`. */
  readonly recoveryMs: () => number;
  readonly destinations: Destinations;
  readonly stay: Stay;
}

/**
 * Resolves when the integration was notified, or cannot be notified in this flush. Rejects when the flush is
 * cancelled.
 */
export async function notifyIntegration(
  deps: NotifyDeps,
  context: FlushContext,
  { name: groupName }: ReceiverConfig,
  integration: IntegrationConfig,
): Promise<CoveredUntil> {
  const { length } = context.snapshot;
  // Each integration reads all alerts, so in a large group each starts in its own pass of the event loop.
  if (length > SLICE_LENGTH) await nextSlice(deps.timers, 'notifications', length);
  const receiver = { groupName, integration: integration.integration, index: integration.index };
  const loggedAs = context.escalation === undefined ? receiver : escalationRef(receiver);
  const lease = leaseKey(deps.tenant, context.group.key, loggedAs);
  const destination = deps.destinations.of(integration);
  const pending = { context, integration, receiver, loggedAs, lease, destination };
  const first = new NotificationRun(deps, pending);
  const coveredUntil = await first.run();
  if (!first.hasMissedAlerts || coveredUntil === undefined) return coveredUntil;
  // After a digest, the end follows with the next flush, as if there had been no wait. That flush lacks the alerts
  // that had ended before this one.
  const endedBefore = ({ alert, isResolved }: FlushAlert): boolean => isResolved && context.wasDue(alert);
  if (first.wasCollected && !context.snapshot.some(endedBefore)) return context.flushedAt;
  // People now believe that these alerts fire, so their end must not wait for the next flush.
  const ends = { ...context, alertsDue: context.alertsNow, wasDue: () => false };
  return new NotificationRun(deps, { ...pending, context: ends }).run();
}

/** Whether this replica may send without asking the others, and why. */
type Permission =
  /**
   * It is first in turn. No other replica sends without its answer, so it need not ask
   * (docs/design/who-sends.md).
   */
  | 'first-in-turn'
  /** It took the lease before it had to wait, and no other replica had its turn since then. */
  | 'leased'
  | 'must-claim';

class NotificationRun {
  readonly #deps: NotifyDeps;
  readonly #pending: PendingNotification;
  readonly #coordination: Coordination;
  /** Whether the last draft showed alerts as firing that have ended during coordination. */
  hasMissedAlerts = false;
  /** Whether the notification has waited for the digest of a storm. */
  wasCollected = false;
  #notification: Notification;
  /** The slot at the destination for the next attempt. */
  #slot: Slot | undefined;
  #waited: Waited;
  #permission: Permission = 'must-claim';
  #settings: IntegrationSettings | AppError | undefined;
  /** What this replica wanted to send when it last read the log. */
  #draft: Draft | undefined;
  #answer: Promise<ClientOutcome> | undefined;
  #outcome: ClientOutcome | undefined;
  #obstacle: ObstacleReason | 'storm' | undefined;
  /** This is undefined without `storm_digest`, and once the notification has been counted there. */
  #stormRule: StormRule | undefined;
  #span: Span | undefined;
  #isCounted = false;
  #hasLostClaim = false;

  constructor(deps: NotifyDeps, pending: PendingNotification) {
    this.#deps = deps;
    this.#pending = pending;
    this.#waited = { waitingSince: pending.context.flushedAt, queuedMs: 0 };
    this.#stormRule = deps.destinations.stormRuleOf(pending.integration);
    this.#coordination = new Coordination(deps, pending.context, pending.lease);
    this.#notification = startNotification(pending.context.flushedAt);
  }

  async run(): Promise<CoveredUntil> {
    try {
      for (;;) {
        const { state } = this.#notification;
        if (state === 'done') return this.#notification.coveredUntil;
        await NotificationRun.#waits[state](this);
      }
    } finally {
      this.#leaveDestination(undefined);
      this.#deps.cluster.leases.release(this.#pending.lease);
      this.#span?.end();
    }
  }

  // The tables are static, because thousands of notifications may wait at the same time.
  static readonly #waits: { readonly [State in keyof EventOf]: (run: NotificationRun) => Promise<void> } = {
    'awaiting-turn': (run) => run.#awaitTurn(),
    'asking-receivers': (run) => run.#askReceivers(),
    'awaiting-destination': (run) => run.#awaitDestination(),
    // #awaitDestination enters and leaves this state.
    'in-digest': () => Promise.reject(new AppError('internal', 'the destination ends a digest')),
    claiming: (run) => run.#claimAndDecide(),
    sending: (run) => run.#awaitAnswer(),
    'backing-off': (run) => run.#backOff(),
  };

  static readonly #effects: { readonly [Each in Effect]: (run: NotificationRun) => void } = {
    send: (run) => {
      run.#answer = run.#send();
    },
    'log-delivery': (run) =>
      recordDelivery(run.#deps, run.#last.draft, run.#last.outcome, run.#notification.attempts, run.#span),
    'log-delivery-of-absent': (run) => adoptDelivery(run.#deps, run.#last.draft, run.#last.outcome),
    'log-end': (run) => run.#logEnd(),
    'release-lease': (run) => run.#deps.cluster.leases.release(run.#pending.lease),
    'give-up': (run) => {
      const { draft, outcome } = run.#last;
      recordGivingUp(run.#deps, draft, outcome, run.#notification.attempts, run.#spanOf(draft));
      run.#span = undefined;
    },
  };

  #advance<State extends keyof EventOf>(state: State, event: EventOf[State]): void {
    const { notification, effects } = step(this.#notification, state, event, this.#deps.clock.mono());
    this.#notification = notification;
    for (const effect of effects) NotificationRun.#effects[effect](this);
  }

  get #last(): { readonly draft: Draft; readonly outcome: ClientOutcome } {
    const [draft, outcome] = [this.#draft, this.#outcome];
    assert(draft !== undefined && outcome !== undefined, 'there is an outcome only of what was tried');
    return { draft, outcome };
  }

  // ---- awaiting-turn ------------------------------------------------------------------------------------

  async #awaitTurn(): Promise<void> {
    const { context, destination, lease } = this.#pending;
    // Another replica may have received a `Retry-After`.
    destination.pause(await waitForTurn(this.#deps, context, lease, this.#waited));
    await this.#coordination.catchUp();
    // Only the alerts from the start of the flush decide whether this replica goes on. Later changes belong to the
    // next flush, which has its own turns. The message itself shows the current alerts (#decideNow).
    const draft = this.#draftOf(context.alertsDue());
    this.#draft = draft;
    const waitMs = this.#waitForEndsMs(draft);
    if (waitMs > 0) await sleep(this.#deps.timers, waitMs, context.signal);
    // The decision reads all alerts again, so in a large group it gets its own pass of the event loop.
    const { length } = context.snapshot;
    if (draft.isDue && length > SLICE_LENGTH) await nextSlice(this.#deps.timers, 'notifications', length);
    this.#advance('awaiting-turn', { isDue: draft.isDue, isAnyoneAbsent: isAnyoneAbsent(this.#deps) });
  }

  /**
   * Behind a load balancer, the log entry of a peer's "resolved" can arrive before the end of the alert does. This
   * replica would notify the alert as new, so it waits for the end. If none comes, the alert has fired again.
   */
  #waitForEndsMs({ entry, firing, isDue }: Draft): number {
    if (!isDue || entry === undefined || this.#deps.isOwnEntry(entry)) return 0;
    const leftMs = END_EXCHANGE_MS - Math.max(0, this.#deps.clock.wall() - msOf(entry.at));
    return leftMs > 0 && firing.some((hash) => isListed(entry.resolved, hash)) ? leftMs : 0;
  }

  /** Returns a draft, and records why nothing has to be sent if that is the case. */
  #draftOf(batch: Batch): Draft {
    const missed = this.#missedIn(batch);
    // After a partial delivery, the destination has caused the delay, and some targets may already know of the end.
    const sendsMissed = missed?.isAfterPartialDelivery === false && !this.#hasWaitedForDestination;
    const draft = sendsMissed ? missed : new Draft(this.#deps, this.#pending, batch);
    this.hasMissedAlerts = sendsMissed;
    if (missed !== undefined && !sendsMissed) recordMissed(this.#deps, missed, this.#outcome);
    if (draft.alerts.length > 0 && !draft.isDue) explainNotSent(this.#deps, draft);
    return draft;
  }

  /** Returns a draft with the alerts that were due and ended before anybody was notified, if there are any. */
  #missedIn({ unsuppressed, suppressed }: Batch): Draft | undefined {
    const { context, loggedAs } = this.#pending;
    const { collectedAt, dueAt, escalation, group, wasDue } = context;
    if (escalation !== undefined) return undefined;
    const entry = this.#deps.log.nflog.get(group.key, loggedAs);
    const alerts = withMissedAlerts({ alerts: unsuppressed, entry, collectedAt, dueAt, wasDue });
    return alerts && new Draft(this.#deps, this.#pending, { unsuppressed: alerts, suppressed });
  }

  /** A queue of requests to a destination that works is our own delay. */
  get #hasWaitedForDestination(): boolean {
    if (this.#notification.attempts > 0) return true;
    // The destination worked when the notification was due, so people would have got it.
    if (this.#obstacle === undefined || this.wasCollected) return false;
    return this.#obstacle !== 'busy' || this.#pending.destination.failedAt >= this.#pending.context.flushedAt;
  }

  // ---- asking-receivers ---------------------------------------------------------------------------------

  async #askReceivers(): Promise<void> {
    const { receivers, tenant } = this.#deps;
    const id = this.#draft?.id ?? '';
    this.#outcome = (await receivers.outcomes(tenant, [id])).get(id);
    await this.#coordination.catchUp();
    this.#advance('asking-receivers', { wasDelivered: this.#outcome !== undefined });
  }

  // ---- awaiting-destination, in-digest ------------------------------------------------------------------

  async #awaitDestination(): Promise<void> {
    const { context, destination, lease } = this.#pending;
    const { leases } = this.#deps.cluster;
    const rule = this.#stormRule;
    this.#stormRule = undefined;
    if (rule !== undefined && this.#countInStorm(rule)) return this.#awaitStormDigest(rule);
    const isFirstInTurn = this.#isFirstInTurn();
    const entered = destination.enter();
    if ('since' in entered) return this.#admitted(entered, isFirstInTurn ? 'first-in-turn' : 'must-claim');
    const { reason } = entered;
    this.#noteObstacle(reason);
    if (reason === 'paused') leases.giveUp(lease, destination.pausedForMs);
    // If a destination is unreachable from here, other replicas may still reach it, so the lease is not kept.
    // A lease that is kept during an outage would also use up the time for which they wait for this replica.
    let isLeased = isFirstInTurn && (reason === 'busy' || reason === 'rate-limit');
    if (isLeased) leases.take(lease);
    let coveredUntil: CoveredUntil;
    const enteredAt = this.#deps.clock.mono();
    try {
      const admission = await destination.wait({
        address: this.#draft && this.#addressOf(this.#draft),
        hasTried: this.#notification.attempts > 0,
        flush: context,
        onOutage: () => {
          if (isLeased) leases.release(lease);
          isLeased = false;
        },
        joinDigest: () =>
          this.#joinDigest(
            isLeased,
            () => context.signal.reason !== undefined,
            (at) => (coveredUntil = at),
          ),
      });
      this.#countQueuedTime(enteredAt);
      if (admission !== 'covered') return this.#admitted(admission, isLeased ? 'leased' : 'must-claim');
    } catch (thrown) {
      return this.#refused('awaiting-destination', thrown);
    }
    assert(coveredUntil !== undefined, 'a digest that covers a notification has read its alerts');
    this.#advance('in-digest', { type: 'covered', at: coveredUntil });
  }

  /** Returns undefined if no template chooses the address, or if that template fails. */
  #addressOf(draft: Draft): string | undefined {
    const addressOf = this.#deps.destinations.addresses.of(this.#pending.integration);
    return addressOf?.(requestFor(this.#deps, draft, 1, '', undefined, { isForDigest: true }));
  }

  #countQueuedTime(enteredAt: MonoMs): void {
    const { waitingSince, queuedMs } = this.#waited;
    this.#waited = { waitingSince, queuedMs: queuedMs + this.#deps.clock.mono() - enteredAt };
  }

  /** Counts the message, and returns whether it is to wait for a digest. */
  #countInStorm({ isUrgent, storm }: StormRule): boolean {
    const { context, destination } = this.#pending;
    const draft = this.#draftForDigest(true);
    if (draft === undefined || !storm.count(this.#addressOf(draft) ?? '')) return false;
    if (destination.isFailing || isUrgent(context.group)) return false;
    // Somebody is waiting for these messages.
    if (context.escalation !== undefined || context.isTest === true) return false;
    if (this.#deps.requestedFlushes.isAsked(context.group)) return false;
    // No digest takes a message that some targets have, or that continues an earlier one.
    const isFollowUp =
      draft.answer.reason !== 'first notification' && integrationDataOf(draft.entry).size > 0;
    if (isFollowUp || draft.isAfterPartialDelivery) return false;
    const known = draft.entry?.firing ?? [];
    const news = draft.alerts.filter(
      ({ alert, isResolved }) => !isResolved && !isListed(known, alert.labels.hash),
    );
    if (news.length > 0) context.onCollected?.(news);
    return true;
  }

  /** Leaves the state as it is unless a digest covers the notification. */
  async #awaitStormDigest({ isUrgent, storm }: StormRule): Promise<void> {
    const { clock, cluster, peerTimeoutMs } = this.#deps;
    const { context, lease } = this.#pending;
    const enteredAt = clock.mono();
    // The lease keeps later replicas from sending. If a peer has it, the claim for the digest will find that out.
    if (this.#isFirstInTurn()) cluster.leases.take(lease);
    else await this.#coordination.claim();
    this.wasCollected = true;
    this.#noteObstacle('storm');
    let coveredUntil: CoveredUntil;
    const hasTurnedUrgent = (): boolean => isUrgent(context.group);
    const isCovered = await storm.collect(
      {
        flush: context,
        isUrgent: hasTurnedUrgent,
        joinDigest: () => this.#joinDigest(false, hasTurnedUrgent, (at) => (coveredUntil = at)),
      },
      collectMs({
        // The wait of an interrupted flush counts, too.
        sinceFlushMs: Math.max(
          clock.mono() - context.flushedAt,
          clock.wall() - (context.collectedAt ?? Infinity),
        ),
        leftMs: context.deadline() - clock.wall(),
        groupIntervalMs: context.group.route.groupIntervalMs,
        peerTimeoutMs,
        hasForeignPeer: cluster.view().members.some(({ isTocsin }) => !isTocsin),
      }),
    );
    this.#countQueuedTime(enteredAt);
    if (!isCovered) return cluster.leases.release(lease);
    assert(coveredUntil !== undefined, 'a digest that covers a notification has read its alerts');
    this.#advance('in-digest', { type: 'covered', at: coveredUntil });
  }

  /** Returns undefined if no message is due. Unlike `#draftOf`, it records nothing. */
  #draftForDigest(sendsMissed: boolean): Draft | undefined {
    const batch = this.#pending.context.alertsNow();
    const missed = sendsMissed ? this.#missedIn(batch) : undefined;
    const draft =
      missed?.isAfterPartialDelivery === false ? missed : new Draft(this.#deps, this.#pending, batch);
    if (sendsMissed) this.hasMissedAlerts = draft === missed;
    return draft.isDue && draft.alertsToSend.length > 0 ? draft : undefined;
  }

  #admitted(slot: Slot, permission: Permission): void {
    this.#slot = slot;
    this.#permission = permission;
    this.#settings = undefined;
    this.#advance('awaiting-destination', { type: 'admitted' });
  }

  #isFirstInTurn(): boolean {
    const { cluster } = this.#deps;
    const { context, lease } = this.#pending;
    return (
      this.#notification.attempts === 0 &&
      !this.wasCollected &&
      cluster.view().position === 0 &&
      context.group.route.dedup !== 'claim' &&
      !cluster.leases.mustClaim &&
      // If the previous flush has just failed, another replica may have started to send.
      !cluster.leases.hasGivenUp(lease) &&
      // The winner may have lost to a third replica, whose lease is not known here yet.
      !this.#hasLostClaim &&
      cluster.leases.holderOf(lease) === undefined
    );
  }

  /**
   * Whether the turn of another replica may have come while this one waited. The next turn comes one peer timeout
   * after the flush of that replica, which may have begun a little earlier.
   */
  get #mayBeTakenOver(): boolean {
    const { clock, cluster, peerTimeoutMs } = this.#deps;
    return cluster.leases.mustClaim || clock.mono() >= this.#pending.context.flushedAt + peerTimeoutMs / 2;
  }

  #noteObstacle(reason: ObstacleReason | 'storm'): void {
    if (reason === this.#obstacle) return;
    this.#obstacle = reason;
    const { context, receiver } = this.#pending;
    this.#deps.emit(
      this.#deps.tenant,
      { type: 'waits-for-destination', ...about(context.group), receiver, reason },
      context.trace.traceparent,
    );
  }

  #joinDigest(isLeased: boolean, isExcluded: () => boolean, onCovered: (at: MonoMs) => void): DigestMember {
    this.#advance('awaiting-destination', { type: 'digest-began' });
    return digestMember(this.#deps, this.#pending, {
      attempts: this.#notification.attempts,
      coordination: this.#coordination,
      draftNow: () => {
        const draft = this.#draftForDigest(this.wasCollected);
        return isExcluded() || this.#deps.stay.isOver ? undefined : draft;
      },
      readSettings: () => this.#readSettings(),
      spanOf: (draft) => this.#spanOf(draft),
      release: () => {
        if (!isLeased || this.#mayBeTakenOver) this.#deps.cluster.leases.release(this.#pending.lease);
      },
      onCovered,
      onLeftOut: () => this.#advance('in-digest', { type: 'left-out' }),
    });
  }

  // ---- claiming -----------------------------------------------------------------------------------------

  async #claimAndDecide(): Promise<void> {
    const { context, integration, lease } = this.#pending;
    const { leases } = this.#deps.cluster;
    const isReading = this.#settings === undefined && integration.files.length > 0;
    this.#settings ??= await this.#readSettings();
    if (isReading) await this.#coordination.catchUp();
    // Another replica may have had its turn while this one waited for the destination or a slow disk.
    const hasWaited = isReading || this.#permission === 'leased';
    if (hasWaited && this.#permission !== 'must-claim' && this.#mayBeTakenOver) {
      leases.release(lease);
      this.#permission = 'must-claim';
    }
    // During any `await`, another notification may read the messages of peers and consent to a claim for this one.
    if (this.#permission === 'first-in-turn' && !this.#isFirstInTurn()) this.#permission = 'must-claim';
    if (this.#permission === 'first-in-turn') leases.take(lease);
    // A peer may have sent it while this replica waited in line. Then nobody needs to be asked.
    if (this.#permission === 'must-claim' && this.#isSentByPeer()) {
      this.#leaveDestination(undefined);
      return this.#advance('claiming', { type: 'decide', finding: 'nothing' });
    }
    const wait = { waited: this.#waited, isRetry: this.#notification.attempts > 0 };
    if (
      this.#permission === 'must-claim' &&
      !(await claimLease(this.#deps, context, lease, this.#coordination, wait))
    ) {
      this.#hasLostClaim = true;
      // The first in turn keeps the order, so that the oldest notification is never left behind by all.
      if (this.#deps.cluster.view().position > 0) this.#pending.destination.skipAhead();
      this.#leaveDestination(undefined);
      return this.#advance('claiming', { type: 'lost' });
    }
    // It is valid once. After a stall the others must be asked.
    this.#permission = 'must-claim';
    for (let caughtUp = this.#decideNow(); caughtUp !== undefined; caughtUp = this.#decideNow()) {
      await caughtUp;
      if (!this.#coordination.isOverdue) return this.#advance('claiming', { type: 'stalled' });
    }
  }

  #isSentByPeer(): boolean {
    const { context, loggedAs } = this.#pending;
    const isNewer = this.#deps.log.nflog.get(context.group.key, loggedAs) !== this.#draft?.entry;
    return isNewer && !this.#draftOf(context.alertsNow()).isDue;
  }

  async #readSettings(): Promise<IntegrationSettings | AppError> {
    try {
      return await this.#deps.readSettings(this.#pending.integration);
    } catch (thrown) {
      if (thrown instanceof AppError) return thrown;
      throw thrown;
    }
  }

  /**
   * Nothing is awaited between the barrier and the request. Only this method decides to send. If
   * this replica had stalled, it decides nothing unless the notification is overdue, and returns a promise to wait for.
   */
  #decideNow(): Promise<void> | undefined {
    const caughtUp = this.#coordination.barrier();
    if (caughtUp !== undefined) return caughtUp;
    this.#deps.stay.throwIfOver('cancelled');
    const draft = this.#draftOf(this.#pending.context.alertsNow());
    const finding = !draft.isDue ? 'nothing' : draft.alertsToSend.length > 0 ? 'send' : 'log-end';
    if (finding !== 'nothing') {
      this.#draft = draft;
      this.#count();
    }
    if (finding === 'send') this.#spanOf(draft);
    const fault = finding === 'send' ? this.#recordUnreadableFile(draft) : undefined;
    this.#advance('claiming', { type: 'decide', finding, fault });
    if (this.#notification.state !== 'sending') this.#leaveDestination(undefined);
    return undefined;
  }

  /** If a secret file could not be read, that is the outcome of this attempt. The next one reads the file again. */
  #recordUnreadableFile(draft: Draft): 'retry' | 'failed' | undefined {
    const error = this.#settings;
    if (!(error instanceof AppError)) return undefined;
    const status = error.isRetryable ? 'retry' : 'failed';
    this.#settings = undefined;
    this.#outcome = { ...notSent(draft.id, 'other', error.message), status };
    if (status === 'retry')
      recordAttempt(this.#deps, draft, this.#outcome, this.#notification.attempts + 1, 0, this.#span);
    return status;
  }

  /**
   * Nobody is notified, but the log must no longer contain the alerts as firing (tests/conformance/spec/alertmanager.md
   * 6.3).
   */
  #logEnd(): void {
    const draft = this.#draft;
    assert(draft !== undefined, 'an end is logged for a draft');
    this.#deps.emit(
      this.#deps.tenant,
      {
        type: 'resolved-not-sent',
        ...aboutNotification(draft),
        firing: draft.firing,
        resolved: draft.resolved,
      },
      this.#span?.traceparent,
    );
    writeLogEntry(this.#deps, draft, { receiverData: draft.entry?.receiverData ?? new Map() });
  }

  // ---- sending ------------------------------------------------------------------------------------------

  async #send(): Promise<ClientOutcome> {
    const { clock, receivers } = this.#deps;
    const { attempts } = this.#notification;
    const [draft, settings] = [this.#draft, this.#settings];
    assert(draft !== undefined && settings !== undefined && !(settings instanceof AppError), 'decided');
    const startedAt = clock.mono();
    this.#slot &&= this.#pending.destination.sending(this.#slot);
    const mustBeCurrent = this.#coordination.canAskAgain;
    if (this.#coordination.isOverdue) this.#deps.meter.add(metrics.overdue, 1, {});
    const request = requestFor(this.#deps, draft, attempts, settings.hash, this.#span, { mustBeCurrent });
    // The pauses of this process must not count as a destination that does not answer, or no attempt might ever end.
    const extraMs = mustBeCurrent
      ? 0
      : Math.min(Math.round(this.#deps.recoveryMs()), PAUSES_IN_ATTEMPT_MAX_MS);
    const outcome = await receivers.notify(
      extraMs === 0 ? request : { ...request, timeoutMs: request.timeoutMs + extraMs },
      settings,
    );
    const tookMs = clock.mono() - startedAt;
    if (outcome.status === 'outdated') this.#coordination.onOutdatedRequest(tookMs);
    else recordAttempt(this.#deps, draft, outcome, attempts, tookMs, this.#span);
    return outcome;
  }

  async #awaitAnswer(): Promise<void> {
    const outcome = await this.#answer;
    assert(outcome !== undefined, 'a notification that is sending has a request');
    // The notification was not sent and keeps its slot. It is sent as soon as the lease was claimed again.
    if (outcome.status === 'outdated') return this.#advance('sending', { type: 'outdated' });
    this.#outcome = outcome;
    // The loss of a receivers replica does not mean that the destination is unreachable.
    this.#leaveDestination(outcome.isLoss === true ? undefined : outcome);
    const { status } = outcome;
    this.#advance('sending', { type: status === 'delivered' || status === 'failed' ? status : 'retry' });
  }

  #leaveDestination(outcome: ClientOutcome | undefined): void {
    const { context, destination } = this.#pending;
    const slot = this.#slot;
    this.#slot = undefined;
    if (slot !== undefined) destination.leave(slot, outcome, context.group.route.repeatIntervalMs);
  }

  /** Counts the notification once, however many attempts it takes. */
  #count(): void {
    if (!this.#isCounted) this.#deps.figures.notification(this.#pending.receiver);
    this.#isCounted = true;
  }

  /** Returns the span of the notification. The first call starts it. */
  #spanOf(draft: Draft): Span {
    const { position, trace } = this.#pending.context;
    return (this.#span ??= trace.startNotification(
      draft,
      this.#obstacle ?? (position > 0 ? 'turn' : undefined),
    ));
  }

  // ---- backing-off --------------------------------------------------------------------------------------

  async #backOff(): Promise<void> {
    const { clock, random, timers } = this.#deps;
    const { context, destination } = this.#pending;
    this.#coordination.onRetry();
    const pauseMs = this.#notification.backOffMs * (0.5 + random.float());
    // An unreachable or paused destination decides itself when the next attempt may start.
    if (!destination.isUnreachable && destination.pausedForMs === 0) {
      try {
        if (clock.wall() + pauseMs >= context.deadline())
          throw new AppError('deadline', 'the next attempt would be too late for this flush');
        await sleep(timers, pauseMs, context.signal);
      } catch (thrown) {
        return this.#refused('backing-off', thrown);
      }
    }
    this.#waited = { waitingSince: clock.mono(), queuedMs: 0 };
    this.#advance('backing-off', { type: 'over' });
  }

  /** Handles the end of the time for attempts. Throws if the flush was cancelled before the first one. */
  #refused(state: 'awaiting-destination' | 'backing-off', thrown: unknown): void {
    if (!(thrown instanceof AppError)) throw thrown;
    let outcome = this.#outcome;
    if (outcome === undefined) {
      if (thrown.code !== 'limit' && thrown.code !== 'deadline') throw thrown;
      const draft = this.#draftOf(this.#pending.context.alertsNow());
      if (!draft.isDue) return this.#advance(state, { type: 'refused', isDue: false });
      this.#draft = draft;
      outcome = notSent(draft.id, 'contextDeadlineExceeded', thrown.message);
    }
    this.#count();
    let reason = 'contextCanceled';
    if (thrown.code === 'limit') reason = 'rateLimited';
    if (thrown.code === 'deadline') reason = outcome.reason;
    this.#outcome = { ...outcome, status: 'retry', reason };
    this.#advance(state, { type: 'refused', isDue: true });
  }
}
