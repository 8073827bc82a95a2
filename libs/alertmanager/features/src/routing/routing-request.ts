/** What all APIs for the routing share: who may change it, how a request reads and changes it, and the errors. */
import { entryOf } from '@tocsin/config-files';
import type { Answer } from '@tocsin/http-handlers';
import {
  AppError,
  BODY_BYTES,
  INPUT_LIMITS,
  messageOf,
  NOT_LOADED_STATUS,
  REPORT,
  REPORT_REQUEST,
  requireInputLimits,
  unexpected,
  type ErrorCode,
  type HttpRequest,
  type HttpResponse,
  type LargerLimit,
  type RouteAccess,
} from '@tocsin/kernel';
import { documentOf, formatDocument, isRecord, type DocNode, type DocumentError } from '@tocsin/settings';
import { bodyText, encodeUtf8, fnv1a64Hex, userOf } from '@tocsin/wire';
import { withMasks } from './secrets/masks.ts';
import { requireAdminApi, type HttpApiDeps, type OtherRoute } from '../http/route.ts';
import { mayReadSecrets, requireKnownDestinations } from './reading-secrets.ts';
import { routingDocument, type Routing } from './routing.ts';
import type { StoredRouting } from './stored-routing.ts';

export interface RoutingDeps extends HttpApiDeps {
  /** The routing of tenants that the API owns. Undefined if files own all of them. */
  readonly routing: StoredRouting | undefined;
  /** Why this replica cannot load the stored routing of a tenant. Undefined if it can. */
  readonly loadErrorOf: (tenant: string) => string | undefined;
  /** The file of a tenant, or undefined if the tenant is unknown. */
  readonly configurationPath: (name: string) => string | undefined;
}

const PROVISIONING = '/api/v1/provisioning';

/** Templates, and the settings of a contact point, may be long. */
const longProvisioningTexts: LargerLimit = ([name]) =>
  name === 'template' || name === 'settings' ? INPUT_LIMITS.longCharacters : undefined;

export const changing = (action: string): RouteAccess => ({
  right: 'edit',
  action,
  isAuditedFirst: true,
  bodyBytesMax: BODY_BYTES.document,
});

/** Returns undefined if a file owns the routing of the request's tenant. */
export const apiOwned = (
  { routing, tenantNameOf }: RoutingDeps,
  request: HttpRequest,
): StoredRouting | undefined => (routing?.isApiOwned(tenantNameOf(request)) === true ? routing : undefined);

/** Throws AppError `conflict`, which says why the routing cannot be changed, or `not-found` for an unknown tenant. */
export function requireApiOwned(deps: RoutingDeps, request: HttpRequest): StoredRouting {
  const routing = apiOwned(deps, request);
  routing?.requireShared(request);
  if (routing !== undefined) return routing;
  const tenant = deps.tenantNameOf(request);
  const path = deps.configurationPath(tenant);
  const remedy = `start all alertmanagers with ${tenant === '' ? '--config.owner=api' : `--tenants.api-owned=${tenant}`}`;
  throw path === undefined
    ? new AppError('not-found', `tenant ${tenant} is not configured; to create it through the API, ${remedy}`)
    : new AppError('conflict', `the routing is owned by ${path}; change it there and reload, or ${remedy}`);
}

/** Behind a load balancer, a tool reads from one replica what it has just written to another. Never rejects. */
export const readLatest = (deps: RoutingDeps, request: HttpRequest): Promise<void> | undefined =>
  apiOwned(deps, request)?.edits.readLatest();

/** The routing of a file has masked secrets. */
export async function routingOf(deps: RoutingDeps, request: HttpRequest): Promise<Routing> {
  const stored = await apiOwned(deps, request)?.current(deps.tenantNameOf(request));
  if (stored !== undefined) return stored;
  const { rendered, templateFiles } = deps.tenantOf(request).configuration;
  return { config: rendered, templates: templateFiles, withoutProvenance: [] };
}

