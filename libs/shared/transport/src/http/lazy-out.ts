import { dialerMetrics } from './dialer.ts';
import type { OutboundHttpClient, OutboundHttpOptions } from './out.ts';

/**
 * An update may replace the files of a running program. So the client is loaded soon after the start, even if
 * there is nothing to send yet.
 */
const LOAD_AFTER_MS = 1_000;

/** Like `outboundHttp` of out.ts, but loads it later, because a program listens 30 ms earlier without it. */
export function outboundHttp(options: OutboundHttpOptions = {}): OutboundHttpClient {
  options.meter?.declare(dialerMetrics);
  let client: Promise<OutboundHttpClient> | undefined;
  const load = (): Promise<OutboundHttpClient> =>
    (client ??= import('./out.ts').then((loaded) => loaded.outboundHttp(options)));
  const timer = setTimeout(() => void load(), LOAD_AFTER_MS);
  timer.unref();
  return {
    send: async (request) => (await load()).send(request),
    close: async () => {
      clearTimeout(timer);
      await (await client)?.close();
    },
  };
}
