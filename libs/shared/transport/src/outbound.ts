/** The clients that a receivers service uses for outbound connections, opened and closed together. */
import type { DialRpc, OutboundHttp, OutboundMail, Meter, OutboundMqtt } from '@tocsin/kernel';
import { markingRequests } from './access/receiver-requests.ts';
import { Firewall, type TenantFirewallOptions } from './firewall.ts';
import type { GrpcLinkCache } from './grpc/kept-links.ts';
import { outboundHttp } from './http/lazy-out.ts';
import { outboundMqtt } from './mqtt/mqtt-out.ts';
import { outboundMail } from './smtp/smtp-out.ts';

interface Outbound {
  readonly http: OutboundHttp;
  readonly mail: OutboundMail;
  readonly mqtt: OutboundMqtt;
  /** Missing when there is a firewall, because gRPC resolves host names itself and would bypass it. */
  readonly dialRpc?: DialRpc;
  /** For receivers that tenants have written. They share no connection with the others. */
  readonly restricted: Pick<Outbound, 'http' | 'mail' | 'mqtt'>;
}

interface OpenOutbound {
  readonly clients: Outbound;
  /** Waits for running HTTP requests. */
  close(): Promise<void>;
}

/** The clients that are large and rarely needed, by the type of the integration that uses them. */
const LARGE_CLIENTS = new Map<string, () => Promise<unknown>>([
  ['grpc', () => import('./grpc/kept-links.ts')],
  ['grafana/mqtt', () => import('mqtt')],
]);

/**
 * Loads the code that an integration needs, so that its first notification does not depend on files that an upgrade
 * may have replaced. Rejects if they cannot be read.
 */
export const loadClientOf = async (integration: string): Promise<void> =>
  void (await LARGE_CLIENTS.get(integration)?.());

/** Throws AppError `invalid` if a blocked network is invalid. */
export function openOutbound({
  meter,
  ...blocked
}: TenantFirewallOptions & { readonly meter: Meter }): OpenOutbound {
  const firewall = Firewall.of(blocked);
  const http = outboundHttp({ meter, firewall });
  const mail = outboundMail(firewall);
  const forTenants = Firewall.forTenants(blocked);
  const tenantHttp = outboundHttp({ meter, firewall: forTenants });
  const tenantMail = outboundMail(forTenants);
  let grpcLinks: GrpcLinkCache | undefined;
  const dialRpc: DialRpc = async (target, tls) => {
    // Loaded on demand, because it is large and rarely needed.
    const { grpcLinkCache } = await import('./grpc/kept-links.ts');
    return (grpcLinks ??= grpcLinkCache()).dial(target, tls);
  };
  return {
    clients: {
      http: markingRequests(http),
      restricted: { http: markingRequests(tenantHttp), mail: tenantMail, mqtt: outboundMqtt(forTenants) },
      mail,
      mqtt: outboundMqtt(firewall),
      ...(firewall === undefined ? { dialRpc } : {}),
    },
    close: async () => {
      grpcLinks?.close();
      mail.close();
      tenantMail.close();
      await Promise.all([http.close(), tenantHttp.close()]);
    },
  };
}
