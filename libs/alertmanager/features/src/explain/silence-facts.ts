/** Finds the alert that inhibits another one, and the silences that match it. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { InhibitionFacts, SilenceFacts, StoryItem } from '@tocsin/api';
import { silenceState, type Silence } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { iso, msOf, type LabelSet } from '@tocsin/model';
import type { ExplainContext } from './context.ts';

export function inhibitionOf(
  tenant: TenantAlertmanager,
  labels: LabelSet,
  at: WallMs,
): InhibitionFacts | null {
  const inhibition = tenant.running.inhibitor.mutes(labels, at);
  if (inhibition === undefined) return null;
  const source = tenant.alerts.get(inhibition.by);
  return {
    rule: inhibition.rule,
    source: inhibition.by,
    sourceLabels: source === undefined ? {} : source.labels.toObject(),
    sourceStartsAt: source === undefined ? null : iso(msOf(source.startsAt)),
  };
}

/** Silences that ended within this time are listed, too. */
const ENDED_SHOWN_MS = 24 * 3_600_000;
const SHOWN_MAX = 100;
/** Maximum number of pending and expired silences that are checked. Active ones are found with an index. */
const CHECKED_MAX = 20_000;

/**
 * Finds matching silences. For each one it asks what would silence the alert at a time when that silence is
 * active, with the same function that a flush uses.
 */
export function silencesOf(
  { log: { silences } }: TenantAlertmanager,
  labels: LabelSet,
  at: WallMs,
): readonly Silence[] {
  const mutedAt = (instant: WallMs): readonly string[] =>
    silences.mutedBy(labels, labels.fingerprint, instant);
  const found = new Map(mutedAt(at).map((id) => [id, silences.get(id)]));
  let checked = 0;
  for (const silence of silences.entries()) {
    const [starts, ends] = [msOf(silence.startsAt), msOf(silence.endsAt)];
    const isActive = starts < at && at < ends;
    if (isActive || ends <= starts || ends < at - ENDED_SHOWN_MS) continue;
    if (checked++ >= CHECKED_MAX || found.size >= SHOWN_MAX) break;
    const whenActive = Math.min(Math.max(at, starts + 1), ends - 1);
    if (mutedAt(whenActive).includes(silence.id)) found.set(silence.id, silence);
  }
  return [...found.values()]
    .filter((silence) => silence !== undefined)
    .sort((left, right) => msOf(left.startsAt) - msOf(right.startsAt));
}

export const silenceFacts = (silence: Silence, at: WallMs): SilenceFacts => ({
  id: silence.id,
  state: silenceState(silence, at),
  createdBy: silence.createdBy,
  comment: silence.comment,
  startsAt: iso(msOf(silence.startsAt)),
  endsAt: iso(msOf(silence.endsAt)),
});

/**
 * There are no events for the start and end of a silence, so these items are created from the silence itself.
 */
export function silenceItems(
  silences: readonly Silence[],
  { parts, at }: ExplainContext,
): readonly StoryItem[] {
  return silences.flatMap((silence) => {
    const item = (type: string, when: WallMs, text: string): StoryItem[] =>
      when > at
        ? []
        : [
            {
              at: iso(when),
              replica: parts.settings.replica,
              type,
              text,
              receiver: null,
              change: null,
              times: 1,
              lastAt: iso(when),
              traceId: '',
            },
          ];
    return [
      ...item(
        'silence-started',
        msOf(silence.startsAt),
        `silence ${silence.id} (${silence.createdBy}: ${silence.comment}) starts`,
      ),
      ...item(
        'silence-ended',
        msOf(silence.endsAt),
        `silence ${silence.id} (${silence.createdBy}: ${silence.comment}) ends`,
      ),
    ];
  });
}
