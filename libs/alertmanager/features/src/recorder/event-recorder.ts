/**
 * @module alertmanager-features/recorder/event-recorder
 *
 * Alertmanager's event recorder. It writes each event as a JSON object to all configured outputs.
 *
 * - Nothing ever waits for it. If an event cannot be queued, it is dropped and counted.
 * - Events are serialised once, and later than the decision that they record.
 * - A reload keeps outputs with the same settings. Removed outputs still deliver the events that they have.
 *   An event goes to the outputs that existed when it happened.
 */
import type { ClusterPort } from '@tocsin/cluster-core';
import { messageOf, type Cancel, type Seams, type WallMs } from '@tocsin/kernel';
import { formatNanos, instantOf } from '@tocsin/model';
import type { JsonValue } from '@tocsin/settings';
import { utf8Length } from '@tocsin/wire';
import { LineOutput, type LineSink } from './line-output.ts';
import { metricType, type EventOutput, type RecordedEvent } from './output.ts';
import type { EventData, RecordedType, Recorder } from './recorder.ts';
import { recorderMetrics as metrics } from './recorder-metrics.ts';
import { outputSettings, type NatsSettings, type OutputSettings } from './recorder-settings.ts';
import { WebhookOutput, type PostEvents } from './webhook-output.ts';

/** Access to files, stdout and HTTP, which the app provides. */
export interface RecorderPorts {
  /** Host name, which is the `instance` of every event. */
  readonly instance: string;
  /** Appends to the file, and creates it if it does not exist. */
  readonly openFile: (path: string) => LineSink;
  readonly openStdout: () => LineSink;
  /** `httpConfigJson` is '' if there is no `http_config`. Throws AppError `invalid` if it is invalid. */
  readonly openWebhook: (url: string, httpConfigJson: string) => PostEvents;
  /** Publishes to a stream of NATS. `close` closes the connection. */
  readonly openNats: (settings: NatsSettings) => {
    readonly post: PostEvents;
    readonly close: () => Promise<void>;
  };
  /** Returns the hash as 64 lower-case hexadecimal digits. */
  readonly sha256Hex: (text: string) => string;
}

/**
 * Limit for events that wait to be serialised. Further ones are dropped and counted. Alertmanager needs only
 * 8192, because another thread reads them immediately. Here, a batch of alerts or a reload can create all of
 * its events in one turn.
 */
const eventsQueuedMax = 131_072;
/** Limit for one turn, so that many events do not block the event loop. */
const EVENTS_PER_TURN = 128;
/** Time limit for closing an output. */
const CLOSE_BUDGET_MS = 5_000;

interface Queued {
  readonly type: RecordedType;
  readonly at: WallMs;
  readonly position: number;
  readonly data: () => EventData;
}

interface Active {
  /** The settings as text. Outputs with the same text are the same. */
  readonly key: string;
  readonly output: EventOutput;
}

interface Deps extends Seams {
  readonly ports: RecorderPorts;
  /** The default is `eventsQueuedMax`. */
  readonly queuedMax?: number;
  readonly cluster: Pick<ClusterPort, 'view'>;
}

