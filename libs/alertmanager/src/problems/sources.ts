import type { Problem } from '@tocsin/alerting';
import { TenantStates, type Group, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { ShownProblem } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import type { AckSource } from '../acks/per-problem.ts';

export interface ProblemContext {
  readonly problem: Problem<Group>;
  /** Whether all its firing alerts are acknowledged. */
  readonly isTaken: boolean;
  readonly now: WallMs;
}

/** The fields of a row that other features fill in. */
export type ProblemFacts = Pick<ShownProblem, 'escalations'>;
export type ProblemFactsOf = (tenant: TenantAlertmanager, context: ProblemContext) => ProblemFacts;

/** What the list of problems reads from other features. */
export const sources: TenantStates<AckSource & { readonly factsOf: ProblemFactsOf }> = new TenantStates();
