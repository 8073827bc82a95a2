/** Keeps a thousand problems with the same name from pushing all others off the page. */
import { alertNameOf } from '../common/problem-key.ts';
import type { Problem } from '../common/problems.ts';

/** The console shows up to this many problems of a name in rows of their own. */
const FOLD_ABOVE = 5;

/**
 * Keeps the first problems of each name and urgency: as many as fit into `limit`, at least one and at most `max`.
 * `leftOut` has the others, by the first one.
 */
export function folded<P extends Problem>(
  problems: readonly P[],
  max: number,
  limit: number,
): { readonly kept: readonly P[]; readonly leftOut: ReadonlyMap<P, readonly P[]> } {
  const byRank: Map<string, [P, ...P[]]>[] = [];
  const positions = problems.map((problem) => {
    const names: Map<string, [P, ...P[]]> = (byRank[problem.rank] ??= new Map());
    const name = alertNameOf(problem.labels);
    const position = names.get(name)?.push(problem) ?? 1;
    if (position === 1) names.set(name, [problem]);
    return { problem, position, alike: names.get(name) ?? [] };
  });
  const floods = byRank.flatMap((names) => [...names.values()]).filter(({ length }) => length > FOLD_ABOVE);
  const others = floods.reduce((count, { length }) => count - length, problems.length);
  const each = Math.max(1, Math.min(max, Math.floor((limit - others) / Math.max(1, floods.length))));
  return {
    kept: positions
      .filter(({ alike, position }) => alike.length <= FOLD_ABOVE || position <= each)
      .map(({ problem }) => problem),
    leftOut: new Map(
      floods.filter(({ length }) => length > each).map((alike) => [alike[0], alike.slice(each)]),
    ),
  };
}
