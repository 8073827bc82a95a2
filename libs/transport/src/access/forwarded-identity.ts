/**
 * The header in which the console's proxy tells a backend who is calling. It is signed for one method and path.
 *
 * The proxy always sends it, because a backend on the same machine would otherwise take every caller for a local
 * program. Its first word says what happens if the backend cannot check the signature. After `anonymous` the caller
 * just counts as anonymous, so a cluster without a login needs neither equal secrets nor equal clocks. After `signed`
 * the request is refused, because the backend would otherwise lose the caller's name and limits.
 */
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

/** The path is decoded, and has neither route prefix nor query. */
export type Call = Pick<HttpRequest, 'method' | 'path'>;

const purposeOf = ({ method, path }: Call): string => `forward ${method} ${path}`;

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
  const signed = signer.sign(
    purposeOf(call),
    { address, identity: plainIdentity(identity) },
    now + LIFETIME_MS,
  );
  return `${isLimited || isSignedIn(identity) ? 'signed' : 'anonymous'} ${signed}`;
}

/** The address is empty if it is unknown. Throws AppError `unauthenticated`. */
export function verifyCaller(signer: Signer | undefined, header: string, call: Call, now: WallMs): Caller {
  const [kind, signed = ''] = header.split(' ');
  const caller = signer?.verify<Caller>(purposeOf(call), signed, now);
  if (caller !== undefined) return { address: caller.address, identity: compiled(caller.identity) };
  if (kind === 'anonymous') return { address: '', identity: unnamed('anonymous') };
  throw new AppError(
    'unauthenticated',
    'cannot verify the identity that the console passed on; all services need the same --cluster.secret-file, and clocks that differ by less than 5 minutes',
  );
}

const compiled = (identity: Identity): Identity => ({
  ...identity,
  grants: identity.grants?.map((grant) => ({
    ...grant,
    matchers: grant.matchers.map(({ name, type, value }) => createMatcher(name, type, value)),
  })),
});
