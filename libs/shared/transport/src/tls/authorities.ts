/** Finds the certificate authorities that outbound connections trust, in the places where Go looks for them. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';

export interface Authorities {
  readonly pems: readonly string[];
  readonly certificates: readonly X509Certificate[];
}

/** Each distribution has one of these. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const FOLDERS = ['/etc/ssl/certs', '/etc/pki/tls/certs'];
const PEM_BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Skips everything that is not a readable certificate. OpenSSL would stop at the first damaged one. */
export function authoritiesIn(text: string): Authorities {
  const certificates = [...new Set(text.match(PEM_BLOCK))].flatMap((pem) =>
    orNothing(() => [new X509Certificate(pem)]),
  );
  return { certificates, pems: certificates.map(String) };
}

let system: Authorities | undefined;

/** Reads the files once, at the first call. */
export const systemAuthorities = (): Authorities =>
  (system ??= authoritiesIn(trustedText(process.env, BUNDLES, FOLDERS)));

/**
 * `SSL_CERT_FILE` replaces the bundle of the system, and `SSL_CERT_DIR` its folders. Small images have no bundle, so
 * the list of Node.js stands in for it, unless both variables are set.
 */
export function trustedText(
  { SSL_CERT_FILE: file = '', SSL_CERT_DIR: dir = '', NODE_EXTRA_CA_CERTS: extra = '' }: NodeJS.ProcessEnv,
  bundles: readonly string[],
  folders: readonly string[],
): string {
  const bundle = bundles.find((path) => existsSync(path));
  const inFolders = (dir === '' ? folders : dir.split(':')).flatMap((folder) =>
    orNothing(() => readdirSync(folder).map((name) => join(folder, name))),
  );
  const texts = [file === '' ? (bundle ?? '') : file, extra, ...inFolders].flatMap((path) =>
    orNothing(() => (statSync(path).isFile() ? [readFileSync(path, 'latin1')] : [])),
  );
  const needsBuiltIn = bundle === undefined && (file === '' || dir === '');
  return [...texts, ...(needsBuiltIn ? rootCertificates : [])].join('\n');
}

function orNothing<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch {
    return [];
  }
}
