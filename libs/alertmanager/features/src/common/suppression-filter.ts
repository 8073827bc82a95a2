/** Selects the alerts behind numbers like "401 inhibited" and "inhibits 160 other alerts". */
import { matchesAll } from '@tocsin/alertmanager-config';
import { all, last } from '@tocsin/http-handlers';
import { isInScope, type HttpRequest } from '@tocsin/kernel';
import type { LabelSet, MatcherMode } from '@tocsin/model';
import { parseFilter } from '../http/query.ts';

/** `inhibitor` has the labels of the alert that inhibits the one in question. */
type SuppressionTest = (inhibitor: LabelSet | undefined, isSilenced: boolean) => boolean;

/** Reads `only` and `inhibitedBy`. Returns undefined if neither is given. Throws AppError `invalid`. */
export function suppressionFilter(request: HttpRequest, mode: MatcherMode): SuppressionTest | undefined {
  const only = last(request, 'only') || undefined;
  const matchers = parseFilter(all(request, 'inhibitedBy'), mode, 'inhibitedBy');
  if (only === undefined && matchers.length === 0) return undefined;
  return (inhibitor, isSilenced) => {
    if (inhibitor === undefined) return only === 'silenced' && matchers.length === 0 && isSilenced;
    if (only === 'silenced') return false;
    // Otherwise callers could find out the labels of an alert outside of their scope by guessing.
    return matchers.length === 0 || (isInScope(request.scope, inhibitor) && matchesAll(matchers, inhibitor));
  };
}
