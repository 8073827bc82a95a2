/**
 * @module scheduler-service/sources/source-guard
 *
 * Keeps alerts firing if their data source fails. Without series, all alerts of a data source would be
 * resolved although their causes persist. So each data source is checked regularly, and again before a rule
 * resolves alerts. During an outage, alerts keep firing with an annotation, and one additional alert reports
 * the outage.
 *
 * The state of each data source is stored next to the alert instances. A scheduler that restarts during the
 * outage must keep the same alerts as those that were running all the time.
 *
 * An outage has no time limit while the data source does not answer. A probe that is forbidden or too slow would
 * therefore hold alerts forever, so it is ignored if the queries of the rules are answered (`onQuery`).
 *
 * Why: docs/design/rules.md
 */
import { AppError, messageOf, parseJson } from '@tocsin/kernel';
import type { Cancel, Seams, WallMs } from '@tocsin/kernel';
import { INHIBITS_UNTIL_ANNOTATION, isHeartbeat, LabelSet } from '@tocsin/model';
import { isHeldAt, readsSeries, unwatched, watchSource } from '@tocsin/scheduler-evaluation';
import type { OutageChange, SourceOutage, SourceSize, SourceWatch } from '@tocsin/scheduler-evaluation';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import type { Emit } from '../emitter.ts';
import { SOURCES } from '../rules/instance-store.ts';
import type { InstanceStore, RuleKey, StoredInstance } from '../rules/instance-store.ts';
import { sourceMetrics } from '../metrics.ts';
import { outgoingAlert } from '../outgoing-alert.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import type { LoadedSource } from '../rules/rule-set.ts';
import type { SchedulerSettings } from '../settings.ts';
import { BehindAlert } from './behind-alert.ts';
import type { QueryTurn } from './data-source.ts';

export interface SourceGuard {
  /**
   * Call this before the evaluation at `slot` resolves alerts of `rule`, or when its query failed. Returns
   * annotations that explain why the alerts have to keep firing, or undefined if they may end. Never rejects.
   */
  outageAnnotation(
    sources: Iterable<LoadedSource>,
    rule: RuleKey,
    slot: WallMs,
  ): Promise<LabelSet | undefined>;
  /** Call this after each query of a rule. A query that the data source has rejected counts as answered. */
  onQuery(source: LoadedSource, isAnswered: boolean): void;
  /** Returns `QueryOptions.turn` for the requests of an evaluation at `slot`. */
  turnOf(source: LoadedSource, slot: WallMs): QueryTurn | undefined;
}

/**
 * Whether a rule may use the guard. A heartbeat must stop with its data source, and a rule that reads no series has
 * none to lose. `expressions` has one text for each query, which is empty if the query is not an expression.
 */
export const canBeHeld = (
  { labels, name }: { readonly labels: LabelSet; readonly name: string },
  expressions: readonly string[],
): boolean =>
  !isHeartbeat(labels.merge(LabelSet.of([['alertname', name]]))) &&
  expressions.some((expr) => expr === '' || readsSeries(expr));

/** The guard of rules whose alerts are never held. */
export const noGuard: SourceGuard = {
  outageAnnotation: () => Promise.resolve(undefined),
  onQuery: () => undefined,
  turnOf: () => undefined,
};

/** Whether the data source failed, and not the query. */
export const isOutage = (cause: unknown): boolean => cause instanceof AppError && cause.isRetryable;

/** Annotation of alerts that keep firing because of an outage. */
const OUTAGE_ANNOTATION = 'source_outage';

const CHECK_INTERVAL_MS = 15_000;
const CHECK_TIMEOUT_MS = 5_000;
/**
 * If a data source does not answer for this long, an alert is sent even if the outage affects no other
 * alerts.
 */
const UNREACHABLE_ALERT_AFTER_MS = 60_000;
/** Interval at which the state of a data source is stored if it does not change. */
const SAVE_INTERVAL_MS = 60_000;
/** The alert about the outage is valid for this number of resend intervals. */
const VALIDITY_FACTOR = 4;

/** May answer with a probe of an equal data source that has already started. */
export type ShareProbe = (
  source: LoadedSource['config'],
  probe: () => Promise<SourceSize>,
) => Promise<SourceSize>;

interface GuardDeps extends Seams {
  readonly shareProbe?: ShareProbe;
  readonly emit: Emit;
  readonly settings: SchedulerSettings;
  readonly instances: Pick<InstanceStore, 'write'>;
  readonly deliver: (alerts: readonly OutgoingAlert[]) => void;
}

