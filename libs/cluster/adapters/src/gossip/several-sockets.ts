/** Makes the sockets of several listen addresses look like one pair to the gossip protocol. */
import { parseHostPort } from '@tocsin/cluster-core';
import { AppError, type HostPort } from '@tocsin/kernel';
import { hostPort, isLoopbackHost } from '@tocsin/transport';
import { parseIp } from '@tocsin/wire';
import { hostOf, isAnyAddress } from './advertise.ts';
import type { GossipSockets } from './sockets.ts';

export interface SeveralSockets extends Omit<GossipSockets, 'local'> {
  /** The listen addresses with their actual ports. */
  readonly bound: readonly HostPort[];
}

/** Listens on all addresses or on none. Rejects with the error of `bind`. */
export async function bindAll(
  addresses: readonly HostPort[],
  bind: (address: HostPort) => Promise<GossipSockets>,
): Promise<SeveralSockets> {
  const all: GossipSockets[] = [];
  try {
    for (const address of new Set(addresses.map(withUsualWildcard))) all.push(await bind(address));
  } catch (error) {
    await Promise.all(all.map(closeSockets));
    throw error;
  }
  const [first] = all;
  if (first === undefined) throw AppError.invalid('--cluster.listen-address: expected at least one address');
  const { packets, streams } = all.length === 1 ? first : combine(first, all);
  return { packets, streams, bound: all.map(({ local }) => local) };
}

export async function closeSockets({ packets, streams }: Omit<GossipSockets, 'local'>): Promise<void> {
  await Promise.all([packets.close(), streams.close()]);
}

/** `0.0.0.0` and `::` both listen on IPv4 and IPv6, so the second one would find its port in use. */
function withUsualWildcard(address: HostPort): HostPort {
  const { host, port } = parseHostPort(address, 'cluster listen address');
  return isAnyAddress(host) ? hostPort('0.0.0.0', port) : address;
}

function combine(first: GossipSockets, all: readonly GossipSockets[]): GossipSockets {
  const { local } = first;
  const nearest = (to: HostPort): GossipSockets =>
    all.reduce((best, each) => (nearness(each.local, to) > nearness(best.local, to) ? each : best));
  return {
    local,
    packets: {
      local,
      send: (to, packet) => nearest(to).packets.send(to, packet),
      onPacket: (receive) => all.forEach(({ packets }) => packets.onPacket(receive)),
      close: async () => void (await Promise.all(all.map(({ packets }) => packets.close()))),
    },
    streams: {
      local,
      dial: (to, timeoutMs) => first.streams.dial(to, timeoutMs),
      onStream: (accept) => all.forEach(({ streams }) => streams.onStream(accept)),
      close: async () => void (await Promise.all(all.map(({ streams }) => streams.close()))),
    },
  };
}

/** Counts the leading bytes that two addresses share. Returns -1 if no packet can go from one to the other. */
function nearness(local: HostPort, to: HostPort): number {
  const [from, target] = [hostOf(local), hostOf(to)];
  if (isAnyAddress(from)) return Infinity;
  if (from.includes(':') !== target.includes(':') || (isLoopbackHost(from) && !isLoopbackHost(target)))
    return -1;
  const targetBytes = parseIp(target);
  const shared = parseIp(from)?.findIndex((byte, index) => byte !== targetBytes?.[index]) ?? 0;
  return shared === -1 ? Infinity : shared;
}
