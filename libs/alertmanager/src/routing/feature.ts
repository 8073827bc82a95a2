/** Lets people edit contact points and routing through the APIs of Grafana and Mimir. */
import { addressErrors, withContactPoints, withMasks, type ContactPoint } from '@tocsin/alerting';
import { checkApiLimits, type AlertmanagerCore, type AlertmanagerParts } from '@tocsin/alertmanager-core';
import { AppError, inBackground, type HttpRequest } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { documentOf } from '@tocsin/settings';
import type { Feature, RouteDeps } from '../feature.ts';
import { ContactPoints, type EncryptedStorage } from './contact-points.ts';
import { editorRoutes } from './editor-api.ts';
import { provisioningRoutes } from './grafana-api.ts';
import { mimirRoutes } from './mimir-api.ts';
import { requireNamesOfRules } from './named-by-rules.ts';
import { exportConfiguration, EXPORT_PATH } from './provisioning-export.ts';
import { requireKnownDestinations } from './reading-secrets.ts';
import { routingKeyOf, type RoutingDeps } from './routing-request.ts';
import { routingDocument } from './routing.ts';
import { StoredRouting, type RoutingStorage } from './stored-routing.ts';

export interface RoutingParts {
  /** Stores contact points that people edit. If absent, they cannot be edited. */
  readonly contactPoints?: EncryptedStorage;
  /** Stores the routing of tenants that the API owns. If absent, files own all of them. Needs `contactPoints`. */
  readonly routing?: RoutingStorage;
}

export function routing(parts: AlertmanagerParts & RoutingParts, life: AlertmanagerCore['life']): Feature {
  const contactPoints = parts.contactPoints && new ContactPoints(parts, parts.contactPoints);
  const stored = parts.routing && new StoredRouting(parts, parts.routing, contactPoints);
  const { readConfiguration } = stored?.sources ?? parts;
  life.onStop('stop following edits', 1_000, async () => {
    await Promise.all([contactPoints?.stop(), stored?.stop()]);
  });

  const checkContactPoints = async (
    deps: RouteDeps,
    request: HttpRequest,
    points: readonly ContactPoint[],
  ): Promise<void> => {
    const { core } = deps;
    const known = new Set(contactPoints?.all);
    const running = core.tenantOf('').configuration;
    const edited = points.filter((point) => !known.has(point));
    if (edited.length > 0) checkApiLimits(withContactPoints(documentOf({}), points), running.templateFiles);
    const written = await readConfiguration();
    const file =
      typeof written === 'string'
        ? routingDocument({ config: written }, parts.readDocument)
        : written.document;
    const change = {
      next: withContactPoints(file, edited),
      given: withContactPoints(withMasks(file), edited),
      known: [withContactPoints(file, [...known])],
    };
    // Not even admins can read what the file contains or names.
    requireKnownDestinations(deps, request, change, ['identity']);
    const next = await core.loader.judgeAsFile(contactPoints?.joined(written, points) ?? written);
    const accepted = new Set([...running.problems, ...addressErrors(running)]);
    const added = [...next.problems, ...addressErrors(next)].filter((problem) => !accepted.has(problem));
    if (added.length > 0) throw AppError.invalid(added.join('\n'));
    if (parts.contactPoints !== undefined)
      await requireNamesOfRules(
        parts.contactPoints.store,
        '',
        { receivers: [...known].map(({ name }) => name), timeIntervals: [] },
        { receivers: next.receivers.map(({ name }) => name), timeIntervals: [] },
      );
  };

  const loadErrorOf = (core: AlertmanagerCore, tenant: Tenant): string | undefined => {
    if (stored?.isApiOwned(tenant) === true) {
      const status = tenant === '' ? core.configurationStatus('') : core.tenants.statusOf(tenant);
      // A tenant that is being loaded for the first time has no result yet.
      const hasFailed = status?.lastReload.isSuccessful === false && status.lastReload.at > 0;
      return stored.unreadable.get(tenant) ?? (hasFailed ? status.lastReload.error : undefined);
    }
    if (tenant !== '' || contactPoints === undefined) return undefined;
    // A broken part of a provisioning file fails the reload, too, but the contact points are loaded then.
    const { lastReload, loadedAt } = core.configurationStatus('');
    const [unreadable] = contactPoints.unreadable.values();
    return unreadable ?? (lastReload.at === loadedAt ? undefined : lastReload.error);
  };

  const depsOf = (given: RouteDeps): RoutingDeps => ({
    ...given,
    contactPoints,
    routing: stored,
    checkContactPoints: (request, points) => checkContactPoints(given, request, points),
    loadErrorOf: (tenant) => loadErrorOf(given.core, tenant),
    configurationPath: (name) =>
      name === '' ? (parts.settings.configurationPath ?? '--config.file') : given.core.tenants.pathOf(name),
  });

  return {
    name: 'routing',
    parts: {
      ...(stored && { ...stored.sources, edits: stored }),
      ...(contactPoints && {
        readConfiguration: async () => contactPoints.joined(await readConfiguration()),
      }),
    },
    edits: [contactPoints?.edits, stored?.edits],
    notLoaded: (core) =>
      [...new Set([...core.tenants.names, ...(stored?.unreadable.keys() ?? [])])]
        .filter((tenant) => loadErrorOf(core, tenant) !== undefined)
        .map(routingKeyOf),
    beforeLoad: () => Promise.all([contactPoints?.start(), stored?.start()]),
    afterStart({ reload, reloadEdited, tenants }) {
      contactPoints?.follow(reload);
      return stored?.follow({
        reloadChanged: reloadEdited,
        runningTenants: () => [...tenants.all()].map((each) => each.tenant),
        checkLimits: (name, text) => tenants.checkLimits(name, text),
      });
    },
    on: { reloaded: ({ isFull }) => isFull && inBackground(parts.timers, () => stored?.importFiles()) },
    routes: (given) => editorRoutes(depsOf(given)),
    otherRoutes(given) {
      const deps = depsOf(given);
      return [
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
      ];
    },
  };
}
