import { TenantStates } from '@tocsin/alertmanager-core';
import type { Silence } from '@tocsin/contracts';
import type { SilenceBehaviour } from '../common/silence-behaviour.ts';
import type { TenantHistory } from '../ledger/index.ts';

/** What explanations read from other features. */
interface Sources {
  /** Returns undefined if the past is not recorded. */
  readonly history: () => TenantHistory | undefined;
  readonly behaviourOf: (silence: Silence) => SilenceBehaviour;
}

export const sources: TenantStates<Sources> = new TenantStates();
