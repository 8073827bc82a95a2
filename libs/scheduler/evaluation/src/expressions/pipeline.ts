/**
 * @module scheduler-evaluation/expressions/pipeline
 *
 * The queries and expressions of a Grafana rule as a graph. It determines what the data sources are asked, and in
 * which order the expressions are evaluated (tests/conformance/spec/rules.md 3.1).
 *
 * Invariants
 *  - Every pipeline can be run: all refIds exist, and no expression depends on itself.
 *  - If an input fails, only the expressions that depend on it fail, with the same error.
 */
import { AppError, orAppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { Fingerprint } from '@tocsin/model';
import { EXPRESSION_SOURCE } from '../grafana/rule.ts';
import type { GrafanaQuery } from '../grafana/rule.ts';
import { inputsOf, NO_SQL, readExpression, runExpression } from './expression.ts';
import type { Expression, ExpressionResult } from './expression.ts';
import type { TimeRange } from './resample.ts';
import type { Value } from './value.ts';

export interface QueryFailure {
  /** The query or expression that failed first. */
  readonly refId: string;
  readonly dataSourceUid: string;
  readonly error: AppError;
}
export type Answer = readonly Value[] | QueryFailure;

/** Results by refId. */
export type PipelineResults = ReadonlyMap<string, ExpressionResult | QueryFailure>;

interface ExpressionNode {
  readonly query: GrafanaQuery;
  readonly expression: Expression;
}

const isExpression = ({ dataSourceUid }: GrafanaQuery): boolean => dataSourceUid === EXPRESSION_SOURCE;

export class Pipeline {
  /** Queries for the data sources. */
  readonly sources: readonly GrafanaQuery[];
  /** The refId whose result decides whether the alert fires. */
  readonly condition: string;
  /** Sorted so that each expression comes after its inputs. */
  readonly #expressions: readonly ExpressionNode[];

  /** Throws AppError `invalid` with the refIds that are wrong. */
  constructor(data: readonly GrafanaQuery[], condition: string) {
    this.condition = condition;
    this.sources = data.filter((query) => !isExpression(query));
    const refIds = data.map(({ refId }) => refId);
    const repeated = refIds.find((refId, index) => refIds.indexOf(refId) !== index);
    if (repeated !== undefined) throw AppError.invalid(`refId ${repeated} is repeated`);
    if (!refIds.includes(condition))
      throw AppError.invalid(
        `condition: unknown refId ${JSON.stringify(condition)} (known: ${refIds.join(', ')})`,
      );
    const nodes = data.filter(isExpression).map((query) => ({ query, expression: expressionOf(query) }));
    for (const { expression, query } of nodes) {
      const unknown = [...inputsOf(expression)].find((input) => !refIds.includes(input));
      if (unknown !== undefined)
        throw AppError.invalid(
          `${query.refId}: unknown refId ${JSON.stringify(unknown)} (known: ${refIds.join(', ')})`,
        );
      const hasHysteresis = expression.type === 'threshold' && expression.unload !== undefined;
      if (hasHysteresis && query.refId !== condition)
        throw AppError.invalid(`${query.refId}: a threshold with a recovery threshold must be the condition`);
    }
    this.#expressions = inOrder(nodes);
  }

  /** The refIds on which the condition depends, and its own. Errors of the others do not affect the rule. */
  get needed(): ReadonlySet<string> {
    return this.#inputsOfCondition(() => true);
  }

  /** Says why the condition can never be evaluated. Undefined if it can. */
  get unsupported(): string | undefined {
    const { needed } = this;
    const sql = this.#expressions.findLast(
      ({ expression, query }) => expression.type === 'sql' && needed.has(query.refId),
    );
    return sql && `${sql.query.refId}: ${NO_SQL}`;
  }

  /** The queries whose results reach the condition without being reduced. They must not return time series. */
  get unreduced(): readonly GrafanaQuery[] {
    const refIds = this.#inputsOfCondition(({ type }) => type !== 'reduce' && type !== 'classic_conditions');
    return this.sources.filter(({ refId }) => refIds.has(refId));
  }

  #inputsOfCondition(isFollowed: (expression: Expression) => boolean): ReadonlySet<string> {
    const refIds = new Set([this.condition]);
    for (const { expression, query } of this.#expressions.toReversed())
      if (refIds.has(query.refId) && isFollowed(expression))
        for (const input of inputsOf(expression)) refIds.add(input);
    return refIds;
  }

  /**
   * `answers` must contain the results of all `sources`. `loaded` has the fingerprints of the result labels that
   * were active at the last evaluation.
   */
  run(answers: ReadonlyMap<string, Answer>, at: WallMs, loaded: ReadonlySet<Fingerprint>): PipelineResults {
    const results = new Map<string, ExpressionResult | QueryFailure>();
    for (const { dataSourceUid, refId } of this.sources) {
      const answer =
        answers.get(refId) ?? failureOf(refId, dataSourceUid, new AppError('internal', 'no answer'));
      results.set(refId, 'error' in answer ? answer : { values: answer, matches: [] });
    }
    for (const { expression, query } of this.#expressions) {
      results.set(query.refId, this.#run(expression, query, results, at, loaded));
    }
    return results;
  }

  #run(
    expression: Expression,
    query: GrafanaQuery,
    results: PipelineResults,
    at: WallMs,
    loaded: ReadonlySet<Fingerprint>,
  ): ExpressionResult | QueryFailure {
    const inputs = new Map<string, readonly Value[]>();
    for (const refId of inputsOf(expression)) {
      const input = results.get(refId);
      if (input !== undefined && 'error' in input) return input;
      inputs.set(refId, input?.values ?? []);
    }
    const valuesOf = (refId: string): readonly Value[] => inputs.get(refId) ?? [];
    const result = orAppError(() =>
      runExpression(expression, { valuesOf, range: this.#rangeOf(query, at), loaded }),
    );
    return result instanceof AppError ? failureOf(query.refId, query.dataSourceUid, result) : result;
  }

  /** Returns the time range of an expression. If it has none, that is the range that covers all queries. */
  #rangeOf({ range: own }: GrafanaQuery, at: WallMs): TimeRange {
    const ranges = own.fromMs > own.toMs ? [own] : this.sources.map(({ range }) => range);
    return {
      from: at - Math.max(...ranges.map(({ fromMs }) => fromMs)),
      to: at - Math.min(...ranges.map(({ toMs }) => toMs)),
    };
  }
}

export const failureOf = (refId: string, dataSourceUid: string, error: AppError): QueryFailure => ({
  refId,
  dataSourceUid,
  error,
});

function expressionOf({ model, refId }: GrafanaQuery): Expression {
  const expression = orAppError(() => readExpression(model));
  if (expression instanceof AppError) throw AppError.invalid(`${refId}: ${expression.message}`);
  return expression;
}

function inOrder(nodes: readonly ExpressionNode[]): readonly ExpressionNode[] {
  const byRefId = new Map(nodes.map((node) => [node.query.refId, node]));
  const ordered = new Set<ExpressionNode>();
  const visit = (node: ExpressionNode, path: readonly string[]): void => {
    const { refId } = node.query;
    const since = path.indexOf(refId);
    if (since >= 0)
      throw AppError.invalid(
        `${[...path.slice(since), refId].join(' -> ')}: expressions depend on themselves`,
      );
    if (ordered.has(node)) return;
    for (const input of inputsOf(node.expression)) {
      const dependency = byRefId.get(input);
      if (dependency !== undefined) visit(dependency, [...path, refId]);
    }
    ordered.add(node);
  };
  for (const node of nodes) visit(node, []);
  return [...ordered];
}
