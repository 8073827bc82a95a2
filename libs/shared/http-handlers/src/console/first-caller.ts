/** Puts into the console's document who is signed in. The document itself needs no login, but all its data does. */
import { answerIfValid, getMe } from '@tocsin/api';
import type { HttpHandler, HttpRequest } from '@tocsin/kernel';

/** Adds `me` to the JSON object that `read` returns. `read` gets an API for the tenant that the console shows. */
export async function withCaller(
  api: HttpHandler,
  request: HttpRequest,
  read: (api: HttpHandler) => Promise<string>,
): Promise<string> {
  const inTenant =
    (query: HttpRequest['query']): HttpHandler =>
    (each) =>
      api({ ...each, query: [...each.query, ...query] });
  const asked = inTenant(request.query.filter(([name]) => name === 'tenant'));
  const { body, status } = await asked({ ...request, method: 'GET', path: '/api/v2/tocsin/me', query: [] });
  if (status !== 200 || typeof body !== 'string') return read(asked);
  const me = answerIfValid(getMe, JSON.parse(body));
  if (me === undefined) return read(asked);
  // Requests that are certain to be refused would fill the audit trail whenever somebody comes to sign in.
  if (me.rights.view === undefined) return `{"me":${body}}`;
  return `{"me":${body},${(await read(inTenant([['tenant', me.tenant]]))).slice(1)}`;
}
