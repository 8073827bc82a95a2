/**
 * @module alertmanager-features/recorder/webhook-output
 *
 * Sends events over HTTP or to NATS. A fixed number of workers send one request at a time. A request contains one event
 * or, with `batch`, as many as fit, one on each line. Failed requests that may succeed later are repeated
 * after a pause that doubles each time. If a receiver hangs, only its own workers and queue are affected.
 *
 * Several workers can deliver events in a different order. `@timestamp` shows the original one.
 */
import { backOffMs, inBackground, messageOf, type Cancel, type Seams } from '@tocsin/kernel';
import { FailureLog, countDelivered, countFailed, type EventOutput, type RecordedEvent } from './output.ts';
import type { RecordedType } from './recorder.ts';
import { recorderMetrics as metrics } from './recorder-metrics.ts';
import type { RequestSettings } from './recorder-settings.ts';
import { withinBudget } from './within-budget.ts';

/** The result of a request. */
export interface PostOutcome {
  readonly status: 'delivered' | 'retry' | 'failed';
  /** '' if delivered. Contains no secrets. */
  readonly error: string;
}
/** Never rejects. */
export type PostEvents = (request: {
  /** The type of the event, or of the first one in a batch. */
  readonly type: RecordedType;
  readonly body: string;
  readonly contentType: string;
  readonly timeoutMs: number;
}) => Promise<PostOutcome>;

/** Limit for events that wait for a worker. Further ones are dropped and counted. */
export const webhookEventsWaitingMax = 1024;
const RETRY_BACKOFF_MAX_MS = 30_000;

export class WebhookOutput implements EventOutput {
  readonly name: string;
  readonly #settings: RequestSettings;
  readonly #post: PostEvents;
  readonly #deps: Seams;
  readonly #closeConnection: () => Promise<void>;
  readonly #failures: FailureLog;
  readonly #queue: RecordedEvent[] = [];
  #queueBytes = 0;
  #inFlight = 0;
  #busy = 0;
  #cancelFlush: Cancel | undefined;
  #isDue = false;
  #isClosing = false;
  #endPauses: (() => void)[] = [];
  #onIdle = (): void => undefined;

  constructor(
    settings: RequestSettings,
    post: PostEvents,
    deps: Seams,
    closeConnection: () => Promise<void> = () => Promise.resolve(),
  ) {
    this.#closeConnection = closeConnection;
    this.name = settings.name;
    this.#settings = settings;
    this.#post = post;
    this.#deps = deps;
    this.#failures = new FailureLog(deps.logger, settings.name);
  }

  get waiting(): number {
    return this.#queue.length + this.#inFlight;
  }

  offer(event: RecordedEvent): boolean {
    if (this.#isClosing || this.#queue.length >= webhookEventsWaitingMax) return false;
    this.#queue.push(event);
    this.#queueBytes += event.bytes + 1;
    this.#work();
    return true;
  }

  renew(): void {
    // The files in `http_config` are read for each request anyway.
  }

  /** Starts requests while there are free workers. */
  #work(): void {
    while (this.#busy < this.#settings.workers && this.#isRequestDue()) {
      const events = this.#take();
      this.#busy++;
      this.#inFlight += events.length;
      const done = (): void => {
        this.#busy--;
        this.#inFlight -= events.length;
        this.#work();
        if (this.waiting === 0) this.#onIdle();
      };
      inBackground(this.#deps.timers, () => this.#deliver(events).finally(done));
    }
  }

  #isRequestDue(): boolean {
    const { batch } = this.#settings;
    if (this.#queue.length === 0) return false;
    if (batch === undefined || this.#isClosing || this.#isDue) return true;
    if (this.#queue.length >= batch.maxEvents) return true;
    if (batch.maxBytes > 0 && this.#queueBytes >= batch.maxBytes) return true;
    this.#cancelFlush ??= this.#deps.timers.after(batch.flushIntervalMs, () => {
      this.#cancelFlush = undefined;
      this.#isDue = true;
      this.#work();
    });
    return false;
  }

  /** Takes the events for the next request: one, or as many as fit into a batch. */
  #take(): readonly RecordedEvent[] {
    const { batch } = this.#settings;
    let count = 1;
    if (batch !== undefined) {
      let bytes = 0;
      for (count = 0; count < Math.min(batch.maxEvents, this.#queue.length); count++) {
        bytes += (this.#queue[count]?.bytes ?? 0) + 1;
        if (count > 0 && batch.maxBytes > 0 && bytes > batch.maxBytes) break;
      }
    }
    const events = this.#queue.splice(0, count);
    for (const { bytes } of events) this.#queueBytes -= bytes + 1;
    if (this.#queue.length === 0) this.#isDue = false;
    return events;
  }

  async #deliver(events: readonly RecordedEvent[]): Promise<void> {
    const { batch, maxRetries, retryBackoffMs, timeoutMs } = this.#settings;
    const body = events.map(({ json }) => `${json}\n`).join('');
    const [first] = events;
    if (first === undefined) return;
    const contentType = batch === undefined ? 'application/json' : 'application/x-ndjson';
    for (let attempt = 0; ; attempt++) {
      const outcome = await this.#try({ type: first.type, body, contentType, timeoutMs });
      if (outcome.status === 'delivered') {
        countDelivered(this.#deps.meter, this.name, events);
        this.#failures.worked();
        return;
      }
      if (outcome.status === 'failed' || attempt >= maxRetries || this.#isClosing) {
        countFailed(this.#deps.meter, this.name, events);
        this.#failures.failed(`${outcome.error} (after ${attempt + 1} attempts)`);
        return;
      }
      await this.#pause(backOffMs(attempt, retryBackoffMs, RETRY_BACKOFF_MAX_MS));
    }
  }

  async #try(request: Parameters<PostEvents>[0]): Promise<PostOutcome> {
    try {
      return await this.#post(request);
    } catch (error) {
      return { status: 'failed', error: messageOf(error) };
    }
  }

  /** Ends early when the output is closed, so that there is one last attempt. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#endPauses = this.#endPauses.filter((each) => each !== end);
        resolve();
      };
      const cancel = this.#deps.timers.after(ms, end);
      this.#endPauses.push(end);
    });
  }

  async close(budgetMs: number): Promise<void> {
    this.#isClosing = true;
    this.#cancelFlush?.();
    for (const end of this.#endPauses) end();
    this.#work();
    if (this.waiting > 0)
      await withinBudget(
        this.#deps.timers,
        budgetMs,
        new Promise<void>((resolve) => (this.#onIdle = resolve)),
      );
    void this.#closeConnection();
    if (this.waiting > 0) this.#deps.meter.add(metrics.outputDrops, this.waiting, { output: this.name });
    this.#queue.length = 0;
  }
}
