/**
 * @module alertmanager-core/feature
 *
 * The core takes alerts in, groups them, mutes them, sends notifications and replicates. Everything else is a feature.
 * This file has what concerns the process; `hooks.ts` has what concerns a tenant.
 */
import type { ClusterView } from '@tocsin/cluster-core';
import { assert } from '@tocsin/kernel';
import type { DecisionEvent } from '@tocsin/model';
import type { AlertmanagerCore } from './alertmanager.ts';
import type { FeatureSetting } from './configuration/feature-settings.ts';
import type { TenantHooks } from './hooks.ts';
import type { AlertmanagerParts } from './parts.ts';
import type { Listeners } from './subscribers.ts';
import type { TenantAlertmanager, TenantFeature } from './tenant.ts';

export interface ProcessReports {
  /** A decision of any tenant. A `LazyEvent` is costly to read; a tenant's report has the same facts. */
  readonly decision: DecisionEvent;
  readonly 'view-changed': ClusterView;
  /** A scheduler has sent alerts. */
  readonly 'batch-received': { readonly sender: string };
  /** Configurations were loaded again, with or without success. `isFull` is false if only edited ones were. */
  readonly reloaded: { readonly isFull: boolean };
  readonly 'tenant-removed': TenantAlertmanager;
}

/** The steps of the start are listed in their order. If one rejects, the alertmanager does not start. */
export interface CoreFeature extends TenantFeature {
  /** The core refuses a configuration with one of these settings unless a feature names it here. */
  readonly settings?: readonly FeatureSetting[];
  /** These replace the parts of the core, for example the source of the configuration. */
  readonly parts?: Partial<AlertmanagerParts>;
  readonly on?: Listeners<ProcessReports>;
  /** Runs before the configuration is read. */
  readonly beforeLoad?: () => Promise<unknown>;
  /** Runs when the state is restored, before the replica joins the cluster. */
  readonly beforeJoin?: (core: AlertmanagerCore) => Promise<void> | void;
  readonly afterStart?: (core: AlertmanagerCore) => Promise<void> | void;
}

/** What a feature holds for each tenant. It is freed with the tenant. */
export class TenantStates<State> {
  readonly #states = new WeakMap<TenantHooks, State>();

  set({ hooks }: TenantAlertmanager, state: State): State {
    this.#states.set(hooks, state);
    return state;
  }

  readonly of = ({ hooks }: Pick<TenantAlertmanager, 'hooks'>): State => {
    assert(this.#states.has(hooks), 'the feature was started for the tenant');
    return this.#states.get(hooks) as State;
  };
}
