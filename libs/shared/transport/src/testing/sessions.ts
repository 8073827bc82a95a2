/** Signs in at a real OpenID provider, with the requests that a browser would make. */
import { EXTERNAL_URL, type SecuredServer } from './secured-server.ts';

export const HOST: Record<string, string> = { host: new URL(EXTERNAL_URL).host };

export const pairOf = (line: unknown): string => String(line).split(';')[0] ?? '';

/** Returns the path to which the provider sends the browser, and the cookie of the attempt. */
export async function logIn(
  server: SecuredServer,
  login: string,
  next = '',
): Promise<{ path: string; cookie: string }> {
  const { headers } = await server.send(`/auth/sign-in?next=${encodeURIComponent(next)}`, HOST);
  let url = new URL(String(headers['location']));
  const cookies: string[] = [];
  while (url.origin !== EXTERNAL_URL) {
    url.searchParams.set('login', login);
    const answer = await fetch(url, { redirect: 'manual', headers: { cookie: cookies.join('; ') } });
    if (answer.status !== 303)
      throw new Error(`expected a redirect from ${url.pathname}, found status ${answer.status}`);
    cookies.unshift(...answer.headers.getSetCookie().map(pairOf));
    url = new URL(answer.headers.get('location') ?? '', url);
  }
  return { path: url.pathname + url.search, cookie: pairOf(headers['set-cookie']) };
}

export async function sessionOf(server: SecuredServer, login = 'ann+db'): Promise<{ cookie: string }> {
  const { cookie, path } = await logIn(server, login);
  return { cookie: pairOf((await server.send(path, { cookie })).headers['set-cookie']) };
}