export const documentIn = ({ parts }: RoutingDeps, routing: Pick<Routing, 'config'>): DocNode =>
  routingDocument(routing, parts.readDocument);

/** Returns the configurations whose destinations are accepted: the current one, and the operator's file. */
export async function knownDocuments(
  deps: RoutingDeps,
  request: HttpRequest,
  current: DocNode,
): Promise<readonly DocNode[]> {
  const file = requireApiOwned(deps, request).original(deps.tenantNameOf(request));
  return file.then((routing) => [current, documentIn(deps, routing)]).catch(() => [current]);
}

/** Returns the message of an error without line numbers, for a text that the caller has never seen. */
export function withoutLines({ facts, message }: AppError): string {
  const errors = facts['errors'] as readonly DocumentError[] | undefined;
  return errors?.map((each) => [each.path, each.message].filter(Boolean).join(': ')).join('\n') ?? message;
}

/** A change of one part of the routing. */
export interface PartChange {
  /** Names the part in the audit trail and in `Routing.withoutProvenance`. */
  readonly object: string;
  readonly document?: DocNode;
  /** `document` with masks for the secrets that the caller did not supply. By default, these are all. */
  readonly given?: DocNode;
  readonly templates?: Routing['templates'];
  /** JSON values without secrets. `after` is undefined if the part is deleted. */
  readonly before: unknown;
  readonly after: unknown;
}

/** Rejects with AppError. Deleting a part that is still needed is a `conflict`. */
export async function changePart(
  deps: RoutingDeps,
  request: HttpRequest,
  plan: (document: DocNode, routing: Routing) => PartChange | Promise<PartChange>,
): Promise<void> {
  let change: PartChange | undefined;
  try {
    await requireApiOwned(deps, request).edit(
      deps.tenantNameOf(request),
      userOf(request),
      async (current) => {
        const document = documentIn(deps, current);
        const { object, ...planned } = (change = await plan(document, current));
        const { document: next = document, given } = planned;
        if (entryOf(next, 'receivers') !== entryOf(document, 'receivers') && !mayReadSecrets(deps, request)) {
          const known = await knownDocuments(deps, request, document);
          requireKnownDestinations(deps, request, { next, given: given ?? withMasks(next), known });
        }
        const config = formatDocument(next);
        const marked = new Set(current.withoutProvenance);
        if (isWithoutProvenance(request) && request.method !== 'DELETE') marked.add(object);
        else marked.delete(object);
        return {
          // The original text has comments.
          config: config === formatDocument(document) ? current.config : config,
          templates: planned.templates ?? current.templates,
          withoutProvenance: [...marked],
        };
      },
    );
  } catch (error) {
    if (change === undefined || !(error instanceof AppError) || error.code !== 'invalid') throw error;
    const why = withoutLines(error);
    if (change.after !== undefined) throw AppError.invalid(why);
    throw new AppError('conflict', `${change.object} is still in use; without it: ${why}`);
  }
  if (change !== undefined)
    request.audit?.({ object: change.object, before: change.before, after: change.after });
}

export const isWithoutProvenance = ({ headers }: HttpRequest): boolean => 'x-disable-provenance' in headers;

export function provenanceOf(
  deps: RoutingDeps,
  request: HttpRequest,
  routing: Routing,
  object: string,
): string {
  if (apiOwned(deps, request) === undefined) return 'file';
  return routing.withoutProvenance.includes(object) ? '' : 'api';
}

const STATUSES: Readonly<Partial<Record<ErrorCode, number>>> = {
  invalid: 400,
  limit: 400,
  permission: 403,
  'not-found': 404,
  conflict: 409,
  precondition: 501,
  unavailable: 503,
  deadline: 503,
};

export const statusOf = ({ code }: AppError): number => STATUSES[code] ?? 500;

export const json = (status: number, value: unknown): HttpResponse => ({
  status,
  headers: { 'Content-Type': 'application/json' },
  body: `${JSON.stringify(value)}\n`,
});

