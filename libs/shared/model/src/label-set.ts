import { compareUtf8, fnv1a64Hex, writeUtf8, xxh64Hex } from '@tocsin/wire';
import { goQuote } from './go-quote.ts';
import { sharedNames, sharedText } from './shared-text.ts';

export type LabelPair = readonly [name: string, value: string];

/** FNV-1a hash of the labels as 16 lower-case hexadecimal digits. Users see it, and the API returns it. */
export type Fingerprint = string;
/** XXH64 hash of the labels as 16 lower-case hexadecimal digits. It is used in the notification log. */
export type AlertHash = string;

/**
 * Labels or annotations. Immutable, with unique names sorted by UTF-8 bytes.
 *
 * Hashes and JSON are computed only once, since most alerts are sent again every minute. To save memory with
 * hundreds of thousands of sets, names and values are in two flat arrays, and sets with the same names share one
 * of them.
 */
export class LabelSet {
  static readonly empty: LabelSet = new LabelSet([], []);
  readonly #names: readonly string[];
  /** Undefined if the values are read from the JSON when they are needed. */
  #values: readonly string[] | undefined;
  #fingerprint: Fingerprint | undefined;
  #hash: AlertHash | undefined;
  #json: string | undefined;

  private constructor(names: readonly string[], values: readonly string[]) {
    this.#names = names;
    this.#values = values;
  }

  /** Sorts the labels. If a name occurs twice, the last value wins. */
  static of(pairs: Iterable<LabelPair>): LabelSet {
    const sorted: readonly LabelPair[] = Array.isArray(pairs) ? pairs : [...pairs];
    if (sorted.length === 0) return LabelSet.empty;
    for (let index = 1; index < sorted.length; index++) {
      if (compareUtf8(sorted[index - 1]?.[0] ?? '', sorted[index]?.[0] ?? '') < 0) continue;
      const byName = new Map(sorted.map((pair) => [pair[0], pair]));
      return LabelSet.#ofSorted([...byName.values()].sort((a, b) => compareUtf8(a[0], b[0])));
    }
    return LabelSet.#ofSorted(sorted);
  }

