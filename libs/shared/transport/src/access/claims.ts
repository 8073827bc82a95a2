/** Finds the name and the groups of a person in the claims of an OpenID provider. */
import type { Identity } from '@tocsin/kernel';
import type { OidcSettings } from './security-file.ts';

export type Claims = Readonly<Record<string, unknown>>;

/** Follows a path such as `realm_access.roles`. A key may contain dots, as in `https://example.org/roles`. */
function claimAt(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null) return undefined;
  if (Object.hasOwn(claims, path)) return (claims as Claims)[path];
  return Object.entries(claims)
    .filter(([key]) => path.startsWith(`${key}.`))
    .map(([key, inner]) => claimAt(inner, path.slice(key.length + 1)))
    .find((found) => found !== undefined);
}

/** Some providers let people enter any address, including that of an administrator. */
function isAddressTrusted(
  { requiresEmailVerified }: OidcSettings,
  sources: readonly Claims[],
  address: string,
): boolean {
  const marks = sources
    .filter((claims) => claims['email'] === address && claims['email_verified'] !== undefined)
    .map((claims) => String(claims['email_verified']));
  return marks.length === 0 ? !requiresEmailVerified : marks.every((mark) => mark === 'true');
}

/** `sources` describe the same person. The first one that has a claim counts. Returns undefined without a usable name. */
export function nameOf(settings: OidcSettings, sources: readonly Claims[]): string | undefined {
  const name = sources
    .map((claims) => claimAt(claims, settings.userClaim))
    .find((found): found is string => typeof found === 'string' && found !== '');
  if (name === undefined || settings.userClaim !== 'email') return name;
  return isAddressTrusted(settings, sources, name) ? name : undefined;
}

/** Returns undefined if no source has the claim, and an empty list if the claim is empty. */
export function groupsOf(settings: OidcSettings, sources: readonly Claims[]): Identity['groups'] | undefined {
  const found = sources
    .map((claims) => claimAt(claims, settings.groupsClaim))
    .find((each) => each !== undefined);
  return found === undefined ? undefined : [found].flat().filter((group) => typeof group === 'string');
}
