/** Starts the Prometheus server of a world with troubles, and describes that world for the checks of the guarantee. */
import type { Random } from '@tocsin/kernel';
import type { PlannedSilence } from './checkers/checker.ts';
import type { Message, Mute, Story } from './guarantee/story.ts';
import type { Plan } from './run.ts';
import { fingerprintOf, sentByPrometheus, sentByRule, storyOf, type Labelled } from './story-of.ts';
import { timings } from './timings.ts';
import { CAUSE, HEARTBEAT, seriesOf, SYMPTOM, vanishingFrom, type Trouble } from './workload.ts';
import type { Series } from './world/prometheus.ts';
import type { Topology, Universe } from './world/universe.ts';

const CHANNEL = 'the sink';

const nameOf = ({ labels }: Series): string => `${labels['alertname']}/${labels['instance']}`;

/** Must be called before the run. The result must be called after it. */
export function startTroubles(
  universe: Universe,
  { prometheus: targets, toChat }: Topology,
  troubles: readonly Trouble[],
  random: Random,
  senderOutages: Plan['senderOutages'] = [],
): (plan: Plan, silences: readonly PlannedSilence[]) => Story {
  const byName = new Map<string, Series>();
  for (const each of troubles.map(seriesOf)) {
    const earlier = byName.get(nameOf(each))?.episodes ?? [];
    byName.set(nameOf(each), { ...each, episodes: [...earlier, ...each.episodes] });
  }
  const allSeries = [...byName.values()];
  const pushed = [
    HEARTBEAT,
    vanishingFrom(random),
    ...(targets === undefined ? [] : [CAUSE, SYMPTOM, ...allSeries]),
  ];
  universe.prometheus.start({
    series: pushed,
    targets: targets ?? 'all',
    // The twin has no heartbeat, so its alerts would time out in an outage.
    hasTwin: targets !== undefined && senderOutages.length === 0,
    outages: senderOutages,
  });
  return ({ faults, skewMs = new Map() }, silences) => {
    const { groupIntervalMs, hasStormDigest, peerTimeoutMs, processes, sink } = universe;
    const timers = { ...timings, groupIntervalMs, peerTimeoutMs };
    const outages = faults
      .filter(({ kind }) => kind === 'source')
      .map(({ at, until }) => ({ from: at, until }));
    const subjects = [...new Set([...pushed, ...allSeries])].map((series): Labelled => {
      const { labels } = series;
      const isPage = labels['severity'] === 'page';
      return {
        name: nameOf(series),
        group: toChat === true ? nameOf(series) : `${labels['alertname']}${isPage ? ' (page)' : ''}`,
        labels,
        channels: [{ name: CHANNEL, sendsResolved: true, hasDigest: hasStormDigest && !isPage }],
        timers,
        isHeartbeat: series === HEARTBEAT,
        mutes: silences.filter(({ instance }) => instance === labels['instance']).map(muteOf),
        inhibitedBy: series === SYMPTOM ? nameOf(CAUSE) : undefined,
        acknowledgements: [],
        ...(pushed.includes(series)
          ? sentByPrometheus(universe, labels)
          : sentByRule(series.episodes, outages)),
      };
    });
    const known = new Map(subjects.map((subject) => [fingerprintOf(subject), subject]));
    const names = (fingerprints: readonly string[]): readonly string[] =>
      fingerprints.map((each) => known.get(each)?.name ?? each);
    const messages = sink.arrivals.map(
      ({ at, answeredAt, by, via, groupKey, firing, resolved }): Message => ({
        at,
        answeredAt,
        by,
        via: processes.find(({ address }) => address === via)?.name ?? '',
        channel: CHANNEL,
        group: known.get(firing[0] ?? resolved[0] ?? '')?.group ?? groupKey,
        firing: names(firing),
        resolved: names(resolved),
      }),
    );
    const skews = [0, ...skewMs.values()];
    return storyOf({
      universe,
      faults,
      timers,
      subjects,
      messages,
      skewMs: Math.max(...skews) - Math.min(...skews),
    });
  };
}

/** A silence lasts for its planned time from the request that was answered. */
function muteOf({ answeredAt = Infinity, at, endedAt = Infinity, expiredAt, until }: PlannedSilence): Mute {
  if (expiredAt !== undefined) return { from: at, until: endedAt, isExpired: true };
  return { from: at, until: until + answeredAt - at, isExpired: false };
}
