/** Selects silences for a request, and gives them the form of API v2. */
import type { ShownMatcher, ShownSilence, SilenceDetails } from '@tocsin/api';
import { silenceState, type Silence, type SilenceMatcher, type SilenceState } from '@tocsin/contracts';
import { areMatchersInScope, type WallMs } from '@tocsin/kernel';
import { formatMillis } from '@tocsin/model';
import { filters, flag } from '../http/query.ts';
import type { SilenceCall } from './silence-changes.ts';

const STATES: readonly SilenceState[] = ['active', 'pending', 'expired'];

export function querySilences({ tenant, request, settings, now }: SilenceCall): readonly Silence[] {
  const filter = filters(request, settings.matcherMode);
  const states = new Set(STATES.filter((state) => flag(request, state, true)));
  return tenant.log.silences
    .query({ filter, states }, now)
    .filter(({ matcherSets }) => areMatchersInScope(request.scope, matcherSets));
}

export const silenceJson = (silence: Silence, now: WallMs): string =>
  JSON.stringify(shownSilence(silence, now));

/**
 * The fields have upstream's order. Tocsin adds the details, and `matcherSets` if there are several;
 * `matchers` holds the first of them.
 */
export function shownSilence(silence: Silence, now: WallMs, details?: SilenceDetails): ShownSilence {
  const sets = silence.matcherSets.map((set) => set.map(shownMatcher));
  return {
    id: silence.id,
    status: { state: silenceState(silence, now) },
    updatedAt: formatMillis(silence.updatedAt),
    ...(silence.annotations.size === 0 ? {} : { annotations: silence.annotations.toObject() }),
    comment: silence.comment,
    createdBy: silence.createdBy,
    endsAt: formatMillis(silence.endsAt),
    matchers: sets[0] ?? [],
    ...(sets.length > 1 ? { matcherSets: sets } : {}),
    startsAt: formatMillis(silence.startsAt),
    ...details,
  };
}

export const shownMatcher = ({ name, type, value }: SilenceMatcher): ShownMatcher => ({
  isEqual: type === '=' || type === '=~',
  isRegex: type === '=~' || type === '!~',
  name,
  value,
});
