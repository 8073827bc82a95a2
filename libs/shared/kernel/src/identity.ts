/** Describes who sent a request, and what a route requires of its callers. */
import type { ScopeMatcher } from './access/label-scope.ts';

export interface Identity {
  /** Empty if nobody is signed in. */
  readonly name: string;
  /**
   * How the name was established. Nobody is signed in with the first two: `loopback` is a program on this
   * machine, and `anonymous` can be anyone on the network.
   */
  readonly method: 'loopback' | 'anonymous' | 'password' | 'token' | 'proxy' | 'oidc' | 'certificate';
  readonly groups: readonly string[];
  /** What the caller may do. Without a security file there are no grants, and no roles are checked. */
  readonly grants?: readonly Grant[] | undefined;
  /** The server that the caller has reached has an OpenID provider. */
  readonly canSignIn?: boolean;
  /** The caller is anonymous because the gateway has passed the request on without a valid signature. */
  readonly isUnverified?: true;
}

export type Role = 'sender' | 'viewer' | 'responder' | 'editor' | 'admin';

export interface Grant {
  readonly role: Role;
  /** The default tenant has an empty name. */
  readonly tenants: readonly string[] | 'all';
  /** The role applies to alerts that match all of these. */
  readonly matchers: readonly ScopeMatcher[];
  /** An editor may also read secrets, as admins do. */
  readonly readsSecrets?: true;
  /** Anonymous callers have this grant, too. */
  readonly isForEveryone?: true;
}

/** What a role allows. Each role allows one of these, and most roles also allow some of the others. */
export type Right = 'send' | 'view' | 'respond' | 'edit' | 'administer';

/** What a route requires. `any` is any of the rights, and `public` routes need no login. */
export type RequiredRight = Right | 'any' | 'public';

/** The identity of a caller whose name is not known. */
export const unnamed = (method: Identity['method']): Identity => ({ name: '', method, groups: [] });

export const isSignedIn = ({ method }: Identity): boolean => method !== 'loopback' && method !== 'anonymous';

interface Author {
  readonly createdBy: string;
  /** The name that the client sent, if it differs from that of the caller. */
  readonly onBehalfOf?: string;
}

/** The author of a change is the caller. `claimed`, the name in the request, counts only if the caller has no name. */
export function authorOf(identity: Identity | undefined, claimed: string): Author {
  const name = identity?.name ?? '';
  if (name === '' || name === claimed) return { createdBy: claimed };
  return claimed === '' ? { createdBy: name } : { createdBy: name, onBehalfOf: claimed };
}
