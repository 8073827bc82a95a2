/** Replays the alerts of a rule test, and returns the messages. */
import {
  replayedAlertmanager,
  loadForReplay,
  replay,
  type RecordedEpisode,
  type RecordedSilence,
  type ReplayOptions,
} from '@tocsin/alertmanager-features';
import { AppError, unexpected } from '@tocsin/kernel';
import { LabelSet, msOf, parseMatcher } from '@tocsin/model';
import { readYaml } from '@tocsin/runtime';
import type { Message, RuleTest, TestDeps } from '@tocsin/scheduler-service';

/** `written` is the text of an alertmanager.yml. Rejects with AppError if it is invalid. */
export async function notificationsOf(
  written: string,
  { clock, timers }: Pick<ReplayOptions, 'clock' | 'timers'>,
  ...[test, sent, to]: Parameters<TestDeps['notify']>
): Promise<readonly Message[]> {
  const loaded = await loadForReplay({ name: test.name, written, readDocument: readYaml });
  const episodes = episodesOf(sent);
  const silences = test.silences.map(silenceOf);
  const { messages, warnings } = await replay(
    loaded,
    {
      source: test.name,
      from: test.start,
      to,
      episodes,
      silences,
      knows: ['annotations', 'silences'],
      warnings: [],
    },
    { alertmanager: replayedAlertmanager, clock, timers, warmUpMs: 0 },
  );
  if (warnings.length > 0) throw AppError.invalid(warnings.join('\n'));
  const labelsOf = (indexes: readonly number[]): readonly LabelSet[] =>
    indexes.flatMap((index) => episodes[index]?.labels ?? []);
  // The integrations of a receiver count as one. Those with `send_resolved` name the most alerts.
  const merged = new Map<string, Message>();
  for (const { at, firing, groupKey, receiver, resolved, routeId } of messages) {
    const key = JSON.stringify([at, receiver, routeId, groupKey]);
    const { firing: knownFiring = [], resolved: knownResolved = [] } = merged.get(key) ?? {};
    if (firing.length + resolved.length > knownFiring.length + knownResolved.length)
      merged.set(key, { at, receiver, firing: labelsOf(firing), resolved: labelsOf(resolved) });
  }
  return [...merged.values()];
}

/** A rule sends a firing alert again and again, each time with a later end. */
function episodesOf(sent: Parameters<TestDeps['notify']>[1]): readonly RecordedEpisode[] {
  const episodes: RecordedEpisode[] = [];
  const latest = new Map<string, number>();
  const setOf = (pairs: readonly { readonly name: string; readonly value: string }[]): LabelSet =>
    LabelSet.of(pairs.map(({ name, value }) => [name, value]));
  for (const { alerts, at } of sent)
    for (const { expiresAt, key, wire } of alerts) {
      const index = latest.get(key) ?? -1;
      const open = episodes[index];
      if (open !== undefined && (open.endsAt ?? at) > at)
        episodes[index] = { ...open, endsAt: expiresAt ?? at };
      else if (expiresAt !== undefined) {
        const times = {
          startsAt: wire.startsAt ? msOf({ offsetMinutes: 0, ...wire.startsAt }) : at,
          receivedAt: at,
          endsAt: expiresAt,
        };
        latest.set(key, episodes.length);
        episodes.push({ labels: setOf(wire.labels), annotations: setOf(wire.annotations), ...times });
      }
    }
  return episodes.sort((left, right) => left.startsAt - right.startsAt);
}

function silenceOf({ from, matchers, to }: RuleTest['silences'][number], index: number): RecordedSilence {
  const id = `silences[${index}]`;
  if (matchers.length === 0) throw unexpected(`${id}.matchers`, 'at least one matcher', matchers);
  if (to <= from) throw AppError.invalid(`${id}: expected "to" to be later than "from"`);
  const matcherSets = [matchers.map((text) => parseMatcher(text, 'fallback').matcher)];
  return { id, matcherSets, startsAt: from, endsAt: to, createdBy: 'test', comment: '' };
}
