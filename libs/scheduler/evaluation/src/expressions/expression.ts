/**
 * @module scheduler-evaluation/expressions/expression
 *
 * Server-side expressions of Grafana rules. An expression is parsed once from the JSON of its query and then
 * evaluated again and again.
 *
 * We have no SQL engine. An `sql` expression can be parsed, because a rule works if its condition does not depend on
 * it, but its evaluation fails.
 */
import { AppError, orUndefined } from '@tocsin/kernel';
import type { Fingerprint } from '@tocsin/model';
import { isRecord, parseDuration } from '@tocsin/settings';
import type { QueryModel } from '../grafana/rule.ts';
import { CLASSIC_REDUCERS, evaluateConditions } from './classic-conditions.ts';
import type { ClassicCondition } from './classic-conditions.ts';
import { parseMath, variablesOf } from './math-parser.ts';
import type { MathNode } from './math-parser.ts';
import { evaluateMath } from './math.ts';
import { REDUCERS, reduceValues } from './reduce.ts';
import type { NonNumbers, Reduction } from './reduce.ts';
import { DOWNSAMPLERS, resampleValues, UPSAMPLERS } from './resample.ts';
import type { Resampling, TimeRange } from './resample.ts';
import { applyThreshold, EVALUATOR_TYPES } from './threshold.ts';
import type { Evaluator, Threshold } from './threshold.ts';
import type { LabelledNumber, Value } from './value.ts';

export type Expression =
  | { readonly type: 'math'; readonly math: MathNode }
  | ({ readonly type: 'reduce'; readonly input: string } & Reduction)
  | ({ readonly type: 'resample'; readonly input: string } & Resampling)
  | ({ readonly type: 'threshold'; readonly input: string } & Threshold)
  | { readonly type: 'classic_conditions'; readonly conditions: readonly ClassicCondition[] }
  | { readonly type: 'sql' };

interface ExpressionContext {
  readonly valuesOf: (refId: string) => readonly Value[];
  /** The time range that `resample` fills. */
  readonly range: TimeRange;
  /** Fingerprints of the result labels that were active at the last evaluation. */
  readonly loaded: ReadonlySet<Fingerprint>;
}

export interface ExpressionResult {
  readonly values: readonly Value[];
  /** For classic conditions, the series that met them. */
  readonly matches: readonly LabelledNumber[];
}

export const NO_SQL = 'sql expressions are not supported; use math, reduce and threshold';

/** The refIds that the expression uses, without duplicates. */
export function inputsOf(expression: Expression): ReadonlySet<string> {
  switch (expression.type) {
    case 'math':
      return variablesOf(expression.math);
    case 'classic_conditions':
      return new Set(expression.conditions.map(({ refId }) => refId));
    case 'reduce':
    case 'resample':
    case 'threshold':
      return new Set([expression.input]);
    case 'sql':
      return new Set();
  }
}

/** Throws AppError `invalid` for unsuitable values, or `limit` for too many of them. */
export function runExpression(
  expression: Expression,
  { loaded, range, valuesOf }: ExpressionContext,
): ExpressionResult {
  switch (expression.type) {
    case 'math':
      return plain(evaluateMath(expression.math, valuesOf));
    case 'reduce':
      return plain(reduceValues(valuesOf(expression.input), expression));
    case 'resample':
      return plain(resampleValues(valuesOf(expression.input), expression, range));
    case 'threshold':
      return plain(applyThreshold(valuesOf(expression.input), expression, loaded));
    case 'classic_conditions': {
      const { matches, result } = evaluateConditions(expression.conditions, valuesOf);
      return { values: [result], matches };
    }
    case 'sql':
      throw AppError.invalid(NO_SQL);
  }
}

const plain = (values: readonly Value[]): ExpressionResult => ({ values, matches: [] });

/** Throws AppError `invalid` with the field, its value and what was expected. */
export function readExpression(model: QueryModel): Expression {
  const fields = new ModelReader(model, '');
  const type = fields.text('type');
  switch (type) {
    case 'math':
      return { type, math: parseMath(fields.text('expression')) };
    case 'reduce':
      return {
        type,
        input: inputOf(fields),
        reducer: fields.oneOf('reducer', REDUCERS),
        nonNumbers: nonNumbersOf(fields),
      };
    case 'resample':
      return {
        type,
        input: inputOf(fields),
        windowMs: windowOf(fields),
        downsampler: fields.oneOf('downsampler', DOWNSAMPLERS),
        upsampler: fields.oneOf('upsampler', UPSAMPLERS),
      };
    case 'threshold':
      return { type, input: inputOf(fields), ...thresholdOf(fields) };
    case 'classic_conditions':
      return { type, conditions: fields.list('conditions').map(classicConditionOf) };
    case 'sql':
      return { type };
    default:
      return fields.fail('type', 'math, reduce, resample, threshold or classic_conditions');
  }
}

