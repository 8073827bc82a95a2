/**
 * The cluster as a foreign peer sees it, which only supports Alertmanager's gossip: no Hello, no direct
 * entries, no heartbeats, and a single thread. With it, a simulated alertmanager behaves like a foreign peer.
 */
import { noLeases, type ClusterHandlers, type ClusterPort, type ClusterView } from '@tocsin/cluster-core';
import {
  startForeignMember,
  type ForeignMemberOptions,
  type VirtualNetwork,
  type VirtualThread,
  type VirtualWorld,
} from '@tocsin/cluster-core/testing';
import type { Cancel, HostPort } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';

/**
 * Like Alertmanager, waits until three checks in a row find the same number of members. They are ten gossip
 * intervals apart.
 */
const SETTLE_CHECK_MS = 2_000;
const SETTLED_CHECKS = 3;
const REJOIN_MS = 10_000;
const LEAVE_MS = 10_000;

interface ForeignClusterOptions extends ForeignMemberOptions {
  readonly thread: VirtualThread;
  readonly peers: readonly HostPort[];
}

export function foreignCluster(
  world: VirtualWorld,
  network: Pick<VirtualNetwork, 'packets' | 'streams'>,
  options: ForeignClusterOptions,
): ClusterPort {
  const { name, thread, peers } = options;
  let handlers: ClusterHandlers | undefined;
  let status: ClusterView['status'] = 'settling';
  const loops: Cancel[] = [];
  const reportView = (): void => handlers?.onView(view());
  const member = startForeignMember(world, network, {
    ...options,
    onEntries: (channel, entries) => handlers?.onEntries(channel, entries),
    onMembers: reportView,
  });
  const { memberlist } = member;

  function view(): ClusterView {
    const members = memberlist
      .members()
      .map((node) => ({
        name: node.name,
        address: node.hostPort,
        isSelf: node.name === name,
        isTocsin: false,
        isAbsent: false,
      }))
      .toSorted((left, right) => compareUtf8(left.name, right.name));
    return {
      status,
      members,
      position: Math.max(
        0,
        members.findIndex(({ isSelf }) => isSelf),
      ),
    };
  }

  const every = (intervalMs: number, run: () => void): void => {
    const index = loops.length;
    const again = (): void => {
      loops[index] = thread.timers.after(intervalMs, () => {
        run();
        again();
      });
    };
    again();
  };

  const rejoin = (): void => {
    const known = new Set(memberlist.members().map(({ hostPort }) => hostPort));
    for (const peer of peers) if (!known.has(peer)) void memberlist.join(peer).catch(() => undefined);
  };

  const settle = (): void => {
    let [same, count] = [0, 0];
    every(SETTLE_CHECK_MS, () => {
      const now = memberlist.members().length;
      same = now === count ? same + 1 : 0;
      count = now;
      if (same < SETTLED_CHECKS || status === 'ready') return;
      status = 'ready';
      reportView();
    });
  };

  return {
    name,
    leases: noLeases,
    announceStatus: () => undefined,
    facts: () => [],
    seed: (channel, entries) => void member.replicas.merge(channel, entries, world.clock.wall()),
    start: (given) => {
      handlers = given;
      rejoin();
      every(REJOIN_MS, rejoin);
      settle();
      reportView();
      return Promise.resolve();
    },
    broadcast: member.broadcast,
    view,
    barrier: () => undefined,
    leave: async () => {
      await memberlist.leave(LEAVE_MS);
      for (const cancel of loops) cancel();
      memberlist.stop();
    },
  };
}
