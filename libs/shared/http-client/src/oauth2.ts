/**
 * Fetches OAuth 2.0 tokens with client credentials (tests/conformance/spec/integrations.md 3) and caches them until
 * shortly before they expire. The secret is sent in the Authorization header first. If the server rejects
 * that, it is sent in the form, also in later requests.
 */
import { AppError, type MonoMs } from '@tocsin/kernel';
import { base64Of, decodeUtf8 } from '@tocsin/wire';
import { fieldsIn, isSuccess } from './answer.ts';
import { formatForm, formEscape } from './form.ts';
import type { Oauth2Config } from './http-config.ts';
import { exchange } from './http-exchange.ts';
import { parseHttpUrl } from './http-url.ts';
import type { HttpContext } from './context.ts';
import { readSecretSource } from './secret-source.ts';

/** A token is renewed when it has less time left than this. */
const RENEW_BEFORE_MS = 10_000;

interface Token {
  readonly type: string;
  readonly token: string;
  /** Infinity if the server did not say when it expires. */
  readonly until: MonoMs;
}

export interface TokenCache {
  token: Token | undefined;
  isSecretInForm?: boolean;
}

/** Rejects with AppError `unavailable` if the server returns no token, or `deadline`. */
export async function oauth2Token(
  config: Oauth2Config,
  cache: TokenCache,
  context: HttpContext,
): Promise<Token> {
  const cached = cache.token;
  if (cached !== undefined && cached.until - RENEW_BEFORE_MS > context.clock.mono()) return cached;
  const secret = await readSecretSource(config.clientSecret, context);
  let answer = await requestToken(config, secret, cache.isSecretInForm === true, context);
  if (!isSuccess(answer.status) && cache.isSecretInForm !== true) {
    answer = await requestToken(config, secret, true, context);
    if (isSuccess(answer.status)) cache.isSecretInForm = true;
  }
  if (!isSuccess(answer.status)) {
    throw new AppError(
      'unavailable',
      `Post "<redacted>": oauth2: cannot fetch token: status code ${answer.status}`,
    );
  }
  cache.token = readToken(decodeUtf8(answer.body), context.clock.mono());
  return cache.token;
}

function requestToken(
  config: Oauth2Config,
  secret: string,
  isSecretInForm: boolean,
  context: HttpContext,
): ReturnType<typeof exchange> {
  const fields: (readonly [string, string])[] = [
    ['grant_type', 'client_credentials'],
    ...(config.scopes.length === 0 ? [] : [['scope', config.scopes.join(' ')] as const]),
    ...config.endpointParams,
    ...(isSecretInForm ? [['client_id', config.clientId] as const, ['client_secret', secret] as const] : []),
  ];
  const credentials = base64Of(`${formEscape(config.clientId)}:${formEscape(secret)}`);
  const headers = {
    'Content-Type': 'application/x-www-form-urlencoded',
    ...(isSecretInForm ? {} : { Authorization: `Basic ${credentials}` }),
  };
  return exchange(
    { method: 'POST', url: parseHttpUrl(config.tokenUrl), headers, body: formatForm(fields) },
    config.connection,
    context,
  );
}

function readToken(text: string, now: MonoMs): Token {
  const fields = fieldsIn(text);
  if (fields === undefined)
    throw new AppError('unavailable', 'Post "<redacted>": oauth2: cannot parse the answer: invalid JSON');
  const { access_token: token, token_type: type, expires_in: expiresIn } = fields;
  if (typeof token !== 'string' || token === '') {
    throw new AppError('unavailable', 'Post "<redacted>": oauth2: server response missing access_token');
  }
  const seconds = Number(expiresIn ?? 0);
  return {
    token,
    type: typeof type === 'string' && type !== '' && type.toLowerCase() !== 'bearer' ? type : 'Bearer',
    until: seconds > 0 ? now + seconds * 1000 : Infinity,
  };
}
