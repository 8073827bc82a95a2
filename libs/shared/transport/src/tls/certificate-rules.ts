/**
 * @module transport/tls/certificate-rules
 *
 * Refuses the certificates that OpenSSL accepts and Go does not. These rules run after OpenSSL has verified the
 * chain with its dates and constraints, and they replace the check of the host name in Node.js.
 *
 * Node.js does not tell which chain OpenSSL has verified. A server could send a harmless forgery with the name of an
 * issuer to hide a weak certificate. So the chain is built again here, by verifying signatures.
 */
import type { KeyObject, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { authoritiesIn, type Authorities } from './authorities.ts';
import { fieldsOf, hexOf, partsOf, type CertificateFields, type Element } from './certificate-fields.ts';

const EXTENSIONS = {
  keyUsage: '551d0f',
  alternativeNames: '551d11',
  basicConstraints: '551d13',
  nameConstraints: '551d1e',
  revocationLists: '551d1f',
  policies: '551d20',
  policyMappings: '551d21',
  policyConstraints: '551d24',
  purposes: '551d25',
  inhibitAnyPolicy: '551d36',
} as const;
const MAY_BE_CRITICAL: ReadonlySet<string> = new Set(Object.values(EXTENSIONS));
const TAGS = { printable: 0x13, email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87, requirePolicy: 0x80 } as const;
const TEXT_NAMES: ReadonlySet<number> = new Set([TAGS.email, TAGS.dns, TAGS.uri]);
/** TLS servers, and any purpose. */
const SERVER_PURPOSES: ReadonlySet<string> = new Set(['2b06010505070301', '551d2500']);
const ANY_POLICY = '551d2000';
/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, and Ed25519. */
const STRONG_SIGNATURE = /^(?:2a864886f70d01010[bcd]|2a8648ce3d04030[234]|2b6570)$/;
const RSA_PSS = '2a864886f70d01010a';
/** The parameters of RSA-PSS begin with the hash, which must be one of the same three. */
const STRONG_PSS_HASH = /^a0..30..060960864801650304020[123]/;
const CURVES: ReadonlySet<unknown> = new Set(['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1']);
const [RSA_BITS_MIN, RSA_BITS_MAX] = [1024, 8192];
const CHAIN_LENGTH_MAX = 16;

/**
 * Returns why the chain of a server must be refused. `others` are the further certificates that it has sent, in any
 * order. Throws if a certificate is malformed.
 */
export function chainRefusal(
  own: X509Certificate,
  others: readonly X509Certificate[],
  authorities: Authorities,
): Error | undefined {
  const chain = chainOf(own, others, authorities);
  if (chain === undefined)
    return new Error('the chain of the certificate does not lead to a trusted authority');
  for (const [index, certificate] of chain.entries()) {
    const flaw = flawOf(certificate, index > 0, index === chain.length - 1);
    if (flaw !== undefined) return new Error(`the certificate ${subjectOf(certificate)} ${flaw}`);
  }
  return hasRequiredPolicy(chain.slice(0, -1).map(fieldsOf))
    ? undefined
    : new Error('the certificate lacks a policy that its issuer requires');
}

/** Tells whether one of the certificates in the PEM text is signed with a hash such as SHA-1. */
export const hasWeakSignature = (pem: string): boolean =>
  authoritiesIn(pem).certificates.some((certificate) => !isStronglySigned(fieldsOf(certificate)));

const subjectOf = (certificate: X509Certificate): string =>
  JSON.stringify((certificate.subject as string | undefined)?.replaceAll('\n', ', ') ?? '');

/** Returns the chain from the server to the first trusted certificate, or undefined if there is none. */
function chainOf(
  own: X509Certificate,
  others: readonly X509Certificate[],
  { certificates: trusted }: Authorities,
): readonly X509Certificate[] | undefined {
  const chain = [own];
  for (const certificate of chain) {
    const candidates = trusted.filter(({ subject }) => subject === certificate.subject);
    if (candidates.some(({ raw }) => raw.equals(certificate.raw))) return chain;
    const isIssuer = (each: X509Certificate): boolean =>
      certificate.checkIssued(each) && certificate.verify(each.publicKey);
    const authority = trusted.find(isIssuer);
    if (authority !== undefined) return [...chain, authority];
    const issuer = others.find((each) => !chain.includes(each) && isIssuer(each));
    if (issuer !== undefined && chain.length < CHAIN_LENGTH_MAX) chain.push(issuer);
  }
  return undefined;
}

const valuesOf = ({ extensions }: CertificateFields, id: string): readonly Element[] =>
  partsOf(extensions.find((extension) => extension.id === id)?.value);

const isStronglySigned = ({ signatureAlgorithm, signatureParameters }: CertificateFields): boolean =>
  STRONG_SIGNATURE.test(signatureAlgorithm) ||
  (signatureAlgorithm === RSA_PSS && STRONG_PSS_HASH.test(signatureParameters));

export function hasUsableKey(certificate: X509Certificate): boolean {
  let publicKey: KeyObject;
  try {
    publicKey = certificate.publicKey;
  } catch {
    // OpenSSL does not know the type of the key.
    return false;
  }
  const { modulusLength = 0, namedCurve } = publicKey.asymmetricKeyDetails ?? {};
  if (publicKey.asymmetricKeyType === 'rsa')
    return modulusLength >= RSA_BITS_MIN && modulusLength <= RSA_BITS_MAX;
  return publicKey.asymmetricKeyType === 'ed25519' || CURVES.has(namedCurve);
}

/** The signature of a trusted certificate proves nothing, so it may be weak. */
function flawOf(certificate: X509Certificate, isIssuer: boolean, isTrusted: boolean): string | undefined {
  const fields = fieldsOf(certificate);
  const ids = new Set(fields.extensions.map(({ id }) => id));
  const purposes = valuesOf(fields, EXTENSIONS.purposes);
  if (!isTrusted && !isStronglySigned(fields))
    return 'has an insecure or unknown signature algorithm; expected SHA-256, SHA-384, SHA-512 or Ed25519';
  if (!hasUsableKey(certificate))
    return 'has an unsupported key; expected RSA with 1024 to 8192 bits, a NIST curve or Ed25519';
  if (isIssuer && ids.size > 0 && !ids.has(EXTENSIONS.basicConstraints))
    return 'is not marked as a certificate authority';
  if (purposes.length > 0 && !purposes.some((purpose) => SERVER_PURPOSES.has(hexOf(purpose))))
    return 'is not meant for TLS servers';
  if (fields.hasNegativeSerial) return 'has a negative serial number';
  if (ids.size < fields.extensions.length) return 'has the same extension twice';
  if (hasUnknownCriticalPart(fields)) return 'has an unsupported critical extension';
  return hasMalformedName(fields) ? 'contains a malformed name' : undefined;
}

const isKnownName = ({ tag }: Element): boolean => TEXT_NAMES.has(tag) || tag === TAGS.ip;

function hasUnknownCriticalPart({ extensions }: CertificateFields): boolean {
  return extensions.some((extension) => {
    if (!extension.isCritical) return false;
    if (extension.id !== EXTENSIONS.nameConstraints) return !MAY_BE_CRITICAL.has(extension.id);
    const subtrees = partsOf(extension.value).flatMap(partsOf);
    return !subtrees.flatMap((subtree) => partsOf(subtree).slice(0, 1)).every(isKnownName);
  });
}

function hasMalformedName(fields: CertificateFields): boolean {
  const isMalformed = ({ tag, body }: Element): boolean => {
    if (tag === TAGS.printable) return /[^A-Za-z0-9 '()+,./:=?*&-]/.test(body.toString('latin1'));
    if (tag === TAGS.ip) return body.length !== 4 && body.length !== 16;
    return TEXT_NAMES.has(tag) && body.some((byte) => byte > 127);
  };
  return [...fields.nameValues, ...valuesOf(fields, EXTENSIONS.alternativeNames)].some(isMalformed);
}

/**
 * An issuer may require that one policy holds for the whole chain, which is given without its trusted certificate.
 * Chains that map policies to others are only required to have some policy in each certificate.
 */
function hasRequiredPolicy(chain: readonly CertificateFields[]): boolean {
  const isRequired = chain.some((fields, below) =>
    valuesOf(fields, EXTENSIONS.policyConstraints).some(
      (element) => element.tag === TAGS.requirePolicy && Number.parseInt(hexOf(element), 16) <= below,
    ),
  );
  if (!isRequired) return true;
  const lists = chain.map((fields) =>
    valuesOf(fields, EXTENSIONS.policies).map((each) => hexOf(partsOf(each)[0])),
  );
  if (chain.some((fields) => valuesOf(fields, EXTENSIONS.policyMappings).length > 0))
    return lists.every((list) => list.length > 0);
  return lists.flat().some((id) => lists.every((list) => list.includes(id) || list.includes(ANY_POLICY)));
}

/** `name` is a host name or an IP address. The common name never counts, and a wildcard stands for the first label. */
export function wrongName(certificate: X509Certificate, name: string): Error | undefined {
  const host = name.toLowerCase().replace(/\.$/, '');
  const patterns = valuesOf(fieldsOf(certificate), EXTENSIONS.alternativeNames)
    .filter(({ tag }) => tag === TAGS.dns)
    .map(({ body }) => body.toString('latin1').toLowerCase());
  const isMatch =
    isIP(name) === 0
      ? patterns.includes(host) || patterns.includes(host.replace(/^[\w-]+\./, '*.'))
      : certificate.checkIP(name) !== undefined;
  if (isMatch) return undefined;
  return new Error(
    certificate.subjectAltName === undefined
      ? `the certificate has no subject alternative names, and its common name does not count; expected one for ${name}`
      : `the certificate is valid for ${certificate.subjectAltName}, not for ${name}`,
  );
}
