/**
 * @module alertmanager-features/recorder/line-output
 *
 * Writes events as lines to a file or to stdout, with one write at a time. Events that arrive meanwhile are
 * written together afterwards. So a slow disk gets fewer and larger writes, and a disk that hangs costs
 * limited memory.
 */
import { messageOf, type Seams } from '@tocsin/kernel';
import { FailureLog, countDelivered, countFailed, type EventOutput, type RecordedEvent } from './output.ts';
import { recorderMetrics as metrics } from './recorder-metrics.ts';
import { withinBudget } from './within-budget.ts';

/** Accepts complete lines. */
export interface LineSink {
  /** Rejects if not everything could be written. In that case nothing is. */
  write(lines: string): Promise<void>;
  /** Reopens the file before the next write. */
  renew(): void;
  close(): Promise<void>;
}

/** Limit for events that wait for the disk. Further ones are dropped and counted. */
const lineBytesWaitingMax: number = 32 * 1024 * 1024;

export class LineOutput implements EventOutput {
  readonly name: string;
  readonly #sink: LineSink;
  readonly #deps: Seams;
  readonly #failures: FailureLog;
  #pending: RecordedEvent[] = [];
  #pendingBytes = 0;
  #inWrite = 0;
  #writing: Promise<void> | undefined;

  constructor(name: string, sink: LineSink, deps: Seams) {
    this.name = name;
    this.#sink = sink;
    this.#deps = deps;
    this.#failures = new FailureLog(deps.logger, name);
  }

  get waiting(): number {
    return this.#pending.length + this.#inWrite;
  }

  offer(event: RecordedEvent): boolean {
    if (this.#pendingBytes + event.bytes > lineBytesWaitingMax) return false;
    this.#pending.push(event);
    this.#pendingBytes += event.bytes + 1;
    this.#writing ??= this.#writeAll();
    return true;
  }

  renew(): void {
    this.#sink.renew();
  }

  async #writeAll(): Promise<void> {
    // Waits for one turn, so that events of the same turn share a write.
    await Promise.resolve();
    while (this.#pending.length > 0) {
      const events = this.#pending;
      this.#pending = [];
      this.#pendingBytes = 0;
      this.#inWrite = events.length;
      await this.#write(events);
      this.#inWrite = 0;
    }
    this.#writing = undefined;
  }

  async #write(events: readonly RecordedEvent[]): Promise<void> {
    try {
      await this.#sink.write(`${events.map(({ json }) => json).join('\n')}\n`);
      countDelivered(this.#deps.meter, this.name, events);
      this.#failures.worked();
    } catch (error) {
      countFailed(this.#deps.meter, this.name, events);
      this.#failures.failed(messageOf(error));
    }
  }

  async close(budgetMs: number): Promise<void> {
    await withinBudget(this.#deps.timers, budgetMs, this.#writing ?? Promise.resolve());
    if (this.waiting > 0) this.#deps.meter.add(metrics.outputDrops, this.waiting, { output: this.name });
    this.#pending = [];
    await withinBudget(
      this.#deps.timers,
      budgetMs,
      this.#sink.close().catch((error: unknown) => this.#failures.failed(messageOf(error))),
    );
  }
}
