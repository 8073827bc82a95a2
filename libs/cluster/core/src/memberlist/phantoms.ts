/**
 * @module cluster-core/memberlist/phantoms
 *
 * Removes phantom members. An Alertmanager that crashes comes back at the same address with a new random name.
 * Its old names remain members until they are found dead, and each of them delays the replicas behind it by a
 * peer timeout.
 *
 * Gossip arrives in any order, so the name that we learned last need not be the living one. We ask instead: a
 * member answers only pings for its own name. When one name answers, the others at that address are dead. If
 * none answers, the usual failure detection decides.
 */
import type { NodeRecord } from './node-table.ts';
import type { Roster } from './roster.ts';

/** To be called when a name is seen for the first time. `answers` must not reject. */
export function removePhantoms(
  roster: Roster,
  { hostPort }: NodeRecord,
  answers: (node: NodeRecord) => Promise<boolean>,
): void {
  const sharing = roster.members().filter((node) => node.hostPort === hostPort);
  if (sharing.length < 2) return;
  const keepOnly = (living: NodeRecord): void => {
    for (const node of sharing)
      if (node !== living && node.hostPort === hostPort)
        roster.onDead({
          type: 'dead',
          node: node.name,
          incarnation: node.incarnation,
          from: roster.self.name,
        });
  };
  if (sharing.includes(roster.self)) return keepOnly(roster.self);
  for (const node of sharing) void answers(node).then((isLiving) => (isLiving ? keepOnly(node) : undefined));
}
