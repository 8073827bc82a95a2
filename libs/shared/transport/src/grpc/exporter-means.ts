/** Credentials and metadata for trace exporters, which have their own gRPC client. */
import { Metadata, credentials as grpcCredentials, type ChannelCredentials } from '@grpc/grpc-js';
import { AppError, messageOf, type HttpTls } from '@tocsin/kernel';
import { secureCredentials } from './credentials.ts';
import { setProxyExceptions } from './proxy-exceptions.ts';

interface GrpcExporterOptions {
  readonly credentials: ChannelCredentials;
  readonly metadata: Metadata;
}

/**
 * With `tls` 'insecure', traces are sent unencrypted. Throws AppError `invalid` for an invalid certificate,
 * key or header.
 */
export function grpcExporterOptions(
  tls: HttpTls | 'insecure',
  headers: Readonly<Record<string, string>>,
): GrpcExporterOptions {
  setProxyExceptions();
  try {
    const metadata = new Metadata();
    for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
    return {
      credentials: tls === 'insecure' ? grpcCredentials.createInsecure() : secureCredentials(tls),
      metadata,
    };
  } catch (cause) {
    throw new AppError('invalid', `tracing: ${messageOf(cause)}`, { cause });
  }
}
