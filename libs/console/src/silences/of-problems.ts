import type { ShownProblem } from '@tocsin/api';
import { matcher, matchersOfLabels } from '../shared/view.ts';

/**
 * Returns the matchers that silence these problems: the name and the group labels that they share, and the filters
 * under which people see them.
 */
export function matchersOfProblems(
  problems: readonly ShownProblem[],
  filters: readonly string[] = [],
): readonly string[] {
  const [first = [], ...others] = problems.map(({ labels, commonLabels, folded, lacking = [] }) => {
    const own = [
      ...matchersOfLabels(labels),
      // Otherwise the row without a namespace would silence those of all namespaces.
      ...lacking.map((name) => matcher(name, '')),
    ];
    // A folded row of warnings must not silence the critical alerts of the same name.
    const identity = matchersOfLabels(commonLabels).filter((text) => /^(?:alertname|severity)=/.test(text));
    // The row also stands for problems whose other labels are unknown here.
    if (folded !== undefined) return identity;
    return problems.length > 1 ? [...own, ...identity] : own;
  });
  return [...new Set([...first.filter((text) => others.every((list) => list.includes(text))), ...filters])];
}
