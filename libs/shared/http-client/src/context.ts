/** What the client needs from the outside world. */
import type { Clock, MaySend, MonoMs, OutboundHttp } from '@tocsin/kernel';

/** Needed to read settings. */
export interface HttpConfigDeps {
  /**
   * Reads an environment variable for proxies and credentials. If missing, settings that need one are
   * rejected.
   */
  readonly environment?: ((name: string) => string | undefined) | undefined;
}

/** Needed to send a request. */
export interface HttpContext {
  readonly clock: Clock;
  readonly http: OutboundHttp;
  /** Identifies the connections in metrics, such as the type of an integration. */
  readonly dialer?: string;
  /**
   * Reads a file with a secret. Settings that come over the network must never choose the path. Rejects with
   * AppError.
   */
  readonly readSecret: (path: string) => Promise<string>;
  /** Asked before every request that notifies people. If missing, all may be sent. */
  readonly maySend?: MaySend | undefined;
  /** When the request must have ended, including its redirects and the fetching of credentials. */
  readonly deadline: MonoMs;
}
