/** A real OpenID provider on loopback. Its login page accepts any name, and the part after `+` is the group. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { SignJWT } from 'jose';
import { Provider, type Configuration } from 'oidc-provider';

export const CLIENT_SECRET = 'a-client-secret-for-tests';
const LOGIN_PAGE = '<link rel="icon" href="data:,"><form><input name="login"></form>';

export interface OpenIdServer {
  readonly issuer: string;
  /** Signs a JWT with the key of the provider. */
  token(claims: object): Promise<string>;
  stop(): void;
}

/** How a provider differs from the default one, which accepts both methods and has all claims in the user info. */
export interface Dialect {
  /** The metadata still offers both methods. */
  readonly onlyAuth?: 'basic' | 'post';
  /** The claims besides `sub`, which then replace the usual ones. */
  readonly claims?: { readonly idToken?: object; readonly userInfo?: object; readonly accessToken?: object };
}

const CONFIGURATION: Configuration = {
  claims: { email: ['email', 'email_verified', 'preferred_username', 'roles'], groups: ['groups'] },
  cookies: { keys: ['for tests'] },
  features: { devInteractions: { enabled: false } },
  pkce: { required: () => true },
  ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
  findAccount: (_, sub) => {
    const [name = '', group = ''] = sub.split('+');
    const others = name === 'joiner' ? Array.from({ length: 500 }, (_each, index) => `club-${index}`) : [];
    return {
      accountId: sub,
      claims: () => ({ sub, email: `${name}@example.org`, email_verified: true, groups: [group, ...others] }),
    };
  },
};

export async function startOpenIdServer(
  externalUrl: string,
  { claims, onlyAuth }: Dialect = {},
): Promise<OpenIdServer> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const provider = new Provider(issuer, {
    ...CONFIGURATION,
    ...(claims && {
      conformIdTokenClaims: false,
      findAccount: (_, sub) => ({
        accountId: sub,
        claims: (use) => ({ sub, ...(use === 'id_token' ? claims.idToken : claims.userInfo) }),
      }),
    }),
    clients: [
      { client_id: 'tocsin', client_secret: CLIENT_SECRET, redirect_uris: [`${externalUrl}/auth/callback`] },
    ],
    jwks: { keys: [privateKey.export({ format: 'jwk' })] },
  });
  const token: OpenIdServer['token'] = (more) =>
    new SignJWT({ iss: issuer, aud: 'tocsin', sub: 'robot', exp: Date.now() / 1000 + 600, ...more })
      .setProtectedHeader({ alg: 'RS256' })
      .sign(privateKey);
  const opaqueTokens = new Map<string, string>();
  // The library treats both methods as one, and gives JWTs only for other APIs than the user info.
  provider.use(async (context, next) => {
    const { authorization } = context.headers;
    if (context.path === '/token' && onlyAuth === (authorization === undefined ? 'basic' : 'post')) {
      if (authorization !== undefined) context.set('WWW-Authenticate', 'Basic realm="test"');
      return void Object.assign(context, { status: 401, body: { error: 'invalid_client' } });
    }
    const opaque = opaqueTokens.get(authorization ?? '');
    if (opaque !== undefined) context.headers.authorization = `Bearer ${opaque}`;
    await next();
    if (context.path !== '/token' || claims?.accessToken === undefined) return;
    const body = context.body as { access_token: string };
    const jwt = await token(claims.accessToken);
    opaqueTokens.set(`Bearer ${jwt}`, body.access_token);
    body.access_token = jwt;
  });
  const answer = provider.callback();
  server.on('request', (request, response) => {
    void (request.url?.startsWith('/interaction/')
      ? logIn(provider, request, response)
      : answer(request, response));
  });
  return {
    issuer,
    token,
    stop: () => server.close().closeAllConnections(),
  };
}

async function logIn(provider: Provider, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const accountId = new URL(request.url ?? '', provider.issuer).searchParams.get('login');
  if (accountId === null)
    return void response.writeHead(200, { 'Content-Type': 'text/html' }).end(LOGIN_PAGE);
  const grant = new provider.Grant({ accountId, clientId: 'tocsin' });
  grant.addOIDCScope('openid email groups');
  await provider.interactionFinished(request, response, {
    login: { accountId },
    consent: { grantId: await grant.save() },
  });
}
