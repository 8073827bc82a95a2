import { getProblems, type Explanation, type ShownProblem } from '@tocsin/api';
import { useEndpoint } from '../shared/queries.ts';
import { matchersOfLabels } from '../shared/view.ts';

/** Returns the row that Now would show for this alert alone, so that both pages name the same failures. */
export function useOwnRow(alert: Explanation['alert'] | undefined): ShownProblem | undefined {
  const enabled = alert?.state === 'firing';
  const { data } = useEndpoint(getProblems, { filter: matchersOfLabels(alert?.labels ?? {}) }, { enabled });
  return data?.problems.find(
    ({ example, firing }) => enabled && example === alert.fingerprint && firing === 1,
  );
}
