/**
 * Finds receivers replicas in DNS: `dns:///receivers:9098` stands for every address of the name.
 *
 * A lookup that fails or finds nothing changes nothing, because an outage of DNS must not stop notifications.
 * While a replica is unreachable, the names are looked up every second, since it may have been replaced by one
 * with another address.
 */
import { formatHostPort } from '@tocsin/cluster-core';
import {
  AppError,
  delay,
  messageOf,
  type Cancel,
  type HostPort,
  type RpcLink,
  type Seams,
} from '@tocsin/kernel';
import type { ReceiversClient } from './receivers-client.ts';

const REFRESH_MS = 15_000;
const URGENT_REFRESH_MS = 1_000;
/** The start of the alertmanager waits this long for the first lookup. */
const START_WAIT_MS = 2_000;

interface ReceiversName {
  readonly host: string;
  readonly port: number;
}

export interface ReceiversDns {
  readonly names: readonly ReceiversName[];
  /** Returns the IP addresses of a host. Rejects if the lookup fails. */
  readonly resolve: (host: string) => Promise<readonly string[]>;
  readonly dial: (address: HostPort) => RpcLink;
}

/** Reads `dns:///name:port`. Returns undefined for any other text. */
export function parseReceiversName(address: string): ReceiversName | undefined {
  const [, host, digits] = /^dns:\/\/\/([\w.-]+):(\d+)$/.exec(address) ?? [];
  const port = Number(digits);
  return host === undefined || port < 1 || port > 65_535 ? undefined : { host, port };
}

export class ReceiversDiscovery {
  readonly #dns: ReceiversDns;
  readonly #client: ReceiversClient;
  readonly #deps: Seams;
  /** The last successful result for each name. */
  readonly #found = new Map<ReceiversName, readonly HostPort[]>();
  readonly #failing = new Set<ReceiversName>();
  #cancel: Cancel = () => undefined;
  #isStopped = false;

  constructor(dns: ReceiversDns, client: ReceiversClient, deps: Seams) {
    this.#dns = dns;
    this.#client = client;
    this.#deps = deps;
  }

  /** Never rejects, because the receivers may start later than the alertmanager. */
  start(): Promise<void> {
    return Promise.race([this.#refresh(), delay(this.#deps.timers, START_WAIT_MS)]);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  async #refresh(): Promise<void> {
    await Promise.all(this.#dns.names.map((name) => this.#lookUp(name)));
    if (this.#isStopped) return;
    this.#client.setDiscovered(new Set([...this.#found.values()].flat()), this.#dns.dial);
    this.#refreshWithin(REFRESH_MS);
  }

  #refreshWithin(leftMs: number): void {
    this.#cancel = this.#deps.timers.after(URGENT_REFRESH_MS, () => {
      if (leftMs <= URGENT_REFRESH_MS || this.#client.isMissingReplicas) void this.#refresh();
      else this.#refreshWithin(leftMs - URGENT_REFRESH_MS);
    });
  }

  async #lookUp(name: ReceiversName): Promise<void> {
    try {
      const ips = await this.#dns.resolve(name.host);
      if (ips.length === 0) throw new AppError('not-found', 'the name has no address');
      this.#found.set(
        name,
        ips.map((ip) => formatHostPort(ip, name.port)),
      );
      this.#failing.delete(name);
    } catch (cause) {
      if (this.#failing.has(name)) return;
      this.#failing.add(name);
      this.#deps.logger.warn(
        'Cannot look up receivers replicas; continuing with those found before. Check --receivers.address',
        { name: name.host, known: this.#found.get(name)?.length ?? 0, err: messageOf(cause) },
      );
    }
  }
}
