/**
 * @module scheduler-service/alertmanager-sender
 *
 * Sends alerts to one alertmanager, in a stream of numbered batches. If the stream breaks or a
 * receipt takes too long, unacknowledged alerts are sent again on a new stream after a pause. Each
 * alertmanager has its own sender, so that an unreachable one does not delay the others. An alertmanager that
 * comes back may have lost its memory. Once the queue is empty, it therefore gets all current alerts.
 *
 * Invariants:
 * - An alert is dropped only if the queue is full, if it ended while it was waiting, or when the sender
 *   stops.
 * - At most `windowBatches` batches are unacknowledged.
 * - If two versions of an alert are delivered, the newer one is delivered last.
 */
import { AppError, backOffMs, messageOf, noSpan, serverAttributes, spans, withJitter } from '@tocsin/kernel';
import type {
  Cancel,
  LogFacts,
  MonoMs,
  Random,
  RpcStream,
  Seams,
  Span,
  Tracer,
  WallMs,
} from '@tocsin/kernel';
import type { AlertBatch, AlertBatchReceipt } from '@tocsin/contracts';
import { instantOf, type Fingerprint } from '@tocsin/model';
import { AlertQueue } from './alert-queue.ts';
import type { AlertmanagerLink } from './alertmanagers/alertmanager-link.ts';
import { notifierMetrics } from './metrics.ts';
import type { OutgoingAlert } from './outgoing-alert.ts';
import type { SchedulerSettings } from './settings.ts';

interface SenderLimits {
  readonly alertsPerBatchMax: number;
  readonly windowBatches: number;
  /** If a batch is not acknowledged within this time, the stream is closed. */
  readonly receiptTimeoutMs: number;
  /** Pause after the first failure. It doubles with each further one. */
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  /** Maximum number of log lines about rejected alerts in one batch. */
  readonly rejectionsLoggedMax: number;
}
export const senderLimits: SenderLimits = {
  alertsPerBatchMax: 256,
  windowBatches: 8,
  receiptTimeoutMs: 10_000,
  retryMinMs: 100,
  retryMaxMs: 10_000,
  rejectionsLoggedMax: 3,
};

/** A queue that has not been empty for this long is backed up. */
const BACKED_UP_MS = 10_000;

export interface SenderDeps extends Seams {
  readonly random: Random;
  readonly tracer: Tracer;
  readonly settings: SchedulerSettings;
}

/** `isUntried` means that the protocol has no probe, and that no alert has arrived since the start or the last failure. */
export interface AlertmanagerState {
  readonly address: string;
  readonly error?: string;
  readonly isUntried?: true;
}

interface Batch {
  readonly alerts: readonly OutgoingAlert[];
  readonly sentAt: MonoMs;
  readonly span: Span;
  /** Alerts for which a later batch with a newer version was acknowledged first. */
  readonly superseded: Set<Fingerprint>;
}

const isUnknownTenant = (cause: unknown): boolean =>
  cause instanceof AppError && cause.code === 'not-found' && cause.message.includes('tenant');

export class AlertmanagerSender {
  readonly target: string;
  #link: AlertmanagerLink;
  readonly #deps: SenderDeps;
  readonly #limits: SenderLimits;
  /** Returns all alerts that an alertmanager must know if it has missed some. */
  readonly #currentAlerts: () => readonly OutgoingAlert[];
  readonly #queue: AlertQueue;
  readonly #unacknowledged = new Map<number, Batch>();
  #stream: RpcStream<AlertBatch> | undefined;
  /** Messages of earlier streams are ignored. */
  #streamId = 0;
  #nextNumber = 1;
  #isBlocked = false;
  #isStopped = false;
  #isSendScheduled = false;
  /** Whether the alertmanager may have missed alerts that are no longer in the queue. */
  #needsResync = false;
  #isDropping = false;
  /** Undefined while all alerts are acknowledged. */
  #busySince: MonoMs | undefined;
  #areEvaluationsBehind = false;
  #lastResyncAt: MonoMs | undefined;
  #failures = 0;
  #error: string | undefined;
  #hasDelivered = false;
  #retry: Cancel | undefined;
  #receiptTimer: Cancel | undefined;
  #onIdle: (() => void) | undefined;

