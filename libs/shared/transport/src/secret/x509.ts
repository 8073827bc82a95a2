/** Encodes X.509 certificates (RFC 5280) of one fixed structure as DER. OpenSSL reads and verifies them. */
import { randomBytes, sign, X509Certificate, type KeyObject } from 'node:crypto';

export interface Authority {
  readonly name: string;
  readonly key: KeyObject;
}

const der = (tag: number, ...parts: readonly Uint8Array[]): Buffer => {
  const body = Buffer.concat(parts);
  const { length } = body;
  const header = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.of(tag, ...header), body]);
};
const sequence = (...parts: readonly Uint8Array[]): Buffer => der(0x30, ...parts);
const octets = (bytes: Uint8Array): Buffer => der(0x04, bytes);
const bits = (bytes: Uint8Array): Buffer => der(0x03, Buffer.of(0), bytes);
const identifier = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'));
const TRUE = der(0x01, Buffer.of(255));

const ECDSA_SHA256 = sequence(identifier('2a8648ce3d040302'));
const COMMON_NAME = identifier('550403');
const nameOf = (text: string): Buffer =>
  sequence(der(0x31, sequence(COMMON_NAME, der(0x0c, Buffer.from(text)))));
const VALIDITY = sequence(der(0x17, Buffer.from('000101000000Z')), der(0x18, Buffer.from('20991231235959Z')));
/** The critical extension "basic constraints", which allows signing certificates. */
export const isAuthority: Buffer = sequence(identifier('551d13'), TRUE, octets(sequence(TRUE)));

/** The extension "subject alternative name". `ip` is an IPv4 address. */
export function alternativeNames({
  dns,
  ip,
  uri,
}: Partial<Record<'dns' | 'ip' | 'uri', string | undefined>>): Buffer {
  const names = [
    ...(dns === undefined ? [] : [der(0x82, Buffer.from(dns))]),
    ...(uri === undefined ? [] : [der(0x86, Buffer.from(uri))]),
    ...(ip === undefined ? [] : [der(0x87, Buffer.from(ip.split('.').map(Number)))]),
  ];
  return sequence(identifier('551d11'), octets(sequence(...names)));
}

/** Returns the certificate in PEM format. All keys must be on the curve P-256. */
export function certificate({
  subject,
  publicKey,
  authority,
  extensions,
}: {
  readonly subject: string;
  readonly publicKey: KeyObject;
  readonly authority: Authority;
  readonly extensions: readonly Uint8Array[];
}): string {
  // A first byte of 1 keeps the number positive and without leading zeros.
  const serial = der(0x02, Buffer.of(1), randomBytes(15));
  const body = sequence(
    der(0xa0, der(0x02, Buffer.of(2))),
    serial,
    ECDSA_SHA256,
    nameOf(authority.name),
    VALIDITY,
    nameOf(subject),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(...extensions)),
  );
  const signed = sequence(body, ECDSA_SHA256, bits(sign('sha256', body, authority.key)));
  return new X509Certificate(signed).toString();
}
