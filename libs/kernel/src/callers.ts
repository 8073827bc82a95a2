import type { HttpRequest } from './http.ts';
import { isSignedIn } from './identity.ts';

/**
 * Tells whether a web page of another site made a browser send this request (CSRF). Such a request has the
 * network access and login of the person who views that page, so it must not change anything. Other programs
 * send neither of these headers.
 *
 * Without a login, comparing `Origin` with `Host` is not enough. An attacker can let a domain of his own
 * point to the address of this server (DNS rebinding), and then both are equal. So only names are trusted
 * that an attacker cannot own: IP addresses, localhost, names without a dot, and the host of `externalUrl`.
 */
function isCrossSiteRequest(
  { headers, identity }: Pick<HttpRequest, 'headers' | 'identity'>,
  externalUrl: string,
): boolean {
  const { host = '', origin, 'sec-fetch-site': site } = headers;
  if (origin === undefined && site === undefined) return false;
  if (site !== undefined && site !== 'same-origin' && site !== 'none') return true;
  const page = origin === undefined ? host.toLowerCase() : (hostOf(origin) ?? origin);
  if (page === hostOf(externalUrl)) return false;
  if (page !== host.toLowerCase()) return true;
  return (identity === undefined || !isSignedIn(identity)) && !isUnownedHost(host);
}

const hostOf = (url: string): string | undefined => /^https?:\/\/([^/?#]+)/i.exec(url)?.[1]?.toLowerCase();

/**
 * Matches IPv4 addresses, IPv6 addresses in brackets, names without a dot, and names below localhost, with or
 * without a port.
 */
const UNOWNED_HOST = /^(?:[\d.]+|\[[\da-f:.]+\]|[^.:]*|(?:[^:]+\.)?localhost)(?::\d+)?$/i;

/** Tells whether a `Host` header has a name that no attacker can own. */
export const isUnownedHost = (host: string): boolean => UNOWNED_HOST.test(host);

/** Names the caller whose share of a limit a request uses: the one who is signed in, or else the address. */
export const callerKeyOf = ({ address = '', identity }: Pick<HttpRequest, 'address' | 'identity'>): string =>
  identity === undefined || identity.name === '' ? address : `${identity.method} ${identity.name}`;

export interface AdminApiPolicy {
  /** True if the operator allows these APIs without a login. */
  readonly isEnabled: boolean;
  /** The flag that allows them. */
  readonly flag: string;
  readonly externalUrl: string;
}

/**
 * Returns the reason why this caller may not use an API that changes rules, sends messages or runs code from
 * the request. Returns undefined if the caller may use it. Access to the port alone must not be enough
 * (docs/adr/0069-admin-apis-need-a-login.md).
 */
export function adminApiRefusal(
  request: Pick<HttpRequest, 'headers' | 'identity'>,
  { externalUrl, flag, isEnabled }: AdminApiPolicy,
): string | undefined {
  // With a security file, roles decide, and requests from other sites were refused already.
  if (request.identity?.grants !== undefined) return undefined;
  if (request.identity?.method === 'anonymous' && !isEnabled)
    return `this API requires a login, because the server listens on a network address; configure users with --web.config.file, or allow everybody with ${flag}`;
  if (isCrossSiteRequest(request, externalUrl))
    return 'web pages of other sites may not use this API; if this is your own page, set --web.external-url to its address';
  return undefined;
}
