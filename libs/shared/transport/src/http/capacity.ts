/**
 * @module transport/http/capacity
 *
 * What the requests to one server may hold at once. Each limit is shared among callers (`Shares` in the kernel), and
 * there are separate limits for separate purposes. So nothing that people or strangers do takes capacity from alerts,
 * from health checks or from `/metrics`, even where nobody signs in and all requests come from one address.
 */
import { BODY_BYTES, Shares } from '@tocsin/kernel';
import { descriptorsMax, memoryBytesMax } from '../process-limits.ts';

/** Event streams last for hours, so they do not count as running reads. */
export const EVENT_STREAMS_MAX = 512;
/** The bodies of one lane may together be this many times larger than the limit of one. */
export const BODIES_AT_ONCE = 4;
const READS_MAX = 256;
const SCRAPES_MAX = 64;
const STRANGER_BODY_BYTES_MAX = 4 * 1024 * 1024;
const CONNECTIONS_MAX = 20_000;
/** A connection can hold 64 KiB of headers, and connections may use a quarter of the memory. */
const MEMORY_PER_CONNECTION = 4 * 64 * 1024;
const ANSWER_BYTES_MAX = 512 * 1024 * 1024;

/** `alerts` are posts of callers who may send them. `strangers` have no role, or lack the right for their request. */
export type Lane = 'alerts' | 'users' | 'strangers';

export interface Capacity {
  /** Bytes of bodies, from their first chunk until their handler has finished. */
  readonly bodies: Readonly<Record<Lane, Shares>>;
  /** Bytes of large answers that their clients have not read yet. */
  readonly answers: Shares;
  /** GET and HEAD requests of users, except for those of `/metrics`, which are `scrapes`. */
  readonly reads: Shares;
  readonly scrapes: Shares;
  /** Handlers that run for strangers. Each may hold a connection to the OpenID provider or to a backend. */
  readonly strangerRequests: Shares;
  readonly eventStreams: Shares;
}

/** `getConcurrency` is 0 for the default. */
export function capacityOf(maxBodyBytes: number, getConcurrency: number): Capacity {
  const memory = memoryBytesMax();
  // One body of the largest size that is allowed must always fit.
  const bodies = (largest: number): Shares =>
    new Shares(Math.max(largest, Math.min(BODIES_AT_ONCE * largest, memory / 8)));
  return {
    bodies: {
      alerts: bodies(maxBodyBytes),
      users: bodies(Math.min(maxBodyBytes, BODY_BYTES.document)),
      strangers: new Shares(STRANGER_BODY_BYTES_MAX),
    },
    answers: new Shares(Math.min(ANSWER_BYTES_MAX, Math.floor(memory / 4))),
    reads: new Shares(getConcurrency > 0 ? getConcurrency : READS_MAX),
    scrapes: new Shares(SCRAPES_MAX),
    strangerRequests: new Shares(Math.floor(connectionsMax() / 4)),
    eventStreams: new Shares(EVENT_STREAMS_MAX),
  };
}

/** The other descriptors are for files, peers, receivers, and the backends of the gateway. */
export const connectionsMax = (): number =>
  Math.min(CONNECTIONS_MAX, descriptorsMax() / 4, memoryBytesMax() / MEMORY_PER_CONNECTION);
