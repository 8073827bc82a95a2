/**
 * `/api/v1/provisioning/contact-points` is Grafana's API for contact points, which Terraform uses. Each contact
 * point is one integration. Answers mask secrets; a client that sends a mask back keeps the secret.
 *
 * Contact points are part of the routing, so they can only be changed where the API owns it.
 */
import {
  contactPointsIn,
  loadConfiguration,
  maskedSettings,
  withContactPoint,
  withKeptSecrets,
  type Configuration,
  type ContactPoint,
  type ContactPointSettings,
} from '@tocsin/alertmanager-config';
import { integrationErrors, integrationWarnings } from '@tocsin/alertmanager-core';
import { last } from '@tocsin/http-handlers';
import { AppError, orAppError, type HttpRequest } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { documentOf, type DocumentError } from '@tocsin/settings';
import { withMasks } from './secrets/masks.ts';
import type { OtherRoute } from '../http/route.ts';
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
    contactPointsIn(documentIn(deps, await routingOf(deps, request)));
  const read = (request: HttpRequest, points: readonly ContactPoint[]): readonly unknown[] => {
    // The URLs of a file are masked already.
    if (apiOwned(deps, request) === undefined)
      return points.map((point) => ({ ...shown(point), provenance: 'file' }));
    const areUrlsShown = revealUrls(deps, request, points);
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
      await edit(deps, request, uid, (all) => {
        if (all.some((each) => each.uid === uid))
          throw new AppError('conflict', `there is a contact point ${uid} already`);
        if (all.length >= POINTS_MAX)
          throw new AppError('limit', `${POINTS_MAX} contact points are there already`);
        return { ...given, uid, settings: withKeptSecrets(given, undefined) };
      });
      return json(202, { ...shown({ ...given, uid }), ...(await warningsOf(deps, request, given)) });
    }),
    route('GET', '/contact-points/{id}', async (request, uid) =>
      json(200, read(request, [found(await list(request), uid)])[0]),
    ),
    route('PUT', '/contact-points/{id}', async (request, uid) => {
      const given = readPoint(request, uid);
      await edit(deps, request, uid, (all) => ({
        ...given,
        settings: withKeptSecrets(given, found(all, uid)),
      }));
      return json(202, { message: 'contactpoint updated', ...(await warningsOf(deps, request, given)) });
    }),
    route('DELETE', '/contact-points/{id}', async (request, uid) => {
      await edit(deps, request, uid, (all) => void found(all, uid));
      return json(202, { message: 'contactpoint deleted' });
    }),
  ];
}

/** `plan` returns the contact point with this uid, or undefined to delete it. */
const edit = (
  deps: RoutingDeps,
  request: HttpRequest,
  uid: string,
  plan: (all: readonly ContactPoint[]) => ContactPoint | undefined,
): Promise<void> =>
  changePart(deps, request, (document) => {
    const all = contactPointsIn(document);
    const point = plan(all);
    const before = all.find((each) => each.uid === uid);
    requireVersion(request, `the contact point ${uid}`, () => before && deps.routing?.versionOf(before));
    const error = point && errorOf(deps, point);
    if (error !== undefined) throw AppError.invalid(error);
    return {
      object: uid,
      before: before && audited(before, before),
      after: point && audited(point, before),
      given: withContactPoint(withMasks(document), uid, point),
      document: withContactPoint(document, uid, point),
    };
  });

/** Loads a configuration that has only this contact point, and no templates. */
function loadedAlone({ parts }: RoutingDeps, point: ContactPoint): Configuration | AppError {
  const alone = withContactPoint(documentOf({ route: { receiver: point.name } }), point.uid, point);
  return orAppError(() => loadConfiguration(alone, '', { mode: parts.settings.matcherMode }));
}

/** Returns why the contact point is invalid. Unlike an error of the whole routing, this names fields of the request. */
function errorOf(deps: RoutingDeps, point: ContactPoint): string | undefined {
  const loaded = loadedAlone(deps, point);
  if (!(loaded instanceof AppError)) return integrationErrors(loaded, deps.parts.settingsError)[0]?.message;
  return ((loaded.facts['errors'] ?? []) as readonly DocumentError[])
    .map(({ message, path }) => [path.replace(/^.*_configs\[0\]\.?/, ''), message])
    .map(([path, message]) => (path === '' ? message : `${path}: ${message}`))
    .join('; ');
}

function ignoredSettings(deps: RoutingDeps, point: ContactPoint): readonly string[] {
  const loaded = loadedAlone(deps, point);
  if (loaded instanceof AppError) return [];
  return loaded.warnings.map((line) => line.replace(/^.*?_configs\[0\](?:\.|: )?/, ''));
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
    ...ignoredSettings(deps, point),
    ...(await sendingWarnings(deps, request, point)),
  ]);

/**
 * Tries the saved contact point as it was loaded, because its mail server and templates are elsewhere in the
 * configuration. Loaded integrations have no uid, so this includes those with the same name and type.
 */
async function sendingWarnings(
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
  const warnings = await integrationWarnings({ ...configuration, receivers }, settingsWarnings);
  return warnings.map(({ message }) => message);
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
