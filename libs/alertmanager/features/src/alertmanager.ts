/**
 * @module alertmanager-features/alertmanager
 *
 * Starts an alertmanager with all features, and its HTTP API. The route prefix and `/metrics` are added by the app.
 */
import {
  FeatureErrors,
  startCore,
  type AlertmanagerCore,
  type AlertmanagerParts,
} from '@tocsin/alertmanager-core';
import { tracedHttp, type ConsoleFiles } from '@tocsin/http-handlers';
import {
  uuidV4,
  withReplicaReport,
  tenantOfRequest,
  type HttpHandler,
  type HttpRequest,
  type RouteFinder,
} from '@tocsin/kernel';
import { acksOf } from './acks/tenant-acks.ts';
import { WatchHub } from './api-v2/watch.ts';
import type { Feature, RouteDeps } from './feature.ts';
import { featuresOf, type FeatureParts } from './features.ts';
import { httpApi } from './http-api.ts';
import { peerAnswers } from './http/peers.ts';
import { ValidationTurns } from './http/validation-turns.ts';
import type { ReplayedAlertmanager } from './replay/virtual-alertmanager.ts';

export interface Alertmanager extends AlertmanagerCore {
  readonly http: HttpHandler;
  readonly routeOf: RouteFinder;
  /** Ends all event streams. An HTTP server cannot stop while one is open. */
  endWatches(): void;
}

const startObserved: RouteDeps['startObserved'] = (parts, without, observer) =>
  startAlertmanager(parts, undefined, (all) => [
    ...all.filter(({ name }) => !without.includes(name)),
    observer,
  ]);

/** What a replay runs in virtual time. */
export const replayedAlertmanager: ReplayedAlertmanager = { startObserved, acksOf };

/** Rejects as `startCore` does. `choose` lets tests leave out or add features. */
export async function startAlertmanager(
  given: AlertmanagerParts & FeatureParts,
  consoleFiles: ConsoleFiles = new Map(),
  choose: (all: readonly Feature[]) => readonly Feature[] = (all) => all,
): Promise<Alertmanager> {
  const errors = new FeatureErrors(given);
  const watches = new WatchHub({ ...given, timers: errors.timersOf('api-v2') });
  const { core, features } = await startCore(given, errors, (parts, life) =>
    choose(featuresOf({ errors, given, parts, life, watches })),
  );
  const { parts, peerRequests, tenants } = core;
  // Without other tenants the header is ignored, as the real Alertmanager does, so that no alert is lost.
  const tenantNameOf = (request: HttpRequest): string => (tenants.areMany ? tenantOfRequest(request) : '');
  const deps: RouteDeps = {
    core,
    parts,
    peerRequests,
    tenantNameOf,
    tenantNames: () => tenants.names,
    tenantOf: (request) => core.tenantOf(tenantNameOf(request)),
    findTenant: (request) => tenants.find(tenantNameOf(request)),
    judgeConfiguration: (text, seams) => core.loader.judge(text, seams),
    startedAt: parts.clock.wall(),
    newId: () => uuidV4(parts.random),
    startObserved,
    turns: new ValidationTurns(parts),
    factsOf: (context) => features.reduce((all, { facts }) => ({ ...all, ...facts?.(context) }), {}),
  };
  const { http, routeOf } = httpApi(deps, features, consoleFiles);
  const methods = features.flatMap((each) => each.peerMethods?.(deps, http) ?? []);
  peerRequests.answer = peerAnswers(core.tenantOf, methods);
  const reporting = withReplicaReport(tracedHttp(http, parts.tracer), {
    name: parts.cluster.name || parts.settings.replica,
    version: parts.settings.version.version,
    edits: features.find((each) => each.edits !== undefined)?.edits,
    notLoaded: () => features.flatMap((each) => each.notLoaded?.(core) ?? []),
    confirmed: (change) => core.confirmedChanges.run(change),
    cell: features.find((each) => each.cell !== undefined)?.cell,
  });
  return {
    ...core,
    rpc: features.reduce((handlers, each) => each.rpc?.(handlers, deps, reporting) ?? handlers, core.rpc),
    get isReady(): boolean {
      return core.isReady;
    },
    http: reporting,
    routeOf,
    endWatches: () => watches.close(),
    stop: async () => {
      watches.close();
      await core.stop();
    },
  };
}
