/**
 * @module cluster-adapters/gossip/advertise
 *
 * Chooses the address that is advertised to peers (tests/conformance/spec/gossip.md 3.2): the configured one, otherwise
 * the listen address, otherwise an address of this machine.
 *
 * A machine often has several addresses, and the default route says little about where the peers are. In
 * Docker Swarm it leads to a bridge that other nodes cannot reach. So we prefer the source address of the route
 * to the peers, and rank the interfaces as Alertmanager does only if no peer is known.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { formatHostPort, parseHostPort, resolvePeer, type Resolver } from '@tocsin/cluster-core';
import { AppError, messageOf, withTimeout, type HostPort, type Timers } from '@tocsin/kernel';
import { networkMatcher, isLoopbackHost } from '@tocsin/transport';
import { formatIp, parseIp } from '@tocsin/wire';

export interface InterfaceAddress {
  readonly name: string;
  readonly address: string;
  /** The length of the network prefix in bits. */
  readonly prefixBits: number;
  readonly isInternal: boolean;
}

export interface AdvertiseInput {
  /** `--cluster.advertise-address` with a resolved host name, or empty. */
  readonly explicit: string;
  /** The listen addresses with their actual ports. */
  readonly bound: readonly HostPort[];
  /** The result of `sourcesTowards`. */
  readonly sources: readonly string[];
  readonly allowsPublic: boolean;
  readonly interfaces: readonly InterfaceAddress[];
  /** The interface of the default route, or empty if it is unknown. */
  readonly defaultInterface: string;
}

/**
 * Resolves the host name of an advertised address. Returns the IP address and also the name, which has to be
 * resolved again later. The name is empty if the address was already an IP address or is not configured. If
 * the name does not exist yet, this waits for it. Rejects with AppError `unavailable`.
 */
export async function resolveAdvertised(
  explicit: string,
  resolver: Resolver,
  waitMs: number,
): Promise<{ readonly explicit: string; readonly advertiseName: HostPort }> {
  if (explicit === '') return { explicit, advertiseName: '' };
  const { host, port } = parseHostPort(explicit, '--cluster.advertise-address');
  if (host === '' || parseIp(host) !== undefined) return { explicit, advertiseName: '' };
  const giveUpAt = performance.now() + waitMs;
  for (;;) {
    const found = await resolver.resolve(host).catch((cause: unknown) => messageOf(cause));
    if (typeof found !== 'string' && found[0] !== undefined)
      return { explicit: formatHostPort(found[0], port), advertiseName: explicit };
    if (performance.now() + CHECK_INTERVAL_MS > giveUpAt) {
      const why = typeof found === 'string' ? found : 'the name has no address';
      throw new AppError(
        'unavailable',
        `--cluster.advertise-address: cannot resolve ${host} (${why}); use a name that this machine can resolve, or an IP address`,
      );
    }
    await new Promise((resolve) => void setTimeout(resolve, CHECK_INTERVAL_MS));
  }
}

const CHECK_INTERVAL_MS = 1_000;

/** The start waits this long for the addresses of a peer. */
const LOOKUP_MS = 2_000;

/**
 * Returns the IP addresses from which this machine reaches the peers, the best one first. Sends nothing to the
 * peers and never rejects.
 */
export async function sourcesTowards(
  peers: readonly string[],
  resolver: Resolver,
  timers: Timers,
): Promise<readonly string[]> {
  const lookups = peers.map((peer) =>
    withTimeout(timers, LOOKUP_MS, peer, resolvePeer(resolver, peer)).catch(() => []),
  );
  const hosts = new Set((await Promise.all(lookups)).flat().map(hostOf));
  const sources = new Set((await Promise.all([...hosts].map(sourceTowards))).flat());
  // If this machine is in the list of peers, the others already use that address.
  return [...sources].sort((a, b) => Number(hosts.has(b)) - Number(hosts.has(a)) || isIP(a) - isIP(b));
}

/** Connecting a UDP socket only selects a route. The result is empty if there is none. */
async function sourceTowards(host: string): Promise<readonly string[]> {
  const socket = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4');
  try {
    socket.connect(DISCARD_PORT, host);
    await once(socket, 'connect');
    return [socket.address().address];
  } catch {
    return [];
  } finally {
    socket.close();
  }
}

