/** Observations of a cluster and findings about it. `libs/shared/api` declares the reports and explains their fields. */
import type { ShownReport, ShownScheduler } from '@tocsin/api';
import type { ClusterView, Examination } from '@tocsin/cluster-core';

export type ClusterReport = ShownReport & Pick<ClusterView, 'isFirstSlow'>;
export type SchedulerReport = ShownScheduler;
export type SchedulerTenant = NonNullable<SchedulerReport['tenants']>[number];
export type DatabaseReplica = NonNullable<ClusterReport['database']>[number];
export type ReplicaHealth = NonNullable<ClusterReport['health']>;
export type TenantReport = ReplicaHealth['tenants'][number];
export type Dependency = NonNullable<ReplicaHealth['receivers']>[number];

/** A key of the table in `checks.ts`. */
export type CheckName = string;

/** A server that gave no report. */
export interface Unanswered {
  readonly kind: 'alertmanager' | 'scheduler';
  /** Without user and password. */
  readonly url: string;
  /** `refused`: the caller lacks a login or a right. */
  readonly reason: 'failed' | 'refused';
  readonly error: string;
}

export interface Observations {
  readonly replicas: readonly ObservedReplica[];
  readonly schedulers?: readonly SchedulerReport[];
  readonly unanswered: readonly Unanswered[];
  /** The examination by the machine that runs `tocsin doctor`, if there was one. */
  readonly own?: Examination;
  /** With several cells, this takes the place of `own`, because each cell has its own label. */
  readonly ownByCell?: Readonly<Record<string, Examination | undefined>>;
}

export interface ObservedReplica extends ClusterReport {
  /** Its clock minus that of the machine that asked, with an error of at most `uncertaintyMs`. */
  readonly clock?: { readonly offsetMs: number; readonly uncertaintyMs: number };
}

export type Severity = 'error' | 'warning' | 'notice';

export interface Finding {
  readonly check: CheckName;
  readonly severity: Severity;
  /** One line for each place where the problem was seen, with names, addresses and values. */
  readonly seen: readonly string[];
  /** What to do. */
  readonly fix: string;
}
