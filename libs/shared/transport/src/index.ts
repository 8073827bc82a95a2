export { httpStatusOf } from './errors.ts';
export { openAccess } from './access/access.ts';
export { IDENTITY_HEADER } from './access/forwarded-identity.ts';
export { accessSettings } from './access/settings.ts';
export { hashOfToken, newToken } from './access/tokens.ts';
export { guardPeerCertificates } from './tls/peer-certificate.ts';
export { parseListenAddress, hostPort, isLoopbackHost } from './listen-address.ts';
export { dialGrpc } from './grpc/client.ts';
export { grpcLinkCache } from './grpc/kept-links.ts';
export { grpcExporterOptions } from './grpc/exporter-means.ts';
export { GrpcSecurity, PROTECT_HINT } from './grpc/security.ts';
export { linkSettings } from './secret/settings.ts';
export { newSecret, deriveKey, openSecrets } from './secret/cluster-secret.ts';
export { serveGrpc, type GrpcServing } from './grpc/server.ts';
export { serveHttp, type ServeHttpOptions } from './http/server.ts';
export { readTarget } from './http/target.ts';
export type { OutboundHttpClient } from './http/out.ts';
export { outboundHttp } from './http/lazy-out.ts';
export { forwardingClient } from './http/forward.ts';
export { Firewall, networkMatcher } from './firewall.ts';
export { loadClientOf, openOutbound } from './outbound.ts';
export { outboundMail } from './smtp/smtp-out.ts';
export { dialerMetrics } from './http/dialer.ts';
export { httpMetrics } from './http/http-metrics.ts';
export { inheritedSockets } from './http/descriptors.ts';
export { runPasswordThread } from './web/password-thread.ts';
export { openWebSecurity } from './web/web-security.ts';
export { Connections } from './connections.ts';
export { FreshFiles } from './fresh-files.ts';
export { descriptorsMax } from './process-limits.ts';
export { cipherSuites, tls13Suites } from './web/tls-names.ts';
export { named, pem, readServerTls, type WebTls } from './web/web-config.ts';
export {
  clientRefusal,
  pemFiles,
  readPems,
  readTls,
  tlsFiles,
  type PemFields,
  type ReadTls,
} from './web/web-tls.ts';
