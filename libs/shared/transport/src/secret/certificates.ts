/**
 * @module transport/secret/certificates
 *
 * Creates certificates for connections between services, so that operators do not have to run a certificate
 * authority. Every process derives the same authority key from the cluster secret. With it, it signs a
 * certificate for a random key of its own at each start. The authorities of two processes have the same name
 * and key, which is all that OpenSSL compares. So each process trusts the certificates of all others, and
 * nothing has to be stored.
 *
 * Certificates are valid from 2000 to 2099, because a service with a wrong clock must still be able to send
 * alerts.
 */
import { createECDH, createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import { serviceNames, type ServiceName } from '@tocsin/contracts';
import { deriveKey, type Secrets } from './cluster-secret.ts';
import { alternativeNames, certificate, isAuthority, type Authority } from './x509.ts';

/** Certificates and key in PEM format. */
export interface Credentials {
  readonly cert: string;
  readonly key: string;
  /** The trusted authorities, one for each secret. */
  readonly ca: string;
  /** Each certificate contains a URI that consists of this prefix and the name of the service. */
  readonly uriPrefix: string;
}

const DERIVED_PREFIX = 'tocsin://cluster/';

/**
 * Creates a certificate for `serviceName`. It is signed with the first secret, and certificates of all secrets are
 * trusted.
 */
export function credentialsOf(secrets: Secrets, serviceName: ServiceName): Credentials {
  const authorities = secrets.map(authorityOf);
  const [authority] = authorities;
  if (authority === undefined) throw new Error('at least one secret is needed');
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const extensions = [alternativeNames({ uri: `${DERIVED_PREFIX}${serviceName}` })];
  return {
    cert: certificate({ subject: serviceName, publicKey, authority, extensions }),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
    ca: authorities
      .map((each) =>
        certificate({
          subject: each.name,
          publicKey: createPublicKey(each.key),
          authority: each,
          extensions: [isAuthority],
        }),
      )
      .join(''),
    uriPrefix: DERIVED_PREFIX,
  };
}

/** Reads the service name from a URI in a certificate. */
export function serviceNameOf(
  { subjectaltname = '' }: Partial<PeerCertificate>,
  uriPrefix: string,
): ServiceName | undefined {
  // Node.js quotes names that contain a comma. They are rejected, because one such name could look like
  // several.
  if (subjectaltname.includes('"')) return undefined;
  const names = subjectaltname.split(', ');
  return serviceNames.find((serviceName) => names.includes(`URI:${uriPrefix}${serviceName}`));
}

/** The order of the curve P-256. Private keys are numbers from 1 to this limit. */
const ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

function authorityOf(secret: Uint8Array): Authority {
  // 16 bytes more than the key needs, so that the remainder is not biased.
  const derived = BigInt(`0x${deriveKey(secret, 'certificate authority key', 48).toString('hex')}`);
  const scalar = Buffer.from(((derived % (ORDER - 1n)) + 1n).toString(16).padStart(64, '0'), 'hex');
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(scalar);
  const point = curve.getPublicKey();
  const coordinates = {
    x: point.subarray(1, 33).toString('base64url'),
    y: point.subarray(33).toString('base64url'),
  };
  return {
    // OpenSSL finds an authority by its name, so each secret needs a different one.
    name: `Tocsin cluster ${deriveKey(secret, 'certificate authority name', 8).toString('hex')}`,
    key: createPrivateKey({
      format: 'jwk',
      key: { kty: 'EC', crv: 'P-256', ...coordinates, d: scalar.toString('base64url') },
    }),
  };
}
