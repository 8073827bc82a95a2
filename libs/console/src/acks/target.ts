/** Decides which alerts "I take it" means: those that the user sees, and no others. */
import type { AckSummary, Arguments, Explanation, postAck, ShownProblem } from '@tocsin/api';
import { nameOf, whereOf } from '../shared/problem.ts';
import { matchersOfLabels, type View } from '../shared/view.ts';
import { listed } from '../shared/words.ts';
import { matchersOfProblems } from '../silences/of-problems.ts';

/** These fields of `POST acks` select alerts. */
type AckSelection = Pick<Arguments<typeof postAck>['body'], 'problem' | 'filter' | 'fingerprints'>;

export interface AckTarget {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly selections: readonly AckSelection[];
  readonly ack: (AckSummary & { readonly uncovered?: number }) | null;
}

/**
 * Of several problems, those that somebody has taken are left out. Returns undefined if there are no problems, or if
 * the server knows no acknowledgements.
 */
export function targetOfProblems(problems: readonly ShownProblem[], view?: View): AckTarget | undefined {
  const open = [...new Set(problems)].filter(
    ({ acknowledgement, folded }) => folded || acknowledgement?.uncovered !== 0,
  );
  const chosen = open.length > 0 ? open : problems.slice(0, 1);
  const [first] = chosen;
  if (first?.acknowledgement === undefined) return undefined;
  const names = new Set(chosen.map(nameOf));
  const isSingle = chosen.length === 1;
  return {
    name: isSingle ? `${nameOf(first)} ${whereOf(first)}`.trim() : listed([...names]),
    labels: first.commonLabels,
    selections: selectionsOf(chosen, view),
    ack: isSingle ? first.acknowledgement : null,
  };
}

function selectionsOf(problems: readonly ShownProblem[], view: View | undefined): readonly AckSelection[] {
  const filters = view?.filters ?? [];
  // A fold also stands for problems that the page lacks. Matchers find them, unless the view selects in other ways.
  const isByMatchers = problems.length > 1 && !view?.words && !view?.receiver;
  const folds = problems.filter(({ folded }) => isByMatchers && folded !== undefined);
  const others = problems.filter(
    (each) => !folds.some((fold) => nameOf(fold) === nameOf(each) && fold.severity === each.severity),
  );
  return [
    ...folds.map((fold) => ({ filter: matchersOfProblems([fold], filters) })),
    ...others.map(({ commonLabels, key }) => ({
      problem: key,
      filter: [...filters, ...matchersOfLabels(commonLabels)],
    })),
  ];
}

export function targetOfAlert(explanation: Explanation | undefined): AckTarget | undefined {
  if (explanation?.alert.state !== 'firing') return undefined;
  const { fingerprint, labels } = explanation.alert;
  return {
    name: labels['alertname'] ?? 'this alert',
    labels,
    selections: [{ fingerprints: [fingerprint] }],
    ack: explanation.acknowledgement ?? null,
  };
}
