/**
 * @module alertmanager-core/muting/matcher-index
 *
 * Finds the few silences or inhibition rules among thousands that can match an alert. An item is filed under a
 * text that every matching alert must have in one of its labels:
 *
 * - `name="value"` and every choice of `name=~"a|b|c"`: the whole value,
 * - `name=~"web-.*"`: the start of the value,
 * - `name=~".*timeout.*"`: a few characters of the value.
 *
 * If there are several such texts, the one that is shared with the fewest other items is used. An item without
 * such a text is returned for every alert.
 *
 * The results are only candidates: the caller still has to match them.
 */
import type { MatcherSet, SilenceMatcher } from '@tocsin/contracts';
import {
  commonPrefix,
  foldAscii,
  valueHints,
  type LabelSet,
  type ValueHint,
  type ValueHints,
} from '@tocsin/model';

/** Index keys that one set of matchers may use. A longer list of choices is indexed by its common start. */
export const MAX_KEYS_PER_SET = 128;
/** Index keys of all sets together, 200 to 300 bytes each. Beyond this, lists of choices are no longer indexed. */
export const MAX_KEYS = 1_000_000;
/** Longest prefix that is used as a key, in UTF-16 units. Each length in use costs one lookup per label. */
const MAX_START = 32;
/** Length of a key from the middle of a value, in UTF-16 units. It is looked up at every position of a value. */
const INNER_SIZE = 4;
const MIN_INNER_SIZE = 3;

/** An item and where it is in the index. */
interface Filed<T> {
  readonly item: T;
  readonly buckets: Bucket<T>[];
  /** Number of the last lookup that returned the item, so that it is returned only once. */
  offeredFor: number;
}

export class MatcherIndex<T> {
  readonly #byLabel = new Map<string, LabelIndex<T>>();
  readonly #filed = new Map<T, Filed<T>>();
  /** Items without a text that could be looked up. */
  readonly #unindexed = new Set<Filed<T>>();
  #lookups = 0;
  #keyCount = 0;

  get size(): number {
    return this.#filed.size;
  }

  has(item: T): boolean {
    return this.#filed.has(item);
  }

  /** Number of items that are returned for every alert. */
  get unindexedSize(): number {
    return this.#unindexed.size;
  }

  /** The item matches when any of `sets` matches. Without a set it never matches. An item can be added only once. */
  add(item: T, sets: readonly MatcherSet[]): void {
    const filed: Filed<T> = { item, buckets: [], offeredFor: 0 };
    this.#filed.set(item, filed);
    for (const set of sets) this.#file(filed, set);
  }

  delete(item: T): void {
    const filed = this.#filed.get(item);
    if (filed === undefined) return;
    this.#filed.delete(item);
    this.#unindexed.delete(filed);
    this.#keyCount -= filed.buckets.length;
    for (const bucket of filed.buckets) {
      bucket.delete(filed);
      if (bucket.size > 0) continue;
      bucket.label.drop(bucket);
      if (bucket.label.isEmpty) this.#byLabel.delete(bucket.label.name);
    }
  }

  /** Returns every item that may match, each once. */
  candidates(labels: LabelSet): T[] {
    if (this.size === 0) return [];
    const lookup = ++this.#lookups;
    const found: T[] = [];
    const offer = (filed: Filed<T>): void => {
      if (filed.offeredFor === lookup) return;
      filed.offeredFor = lookup;
      found.push(filed.item);
    };
    for (const filed of this.#unindexed) offer(filed);
    const { names, values } = labels;
    for (let index = 0; index < names.length; index++)
      this.#byLabel.get(names[index] ?? '')?.visit(values[index] ?? '', offer);
    return found;
  }

  #file(filed: Filed<T>, set: MatcherSet): void {
    let best: Filing<T> | undefined;
    for (const matcher of set) {
      const texts = requiredTexts(matcher);
      if (texts === undefined) continue;
      const label = this.#byLabel.get(matcher.name) ?? new LabelIndex<T>(matcher.name);
      const filing = label.cheapest(texts);
      if (filing === undefined || !this.#hasCapacity(filing.keys.length)) continue;
      if (best === undefined || filing.cost < best.cost) best = filing;
    }
    if (best === undefined) {
      this.#unindexed.add(filed);
      return;
    }
    const { label, keys } = best;
    this.#byLabel.set(label.name, label);
    for (const key of keys) filed.buckets.push(label.put(key, filed));
    this.#keyCount += keys.length;
  }

  #hasCapacity(keys: number): boolean {
    return keys === 1 || this.#keyCount + keys <= MAX_KEYS;
  }
}