/** A refId, with or without `$` in front. */
const inputOf = (fields: ModelReader): string => fields.text('expression').replace(/^\$\{(.*)\}$|^\$/s, '$1');

function nonNumbersOf(fields: ModelReader): NonNumbers {
  const settings = fields.child('settings');
  if (settings === undefined) return { kind: 'keep' };
  switch (settings.oneOf('mode', ['', 'dropNN', 'replaceNN'], '')) {
    case '':
      return { kind: 'keep' };
    case 'dropNN':
      return { kind: 'drop' };
    case 'replaceNN':
      return { kind: 'replace', by: settings.number('replaceWithValue') };
  }
}

function windowOf(fields: ModelReader): number {
  const text = fields.text('window');
  const windowMs = orUndefined(() => parseDuration(text)) ?? 0;
  return windowMs > 0 ? windowMs : fields.fail('window', 'a duration above 0, such as 30s');
}

function thresholdOf(fields: ModelReader): Threshold {
  const [condition, ...others] = fields.list('conditions');
  if (condition === undefined || others.length > 0) return fields.fail('conditions', 'exactly one condition');
  const evaluator = condition.child('evaluator');
  const unload = condition.child('unloadEvaluator');
  return {
    evaluator: evaluator === undefined ? condition.fail('evaluator', 'an evaluator') : evaluatorOf(evaluator),
    unload: unload === undefined ? undefined : evaluatorOf(unload),
  };
}

function evaluatorOf(fields: ModelReader): Evaluator {
  const type = fields.oneOf('type', EVALUATOR_TYPES);
  const params = fields.numbers('params');
  const [first, second = 0] = params;
  const count = type.includes('_range') ? 2 : 1;
  if (first === undefined || params.length < count)
    return fields.fail('params', `${count} of them for ${type}`);
  return { type, first, second };
}

function classicConditionOf(fields: ModelReader): ClassicCondition {
  const query = fields.child('query');
  const [refId] = query?.texts('params') ?? [];
  const evaluator = fields.child('evaluator');
  if (refId === undefined) return fields.fail('query', 'params with the refId of a query');
  if (evaluator === undefined) return fields.fail('evaluator', 'an evaluator');
  const isNoValue = evaluator.text('type') === 'no_value';
  return {
    refId,
    reducer: fields.child('reducer')?.oneOf('type', CLASSIC_REDUCERS) ?? fields.fail('reducer', 'a reducer'),
    evaluator: isNoValue ? { type: 'no_value' } : evaluatorOf(evaluator),
    operator: fields.child('operator')?.oneOf('type', ['and', 'or', 'logic-or'], 'and') ?? 'and',
  };
}

/**
 * Reads fields of arbitrary JSON. Throws AppError `invalid` with the path of a field that is missing or has the
 * wrong type.
 */
class ModelReader {
  readonly #fields: QueryModel;
  readonly #path: string;

  constructor(fields: QueryModel, path: string) {
    this.#fields = fields;
    this.#path = path;
  }

  fail(name: string, expected: string): never {
    const found = JSON.stringify(this.#fields[name]) ?? 'nothing';
    throw AppError.invalid(`${this.#path}${name}: expected ${expected}, found ${found.slice(0, 100)}`);
  }

  text(name: string): string {
    const value = this.#fields[name];
    return typeof value === 'string' && value !== '' ? value : this.fail(name, 'a text');
  }

  number(name: string): number {
    const value = this.#fields[name];
    return typeof value === 'number' ? value : this.fail(name, 'a number');
  }

  /** Ignores upper and lower case. `fallback` is used for a missing field. */
  oneOf<const T extends string>(name: string, names: readonly T[], fallback?: T): T {
    const value = this.#fields[name] ?? fallback;
    const found = typeof value === 'string' ? value.toLowerCase() : undefined;
    return (
      names.find((each) => each.toLowerCase() === found) ?? this.fail(name, `one of ${names.join(', ')}`)
    );
  }

  child(name: string): ModelReader | undefined {
    const value = this.#fields[name] ?? undefined;
    if (value === undefined) return undefined;
    return isRecord(value) ? new ModelReader(value, `${this.#path}${name}.`) : this.fail(name, 'an object');
  }

  list(name: string): readonly ModelReader[] {
    return this.#items(name).map((item, index) =>
      isRecord(item) ? new ModelReader(item, `${this.#path}${name}[${index}].`) : this.fail(name, 'objects'),
    );
  }

  numbers(name: string): readonly number[] {
    return this.#items(name).map((item) => (typeof item === 'number' ? item : this.fail(name, 'numbers')));
  }

  texts(name: string): readonly string[] {
    return this.#items(name).map((item) => (typeof item === 'string' ? item : this.fail(name, 'texts')));
  }

  #items(name: string): readonly unknown[] {
    const value = this.#fields[name];
    return Array.isArray(value) ? value : this.fail(name, 'a list');
  }
}
