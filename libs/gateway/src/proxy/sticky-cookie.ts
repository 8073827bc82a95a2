/** Keeps a browser on the replica that it wrote to, until gossip has carried the change to the others. */
import type { HttpRequest } from '@tocsin/kernel';
import type { Backend } from '../backends/backend.ts';

const STICKY_SECONDS = 10;

const pairOf = ({ address, url }: Backend): string => `tocsin_${url.kind}=${encodeURIComponent(address)}`;

export const stickyCookie = (backend: Backend): string =>
  `${pairOf(backend)}; Max-Age=${STICKY_SECONDS}; Path=/; HttpOnly; SameSite=Lax`;

export function stickyFirst(backends: readonly Backend[], { headers }: HttpRequest): readonly Backend[] {
  const cookies = headers['cookie']?.split(/;\s*/) ?? [];
  const sticky = backends.find((backend) => backend.isReachable && cookies.includes(pairOf(backend)));
  return sticky === undefined ? backends : [sticky, ...backends.filter((backend) => backend !== sticky)];
}
