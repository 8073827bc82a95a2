/**
 * @module alertmanager-features/managed-silences/reminders
 *
 * People forget that they silenced something and are surprised when the silence ends. Receivers with
 * `silence_reminder` are notified before. The reminder is an ordinary alert that every replica creates in the same
 * way, so everything that prevents duplicates applies to it, too.
 */
import { REMINDER_ALERTNAME, type ReceiverConfig } from '@tocsin/alertmanager-config';
import type { RawAlert } from '@tocsin/alertmanager-core';
import { formatMatcherSets, silenceState, type Silence } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { addMs, compareInstants, formatNanos, instantOf, LabelSet } from '@tocsin/model';

/**
 * The alerts are created again before this time is over. A reminder that is no longer needed, because the silence
 * was extended or the setting removed, simply times out.
 */
const LIFE_MS = 180_000;

/** Must be called every minute. Silences that last no longer than the time before the end need no reminder. */
export function* silenceReminders(
  receivers: readonly ReceiverConfig[],
  silences: Iterable<Silence>,
  { now, externalUrl }: { readonly now: WallMs; readonly externalUrl: string },
): Generator<RawAlert> {
  const asking = receivers.filter(({ silenceReminderMs }) => silenceReminderMs !== undefined);
  if (asking.length === 0) return;
  const later = instantOf(now + LIFE_MS);
  for (const silence of silences) {
    if (silenceState(silence, now) !== 'active') continue;
    for (const { name, silenceReminderMs = 0 } of asking) {
      const startsAt = addMs(silence.endsAt, -silenceReminderMs);
      if (compareInstants(startsAt, instantOf(now)) > 0) continue;
      if (compareInstants(startsAt, silence.startsAt) > 0)
        yield reminder(silence, name, {
          startsAt,
          endsAt: compareInstants(silence.endsAt, later) < 0 ? silence.endsAt : later,
          externalUrl,
        });
    }
  }
}

function reminder(
  { id, matcherSets, endsAt, comment, createdBy }: Silence,
  receiver: string,
  { externalUrl, ...times }: Pick<RawAlert, 'startsAt' | 'endsAt'> & { readonly externalUrl: string },
): RawAlert {
  return {
    ...times,
    labels: LabelSet.of([
      ['alertname', REMINDER_ALERTNAME],
      ['receiver', receiver],
      ['silence', id],
    ]),
    annotations: LabelSet.of([
      ['summary', `The silence of ${formatMatcherSets(matcherSets)} ends at ${formatNanos(endsAt)}`],
      ['description', `${comment} (${createdBy})`],
    ]),
    generatorUrl: `${externalUrl}/#/silences/${id}`,
    traceparent: '',
  };
}
