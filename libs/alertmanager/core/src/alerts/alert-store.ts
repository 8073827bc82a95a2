/**
 * @module alertmanager-core/alerts/alert-store
 *
 * The alerts of a tenant, by fingerprint. The inhibitor and the dispatcher get every alert in the same turn
 * in which it is stored here. This file takes alerts in and accounts for their memory. `writer` stores them,
 * `restored` knows those that are unconfirmed since a restart, and `peers` takes the copies of other replicas.
 */
import { AppError, type GroupCommitter, type MonoMs, type Seams, type WallMs } from '@tocsin/kernel';
import {
  LabelSet,
  isHeldInOutage,
  isResolvedAt,
  msOf,
  type Alert,
  type Fingerprint,
  type Instant,
  type Matcher,
  type Tenant,
} from '@tocsin/model';
import { isWellFormed } from '@tocsin/wire';
import { earlyRefusalOf, intakeAlert, type IntakeOptions, type RawAlert } from './alert-set.ts';
import { isEndedBySender } from './replicated-alert.ts';
import { AlertIndex } from './alert-index.ts';
import { afterDowntime, type RestoredAlert } from './alert-state.ts';
import { AlertTexts, type KnownText } from './alert-texts.ts';
import { AlertWriter } from './alert-writer.ts';
import type { AlertnameLimit } from './alertname-limit.ts';
import { sinceReceipt } from '../clocks/scheduler-ends.ts';
import { WrongSenders } from '../clocks/wrong-senders.ts';
import type { Emit } from '../emit.ts';
import { Kept, type KeptAlert } from './kept-alert.ts';
import type { Report } from '../hooks.ts';
import { alertnameOf, bytesOfAlert, type LeftOut, type MemoryAccount } from '../memory/alert-memory.ts';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import { mergeMessage } from './merge.ts';
import { PeerCopies } from './peer-copies.ts';
import { isPostponed, PostponedTimeouts } from './postponed-timeouts.ts';
import type { RefusedAlerts } from './refused-alerts.ts';
import { RestoredAlerts } from './restored-alerts.ts';
import type { Senders } from './senders.ts';
import type { Stay } from '../tenants/stay.ts';

/** Senders repeat a refused alert within a few minutes, and comparisons with peers find it within five. */
const PARTIAL_MS = 10 * 60_000;
/** Alerts that a restore left out count as missing until their end, but no longer than this. */
const LEFT_OUT_MS_MAX = 24 * 3_600_000;
/** The reason for a rejection may quote a label of any size, and the history keeps it in memory for a day. */
const REASON_CHARS_MAX = 1_000;
/** There is only one such error, because creating it takes longer than storing an alert. */
const NO_MEMORY = new AppError(
  'limit',
  'not enough memory for this new alert; send fewer alerts, or give the alertmanager more memory',
);
/** In a flood, only this many refusals of a batch get an event and count in the log. The metric counts all. */
const NO_MEMORY_EXPLAINED_MAX = 64;
/** The sender of alerts that this process creates. */
const OWN_SENDER = 'alertmanager';

interface Rejection {
  readonly index: number;
  readonly reason: string;
}

/** An alert as it was posted, with the text by which it is recognised when it is sent again. */
export interface PostedAlert extends RawAlert {
  readonly known?: KnownText;
  /** When a scheduler sent the alert, by its clock. It tells an end from a repeat that has expired on its way. */
  readonly sentAt?: Instant | undefined;
}

interface Deps extends Seams {
  readonly tenant: Tenant;
  readonly emit: Emit;
  readonly report: Report;
  readonly limit: AlertnameLimit;
  /** Limit for all alerts of the tenant. */
  readonly capacity: { readonly max: () => number; readonly onFull: () => void };
  readonly memory: MemoryAccount;
  /** The number of groups that the alerts have, or will have when they are released. */
  readonly groupCount: () => number;
  /** The estimated memory of the notification log. */
  readonly logBytes: () => number;
  /** Called when something was refused for lack of memory. */
  readonly onMemoryFull: () => void;
  readonly committer: GroupCommitter;
  readonly mode: IntakeOptions['mode'];
  readonly resolveTimeoutMs: () => number;
  /** Whether the timeout of the alert is a signal that must not be delayed. */
  readonly isHeartbeat: (labels: LabelSet) => boolean;
  readonly mayMissRepeats?: () => boolean;
  readonly recoveryMs: () => number;
  readonly stay?: Stay;
  readonly isClustered?: boolean;
  readonly refused: RefusedAlerts;
  readonly senders: Senders;
  /** Applies `alert_relabel_configs`. Returns undefined if they drop the alert. */
  readonly relabel: (alert: PostedAlert) => PostedAlert | undefined;
  /** The clock by which replicas order changes. */
  readonly changeTime: () => number;
  /** Called when a sender creates, changes, resolves or re-fires an alert. */
  readonly onChange: (alert: Alert) => void;
  /** Called for each stored alert. */
  readonly onAlert: (alert: Alert) => void;
}

