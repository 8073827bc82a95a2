/**
 * `/api/v1/provisioning/contact-points` is Grafana's API for contact points, which Terraform uses. Each contact
 * point is one integration. Answers mask secrets; a client that sends a mask back keeps the secret.
 */
import {
  maskedSettings,
  withKeptSecrets,
  type ContactPoint,
  type ContactPointSettings,
} from '@tocsin/alerting';
import type { ContactPoints } from '@tocsin/alertmanager-service';
import {
  adminApiRefusal,
  AppError,
  type AdminApiPolicy,
  type AuditedChange,
  type ErrorCode,
  type HttpRequest,
  type HttpResponse,
  type RouteAccess,
} from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import type { HttpApiDeps } from './http-api.ts';
import type { OtherRoute } from './other-routes.ts';
import { bodyText, userOf } from '@tocsin/wire';
import { last } from './query.ts';

const PATH = '/api/v1/provisioning/contact-points';
const UID = /^[a-zA-Z0-9_-]{1,40}$/;
/** Each contact point adds a millisecond to every load of the configuration. */
const POINTS_MAX = 500;

export interface ContactPointsApiDeps {
  /** Undefined when this replica has no place to store them. */
  readonly points: ContactPoints | undefined;
  /** Rejects with AppError `invalid` when the configuration could not be loaded with these. */
  readonly check: (points: readonly ContactPoint[]) => Promise<void>;
  readonly policy: AdminApiPolicy;
  readonly newId: () => string;
}

/** Only the default tenant has contact points that people edit. */
export function contactPointRoutes({ contactPoints, tenantOf }: HttpApiDeps): readonly OtherRoute[] {
  const { check, newId, policy } = contactPoints;
  const route = (
    method: string,
    path: string,
    answer: (
      points: ContactPoints,
      request: HttpRequest,
      uid: string,
    ) => Promise<HttpResponse> | HttpResponse,
  ): OtherRoute => ({
    method,
    path,
    ...accessOf(method),
    answer: async (request, { uid = '' }) => {
      const points = tenantOf(request).tenant === '' ? contactPoints.points : undefined;
      try {
        const refusal = method === 'GET' ? undefined : adminApiRefusal(request, policy);
        if (refusal !== undefined) throw new AppError('permission', refusal);
        if (points === undefined)
          throw new AppError(
            'precondition',
            'contact points are edited only with --database.url and --security.secret-key, and only those of the default tenant',
          );
        return await answer(points, request, uid);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        return json(STATUSES[error.code] ?? 500, { message: error.message });
      }
    },
  });
  return [
    route('GET', PATH, ({ all }, request) => {
      const name = last(request, 'name');
      return json(200, all.filter((each) => name === undefined || each.name === name).map(shown));
    }),
    route('POST', PATH, (points, request) => create(points, request, newId, check)),
    route('GET', `${PATH}/{uid}`, ({ all }, _, uid) => json(200, shown(found(all, uid)))),
    route('PUT', `${PATH}/{uid}`, async (points, request, uid) => {
      const point = readPoint(request, uid);
      await edit(
        points,
        request,
        (all) => {
          const settings = withKeptSecrets(point, found(all, uid));
          return { uid, point: accepted(points, { ...point, settings }) };
        },
        check,
      );
      return json(202, { message: 'contactpoint updated' });
    }),
    route('DELETE', `${PATH}/{uid}`, async (points, request, uid) => {
      await edit(points, request, (all) => ({ uid: found(all, uid).uid, point: undefined }), check);
      return json(202, { message: 'contactpoint deleted' });
    }),
  ];
}

const accessOf = (method: string): RouteAccess =>
  method === 'GET'
    ? { right: 'view', scope: 'unrelated' }
    : {
        right: 'edit',
        action: `contact-point.${method === 'DELETE' ? 'delete' : 'save'}`,
        isAuditedFirst: true,
      };

/** Makes a change, and describes it with masked secrets for the audit trail. */
async function edit(
  points: ContactPoints,
  request: HttpRequest,
  plan: Parameters<ContactPoints['edit']>[1],
  check: ContactPointsApiDeps['check'],
): Promise<void> {
  let change: AuditedChange | undefined;
  const described: typeof plan = (all) => {
    const { point, uid } = plan(all);
    const before = all.find((each) => each.uid === uid);
    change = {
      object: uid,
      before: before && audited(before, before),
      after: point && audited(point, before),
    };
    return { point, uid };
  };
  await points.edit(userOf(request), described, check);
  if (change !== undefined) request.audit?.(change);
}

/** Settings are stored encrypted, because even a URL can be a secret. So the trail only says which have changed. */
function audited(point: ContactPoint, before: ContactPoint | undefined): object {
  const settings = Object.entries(point.settings).map(
    ([name, value]) =>
      [name, { isChanged: JSON.stringify(value) !== JSON.stringify(before?.settings[name]) }] as const,
  );
  return { ...point, settings: Object.fromEntries(settings) };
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

const json = (status: number, value: unknown): HttpResponse => ({
  status,
  headers: { 'Content-Type': 'application/json' },
  body: `${JSON.stringify(value)}\n`,
});

function found(all: readonly ContactPoint[], uid: string): ContactPoint {
  const point = all.find((each) => each.uid === uid);
  if (point === undefined) throw new AppError('not-found', `there is no contact point ${uid}`);
  return point;
}

async function create(
  points: ContactPoints,
  request: HttpRequest,
  newId: () => string,
  check: ContactPointsApiDeps['check'],
): Promise<HttpResponse> {
  const given = readPoint(request, undefined);
  const point = { ...given, uid: given.uid === '' ? newId() : given.uid };
  if (!UID.test(point.uid))
    throw AppError.invalid(`uid: expected up to 40 letters, digits, - and _, found ${goQuote(point.uid)}`);
  await edit(
    points,
    request,
    (all) => {
      if (all.some((each) => each.uid === point.uid))
        throw new AppError('conflict', `there is a contact point ${point.uid} already`);
      if (all.length >= POINTS_MAX)
        throw new AppError('limit', `${POINTS_MAX} contact points are there already`);
      return {
        uid: point.uid,
        point: accepted(points, { ...point, settings: withKeptSecrets(point, undefined) }),
      };
    },
    check,
  );
  return json(202, shown(point));
}

function accepted(points: ContactPoints, point: ContactPoint): ContactPoint {
  const mistake = points.mistakeOf(point);
  if (mistake !== undefined) throw AppError.invalid(mistake);
  return point;
}

const shown = (point: ContactPoint): unknown => ({
  ...point,
  settings: maskedSettings(point),
  provenance: 'api',
});

/** `uid` is the one in the path. Throws AppError `invalid`, which names the field. */
function readPoint(request: HttpRequest, uid: string | undefined): ContactPoint {
  let body: unknown;
  try {
    body = JSON.parse(bodyText(request));
  } catch {
    throw AppError.invalid('the body is no JSON');
  }
  const fields = objectOf(body, 'the body');
  const text = (name: string): string => {
    const value = fields[name] ?? '';
    if (typeof value !== 'string') throw AppError.invalid(`${name}: expected a string`);
    return value;
  };
  const [name, type] = [text('name').trim(), text('type')];
  if (name === '') throw AppError.invalid('name: expected the name of the contact point');
  return {
    uid: uid ?? text('uid'),
    name,
    type,
    disableResolveMessage: fields['disableResolveMessage'] === true,
    settings: objectOf(fields['settings'], 'settings') as ContactPointSettings,
  };
}

function objectOf(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return value as Readonly<Record<string, unknown>>;
  throw AppError.invalid(`${what}: expected an object`);
}
