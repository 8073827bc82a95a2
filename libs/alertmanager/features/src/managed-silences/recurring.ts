/** `/api/v2/tocsin/silences/recurring`. */
import type { Input, postRecurringSilence, ShownRecurringSilence } from '@tocsin/api';
import {
  AppError,
  areMatchersInScope,
  isLimitedCaller,
  nextSlice,
  requireMatchersInScope,
  requireShareOfQuota,
} from '@tocsin/kernel';
import { iso } from '@tocsin/model';
import { occurrenceId, sampleOccurrence, type RecurringSilence } from './occurrences.ts';
import { windowsOf } from './schedule.ts';
import { shownMatcher } from '../common/shown-silences.ts';
import {
  checkSilence,
  requireShareOfSilences,
  silenceSettings,
  withAuthor,
  type SilenceCall,
} from '../common/silence-changes.ts';
import { descriptionOf, matcherSetsOf } from './fields.ts';
import { managedSilencesOf, RECURRING_MAX } from './managed-silences.ts';
import { ticketsOf } from './shown.ts';

const UPCOMING_MS = 14 * 86_400_000;

export async function listRecurring(call: SilenceCall): Promise<readonly ShownRecurringSilence[]> {
  const shown: ShownRecurringSilence[] = [];
  for (const each of managedSilencesOf(call.tenant)
    .recurring()
    .toSorted((a, b) => a.createdAt - b.createdAt)) {
    if (areMatchersInScope(call.request.scope, [each.matchers])) shown.push(shownRecurring(call, each));
    // Calculations with time zones are slow, and notifications must not wait for them.
    await nextSlice(call.tenant.parts.timers, 'history');
  }
  return shown;
}

export async function saveRecurring(
  call: SilenceCall,
  body: Input<typeof postRecurringSilence>['body'],
): Promise<ShownRecurringSilence> {
  const { tenant, request, settings, now, newId } = call;
  const replaced = body.id === undefined ? undefined : findRecurring(call, body.id);
  const { createdBy, comment, annotations } = withAuthor(call, descriptionOf(body));
  const recurring: RecurringSilence = {
    id: newId(),
    matchers: matcherSetsOf(body, settings.matcherMode, 1).flat(),
    schedule: body.schedule,
    createdAt: Math.floor(now),
    createdBy,
    comment,
    annotations: annotations.toObject(),
    skippedDays: replaced === undefined ? [] : managedSilencesOf(tenant).skippedDays(replaced, now),
  };
  checkSilence(call, sampleOccurrence(recurring, silenceSettings(call).policy));
  if (replaced === undefined && isLimitedCaller(request)) requireShare(call, createdBy);
  await managedSilencesOf(tenant).addRecurring(recurring, replaced);
  request.audit?.({ object: recurring.id, before: replaced, after: recurring });
  return shownRecurring(call, recurring);
}

/** Occurrences are never refused, so they count in advance against a limit on the number of silences. */
function requireShare(call: SilenceCall, author: string): void {
  const managed = managedSilencesOf(call.tenant);
  const all = managed.recurring();
  const owned = all.filter(({ createdBy }) => createdBy === author).length;
  requireShareOfQuota({ what: 'recurring silences', max: RECURRING_MAX, used: all.length, owned });
  requireShareOfSilences(call, author, (owned + 1) * managed.occurrencesKept);
}

export async function deleteRecurring(call: SilenceCall, id: string): Promise<void> {
  const recurring = findRecurring(call, id);
  await managedSilencesOf(call.tenant).deleteRecurring(recurring.id);
  call.request.audit?.({ object: recurring.id, before: recurring });
}

function findRecurring({ tenant, request }: SilenceCall, id: string): RecurringSilence {
  const found = managedSilencesOf(tenant)
    .recurring()
    .find((each) => each.id === id);
  if (found === undefined)
    throw new AppError('not-found', `recurring silence ${JSON.stringify(id.slice(0, 64))} not found`);
  requireMatchersInScope(request.scope, [found.matchers]);
  return found;
}

function shownRecurring(
  { tenant, settings, now }: SilenceCall,
  recurring: RecurringSilence,
): ShownRecurringSilence {
  const { id, matchers, schedule, createdBy, comment, annotations } = recurring;
  const skipped = managedSilencesOf(tenant).skippedDays(recurring, now);
  const upcoming = [];
  for (const { day, startsAt, endsAt } of windowsOf(schedule, now)) {
    if (upcoming.length > 0 && startsAt > now + UPCOMING_MS) break;
    if (skipped.includes(day)) continue;
    upcoming.push({
      silenceID: occurrenceId(id, day),
      startsAt: iso(startsAt),
      endsAt: iso(endsAt),
    });
  }
  const tickets = ticketsOf(comment, settings);
  return {
    id,
    matchers: matchers.map(shownMatcher),
    schedule,
    createdBy,
    comment,
    annotations,
    tickets,
    upcoming,
  };
}
