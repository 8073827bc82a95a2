/** What features can add to the explanation of an alert, and to a row of the list of problems. */
import type { AlertmanagerParts, Group, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { FeatureFacts, ShownProblem } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import type { Alert, LabelSet } from '@tocsin/model';
import type { Problem } from './problems.ts';

export interface FactsContext {
  readonly tenant: TenantAlertmanager;
  readonly parts: AlertmanagerParts;
  readonly target: { readonly labels: LabelSet; readonly alert: Alert | undefined };
  readonly now: WallMs;
  readonly isPast: boolean;
  /** Restricts the explanation to one receiver. */
  readonly receiver: string | undefined;
}

export type FactsOf = (context: FactsContext) => FeatureFacts;

export interface ProblemContext {
  readonly problem: Problem<Group>;
  /** Whether all its firing alerts are acknowledged. */
  readonly isTaken: boolean;
  readonly now: WallMs;
}

/** The fields of a row that other features fill in. */
export type ProblemFacts = Pick<ShownProblem, 'escalations'>;
export type ProblemFactsOf = (tenant: TenantAlertmanager, context: ProblemContext) => ProblemFacts;
