/**
 * @module alertmanager-http/api/other-routes
 *
 * Routes outside of API v2: health checks, reload, and the parts of Grafana's and Mimir's APIs that Tocsin supports.
 */
import {
  BODY_BYTES,
  guarded,
  messageOf,
  Router,
  type HttpRequest,
  type HttpResponse,
  type Route,
  type RouteMatch,
} from '@tocsin/kernel';
import { ackLinkRoutes } from '../acks/link-routes.ts';
import { malformed, otherMethod, text } from './answer.ts';
import type { Answer, HttpApiDeps } from './http-api.ts';
import { mediaTypeOf } from './negotiation.ts';
import { exportConfiguration, EXPORT_PATH } from './provisioning-export.ts';
import { last } from './query.ts';
import { testAsGrafana } from './receiver-tests-api.ts';
import { provisioningRoutes } from './routing/grafana-api.ts';
import { mimirRoutes } from './routing/mimir-api.ts';
import { refusedCaller } from './v2-routes.ts';

export interface OtherRoute extends Route {
  readonly answer: (request: HttpRequest, parameters: RouteMatch<Route>['parameters']) => Answer;
}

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
        last(request, 'state') === '1' && !deps.isReady()
          ? text(503, 'settling: notifications have not started yet\n')
          : healthy(request),
    },
    {
      method: 'POST',
      path: '/-/reload',
      right: 'administer',
      action: 'reload',
      answer: () => reloaded(deps),
    },
    {
      method: 'POST',
      path: '/api/alertmanager/grafana/config/api/v1/receivers/test',
      right: 'edit',
      bodyBytesMax: BODY_BYTES.form,
      action: 'receiver.test',
      answer: (request) => {
        const refusal = refusedCaller(deps, request);
        if (refusal !== undefined) return refusal;
        if (mediaTypeOf(request) !== 'application/json')
          return malformed(415, 415, 'expected application/json');
        return testAsGrafana(deps, deps.tenantOf(request), request);
      },
    },
    {
      method: 'GET',
      path: EXPORT_PATH,
      right: 'view',
      scope: 'unrelated',
      answer: (request, { section = '' }) =>
        exportConfiguration(section, request, deps.tenantOf(request), deps.parts.readDocument),
    },
    ...provisioningRoutes(deps),
    ...mimirRoutes(deps),
    ...ackLinkRoutes(deps),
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

async function reloaded(deps: HttpApiDeps): Promise<HttpResponse> {
  try {
    await deps.reload();
    return text(200, '');
  } catch (error) {
    return text(500, `failed to reload config: ${messageOf(error)}\n`, {
      'X-Content-Type-Options': 'nosniff',
    });
  }
}

export const otherRouter = (deps: HttpApiDeps): Router<OtherRoute> => new Router(otherRoutes(deps));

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
