/**
 * Sockets for `tocsin doctor`, which examines a cluster without joining it. They use free ports and reach
 * peers by IPv4 and IPv6.
 */
import { outsider, type Examine } from '@tocsin/cluster-core';
import { onAppError, type Clock, type PacketLink, type StreamLink, type Timers } from '@tocsin/kernel';
import { systemResolver } from './resolver.ts';
import { bindGossipSockets } from './sockets.ts';

export interface OutsiderPorts {
  readonly examine: Examine;
  close(): Promise<void>;
}

/** Rejects with AppError `unavailable` when there is no free port. */
export async function openOutsider(seams: {
  readonly clock: Clock;
  readonly timers: Timers;
}): Promise<OutsiderPorts> {
  const four = await bindGossipSockets('0.0.0.0:0');
  const six = await bindGossipSockets('[::]:0').catch(onAppError(() => undefined));
  const packets = six === undefined ? four.packets : both(four.packets, six.packets);
  const links: readonly (PacketLink | StreamLink)[] = [four, six].flatMap((sockets) =>
    sockets === undefined ? [] : [sockets.packets, sockets.streams],
  );
  return {
    examine: outsider({ ...seams, resolver: systemResolver(), packets, streams: four.streams }),
    close: async () => void (await Promise.all(links.map((link) => link.close()))),
  };
}

const both = (four: PacketLink, six: PacketLink): PacketLink => ({
  local: four.local,
  send: (to, packet) => (to.startsWith('[') ? six : four).send(to, packet),
  onPacket: (receive) => {
    four.onPacket(receive);
    six.onPacket(receive);
  },
  close: () => Promise.all([four.close(), six.close()]).then(() => undefined),
});