/**
 * Texts that every accepted value must contain. Undefined when none is known, or when a missing label is
 * accepted, too.
 */
function requiredTexts({ type, value }: SilenceMatcher): ValueHints | undefined {
  if (type === '=' && value !== '')
    return { choices: [{ exact: value, prefix: value, parts: [value] }], isFolded: false };
  const hints = type === '=~' ? valueHints(value) : undefined;
  if (hints === undefined || hints.choices.some(({ exact }) => exact === '')) return undefined;
  if (hints.choices.length <= MAX_KEYS_PER_SET) return hints;
  const prefix = commonPrefix(hints.choices.map((choice) => choice.prefix));
  return prefix === ''
    ? undefined
    : { choices: [{ exact: undefined, prefix, parts: [prefix] }], isFolded: hints.isFolded };
}

type Kind = 'whole' | 'start' | 'inner';
/** Cost added for accidental hits. They are rarest for whole values. */
const CHANCE: Readonly<Record<Kind, number>> = { whole: 0, start: 0.25, inner: 0.5 };

interface Key {
  readonly kind: Kind;
  readonly text: string;
  readonly isFolded: boolean;
}

/** Most buckets hold a single item, so a set is only created for the second one. */
class Bucket<T> implements Key {
  readonly kind: Kind;
  readonly text: string;
  readonly isFolded: boolean;
  readonly label: LabelIndex<T>;
  #only: Filed<T> | undefined;
  #all: Set<Filed<T>> | undefined;

  constructor({ kind, text, isFolded }: Key, label: LabelIndex<T>) {
    this.kind = kind;
    this.text = text;
    this.isFolded = isFolded;
    this.label = label;
  }

  get size(): number {
    return this.#all?.size ?? (this.#only === undefined ? 0 : 1);
  }

