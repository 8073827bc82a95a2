/** The HTTP client of a reverse proxy. Unlike `OutboundHttp`, it passes event streams on and can be cancelled. */
import { AppError } from './errors.ts';
import type { HttpResponse } from './http.ts';
import type { Cancel } from './seams.ts';

export interface ServerAddress {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
  /** The name that the certificate of the server must have. Without it, the connection does not use TLS. */
  readonly tlsName: string | undefined;
}

export interface ForwardedRequest {
  readonly server: ServerAddress;
  readonly method: string;
  /** The encoded path and query, which are sent unchanged. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** Whether it is harmless if the server gets this request twice. */
  readonly isRepeatable: boolean;
}

export interface Forwarding {
  /**
   * The body is complete, unless it is an event stream. Header names are written like `Content-Type`. Rejects with
   * `NotSentError`, or with another error if the server may have received the request.
   */
  readonly response: Promise<HttpResponse>;
  /** Closes the connection. This rejects the response, or ends its event stream. */
  readonly cancel: Cancel;
}

export type Forward = (request: ForwardedRequest) => Forwarding;

/** No connection was made, so the server has certainly not received the request. */
export class NotSentError extends AppError {
  constructor(message: string) {
    super('unavailable', message);
  }
}
