/**
 * Sends the notifications that are marked `isRestricted`, because a tenant has written their settings through the
 * API. They pass the firewall for tenants, and use no environment variable and no credentials of this machine.
 */
import { AppError, type OutboundHttp, type OutboundMail, type OutboundMqtt } from '@tocsin/kernel';
import type { SendContext } from './integration.ts';

export interface RestrictedClients {
  readonly http: OutboundHttp;
  readonly mail?: OutboundMail;
  readonly mqtt?: OutboundMqtt;
}

/** gRPC is missing, because it resolves host names itself and would bypass the firewall. */
export function restrictedContext(context: SendContext, clients: RestrictedClients | undefined): SendContext {
  if (clients === undefined) throw AppError.invalid('this receivers service has no firewall for tenants');
  const { http, mail, mqtt } = clients;
  return { ...context, http, mail, mqtt, dialRpc: undefined, operatorMail: context.mail };
}

export const noEnvironment = (): undefined => undefined;
