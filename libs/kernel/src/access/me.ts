import type { Identity, Right } from '../identity.ts';
import type { PlainMatcher } from './label-scope.ts';

/** The answer to `GET /api/v2/tocsin/me`. */
export interface Me extends Pick<Identity, 'name' | 'method' | 'groups'> {
  /** Anyone on the network may read and silence alerts, because no login is configured. */
  readonly isOpen: boolean;
  /** People can sign in at `/auth/sign-in`. */
  readonly canSignIn: boolean;
  /** The tenant of this request. The default tenant has an empty name. */
  readonly tenant: string;
  /** The tenants that the caller can choose from. */
  readonly tenants: readonly string[];
  /** The rights in this tenant, each with one list of matchers per grant. `[[]]` means all alerts. */
  readonly rights: Readonly<Partial<Record<Right, readonly (readonly PlainMatcher[])[]>>>;
}

/** After a failed sign-in, the browser is sent to the first page with one of these as `sign-in-error`. */
export type SignInError = 'not-https' | 'unreachable' | 'expired' | 'refused';
