import type { HostPort } from '@tocsin/kernel';
import { parseIp } from '@tocsin/wire';
import { formatHostPort, isServiceName, normalHostPort, parseHostPort } from '../memberlist/address.ts';
import type { Resolver } from '../worker/seams.ts';

/** Returns the literal addresses of a value of `--cluster.peer`. Rejects if a lookup fails. */
export async function resolvePeer(resolver: Resolver, peer: string): Promise<readonly HostPort[]> {
  if (!isServiceName(peer)) return addressesOf(resolver, peer);
  const targets = (await resolver.resolveService?.(peer)) ?? [];
  const lists = await Promise.all(targets.map((target) => addressesOf(resolver, target)));
  return [...new Set(lists.flat())];
}

async function addressesOf(resolver: Resolver, target: HostPort): Promise<readonly HostPort[]> {
  const { host, port } = parseHostPort(target, 'cluster peer');
  if (parseIp(host) !== undefined) return [normalHostPort(target, 'cluster peer')];
  const ips = await resolver.resolve(host);
  return ips.map((ip) => normalHostPort(formatHostPort(ip, port), 'resolved cluster peer'));
}
