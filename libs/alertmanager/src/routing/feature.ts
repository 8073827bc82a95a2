/** Lets people edit contact points and routing through the APIs of Grafana and Mimir. */
import { withContactPoints, type ContactPoint } from '@tocsin/alerting';
import { checkApiLimits, type AlertmanagerCore, type AlertmanagerParts } from '@tocsin/alertmanager-core';
import { AppError, inBackground } from '@tocsin/kernel';
import { documentOf } from '@tocsin/settings';
import type { Feature, RouteDeps } from '../feature.ts';
import { ContactPoints, type EncryptedStorage } from './contact-points.ts';
import { editorRoutes } from './editor-api.ts';
import { provisioningRoutes } from './grafana-api.ts';
import { mimirRoutes } from './mimir-api.ts';
import { exportConfiguration, EXPORT_PATH } from './provisioning-export.ts';
import type { RoutingDeps } from './routing-request.ts';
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
    core: AlertmanagerCore,
    points: readonly ContactPoint[],
  ): Promise<void> => {
    const known = new Set(contactPoints?.all);
    const running = core.tenantOf('').configuration;
    if (points.some((point) => !known.has(point)))
      checkApiLimits(withContactPoints(documentOf({}), points), running.templateFiles);
    const written = await readConfiguration();
    const { problems } = await core.loader.judgeAsFile(contactPoints?.joined(written, points) ?? written);
    const added = problems.filter((problem) => !running.problems.includes(problem));
    if (added.length > 0) throw AppError.invalid(added.join('\n'));
  };

  const depsOf = (given: RouteDeps): RoutingDeps => ({
    ...given,
    contactPoints,
    routing: stored,
    checkContactPoints: (points) => checkContactPoints(given.core, points),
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
