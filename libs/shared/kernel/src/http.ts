import type { AuditTrail } from './access/audit-trail.ts';
import type { LabelScope } from './access/label-scope.ts';
import { AppError } from './errors.ts';
import type { Identity } from './identity.ts';
import type { RouteAccess } from './router.ts';

/** HTTP for the services: complete requests and responses. `libs/shared/transport` manages the connections. */
export interface HttpRequest {
  readonly method: string;
  /** The decoded path, without query and route prefix. */
  readonly path: string;
  /** Path and query as the client sent them. It is missing for requests that did not arrive through a server. */
  readonly rawUrl?: string;
  readonly query: readonly (readonly [name: string, value: string])[];
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** Decodes the body, if the transport can do that faster than `decodeUtf8`. */
  readonly text?: () => string;
  /** Missing for requests that did not arrive through a server. */
  readonly identity?: Identity;
  /** The IP address of the client, also behind a trusted proxy. */
  readonly address?: string;
  /** The audit trail of the server that has received the request. */
  readonly trail?: AuditTrail | undefined;
  /** The alerts for which the caller has the right of the route. Undefined means all alerts. */
  readonly scope?: LabelScope;
  /** Describes a change for the audit trail. A handler calls it once for each object that it has changed. */
  readonly audit?: (change: AuditedChange) => void;
  /** Receives the path of the route that has matched, such as `/api/v2/silence/{silenceID}`. Used for tracing. */
  readonly onRoute?: (route: string) => void;
}

export interface AuditedChange {
  /** The id or name of what was changed. */
  readonly object: string;
  /** JSON values without secrets. */
  readonly before?: unknown;
  readonly after?: unknown;
  /** A public route names the tenant itself, since it does not follow from the caller. */
  readonly tenant?: string;
  /** Why the action has failed, if the status of the answer does not show that. It must not quote secrets. */
  readonly failure?: string | undefined;
  /** The call has only asked how far an earlier one has got, so nothing is recorded. */
  readonly isRepeated?: boolean;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** An iterable is sent piece by piece, so that a long response does not block the event loop. */
  readonly body: string | Uint8Array | AsyncIterable<string>;
}

export type HttpHandler = (request: HttpRequest) => Promise<HttpResponse> | HttpResponse;

/**
 * Finds the route of a request before its body is read, so `body` is empty. The server reads no body for a caller who
 * lacks the right of this route: the handler gets an empty one and must refuse the caller, which `guarded` does.
 * Without a route, anybody may send a small body.
 */
export type RouteFinder = (request: HttpRequest) => RouteAccess | undefined;

/** Settings for targets that need a proxy or special TLS settings. */
export interface HttpConnection {
  /** A URL with the scheme `http`, `https`, `socks5` or `socks5h`, which may contain user and password. */
  readonly proxyUrl?: string;
  /** Headers for the proxy when a tunnel is opened. */
  readonly proxyHeaders?: Readonly<Record<string, readonly string[]>>;
  readonly tls?: HttpTls;
}

export interface HttpTls {
  /** The authorities that may sign the certificate of the server. */
  readonly caPem?: string;
  /** The client certificate and its key. */
  readonly certificatePem?: string;
  readonly keyPem?: string;
  /** The host name in the certificate of the server, if it differs from that in the URL. */
  readonly serverName?: string;
  readonly isUnverified?: boolean;
  readonly minVersion?: TlsVersion;
  readonly maxVersion?: TlsVersion;
}
export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';

/** By the names that Go uses. */
export const tlsVersions: ReadonlyMap<string, TlsVersion> = new Map([
  ['TLS10', 'TLSv1'],
  ['TLS11', 'TLSv1.1'],
  ['TLS12', 'TLSv1.2'],
  ['TLS13', 'TLSv1.3'],
]);

/** Tells whether a message that was decided some time ago may still be sent. */
export type MaySend = () => boolean;

/** The error of a client when `MaySend` returns false. */
export const outdatedError = (): AppError =>
  new AppError('cancelled', 'nothing was sent, because the decision was too old');

/** Outbound requests, for example to integrations and data sources. */
export interface OutboundHttp {
  /**
   * Rejects with AppError `unavailable` (network), `deadline` or `limit` (the response is larger than
   * `maxBytes`).
   */
  send(request: {
    readonly method: string;
    readonly url: string;
    /** A list of values is sent as several headers. */
    readonly headers: Readonly<Record<string, string | readonly string[]>>;
    readonly body?: string | Uint8Array | undefined;
    readonly timeoutMs: number;
    /**
     * The maximum size of the response body. With `truncate`, a larger one is truncated instead of rejected.
     */
    readonly maxBytes: number;
    readonly truncate?: boolean;
    /**
     * How long the body may take after the status. If this is set, a response whose body is late or breaks off is
     * returned with `bodyError` instead of being rejected.
     */
    readonly bodyTimeoutMs?: number;
    /** If missing, the connection is direct and trusts the certificate authorities of the system. */
    readonly connection?: HttpConnection | undefined;
    /**
     * Identifies the client in metrics. This must be one of a few fixed names and never come from outside.
     * Default: `default`.
     */
    readonly dialer?: string | undefined;
    /**
     * Called when there is a connection, right before sending. If it returns false, nothing is sent and
     * `send` rejects with `cancelled`.
     */
    readonly maySend?: MaySend | undefined;
  }): Promise<{
    readonly status: number;
    readonly headers: Readonly<Record<string, string>>;
    readonly body: Uint8Array;
    /** Why `body` is incomplete: `unavailable` or `deadline`. */
    readonly bodyError?: AppError;
  }>;
}