  constructor(
    link: AlertmanagerLink,
    currentAlerts: () => readonly OutgoingAlert[],
    deps: SenderDeps,
    limits: SenderLimits = senderLimits,
  ) {
    this.target = link.target;
    this.#link = link;
    this.#currentAlerts = currentAlerts;
    this.#deps = { ...deps, logger: deps.logger.with({ alertmanager: link.target }) };
    this.#limits = limits;
    this.#queue = new AlertQueue(deps.settings.queueCapacity);
    for (const counter of [
      notifierMetrics.sent,
      notifierMetrics.errors,
      notifierMetrics.dropped,
      notifierMetrics.rejected,
    ]) {
      deps.meter.add(counter, 0, this.#labels);
    }
  }

  /** Number of waiting alerts, including unacknowledged ones. */
  get queueLength(): number {
    let unacknowledged = 0;
    for (const { alerts } of this.#unacknowledged.values()) unacknowledged += alerts.length;
    return this.#queue.size + unacknowledged;
  }

  /** The reason why alerts wait, if the last attempt to send them has failed. */
  get stuckBy(): string | undefined {
    return this.queueLength > 0 ? this.#error : undefined;
  }

  /** Finds out whether the alertmanager would accept alerts now, as far as its protocol allows. Never rejects. */
  async probe(): Promise<AlertmanagerState> {
    const address = this.target;
    try {
      await this.#link.listRouting?.(this.#deps.settings.tenant);
    } catch (cause) {
      return { address, error: messageOf(cause) };
    }
    if (this.stuckBy !== undefined) return { address, error: this.stuckBy };
    return this.#hasDelivered || this.#link.listRouting !== undefined
      ? { address }
      : { address, isUntried: true };
  }

  /** The waiting alerts, including unacknowledged ones. Also works after the stop. */
  *waiting(): Generator<OutgoingAlert> {
    for (const { alerts } of this.#unacknowledged.values()) yield* alerts;
    yield* this.#queue;
  }

  push(alerts: readonly OutgoingAlert[]): void {
    if (this.#isStopped || alerts.length === 0) return;
    this.#busySince ??= this.#deps.clock.mono();
    this.#dropped(this.#queue.push(alerts));
    this.#sendSoon();
  }

  /**
   * To be called regularly. Each batch says whether repeats are late, so that the alertmanager does not let alerts time
   * out. If there is nothing to send, an empty batch says it.
   */
  reportEvaluations(areBehind: boolean): void {
    this.#areEvaluationsBehind = areBehind;
    const isIdle = this.#queue.size === 0 && this.#unacknowledged.size === 0 && this.#retry === undefined;
    if (areBehind && isIdle && this.#link.kind === 'internal') this.#send([], this.#deps.clock.wall());
  }

  get #isBehind(): boolean {
    const busyMs = this.#deps.clock.mono() - (this.#busySince ?? Infinity);
    return this.#areEvaluationsBehind || this.#isDropping || busyMs > BACKED_UP_MS;
  }

  /** Continues with new connection settings for the same alertmanager, such as credentials or a timeout. */
  replaceLink(link: AlertmanagerLink): void {
    if (link === this.#link) return;
    this.#link = link;
    this.#dropped(this.#queue.putBack(this.#abandonStream('the configuration of the alertmanager changed')));
    this.#sendSoon();
  }

  /** Ends the back-off, and sends all current alerts after the waiting ones. */
  resyncNow(): void {
    this.#retry?.();
    this.#retry = this.#lastResyncAt = undefined;
    this.#failures = Math.min(this.#failures, 1);
    this.#needsResync = true;
    this.#sendSoon();
  }

  /** Sends waiting alerts for at most `budgetMs`, then closes the stream. */
  async stop(budgetMs: number): Promise<void> {
    const idle = new Promise<void>((resolve) => (this.#onIdle = resolve));
    let cancel: Cancel = () => undefined;
    const expiry = new Promise<void>((late) => (cancel = this.#deps.timers.after(budgetMs, late)));
    this.#retry?.();
    this.#retry = undefined;
    this.#sendBatches();
    await Promise.race([idle, expiry]);
    cancel();
    this.close();
  }

  /** Closes the stream at once. Waiting alerts are not sent any more, and count as dropped unless another cell has them. */
  close({ isHandedOver = false }: { readonly isHandedOver?: boolean } = {}): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#dropped(this.#queue.putBack(this.#abandonStream('the sender was stopped')));
    const left = this.queueLength;
    if (left > 0 && !isHandedOver) {
      this.#deps.meter.add(notifierMetrics.dropped, left, this.#labels);
      this.#deps.logger.warn(
        'Some alerts were not delivered before the stop; other schedulers will send them, or this one after a restart',
        { alerts: left },
      );
    }
    this.#retry?.();
  }

  /** Waits for one microtask, so that rules that are evaluated together share their first batch. */
  #sendSoon(): void {
    if (this.#isSendScheduled) return;
    this.#isSendScheduled = true;
    void Promise.resolve().then(() => {
      this.#isSendScheduled = false;
      this.#sendBatches();
    });
  }

  #sendBatches(): void {
    while (!this.#isStopped && this.#retry === undefined && !this.#isBlocked) {
      if (this.#unacknowledged.size >= this.#limits.windowBatches) return;
      const now = this.#deps.clock.wall();
      const alerts = this.#takeBatch(now);
      if (alerts.length === 0) {
        this.#resyncIfIdle();
        return;
      }
      this.#send(alerts, now);
    }
  }

  #takeBatch(now: WallMs): readonly OutgoingAlert[] {
    for (;;) {
      const taken = this.#queue.take(this.#limits.alertsPerBatchMax);
      const alerts = taken.filter(({ expiresAt }) => expiresAt === undefined || expiresAt > now);
      // The alertmanager would take a firing alert whose `endsAt` has passed for a resolved one.
      this.#deps.meter.add(notifierMetrics.dropped, taken.length - alerts.length, this.#labels);
      if (alerts.length > 0 || taken.length === 0) return alerts;
    }
  }

  #send(alerts: readonly OutgoingAlert[], now: WallMs): void {
    const { clock, settings, tracer } = this.#deps;
    const span = tracer.isOn
      ? tracer.start(spans.sendAlerts, {
          ...traceContextOf(alerts),
          attributes: { 'tocsin.alerts.count': alerts.length, ...serverAttributes(this.target) },
        })
      : noSpan;
    const number = this.#nextNumber++;
    this.#unacknowledged.set(number, { alerts, sentAt: clock.mono(), span, superseded: new Set() });
    try {
      const stream = this.#stream ?? this.#open();
      const isTaken = stream?.send({
        number,
        tenant: settings.tenant,
        alerts: alerts.map(({ wire }) => wire),
        sender: settings.replica,
        traceparent: span.traceparent,
        sentAt: instantOf(now),
        isBehind: this.#isBehind,
      });
      // The stream may have ended while it was opened or written to.
      if (stream === undefined || stream !== this.#stream) return;
      this.#isBlocked = isTaken === false;
    } catch (cause) {
      this.#failed(messageOf(cause));
      return;
    }
    this.#startReceiptTimer();
  }

  /** Returns undefined if the stream ended while it was opened. */
  #open(): RpcStream<AlertBatch> | undefined {
    const id = ++this.#streamId;
    const isCurrent = (): boolean => this.#streamId === id;
    const stream = this.#link.open({
      onMessage: (receipt) => (isCurrent() ? this.#acknowledged(receipt) : undefined),
      onEnd: (error) => (isCurrent() ? this.#ended(error) : undefined),
      onDrain: () => {
        if (!isCurrent()) return;
        this.#isBlocked = false;
        this.#sendBatches();
      },
    });
    this.#stream = isCurrent() ? stream : undefined;
    return this.#stream;
  }

  #acknowledged({ number, rejections }: AlertBatchReceipt): void {
    const batch = this.#unacknowledged.get(number);
    if (batch === undefined) return;
    this.#unacknowledged.delete(number);
    for (const [earlier, { superseded }] of this.#unacknowledged) {
      if (earlier < number) for (const { key } of batch.alerts) superseded.add(key);
    }
    const { clock, logger, meter } = this.#deps;
    meter.add(notifierMetrics.sent, batch.alerts.length, this.#labels);
    meter.observe(notifierMetrics.latency, (clock.mono() - batch.sentAt) / 1000, this.#labels);
    if (rejections.length > 0) this.#rejected(batch, rejections);
    batch.span.end(rejections.length > 0 ? `${rejections.length} alerts were rejected` : undefined);
    if (this.#failures > 0)
      logger.info('The alertmanager accepts alerts again', { failures: this.#failures });
    this.#failures = 0;
    this.#error = undefined;
    this.#hasDelivered = true;
    this.#startReceiptTimer();
    this.#resyncIfIdle();
    this.#sendBatches();
  }

  #rejected({ alerts }: Batch, rejections: AlertBatchReceipt['rejections']): void {
    this.#deps.meter.add(notifierMetrics.rejected, rejections.length, this.#labels);
    for (const { index, reason } of rejections.slice(0, this.#limits.rejectionsLoggedMax)) {
      this.#deps.logger.warn(
        'The alertmanager rejected an alert; fix the labels or annotations of its rule',
        {
          reason,
          alert: alerts[index]?.wire.labels.find(({ name }) => name === 'alertname')?.value,
          fingerprint: alerts[index]?.key,
          rejected: rejections.length,
        },
      );
    }
  }

  #ended(error: AppError | undefined): void {
    if (this.#unacknowledged.size > 0 || error !== undefined) {
      this.#failed(
        error === undefined ? 'the alertmanager ended the stream' : error.message,
        error?.code === 'cancelled',
      );
      return;
    }
    // The alertmanager closed the stream because it restarts, and may lose its alerts.
    this.#reset('');
    this.#needsResync = true;
    this.#sendBatches();
  }

  /** Puts all unacknowledged alerts back into the queue and schedules a retry. */
  #failed(reason: string, isRefused = false): void {
    const { logger, meter, random, timers } = this.#deps;
    const lost = this.#abandonStream(reason);
    meter.add(notifierMetrics.errors, lost.length, this.#labels);
    this.#needsResync = true;
    this.#dropped(this.#queue.putBack(lost));
    const { retryMaxMs, retryMinMs } = this.#limits;
    const delayMs = withJitter(backOffMs(this.#failures, retryMinMs, retryMaxMs), random);
    const facts = { err: reason, queued: this.#queue.size, retry_ms: Math.round(delayMs) };
    if (isRefused && reason !== this.#error) void this.#logRefusal(facts);
    else if (this.#failures > 0) logger.debug('The alertmanager still does not accept alerts', facts);
    else logger.warn('The alertmanager does not accept alerts; retrying. Check that it is running', facts);
    this.#failures++;
    this.#error = reason;
    this.#hasDelivered = false;
    this.#retry?.();
    this.#retry = timers.after(delayMs, () => {
      this.#retry = undefined;
      this.#sendBatches();
    });
  }

  /** An alertmanager cancels the stream without a reason, so another request has to find it. Never rejects. */
  async #logRefusal(facts: LogFacts): Promise<void> {
    const { logger, settings } = this.#deps;
    try {
      await this.#link.listRouting?.(settings.tenant);
    } catch (cause) {
      if (isUnknownTenant(cause)) {
        logger.warn(
          'The alertmanager does not accept alerts, because it does not know the tenant; retrying. Add the tenant to its --tenants.path and reload it',
          { ...facts, err: messageOf(cause) },
        );
        return;
      }
    }
    logger.warn('The alertmanager does not accept alerts; retrying. Check its log for the reason', facts);
  }

  /** Closes the stream and returns the alerts that were not acknowledged. */
  #abandonStream(reason: string): readonly OutgoingAlert[] {
    const lost = [...this.#unacknowledged.values()].flatMap(({ alerts, superseded }) =>
      alerts.filter(({ key }) => !superseded.has(key)),
    );
    this.#reset(reason);
    return lost;
  }

  #reset(reason: string): void {
    const stream = this.#stream;
    this.#stream = undefined;
    this.#streamId++;
    this.#isBlocked = false;
    this.#nextNumber = 1;
    for (const { span } of this.#unacknowledged.values()) span.end(reason);
    this.#unacknowledged.clear();
    this.#receiptTimer?.();
    this.#receiptTimer = undefined;
    stream?.cancel();
  }

  /** Expects a receipt of the oldest batch within `receiptTimeoutMs` after it was sent. */
  #startReceiptTimer(): void {
    const [oldest] = this.#unacknowledged.values();
    this.#receiptTimer?.();
    this.#receiptTimer = undefined;
    if (oldest === undefined || this.#link.hasTimeouts) return;
    const { clock, timers } = this.#deps;
    const leftMs = Math.max(0, oldest.sentAt + this.#limits.receiptTimeoutMs - clock.mono());
    this.#receiptTimer = timers.after(leftMs, () => {
      this.#receiptTimer = undefined;
      this.#failed(`no receipt within ${this.#limits.receiptTimeoutMs} ms`);
    });
  }

  #dropped(count: number): void {
    if (count === 0) return;
    this.#deps.meter.add(notifierMetrics.dropped, count, this.#labels);
    this.#needsResync = true;
    if (!this.#isDropping) {
      this.#deps.logger.warn(
        'The alert queue is full; dropping the oldest alerts, which will be sent again later. Check the alertmanager, or increase the capacity',
        {
          capacity: this.#deps.settings.queueCapacity,
          dropped: count,
        },
      );
    }
    this.#isDropping = true;
  }

  /** When the queue is empty, sends all current alerts to an alertmanager that may have missed some. */
  #resyncIfIdle(): void {
    if (this.queueLength > 0) return;
    this.#busySince = undefined;
    this.#onIdle?.();
    if (!this.#needsResync || this.#onIdle !== undefined) return;
    // Rules resend all alerts at this interval anyway. An alertmanager whose connection breaks every second
    // does not get them more often.
    const now = this.#deps.clock.mono();
    if (now - (this.#lastResyncAt ?? -Infinity) < this.#deps.settings.resendDelayMs) return;
    this.#lastResyncAt = now;
    this.#needsResync = false;
    this.#isDropping = false;
    // More alerts than the capacity would be dropped again. The regular resends have to deliver the rest.
    this.push(this.#currentAlerts().slice(-this.#deps.settings.queueCapacity));
  }

  get #labels(): { readonly alertmanager: string } {
    return { alertmanager: this.target };
  }
}

/** Maximum number of links in a span, because links are expensive and nobody looks at that many. */
/**
 * If all alerts come from one evaluation, the batch continues its trace. Otherwise it starts a new trace with
 * links to their traces.
 */
function traceContextOf(alerts: readonly OutgoingAlert[]): {
  readonly parent?: string;
  readonly links?: readonly string[];
} {
  const evaluations = [...new Set(alerts.map(({ evaluation = '' }) => evaluation))].filter(
    (traceparent) => traceparent !== '',
  );
  const [only = ''] = evaluations;
  return evaluations.length > 1 ? { links: evaluations } : { parent: only };
}
