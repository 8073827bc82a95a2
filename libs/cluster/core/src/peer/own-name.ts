/** Follows the host name that this member advertises, because its address may change. */
import type { HostPort, Logger } from '@tocsin/kernel';
import { formatHostPort, parseHostPort } from '../memberlist/address.ts';
import type { Resolver } from '../worker/seams.ts';

interface OwnNameDeps {
  readonly resolver: Resolver;
  readonly logger: Logger;
  /** The address that members know at the moment. */
  address(): HostPort;
  moveTo(address: HostPort): void;
}

export class OwnName {
  readonly #deps: OwnNameDeps;
  readonly #name: HostPort;
  #newAddress: HostPort | undefined;

  /** `name` is the configured `host:port`. */
  constructor(deps: OwnNameDeps, name: HostPort) {
    this.#deps = deps;
    this.#name = name;
  }

  /**
   * Changes the advertised address after two lookups in a row have returned the same new one. A DNS server
   * may return several addresses in turn, and the member must not leave and rejoin each time. Never rejects.
   * A failed lookup changes nothing.
   */
  async check(): Promise<void> {
    const { resolver, logger, address, moveTo } = this.#deps;
    try {
      const ips = await resolver.resolve(parseHostPort(this.#name, 'cluster advertise address').host);
      const { port } = parseHostPort(address(), 'cluster advertise address');
      const found = ips.map((ip) => formatHostPort(ip, port));
      const before = this.#newAddress;
      this.#newAddress = found.includes(address()) ? undefined : found[0];
      if (this.#newAddress === undefined || this.#newAddress !== before) return;
      logger.info('The advertised name has a new address; informing the other members', {
        name: this.#name,
        address: before,
      });
      moveTo(before);
    } catch (thrown) {
      logger.debug('Cannot look up the advertised name', { name: this.#name, err: String(thrown) });
    }
  }
}
