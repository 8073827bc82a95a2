/** Compiles matchers that several silences have in common only once, and keeps them while any silence uses them. */
import type { MatcherSet, SilenceMatcher } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';
import {
  MAX_MATCH_COST,
  matchCostOf,
  patternBudget,
  sharePatternBudget,
  type LabelSet,
  type Matcher,
} from '@tocsin/model';
import type { CompileMatcher } from './silence-change.ts';

type CompiledMatcher = Pick<SilenceMatcher, 'name' | 'type'> & Pick<Matcher, 'matches' | 'regex'>;
/** Sorted so that the cheapest matcher is tried first. */
type CompiledSet = readonly CompiledMatcher[];

/** The matcher sets of one silence. */
export interface CompiledSets {
  /** The sets that could be compiled. */
  readonly sets: readonly CompiledSet[];
  /** Number of sets that could not be compiled because of an invalid pattern. */
  readonly invalid: number;
  /** Cost of compiling the patterns, in the units of regex-cost.ts. */
  readonly cost: number;
  /** Set when nothing was compiled because the patterns together need too much work. */
  readonly unappliedReason?: string;
}

export const withoutSets = (unappliedReason: string): CompiledSets => ({
  sets: [],
  invalid: 0,
  cost: 0,
  unappliedReason,
});

interface Shared {
  readonly matcher: CompiledMatcher;
  users: number;
}

export class SharedMatchers {
  readonly #compile: CompileMatcher;
  readonly #byText = new Map<string, Shared>();

  constructor(compile: CompileMatcher) {
    this.#compile = compile;
  }

  /** Each call needs one call of `release`, whatever the result is. */
  acquire(matcherSets: readonly MatcherSet[]): CompiledSets {
    const acquired: SilenceMatcher[] = [];
    try {
      return sharePatternBudget(() => {
        const sets = matcherSets.flatMap((set) => {
          const compiled = this.#acquireSet(set, acquired);
          return compiled === undefined ? [] : [compiled];
        });
        const cost = sets.flat().reduce((sum, { regex }) => sum + (regex?.compileCost ?? 0), 0);
        return { sets, invalid: matcherSets.length - sets.length, cost };
      });
    } catch (thrown) {
      if (!isLimit(thrown)) throw thrown;
      for (const matcher of acquired) this.#release(matcher);
      return withoutSets(thrown.message);
    }
  }

  release(matcherSets: readonly MatcherSet[], { unappliedReason }: CompiledSets): void {
    if (unappliedReason === undefined) for (const matcher of matcherSets.flat()) this.#release(matcher);
  }

  #release(matcher: SilenceMatcher): void {
    const key = keyOf(matcher);
    const shared = this.#byText.get(key);
    if (shared !== undefined && --shared.users === 0) this.#byText.delete(key);
  }

  #acquireSet(set: MatcherSet, acquired: SilenceMatcher[]): CompiledSet | undefined {
    const compiled = set.map((matcher) => {
      const found = this.#acquire(matcher);
      if (found !== undefined) acquired.push(matcher);
      return found;
    });
    return compiled.every((matcher) => matcher !== undefined) ? compiled.sort(cheapFirst) : undefined;
  }

  // A matcher that cannot be compiled is not kept.
  #acquire(wanted: SilenceMatcher): CompiledMatcher | undefined {
    const key = keyOf(wanted);
    let shared = this.#byText.get(key);
    if (shared === undefined) {
      try {
        const compiled = this.#compile(wanted);
        const { name, type } = wanted;
        const matches = (value: string): boolean => compiled.matches(value);
        shared = { matcher: { name, type, regex: compiled.regex, matches }, users: 0 };
      } catch (thrown) {
        if (isLimit(thrown)) throw thrown;
        return undefined;
      }
      this.#byText.set(key, shared);
    } else {
      // Shared patterns count too. Otherwise it would depend on other silences whether this one applies.
      const { regex } = shared.matcher;
      if (regex !== undefined) patternBudget().spend(regex.pattern, regex.compileCost);
    }
    shared.users++;
    return shared.matcher;
  }
}

const isLimit = (thrown: unknown): thrown is AppError =>
  thrown instanceof AppError && thrown.code === 'limit';

/**
 * True when all matchers of any set match. A set without matchers never matches. Returns false when finding out
 * would need too much work: if it is uncertain whether an alert is silenced, people are notified.
 */
export function anySetMatches(sets: readonly CompiledSet[], labels: LabelSet): boolean {
  let cost = 0;
  for (const set of sets) {
    let isMatch = set.length > 0;
    for (const matcher of set) {
      const value = labels.get(matcher.name) ?? '';
      cost += matchCostOf(matcher, value);
      if (cost > MAX_MATCH_COST) return false;
      if (matcher.matches(value)) continue;
      isMatch = false;
      break;
    }
    if (isMatch) return true;
  }
  return false;
}

const keyOf = ({ name, type, value }: SilenceMatcher): string => `${type} ${name.length} ${name} ${value}`;

const isRegex = ({ type }: CompiledMatcher): boolean => type === '=~' || type === '!~';
const cheapFirst = (left: CompiledMatcher, right: CompiledMatcher): number =>
  Number(isRegex(left)) - Number(isRegex(right));
