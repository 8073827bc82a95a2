/**
 * `/api/v1/provisioning/contact-points` is Grafana's API for contact points, which Terraform uses. Each contact
 * point is one integration. Answers mask secrets; a client that sends a mask back keeps the secret.
 *
 * If the API owns the routing, contact points are part of it. Otherwise they are stored on their own and added to
 * the receivers of the file, which only works for the default tenant.
 */
import {
  contactPointsIn,
  maskedSettings,
  withContactPoint,
  withKeptSecrets,
  withMasks,
  type ContactPoint,
  type ContactPointSettings,
} from '@tocsin/alerting';
import { integrationWarnings } from '@tocsin/alertmanager-core';
import { AppError, type AuditedChange, type HttpRequest } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { userOf } from '@tocsin/wire';
import { last } from '../http/query.ts';
import type { OtherRoute } from '../http/route.ts';
import type { ContactPointChange, ContactPoints } from './contact-points.ts';
import { ignoredFields } from './ignored-fields.ts';
import { requireVersion } from './parts.ts';
import { revealUrls } from './reading-secrets.ts';
import {
  apiOwned,
  changePart,
  documentIn,
  grafanaRoutes,
  isWithoutProvenance,
  json,
  JsonBody,
  reported,
  routingOf,
  type RoutingDeps,
} from './routing-request.ts';

const UID = /^[a-zA-Z0-9_-]{1,40}$/;
/** Each contact point adds a millisecond to every load of the configuration. */
const POINTS_MAX = 500;

export function contactPointRoutes(deps: RoutingDeps): readonly OtherRoute[] {
  const route = grafanaRoutes(deps, 'contact-point');
  const list = async (request: HttpRequest): Promise<readonly ContactPoint[]> =>
    besideFile(deps, request)?.all ?? contactPointsIn(documentIn(deps, await routingOf(deps, request)));
  const read = (request: HttpRequest, points: readonly ContactPoint[]): readonly unknown[] => {
    // The URLs of a file are masked already.
    const isStored = (besideFile(deps, request) ?? apiOwned(deps, request)) !== undefined;
    const areUrlsShown = !isStored || revealUrls(deps, request, points);
    return points.map((point) => shown(point, areUrlsShown));
  };
  return [
    route('GET', '/contact-points', async (request) => {
      const name = last(request, 'name');
      const points = (await list(request)).filter((each) => name === undefined || each.name === name);
      return json(200, read(request, points));
    }),
    route('POST', '/contact-points', async (request) => {
      const given = readPoint(request, undefined);
      const uid = given.uid === '' ? deps.newId() : given.uid;
      if (!UID.test(uid))
        throw AppError.invalid(`uid: expected up to 40 letters, digits, - and _, found ${goQuote(uid)}`);
      await edit(deps, request, (all) => {
        if (all.some((each) => each.uid === uid))
          throw new AppError('conflict', `there is a contact point ${uid} already`);
        if (all.length >= POINTS_MAX)
          throw new AppError('limit', `${POINTS_MAX} contact points are there already`);
        return { uid, point: { ...given, uid, settings: withKeptSecrets(given, undefined) } };
      });
      return json(202, { ...shown({ ...given, uid }), ...(await warningsOf(deps, request, given)) });
    }),
    route('GET', '/contact-points/{id}', async (request, uid) =>
      json(200, read(request, [found(await list(request), uid)])[0]),
    ),
    route('PUT', '/contact-points/{id}', async (request, uid) => {
      const given = readPoint(request, uid);
      await edit(deps, request, (all) => ({
        uid,
        point: { ...given, settings: withKeptSecrets(given, found(all, uid)) },
      }));
      return json(202, { message: 'contactpoint updated', ...(await warningsOf(deps, request, given)) });
    }),
    route('DELETE', '/contact-points/{id}', async (request, uid) => {
      await edit(deps, request, (all) => ({ uid: found(all, uid).uid, point: undefined }));
      return json(202, { message: 'contactpoint deleted' });
    }),
  ];
}

/** Returns the contact points that are stored on their own, or undefined if the tenant has none of this kind. */
export function besideFile(deps: RoutingDeps, request: HttpRequest): ContactPoints | undefined {
  if (deps.tenantNameOf(request) !== '' || apiOwned(deps, request) !== undefined) return undefined;
  if (deps.contactPoints !== undefined) return deps.contactPoints;
  throw new AppError(
    'precondition',
    'contact points are edited only with --database.url and --security.secret-key',
  );
}

