/** `eq`, `ne`, `lt`, `le`, `gt` and `ge`. As in Go, only values of the same kind can be compared. */
import { AppError } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import { sprintf } from './go-fmt.ts';
import type { Budget } from './limits.ts';
import {
  GoComplex,
  GoObject,
  GoStruct,
  REFLECTED,
  intOf,
  textOf,
  typeName,
  typeOf,
  type GoFunction,
  type Value,
} from './values.ts';

type Basic = 'bool' | 'int' | 'float' | 'complex' | 'string';

function basicKind(value: Value): Basic | undefined {
  const kind = typeOf(value)?.kind;
  if (kind === 'uint') return 'int';
  return kind === 'bool' || kind === 'int' || kind === 'float' || kind === 'complex' || kind === 'string'
    ? kind
    : undefined;
}

const isNil = (value: Value): boolean => value === undefined || value === null;

/** True for the same kind and value. `undefined` and nil are equal only to each other. */
function areEqual(left: Value, right: Value, budget: Budget): boolean {
  if (isNil(left) || isNil(right)) return isNil(left) && isNil(right);
  const kind = basicKind(left);
  if (kind !== basicKind(right)) throw incompatible(left, right);
  switch (kind) {
    case 'bool':
    case 'float':
      return left === right;
    case 'int':
      return intOf(left) === intOf(right);
    case 'string':
      return textOf(left) === textOf(right);
    case 'complex':
      return equalComplex(left, right);
    case undefined:
      return equalObjects(left, right, budget);
  }
}

const equalComplex = (left: Value, right: Value): boolean =>
  left instanceof GoComplex &&
  right instanceof GoComplex &&
  left.real === right.real &&
  left.imaginary === right.imaginary;

function equalObjects(left: Value, right: Value, budget: Budget): boolean {
  if (typeOf(left)?.kind !== typeOf(right)?.kind || !isComparable(right))
    throw notComparable(left, right, budget);
  if (typeOf(left) !== typeOf(right)) return false;
  if (left instanceof GoStruct && right instanceof GoStruct)
    return [...left.fields].every(([name, value]) => areEqual(value, right.fields.get(name), budget));
  return left instanceof Comparable && right instanceof Comparable ? left.equals(right) : left === right;
}

const isComparable = (value: Value): boolean =>
  value instanceof GoStruct
    ? [...value.fields.values()].every(isComparable)
    : !['slice', 'map', 'func'].includes(typeOf(value)?.kind ?? '');

function notComparable(left: Value, right: Value, budget: Budget): AppError {
  const message =
    typeOf(left)?.kind === typeOf(right)?.kind
      ? sprintf('non-comparable type %s: %s', [right, typeName(right)], budget)
      : sprintf(
          'non-comparable types %s: %s, %s: %v',
          [left, typeName(left), typeName(right), right],
          budget,
        );
  return AppError.invalid(message);
}

/** Structs that are compared by value, such as times. */
export abstract class Comparable extends GoObject {
  abstract equals(other: Comparable): boolean;
}

function isLess(left: Value, right: Value): boolean {
  const kind = basicKind(left);
  if (kind === undefined || basicKind(right) === undefined)
    throw AppError.invalid('invalid type for comparison');
  if (kind !== basicKind(right)) throw incompatible(left, right);
  switch (kind) {
    case 'bool':
    case 'complex':
      throw AppError.invalid('invalid type for comparison');
    case 'int':
      return (intOf(left) ?? 0n) < (intOf(right) ?? 0n);
    case 'float':
      return (left as number) < (right as number);
    case 'string':
      return compareUtf8(textOf(left) ?? '', textOf(right) ?? '') < 0;
  }
}

// As in Go, `le` is a combination of `lt` and `eq`, so NaN counts as greater than everything.
const isLessOrEqual: Decision = (left, right, budget) => isLess(left, right) || areEqual(left, right, budget);

const incompatible = (left: Value, right: Value): AppError =>
  AppError.invalid(`incompatible types for comparison: ${typeName(left)} and ${typeName(right)}`);

type Decision = (left: Value, right: Value, budget: Budget) => boolean;

const binary = (decide: Decision): GoFunction => ({
  params: [REFLECTED, REFLECTED],
  call: ([left, right], { budget }) => decide(left, right, budget),
});

const equal: GoFunction = {
  params: [REFLECTED],
  variadic: REFLECTED,
  call: ([first, ...others], { budget }) => {
    if (others.length === 0) throw AppError.invalid('missing argument for comparison');
    return others.some((other) => areEqual(first, other, budget));
  },
};

export const COMPARISONS: Readonly<Record<string, GoFunction>> = {
  eq: equal,
  ne: binary((left, right, budget) => !areEqual(left, right, budget)),
  lt: binary(isLess),
  le: binary(isLessOrEqual),
  gt: binary((left, right, budget) => !isLessOrEqual(left, right, budget)),
  ge: binary((left, right) => !isLess(left, right)),
};
