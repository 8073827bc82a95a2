import type { RouteExplanation } from '@tocsin/alerting';
import type { AlertmanagerParts, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { FeatureFacts } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import type { History } from './history.ts';
import type { Target } from './target.ts';

/** The question and the data that one explanation is based on. */
export interface ExplainContext {
  readonly tenant: TenantAlertmanager;
  readonly parts: AlertmanagerParts;
  readonly target: Target;
  readonly now: WallMs;
  readonly at: WallMs;
  readonly isPast: boolean;
  /** Restricts the explanation to one receiver. */
  readonly receiver: string | undefined;
  readonly routing: RouteExplanation;
  readonly history: History;
}

export type FactsOf = (context: ExplainContext) => FeatureFacts;
