/** Mimir serves the same APIs at other paths. */
import { hasRight, type HttpRequest } from '@tocsin/kernel';
import { bodyText } from '@tocsin/wire';

export const MIMIR_CONFIGURATION_PATH = '/mimir/api/v1/alerts';
const PREFIX =
  /^(?:\/mimir\/alertmanager(?=\/api\/v2\/)|\/alertmanager(?=\/api\/v2\/(?!status))|\/mimir(?=\/prometheus\/|\/api\/prom\/))/;

/** Returns the request with the path at which Tocsin serves what a client of Mimir asks for. */
export function fromMimirLayout(request: HttpRequest): HttpRequest {
  const { path } = request;
  if (path === '/api/v1/alerts')
    return isForMimir(request) ? { ...request, path: MIMIR_CONFIGURATION_PATH } : request;
  return PREFIX.test(path) ? { ...request, path: path.replace(PREFIX, '') } : request;
}

/** Returns the path of the route that limits the body of a request, before that body can tell what it is for. */
export const pathBeforeBody = (request: HttpRequest): string =>
  request.path === '/api/v1/alerts' && hasRight(request.identity, 'edit')
    ? MIMIR_CONFIGURATION_PATH
    : fromMimirLayout(request).path;

/** Prometheus lists alerts at this path, and old releases of it post a list of alerts there. */
function isForMimir(request: HttpRequest): boolean {
  if (request.method !== 'POST') return 'x-scope-orgid' in request.headers;
  const body = bodyText(request);
  return !/^\s*\[/.test(body) && ('x-scope-orgid' in request.headers || body.includes('alertmanager_config'));
}
