/** Explains why somebody was or was not notified. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { getExplanation } from '@tocsin/api';
import { handle } from '../http/handle.ts';
import { bound, methodOf } from '../http/peers.ts';
import { explainWithPeers } from './explain-with-peers.ts';
import { sources } from './sources.ts';
import type { Feature } from '../feature.ts';
import type { TenantHistory } from '../ledger/index.ts';
import type { ManagedSilences } from '../managed-silences/index.ts';

interface Deps {
  readonly historyOf: (tenant: TenantAlertmanager) => TenantHistory | undefined;
  readonly managedSilencesOf: (tenant: TenantAlertmanager) => Pick<ManagedSilences, 'behaviourOf'>;
}

export const explain = ({ historyOf, managedSilencesOf }: Deps): Feature => ({
  name: 'explain',
  start(tenant) {
    sources.set(tenant, {
      history: () => historyOf(tenant),
      behaviourOf: (silence) => managedSilencesOf(tenant).behaviourOf(silence),
    });
    return {};
  },
  routes: (deps) => [handle(getExplanation, (call) => explainWithPeers(deps, call))],
  peerMethods: (_, http) => [bound(methodOf(getExplanation), http)],
});