export class EventRecorder implements Recorder {
  readonly #deps: Deps;
  #active: readonly Active[] = [];
  readonly #closing = new Set<Promise<void>>();
  #queue: Queued[] = [];
  /** Index of the first event in the queue that was not delivered yet. */
  #next = 0;
  #cancelDrain: Cancel | undefined;
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    deps.meter.onCollect(() => deps.meter.set(metrics.queueLength, this.waiting, {}));
  }

  get isOn(): boolean {
    return this.#active.length > 0;
  }

  /** Number of events that the slowest output has not delivered yet. */
  get waiting(): number {
    return this.#queue.length - this.#next + Math.max(0, ...this.#active.map(({ output }) => output.waiting));
  }

  /** Throws AppError `invalid` if `apply` could not use the section. Changes nothing. */
  check(section: JsonValue | undefined): void {
    for (const settings of outputSettings(section)) {
      if (settings.kind === 'webhook') this.#deps.ports.openWebhook(settings.url, settings.httpConfigJson);
    }
  }

  /** Switches to the outputs of a section that was checked before. */
  apply(section: JsonValue | undefined): void {
    this.#drainAll();
    const before = new Map(this.#active.map((each) => [each.key, each]));
    const next = outputSettings(section).map((settings): Active => {
      const key = JSON.stringify(settings);
      const kept = before.get(key);
      before.delete(key);
      if (kept === undefined) return { key, output: this.#open(settings) };
      kept.output.renew();
      return kept;
    });
    this.#active = next;
    for (const { output } of before.values()) this.#close(output);
  }

  record(type: RecordedType, data: () => EventData): void {
    if (!this.isOn || this.#isStopped) return;
    if (this.#queue.length >= (this.#deps.queuedMax ?? eventsQueuedMax)) {
      this.#deps.meter.add(metrics.dropped, 1, { event_type: metricType(type) });
      return;
    }
    this.#queue.push({
      type,
      data,
      at: this.#deps.clock.wall(),
      position: this.#deps.cluster.view().position,
    });
    this.#cancelDrain ??= this.#deps.timers.after(0, () => this.#drainSome());
  }

  /** Delivers waiting events within a time limit. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#drainAll();
    for (const { output } of this.#active) this.#close(output);
    this.#active = [];
    await Promise.all(this.#closing);
  }

  #open(settings: OutputSettings): EventOutput {
    const { ports } = this.#deps;
    switch (settings.kind) {
      case 'file':
        return new LineOutput(settings.name, ports.openFile(settings.path), this.#deps);
      case 'stdout':
        return new LineOutput(settings.name, ports.openStdout(), this.#deps);
      case 'webhook':
        return new WebhookOutput(
          settings,
          ports.openWebhook(settings.url, settings.httpConfigJson),
          this.#deps,
        );
      case 'nats': {
        const { close, post } = ports.openNats(settings);
        return new WebhookOutput(settings, post, this.#deps, close);
      }
    }
  }

  #close(output: EventOutput): void {
    const closing = output.close(CLOSE_BUDGET_MS).finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }

  #drainSome(): void {
    this.#cancelDrain = undefined;
    const end = Math.min(this.#queue.length, this.#next + EVENTS_PER_TURN);
    for (; this.#next < end; this.#next++) {
      const event = this.#queue[this.#next];
      if (event !== undefined) this.#deliver(event);
    }
    // The list is shortened only once, because doing so in each turn would cost more than the events.
    if (this.#next === this.#queue.length) this.#forgetDelivered();
    else this.#cancelDrain = this.#deps.timers.after(0, () => this.#drainSome());
  }

  #drainAll(): void {
    this.#cancelDrain?.();
    this.#cancelDrain = undefined;
    const events = this.#queue.slice(this.#next);
    this.#forgetDelivered();
    for (const event of events) this.#deliver(event);
  }

  #forgetDelivered(): void {
    this.#queue = [];
    this.#next = 0;
  }

  #deliver(queued: Queued): void {
    const event = this.#serialised(queued);
    if (event === undefined) return;
    const { meter } = this.#deps;
    let isLost = false;
    for (const { output } of this.#active) {
      if (output.offer(event)) continue;
      isLost = true;
      meter.add(metrics.outputDrops, 1, { output: output.name });
    }
    if (isLost) meter.add(metrics.dropped, 1, { event_type: metricType(event.type) });
  }

  #serialised({ type, at, position, data }: Queued): RecordedEvent | undefined {
    try {
      const json = JSON.stringify({
        '@timestamp': formatNanos(instantOf(at)),
        instance: this.#deps.ports.instance,
        ...(position === 0 ? {} : { clusterPosition: position }),
        data: { [type]: data() },
      });
      return { type, json, bytes: utf8Length(json) };
    } catch (error) {
      this.#deps.meter.add(metrics.serializeErrors, 1, { event_type: metricType(type) });
      this.#deps.logger.error('Cannot record an event; please report this as a bug', {
        type,
        err: messageOf(error),
      });
      return undefined;
    }
  }
}
