/**
 * @module alertmanager-http
 *
 * Starts an alertmanager and its HTTP API: API v2, the console, health, reload and events. The route
 * prefix and `/metrics` are added by the app.
 */
import { startAlertmanager, type Alertmanager, type AlertmanagerParts } from '@tocsin/alertmanager-service';
import {
  combinedEdits,
  uuidV4,
  withReplicaReport,
  type HttpHandler,
  type HttpRequest,
  type RouteFinder,
} from '@tocsin/kernel';
import { httpApi } from './api/http-api.ts';
import { peerAnswers } from './api/peer-answers.ts';
import { withPeerMethods } from './api/peer-methods.ts';
import { dropLetter, searchLetters } from './api/cluster-letters.ts';
import { describeReplica } from './cluster/cluster-api.ts';
import { WatchHub } from './api/watch.ts';
import type { ConsoleFiles } from './console/console.ts';
import { tenantOfRequest } from './tenant-of-request.ts';
import { tracedHttp } from './traced-http.ts';

export interface AlertmanagerWithHttp extends Alertmanager {
  readonly http: HttpHandler;
  readonly routeOf: RouteFinder;
  /** Ends all event streams. An HTTP server cannot stop while one is open. */
  endWatches(): void;
}

/** Rejects as `startAlertmanager` does. */
export async function startAlertmanagerWithHttp(
  given: AlertmanagerParts,
  consoleFiles: ConsoleFiles = new Map(),
): Promise<AlertmanagerWithHttp> {
  const watches = new WatchHub(given);
  const alertmanager = await startAlertmanager({
    ...given,
    events: watches.events,
    onTenantGone: (tenant) => watches.endOf(tenant),
  });
  const { parts, hasTenants, contactPoints, routing } = alertmanager;
  const startedAt = parts.clock.wall();
  const newId = (): string => uuidV4(parts.random);
  // Without other tenants the header is ignored, as the real Alertmanager does, so that no alert is lost.
  const tenantNameOf = (request: HttpRequest): string => (hasTenants ? tenantOfRequest(request) : '');
  const { http, routeOf } = httpApi({
    parts,
    tenantNameOf,
    tenantNames: alertmanager.tenantNames,
    tenantOf: (request) => alertmanager.tenantOf(tenantNameOf(request)),
    defaultTenant: () => alertmanager.tenantOf(''),
    reload: () => alertmanager.reload(),
    isReady: () => alertmanager.isReady,
    configurationStatus: alertmanager.configurationStatus,
    judgeConfiguration: alertmanager.judgeConfiguration,
    findTenant: (request) => alertmanager.findTenant(tenantNameOf(request)),
    contactPoints,
    checkContactPoints: alertmanager.checkContactPoints,
    routing,
    configurationPath: alertmanager.configurationPath,
    startedAt,
    newId,
    watches,
    clusterCheck: alertmanager.clusterCheck,
    ledger: alertmanager.ledger,
    peerRequests: alertmanager.peerRequests,
    consoleFiles,
  });
  alertmanager.peerRequests.answer = withPeerMethods(
    { ...alertmanager, startedAt },
    [describeReplica, searchLetters, dropLetter],
    peerAnswers(http),
  );
  return {
    ...alertmanager,
    get isReady(): boolean {
      return alertmanager.isReady;
    },
    http: withReplicaReport(tracedHttp(http, parts.tracer), {
      name: parts.cluster.name || parts.settings.replica,
      version: parts.settings.version.version,
      edits: combinedEdits([contactPoints?.edits, routing?.edits]),
      confirmed: (change) => alertmanager.confirmedChanges.run(change),
    }),
    routeOf,
    endWatches: () => watches.close(),
    stop: async () => {
      watches.close();
      await alertmanager.stop();
    },
  };
}
