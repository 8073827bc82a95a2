import { lookup, Resolver as DnsResolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Resolver } from '@tocsin/cluster-core';
import { hostPort } from '@tocsin/transport';

const LOOKUP = { timeout: 2_000, tries: 2 };

/**
 * Resolves host names with the resolver of the system, and returns all IPv4 and IPv6 addresses. The result is
 * empty for a name without addresses. A failed lookup rejects. SRV records are requested from `servers`, by
 * default those of the system, and need their full name.
 */
export function systemResolver(servers?: readonly string[]): Resolver {
  const dns = new DnsResolver(LOOKUP);
  if (servers !== undefined) dns.setServers(servers);
  return {
    async resolve(host) {
      if (isIP(host) !== 0) return [host];
      try {
        return (await lookup(host, { all: true })).map(({ address }) => address);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENODATA') return [];
        throw error;
      }
    },
    resolveService: async (name) =>
      (await dns.resolveSrv(name)).map((record) => hostPort(record.name, record.port)),
  };
}
