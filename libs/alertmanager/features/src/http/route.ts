/** What a feature needs to declare its HTTP routes. */
import {
  adminApiPolicy,
  type AlertmanagerCore,
  type AlertmanagerParts,
  type CoreFeature,
  type PeerRequests,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import type { Endpoint } from '@tocsin/api';
import type { Answer } from '@tocsin/http-handlers';
import {
  adminApiRefusal,
  AppError,
  OWN_API_ROOT,
  type HttpRequest,
  type HttpResponse,
  type Route,
  type RouteMatch,
  type WallMs,
} from '@tocsin/kernel';
import type { ValidationTurns } from './validation-turns.ts';
import { malformed } from './answer.ts';

export interface HttpApiDeps {
  readonly core: AlertmanagerCore;
  readonly parts: AlertmanagerParts;
  readonly peerRequests: PeerRequests;
  /** Throws AppError `invalid` for an invalid name, `not-found` or `unavailable`. */
  readonly tenantOf: (request: HttpRequest) => TenantAlertmanager;
  /** Returns undefined if the tenant is not running. */
  readonly findTenant: (request: HttpRequest) => TenantAlertmanager | undefined;
  /** Does not check that the tenant exists, which only its own people may learn. */
  readonly tenantNameOf: (request: HttpRequest) => string;
  readonly tenantNames: () => readonly string[];
  /** Checks the text of a configuration as a reload does, without using it. */
  readonly judgeConfiguration: AlertmanagerCore['loader']['judge'];
  readonly startedAt: WallMs;
  readonly newId: () => string;
  /** Requests that run a configuration or a template of the caller take turns. */
  readonly turns: ValidationTurns;
  /** Starts another alertmanager for a replay, without the named features and with one more. */
  readonly startObserved: (
    parts: AlertmanagerParts,
    without: readonly string[],
    observer: CoreFeature,
  ) => Promise<AlertmanagerCore>;
}

/** These routes concern all tenants, so every replica answers them, whichever tenant the request names. */
export const isAboutCells = (path: string): boolean => path.startsWith(`${OWN_API_ROOT}cells`);

/** A route below `/api/v2/`. `handle` makes one from an endpoint. Others are described in `openapi/operations.ts`. */
export interface V2Route extends Route {
  readonly method: string;
  readonly endpoint?: Endpoint;
  /** The media types of its body, and that of a successful answer. The default for both is JSON. */
  readonly consumes?: readonly string[];
  readonly produces?: string;
  /** If false, a route of Tocsin that changes something is as open as those of upstream. */
  readonly isAdminApi?: boolean;
  readonly answer: (
    request: HttpRequest,
    tenant: TenantAlertmanager,
    inPath: RouteMatch<Route>['parameters'],
  ) => Answer;
}

export interface OtherRoute extends Route {
  readonly answer: (request: HttpRequest, parameters: RouteMatch<Route>['parameters']) => Answer;
}

export function refusedCaller({ parts }: HttpApiDeps, request: HttpRequest): HttpResponse | undefined {
  const refusal = adminApiRefusal(request, adminApiPolicy(parts.settings));
  return refusal === undefined ? undefined : malformed(403, 403, refusal);
}

/** Throws AppError `permission` if the caller would need a login. */
export function requireAdminApi({ parts }: Pick<HttpApiDeps, 'parts'>, request: HttpRequest): void {
  const refusal = adminApiRefusal(request, adminApiPolicy(parts.settings));
  if (refusal !== undefined) throw new AppError('permission', refusal);
}
