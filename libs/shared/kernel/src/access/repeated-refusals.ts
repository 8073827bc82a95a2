/** Counts refusals by their source, so that a scanner or a broken script cannot flood the audit trail. */
import type { Cancel, Timers } from '../seams.ts';

const WINDOW_MS = 60_000;
/** The first refusals of a source are reported one by one. */
const SINGLE_MAX = 5;
/** Further sources share one counter, so that memory and records stay limited. */
const SOURCES_MAX = 200;
const OTHERS = '';

export class RepeatedRefusals<T> {
  readonly #sources = new Map<string, { readonly count: number; readonly last: T }>();
  readonly #timers: Timers;
  readonly #report: (refusal: T, count?: number) => void;
  #cancel: Cancel | undefined;

  constructor(timers: Timers, report: (refusal: T, count?: number) => void) {
    this.#timers = timers;
    this.#report = report;
  }

  add(source: string, refusal: T): void {
    const key = this.#keyOf(source);
    const count = (this.#sources.get(key)?.count ?? 0) + 1;
    this.#sources.set(key, { count, last: refusal });
    if (count <= SINGLE_MAX) this.#report(refusal);
    if (this.#cancel === undefined) this.#startWindow();
  }

  isRepeating(source: string): boolean {
    return (this.#sources.get(this.#keyOf(source))?.count ?? 0) > SINGLE_MAX;
  }

  /** Reports what was only counted. A source is forgotten after a minute without repeated refusals. */
  flush(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    for (const [source, { count, last }] of this.#sources) {
      if (count > SINGLE_MAX) {
        this.#report(last, count - SINGLE_MAX);
        this.#sources.set(source, { count: SINGLE_MAX, last });
      } else this.#sources.delete(source);
    }
  }

  #startWindow(): void {
    this.#cancel = this.#timers.after(WINDOW_MS, () => {
      this.flush();
      if (this.#sources.size > 0) this.#startWindow();
    });
  }

  #keyOf(source: string): string {
    return this.#sources.has(source) || this.#sources.size < SOURCES_MAX ? source : OTHERS;
  }
}
