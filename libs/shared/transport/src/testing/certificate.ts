import { generateKeyPairSync } from 'node:crypto';
import { alternativeNames, certificate, isAuthority } from '../secret/x509.ts';

/** Creates a self-signed certificate for a host name and, optionally, an IPv4 address. Both results are PEM. */
export function makeCertificate(
  name: string,
  ip?: string,
): { readonly certificate: string; readonly key: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const extensions = [isAuthority, alternativeNames({ dns: name, ip })];
  return {
    certificate: certificate({ subject: name, publicKey, authority: { name, key: privateKey }, extensions }),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
  };
}
