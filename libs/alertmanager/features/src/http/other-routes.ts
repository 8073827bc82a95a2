/**
 * @module alertmanager-features/http/other-routes
 *
 * Routes outside of API v2: health checks, reload, and those that features declare.
 */
import { last, otherMethod, text, type Answer } from '@tocsin/http-handlers';
import {
  AppError,
  guarded,
  hasEverywhere,
  messageOf,
  Router,
  type HttpRequest,
  type HttpResponse,
} from '@tocsin/kernel';
import type { HttpApiDeps, OtherRoute } from './route.ts';

const READING = ['GET', 'HEAD'] as const;
const ANY = ['DELETE', 'GET', 'HEAD', 'PATCH', 'POST', 'PUT'] as const;
const V1_GONE =
  'The Alertmanager v1 API was deprecated in version 0.16.0 and is removed as of version 0.27.0 - please use the equivalent route in the v2 API';

function otherRoutes(deps: HttpApiDeps): readonly OtherRoute[] {
  return [
    { method: READING, path: '/-/healthy', right: 'public', answer: healthy },
    {
      method: READING,
      path: '/-/ready',
      right: 'public',
      // Upstream is ready at once. `?state=1` asks whether notifications may start.
      answer: (request) =>
        last(request, 'state') === '1' && !deps.core.isReady
          ? text(503, 'settling: notifications have not started yet\n')
          : healthy(request),
    },
    {
      method: 'POST',
      path: '/-/reload',
      right: 'administer',
      action: 'reload',
      answer: (request) => reloaded(deps, request),
    },
    {
      method: ANY,
      path: '/api/v1/{path:status|receivers|alerts|silences|silence/[^/]+}',
      right: 'public',
      answer: () => ({
        status: 410,
        headers: { 'Content-Type': 'application/json' },
        body: `${JSON.stringify({ status: 'deprecated', error: V1_GONE })}\n`,
      }),
    },
  ];
}

const healthy = ({ method }: HttpRequest): HttpResponse => text(200, method === 'HEAD' ? '' : 'OK');

async function reloaded(deps: HttpApiDeps, { identity }: HttpRequest): Promise<HttpResponse> {
  // A reload can also add the first tenant, so `tenantNames` cannot decide this.
  if (deps.parts.tenants !== undefined && !hasEverywhere(identity?.grants, 'administer'))
    throw new AppError(
      'permission',
      "a reload affects all tenants, so it needs the role admin with tenants: ['*']",
    );
  try {
    await deps.core.reload();
    return text(200, '');
  } catch (error) {
    return text(500, `failed to reload config: ${messageOf(error)}\n`, {
      'X-Content-Type-Options': 'nosniff',
    });
  }
}

export const otherRouter = (deps: HttpApiDeps, given: readonly OtherRoute[]): Router<OtherRoute> =>
  new Router([...otherRoutes(deps), ...given]);

/** Undefined when no route has this path. */
export function otherApi(
  deps: HttpApiDeps,
  router: Router<OtherRoute>,
): (request: HttpRequest, path: string) => Answer | undefined {
  return (request, path) => {
    const { method } = request;
    const match = router.find({ method, path });
    if (match !== undefined) {
      const { parameters, route } = match;
      const tenant = route.right === 'public' ? undefined : deps.tenantNameOf(request);
      return guarded(route, request, (allowed) => route.answer(allowed, parameters), tenant);
    }
    const methods = router.methodsOf(path);
    return methods.length === 0 ? undefined : otherMethod(method, methods);
  };
}
