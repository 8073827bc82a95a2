/**
 * If two replicas send the same notification, both count it as a duplicate, even if they did not know
 * about each other at that moment.
 */
import { clusterMetrics } from '@tocsin/cluster-core';
import type { AlertmanagerProcess } from '../world/alertmanager-process.ts';
import type { Checker, Violation } from './checker.ts';

export const counted: Checker = ({ universe, lengthMs }) => {
  // Counters start at 0 after a restart, and foreign peers have none.
  const replicas = universe.alertmanagers.filter(
    ({ incarnation, isForeign, state }) => incarnation === 1 && !isForeign && state === 'up',
  );
  return replicas.flatMap((replica) =>
    replicas
      .filter((peer) => peer !== replica)
      .flatMap((peer): Violation[] => {
        const sentByPeer = sentBy(peer);
        const duplicates = [...sentBy(replica)].filter((id) => sentByPeer.has(id)).length;
        const value = replica.meter.value(clusterMetrics.duplicates, { peer: peer.name });
        // The counter may be higher: if both requests arrive in the same millisecond, the receivers send only
        // one of them.
        if (value >= duplicates) return [];
        const what = `${replica.name} and ${peer.name} both sent ${duplicates} messages, and ${replica.name} counted ${value}`;
        return [{ claim: 'duplicates are counted', at: lengthMs, what }];
      }),
  );
};

/** IDs of notifications that arrived from this replica and that it knows to be delivered. */
function sentBy({ name, events, universe }: AlertmanagerProcess): ReadonlySet<string> {
  const delivered = new Set(
    events.flatMap(({ event: { decision } }) =>
      decision.type === 'delivered' ? [decision.notificationId] : [],
    ),
  );
  const arrived = universe.sink.arrivals.filter(({ by, id }) => by === name && delivered.has(id));
  return new Set(arrived.map(({ id }) => id));
}
