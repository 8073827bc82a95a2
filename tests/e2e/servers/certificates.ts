/** Makes X.509 certificates with any flaw that a test asks for. Their dates are fixed. */
import { constants, generateKeyPairSync, randomBytes, sign, type KeyObject } from 'node:crypto';

interface Keys {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export interface Certificate {
  readonly pem: string;
  readonly keyPem: string;
  readonly keys: Keys;
  /** The subject as DER. */
  readonly name: Buffer;
}

export interface Shape {
  readonly name?: Buffer;
  /** Default: a new key on P-256. */
  readonly keys?: Keys;
  readonly hash?: keyof typeof RSA_SIGNATURES;
  /** Two times such as `20000101000000Z`. Default: valid from 2000 to 9999. */
  readonly dates?: readonly [string, string];
  readonly serial?: Buffer;
  /** Without any, the certificate has version 1. */
  readonly extensions?: readonly Buffer[];
}

export function der(tag: number, ...parts: readonly (Uint8Array | string)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = body;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.of(tag, ...size), body]);
}
export const sequence = (...parts: readonly Uint8Array[]): Buffer => der(0x30, ...parts);
export const identifier = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'));
const TRUE = der(0x01, Buffer.of(255));

export const extension = (id: string, value: Buffer, isCritical = false): Buffer =>
  sequence(identifier(id), ...(isCritical ? [TRUE] : []), der(0x04, value));
/** `tag` is the type of the string: UTF8String by default. */
export const commonName = (text: string, tag = 0x0c): Buffer =>
  sequence(der(0x31, sequence(identifier('550403'), der(tag, text))));
export const dns = (name: string): Buffer => der(0x82, name);
export const ip = (...bytes: readonly number[]): Buffer => der(0x87, Buffer.from(bytes));
export const names = (...all: readonly Buffer[]): Buffer => extension('551d11', sequence(...all));
export const localNames: Buffer = names(dns('localhost'), ip(127, 0, 0, 1));
export const mayIssue = (depth?: number): Buffer =>
  extension('551d13', sequence(TRUE, ...(depth === undefined ? [] : [der(0x02, Buffer.of(depth))])), true);
/** 0x80 allows signatures, 0x20 encryption of keys, and 0x04 signing of certificates. */
export const keyUsage = (bits: number): Buffer => extension('551d0f', der(0x03, Buffer.of(0, bits)), true);
export const purposes = (...ids: readonly string[]): Buffer =>
  extension('551d25', sequence(...ids.map(identifier)));
export const onlyIssuesFor = (name: Buffer): Buffer =>
  extension('551d1e', sequence(der(0xa0, sequence(name))), true);

export const curveKeys = (namedCurve = 'P-256'): Keys => generateKeyPairSync('ec', { namedCurve });
export const rsaKeys = (modulusLength: number): Keys => generateKeyPairSync('rsa', { modulusLength });

const RSA_SIGNATURES = {
  md5: '04',
  sha1: '05',
  sha224: '0e',
  sha256: '0b',
  sha512: '0d',
  pss: '0a',
} as const;
const CURVE_SIGNATURES: Readonly<Record<string, string>> = { sha1: '01', sha224: '0301', sha256: '0302' };
const SHA256 = sequence(identifier('608648016503040201'), der(0x05));
const PSS = sequence(
  der(0xa0, SHA256),
  der(0xa1, sequence(identifier('2a864886f70d010108'), SHA256)),
  der(0xa2, der(0x02, Buffer.of(32))),
);

function algorithmOf({ asymmetricKeyType: type }: KeyObject, hash: keyof typeof RSA_SIGNATURES): Buffer {
  if (type === 'rsa')
    return sequence(identifier(`2a864886f70d0101${RSA_SIGNATURES[hash]}`), hash === 'pss' ? PSS : der(0x05));
  if (type === 'ec') return sequence(identifier(`2a8648ce3d04${CURVE_SIGNATURES[hash]}`));
  return sequence(identifier(type === 'ed25519' ? '2b6570' : '2b6571'));
}

/** Without an issuer, the certificate is self-signed. By default it is one for a server on loopback. */
export function issue(issuer: Certificate | undefined, shape: Shape = {}): Certificate {
  const { keys = curveKeys(), hash = 'sha256', extensions = [localNames] } = shape;
  const { name = commonName(randomBytes(6).toString('hex')), serial = Buffer.of(1, ...randomBytes(8)) } =
    shape;
  const { dates = ['20000101000000Z', '99991231235959Z'] } = shape;
  const signer = (issuer?.keys ?? keys).privateKey;
  const algorithm = algorithmOf(signer, hash);
  const body = sequence(
    ...(extensions.length === 0 ? [] : [der(0xa0, der(0x02, Buffer.of(2)))]),
    der(0x02, serial),
    algorithm,
    issuer?.name ?? name,
    sequence(...dates.map((date) => (date < '2050' ? der(0x17, date.slice(2)) : der(0x18, date)))),
    name,
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    ...(extensions.length === 0 ? [] : [der(0xa3, sequence(...extensions))]),
  );
  const signature =
    hash === 'pss'
      ? sign('sha256', body, { key: signer, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 })
      : sign(signer.asymmetricKeyType?.startsWith('ed') === true ? null : hash, body, signer);
  const text = sequence(body, algorithm, der(0x03, Buffer.of(0), signature)).toString('base64');
  return {
    pem: `-----BEGIN CERTIFICATE-----\n${text.replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----\n`,
    keyPem: keys.privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
    keys,
    name,
  };
}

export const authority = (issuer?: Certificate, shape: Shape = {}): Certificate =>
  issue(issuer, { extensions: [mayIssue()], ...shape });
