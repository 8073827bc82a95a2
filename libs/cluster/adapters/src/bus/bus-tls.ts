/** TLS settings for Redis and NATS. They correspond to those of Grafana. */
import { readFile } from 'node:fs/promises';
import type { SecureVersion } from 'node:tls';
import { AppError, messageOf, tlsVersions } from '@tocsin/kernel';
import { cipherSuites, tls13Suites } from '@tocsin/transport';

/** Settings that are not given are empty. */
export interface BusTls {
  readonly certPath: string;
  readonly keyPath: string;
  /** If empty, public certificate authorities are trusted. */
  readonly caPath: string;
  /** The host name in the certificate, if it is not the one that is connected to. */
  readonly serverName: string;
  readonly skipsVerify: boolean;
  /** The names that Go uses. If empty, all secure ones are allowed. */
  readonly cipherSuites: readonly string[];
  /** For example `VersionTLS12`, as in Grafana, or `TLS12`. */
  readonly minVersion: string;
}

/** Options for `tls.connect` of Node.js. */
export interface BusTlsOptions {
  readonly rejectUnauthorized: boolean;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly servername?: string;
  readonly minVersion?: SecureVersion;
  readonly ciphers?: string;
}

/** Returns all errors that can be found without reading files. */
export function busTlsErrors(tls: BusTls): readonly string[] {
  const errors = tls.cipherSuites
    .filter((suite) => !cipherSuites.has(suite))
    .map((suite) => `cipher suite ${suite}: expected one of ${[...cipherSuites.keys()].join(', ')}`);
  if (versionOf(tls.minVersion) === undefined && tls.minVersion !== '')
    errors.push(
      `TLS version ${tls.minVersion}: expected VersionTLS10, VersionTLS11, VersionTLS12 or VersionTLS13`,
    );
  if ((tls.certPath === '') !== (tls.keyPath === ''))
    errors.push('a client certificate needs both a certificate file and a key file');
  return errors;
}

const versionOf = (name: string): SecureVersion | undefined => tlsVersions.get(name.replace(/^Version/, ''));

/** Throws AppError `invalid`, which names the file that cannot be read. */
export async function readBusTls(tls: BusTls): Promise<BusTlsOptions> {
  const [ca, cert, key] = await Promise.all([tls.caPath, tls.certPath, tls.keyPath].map(readPem));
  const minVersion = versionOf(tls.minVersion);
  const ciphers = [...tls13Suites, ...tls.cipherSuites].map((suite) => cipherSuites.get(suite) ?? suite);
  return {
    rejectUnauthorized: !tls.skipsVerify,
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(tls.serverName === '' ? {} : { servername: tls.serverName }),
    ...(minVersion === undefined ? {} : { minVersion }),
    ...(tls.cipherSuites.length === 0 ? {} : { ciphers: ciphers.join(':') }),
  };
}

/** Returns undefined for an empty path. Throws AppError `invalid`, which names the file. */
export async function readPem(path: string): Promise<string | undefined> {
  if (path === '') return undefined;
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    throw AppError.invalid(`file ${path}: ${messageOf(error)}`);
  }
}
