/**
 * The header in which the gateway tells a backend who is calling. It is valid for one request, with its
 * query, tenant and body, and only at the backend for which it was signed. A backend does not know the name of its
 * cluster, and replicas of two clusters may have equal names, so each process reports a random ID instead.
 *
 * The proxy always sends it, because a backend on the same machine would otherwise take every caller for a local
 * program. Its first word says what happens if the backend cannot check the signature. After `anonymous` the caller
 * just counts as anonymous, so a cluster without a login needs neither equal secrets nor equal clocks. After `signed`
 * the request is refused, because the backend would otherwise lose the caller's name and limits.
 */
import { createHash, randomUUID } from 'node:crypto';
import { AppError, isSignedIn, unnamed, type HttpRequest, type Identity, type WallMs } from '@tocsin/kernel';
import { createMatcher } from '@tocsin/model';
import type { Signer } from './signed-value.ts';

export const IDENTITY_HEADER = 'tocsin-identity';

/** The clocks of proxy and backend may differ by this much. */
const LIFETIME_MS = 5 * 60_000;

export interface Caller {
  readonly identity: Identity;
  readonly address: string;
}

/** What a backend knows of a request before it reads the body. The path is decoded, and has no route prefix. */
type Head = Pick<HttpRequest, 'method' | 'path' | 'query' | 'headers'>;

export interface Call extends Head, Pick<HttpRequest, 'body'> {
  /** The IDs of the processes that may accept the call. */
  readonly processIds: readonly string[];
}

/** `head` and `body` are hashes. */
interface Binding extends Pick<Call, 'processIds'> {
  readonly head: string;
  readonly body: string;
  /** A process accepts each value only once. */
  readonly nonce: string;
}

export interface ForwardedCaller extends Caller {
  /** Absent if the request came without a valid signature. */
  readonly binding?: Binding | undefined;
}

/** These headers select the tenant or change what a request does. A proxy on the way may rewrite others. */
const BOUND_HEADERS = [
  'x-scope-orgid',
  'x-grafana-org-id',
  'content-type',
  'if-match',
  'x-disable-provenance',
];

const purposeOf = ({ method, path }: Head): string => `forward ${method} ${path}`;

const hashOf = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('base64url');

const hashOfHead = ({ headers, query }: Head): string =>
  hashOf(JSON.stringify([query, BOUND_HEADERS.map((name) => headers[name])]));

export const isSignedBody = ({ binding }: ForwardedCaller, body: Uint8Array): boolean =>
  binding === undefined || binding.body === hashOf(body);

/** This needs at most 3 MiB. */
const NONCES_MAX = 20_000;

/** Remembers the latest signatures, so that nobody can repeat a request that they have seen on the network. */
export class UsedSignatures {
  #newer = new Set<string>();
  #older = new Set<string>();

  /** Returns false if the signature was used before. */
  use({ binding }: ForwardedCaller): boolean {
    const nonce = binding?.nonce;
    if (nonce === undefined) return true;
    if (this.#newer.has(nonce) || this.#older.has(nonce)) return false;
    if (this.#newer.add(nonce).size === NONCES_MAX / 2) [this.#older, this.#newer] = [this.#newer, new Set()];
    return true;
  }
}

export const OTHER_REQUEST =
  'the identity that the gateway passed on was signed for another query, tenant or body';

/** Returns the identity as plain data, without compiled matchers. */
export const plainIdentity = (identity: Identity): object => ({
  ...identity,
  grants: identity.grants?.map((grant) => ({
    ...grant,
    matchers: grant.matchers.map(({ name, type, value }) => ({ name, type, value })),
  })),
});

export function signCaller(
  signer: Signer | undefined,
  { address, identity }: Caller,
  call: Call,
  now: WallMs,
): string {
  const isLimited = identity.grants !== undefined;
  if (signer === undefined) return isLimited ? 'signed' : 'anonymous';
  const binding: Binding = {
    processIds: call.processIds,
    head: hashOfHead(call),
    body: hashOf(call.body),
    nonce: randomUUID(),
  };
  const signed = signer.sign(
    purposeOf(call),
    { address, identity: plainIdentity(identity), binding },
    now + LIFETIME_MS,
  );
  return `${isLimited || isSignedIn(identity) ? 'signed' : 'anonymous'} ${signed}`;
}

/** The address is empty if it is unknown. Process and body are not checked yet. Throws AppError `unauthenticated`. */
export function verifyCaller(
  signer: Signer | undefined,
  header: string,
  head: Head,
  now: WallMs,
): ForwardedCaller {
  const [kind, signed = ''] = header.split(' ');
  const caller = signer?.verify<ForwardedCaller>(purposeOf(head), signed, now);
  if (caller !== undefined) {
    if (caller.binding?.head !== hashOfHead(head)) throw new AppError('unauthenticated', OTHER_REQUEST);
    return { ...caller, identity: compiled(caller.identity) };
  }
  if (kind === 'anonymous') return { address: '', identity: { ...unnamed('anonymous'), isUnverified: true } };
  throw new AppError(
    'unauthenticated',
    'cannot verify the identity that the gateway passed on; all services need the same --cluster.secret-file, and clocks that differ by less than 5 minutes',
  );
}

const compiled = (identity: Identity): Identity => ({
  ...identity,
  grants: identity.grants?.map((grant) => ({
    ...grant,
    matchers: grant.matchers.map(({ name, type, value }) => createMatcher(name, type, value)),
  })),
});
