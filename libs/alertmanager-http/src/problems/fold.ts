/** Keeps a thousand problems with the same name from pushing all others off the page. */
import type { Problem } from '@tocsin/alerting';

/** The sum of the problems that were left out. */
export interface FoldedProblems {
  problems: number;
  alerts: number;
  inhibits: number;
}

/** Keeps the first `max` problems of each name and urgency. `leftOut` has the others by the key of the first one. */
export function folded<P extends Problem>(
  problems: readonly P[],
  max: number,
): { readonly kept: readonly P[]; readonly leftOut: ReadonlyMap<string, FoldedProblems> } {
  const byRank: Map<string, { readonly key: string; count: number }>[] = [];
  const leftOut = new Map<string, FoldedProblems>();
  const kept = problems.filter(({ firing, inhibited, inhibits, key, labels, rank, silenced }) => {
    const name = labels.get('alertname');
    if (name === undefined) return true;
    const names = (byRank[rank] ??= new Map());
    const first = names.get(name) ?? { key, count: 0 };
    names.set(name, first);
    if (++first.count <= max) return true;
    const sum = leftOut.get(first.key) ?? { problems: 0, alerts: 0, inhibits: 0 };
    leftOut.set(first.key, sum);
    sum.problems++;
    sum.alerts += firing || inhibited + silenced;
    sum.inhibits += inhibits;
    return false;
  });
  return { kept, leftOut };
}
