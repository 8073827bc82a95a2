import type { ServiceName } from '@tocsin/contracts';
import type { Logger } from '@tocsin/kernel';
import { nodeClock } from '@tocsin/runtime';
import { GrpcSecurity } from '../grpc/security.ts';

const silent: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  with: () => silent,
};

/** Creates the security of a service. Without a secret file its connections are not protected. */
export const grpcSecurity = (
  serviceName: ServiceName,
  {
    secretFile = '',
    tlsConfigFile = '',
    isInsecure = false,
    logger = silent,
  }: {
    readonly secretFile?: string;
    readonly tlsConfigFile?: string;
    readonly isInsecure?: boolean;
    readonly logger?: Logger;
  } = {},
): Promise<GrpcSecurity> =>
  GrpcSecurity.open({
    serviceName,
    settings: { clusterSecretFile: secretFile, grpcTlsConfig: tlsConfigFile, grpcInsecure: isInsecure },
    logger,
    clock: nodeClock(),
  });
