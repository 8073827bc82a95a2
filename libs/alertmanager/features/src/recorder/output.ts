import type { Logger, Meter } from '@tocsin/kernel';
import { recordedTypes, type RecordedType } from './recorder.ts';
import { recorderMetrics as metrics } from './recorder-metrics.ts';

/** A serialised event. */
export interface RecordedEvent {
  readonly type: RecordedType;
  /** One line of JSON, without a newline. */
  readonly json: string;
  /** Length of `json` in UTF-8. */
  readonly bytes: number;
}

/** A destination for events. Its methods return at once, except `close`. */
export interface EventOutput {
  readonly name: string;
  /** Returns false if the output cannot keep up and the event is dropped. */
  offer(event: RecordedEvent): boolean;
  /** Number of accepted events that are not delivered yet. */
  readonly waiting: number;
  /** Called after a reload if the configuration still contains this output. */
  renew(): void;
  /** Delivers waiting events within the time limit, then closes the output. Never rejects. */
  close(budgetMs: number): Promise<void>;
}

const METRIC_TYPES: ReadonlyMap<RecordedType, string> = new Map(
  recordedTypes.map((type) => [type, type.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)]),
);
/** For example, `alertCreated` becomes `alert_created`. */
export const metricType = (type: RecordedType): string => METRIC_TYPES.get(type) ?? type;

export function countDelivered(meter: Meter, output: string, events: readonly RecordedEvent[]): void {
  for (const [event_type, { count, bytes }] of byType(events)) {
    meter.add(metrics.recorded, count, { event_type, output, result: 'success' });
    meter.add(metrics.bytesWritten, bytes, { event_type, output });
  }
}

export function countFailed(meter: Meter, output: string, events: readonly RecordedEvent[]): void {
  for (const [event_type, { count }] of byType(events))
    meter.add(metrics.recorded, count, { event_type, output, result: 'failure' });
}

/** Counts one more byte for the newline of each event. */
function byType(
  events: readonly RecordedEvent[],
): ReadonlyMap<string, { readonly count: number; readonly bytes: number }> {
  const counts = new Map<string, { count: number; bytes: number }>();
  for (const { type, bytes } of events) {
    const event_type = metricType(type);
    const found = counts.get(event_type) ?? { count: 0, bytes: 0 };
    counts.set(event_type, found);
    found.count++;
    found.bytes += bytes + 1;
  }
  return counts;
}

/** Logs once when an output fails, and once when it works again. */
export class FailureLog {
  readonly #logger: Logger;
  readonly #output: string;
  #isFailing = false;

  constructor(logger: Logger, output: string) {
    this.#logger = logger;
    this.#output = output;
  }

  failed(err: string): void {
    if (this.#isFailing) return;
    this.#isFailing = true;
    this.#logger.error('Event recorder output failed; its events are lost until it works again', {
      output: this.#output,
      err,
    });
  }

  worked(): void {
    if (!this.#isFailing) return;
    this.#isFailing = false;
    this.#logger.info('Event recorder output works again', { output: this.#output });
  }
}
