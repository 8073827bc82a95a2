/**
 * @module transport/tls/options
 *
 * The TLS options of outbound connections. They make Node.js reach the servers that Go reaches, and refuse the
 * certificates that Go refuses (docs/design/decisions/24-connections-behave-like-go.md).
 */
import { constants, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  createSecureContext,
  type ConnectionOptions,
  type PeerCertificate,
  type SecureContext,
} from 'node:tls';
import { dropOldest, messageOf, type HttpTls } from '@tocsin/kernel';
import { authoritiesIn, systemAuthorities, type Authorities } from './authorities.ts';
import { chainRefusal, hasWeakSignature, wrongName } from './certificate-rules.ts';
import { guardPeerCertificates, judgeChain } from './peer-certificate.ts';

/**
 * The ciphers of Go, and then RSA key exchange, which older versions of Alertmanager have. DHE is missing, because a
 * server may choose it with parameters that are too weak, although it also has ECDHE.
 */
const CIPHERS = 'ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES:kRSA+AES:!aNULL:!AESCCM';
/** Reading all authorities of the system takes too long to do it for each connection. */
const CONTEXTS_MAX = 256;

interface Context {
  readonly secureContext: SecureContext;
  readonly authorities: Authorities;
}

/** The oldest one comes first. */
const contexts = new Map<string, Context>();

/** `host` is a name or an IP address without brackets. Throws if the client certificate or its key is invalid. */
export function tlsOptionsOf(tls: HttpTls, host: string): ConnectionOptions {
  guardPeerCertificates();
  const { serverName, ...settings } = tls;
  const name = serverName === undefined || serverName === '' ? host : serverName;
  const key = JSON.stringify(settings);
  const context = contexts.get(key) ?? createContext(settings);
  contexts.set(key, context);
  dropOldest(contexts, CONTEXTS_MAX);
  const { secureContext, authorities } = context;
  const isVerified = tls.isUnverified !== true;
  return {
    secureContext,
    // The standard allows neither an IP address nor a final dot here, and some servers insist on that.
    servername: isIP(name) === 0 ? name.replace(/\.$/, '') : '',
    rejectUnauthorized: isVerified,
    checkServerIdentity: (_, certificate) =>
      isVerified ? refusalOf(certificate, name, authorities) : undefined,
  };
}

function refusalOf(peer: PeerCertificate, name: string, authorities: Authorities): Error | undefined {
  try {
    const own = new X509Certificate(peer.raw);
    return wrongName(own, name) ?? judgeChain(peer, (others) => chainRefusal(own, others, authorities));
  } catch (cause) {
    return new Error(`cannot verify the certificate: ${messageOf(cause)}`);
  }
}

function createContext(tls: HttpTls): Context {
  const { caPem, certificatePem, keyPem, minVersion = 'TLSv1.2', maxVersion } = tls;
  const trusted = tls.isUnverified === true ? '' : caPem;
  const authorities = trusted === undefined ? systemAuthorities() : authoritiesIn(trusted);
  // Level 1 allows keys of 1024 bits. TLS 1.0 and 1.1 need level 0, where only `refusalOf` refuses weak certificates.
  const needsLevel0 = minVersion < 'TLSv1.2' || hasWeakSignature(certificatePem ?? '');
  const secureContext = createSecureContext({
    ca: [...authorities.pems],
    cert: certificatePem,
    key: keyPem,
    minVersion,
    maxVersion,
    ciphers: `${CIPHERS}:@SECLEVEL=${needsLevel0 ? 0 : 1}`,
    // Each certificate in `ca` is trusted, also one that is not self-signed.
    allowPartialTrustChain: true,
    // Some load balancers do not announce secure renegotiation, because they never renegotiate.
    secureOptions: constants.SSL_OP_LEGACY_SERVER_CONNECT,
  });
  return { secureContext, authorities };
}
