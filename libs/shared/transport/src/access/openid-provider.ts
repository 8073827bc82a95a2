/** Talks to the OpenID provider. This file is loaded when it is first needed, so a start never waits for the provider. */
import { AppError, messageOf, type Identity, type Logger } from '@tocsin/kernel';
import { createRemoteJWKSet, decodeJwt, errors, jwtVerify } from 'jose';
import * as client from 'openid-client';
import { groupsOf, nameOf, type Claims } from './claims.ts';
import type { OidcSettings } from './security-file.ts';

const TIMEOUT_SECONDS = 5;
const CLOCK_TOLERANCE_SECONDS = 60;

/** What the browser has to bring back from the provider. */
export interface Challenge {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

type Tokens = Awaited<ReturnType<typeof client.authorizationCodeGrant>>;

export class OpenIdProvider {
  readonly #settings: OidcSettings;
  readonly #logger: Logger;
  /** This one sends the client secret in a header, and the next one in the body. */
  readonly #config: client.Configuration;
  readonly #configWithPost: client.Configuration;
  readonly #keys: ReturnType<typeof createRemoteJWKSet>;

  private constructor(
    settings: OidcSettings,
    config: client.Configuration,
    configWithPost: client.Configuration,
    logger: Logger,
  ) {
    this.#settings = settings;
    this.#logger = logger;
    this.#config = config;
    this.#configWithPost = configWithPost;
    this.#keys = createRemoteJWKSet(new URL(config.serverMetadata().jwks_uri ?? ''));
  }

  /** Rejects with AppError `unavailable`. */
  static async discover(settings: OidcSettings, secret: string, logger: Logger): Promise<OpenIdProvider> {
    const issuer = new URL(settings.issuer);
    const metadata = { [client.clockTolerance]: CLOCK_TOLERANCE_SECONDS };
    // The security file allows http only on loopback.
    const execute = issuer.protocol === 'http:' ? [client.allowInsecureRequests] : [];
    const configWith = (auth: client.ClientAuth): Promise<client.Configuration> =>
      client.discovery(issuer, settings.clientId, metadata, auth, { execute, timeout: TIMEOUT_SECONDS });
    try {
      const [basic, post] = await Promise.all([
        configWith(client.ClientSecretBasic(secret)),
        configWith(client.ClientSecretPost(secret)),
      ]);
      return new OpenIdProvider(settings, basic, post, logger);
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
    const settings = this.#settings;
    try {
      const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
      const tokens = await this.#redeemCode(url, checks);
      const idToken: Claims = tokens.claims() ?? {};
      const subject = String(idToken['sub']);
      const sources = [idToken];
      const isComplete = nameOf(settings, sources) !== undefined && groupsOf(settings, sources) !== undefined;
      if (!isComplete && this.#config.serverMetadata().userinfo_endpoint !== undefined)
        sources.push(await client.fetchUserInfo(this.#config, tokens.access_token, subject));
      const name = nameOf(settings, sources);
      const groups = groupsOf(settings, [...sources, claimsOfAccessToken(tokens.access_token)]);
      if (name === undefined)
        this.#logger.warn(
          'The OpenID provider gave no name, or an address without email_verified; grants to that name do not apply. Check oidc.user_claim and oidc.require_email_verified',
          { subject, claim: settings.userClaim },
        );
      return { name: name ?? subject, method: 'oidc', groups: groups ?? [] };
    } catch (cause) {
      throw new AppError('unauthenticated', reasonOf(cause), { cause });
    }
  }

  /**
   * The provider's metadata does not say which of the two methods a client was registered with, so both are tried.
   * A code stays valid if the client is refused. The body comes first, because providers disagree about the encoding
   * of secrets in the header.
   */
  async #redeemCode(url: URL, checks: client.AuthorizationCodeGrantChecks): Promise<Tokens> {
    const redeem = (config: client.Configuration): Promise<Tokens> =>
      client.authorizationCodeGrant(config, url, checks);
    const methods = this.#config.serverMetadata().token_endpoint_auth_methods_supported;
    if (methods?.includes('client_secret_post') !== true) return redeem(this.#config);
    try {
      return await redeem(this.#configWithPost);
    } catch (error) {
      if (!isClientRefused(error)) throw error;
      return redeem(this.#config);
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
      const name = nameOf(this.#settings, [payload]) ?? String(payload.sub);
      return { name, method: 'oidc', groups: groupsOf(this.#settings, [payload]) ?? [] };
    } catch (cause) {
      if (!(cause instanceof errors.JOSEError) || FETCH_ERRORS.has(cause.code)) throw unreachable(cause);
      throw new AppError('unauthenticated', `invalid token: ${cause.message}`, { cause });
    }
  }
}

const FETCH_ERRORS: ReadonlySet<string> = new Set([
  'ERR_JOSE_GENERIC',
  'ERR_JWKS_TIMEOUT',
  'ERR_JWKS_INVALID',
]);

const isClientRefused = (error: unknown): boolean =>
  error instanceof client.WWWAuthenticateChallengeError ||
  (error instanceof client.ResponseBodyError &&
    ['invalid_client', 'unauthorized_client'].includes(error.error));

/** Keycloak puts roles only here by default. The token comes straight from the provider, so it needs no check. */
function claimsOfAccessToken(token: string): Claims {
  try {
    return decodeJwt(token);
  } catch {
    // Access tokens of most other providers are not JWTs.
    return {};
  }
}

const unreachable = (cause: unknown): AppError =>
  new AppError('unavailable', `cannot use the OpenID provider: ${reasonOf(cause)}`, { cause });

function reasonOf(error: unknown): string {
  if (error instanceof client.WWWAuthenticateChallengeError) {
    const { error: code = 'invalid_client', error_description: description = '' } =
      error.cause[0]?.parameters ?? {};
    return `${code} ${description}`.trim();
  }
  if (error instanceof client.ResponseBodyError || error instanceof client.AuthorizationResponseError)
    return `${error.error} ${error.error_description ?? ''}`.trim();
  return error instanceof Error && error.cause instanceof Error
    ? `${error.message}: ${error.cause.message}`
    : messageOf(error);
}
