/**
 * @module http-client/http-sender
 *
 * Sends a request according to `http_config`. Credentials and configured headers are only sent to the
 * configured host. When a redirect leads to another host, they are left out.
 */
import { AppError } from '@tocsin/kernel';
import { base64Of } from '@tocsin/wire';
import type { HttpAnswer } from './answer.ts';
import { awsCredentials, awsRegion } from './aws/credentials.ts';
import { signatureHeaders } from './aws/signature.ts';
import { CredentialCache } from './credential-cache.ts';
import type { Authorization, HttpConfig, Sigv4Config } from './http-config.ts';
import { exchange, capitalized, type Hop, type Headers } from './http-exchange.ts';
import { credentialsOf, formatHttpUrl, parseHttpUrl, resolveLocation, type HttpUrl } from './http-url.ts';
import type { HttpContext } from './context.ts';
import { oauth2Token, type TokenCache } from './oauth2.ts';
import { readSecretSource } from './secret-source.ts';

const REDIRECTS_MAX = 10;

export interface OutgoingRequest<Body = string> extends Pick<Hop, 'answerBytesMax' | 'bodyTimeoutMs'> {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** May contain a user and a password. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Sent only to the host of `url`, like all headers from `http_config`. */
  readonly secretHeaders?: Readonly<Record<string, string>>;
  readonly body: Body | undefined;
}

/** Sends the HTTP requests of one integration, data source or target, and remembers its temporary credentials. */
export class HttpSender {
  readonly #config: HttpConfig;
  readonly #tokens: TokenCache = { token: undefined };
  readonly #awsCredentials = new CredentialCache();
  #last: { readonly text: string; readonly url: HttpUrl } | undefined;

  constructor(config: HttpConfig) {
    this.#config = config;
  }

  /**
   * Follows redirects if configured. Rejects with AppError: `unavailable`, `deadline`, `invalid` (bad URL),
   * `limit` (answer too long), or the error of reading a secret from its file.
   */
  async send(request: OutgoingRequest<string | Uint8Array>, context: HttpContext): Promise<HttpAnswer> {
    const { followRedirects, connection } = this.#config;
    const origin = this.#parse(request.url);
    const configured = await this.#configuredHeaders(origin, context);
    const { method, headers: given, body, answerBytesMax, bodyTimeoutMs } = request;
    const originHeaders = { ...configured.headers, ...request.secretHeaders };
    let hop: Hop = { method, url: origin, headers: given, body, answerBytesMax, bodyTimeoutMs };
    let lostBody: string | undefined;
    for (let redirects = 0; ; redirects++) {
      const added =
        hop.url.host === origin.host ? { ...originHeaders, ...configured.sign?.(hop) } : undefined;
      const answer = await exchange(hop, connection, context, added);
      const location = answer.headers['location'];
      if (!followRedirects || location === undefined || !isRedirect(answer.status)) {
        const secrets = (): readonly string[] => [...configured.secrets, ...urlSecrets(origin)];
        // Copying the answer would read its body, which may throw.
        return Object.assign(answer, { secrets, lostBody });
      }
      if (redirects === REDIRECTS_MAX) {
        throw AppError.invalid(
          `${capitalized(hop.method)} "<redacted>": stopped after ${REDIRECTS_MAX} redirects`,
        );
      }
      hop = nextHop(hop, answer.status, location);
      // The path is left out, because it may contain a secret.
      if (hop.method !== method)
        lostBody ??= `the server redirected the ${method} (${answer.status}) to ${hop.url.scheme}://${hop.url.host}, which got a GET without the message; if messages do not arrive, configure the URL that the redirect leads to (its path may be secret, so it is not shown; curl -i -X ${method} with the configured URL prints it as Location)`;
    }
  }

  /** Remembers the last URL, because most integrations have only one. */
  #parse(text: string): HttpUrl {
    if (this.#last?.text !== text) this.#last = { text, url: parseHttpUrl(text) };
    return this.#last.url;
  }

