/**
 * @module model/regex-engine
 *
 * Runs anchored patterns that only the regex engine can match. Thousands of silences from outside may each contain
 * one, so their memory must be limited.
 *
 * All engines share a budget of instructions. When it is used up, engines that were not used recently are removed,
 * and compiled again when they are needed. Results are cached, so that the same question is answered only once.
 */
import { AppError, messageOf } from '@tocsin/kernel';
import { RE2JS } from 're2js';
import { countMatchingWork } from './regex-cost.ts';
import { uniqueGroupNames } from './regex-scan.ts';

/** Limit for all engines together. An instruction needs 100 to 400 bytes. Ordinary patterns have 20 to 60. */
const MAX_ENGINE_INSTRUCTIONS = 500_000;
/** Number of cached results for all patterns together. When the cache is full, it is cleared. */
export const MAX_REMEMBERED_VALUES = 100_000;
/** Maximum length of a value whose result is cached, in UTF-16 units. */
const MAX_REMEMBERED_LENGTH = 256;

/** Characters of a value, and bytes of the automaton that the engine builds, per unit of work. */
const CHARACTERS_PER_UNIT = 5;
const BYTES_PER_UNIT = 8;

type RE2 = ReturnType<RE2JS['re2']>;

interface Engine {
  readonly engine: RE2JS;
  /** Names of the groups by number. Empty for a group without a name. */
  readonly names: readonly string[];
}

/** Throws AppError `invalid` with the error text of RE2. */
export function compileEngine(pattern: string): Engine {
  const renamed = uniqueGroupNames(pattern);
  try {
    const engine = RE2JS.compile(renamed.pattern);
    const names: string[] = Array.from({ length: engine.groupCount() + 1 }, () => '');
    for (const [name, index] of Object.entries(engine.namedGroups()))
      names[index] = renamed.original.get(name) ?? name;
    return { engine, names };
  } catch (thrown) {
    const text = messageOf(thrown);
    throw AppError.invalid(text.startsWith('error parsing regexp') ? text : `error parsing regexp: ${text}`);
  }
}

interface EngineTest {
  matches(value: string): boolean;
  /** Number of instructions. */
  readonly size: number;
}

/** Compiles the pattern at once, so that errors are reported immediately. */
export function engineTest(pattern: string): EngineTest {
  const regex = new EngineRegex(pattern);
  return { matches: (value) => regex.matches(value), size: regex.weight };
}

/**
 * The empty group prevents the engine from searching for a way to match in one pass, which takes a hundred times
 * longer than everything else for `\pL{900}`. As in Alertmanager, the error text shows the pattern without it.
 */
function compileWholeValue(pattern: string): Engine {
  const anchored = `^(?:${pattern})$`;
  try {
    return compileEngine(`()${anchored}`);
  } catch {
    return compileEngine(anchored);
  }
}

class EngineRegex {
  readonly #pattern: string;
  #engine: RE2JS | undefined;
  #weight = 0;
  /** Size of the engine's automaton after its last use. */
  #automatonBytes = 0;
  /** True if the engine was used since the pool last checked it. */
  isUsed = true;
  #results = new Map<string, boolean>();
  #epoch = 0;

  constructor(pattern: string) {
    this.#pattern = pattern;
    this.#load();
  }

  get weight(): number {
    return this.#weight;
  }

  matches(value: string): boolean {
    if (this.#epoch !== memory.epoch) {
      this.#results.clear();
      this.#epoch = memory.epoch;
    }
    const known = this.#results.get(value);
    if (known !== undefined) return known;
    this.isUsed = true;
    // `matcher(value).matches()` must not be used: its backtracking missed a match once in many thousand runs.
    const engine = this.#engine ?? this.#load();
    const isMatch = engine.test(value);
    countMatchingWork(value.length / CHARACTERS_PER_UNIT + this.#growthOf(engine) / BYTES_PER_UNIT);
    if (value.length <= MAX_REMEMBERED_LENGTH && memory.admit()) this.#results.set(value, isMatch);
    return isMatch;
  }

  release(): void {
    this.#engine = undefined;
    this.#automatonBytes = 0;
  }

  // The engine extends its automaton when values need it, and starts over when its memory is full. Matching is
  // fast when nothing has to be added.
  #growthOf(engine: RE2JS): number {
    const automaton = engine.re2().lazyDFA as RE2['lazyDFA'] | null;
    if (automaton === null) return 0;
    const before = this.#automatonBytes;
    this.#automatonBytes = automaton.maxMem - automaton.memBudget;
    const growth = this.#automatonBytes - before;
    return growth < 0 ? growth + automaton.maxMem : growth;
  }

  #load(): RE2JS {
    const { engine } = compileWholeValue(this.#pattern);
    this.#engine = engine;
    this.#weight = engine.programSize();
    pool.admit(this);
    return engine;
  }
}

class Memory {
  /** Incremented whenever the cache is cleared. */
  epoch = 0;
  #kept = 0;

  // False if the cache was just cleared, because the result of the caller belongs to the previous epoch.
  admit(): boolean {
    if (this.#kept < MAX_REMEMBERED_VALUES) {
      this.#kept++;
      return true;
    }
    this.#kept = 0;
    this.epoch++;
    return false;
  }
}

class EnginePool {
  /** Recently added or used engines are at the end. */
  readonly #kept = new Set<EngineRegex>();
  #weight = 0;

  admit(regex: EngineRegex): void {
    this.#kept.add(regex);
    this.#weight += regex.weight;
    while (this.#weight > MAX_ENGINE_INSTRUCTIONS && this.#kept.size > 1) this.#dropOne(regex);
  }

  // Removes the first engine that was not used since the last check. Each check clears a mark, so the loop ends.
  #dropOne(fresh: EngineRegex): void {
    for (const each of this.#kept) {
      if (each === fresh) continue;
      this.#kept.delete(each);
      if (each.isUsed) {
        each.isUsed = false;
        this.#kept.add(each);
        continue;
      }
      this.#weight -= each.weight;
      each.release();
      return;
    }
  }
}

const memory = new Memory();
const pool = new EnginePool();