async function edit(
  deps: RoutingDeps,
  request: HttpRequest,
  plan: (all: readonly ContactPoint[]) => ContactPointChange,
): Promise<void> {
  const points = besideFile(deps, request);
  const described = (
    all: readonly ContactPoint[],
  ): ContactPointChange & Required<Omit<AuditedChange, 'tenant' | 'failure'>> => {
    const { point, uid } = plan(all);
    const before = all.find((each) => each.uid === uid);
    requireVersion(
      request,
      `the contact point ${uid}`,
      () => before && deps.contactPoints?.versionOf(before),
    );
    const error = point && deps.contactPoints?.errorOf(point);
    if (error !== undefined) throw AppError.invalid(error);
    if (points !== undefined && point !== undefined && !all.some(({ name }) => name === point.name))
      requireNotInFile(deps, request, point.name);
    return {
      uid,
      point,
      object: uid,
      before: before && audited(before, before),
      after: point && audited(point, before),
    };
  };
  if (points === undefined)
    return changePart(deps, request, (document) => {
      const { point, uid, ...change } = described(contactPointsIn(document));
      const given = withContactPoint(withMasks(document), uid, point);
      return { ...change, given, document: withContactPoint(document, uid, point) };
    });
  let change: ReturnType<typeof described> | undefined;
  await points.edit(
    userOf(request),
    (all) => (change = described(all)),
    (next) => deps.checkContactPoints(request, next),
  );
  if (change !== undefined)
    request.audit?.({ object: change.object, before: change.before, after: change.after });
}

/** The receiver of the file would take precedence, so the contact point would have no effect. */
function requireNotInFile(deps: RoutingDeps, request: HttpRequest, name: string): void {
  const { receivers } = deps.tenantOf(request).configuration;
  if (receivers.some((each) => each.name === name && each.integrations.length > 0))
    throw new AppError(
      'conflict',
      `the receiver ${goQuote(name)} is defined in ${deps.configurationPath('')}; change it there`,
    );
}

/** Settings are stored encrypted, because even a URL can be a secret. So the trail only says which have changed. */
function audited(point: ContactPoint, before: ContactPoint | undefined): object {
  const settings = Object.entries(point.settings).map(
    ([name, value]) =>
      [name, { isChanged: JSON.stringify(value) !== JSON.stringify(before?.settings[name]) }] as const,
  );
  return { ...point, settings: Object.fromEntries(settings) };
}

function found(all: readonly ContactPoint[], uid: string): ContactPoint {
  const point = all.find((each) => each.uid === uid);
  if (point === undefined) throw new AppError('not-found', `there is no contact point ${uid}`);
  return point;
}

const warningsOf = async (deps: RoutingDeps, request: HttpRequest, point: ContactPoint): Promise<object> =>
  reported(deps, [
    ...ignoredFields(new JsonBody(request).fields, point),
    ...(deps.contactPoints?.warningsOf(point) ?? []),
    ...(await sendingProblems(deps, request, point)),
  ]);

/**
 * Tries the saved contact point as it was loaded, because its mail server and templates are elsewhere in the
 * configuration. Loaded integrations have no uid, so this includes those with the same name and type.
 */
async function sendingProblems(
  { findTenant, parts: { settingsWarnings } }: RoutingDeps,
  request: HttpRequest,
  point: ContactPoint,
): Promise<readonly string[]> {
  const configuration = findTenant(request)?.configuration;
  const receiver = configuration?.receivers.find(({ name }) => name === point.name);
  if (configuration === undefined || receiver === undefined || settingsWarnings === undefined) return [];
  const integrations = receiver.integrations.filter(
    ({ type }) => type === `grafana/${point.type.trim().toLowerCase()}`,
  );
  const receivers = [{ ...receiver, integrations }];
  const problems = await integrationWarnings({ ...configuration, receivers }, settingsWarnings);
  return problems.map(({ message }) => message);
}

const shown = (point: ContactPoint, areUrlsShown = true): object => ({
  provenance: 'api',
  ...point,
  settings: maskedSettings(point, { areUrlsShown }),
});

/** `uid` is the one in the path. Throws AppError `invalid`, which names the field. */
function readPoint(request: HttpRequest, uid: string | undefined): ContactPoint {
  const body = new JsonBody(request);
  return {
    uid: uid ?? body.text('uid'),
    name: body.requiredText('name').trim(),
    type: body.text('type'),
    disableResolveMessage: body.fields['disableResolveMessage'] === true,
    settings: body.object('settings') as ContactPointSettings,
    ...(isWithoutProvenance(request) && { provenance: '' as const }),
  };
}
