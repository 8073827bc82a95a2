/**
 * Evaluates the rules of a test at all of its times.
 *
 * Prometheus evaluates every rule at one time and then goes on to the next. With a server that is asked over HTTP,
 * this takes thousands of queries. So each rule is evaluated at all times before the next one, with a single range
 * query. This has the same results if everything that the rule reads was recorded by rules before it. Rules that
 * read the results of later rules, or their own, see them one evaluation later; they are evaluated step by step.
 */
import { AppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import { ALERT_METRICS, dialectOf, metricsIn } from '@tocsin/scheduler-evaluation';
import type { QueryDialect } from '@tocsin/scheduler-evaluation';
import type { DryRunRule } from './dry-run.ts';
import type { QueryOptions } from '../sources/data-source.ts';
import type { TestSource } from './test-source.ts';

interface OrderedRule {
  readonly order: number;
  readonly dryRule: DryRunRule;
  /** The expression and how far it looks back. Undefined if the rule must be evaluated step by step. */
  readonly query: { readonly expr: string; readonly offsetMs: number } | undefined;
  /** Metrics that it reads before another rule, or the rule itself, records them. */
  readonly readsPrevious: readonly string[];
  /** The metrics that it records. */
  readonly writes: readonly string[];
  /** The recorded metrics that it reads. */
  readonly reads: readonly string[];
}

/**
 * `onEvaluated` is called after each evaluation that may have changed the alerts of the rule. Resolves to the rules that
 * Prometheus cannot evaluate, because they are written for another data source.
 */
export async function evaluateTest(
  rules: readonly DryRunRule[],
  { stepMs, times }: { readonly times: readonly WallMs[]; readonly stepMs: number },
  source: TestSource,
  options: QueryOptions,
  onEvaluated: (rule: DryRunRule, at: WallMs) => void,
): Promise<ReadonlyMap<DryRunRule, QueryDialect>> {
  const skipped = new Map<DryRunRule, QueryDialect>();
  const skipOrThrow = ({ dryRule }: OrderedRule, cause: unknown): void => {
    const dialect = 'expr' in dryRule.rule ? dialectOf(dryRule.rule.expr) : undefined;
    if (!(cause instanceof AppError) || dialect === undefined) throw cause;
    skipped.set(dryRule, dialect);
  };
  const evaluate = async ({ order, dryRule }: OrderedRule, at: WallMs): Promise<void> => {
    source.store.writer = { slot: at, rule: order };
    await dryRule.evaluate(at);
    onEvaluated(dryRule, at);
  };
  const stepByStep = async (several: readonly OrderedRule[]): Promise<void> => {
    for (const at of times) {
      for (const rule of several) {
        if (skipped.has(rule.dryRule)) continue;
        source.store.view = { slot: at, rule: rule.order };
        await evaluate(rule, at).catch((cause: unknown) => skipOrThrow(rule, cause));
      }
    }
    source.store.view = undefined;
  };
  let left = inOrder(rules, source.hasHistory);
  while (left.length > 0) {
    const unwritten = new Set(left.flatMap(({ writes }) => writes));
    const ready = left.filter(({ reads }) => !reads.some((name) => unwritten.has(name)));
    // The remaining rules depend on each other.
    if (ready.length === 0) {
      await stepByStep(left);
      break;
    }
    for (const rule of ready) {
      const seesPrevious = rule.readsPrevious.some((name) => source.store.names.has(name));
      if (rule.query === undefined || seesPrevious) {
        await stepByStep([rule]);
        continue;
      }
      const { expr, offsetMs } = rule.query;
      const queried = times.map((at) => at - offsetMs);
      const hasResult = await source.prefetch(expr, queried, stepMs, options).catch((cause: unknown) => {
        skipOrThrow(rule, cause instanceof AppError ? rule.dryRule.failure(cause.message) : cause);
        return false;
      });
      if (hasResult) for (const at of times) await evaluate(rule, at);
      source.forget(expr);
    }
    const done = new Set(ready);
    left = left.filter((rule) => !done.has(rule));
  }
  return skipped;
}

/** A selector that can look into the future, where samples are that Prometheus does not have yet. */
const LOOKS_AHEAD = /\boffset\s*-|@/i;

function inOrder(rules: readonly DryRunRule[], hasHistory: boolean): readonly OrderedRule[] {
  const writes = rules.map(({ rule }): readonly string[] => {
    if (rule.kind === 'grafana-recording') return [rule.metric];
    if (rule.kind === 'recording') return [rule.name];
    return rule.kind === 'alerting' ? ALERT_METRICS : [];
  });
  /** The last rule that records each metric. */
  const writers = new Map(writes.flatMap((names, order) => names.map((name) => [name, order] as const)));
  const recorded = new Set(writers.keys());
  return rules.map((dryRule, order) => {
    const { loaded, rule } = dryRule;
    const isPrometheus = loaded.kind === 'prometheus' && 'expr' in rule;
    const texts = rule.kind === 'alerting' ? [...rule.labels.values, ...rule.annotations.values] : [];
    const text = isPrometheus
      ? [rule.expr, ...texts.flatMap(queriesIn)].join('\n')
      : JSON.stringify('data' in rule ? rule.data : []);
    const reads = metricsIn(text, recorded);
    const canRange = isPrometheus && hasHistory && !LOOKS_AHEAD.test(rule.expr);
    return {
      order,
      dryRule,
      query: canRange ? { expr: rule.expr, offsetMs: loaded.group.queryOffsetMs } : undefined,
      readsPrevious: reads.filter((name) => (writers.get(name) ?? -1) >= order),
      writes: writes[order] ?? [],
      reads,
    };
  });
}

/** The texts in a template that can be expressions, if it calls the function `query`. */
const queriesIn = (template: string): readonly string[] =>
  /\{\{[^}]*\bquery\b/.test(template) ? (template.match(/"(?:[^"\\]|\\.)*"|`[^`]*`/g) ?? []) : [];
