/** Limits what a caller sees and changes to alerts with certain labels. */
import { AppError } from '../errors.ts';

export interface PlainMatcher {
  readonly name: string;
  readonly type: '=' | '!=' | '=~' | '!~';
  readonly value: string;
}

/** The part of the model's `Matcher` that a scope needs. */
export interface ScopeMatcher extends PlainMatcher {
  matches(labelValue: string): boolean;
  toString(): string;
}

/**
 * One list of matchers for each grant of a caller. Labels are in the scope if they match all matchers of one list.
 * A caller without a limit has the scope `undefined`.
 */
export type LabelScope = readonly (readonly ScopeMatcher[])[] | undefined;

type Labels = { get(name: string): string | undefined } | Readonly<Record<string, string>>;

function valueOf(labels: Labels, name: string): string {
  const value: unknown = typeof labels.get === 'function' ? labels.get(name) : Reflect.get(labels, name);
  return typeof value === 'string' ? value : '';
}

export const isInScope = (scope: LabelScope, labels: Labels): boolean =>
  scope === undefined || scope.some((list) => list.every((each) => each.matches(valueOf(labels, each.name))));

/** Equal scopes have the same text, so it can be part of a cache key. It is empty without a limit. */
export const formatScope = (scope: LabelScope): string =>
  scope?.map((list) => `{${list.map(String).join(',')}}`).join(' or ') ?? '';

/** Throws AppError `permission` unless the labels are in the scope. `what` names their owner, like "the alert". */
export function requireInScope(scope: LabelScope, labels: Labels, what: string): void {
  if (!isInScope(scope, labels))
    throw new AppError('permission', `${what} is outside of your scope ${formatScope(scope)}`);
}

type MatcherSets = readonly (readonly PlainMatcher[])[];

const isSame = (left: PlainMatcher, right: PlainMatcher): boolean =>
  left.name === right.name && left.type === right.type && left.value === right.value;

/** Returns the fewest matchers that would bring `given` into the scope. */
function missingFrom(scope: LabelScope, given: readonly PlainMatcher[]): readonly ScopeMatcher[] {
  const missing = scope?.map((list) => list.filter((wanted) => !given.some((each) => isSame(each, wanted))));
  return missing?.sort((left, right) => left.length - right.length)[0] ?? [];
}

/** Tells whether each set literally contains the matchers of a grant, so that it cannot match other alerts. */
export const areMatchersInScope = (scope: LabelScope, sets: MatcherSets): boolean =>
  sets.every((set) => missingFrom(scope, set).length === 0);

/** Throws AppError `permission`, which names the missing matchers, unless `areMatchersInScope`. */
export function requireMatchersInScope(scope: LabelScope, sets: MatcherSets): void {
  const missing = sets.map((set) => missingFrom(scope, set)).find((list) => list.length > 0);
  if (missing === undefined) return;
  throw new AppError(
    'permission',
    `matchers: ${missing.map(String).join(', ')} is missing; your scope is ${formatScope(scope)}`,
  );
}
