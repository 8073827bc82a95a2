/** What a stand-in hands to the owner of a tenant, over gRPC or through the database, and how the owner takes it. */
import { isEndedBySender, withStandInAlerts, type StandInMessage } from '@tocsin/alerting';
import { decodeCopy, encodeCopy, type AlertmanagerCore } from '@tocsin/alertmanager-core';
import { AppError, append, nextSlice, type StateRow, type WallMs } from '@tocsin/kernel';
import { isResolvedAt, type Alert, type Fingerprint, type Tenant } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';

export interface KnownAlert {
  readonly copy: Parameters<typeof encodeCopy>[0];
  readonly messages: readonly StandInMessage[];
}

export interface HandedAlert {
  /** The alert, in the format in which replicas exchange it. */
  readonly copy: string;
  readonly messages: readonly StandInMessage[];
  /** The times in the copy count from here. Otherwise they count from its arrival. */
  readonly encodedAt?: WallMs;
}

export const handedAlert = ({ copy, messages }: KnownAlert, now: WallMs): HandedAlert => ({
  copy: decodeUtf8(encodeCopy(copy, now)),
  messages,
});

export function byTenant(rows: readonly StateRow[]): ReadonlyMap<Tenant, readonly StateRow[]> {
  const found = new Map<Tenant, StateRow[]>();
  for (const row of rows) append(found, row.tenant, row);
  return found;
}

export const entryKeyOf = ({ groupKey, receiver }: StandInMessage): string =>
  JSON.stringify([groupKey, receiver.groupName, receiver.integration, receiver.index]);

/** Runs in the owner. */
export async function takeBack(
  core: AlertmanagerCore,
  name: Tenant,
  handed: readonly HandedAlert[],
): Promise<void> {
  const { clock, settings, timers } = core.parts;
  await nextSlice(timers, 'intake', handed.length);
  const { alerts, dispatcher, log } = core.tenants.of(name);
  const now = clock.wall();
  const byEntry = new Map<string, { alert: Alert; message: StandInMessage }[]>();
  const listed: [Fingerprint, readonly StandInMessage[]][] = [];
  for (const { copy: text, encodedAt = now, messages } of handed) {
    try {
      const copy = decodeCopy(encodeUtf8(text), Math.min(encodedAt, now), settings.matcherMode);
      const { fingerprint } = copy.alert.labels;
      // An alert may have timed out in the stand-in only because its sender has returned to the owner.
      const hasTimedOut =
        copy.lateForMs === undefined && isResolvedAt(copy.alert, now) && !isEndedBySender(copy.alert);
      if (!hasTimedOut || (messages.length > 0 && alerts.get(fingerprint) === undefined))
        alerts.peers.takeCopy(copy);
      listed.push([fingerprint, messages]);
    } catch (error) {
      // The store has counted and logged an alert that exceeds a limit.
      if (!(error instanceof AppError)) throw error;
    }
  }
  // The database may have two copies of an alert, so it is only read when both were joined.
  for (const [fingerprint, messages] of listed) {
    const alert = alerts.get(fingerprint);
    if (alert !== undefined)
      for (const message of messages) append(byEntry, entryKeyOf(message), { alert, message });
  }
  for (const notified of byEntry.values()) {
    const { groupKey, receiver } = (notified[0] as (typeof notified)[number]).message;
    const entry = withStandInAlerts(log.nflog.get(groupKey, receiver), notified, now);
    if (entry === undefined) continue;
    log.renew(entry);
    // An ended alert only gets a group if the log lists it.
    for (const { alert } of notified) if (isResolvedAt(alert, now)) dispatcher.insert(alert);
  }
}
