import { createHash } from 'node:crypto';
import { setNewest, type HttpTls, type RpcLink } from '@tocsin/kernel';
import { dialGrpc } from './client.ts';

/** When there are more links, the least recently used one is closed. */
const LINKS_MAX = 1_000;

export interface GrpcLinkCache {
  /** Implements `DialRpc`. */
  readonly dial: (target: string, tls: HttpTls | undefined) => RpcLink;
  readonly close: () => void;
}

/**
 * Keeps one connection for each combination of target and TLS settings, for destinations that are called from
 * time to time.
 */
export function grpcLinkCache(): GrpcLinkCache {
  /** The least recently used link comes first. */
  const links = new Map<string, RpcLink>();
  return {
    dial(target, tls) {
      const key = createHash('sha256')
        .update(JSON.stringify([target, tls]))
        .digest('hex');
      const link =
        links.get(key) ?? dialGrpc(target, { ping: 'rarely', ...(tls === undefined ? {} : { tls }) });
      setNewest(links, key, link, LINKS_MAX)?.close();
      return link;
    },
    close() {
      for (const link of links.values()) link.close();
      links.clear();
    },
  };
}
