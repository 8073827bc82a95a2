/** Layers between the sockets and the engine: limits for each address, the cluster label, and encryption. */
import type { PacketLink, StreamLink } from '@tocsin/kernel';
import type { GossipConfig } from '../config.ts';
import type { ThrottledWarnings } from '../memberlist/throttled-warnings.ts';
import { guardPackets, guardStreams } from '../memberlist/guard.ts';
import { labelPackets, labelStreams } from '../memberlist/label.ts';
import type { OnRefused, RefusalReason } from '../memberlist/refusals.ts';
import { clusterMetrics } from '../metrics.ts';
import type { GossipCoreDeps } from './seams.ts';
import type { WorkerMeter } from './worker-meter.ts';

export interface WrappedLinks {
  readonly packets: PacketLink;
  readonly streams: StreamLink;
}

/** Applies the layers in the order in which peers remove them. */
export function wrapLinks(
  deps: GossipCoreDeps,
  { label }: GossipConfig,
  refused: OnRefused,
  onPacket: () => void,
): WrappedLinks {
  const { clock, sealing } = deps;
  const packets = labelPackets(guardPackets(counted(deps.packets, onPacket), clock, refused), label, refused);
  const streams = labelStreams(guardStreams(deps.streams, clock, refused), label, refused);
  if (sealing === undefined) return { packets, streams };
  return {
    packets: sealing.packets(packets, refused),
    streams: sealing.streams(streams, refused),
  };
}

const counted = (link: PacketLink, onPacket: () => void): PacketLink => ({
  local: link.local,
  send: (to, packet) => link.send(to, packet),
  onPacket: (receive) =>
    link.onPacket((packet, from) => {
      onPacket();
      receive(packet, from);
    }),
  close: () => link.close(),
});

const ADVICE: Readonly<Partial<Record<RefusalReason, string>>> = {
  rate: 'Too much traffic to the cluster port from one address, more than a replica would send; check what it is',
  label:
    'Refused a message with another cluster label; check --cluster.label, and that clusters do not share peers',
  encryption:
    'Refused a message without encryption or with an unknown key; check --cluster.secret-file of all replicas. `tocsin doctor` also causes this warning',
};

export function refusals(meter: WorkerMeter, complaints: ThrottledWarnings): OnRefused {
  return (reason, from, why) => {
    meter.add(clusterMetrics.refusedMessages, 1, { reason });
    const advice = ADVICE[reason];
    if (advice !== undefined) complaints.warn(advice, { from, why });
  };
}