export class AlertStore {
  /** Texts by which alerts that are sent again are recognised. */
  readonly texts: AlertTexts = new AlertTexts();
  readonly timeouts: PostponedTimeouts<KeptAlert>;
  readonly wrongSenders: WrongSenders;
  readonly writer: AlertWriter;
  readonly restored: RestoredAlerts;
  readonly peers: PeerCopies;
  readonly #deps: Deps;
  readonly #kept = new Map<Fingerprint, Kept>();
  readonly #index = new AlertIndex<Kept>();
  #partialUntil: MonoMs = -Infinity;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.wrongSenders = new WrongSenders(deps.clock);
    this.timeouts = new PostponedTimeouts<KeptAlert>({
      ...deps,
      all: () => this.#kept.values(),
      isExempt: (labels) => this.restored.of({ labels })?.isWithheld === true || deps.isHeartbeat(labels),
      replace: (kept, alert) => this.#replaceEnd(kept as Kept, alert),
    });
    this.writer = new AlertWriter(deps);
    this.restored = new RestoredAlerts({
      ...deps,
      confirmEnd: (alert) => this.timeouts.confirmEnd(alert),
    });
    this.peers = new PeerCopies({
      ...deps,
      kept: this.#kept,
      restored: this.restored,
      timeouts: this.timeouts,
      writer: this.writer,
      add: (alert) => this.#add(alert, 'peers', false),
      chargeChange: (kept, before) => this.#chargeChange(kept, before),
      explainChange: (before, after, now) => this.#explainChange(before, after, now),
      dispatch: (kept, isNew) => this.#dispatch(kept, isNew),
    });
  }

  get size(): number {
    return this.#kept.size;
  }

  /**
   * Whether alerts may be missing for lack of memory: one was refused in the last 10 minutes, or the restore left out
   * some that may still be firing.
   */
  get isPartial(): boolean {
    return this.#deps.clock.mono() < this.#partialUntil;
  }

  *alerts(): IterableIterator<Alert> {
    for (const { alert } of this.#kept.values()) yield alert;
  }

  /**
   * Returns the alerts that may match, sorted by fingerprint: all that match every matcher, and few others.
   */
  candidates(matchers: readonly Matcher[]): readonly KeptAlert[] {
    return this.#index.candidates(matchers);
  }

  get(fingerprint: Fingerprint): Alert | undefined {
    return this.#kept.get(fingerprint)?.alert;
  }

  /**
   * Adds a restored alert, and returns it with its new end. It joins its groups when it is released or sent again.
   * Returns undefined if there is no memory for it. It only gets the last of the memory if `isRestFitting` says that
   * all further alerts fit, too. Otherwise that is kept for new alerts.
   */
  restore(
    restored: RestoredAlert,
    resolveTimeoutMs: number,
    isRestFitting: () => boolean,
  ): Alert | undefined {
    const { clock, limit, memory, groupCount } = this.#deps;
    const known = this.get(restored.alert.labels.fingerprint);
    if (known !== undefined) return known;
    const bytes = bytesOfAlert(restored.alert);
    memory.setGroups(groupCount());
    if (!memory.canHold(bytes) && !isRestFitting()) return undefined;
    const now = clock.wall();
    const alert = afterDowntime(restored, resolveTimeoutMs, now);
    limit.admits(alert, true, now);
    const kept = new Kept(alert, restored.alert, bytes, 'open');
    kept.isStoredOver = restored.isOver;
    kept.resendMs = restored.resendMs;
    kept.changedAt = restored.changedAt;
    this.#hold(kept);
    this.restored.add(kept, restored);
    return alert;
  }

  /** To be called when stored alerts were not restored for lack of memory. */
  onLeftOut({ count, endsAt }: LeftOut): void {
    const { clock, logger } = this.#deps;
    this.#markPartial(Math.min(Math.max(0, endsAt - clock.wall()) + PARTIAL_MS, LEFT_OUT_MS_MAX));
    logger.error(
      'Not enough memory to restore all alerts; left out some of the alert names that hold most. Give the alertmanager more memory',
      { restored: this.size, left_out: count },
    );
  }

  /** Alerts that may join their groups. */
  *dispatchable(): IterableIterator<Alert> {
    for (const { alert } of this.#kept.values())
      if (this.restored.of(alert)?.isWithheld !== true) yield alert;
  }

  /** Stores alerts of this process. Returns those that are invalid with their index and the reason. */
  put(batch: Iterable<PostedAlert>, now: WallMs = this.#deps.clock.wall()): readonly Rejection[] {
    return this.#put(batch, OWN_SENDER, now, (alert) => alert);
  }

  /**
   * Relabels and stores alerts that other programs have sent. Returns the same as `put`. Each `sender` has reserves of
   * memory of its own. Throws AppError `unavailable` if the tenant has left, so that the sender tries again.
   */
  receive(batch: Iterable<PostedAlert>, sender: string): readonly Rejection[] {
    this.#deps.stay?.throwIfOver('unavailable');
    return this.#put(batch, sender, this.#deps.clock.wall(), this.#deps.relabel);
  }

  #put(
    batch: Iterable<PostedAlert>,
    sender: string,
    now: WallMs,
    relabelled: Deps['relabel'],
  ): readonly Rejection[] {
    const options: IntakeOptions = {
      now,
      resolveTimeoutMs: this.#deps.resolveTimeoutMs(),
      mode: this.#deps.mode,
    };
    this.timeouts.check();
    const rejections: Rejection[] = [];
    let firing = 0;
    let resolved = 0;
    let index = -1;
    for (const posted of batch) {
      index++;
      const refusal = earlyRefusalOf(posted);
      if (refusal !== undefined) {
        rejections.push({ index, reason: refusal.message });
        this.#deps.refused.alert(posted, refusal);
        continue;
      }
      const raw = relabelled(posted);
      if (raw === undefined) {
        this.#deps.meter.add(metrics.droppedByRelabelling, 1, {});
        this.#explainRejected(posted, 'dropped by alert_relabel_configs');
        continue;
      }
      try {
        const alert = this.#store(raw, sender, options);
        if (isResolvedAt(alert, now)) resolved++;
        else firing++;
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        rejections.push({ index, reason: error.message });
        if (error === NO_MEMORY && rejections.length > NO_MEMORY_EXPLAINED_MAX) continue;
        this.#explainRejected(raw, error.message);
        this.#deps.refused.alert(raw, error);
      }
    }
    const { meter } = this.#deps;
    if (firing > 0) meter.add(metrics.received, firing, { status: 'firing', version: 'v2' });
    if (resolved > 0) meter.add(metrics.received, resolved, { status: 'resolved', version: 'v2' });
    if (rejections.length > 0) meter.add(metrics.invalid, rejections.length, { version: 'v2' });
    return rejections;
  }

  #hold(kept: Kept): void {
    this.#kept.set(kept.alert.labels.fingerprint, kept);
    this.#index.add(kept);
    this.#deps.memory.charge(alertnameOf(kept.alert), kept.pool, kept.bytes);
  }

  /** Validates, merges, stores and dispatches one alert. Throws AppError `invalid` or `limit`. */
  #store(raw: PostedAlert, sender: string, options: IntakeOptions): Alert {
    const { known, sentAt } = raw;
    const { now } = options;
    const written = intakeAlert(raw, options);
    const old = known?.kept instanceof Kept ? known.kept : this.#kept.get(written.labels.fingerprint);
    const posted = sentAt === undefined ? written : sinceReceipt(written, sentAt, old?.alert);
    this.#observe(sender, posted, sentAt, old);

    const alert = old === undefined ? posted : mergeMessage(old.alert, posted, now);
    if (alert === old?.alert) return alert;
    // The sender gets no error. To it, the alert looks accepted.
    if (!this.#deps.limit.admits(alert, old !== undefined, now)) return alert;

    const kept = old ?? this.#add(alert, sender, known !== undefined);
    if (old === undefined || this.#replace(old, alert, now)) {
      kept.changedAt = Math.max(this.#deps.changeTime(), kept.changedAt + 1);
      this.#deps.onChange(kept.alert);
    }
    if (known !== undefined && kept.known === undefined) {
      kept.known = known;
      this.texts.keep(known, kept);
    }
    this.writer.storeIfWorth(kept, now);

    this.#dispatch(kept, old === undefined);
    return kept.alert;
  }

  /** Notes what a message says about its sender. It changes no alert. */
  #observe(sender: string, posted: Alert, sentAt: Instant | undefined, kept: Kept | undefined): void {
    if (this.#deps.isHeartbeat(posted.labels)) this.#deps.senders.onHeartbeat(posted);
    if (kept !== undefined && isHeldInOutage(posted)) kept.copiesUntil = msOf(posted.endsAt);
    // After a pause, requests are old, which looks like a clock that is behind.
    if (this.timeouts.recoveryMs > 0) return;
    if (sentAt !== undefined) this.wrongSenders.onScheduler(sender, posted, sentAt);
    else if (kept !== undefined) this.wrongSenders.onRepeat(sender, posted, kept);
  }

  /** Stores what a sender has said about a held alert. Returns false if it was only sent again. */
  #replace(kept: Kept, alert: Alert, now: WallMs): boolean {
    const before = kept.alert;
    this.restored.confirm(before);
    kept.isEndGuessed = false;
    kept.resendMs = Math.max(0, now - msOf(before.updatedAt));
    kept.alert = alert;
    this.#chargeChange(kept, before);
    return this.#explainChange(before, kept.alert, now) || isEndedBySender(before) !== isEndedBySender(alert);
  }

  /** A group needs several times the memory of an alert, so a reserve also pays for the groups of its alerts. */
  #dispatch(kept: Kept, isNew: boolean): void {
    const { groupCount, memory, onAlert } = this.#deps;
    if (!isNew || kept.pool === 'open') return onAlert(kept.alert);
    const before = groupCount();
    onAlert(kept.alert);
    kept.groups = groupCount() - before;
    memory.attributeGroups(kept.pool, kept.groups);
  }

  /** Throws AppError `limit` if the tenant has too many alerts, or if there is no memory for this one. */
  #add(incoming: Alert, sender: string, isCompact: boolean): Kept {
    this.#checkCapacity();
    if (!isCompact) {
      incoming.labels.share();
      incoming.annotations.compact();
    }
    const { memory, groupCount, logBytes } = this.#deps;
    memory.setGroups(groupCount());
    memory.setLog(logBytes());
    const bytes = bytesOfAlert(incoming);
    const pool = memory.poolFor(alertnameOf(incoming), sender, bytes);
    if (pool === undefined) {
      this.#deps.limit.forget(incoming);
      this.#deps.onMemoryFull();
      this.#markPartial(PARTIAL_MS);
      throw NO_MEMORY;
    }
    const kept = new Kept(incoming, undefined, bytes, pool);
    this.#hold(kept);
    this.#explain(incoming, 'new');
    return kept;
  }

  /** A held alert is never refused. If there is no memory for its longer texts, it keeps the earlier ones. */
  #chargeChange(kept: Kept, before: Alert): void {
    const { annotations, generatorUrl } = before;
    if (kept.alert.annotations === annotations && kept.alert.generatorUrl === generatorUrl) return;
    const { memory, refused, onMemoryFull } = this.#deps;
    kept.alert.annotations.compact();
    const addedBytes = bytesOfAlert(kept.alert) - kept.bytes;
    if (addedBytes <= 0 || memory.canHold(addedBytes)) {
      kept.bytes += addedBytes;
      return memory.charge(alertnameOf(before), kept.pool, addedBytes);
    }
    kept.alert = { ...kept.alert, annotations, generatorUrl };
    if (kept.known !== undefined)
      Object.assign(kept.known, { annotations, annotationsText: annotations.json });
    onMemoryFull();
    refused.longerTexts(alertnameOf(before));
  }

  #markPartial(forMs: number): void {
    this.#partialUntil = Math.max(this.#partialUntil, this.#deps.clock.mono() + forMs);
  }

  /** Returns false if the alert was only sent again. */
  #explainChange(before: Alert, after: Alert, now: WallMs): boolean {
    this.#deps.report('alert-replaced', { before, after, now });
    const isResolved = isResolvedAt(after, now);
    if (isResolvedAt(before, now) !== isResolved) this.#explain(after, isResolved ? 'resolved' : 'refired');
    else if (before.annotations.equals(after.annotations)) return false;
    else this.#explain(after, 'changed');
    return true;
  }

  /** Postpones the timeout of an alert, or gives it its stated end back. */
  #replaceEnd(kept: Kept, alert: Alert): void {
    const before = kept.alert;
    kept.alert = alert;
    kept.isEndGuessed = false;
    if (isPostponed(before)) this.#explainChange(before, alert, this.#deps.clock.wall());
    this.#deps.onAlert(alert);
  }

  #checkCapacity(): void {
    const { max, onFull } = this.#deps.capacity;
    if (this.#kept.size < max()) return;
    onFull();
    throw new AppError('limit', `the limit of ${max()} alerts is reached`);
  }

  #explain(alert: Alert, change: 'new' | 'resolved' | 'refired' | 'changed'): void {
    this.#deps.report('alert-received', { alert, change });
  }

  // Without labels, or with invalid text, nobody could search for the alert.
  #explainRejected({ labels, traceparent }: RawAlert, reason: string): void {
    // The characters are copied, because a slice would keep the whole text in memory.
    const error =
      reason.length > REASON_CHARS_MAX
        ? [...reason.slice(0, REASON_CHARS_MAX).split(''), '…'].join('')
        : reason;
    const pairs = labels instanceof LabelSet ? labels.pairs : [...labels];
    const isNamed =
      pairs.length > 0 && pairs.every(([name, value]) => isWellFormed(name) && isWellFormed(value));
    const fingerprint = isNamed
      ? { fingerprint: LabelSet.of(pairs.filter(([, value]) => value !== '')).fingerprint }
      : {};
    this.#deps.emit(this.#deps.tenant, { type: 'alert-rejected', error, ...fingerprint }, traceparent);
  }

  /** Writes all changes before the process ends. */
  close(): Promise<void> {
    this.#deps.memory.close();
    return this.writer.close();
  }

  /** Records whether the last flush suppressed the alert, for `alertmanager_alerts`. */
  mark(fingerprint: Fingerprint, isSuppressed: boolean): void {
    const kept = this.#kept.get(fingerprint);
    if (kept === undefined) return;
    kept.isSuppressed = isSuppressed;
    if (kept.isStoredOver) return;
    // A flush is the first to notice that an alert has timed out.
    const now = this.#deps.clock.wall();
    if (isResolvedAt(kept.alert, now)) this.writer.storeIfWorth(kept, now);
  }

  /** Whether the last flush suppressed the alert; undefined before its first flush. */
  isSuppressed(fingerprint: Fingerprint): boolean | undefined {
    return this.#kept.get(fingerprint)?.isSuppressed;
  }

  /** Counts alerts that are not resolved. */
  countByState(now: WallMs): {
    readonly active: number;
    readonly suppressed: number;
    readonly unprocessed: number;
  } {
    const counts = { active: 0, suppressed: 0, unprocessed: 0 };
    for (const { alert, isSuppressed } of this.#kept.values()) {
      if (isResolvedAt(alert, now)) continue;
      if (isSuppressed === undefined) counts.unprocessed++;
      else if (isSuppressed) counts.suppressed++;
      else counts.active++;
    }
    return counts;
  }

  /** Removes and returns resolved alerts that are no longer needed. */
  collectGarbage(isNeeded: (fingerprint: Fingerprint) => boolean): readonly Alert[] {
    const now = this.#deps.clock.wall();
    const gone: Kept[] = [];
    for (const kept of this.#kept.values()) {
      const { fingerprint } = kept.alert.labels;
      if (!isResolvedAt(kept.alert, now) || isNeeded(fingerprint)) continue;
      if (now < kept.copiesUntil) continue;
      this.#kept.delete(fingerprint);
      this.writer.forget(kept);
      this.restored.confirm(kept.alert);
      this.#deps.limit.forget(kept.alert);
      this.#deps.memory.charge(alertnameOf(kept.alert), kept.pool, -kept.bytes);
      this.#deps.memory.attributeGroups(kept.pool, -kept.groups);
      if (kept.known !== undefined) this.texts.forget(kept.known);
      gone.push(kept);
    }
    this.#index.remove(gone);
    this.#deps.memory.setGroups(this.#deps.groupCount());
    this.#deps.memory.setLog(this.#deps.logBytes());
    return gone.map(({ alert }) => alert);
  }
}
