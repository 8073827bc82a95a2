/** The destinations in the configuration of a tenant, and their metrics. */
import { matchesAll, type Configuration } from '@tocsin/alertmanager-config';
import { assert, type Meter } from '@tocsin/kernel';
import { isHeartbeat, type LabelSet, type Tenant } from '@tocsin/model';
import { schemaOfType, type IntegrationConfig } from '@tocsin/receivers';
import { settingsOf } from '../configuration/integration-settings.ts';
import type { Group } from '../groups/group.ts';
import { Addresses } from './addresses.ts';
import { Destination, type DestinationDeps } from './destination.ts';
import { destinationMetrics as metrics } from './destination-metrics.ts';
import { Storm } from './storm.ts';

/** Limit for integrations of a tenant that have their own series. */
const SERIES_MAX = 1_000;

interface Deps extends DestinationDeps {
  readonly tenant: Tenant;
  readonly meter: Meter;
}

interface Shown {
  readonly destination: Destination;
  readonly labels: Readonly<Record<'tenant' | 'receiver' | 'integration' | 'index', string>>;
}

export interface IntegrationHealth extends Pick<
  Destination,
  'lastDeliveryAt' | 'failure' | 'unconfirmed' | 'isUnreachable' | 'waiting' | 'pausedForMs'
> {
  readonly receiver: string;
  readonly integration: string;
  readonly index: number;
}

/** The `storm_digest` of an integration. */
export interface StormRule {
  readonly storm: Storm;
  /** Whether the group has a critical alert or a heartbeat. Such a group never waits for a digest. */
  readonly isUrgent: (group: Group) => boolean;
}

export class Destinations {
  readonly addresses: Addresses;
  readonly #deps: Deps;
  readonly #byIntegration = new WeakMap<IntegrationConfig, Destination>();
  #bySettings: ReadonlyMap<string, Destination> = new Map();
  readonly #stormRules = new WeakMap<IntegrationConfig, StormRule>();
  #storms: ReadonlyMap<string, Storm> = new Map();
  #shown: readonly Shown[] = [];

  constructor(deps: Deps) {
    this.#deps = deps;
    this.addresses = new Addresses(deps.clock);
    deps.meter.onCollect(() => this.#collect());
  }

  /** Applies a new configuration. Destinations whose settings are the same keep their state. */
  configure({ receivers, watchdogs }: Pick<Configuration, 'receivers' | 'watchdogs'>): void {
    const bySettings = new Map<string, Destination>();
    const storms = new Map<string, Storm>();
    const shown: Shown[] = [];
    for (const { name, integrations, rateLimit, isWithoutDigests, stormDigest } of receivers) {
      const rate = rateLimit === undefined ? '' : `${rateLimit.count}/${rateLimit.perMs}`;
      for (const each of integrations) {
        const { integration, type } = each;
        const takesDigests = isWithoutDigests !== true && schemaOfType(type)?.takesDigests === true;
        const index = String(each.index);
        const key = `${settingsOf(each).hash} ${rate} ${takesDigests}`;
        const destination =
          bySettings.get(key) ??
          this.#bySettings.get(key) ??
          new Destination(`${name}/${integration}[${index}]`, takesDigests, rateLimit, this.#deps);
        bySettings.set(key, destination);
        this.#byIntegration.set(each, destination);
        const labels = { tenant: this.#deps.tenant, receiver: name, integration, index };
        shown.push({ destination, labels });
        if (stormDigest === undefined || !takesDigests) continue;
        const { critical, perMinute } = stormDigest;
        const stormKey = `${key} ${perMinute}`;
        const storm =
          storms.get(stormKey) ?? this.#storms.get(stormKey) ?? new Storm(destination, perMinute, this.#deps);
        storms.set(stormKey, storm);
        const mustNotWait = (alert: LabelSet): boolean =>
          matchesAll(critical, alert) || isHeartbeat(alert, watchdogs);
        const isUrgent = ({ alerts }: Group): boolean =>
          [...alerts.values()].some((alert) => mustNotWait(alert.labels));
        this.#stormRules.set(each, { storm, isUrgent });
      }
    }
    for (const { labels } of this.#shown.slice(0, SERIES_MAX))
      for (const spec of Object.values(metrics)) this.#deps.meter.remove(spec, labels);
    this.#bySettings = bySettings;
    this.#storms = storms;
    this.#shown = shown;
  }

  /** The integration must be part of the current or an earlier configuration. */
  of(integration: IntegrationConfig): Destination {
    const destination = this.#byIntegration.get(integration);
    assert(destination !== undefined, 'every integration has a destination');
    return destination;
  }

  /** Returns undefined if the integration gets no digests during storms. */
  stormRuleOf(integration: IntegrationConfig): StormRule | undefined {
    return this.#stormRules.get(integration);
  }

  /** See `Storm.onDueAgain`. */
  onDueAgain(group: Group): void {
    for (const storm of this.#storms.values()) storm.onDueAgain(group);
  }

  /** The state of each integration, in the order of the configuration. */
  health(): readonly IntegrationHealth[] {
    return this.#shown.map(({ destination, labels }) => ({
      receiver: labels.receiver,
      integration: labels.integration,
      index: Number(labels.index),
      lastDeliveryAt: destination.lastDeliveryAt,
      failure: destination.failure,
      unconfirmed: destination.unconfirmed,
      isUnreachable: destination.isUnreachable,
      waiting: destination.waiting,
      pausedForMs: destination.pausedForMs,
    }));
  }

  #collect(): void {
    const { meter } = this.#deps;
    for (const { destination, labels } of this.#shown.slice(0, SERIES_MAX)) {
      meter.set(metrics.lastDelivery, destination.lastDeliveryAt / 1000, labels);
      meter.set(metrics.waiting, destination.waiting, labels);
      meter.set(metrics.unreachable, destination.isUnreachable ? 1 : 0, labels);
    }
  }
}
