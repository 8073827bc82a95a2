/**
 * @module alertmanager-core/alerts/alert-index
 *
 * Indexes the alerts in memory for listings: sorted by fingerprint, and by label. Everything is built when it
 * is first needed, so receiving a new alert costs only one array entry, and receiving it again costs nothing.
 *
 * - Returned arrays never change, so a long listing can be written in slices while new alerts arrive.
 * - Only the labels that were used recently are indexed.
 */
import type { Alert, Matcher } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

export interface Indexed {
  /** The labels never change. Other fields may. */
  readonly alert: Alert;
}

/** Maximum number of indexed label names. The one that was not used for the longest time is dropped. */
const NAMES_MAX = 16;
/** Matchers other than `=` are tried on each value of a label. With more values, they are not worth it. */
const VALUES_TRIED_MAX = 10_000;

/** A single item needs no array, since most values of `instance` belong to a single alert. */
type Posting<T> = T | T[];

export class AlertIndex<T extends Indexed> {
  #ordered: readonly T[] = [];
  /** Items that are not in `#ordered` yet. */
  #added: T[] = [];
  /** Indexes by label name; the most recently used one is last. */
  readonly #names = new Map<string, Map<string, Posting<T>>>();

  add(item: T): void {
    this.#added.push(item);
    for (const [name, values] of this.#names) post(values, name, item);
  }

  /** Removes the items. The indexes by label are rebuilt when they are next needed. */
  remove(items: readonly T[]): void {
    if (items.length === 0) return;
    const removed = new Set(items);
    const isKept = (item: T): boolean => !removed.has(item);
    this.#ordered = this.#ordered.filter(isKept);
    this.#added = this.#added.filter(isKept);
    this.#names.clear();
  }

  /** Returns all items sorted by fingerprint. */
  all(): readonly T[] {
    if (this.#added.length > 0) {
      this.#ordered = merged(this.#ordered, sortedByFingerprint(this.#added));
      this.#added = [];
    }
    return this.#ordered;
  }

  /**
   * Returns the items that may match, sorted by fingerprint: all that match every matcher, and few others.
   */
  candidates(matchers: readonly Matcher[]): readonly T[] {
    const all = this.all();
    let best: readonly Posting<T>[] | undefined;
    let fewest = all.length / 4;
    for (const matcher of matchers) {
      // Matchers that accept an empty value also match alerts without the label, which are not in the index.
      if (matcher.matches('')) continue;
      const postings = this.#postings(matcher);
      if (postings === undefined) continue;
      const count = countOf(postings);
      if (count > fewest) continue;
      best = postings;
      fewest = count;
      if (count === 0) break;
    }
    if (best === undefined) return all;
    return sortedByFingerprint(best.flat() as T[]);
  }

  /** Returns undefined if there are too many values to try. */
  #postings(matcher: Matcher): readonly Posting<T>[] | undefined {
    const values = this.#valuesOf(matcher.name);
    if (matcher.type === '=') {
      const posting = values.get(matcher.value);
      return posting === undefined ? [] : [posting];
    }
    if (values.size > VALUES_TRIED_MAX) return undefined;
    const found: Posting<T>[] = [];
    for (const [value, posting] of values) if (matcher.matches(value)) found.push(posting);
    return found;
  }

  #valuesOf(name: string): Map<string, Posting<T>> {
    let values = this.#names.get(name);
    if (values === undefined) {
      values = new Map();
      for (const item of this.#ordered) post(values, name, item);
    } else this.#names.delete(name);
    this.#names.set(name, values);
    const [oldest] = this.#names.keys();
    if (this.#names.size > NAMES_MAX && oldest !== undefined) this.#names.delete(oldest);
    return values;
  }
}

function post<T extends Indexed>(values: Map<string, Posting<T>>, name: string, item: T): void {
  const value = item.alert.labels.get(name);
  if (value === undefined) return;
  const known = values.get(value);
  if (known === undefined) values.set(value, item);
  else if (Array.isArray(known)) known.push(item);
  else values.set(value, [known, item]);
}

const countOf = <T>(postings: readonly Posting<T>[]): number =>
  postings.reduce((sum: number, posting) => sum + (Array.isArray(posting) ? posting.length : 1), 0);

const fingerprintOf = ({ alert }: Indexed): string => alert.labels.fingerprint;
const byFingerprint = (left: Indexed, right: Indexed): number =>
  compareUtf8(fingerprintOf(left), fingerprintOf(right));

/** One bucket for each possible start of a fingerprint. */
const BUCKETS = 4_096;
const BUCKET_DIGITS = 3;
/** With fewer items, buckets would not save time. */
const BUCKETS_FROM = 4_096;

/** Sorting 100,000 items directly takes a tenth of a second. Distributing them to buckets first is faster. */
function sortedByFingerprint<T extends Indexed>(items: readonly T[]): readonly T[] {
  if (items.length < BUCKETS_FROM) return items.toSorted(byFingerprint);
  const buckets: T[][] = Array.from({ length: BUCKETS }, () => []);
  for (const item of items) buckets[parseInt(fingerprintOf(item).slice(0, BUCKET_DIGITS), 16)]?.push(item);
  const sorted: T[] = [];
  for (const bucket of buckets) for (const item of bucket.sort(byFingerprint)) sorted.push(item);
  return sorted;
}

function merged<T extends Indexed>(left: readonly T[], right: readonly T[]): readonly T[] {
  if (left.length === 0) return right;
  const all: T[] = [];
  let at = 0;
  for (const item of right) {
    for (let next = left[at]; next !== undefined && byFingerprint(next, item) < 0; next = left[++at])
      all.push(next);
    all.push(item);
  }
  for (; at < left.length; at++) all.push(left[at] as T);
  return all;
}
