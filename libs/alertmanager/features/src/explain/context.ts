import type { RouteExplanation } from '@tocsin/alertmanager-config';
import type { WallMs } from '@tocsin/kernel';
import type { FactsContext } from '../common/facts.ts';
import type { History } from './history.ts';
import type { Target } from './target.ts';

/** The question and the data that one explanation is based on. */
export interface ExplainContext extends FactsContext {
  readonly target: Target;
  readonly at: WallMs;
  readonly routing: RouteExplanation;
  readonly history: History;
}
