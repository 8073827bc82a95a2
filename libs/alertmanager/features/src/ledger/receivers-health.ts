/**
 * `GET /api/v2/tocsin/receivers/health`: which receivers work. Each replica only knows what it has sent itself, so all
 * of them are asked, and the latest attempt counts.
 */
import type { IntegrationHealth, PeerRequests, TenantAlertmanager } from '@tocsin/alertmanager-core';
import { getReceiversHealth, type ReceiverHealth, type ReceiversHealth } from '@tocsin/api';
import { withTimeout, type WallMs } from '@tocsin/kernel';
import { iso } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { Call } from '../http/handle.ts';
import { askOthers } from '../http/peers.ts';
import { lastDeliveries, lastUnconfirmed } from '../common/last-deliveries.ts';
import { histories } from './ledger.ts';

export async function receiversHealth(
  peerRequests: PeerRequests,
  { input, tenant }: Pick<Call<typeof getReceiversHealth>, 'input' | 'tenant'>,
): Promise<ReceiversHealth> {
  const { answers, missing } = await askOthers(peerRequests, tenant.tenant, getReceiversHealth, input);
  const integrations = await withStoredHealth(tenant);
  const others = answers.map(({ receivers }) => new Map(receivers.map((each) => [keyOf(each), each])));
  return {
    receivers: ownHealth(tenant, integrations).map((own) =>
      others.flatMap((other) => other.get(keyOf(own)) ?? []).reduce(combined, own),
    ),
    missingReplicas: missing,
  };
}

const keyOf = ({ index, integration, receiver }: ReceiverHealth): string =>
  `${receiver}/${integration}[${index}]`;

type Integrations = readonly IntegrationHealth[];

/** The first view of the console contains this answer, so it does not wait long for the store. */
const STORE_MS = 400;

/** Adds what happened before the last restart to integrations that have delivered nothing since. */
async function withStoredHealth(tenant: TenantAlertmanager): Promise<Integrations> {
  const reading = histories.of(tenant)?.receivers.read();
  const storedOf =
    reading &&
    (await withTimeout(tenant.parts.timers, STORE_MS, 'reading the ledger', reading).catch(() => undefined));
  const configs = new Map(
    tenant.configuration.receivers.map(({ name, integrations }) => [name, integrations]),
  );
  return tenant.destinations.health().map((each) => {
    const config = configs
      .get(each.receiver)
      ?.find(({ index, integration }) => index === each.index && integration === each.integration);
    const stored = config && storedOf?.(each.receiver, config);
    if (stored === undefined || each.lastDeliveryAt > 0) return each;
    const failure =
      stored.failure === undefined
        ? each.failure
        : { ...(each.failure ?? stored.failure), since: stored.failure.since };
    return { ...each, lastDeliveryAt: stored.lastDeliveryAt, failure };
  });
}

function ownHealth(tenant: TenantAlertmanager, integrations: Integrations): readonly ReceiverHealth[] {
  const notifiedAt = lastDeliveries(tenant);
  const unconfirmedAt = lastUnconfirmed(tenant);
  return integrations.map((each): ReceiverHealth => {
    const { index, integration, isUnreachable, pausedForMs, receiver, waiting } = each;
    const deliveredAt = Math.max(each.lastDeliveryAt, notifiedAt(each));
    // Another replica may have delivered since.
    const failure = each.failure !== undefined && each.failure.at >= deliveredAt ? each.failure : undefined;
    const success =
      unconfirmedAt(each) > 0 && unconfirmedAt(each) >= notifiedAt(each) ? 'unconfirmed' : 'working';
    const state =
      pausedForMs > 0
        ? 'paused'
        : failure !== undefined
          ? failure.isRefusal
            ? 'refused'
            : 'failing'
          : isUnreachable
            ? 'failing'
            : deliveredAt > 0
              ? success
              : 'unused';
    return {
      receiver,
      integration,
      index,
      state,
      lastDeliveredAt: isoOrNull(deliveredAt),
      failingSince: isoOrNull(failure?.since ?? 0),
      lastTriedAt: isoOrNull(Math.max(deliveredAt, failure?.at ?? 0)),
      error: failure?.error ?? '',
      statusCode: failure?.statusCode ?? 0,
      waiting,
      pausedUntil: isoOrNull(pausedForMs > 0 ? tenant.parts.clock.wall() + pausedForMs : 0),
    };
  });
}

/** The replica that tried last knows best. */
function combined(left: ReceiverHealth, right: ReceiverHealth): ReceiverHealth {
  const newest = (right.lastTriedAt ?? '') > (left.lastTriedAt ?? '') ? right : left;
  const lastDeliveredAt = latest(left.lastDeliveredAt, right.lastDeliveredAt);
  // Replicas take turns, so each of them noticed the failure at another time.
  const first = [left, right]
    .flatMap(({ failingSince }) => failingSince ?? [])
    .filter((since) => since >= (lastDeliveredAt ?? ''))
    .sort(compareUtf8)[0];
  return {
    ...newest,
    lastDeliveredAt,
    failingSince: newest.failingSince && (first ?? newest.failingSince),
    // All replicas wait with the same notifications.
    waiting: Math.max(left.waiting, right.waiting),
  };
}

// Times in this format sort like texts.
const latest = (left: string | null, right: string | null): string | null =>
  (right ?? '') > (left ?? '') ? right : left;

const isoOrNull = (at: WallMs): string | null => (at === 0 ? null : iso(at));
