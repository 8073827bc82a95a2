/**
 * @module transport/web/web-tls
 *
 * Converts the TLS settings of the web configuration into options for Node.js. It reads certificates and keys
 * and checks that they match. It also checks client certificates, because the two options of Node.js do not
 * cover all modes of `client_auth_type`.
 */
import { X509Certificate } from 'node:crypto';
import { isIPv6, SocketAddress } from 'node:net';
import { dirname, isAbsolute, join } from 'node:path';
import { createSecureContext, type SecureContextOptions, type TLSSocket, type TlsOptions } from 'node:tls';
import { messageOf, parseJson } from '@tocsin/kernel';
import { readTextFile } from '@tocsin/runtime';
import { DocumentErrors } from '@tocsin/settings';
import { peerCertificateOf } from '../tls/peer-certificate.ts';
import { tls13Suites } from './tls-names.ts';
import type { Pem, WebTls } from './web-config.ts';

export interface ReadTls {
  readonly options: TlsOptions;
  readonly rules: Pick<WebTls, 'clientAuth' | 'allowedSans'>;
}

/** Returns the paths of all files in the configuration. Relative ones start at the folder of `configPath`. */
export const tlsFiles = (tls: WebTls | undefined, configPath: string): readonly string[] =>
  tls === undefined ? [] : pemFiles(pemsOf(tls), configPath);

const pemsOf = (tls: WebTls): PemFields => ({ cert: tls.certificate, key: tls.key, ca: tls.clientCa });

const fileOf = ({ text }: Pem, configPath: string): string =>
  isAbsolute(text) ? text : join(dirname(configPath), text);

/** Throws AppError `invalid`, which names the field, the file and the problem. */
export async function readTls(tls: WebTls, configPath: string): Promise<ReadTls> {
  return { options: await readPems(pemsOf(tls), configPath, optionsOf(tls)), rules: tls };
}

export interface PemFields {
  readonly cert: Pem | undefined;
  readonly key: Pem | undefined;
  readonly ca: Pem | undefined;
}

export const pemFiles = ({ cert, key, ca }: PemFields, configPath: string): readonly string[] =>
  [cert, key, ca].flatMap((each) => (each?.isFile === true ? [fileOf(each, configPath)] : []));

/**
 * Reads certificate, key and authorities, and checks each of them and their combination with `more`. Throws
 * like `readTls`.
 */
export async function readPems<Options extends SecureContextOptions>(
  pems: PemFields,
  configPath: string,
  more: Options,
): Promise<Options & { readonly cert?: string; readonly key?: string; readonly ca?: string }> {
  const errors = new DocumentErrors();
  const add = ({ field }: Pem, message: string): void => errors.add(field.node, field.path, message);
  const read = async (pem: Pem | undefined): Promise<string> => {
    if (pem === undefined) return '';
    if (!pem.isFile) return pem.text;
    try {
      return await readTextFile(fileOf(pem, configPath));
    } catch (cause) {
      add(pem, messageOf(cause));
      return '';
    }
  };
  const [cert, key, ca] = await Promise.all([read(pems.cert), read(pems.key), read(pems.ca)]);
  errors.throwIfAny();
  const check = (pem: Pem | undefined, what: string, use: () => unknown): void => {
    if (pem === undefined) return;
    try {
      use();
    } catch (cause) {
      add(pem, `${pem.isFile ? `${fileOf(pem, configPath)}: ` : ''}${what}: ${messageOf(cause)}`);
    }
  };
  check(pems.cert, 'not a certificate in PEM format', () => createSecureContext({ cert }));
  check(pems.key, 'not a private key in PEM format without a password', () => createSecureContext({ key }));
  // OpenSSL accepts any text as a list of authorities. One without a certificate would lock out all clients.
  check(pems.ca, 'not a certificate in PEM format', () => new X509Certificate(ca));
  errors.throwIfAny();
  const options = {
    ...more,
    ...(cert === '' ? {} : { cert }),
    ...(key === '' ? {} : { key }),
    ...(ca === '' ? {} : { ca }),
  };
  const together = (): unknown => createSecureContext(options);
  check(pems.key, 'does not match the certificate or the other settings', together);
  errors.throwIfAny();
  return options;
}

function optionsOf(tls: WebTls): TlsOptions {
  const { clientAuth } = tls;
  const isOld = tls.minVersion === 'TLSv1' || tls.minVersion === 'TLSv1.1';
  return {
    minVersion: tls.minVersion,
    maxVersion: tls.maxVersion,
    honorCipherOrder: tls.isServerOrderPreferred,
    ...ciphersOf(tls.cipherSuites, isOld),
    ...(tls.curves.length === 0 ? {} : { ecdhCurve: tls.curves.join(':') }),
    requestCert: clientAuth.isAsked,
    // OpenSSL only supports both together. `clientRefusal` checks the other modes.
    rejectUnauthorized: clientAuth.isRequired && clientAuth.isVerified,
  };
}

function ciphersOf(chosen: readonly string[], isOld: boolean): { readonly ciphers?: string } {
  // OpenSSL 3 supports versions before 1.2 only at its lowest security level.
  const level = isOld ? ['@SECLEVEL=0'] : [];
  if (chosen.length > 0) return { ciphers: [...new Set([...tls13Suites, ...chosen]), ...level].join(':') };
  return isOld ? { ciphers: `DEFAULT:${level.join(':')}` } : {};
}

/** Returns the reason why this client is rejected, or undefined when it is allowed. */
export function clientRefusal(
  socket: TLSSocket,
  { clientAuth, allowedSans }: ReadTls['rules'],
): string | undefined {
  if (!clientAuth.isAsked) return undefined;
  const certificate = peerCertificateOf(socket);
  if (certificate === undefined) return clientAuth.isRequired ? 'the client sent no certificate' : undefined;
  if (clientAuth.isVerified && !socket.authorized)
    return `the certificate of the client is not trusted: ${String(socket.authorizationError)}`;
  if (allowedSans.length === 0) return undefined;
  const shown = alternativeNames(certificate.subjectAltName ?? '');
  const allowed = new Set(allowedSans.map(normalizeAddress));
  return shown.some((name) => allowed.has(normalizeAddress(name)))
    ? undefined
    : 'no alternative name in the certificate of the client is in client_allowed_sans';
}

/**
 * Parses a text like `DNS:a, IP Address:::1, URI:"x, y"`, in which names with special characters are quoted
 * as in JSON.
 */
export function alternativeNames(text: string): readonly string[] {
  const names = text.matchAll(/(?:^|, )(?:DNS|IP Address|URI|email):("(?:[^"\\]|\\.)*"|[^,]*)/g);
  return [...names].map(([, name = '']) => (name.startsWith('"') ? unquote(name) : name));
}

/** IPv6 addresses can be written in several ways, and OpenSSL writes out all zeros. */
const normalizeAddress = (name: string): string =>
  isIPv6(name) ? new SocketAddress({ address: name, family: 'ipv6' }).address : name;

const unquote = (text: string): string => String((parseJson(text) as string | number | undefined) ?? text);
