/** Collects the problems of tenants: invalid configurations, and notifications that have not reached anybody. */
import { DEFAULT_CONTACT_POINT } from '@tocsin/alertmanager-config';
import {
  usedReceivers,
  type ConfigurationStatus,
  type IntegrationHealth,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import { counted, shortened, type TenantReport } from '@tocsin/doctor';
import type { StateRow } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { letterOfRow } from '../dead-letters/index.ts';
import { lastDeliveries } from '../common/last-deliveries.ts';

export interface CheckedTenant {
  readonly name: Tenant;
  readonly status: ConfigurationStatus;
  /** Undefined if the tenant has never had a valid configuration. */
  readonly running: TenantAlertmanager | undefined;
}

/** The number of stored letters of a tenant, by integration. */
export type LetterCounts = Readonly<Record<'dead' | 'waiting', Map<string, number>>>;

export type FoundInAlerts = Readonly<
  Record<'replicaLabels' | 'withoutHeartbeat' | 'silentSenders', readonly string[]>
>;

const ERROR_CHARS_MAX = 300;

const nameOf = ({
  index,
  integration,
  receiver,
}: Pick<IntegrationHealth, 'receiver' | 'integration' | 'index'>): string =>
  `${receiver}/${integration}[${index}]`;

export function countLetters(rows: readonly StateRow[]): ReadonlyMap<Tenant, LetterCounts> {
  const byTenant = new Map<Tenant, LetterCounts>();
  for (const row of rows) {
    try {
      const letter = letterOfRow(row);
      if (letter === undefined) continue;
      const counts = byTenant.get(row.tenant) ?? { dead: new Map(), waiting: new Map() };
      byTenant.set(row.tenant, counts);
      const name = nameOf({ ...letter.receiver, receiver: letter.receiver.groupName });
      const byName = counts[letter.state === 'waiting' ? 'waiting' : 'dead'];
      byName.set(name, (byName.get(name) ?? 0) + 1);
    } catch {
      // The tenant logs rows that cannot be read, and does not list them either.
    }
  }
  return byTenant;
}

export function tenantReport(
  { name, running, status: { hash, lastReload } }: CheckedTenant,
  letters: LetterCounts | undefined,
  inAlerts?: FoundInAlerts,
): TenantReport {
  const integrations = running?.destinations.health() ?? [];
  const lists = {
    failing: running === undefined ? [] : failingOf(running, integrations),
    unconfirmed: integrations.flatMap((each) =>
      each.unconfirmed === undefined
        ? []
        : [`${nameOf(each)}: ${each.unconfirmed.slice(0, ERROR_CHARS_MAX)}`],
    ),
    waiting: [
      ...integrations
        .filter(({ waiting }) => waiting > 0)
        .map((each) => `${nameOf(each)} has ${counted(each.waiting, 'notification')} in its queue`),
      ...[...(letters?.waiting ?? [])].map(
        ([integration, count]) =>
          `${integration} will retry ${counted(count, 'notification')} at the next group_interval`,
      ),
    ],
    deadLetters: [...(letters?.dead ?? [])].map(
      ([integration, count]) => `${integration} has ${counted(count, 'dead letter')}`,
    ),
    ...inAlerts,
    senderClocks: running?.alerts.wrongSenders.lines ?? [],
  };
  return {
    name,
    configurationHash: hash.toString(16),
    // A tenant that is being loaded for the first time has no result yet.
    ...(!lastReload.isSuccessful &&
      lastReload.at > 0 && { reloadError: lastReload.error.slice(0, ERROR_CHARS_MAX) }),
    ...(running !== undefined && notifiesNobody(running) && { hasNoIntegrations: true as const }),
    ...Object.fromEntries(
      Object.entries(lists).flatMap(([field, lines]) =>
        lines.length === 0 ? [] : [[field, shortened(lines)]],
      ),
    ),
  };
}

/** Alerts of Grafana rules with a contact point of their own need no route. */
function notifiesNobody(tenant: TenantAlertmanager): boolean {
  const { receivers, route } = tenant.configuration;
  const hasIntegrations = new Set(
    receivers.filter(({ integrations }) => integrations.length > 0).map(({ name }) => name),
  );
  const isAnyUsed = [...usedReceivers(route)].some((name) => hasIntegrations.has(name));
  // Other receivers without integrations discard alerts on purpose. Grafana's default one was only never defined.
  return tenant.dispatcher.groups.some(
    ({ route: { receiver } }) =>
      !hasIntegrations.has(receiver) && (!isAnyUsed || receiver === DEFAULT_CONTACT_POINT),
  );
}

/** These failures were followed by a delivery. They must not return when its entry in the log expires. */
const ended = new WeakSet<object>();

function failingOf(
  tenant: TenantAlertmanager,
  integrations: readonly IntegrationHealth[],
): readonly string[] {
  let deliveredAt: ReturnType<typeof lastDeliveries> | undefined;
  return integrations.flatMap((each) => {
    const { failure } = each;
    if (failure === undefined || ended.has(failure)) return [];
    if ((deliveredAt ??= lastDeliveries(tenant))(each) <= failure.at)
      return [`${nameOf(each)} fails: ${failure.error.slice(0, ERROR_CHARS_MAX)}`];
    ended.add(failure);
    return [];
  });
}
