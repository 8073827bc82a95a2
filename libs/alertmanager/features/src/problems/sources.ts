import { TenantStates } from '@tocsin/alertmanager-core';
import type { AckSource } from '../acks/index.ts';
import type { ProblemFactsOf } from '../common/facts.ts';

/** What the list of problems reads from other features. */
export const sources: TenantStates<AckSource & { readonly factsOf: ProblemFactsOf }> = new TenantStates();
