/**
 * @module cluster-core/memberlist/address
 *
 * Converts addresses between text (`HostPort`) and the bytes of the protocol. Peers compare the bytes, so an
 * IPv4 address always has 4 of them.
 */
import { AppError } from '@tocsin/kernel';
import type { HostPort } from '@tocsin/kernel';
import { formatIp, parseIp } from '@tocsin/wire';

interface HostAndPort {
  /** IPv6 addresses have no brackets here. */
  readonly host: string;
  readonly port: number;
}

/** Reads `host:port`, with IPv6 addresses in brackets. Throws AppError `invalid` that names `field`. */
export function parseHostPort(text: string, field: string): HostAndPort {
  const match = /^(?:\[([^\]]*)\]|([^:]*)):(\d{1,5})$/.exec(text);
  const port = Number(match?.[3]);
  if (match === null || port > 65_535)
    throw AppError.invalid(`${field}: "${text}" must be host:port, IPv6 in brackets, port 0 to 65535`);
  return { host: match[1] ?? match[2] ?? '', port };
}

/**
 * Whether the peer is a name such as `_cluster._tcp.example.com`, whose SRV records contain hosts and ports
 * (RFC 2782).
 */
export const isServiceName = (peer: string): boolean => /^_[^.:]+\._(tcp|udp)\.[^:]+$/.test(peer);

export function formatHostPort(host: string, port: number): HostPort {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Formats a literal address in the same way as those of peers, so that they can be compared. Names do not
 * change.
 */
export function normalHostPort(text: HostPort, field: string): HostPort {
  const { host, port } = parseHostPort(text, field);
  const ip = parseIp(host);
  return formatHostPort(ip === undefined ? host : (formatIp(ip) ?? host), port);
}

/** Returns `ip:port`, or undefined if the address has neither 4 nor 16 bytes. */
export function hostPortOf(address: Uint8Array, port: number): HostPort | undefined {
  const ip = formatIp(address);
  return ip === undefined ? undefined : formatHostPort(ip, port);
}

export function sameBytes(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && left.every((byte, index) => byte === right[index]);
}