/** Health checks show this key without a login, so it is not the name of the tenant. */
export const routingKeyOf = (tenant: string): string => fnv1a64Hex(encodeUtf8(tenant));

/** Returns `response`, unless the request has stored a change that this replica cannot load. */
export function ifLoaded(
  deps: RoutingDeps,
  request: HttpRequest,
  response: HttpResponse,
  failure: (status: number, message: string) => HttpResponse,
): HttpResponse {
  if (request.method === 'GET') return response;
  const tenant = deps.tenantNameOf(request);
  const error = deps.loadErrorOf(tenant);
  if (error !== undefined)
    return failure(
      NOT_LOADED_STATUS,
      `the change is stored, but this replica cannot load it and keeps its previous routing; undo the change, or repair the replica and reload it: ${error}`,
    );
  if (request.headers[REPORT_REQUEST] === undefined) return response;
  return { ...response, headers: { [REPORT.edited]: routingKeyOf(tenant), ...response.headers } };
}

const grafanaFailure = (status: number, message: string): HttpResponse => json(status, { message });

const WARNINGS_MAX = 100;

/** Returns the field for the answer to a change. Terraform and mimirtool do not show it, so it is logged, too. */
export function reported(
  { parts }: RoutingDeps,
  all: readonly string[],
): { readonly warnings?: readonly string[] } {
  if (all.length === 0) return {};
  const warnings = all.slice(0, WARNINGS_MAX);
  parts.logger.warn('Saved a routing that probably does not do what was written; check it', {
    at: warnings.join('; '),
  });
  return { warnings };
}

/**
 * Returns a function that makes routes of Grafana's provisioning API. `kind` names their actions in the audit trail.
 * `answer` gets the parameter `id` of the path.
 */
export const grafanaRoutes =
  (deps: RoutingDeps, kind: string) =>
  (method: string, path: string, answer: (request: HttpRequest, id: string) => Answer): OtherRoute => ({
    method,
    path: PROVISIONING + path,
    ...(method === 'GET'
      ? { right: 'view', scope: 'unrelated' }
      : changing(`${kind}.${method === 'DELETE' ? 'delete' : 'save'}`)),
    answer: async (request, { id = '' }) => {
      try {
        if (method !== 'GET') requireAdminApi(deps, request);
        else await readLatest(deps, request);
        return ifLoaded(deps, request, await answer(request, id), grafanaFailure);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        // Terraform shows the status of a conflict, but not the message.
        if (error.code === 'conflict')
          deps.parts.logger.warn('Refused a change of the routing', { err: error.message });
        return grafanaFailure(statusOf(error), error.message);
      }
    },
  });

type Fields = Readonly<Record<string, unknown>>;

/** A JSON object in a request. Its methods and its constructor throw AppError `invalid`, which names the field. */
export class JsonBody {
  readonly fields: Fields;

  constructor(request: HttpRequest) {
    let value: unknown;
    try {
      value = JSON.parse(bodyText(request));
    } catch (error) {
      throw AppError.invalid(`body: expected JSON: ${messageOf(error).replace(/, .*/s, '')}`);
    }
    requireInputLimits(value, longProvisioningTexts);
    this.fields = objectOf('body', value);
  }

  get document(): DocNode {
    return documentOf(this.fields);
  }

  /** Returns '' for a missing field. */
  text(name: string): string {
    const value = this.fields[name] ?? '';
    if (typeof value !== 'string') throw unexpected(name, 'a string', value);
    return value;
  }

  requiredText(name: string): string {
    if (this.text(name).trim() === '') throw unexpected(name, 'a text', this.fields[name]);
    return this.text(name);
  }

  object(name: string): Fields {
    return objectOf(name, this.fields[name]);
  }
}

function objectOf(name: string, value: unknown): Fields {
  if (isRecord(value)) return value;
  throw unexpected(name, 'an object', value);
}
