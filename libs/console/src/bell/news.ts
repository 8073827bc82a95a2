import type { ProblemPage, ShownProblem } from '@tocsin/api';

type Row = Pick<ShownProblem, 'key' | 'since' | 'urgency'>;
type Page<T> = Pick<ProblemPage, 'next'> & { readonly problems: readonly T[] };

/** Returns the problems that have begun or become critical. Both pages must list the newest problems first. */
export function newCriticalProblems<T extends Row>(before: Page<Row>, after: Page<T>): readonly T[] {
  const isCritical = ({ urgency }: Row): boolean => urgency === 'critical';
  const known = before.problems.filter(isCritical);
  // When a problem ends, an older one moves up from the next page.
  const isCut = before.next !== null && known.length === before.problems.length;
  const cutAt = isCut ? (known.at(-1)?.since ?? '') : '';
  return after.problems.filter(
    (each) => isCritical(each) && each.since > cutAt && !known.some(({ key }) => key === each.key),
  );
}