  async #configuredHeaders(url: HttpUrl, context: HttpContext): Promise<ConfiguredHeaders> {
    if (this.#config.headers.length === 0 && this.#config.authorization === undefined && url.userinfo === '')
      return NO_HEADERS;
    const headers: [string, string | readonly string[]][] = [];
    const secrets: string[] = [];
    for (const [name, sources] of this.#config.headers) {
      const values = await Promise.all(sources.map((source) => readSecretSource(source, context)));
      headers.push([name, values]);
      secrets.push(...values);
    }
    if (this.#config.authorization?.kind === 'sigv4') {
      const { sign, sessionToken } = await this.#signer(this.#config.authorization.sigv4, context);
      return { headers: Object.fromEntries(headers), secrets: [...secrets, sessionToken], sign };
    }
    const authorization = await this.#authorization(this.#config.authorization, url, context);
    if (authorization !== undefined) {
      headers.push(['Authorization', `${authorization.type} ${authorization.token}`]);
      secrets.push(authorization.token, authorization.secret);
    }
    return { headers: Object.fromEntries(headers), secrets };
  }

  async #signer(sigv4: Sigv4Config, context: HttpContext): Promise<{ sign: Sign; sessionToken: string }> {
    const region = awsRegion(sigv4.region, sigv4);
    // AWS is reached through the same proxy, but the headers and TLS settings are only meant for the server.
    const connection = { tls: undefined, proxy: this.#config.connection.proxy };
    const aws = new HttpSender({ authorization: undefined, headers: [], followRedirects: false, connection });
    const credentials = await awsCredentials(sigv4, region, {
      context,
      environment: sigv4.environment,
      credentialCache: this.#awsCredentials,
      send: (request) => aws.send(request, context),
    });
    const sign: Sign = ({ method, url, headers: all, body = '' }) => {
      const headers =
        all['Content-Type'] === undefined ? {} : { 'Content-Type': String(all['Content-Type']) };
      const request = { method, url: formatHttpUrl(url), headers, body, region, service: sigv4.service };
      return signatureHeaders(request, credentials, context.clock.wall());
    };
    return { sign, sessionToken: credentials.sessionToken };
  }

  async #authorization(
    authorization: Exclude<Authorization, { kind: 'sigv4' }> | undefined,
    url: HttpUrl,
    context: HttpContext,
  ): Promise<AuthorizationHeader | undefined> {
    if (authorization === undefined) {
      const inUrl = credentialsOf(url);
      return inUrl === undefined ? undefined : basic(inUrl.username, inUrl.password);
    }
    if (authorization.kind === 'basic') {
      const [username, password] = await Promise.all([
        readSecretSource(authorization.username, context),
        readSecretSource(authorization.password, context),
      ]);
      return basic(username, password);
    }
    if (authorization.kind === 'token') {
      const secret = await readSecretSource(authorization.credentials, context);
      return { type: authorization.type, token: secret, secret };
    }
    const { type, token } = await oauth2Token(authorization.oauth2, this.#tokens, context);
    return { type, token, secret: token };
  }
}

/** Returns the headers with the signature, which is different for each hop. */
type Sign = (hop: Hop) => Headers;

interface ConfiguredHeaders {
  readonly headers: Headers;
  readonly secrets: readonly string[];
  readonly sign?: Sign;
}

const NO_HEADERS: ConfiguredHeaders = { headers: {}, secrets: [] };

interface AuthorizationHeader {
  readonly type: string;
  readonly token: string;
  /** The secret part of the token. */
  readonly secret: string;
}

const basic = (username: string, password: string): AuthorizationHeader => ({
  type: 'Basic',
  token: base64Of(`${username}:${password}`),
  secret: password,
});

function nextHop(hop: Hop, status: number, location: string): Hop {
  const url = resolveLocation(hop.url, location);
  const keepsBody = status === 307 || status === 308;
  // A Referer must not reveal an https URL over an unencrypted connection.
  const referer =
    hop.url.scheme === 'https' && url.scheme === 'http' ? {} : { Referer: formatHttpUrl(hop.url) };
  if (keepsBody) return { ...hop, url, headers: { ...hop.headers, ...referer } };
  const headers = Object.fromEntries(Object.entries(hop.headers).filter(([name]) => name !== 'Content-Type'));
  return { method: 'GET', url, headers: { ...headers, ...referer }, body: undefined };
}

const isRedirect = (status: number): boolean => [301, 302, 303, 307, 308].includes(status);

/** Secrets may be part of the URL, and servers like to repeat it in errors such as "cannot POST /…". */
function urlSecrets(url: HttpUrl): readonly string[] {
  const credentials = credentialsOf(url);
  const [path = '', query = ''] = url.path.split('?');
  return [url.path, path, query, ...(credentials === undefined ? [] : [credentials.password])];
}
