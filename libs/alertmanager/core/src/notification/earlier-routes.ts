/**
 * @module alertmanager-core/notification/earlier-routes
 *
 * With `--notifications.once`, people get one notification about an alert that several routes lead to the same
 * destination. The first of these routes notifies, unless a time interval mutes it.
 *
 * Destinations are compared by their settings and not by the names of receivers, because prometheus-operator gives
 * each copy of a receiver a name of its own. If a template chooses the destination, equal settings prove nothing,
 * because each route has its own groups, labels and receiver. Then all routes notify.
 */
import { matchRoutes, type Configuration, type RouteNode } from '@tocsin/alertmanager-config';
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet, NamedTimeInterval } from '@tocsin/model';
import { destinationTemplates, type IntegrationConfig } from '@tocsin/receivers';
import { timeMute } from '../muting/mute.ts';
import { settingsOf } from '../configuration/integration-settings.ts';

export class EarlierRoutes {
  readonly #root: RouteNode;
  readonly #intervals: ReadonlyMap<string, NamedTimeInterval>;
  /** The destinations of each receiver. */
  readonly #destinations: ReadonlyMap<string, ReadonlySet<string>>;
  readonly #routes = new WeakMap<LabelSet, readonly RouteNode[]>();

  constructor({ receivers, route }: Configuration, intervals: ReadonlyMap<string, NamedTimeInterval>) {
    this.#root = route;
    this.#intervals = intervals;
    this.#destinations = new Map(
      receivers.map(({ integrations, name }) => [name, new Set(integrations.map(destinationKey))]),
    );
  }

  /** Returns the earlier route that notifies the destination of `integration` about an alert, if there is one. */
  notifying(
    labels: LabelSet,
    route: RouteNode,
    integration: IntegrationConfig,
    now: WallMs,
  ): RouteNode | undefined {
    const routes = this.#routesOf(labels);
    if (routes.length < 2) return undefined;
    const key = destinationKey(integration);
    if (key === '') return undefined;
    return routes
      .slice(0, Math.max(0, routes.indexOf(route)))
      .find(
        (earlier) =>
          this.#destinations.get(earlier.receiver)?.has(key) === true &&
          timeMute(earlier, this.#intervals, now) === undefined,
      );
  }

  #routesOf(labels: LabelSet): readonly RouteNode[] {
    let routes = this.#routes.get(labels);
    if (routes === undefined) this.#routes.set(labels, (routes = matchRoutes(this.#root, labels)));
    return routes;
  }
}

const keys = new WeakMap<IntegrationConfig, string>();
/** Returns '' if a template chooses the destination. */
function destinationKey(integration: IntegrationConfig): string {
  let key = keys.get(integration);
  if (key === undefined) {
    const isFixed = destinationTemplates(integration).length === 0;
    key = isFixed ? `${settingsOf(integration).hash} ${integration.sendResolved}` : '';
    keys.set(integration, key);
  }
  return key;
}
