/** Checks for each gRPC call whether the caller is allowed to make it, before any message is read. */
import {
  ServerInterceptingCall,
  ServerListenerBuilder,
  status as Status,
  type ServerInterceptor,
} from '@grpc/grpc-js';
import { mayCall, type ServiceName } from '@tocsin/contracts';
import { serviceNameOf } from '../secret/certificates.ts';
import type { GrpcFailure } from '../errors.ts';
import type { GrpcSecurity } from './security.ts';

/** The authentication of a connection. It is empty without a trusted certificate. */
type AuthContext = ReturnType<Parameters<ServerInterceptor>[1]['getAuthContext']>;

export const callerOf = (
  { credentials }: GrpcSecurity,
  { sslPeerCertificate }: AuthContext,
): ServiceName | undefined =>
  sslPeerCertificate && credentials && serviceNameOf(sslPeerCertificate, credentials.value.uriPrefix);

/** Health checks are always allowed, because load balancers and probes have no certificate. */
const isOpen = (path: string): boolean => path.startsWith('/grpc.health.v1.Health/');

function refusalOf(
  { words }: GrpcSecurity,
  path: string,
  caller: ServiceName | undefined,
): GrpcFailure | undefined {
  if (isOpen(path) || (caller !== undefined && mayCall(caller, path))) return undefined;
  if (caller !== undefined)
    return { code: Status.PERMISSION_DENIED, details: `${caller} is not allowed to call ${path}` };
  return {
    code: Status.UNAUTHENTICATED,
    details: `only services with ${words.needed} may call ${path}; ${words.hint}`,
  };
}

export function accessControl(
  security: GrpcSecurity,
  onRefused: (path: string, code: Status) => void,
): ServerInterceptor {
  return ({ path }, call) => {
    const caller = callerOf(security, call.getAuthContext());
    const refusal =
      caller === undefined && security.trustsEverybody ? undefined : refusalOf(security, path, caller);
    // The type requires a wrapper, which would cost CPU for every message. The server accepts the plain call.
    if (refusal === undefined) return call as ServerInterceptingCall;
    if (caller === undefined)
      security.report(
        'Rejected a gRPC call without a valid certificate',
        hostOf(call.getPeer()),
        refusal.details,
      );
    return new ServerInterceptingCall(call, {
      start: (next) =>
        next(
          new ServerListenerBuilder()
            .withOnReceiveMetadata(() => {
              onRefused(path, refusal.code);
              call.sendStatus(refusal);
            })
            .build(),
        ),
    });
  };
}

const hostOf = (peer: string): string => peer.replace(/:\d+$/, '');
