/** Collects the records of one topic and tenant, hands them to the store in batches, and finds them again. */
import {
  inBackground,
  nextSlice,
  runInOrder,
  SLICE_COST,
  type AppendOnlyStore,
  type BackgroundWriter,
  type Cancel,
  type LedgerLines,
  type LedgerTopic,
  type Seams,
  type WallMs,
} from '@tocsin/kernel';
import { jsonOrUndefined } from '@tocsin/wire';
import type { Tenant } from '@tocsin/model';

/** A crash loses the records of this period. */
const COLLECT_MS = 2_000;
const COLLECTED_MAX = 2_000;
/** A batch ends with the line that makes it longer than this. */
const BATCH_CHARS = 256 * 1024;
/** A search waits this long for the last records to be stored. */
const SETTLE_MS = 300;
/** A search lets other work run after this many lines. */
const LINES_IN_TURN = 2_000;

export interface TopicLines extends LedgerLines {
  readonly topic: LedgerTopic;
}

export interface TopicDeps extends Pick<Seams, 'clock' | 'timers'> {
  readonly tenant: Tenant;
  readonly replica: string;
  readonly store: AppendOnlyStore<LedgerTopic>;
  readonly writer: BackgroundWriter<TopicLines>;
}

export class Topic<T extends object> {
  readonly #deps: TopicDeps;
  readonly #topic: LedgerTopic;
  readonly #beforeWrite: (() => void) | undefined;
  #collected: (T | string)[] = [];
  #cancelWrite: Cancel | undefined;

  /** Records may be changed until `beforeWrite` is called, which may also add further ones. */
  constructor(deps: TopicDeps, topic: LedgerTopic, beforeWrite?: () => void) {
    this.#deps = deps;
    this.#topic = topic;
    this.#beforeWrite = beforeWrite;
  }

  /** Takes a record or its JSON. Nothing is written before the caller returns. */
  add(record: T | string): void {
    if (this.#collected.push(record) !== COLLECTED_MAX) return this.writeSoon();
    this.#cancelWrite?.();
    this.#cancelWrite = this.#deps.timers.after(0, () => this.#writeInOrder());
  }

  writeSoon(): void {
    this.#cancelWrite ??= this.#deps.timers.after(COLLECT_MS, () => this.#writeInOrder());
  }

  #writeInOrder(): void {
    const { timers } = this.#deps;
    runInOrder(timers, 'history', SLICE_COST, () => inBackground(timers, () => this.write()));
  }

  write(): void {
    this.#beforeWrite?.();
    this.#cancelWrite?.();
    this.#cancelWrite = undefined;
    const { clock, tenant, writer } = this.#deps;
    let lines: string[] = [];
    let chars = 0;
    for (const [index, record] of this.#collected.entries()) {
      const line = typeof record === 'string' ? record : JSON.stringify(record);
      lines.push(line);
      chars += line.length;
      if (chars < BATCH_CHARS && index < this.#collected.length - 1) continue;
      writer.add({ tenant, topic: this.#topic, at: clock.wall(), lines });
      lines = [];
      chars = 0;
    }
    this.#collected = [];
  }

  /**
   * Visits the records whose JSON contains one of the texts, newest first, for as long as `visit` returns true. Those
   * that were stored before `from` may be left out. Rejects with AppError `unavailable`.
   */
  async search(from: WallMs, texts: readonly string[], visit: (record: T) => boolean): Promise<void> {
    const { store, tenant, timers, writer } = this.#deps;
    this.write();
    await writer.settled(SETTLE_MS);
    let count = 0;
    for await (const { lines } of store.search(this.#topic, { tenant, from, texts })) {
      for (const line of lines.toReversed()) {
        if (!texts.some((text) => line.includes(text))) continue;
        const record = jsonOrUndefined(line) as T | undefined;
        if (record !== undefined && !visit(record)) return;
        if (++count % LINES_IN_TURN === 0) await nextSlice(timers, 'history');
      }
    }
  }
}
