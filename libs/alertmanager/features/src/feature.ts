import type { AlertmanagerCore, CoreFeature } from '@tocsin/alertmanager-core';
import type { Answer } from '@tocsin/http-handlers';
import type { HttpHandler, HttpRequest, Route, RpcHandler, SharedEdits } from '@tocsin/kernel';
import type { FactsOf, ProblemFactsOf } from './common/facts.ts';
import type { BoundMethod } from './http/peers.ts';
import type { HttpApiDeps, OtherRoute, V2Route } from './http/route.ts';

/** A feature with what it adds to the HTTP API. The functions are called once, after the start of the core. */
export interface Feature extends CoreFeature {
  readonly routes?: (deps: RouteDeps) => readonly V2Route[];
  /** Routes outside of `/api/v2/`. */
  readonly otherRoutes?: (deps: RouteDeps) => readonly OtherRoute[];
  /** What other replicas may call. `http` answers the requests of this replica. */
  readonly peerMethods?: (deps: RouteDeps, http: HttpHandler) => readonly BoundMethod[];
  /** Returns the gRPC methods of the replica, given those of the core and of earlier features. */
  readonly rpc?: (
    handlers: readonly RpcHandler[],
    deps: RouteDeps,
    http: HttpHandler,
  ) => readonly RpcHandler[];
  /** Gets every request first, and calls `locally` unless it answers in another way. Only one feature may have this. */
  readonly intercept?: (request: HttpRequest, route: Route | undefined, locally: HttpHandler) => Answer;
  /** Texts that people edit. Answers report which version of them this replica has. Only one feature may have this. */
  readonly edits?: SharedEdits;
  /** Returns the keys of the edits that this replica cannot load. Answers report these, too. */
  readonly notLoaded?: (core: AlertmanagerCore) => readonly string[];
  /** Returns the cell of this replica and the revision of its table, which answers also report. */
  readonly cell?: () => { readonly name: string; readonly revision: number };
  /** What the feature adds to the explanation of an alert. */
  readonly facts?: FactsOf;
  /** What it adds to a row of the list of problems. */
  readonly problemFacts?: ProblemFactsOf;
}

export interface RouteDeps extends HttpApiDeps {
  /** The facts of all features. */
  readonly factsOf: FactsOf;
}
