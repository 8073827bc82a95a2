/** Decides which alerts "I take it" means: those that the user sees, and no others. */
import type { AckSummary, Arguments, Explanation, postAck, ShownProblem } from '@tocsin/api';
import { nameOf, whereOf } from '../shared/problem.ts';
import { matcher, matchersOfLabels, selectionOf, type View } from '../shared/view.ts';
import { listed } from '../shared/words.ts';

/** These fields of `POST acks` select alerts. */
type AckSelection = Omit<Arguments<typeof postAck>['body'], 'createdBy' | 'duration' | 'note'>;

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
  const isSingle = chosen.length === 1 && first.folded === undefined;
  return {
    name: isSingle ? `${nameOf(first)} ${whereOf(first)}`.trim() : listed([...names]),
    labels: first.commonLabels,
    selections: selectionsOf(chosen, view),
    ack: isSingle ? first.acknowledgement : null,
  };
}

function selectionsOf(problems: readonly ShownProblem[], view: View | undefined): readonly AckSelection[] {
  const { filter, ...search } = selectionOf(view);
  // A fold also stands for problems that the page lacks.
  const folds = problems.filter(({ folded }) => folded !== undefined);
  const others = problems.filter(
    (each) => !folds.some((fold) => nameOf(fold) === nameOf(each) && fold.urgency === each.urgency),
  );
  return [
    ...folds.map(({ labels, urgency }) => ({
      ...search,
      urgency,
      filter: [matcher('alertname', labels['alertname'] ?? ''), ...filter],
    })),
    ...others.map(({ commonLabels, key }) => ({
      ...search,
      problem: key,
      filter: [...filter, ...matchersOfLabels(commonLabels)],
    })),
  ];
}

export function targetOfAlert(explanation: Explanation | undefined): AckTarget | undefined {
  if (explanation === undefined) return undefined;
  if (explanation.alert.state !== 'firing' && explanation.isEndDelayed !== true) return undefined;
  const { fingerprint, labels } = explanation.alert;
  return {
    name: labels['alertname'] ?? 'this alert',
    labels,
    selections: [{ fingerprints: [fingerprint] }],
    ack: explanation.acknowledgement ?? null,
  };
}