  static #ofSorted(sorted: readonly LabelPair[]): LabelSet {
    return new LabelSet(sharedNames(sorted.map(nameOf)), sorted.map(valueOf));
  }

  static fromObject(labels: Readonly<Record<string, string>>): LabelSet {
    return LabelSet.of(Object.entries(labels));
  }

  /**
   * Takes a result of `JSON.parse` without making pairs. Returns undefined unless it is an object of strings with sorted
   * names, which is what Prometheus sends.
   */
  static fromSortedJson(parsed: unknown): LabelSet | undefined {
    if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return undefined;
    const names = Object.keys(parsed);
    const values: unknown[] = Object.values(parsed);
    for (let index = 0; index < names.length; index++) {
      if (typeof values[index] !== 'string') return undefined;
      if (index > 0 && compareUtf8(names[index - 1] ?? '', names[index] ?? '') >= 0) return undefined;
    }
    if (names.length === 0) return LabelSet.empty;
    const set = new LabelSet(sharedNames(names), values as string[]);
    set.#json = JSON.stringify(parsed);
    return set;
  }

  toObject(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.pairs);
  }

  get size(): number {
    return this.#names.length;
  }

  /** Sorted by name. Each call creates a new array. */
  get pairs(): readonly LabelPair[] {
    const { values } = this;
    return this.#names.map((name, index) => [name, values[index] ?? ''] as const);
  }

  /** Sorted. */
  get names(): readonly string[] {
    return this.#names;
  }

  /** In the order of the names. */
  get values(): readonly string[] {
    return this.#values ?? this.#readValues();
  }

  /** Undefined if the label is missing, which matchers treat as an empty string. */
  get(name: string): string | undefined {
    const names = this.#names;
    for (let index = 0; index < names.length; index++) if (names[index] === name) return this.values[index];
    return undefined;
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  filter(keep: (name: string, value: string) => boolean): LabelSet {
    const { names, values } = this;
    const keptNames: string[] = [];
    const keptValues: string[] = [];
    for (let index = 0; index < names.length; index++) {
      const name = names[index] ?? '';
      const value = values[index] ?? '';
      if (!keep(name, value)) continue;
      keptNames.push(name);
      keptValues.push(value);
    }
    if (keptNames.length === names.length) return this;
    // The copy drops the spare capacity of an array that has grown.
    return keptNames.length === 0 ? LabelSet.empty : new LabelSet(sharedNames(keptNames), keptValues.slice());
  }

  /** Returns these labels with those of `over`, which take precedence. */
  merge(over: LabelSet): LabelSet {
    return over.size === 0 ? this : LabelSet.of([...this.pairs, ...over.pairs]);
  }

  equals(other: LabelSet): boolean {
    if (this === other) return true;
    const names = this.#names;
    if (names.length !== other.#names.length) return false;
    if (this.#json !== undefined && other.#json !== undefined) return this.#json === other.#json;
    const { values } = this;
    const others = other.values;
    for (let index = 0; index < names.length; index++) {
      if (values[index] !== others[index] || names[index] !== other.#names[index]) return false;
    }
    return true;
  }

  /** Shares values with other sets that are kept for long. Returns this object. */
  share(): this {
    if (this.#values !== undefined) this.#values = this.#values.map(sharedText);
    return this;
  }

  /**
   * Keeps only the JSON. This is for annotations, which are often shown but rarely read one by one, since the
   * values must then be parsed each time. Returns this object.
   */
  compact(): this {
    if (this.#values !== undefined && this.#names.length > 0) {
      this.#json = this.toJsonText();
      this.#values = undefined;
    }
    return this;
  }

  #readValues(): readonly string[] {
    const read = JSON.parse(this.#json ?? '{}') as Readonly<Record<string, string>>;
    return this.#names.map((name) => read[name] ?? '');
  }

  get fingerprint(): Fingerprint {
    return (this.#fingerprint ??= this.#hashed(fnv1a64Hex));
  }

  get hash(): AlertHash {
    return (this.#hash ??= this.#hashed(xxh64Hex));
  }

  /** A compact JSON object with the names in order. */
  get json(): string {
    return (this.#json ??= this.toJsonText());
  }

  /** The same text, but not cached. */
  toJsonText(): string {
    if (this.#json !== undefined) return this.#json;
    // Uses join, because a string that was built with + keeps its parts in memory until it is read.
    const { values } = this;
    const parts: string[] = [];
    for (let index = 0; index < this.#names.length; index++)
      parts.push(`${jsonText(this.#names[index] ?? '')}:${jsonText(values[index] ?? '')}`);
    return ['{', parts.join(','), '}'].join('');
  }

  /**
   * Formats labels as `{a="b", c="d"}` with values quoted like in Go. This is the second half of a group key
   * (tests/conformance/spec/gossip.md 4.4).
   */
  toString(): string {
    const { names, values } = this;
    return `{${names.map((name, index) => `${name}=${goQuote(values[index] ?? '')}`).join(', ')}}`;
  }

  #hashed(hash: (bytes: Uint8Array, length: number) => string): string {
    // Must run before `scratch` is read, since a large set replaces the buffer by a larger one.
    const length = this.#write();
    return hash(scratch, length);
  }

  // Writes the bytes for both hashes: name 0xFF value 0xFF for each label.
  #write(): number {
    const { values } = this;
    // UTF-8 needs at most three bytes for each UTF-16 unit.
    let needed = 0;
    for (const name of this.#names) needed += 3 * name.length + 2;
    for (const value of values) needed += 3 * value.length;
    if (needed > scratch.length) scratch = new Uint8Array(needed);
    let at = 0;
    for (let index = 0; index < this.#names.length; index++) {
      at = writeUtf8(this.#names[index] ?? '', scratch, at);
      scratch[at++] = 0xff;
      at = writeUtf8(values[index] ?? '', scratch, at);
      scratch[at++] = 0xff;
    }
    return at;
  }
}

/** Characters that JSON does not escape: all except quotes, backslashes, control characters and surrogates. */
const PLAIN = /^[ !#-[\]-\ud7ff\ue000-\uffff]*$/;
const jsonText = (text: string): string => (PLAIN.test(text) ? `"${text}"` : JSON.stringify(text));

const nameOf = (pair: LabelPair): string => pair[0];
const valueOf = (pair: LabelPair): string => pair[1];

// A single buffer is enough, because it is written and read within one synchronous call.
let scratch = new Uint8Array(1024);
