/** When each integration has last worked, according to any replica. A later delivery ends a failure. */
import type { IntegrationHealth, RecordTable, TenantAlertmanager } from '@tocsin/alertmanager-core';
import { isUnconfirmedEntry, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';

type Integration = Pick<IntegrationHealth, 'receiver' | 'integration' | 'index'>;

const KEPT_MS = 30 * 24 * 3_600_000;

const keyOf = ({ index, integration, receiver }: Integration): string =>
  `${receiver}/${integration}/${index}`;

/** Test messages are not in the notification log, so their times are replicated separately. */
const onDemandOf = ({ records }: TenantAlertmanager): RecordTable<WallMs> =>
  records.table('delivered-on-demand', (value) => typeof value === 'number');

/** To be called when a test message was delivered. Settings that are not in effect are ignored. */
export async function recordOnDemand(
  tenant: TenantAlertmanager,
  config: IntegrationConfig,
  now: WallMs,
): Promise<void> {
  const receiver = tenant.configuration.receivers.find(({ integrations }) => integrations.includes(config));
  if (receiver === undefined) return;
  await onDemandOf(tenant).put(
    keyOf({ ...config, receiver: receiver.name }),
    Math.ceil(now),
    Math.ceil(now) + KEPT_MS,
  );
}

/** Reads the whole notification log. The returned function gives 0 if no delivery is known. */
export function lastDeliveries(tenant: TenantAlertmanager): (integration: Integration) => WallMs {
  return latestOf(tenant.log.nflog.entries(), new Map(onDemandOf(tenant).entries()));
}

/** Like `lastDeliveries`, but only for messages that may not have arrived. */
export function lastUnconfirmed(tenant: TenantAlertmanager): (integration: Integration) => WallMs {
  return latestOf([...tenant.log.nflog.entries()].filter(isUnconfirmedEntry), new Map());
}

function latestOf(
  entries: Iterable<NflogEntry>,
  last: Map<string, WallMs>,
): (integration: Integration) => WallMs {
  for (const { at, receiver } of entries) {
    const key = keyOf({ ...receiver, receiver: receiver.groupName });
    last.set(key, Math.max(last.get(key) ?? 0, msOf(at)));
  }
  return (integration) => last.get(keyOf(integration)) ?? 0;
}
