/**
 * @module scheduler-service/history/recent-evaluations
 *
 * Keeps the last evaluations of each instance, even without a state change, so that people can find out why
 * an alert does or does not fire. They are only kept in memory and refer to objects that the runners created
 * anyway, so this costs nothing but memory.
 */
import type { WallMs } from '@tocsin/kernel';
import type { HistoryRule, StateHistory, Transition } from './state-history.ts';

export const recentLimits: {
  readonly evaluationsMax: number;
  readonly outcomesMax: number;
  readonly keptMs: number;
} = {
  /** Maximum number of evaluations for each rule. */
  evaluationsMax: 10,
  /**
   * Maximum number of results for all instances together. If there are more, fewer evaluations of each
   * instance are kept, but at least one.
   */
  outcomesMax: 100_000,
  /** How long a rule without instances is kept. */
  keptMs: 24 * 3_600_000,
};

export interface RecentEvaluation {
  readonly at: WallMs;
  readonly transitions: readonly Transition[];
}

interface RecentRule {
  readonly rule: HistoryRule;
  /** Oldest first. */
  readonly evaluations: readonly RecentEvaluation[];
}

export class RecentEvaluations implements StateHistory {
  /** By UID. The rule whose last evaluation is the oldest comes first. */
  readonly #rules = new Map<string, RecentRule>();
  /** Number of instances in the last evaluations of all rules. */
  #instances = 0;

  record(rule: HistoryRule, at: WallMs, transitions: readonly Transition[]): void {
    this.#forgetOld(at);
    if (transitions.length === 0) return;
    const before = this.#rules.get(rule.uid)?.evaluations ?? [];
    this.#instances += transitions.length - instancesOf(before);
    const { evaluationsMax, outcomesMax } = recentLimits;
    const kept = Math.max(1, Math.min(evaluationsMax, Math.floor(outcomesMax / this.#instances)));
    this.#rules.delete(rule.uid);
    this.#rules.set(rule.uid, { rule, evaluations: [...before, { at, transitions }].slice(-kept) });
  }

  of(uid: string): readonly RecentEvaluation[] {
    return this.#rules.get(uid)?.evaluations ?? [];
  }

  get rules(): Iterable<RecentRule> {
    return this.#rules.values();
  }

  #forgetOld(now: WallMs): void {
    for (const [uid, { evaluations }] of this.#rules) {
      if ((evaluations.at(-1)?.at ?? 0) > now - recentLimits.keptMs) return;
      this.#instances -= instancesOf(evaluations);
      this.#rules.delete(uid);
    }
  }
}

const instancesOf = (evaluations: readonly RecentEvaluation[]): number =>
  evaluations.at(-1)?.transitions.length ?? 0;