  add(filed: Filed<T>): void {
    if (this.#all !== undefined) this.#all.add(filed);
    else if (this.#only === undefined) this.#only = filed;
    else if (this.#only !== filed) {
      this.#all = new Set([this.#only, filed]);
      this.#only = undefined;
    }
  }

  delete(filed: Filed<T>): void {
    this.#all?.delete(filed);
    if (this.#only === filed) this.#only = undefined;
  }

  forEach(visit: (filed: Filed<T>) => void): void {
    if (this.#only !== undefined) visit(this.#only);
    this.#all?.forEach(visit);
  }
}
interface Filing<T> {
  readonly label: LabelIndex<T>;
  readonly keys: readonly Key[];
  /** Number of other items in the same bucket, plus the cost of accidental hits. */
  readonly cost: number;
}

/** The part of the index for one label name. */
class LabelIndex<T> {
  readonly name: string;
  readonly #plain = new TextIndex<T>();
  readonly #folded = new TextIndex<T>();

  constructor(name: string) {
    this.name = name;
  }

  get isEmpty(): boolean {
    return this.#plain.isEmpty && this.#folded.isEmpty;
  }

  visit(value: string, offer: (filed: Filed<T>) => void): void {
    this.#plain.visit(value, offer);
    if (!this.#folded.isEmpty) this.#folded.visit(foldAscii(value), offer);
  }

  /** Undefined when one of the choices has only texts that are too short. */
  cheapest({ choices, isFolded }: ValueHints): Filing<T> | undefined {
    const keys: Key[] = [];
    let cost = 0;
    for (const choice of choices) {
      let best: Key | undefined;
      let lowest = Infinity;
      for (const key of keysOf(choice, isFolded)) {
        const others = this.#of(isFolded).countAt(key) + CHANCE[key.kind];
        if (others >= lowest) continue;
        best = key;
        lowest = others;
      }
      if (best === undefined) return undefined;
      keys.push(best);
      cost = Math.max(cost, lowest);
    }
    return { label: this, keys, cost };
  }

  put(key: Key, filed: Filed<T>): Bucket<T> {
    return this.#of(key.isFolded).put(key, filed, this);
  }

  drop(bucket: Bucket<T>): void {
    this.#of(bucket.isFolded).drop(bucket);
  }

  #of(isFolded: boolean): TextIndex<T> {
    return isFolded ? this.#folded : this.#plain;
  }
}

function* keysOf({ exact, prefix, parts }: ValueHint, isFolded: boolean): Generator<Key> {
  if (exact !== undefined) {
    yield { kind: 'whole', text: exact, isFolded };
    return;
  }
  if (prefix !== '') yield { kind: 'start', text: prefix.slice(0, MAX_START), isFolded };
  for (const part of parts) {
    if (part.length < MIN_INNER_SIZE) continue;
    const size = Math.min(INNER_SIZE, part.length);
    const last = Math.min(part.length - size, MAX_START);
    for (let at = 0; at <= last; at++) yield { kind: 'inner', text: part.slice(at, at + size), isFolded };
  }
}

/** Buckets by the part of a value that they require. */
class TextIndex<T> {
  readonly #buckets: Readonly<Record<Kind, Map<string, Bucket<T>>>> = {
    whole: new Map(),
    start: new Map(),
    inner: new Map(),
  };
  readonly #starts = new Sizes();
  readonly #inners = new Sizes();

  get isEmpty(): boolean {
    const { whole, start, inner } = this.#buckets;
    return whole.size + start.size + inner.size === 0;
  }

  countAt({ kind, text }: Key): number {
    return this.#buckets[kind].get(text)?.size ?? 0;
  }

  put(key: Key, filed: Filed<T>, label: LabelIndex<T>): Bucket<T> {
    const { kind, text } = key;
    let bucket = this.#buckets[kind].get(text);
    if (bucket === undefined) {
      bucket = new Bucket<T>(key, label);
      this.#buckets[kind].set(text, bucket);
      if (kind !== 'whole') this.#sizesOf(kind).add(text.length);
    }
    bucket.add(filed);
    return bucket;
  }

  drop({ kind, text }: Bucket<T>): void {
    if (this.#buckets[kind].delete(text) && kind !== 'whole') this.#sizesOf(kind).remove(text.length);
  }

  visit(value: string, offer: (filed: Filed<T>) => void): void {
    const { whole, start, inner } = this.#buckets;
    const same = whole.get(value);
    same?.forEach(offer);
    for (const size of this.#starts.sizes) {
      const bucket = size <= value.length ? start.get(value.slice(0, size)) : undefined;
      bucket?.forEach(offer);
    }
    for (const size of this.#inners.sizes) {
      for (let at = 0; at + size <= value.length; at++) {
        const bucket = inner.get(value.slice(at, at + size));
        bucket?.forEach(offer);
      }
    }
  }

  #sizesOf(kind: 'start' | 'inner'): Sizes {
    return kind === 'start' ? this.#starts : this.#inners;
  }
}

/** The key lengths in use, at most `MAX_START` of them. */
class Sizes {
  readonly #counts = new Map<number, number>();
  sizes: readonly number[] = [];

  add(size: number): void {
    this.#change(size, 1);
  }

  remove(size: number): void {
    this.#change(size, -1);
  }

  #change(size: number, by: number): void {
    const count = (this.#counts.get(size) ?? 0) + by;
    if (count > 0) this.#counts.set(size, count);
    else this.#counts.delete(size);
    if (this.sizes.length !== this.#counts.size) this.sizes = [...this.#counts.keys()];
  }
}
