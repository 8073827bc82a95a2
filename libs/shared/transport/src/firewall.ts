/**
 * @module transport/firewall
 *
 * Blocks addresses that receivers must not reach. Otherwise, anyone who can edit a configuration could read
 * services that are only open to this machine. Host names are checked when a connection is made, by the
 * addresses that they resolve to, so neither DNS nor a redirect can bypass the firewall.
 */
import { lookup as resolve } from 'node:dns';
import { BlockList, isIP, type LookupFunction } from 'node:net';
import { AppError } from '@tocsin/kernel';
import { parseIp } from '@tocsin/wire';

/** Loopback, link-local, private and multicast networks (RFC 1122, 1918, 3879, 3927, 4193, 4291, 6598, 6890). */
const PRIVATE = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.168.0.0/16',
  '224.0.0.0/4',
  '255.255.255.255/32',
  '::/127',
  'fc00::/7',
  'fe80::/10',
  'fec0::/10',
  'ff00::/8',
] as const;

interface FirewallOptions {
  readonly blocksPrivateAddresses: boolean;
  /** For example `10.0.0.0/8` or `2001:db8::/32`. */
  readonly blockedNetworks: readonly string[];
}

export interface TenantFirewallOptions extends FirewallOptions {
  /** The private networks that tenants may reach. */
  readonly tenantNetworks: readonly string[];
}

const BLOCK_FLAG = '--receivers.firewall.block-cidr-networks';
const TENANT_FLAG = '--receivers.firewall.tenant-networks';

export class Firewall {
  readonly #blocks: (address: string) => boolean;
  readonly #refusal: () => AppError;

  private constructor(blocks: (address: string) => boolean, reason: string) {
    this.#blocks = (address) => isIP(address) !== 0 && [address, ...ipv4Inside(address)].some(blocks);
    this.#refusal = () => new AppError('permission', `the address of this host is blocked for ${reason}`);
  }

  /** Returns undefined when nothing is blocked. Throws AppError `invalid` for an invalid network. */
  static of({ blocksPrivateAddresses, blockedNetworks }: FirewallOptions): Firewall | undefined {
    const networks = [...(blocksPrivateAddresses ? PRIVATE : []), ...blockedNetworks];
    if (networks.length === 0) return undefined;
    return new Firewall(networkMatcher(networks, BLOCK_FLAG), 'receivers (--receivers.firewall…)');
  }

  /** For receivers that tenants have written. It blocks at least what the one for all receivers blocks. */
  static forTenants(options: TenantFirewallOptions): Firewall {
    const isPrivate = networkMatcher(PRIVATE, BLOCK_FLAG);
    const isBlocked = networkMatcher(options.blockedNetworks, BLOCK_FLAG);
    const isAllowed = networkMatcher(options.tenantNetworks, TENANT_FLAG);
    return new Firewall(
      (address) =>
        isBlocked(address) || (isPrivate(address) && (options.blocksPrivateAddresses || !isAllowed(address))),
      `receivers that tenants write through the API (${TENANT_FLAG}, --tenants.trusted)`,
    );
  }

  /** Resolves with false for a name that cannot be resolved. */
  readonly isBlocked = (host: string): Promise<boolean> =>
    this.addressOf(host).then(
      () => false,
      (error: unknown) => error instanceof AppError,
    );

  /**
   * Throws AppError `permission` for a blocked IP address. Host names pass here, because `lookup` checks
   * them.
   */
  check(host: string): void {
    if (this.#blocks(host.replace(/^\[|\]$/g, ''))) throw this.#refusal();
  }

  /**
   * Resolves a host to an address that is not blocked. Rejects like `check`, or when the name cannot be
   * resolved.
   */
  addressOf(host: string): Promise<string> {
    return new Promise((resolved, reject) => {
      this.check(host);
      this.lookup(host.replace(/^\[|\]$/g, ''), {}, (error, address) => {
        if (error === null && typeof address === 'string') resolved(address);
        else reject(error ?? this.#refusal());
      });
    });
  }

  /** Pass this to `net.connect`. */
  readonly lookup: LookupFunction = (name, options, done) => {
    resolve(name, { ...options, all: true }, (error, found) => {
      const allowed = error === null ? found.filter(({ address }) => !this.#blocks(address)) : [];
      const [first] = allowed;
      if (first === undefined) done(error ?? this.#refusal(), '');
      else if (options.all === true) done(null, allowed);
      else done(null, first.address, first.family);
    });
  };
}

/** Returns a function that tells whether an IP address is in one of the networks. `flag` names them in errors. */
export function networkMatcher(networks: readonly string[], flag: string): (address: string) => boolean {
  const list = new BlockList();
  for (const network of networks) {
    const [address = '', bits = ''] = network.split('/');
    const family = isIP(address);
    if (family === 0 || !/^\d{1,3}$/.test(bits) || Number(bits) > (family === 4 ? 32 : 128))
      throw AppError.invalid(`${flag}: expected a network like 10.0.0.0/8, found ${JSON.stringify(network)}`);
    list.addSubnet(address, Number(bits), family === 4 ? 'ipv4' : 'ipv6');
  }
  return (address) => list.check(address, isIP(address) === 4 ? 'ipv4' : 'ipv6');
}

/** Returns the IPv4 addresses to which a gateway or a tunnel would pass the packets for an IPv6 address. */
function ipv4Inside(address: string): readonly string[] {
  const bytes = parseIp(address);
  if (bytes?.length !== 16) return [];
  const hex = Buffer.from(bytes).toString('hex');
  const at = (start: number, mask = 0): string =>
    bytes
      .subarray(start, start + 4)
      .map((byte) => byte ^ mask)
      .join('.');
  // 6to4 (RFC 3056) has the address after its prefix. Teredo (RFC 4380) has a server, and an inverted client.
  if (hex.startsWith('2002')) return [at(2)];
  if (hex.startsWith('20010000')) return [at(4), at(12, 0xff)];
  // NAT64 for local use (RFC 8215) ends with zeros if its prefix is shorter than 96 bits.
  if (hex.startsWith('0064ff9b0001')) return hex.endsWith('000000') ? [at(9), at(12)] : [at(12)];
  return ENDS_WITH_IPV4.test(hex) ? [at(12)] : [];
}

/** Compatible, mapped and translated addresses (RFC 4291, 2765), NAT64 (RFC 6052) and ISATAP (RFC 5214). */
const ENDS_WITH_IPV4 = /^(?:0{24}(?!0{7}[01])|0{20}ffff|0{16}ffff0000|0064ff9b0{16}|.{16}0[02]005efe)/;
