/**
 * @module transport/tls/peer-certificate
 *
 * Reads the certificates of the other side of a connection, and avoids two bugs of Node.js.
 *
 * `getPeerCertificate` crashes Node.js 24.16 and 26.10 if a certificate has a key on a curve without a NIST name,
 * such as a Brainpool curve. Node.js calls it by itself in each TLS client, for all certificates of the chain. So the
 * method is replaced for the whole thread. The replacement describes only the first certificate, which is all that
 * a check of the host name needs.
 *
 * `getPeerX509Certificate` is the only other way to the chain. It works once for each connection, and leaks about
 * 7 KB for each certificate after the first. So the first one is taken from the session, and chains are remembered.
 */
import { X509Certificate } from 'node:crypto';
import { TLSSocket, type PeerCertificate } from 'node:tls';
import { dropOldest } from '@tocsin/kernel';
import { partsOf } from './certificate-fields.ts';
import { hasUsableKey } from './certificate-rules.ts';

/** The tag of the certificate in a session that OpenSSL has encoded. */
const PEER_TAG = 0xa3;
const CHAINS_MAX = 1024;
/** A refused chain is read again after this time, because the server may have been repaired. */
const REFUSED_CHAIN_MS = 60_000;

const sockets = new WeakMap<object, TLSSocket>();
/** The other certificates as DER, by the fingerprint of the first. The oldest chain comes first. */
const chains = new Map<string, { readonly others: readonly Buffer[]; readonly readAt: number }>();

/** Returns undefined if the other side has shown no certificate. */
export function peerCertificateOf(socket: TLSSocket): X509Certificate | undefined {
  const [session] = partsOf({ body: socket.getSession() ?? Buffer.alloc(0) });
  const peer = partsOf(session).find(({ tag }) => tag === PEER_TAG);
  return peer && new X509Certificate(peer.body);
}

/** Each thread must call this before it uses TLS. Further calls do no harm. */
export function guardPeerCertificates(): void {
  Object.assign(TLSSocket.prototype, { getPeerCertificate });
}

function getPeerCertificate(this: TLSSocket): object {
  const certificate = peerCertificateOf(this);
  if (certificate === undefined) return {};
  const { raw, subjectAltName: subjectaltname } = certificate;
  const described = hasUsableKey(certificate) ? certificate.toLegacyObject() : { raw, subjectaltname };
  sockets.set(described, this);
  return described;
}

/**
 * Returns what `judge` says about the other certificates that a server has sent, now or earlier with the same
 * certificate. `peer` is the argument of `checkServerIdentity`.
 */
export function judgeChain(
  peer: PeerCertificate,
  judge: (others: readonly X509Certificate[]) => Error | undefined,
): Error | undefined {
  const key = new X509Certificate(peer.raw).fingerprint256;
  const known = chains.get(key);
  if (known !== undefined) {
    const refusal = judge(known.others.map((raw) => new X509Certificate(raw)));
    if (refusal === undefined || performance.now() - known.readAt < REFUSED_CHAIN_MS) return refusal;
  }
  const others: X509Certificate[] = [];
  let other = sockets.get(peer)?.getPeerX509Certificate()?.issuerCertificate;
  for (; other !== undefined; other = other.issuerCertificate) others.push(other);
  chains.set(key, { others: others.map(({ raw }) => raw), readAt: performance.now() });
  dropOldest(chains, CHAINS_MAX);
  return judge(others);
}
