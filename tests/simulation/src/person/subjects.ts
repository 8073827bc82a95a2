/** Lists the alerts of a world with people, for the checks of the guarantee. */
import { VALID_MS } from '../guarantee/expectations.ts';
import { without } from '../guarantee/spans.ts';
import type { Channel } from '../guarantee/story.ts';
import { PROBED_MS, sentByPrometheus, sentByRule, type Labelled } from '../story-of.ts';
import type { Universe } from '../world/universe.ts';
import type { Script } from './play.ts';
import {
  CAUSE,
  channelOf,
  CRITICAL,
  HEARTBEAT,
  HEARTBEAT_TIMERS,
  nameOf,
  teamOf,
  type Acknowledgement,
  type Mute,
  type Trouble,
} from './story.ts';

/** A data source that does not answer is reported after a minute. */
const OUTAGE_NOTICED_MS = 60_000 + 3 * PROBED_MS;
/** An evaluation gives up after three queries of 30 seconds. */
const QUERIES_MS = 100_000;

type Named = Pick<Trouble, 'group' | 'instance'>;

export function labelsOf({ group, instance }: Named): Labelled['labels'] {
  const team = teamOf(group);
  return { alertname: group, instance, ...(team !== undefined && { team }) };
}

export function subjectsOf(
  universe: Universe,
  { troubles, sourceOutages, timers, topology }: Script,
  mutes: readonly Mute[],
  acknowledgements: readonly Acknowledgement[],
): readonly Labelled[] {
  const named = (each: Named): Omit<Labelled, keyof ReturnType<typeof sentByRule>> => {
    const { group, instance } = each;
    const isHeartbeat = group === HEARTBEAT;
    const hasDigest = timers.stormPerMinute !== undefined && instance !== CRITICAL;
    const team: readonly Channel[] = [
      { name: channelOf('team', false), sendsResolved: true, hasDigest },
      { name: channelOf('team', true), sendsResolved: true, hasDigest: false },
    ];
    const cause = troubles.find((other) => other.group === CAUSE && other.instance === instance);
    return {
      name: nameOf(each),
      group,
      labels: labelsOf(each),
      isHeartbeat,
      channels: isHeartbeat
        ? [{ name: channelOf('heartbeat', false), sendsResolved: false, hasDigest: false }]
        : team,
      timers: isHeartbeat ? { ...timers, ...HEARTBEAT_TIMERS } : timers,
      mutes: mutes.filter(({ kind, of }) => of === (kind === 'silence' ? instance : group)),
      inhibitedBy: cause === undefined || group === CAUSE ? undefined : nameOf(cause),
      acknowledgements: acknowledgements.filter(({ of }) => of === nameOf(each)),
    };
  };
  const subjects = troubles.map((trouble) => ({
    ...named(trouble),
    ...(trouble.sender === 'rule'
      ? sentByRule(trouble.episodes, sourceOutages)
      : sentByPrometheus(universe, labelsOf(trouble))),
  }));
  if (topology.schedulers === 0) return subjects;
  // The scheduler's heartbeat stops when its data source no longer answers.
  const failures = sourceOutages.filter(({ kind }) => kind !== 'empty');
  const beating = without({ from: 0, until: Infinity }, failures);
  const heartbeat = {
    ...named({ group: HEARTBEAT, instance: '' }),
    ...sentByRule([], failures),
    episodes: beating.map((span) => ({
      statedAt: Infinity,
      timesOutAt: span.until + QUERIES_MS + VALID_MS,
      ...span,
    })),
  };
  const settled = sentByRule([], sourceOutages).blind;
  const outage = {
    ...named({ group: 'DataSourceOutage', instance: '' }),
    reports: undefined,
    episodes: sourceOutages.map((span, index) => ({
      ...span,
      statedAt: settled[index]?.until ?? Infinity,
      timesOutAt: Infinity,
    })),
    detectionMs: OUTAGE_NOTICED_MS,
    // A source that has only lost series is reported if that affects an alert, which the story does not say.
    blind: sourceOutages.filter(({ kind }) => kind === 'empty'),
  };
  return [...subjects, heartbeat, outage];
}