const DISCARD_PORT = 9;

/**
 * Returns undefined if this machine has no address that may be advertised. Throws AppError `invalid` for an
 * invalid configured address.
 */
export function chooseAdvertiseAddress(input: AdvertiseInput): HostPort | undefined {
  // Debian resolves the machine's own name to a loopback address, so such a route says nothing about the others.
  const sources = input.sources.filter((each) => !isUnroutable(each) && !isLinkLocal(each));
  const [best = ''] = [
    ...sources.flatMap((source) => input.bound.filter((each) => hostOf(each) === source)),
    ...input.bound.filter((each) => !isLoopbackHost(hostOf(each))),
    ...input.bound,
  ];
  const bound = parseHostPort(best, 'cluster listen address');
  if (input.explicit !== '') {
    const { host, port } = parseHostPort(input.explicit, '--cluster.advertise-address');
    const bytes = parseIp(host);
    if (bytes === undefined)
      throw AppError.invalid(
        `--cluster.advertise-address: "${input.explicit}" must be host:port, with a name or an IP address`,
      );
    return formatHostPort(formatIp(bytes) ?? host, port === 0 ? bound.port : port);
  }
  if (!isAnyAddress(bound.host)) return formatHostPort(bound.host, bound.port);
  const ranked = rank(
    input.interfaces.filter((each) => !each.isInternal && !isLinkLocal(each.address)),
    input.defaultInterface,
  );
  const chosen =
    sources.find((each) => input.allowsPublic || isPrivate(each)) ??
    (ranked.find((each) => isPrivate(each.address)) ?? (input.allowsPublic ? ranked[0] : undefined))?.address;
  return chosen === undefined ? undefined : formatHostPort(chosen, bound.port);
}

export const isAnyAddress = (host: string): boolean => host === '' || host === '0.0.0.0' || host === '::';

/** Tells whether there are peers on other machines that cannot reach the advertised address. */
export function isUnreachableForPeers(advertised: HostPort, peers: readonly HostPort[]): boolean {
  const isLocal = (peer: HostPort): boolean => peer.startsWith('localhost:') || isUnroutable(hostOf(peer));
  return isUnroutable(hostOf(advertised)) && peers.some((peer) => !isLocal(peer));
}

export const hostOf = (address: HostPort): string => address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');

/** Peers on other machines cannot reach loopback and unspecified addresses. */
const isUnroutable = (address: string): boolean => /^127\.|^::1$|^0\.0\.0\.0$|^::$/.test(address);

const isLinkLocal = (address: string): boolean => /^169\.254\.|^fe[89ab]/i.test(address);

/** The ranges of RFC 6890 that an interface can have and that are not reachable from the internet. */
const PRIVATE_RANGES = [
  '10.0.0.0/8',
  '100.64.0.0/10',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '240.0.0.0/4',
  '100::/64',
  '2001:2::/48',
  '2001:10::/28',
  '2001:db8::/32',
  'fc00::/7',
];

const isPrivate = (address: string): boolean => networkMatcher(PRIVATE_RANGES, 'private ranges')(address);

// Prefer the interface of the default route, then IPv4, then the smaller network.
const rank = (all: readonly InterfaceAddress[], defaultInterface: string): InterfaceAddress[] =>
  [...all].sort(
    (a, b) =>
      Number(b.name === defaultInterface) - Number(a.name === defaultInterface) ||
      isIP(a.address) - isIP(b.address) ||
      b.prefixBits - a.prefixBits,
  );

export const machineInterfaces = (): InterfaceAddress[] =>
  Object.entries(networkInterfaces()).flatMap(([name, addresses]) =>
    (addresses ?? []).map(({ address, cidr, internal }) => ({
      name,
      address,
      prefixBits: Number(cidr?.split('/')[1] ?? 0),
      isInternal: internal,
    })),
  );

/** Only works on Linux. On other systems it returns an empty text, and the order of interfaces decides. */
export function defaultRouteInterface(): string {
  try {
    const lines = readFileSync('/proc/net/route', 'utf8').split('\n');
    return lines.map((line) => line.split('\t')).find((fields) => fields[1] === '00000000')?.[0] ?? '';
  } catch {
    return '';
  }
}
