import { checkServerIdentity, createSecureContext } from 'node:tls';
import { credentials, type ChannelCredentials } from '@grpc/grpc-js';
import type { HttpTls } from '@tocsin/kernel';

/** Throws an error of OpenSSL if a certificate or key is invalid. */
export function secureCredentials(tls: HttpTls): ChannelCredentials {
  const { serverName } = tls;
  const context = createSecureContext({
    ca: tls.caPem,
    cert: tls.certificatePem,
    key: tls.keyPem,
    minVersion: tls.minVersion,
    maxVersion: tls.maxVersion,
  });
  return credentials.createFromSecureContext(context, {
    ...(tls.isUnverified === true ? { rejectUnauthorized: false } : {}),
    ...(serverName === undefined
      ? {}
      : { checkServerIdentity: (_, certificate) => checkServerIdentity(serverName, certificate) }),
  });
}
