/** Calculations with spans of time. The lists may be unsorted and may overlap. */
import type { Span } from './story.ts';

export const contains = ({ from, until }: Span, at: number): boolean => from <= at && at < until;

export const widened = (spans: readonly Span[], beforeMs: number, afterMs: number): readonly Span[] =>
  spans.map(({ from, until }) => ({ from: from - beforeMs, until: until + afterMs }));

/** Returns the parts of `span` that no hole covers, in order. */
export function without(span: Span, holes: readonly Span[]): readonly Span[] {
  const parts: Span[] = [];
  let { from } = span;
  for (const hole of holes.toSorted((left, right) => left.from - right.from)) {
    parts.push({ from, until: Math.min(hole.from, span.until) });
    from = Math.max(from, hole.until);
  }
  return [...parts, { from, until: span.until }].filter((part) => part.from < part.until);
}

/** Returns the end of the first `ms` after `from` that no hole interrupts. */
export function afterCalm(from: number, ms: number, holes: readonly Span[]): number {
  const calm = without({ from, until: Infinity }, holes).find((part) => part.until - part.from >= ms);
  return (calm?.from ?? Infinity) + ms;
}

export const overlaps = (left: Span, right: Span): boolean =>
  left.from <= right.until && right.from <= left.until;

export const overlapping = <T extends Span>(spans: readonly T[], span: Span): readonly T[] =>
  spans.filter((each) => overlaps(each, span));

export const lengthOf = ({ from, until }: Span): number => until - from;