export class SourceGuards implements SourceGuard {
  readonly #deps: GuardDeps;
  /** By name, so that an outage continues when the URL or the password of its data source is edited. */
  #watched: ReadonlyMap<string, WatchedSource> = new Map();

  constructor(deps: GuardDeps) {
    this.#deps = deps;
    deps.meter.declare(sourceMetrics);
  }

  /**
   * Replaces the set of checked data sources. The first call must come before the first evaluation, with the
   * `rows` that schedulers have stored about their data sources.
   */
  watch(sources: Iterable<LoadedSource>, rows: readonly StoredInstance[] = []): void {
    if (this.#deps.settings.sourceOutageHoldMs === 0) return;
    const before = this.#watched;
    const watched = new Map<string, WatchedSource>();
    for (const source of sources) {
      const { name } = source.config;
      if (watched.has(name)) continue;
      const known = before.get(name);
      known?.replaceSource(source);
      watched.set(name, known ?? new WatchedSource(source, rows, this.#deps));
    }
    for (const [name, each] of before) if (!watched.has(name)) each.stop();
    this.#watched = watched;
  }

  async outageAnnotation(
    sources: Iterable<LoadedSource>,
    rule: RuleKey,
    slot: WallMs,
  ): Promise<LabelSet | undefined> {
    const watched = [...sources].flatMap(({ config }) => this.#watched.get(config.name) ?? []);
    const found = await Promise.all(watched.map((each) => each.outageAnnotation(rule, slot)));
    return found.find((annotations) => annotations !== undefined);
  }

  onQuery({ config }: LoadedSource, isAnswered: boolean): void {
    this.#watched.get(config.name)?.onQuery(isAnswered);
  }

  turnOf({ config }: LoadedSource, slot: WallMs): QueryTurn {
    return {
      dueAt: slot,
      onDone: (waitedMs, isAnswered) => this.#watched.get(config.name)?.onRequest(waitedMs, isAnswered),
    };
  }

  /** The alerts about outages that a new alertmanager must get. */
  currentAlerts(): readonly OutgoingAlert[] {
    return [...this.#watched.values()].flatMap((each) => each.currentAlerts());
  }

  stop(): void {
    for (const each of this.#watched.values()) each.stop();
  }
}

class WatchedSource {
  #source: LoadedSource;
  readonly #deps: GuardDeps;
  readonly #behind: BehindAlert;
  #watch: SourceWatch;
  #heldRules = new Set<RuleKey>();
  #lastCheckAt: WallMs = 0;
  #savedAt: WallMs = 0;
  #checking: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  #lastError = '';
  #hasProbeAnswered = false;
  /** Since when all queries of rules were answered, but no probe. */
  #onlyRulesAnsweredSince: WallMs | undefined;
  #isProbeBroken = false;
  #answeredRequests = 0;
  /** When the alert about the outage was last sent. Undefined if it is not firing. */
  #alertSentAt: WallMs | undefined;
  #cancel: Cancel = () => undefined;
  #isStopped = false;

  constructor(source: LoadedSource, rows: readonly StoredInstance[], deps: GuardDeps) {
    this.#source = source;
    this.#deps = deps;
    this.#behind = new BehindAlert(this.#name, deps);
    const row = rows.find(({ id }) => id === this.#id);
    this.#watch = (row && watchOf(row.bytes)) ?? unwatched;
    this.#scheduleCheck();
  }

  replaceSource(source: LoadedSource): void {
    const id = this.#id;
    this.#source = source;
    if (this.#id !== id) this.#watch = { ...this.#watch, known: undefined };
  }

  onQuery(isAnswered: boolean): void {
    const now = this.#now;
    const since = isAnswered ? (this.#onlyRulesAnsweredSince ?? now) : undefined;
    this.#onlyRulesAnsweredSince = since;
    // If the probe has worked before, its failure may mean that the answers lack series, so it counts for a while.
    const patienceMs = this.#hasProbeAnswered ? this.#deps.settings.sourceOutageHoldMs : 0;
    this.#isProbeBroken = since !== undefined && now - since >= patienceMs;
  }

  onRequest(waitedMs: number, isAnswered: boolean): void {
    if (isAnswered) this.#answeredRequests++;
    if (this.#watch.outage === undefined) this.#behind.onWait(waitedMs);
  }

  async outageAnnotation(rule: RuleKey, slot: WallMs): Promise<LabelSet | undefined> {
    const isKnown = this.#watch.outage !== undefined && this.#now - this.#lastCheckAt < CHECK_INTERVAL_MS;
    if (!isKnown) await this.#check();
    const { outage } = this.#watch;
    if (outage === undefined || this.#isStopped) return undefined;
    const { sourceOutageHoldMs: holdMs } = this.#deps.settings;
    if (!isHeldAt(outage, slot, holdMs)) return undefined;
    this.#heldRules.add(rule);
    this.#sendOutageAlert(outage);
    const what = outage.size === 'away' ? 'has not answered' : 'has lost its series';
    const reason = `Data source ${this.#name} ${what} since ${new Date(outage.since).toISOString()}; the alert keeps firing until the outage is over.`;
    return LabelSet.of([
      [OUTAGE_ANNOTATION, reason],
      [INHIBITS_UNTIL_ANNOTATION, new Date(outage.since + holdMs).toISOString()],
    ]);
  }

  currentAlerts(): readonly OutgoingAlert[] {
    const { outage } = this.#watch;
    return outage === undefined || this.#alertSentAt === undefined ? [] : this.#alert(outage, undefined);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
    this.#deps.meter.remove(sourceMetrics.outage, this.#labels);
  }

  #scheduleCheck(): void {
    this.#cancel = this.#deps.timers.after(CHECK_INTERVAL_MS - (this.#now % CHECK_INTERVAL_MS), () => {
      this.#behind.send();
      void this.#check(this.#deps.shareProbe).then(() => {
        if (!this.#isStopped) this.#scheduleCheck();
      });
    });
  }

  /**
   * Starts a check after the call, so that it sees the same state as the caller's query. Callers that wait at
   * the same time share a check. Only a regular check may pass `share`, whose probe can be older than the call.
   */
  #check(share?: ShareProbe): Promise<void> {
    if (this.#checking !== undefined) {
      return (this.#next ??= this.#checking.then(() => {
        this.#next = undefined;
        return this.#check();
      }));
    }
    return (this.#checking = this.#checkNow(share).finally(() => (this.#checking = undefined)));
  }

  async #checkNow(share: ShareProbe | undefined): Promise<void> {
    const found = await this.#size(share);
    const before = this.#watch;
    // If all we know is that the data source answers, the outage still has to end at some time.
    const size = found ?? (before.outage === undefined ? undefined : (before.known ?? 0));
    if (size === undefined || this.#isStopped) return;
    const { settings } = this.#deps;
    const now = this.#now;
    // Rounded, so that all schedulers use the same time and agree on when an outage ends.
    const { change, watch } = watchSource(
      before,
      size,
      now - (now % CHECK_INTERVAL_MS),
      settings.sourceOutageHoldMs,
    );
    if (change !== undefined) this.#changed(change, before, size);
    this.#lastCheckAt = now;
    this.#watch = watch;
    this.#save(
      change !== undefined ||
        watch.outage?.answeringSince !== before.outage?.answeringSince ||
        watch.outage?.backSince !== before.outage?.backSince,
    );
    if (watch.outage !== undefined) this.#sendOutageAlert(watch.outage);
    this.#deps.meter.set(sourceMetrics.outage, watch.outage === undefined ? 0 : 1, this.#labels);
  }

  #save(hasChanged: boolean): void {
    const { instances, settings } = this.#deps;
    const now = this.#now;
    if (!hasChanged && now - this.#savedAt < SAVE_INTERVAL_MS) return;
    this.#savedAt = now;
    const bytes = encodeUtf8(JSON.stringify(this.#watch));
    // A loss since an older count would be considered intentional. An outage is needed as long as its alerts.
    const keepMs = this.#watch.outage === undefined ? 0 : 2 * settings.outageToleranceMs;
    instances.write(SOURCES, this.#id, now, now + Math.max(keepMs, settings.sourceOutageHoldMs), bytes);
  }

  /** Returns undefined if the data source answers, but cannot return its size. */
  async #size(share: ShareProbe | undefined, isRepeated = false): Promise<SourceSize | undefined> {
    const { config, query } = this.#source;
    const timeoutMs = Math.min(CHECK_TIMEOUT_MS, config.timeoutMs || CHECK_TIMEOUT_MS);
    const probe = (): Promise<SourceSize> =>
      query.size(this.#now, { timeoutMs, traceparent: '', isProbe: true });
    const answeredBefore = this.#answeredRequests;
    try {
      const size = await (share?.(config, probe) ?? probe());
      this.#lastError = '';
      this.#hasProbeAnswered = true;
      this.#onlyRulesAnsweredSince = undefined;
      this.#isProbeBroken = false;
      return size;
    } catch (cause) {
      // A busy scheduler may be too slow to read the answer, so one timeout alone begins no outage.
      const isTimeout = cause instanceof AppError && cause.code === 'deadline';
      const isOnlySlow = isTimeout && this.#answeredRequests > answeredBefore;
      if (isOutage(cause) && !this.#isProbeBroken && !isOnlySlow) {
        const isCertain = !isTimeout || isRepeated || this.#watch.outage !== undefined;
        return isCertain ? 'away' : this.#size(undefined, true);
      }
      const err = messageOf(cause);
      if (err !== this.#lastError)
        this.#deps.logger.warn(
          'Cannot count the series of a data source, so its alerts are resolved if it loses them. Check its outage_probe',
          { data_source: this.#name, err },
        );
      this.#lastError = err;
      return undefined;
    }
  }

  #changed(change: OutageChange, { known = 0, outage }: SourceWatch, size: SourceSize): void {
    const { emit, logger } = this.#deps;
    const facts = { data_source: this.#name, series: size, series_before: known };
    const held = this.#heldRules.size;
    if (change === 'began' && size === 'away') {
      logger.warn('A data source does not answer; its alerts keep firing. Check the data source', {
        data_source: this.#name,
      });
    } else if (change === 'began') {
      logger.warn('A data source has lost its series; its alerts keep firing. Check the data source', facts);
    } else if (change === 'back') {
      logger.info('The outage of a data source is over; its alerts can be resolved again', {
        ...facts,
        held_rules: held,
      });
    } else {
      logger.warn('The series of a data source have not come back; its alerts can be resolved now', {
        ...facts,
        held_rules: held,
      });
    }
    emit({
      type: 'source-outage',
      dataSource: this.#name,
      change,
      seriesBefore: known,
      series: String(size),
      heldRules: held,
    });
    if (change === 'began') return;
    if (outage !== undefined && this.#alertSentAt !== undefined)
      this.#deps.deliver(this.#alert(outage, this.#now));
    this.#alertSentAt = undefined;
    this.#heldRules = new Set();
  }

  /** Sends the alert about the outage if there is a reason to and the resend interval has passed. */
  #sendOutageAlert(outage: SourceOutage): void {
    const now = this.#now;
    const wasUnreachableForLong = (outage.answeringSince ?? now) - outage.since >= UNREACHABLE_ALERT_AFTER_MS;
    // An alert that was sent must be repeated until the outage ends. Otherwise it would time out.
    if (this.#alertSentAt === undefined && this.#heldRules.size === 0 && !wasUnreachableForLong) return;
    if (this.#alertSentAt !== undefined && now - this.#alertSentAt < this.#deps.settings.resendDelayMs)
      return;
    this.#alertSentAt = now;
    this.#deps.deliver(this.#alert(outage, undefined));
  }

  #alert({ backSince, since, size }: SourceOutage, resolvedAt: WallMs | undefined): readonly OutgoingAlert[] {
    const { settings } = this.#deps;
    const left = size === 'away' ? 'does not answer' : 'has lost all its series';
    const held = this.#heldRules.size;
    const howLong =
      size === 'away'
        ? 'until it answers again. Its rules cannot detect new problems'
        : `until its series are back, for at most ${settings.sourceOutageHoldMs / 60_000} minutes`;
    const validUntil =
      (this.#alertSentAt ?? since) + VALIDITY_FACTOR * Math.max(settings.resendDelayMs, CHECK_INTERVAL_MS);
    return [
      outgoingAlert(
        {
          labels: LabelSet.of([
            ['alertname', 'DataSourceOutage'],
            ['datasource', this.#name],
          ]),
          annotations: LabelSet.of([
            ['summary', `Data source ${this.#name} ${backSince === undefined ? left : 'is coming back'}`],
            ['description', `Alerts of ${held} ${held === 1 ? 'rule' : 'rules'} keep firing ${howLong}.`],
          ]),
          startsAt: since,
          endsAt: resolvedAt ?? validUntil,
          isResolved: resolvedAt !== undefined,
          generatorUrl: settings.externalUrl,
          traceparent: '',
        },
        settings.externalLabels,
      ),
    ];
  }

  get #name(): string {
    return this.#source.config.name;
  }
  get #id(): string {
    // A different probe counts different series, so it must not share the row.
    const { outageProbe: probe } = this.#source.config.own;
    return LabelSet.of([
      ['datasource', this.#name],
      ['probe', typeof probe === 'string' ? probe : ''],
    ]).hash;
  }
  get #labels(): { readonly datasource: string } {
    return { datasource: this.#name };
  }
  get #now(): WallMs {
    return this.#deps.clock.wall();
  }
}

/** Returns undefined for invalid bytes, because starting without this state is better than not starting. */
const watchOf = (bytes: Uint8Array): SourceWatch | undefined =>
  parseJson(decodeUtf8(bytes)) as SourceWatch | undefined;
