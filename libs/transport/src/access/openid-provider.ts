/** Talks to the OpenID provider. This file is loaded when it is first needed, so a start never waits for the provider. */
import { AppError, messageOf, type Identity } from '@tocsin/kernel';
import { createRemoteJWKSet, errors, jwtVerify } from 'jose';
import * as client from 'openid-client';
import type { OidcSettings } from './security-file.ts';

const TIMEOUT_SECONDS = 5;
const CLOCK_TOLERANCE_SECONDS = 60;

/** What the browser has to bring back from the provider. */
export interface Challenge {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

type Claims = Readonly<Record<string, unknown>>;

export class OpenIdProvider {
  readonly #settings: OidcSettings;
  readonly #config: client.Configuration;
  readonly #keys: ReturnType<typeof createRemoteJWKSet>;

  private constructor(settings: OidcSettings, config: client.Configuration) {
    this.#settings = settings;
    this.#config = config;
    this.#keys = createRemoteJWKSet(new URL(config.serverMetadata().jwks_uri ?? ''));
  }

  /** Rejects with AppError `unavailable`. */
  static async discover(settings: OidcSettings, secret: string): Promise<OpenIdProvider> {
    const issuer = new URL(settings.issuer);
    const metadata = { [client.clockTolerance]: CLOCK_TOLERANCE_SECONDS };
    // The security file allows http only on loopback.
    const execute = issuer.protocol === 'http:' ? [client.allowInsecureRequests] : [];
    try {
      const options = { execute, timeout: TIMEOUT_SECONDS };
      return new OpenIdProvider(
        settings,
        await client.discovery(issuer, settings.clientId, metadata, clientAuth(secret), options),
      );
    } catch (cause) {
      throw unreachable(cause);
    }
  }

  /** Starts the authorization code flow with PKCE. */
  async begin(callbackUrl: string): Promise<{ readonly url: string; readonly challenge: Challenge }> {
    const challenge = {
      state: client.randomState(),
      nonce: client.randomNonce(),
      verifier: client.randomPKCECodeVerifier(),
    };
    const known = this.#config.serverMetadata().scopes_supported ?? ['email', 'profile'];
    const usual = ['email', 'profile', 'groups'].filter((scope) => known.includes(scope));
    const { scopes } = this.#settings;
    const url = client.buildAuthorizationUrl(this.#config, {
      redirect_uri: callbackUrl,
      scope: [...new Set(['openid', ...(scopes.length > 0 ? scopes : usual)])].join(' '),
      state: challenge.state,
      nonce: challenge.nonce,
      code_challenge: await client.calculatePKCECodeChallenge(challenge.verifier),
      code_challenge_method: 'S256',
    });
    return { url: url.href, challenge };
  }

  /** `url` is where the provider has sent the browser. Rejects with AppError `unauthenticated`. */
  async finish(url: URL, { nonce, state, verifier }: Challenge): Promise<Identity> {
    const { groupsClaim, userClaim } = this.#settings;
    try {
      const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
      const tokens = await client.authorizationCodeGrant(this.#config, url, checks);
      const claims: Claims = tokens.claims() ?? {};
      const isComplete = userClaim in claims && groupsClaim in claims;
      if (isComplete || this.#config.serverMetadata().userinfo_endpoint === undefined)
        return this.#identityOf(claims);
      const more = await client.fetchUserInfo(this.#config, tokens.access_token, String(claims['sub']));
      return this.#identityOf({ ...more, ...claims });
    } catch (cause) {
      throw new AppError('unauthenticated', reasonOf(cause), { cause });
    }
  }

  /** Checks a JWT. Rejects with AppError `unauthenticated`, or `unavailable` if the keys cannot be fetched. */
  async verify(token: string): Promise<Identity> {
    try {
      const { payload } = await jwtVerify(token, this.#keys, {
        issuer: this.#config.serverMetadata().issuer,
        audience: this.#settings.audience,
        requiredClaims: ['exp', 'sub'],
        clockTolerance: CLOCK_TOLERANCE_SECONDS,
      });
      return this.#identityOf(payload);
    } catch (cause) {
      if (!(cause instanceof errors.JOSEError) || FETCH_ERRORS.has(cause.code)) throw unreachable(cause);
      throw new AppError('unauthenticated', `invalid token: ${cause.message}`, { cause });
    }
  }

  #identityOf(claims: Claims): Identity {
    const { groupsClaim, userClaim } = this.#settings;
    // Some providers let people enter any address, including that of an administrator.
    const isUnverified = userClaim === 'email' && String(claims['email_verified']) === 'false';
    const name = isUnverified ? undefined : claims[userClaim];
    return {
      name: typeof name === 'string' && name !== '' ? name : String(claims['sub']),
      method: 'oidc',
      groups: [claims[groupsClaim]].flat().filter((group) => typeof group === 'string'),
    };
  }
}

const FETCH_ERRORS: ReadonlySet<string> = new Set([
  'ERR_JOSE_GENERIC',
  'ERR_JWKS_TIMEOUT',
  'ERR_JWKS_INVALID',
]);

/** The body is preferred, because providers disagree about the encoding of secrets in the header. */
const clientAuth =
  (secret: string): client.ClientAuth =>
  (server, ...rest) => {
    const isInBody = server.token_endpoint_auth_methods_supported?.includes('client_secret_post') === true;
    (isInBody ? client.ClientSecretPost : client.ClientSecretBasic)(secret)(server, ...rest);
  };

const unreachable = (cause: unknown): AppError =>
  new AppError('unavailable', `cannot use the OpenID provider: ${reasonOf(cause)}`, { cause });

function reasonOf(error: unknown): string {
  if (error instanceof client.ResponseBodyError || error instanceof client.AuthorizationResponseError)
    return `${error.error} ${error.error_description ?? ''}`.trim();
  return error instanceof Error && error.cause instanceof Error
    ? `${error.message}: ${error.cause.message}`
    : messageOf(error);
}
