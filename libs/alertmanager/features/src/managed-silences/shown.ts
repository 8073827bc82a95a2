/** What Tocsin's own list says about a silence in addition to the fields of API v2. */
import type { AlertmanagerSettings } from '@tocsin/alertmanager-core';
import type { SilenceDetails, Ticket } from '@tocsin/api';
import type { Silence } from '@tocsin/contracts';
import { iso } from '@tocsin/model';
import { formatDuration } from '@tocsin/settings';
import { isWellFormed } from '@tocsin/wire';
import type { SilenceCall } from '../common/silence-changes.ts';
import { managedSilencesOf } from './managed-silences.ts';

/** `hidden` has the number of alerts that each silence hides now, if the caller asked for it. */
export function detailsOf(
  { tenant, settings, now }: SilenceCall,
  silence: Silence,
  hidden: ReadonlyMap<string, number> | undefined,
): SilenceDetails {
  const { silences } = tenant.log;
  const { isUntilResolved, latestEnd, quietMs, recurringId } = managedSilencesOf(tenant).behaviourOf(silence);
  const tickets = ticketsOf(silence.comment, settings);
  return {
    notApplied: silences.unappliedReason(silence.id),
    untilResolved: isUntilResolved,
    latestEndsAt: timeOf(latestEnd),
    endAfterQuiet: quietMs === undefined ? undefined : formatDuration(quietMs),
    recurringID: recurringId,
    tickets: tickets.length === 0 ? undefined : tickets,
    hides: hidden && (hidden.get(silence.id) ?? 0),
    lastHidAt: hidden && timeOf(hidden.has(silence.id) ? now : silences.lastHidAt(silence.id)),
  };
}

const timeOf = (at: number | undefined): string | undefined => (at === undefined ? undefined : iso(at));

/** Anybody can write a comment, so the work of the pattern is limited. */
const SEARCHED_CHARS = 1_000;

export function ticketsOf(comment: string, { ticketLinks }: AlertmanagerSettings): readonly Ticket[] {
  if (ticketLinks === undefined) return [];
  const found = [...comment.slice(0, SEARCHED_CHARS).matchAll(ticketLinks.pattern)];
  return [...new Map(found.map(([id, part = id]) => [id, part]))]
    .filter(([id, part]) => id !== '' && isWellFormed(part))
    .map(([id, part]) => ({ id, url: ticketLinks.url.replaceAll('{id}', encodeURIComponent(part)) }));
}
