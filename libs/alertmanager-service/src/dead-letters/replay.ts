/**
 * @module alertmanager-service/dead-letters/replay
 *
 * Sends the alerts of a dead letter that have ended. They are shown as resolved, so that no incident is opened. The
 * message has a group key of its own, so that it neither closes the incident of a later episode nor edits its thread.
 *
 * That key also names its lease and its log entry, which keep other replicas from sending it again. The entry lists no
 * alerts, because replicas conclude from resolved ones that these have ended.
 */
import {
  leaseKey,
  nflogEntryFor,
  nflogKey,
  notificationId,
  progressOf,
  type IntegrationConfig,
} from '@tocsin/alerting';
import type { LeaseKey } from '@tocsin/cluster';
import { emptyNotifyRequest, type NotifiedAlert, type NotifyOutcome } from '@tocsin/contracts';
import { AppError, delay } from '@tocsin/kernel';
import { formatMillis, instantOf, msOf } from '@tocsin/model';
import { Coordination } from '../notification/coordination.ts';
import type { NotifyDeps } from '../notification/notify.ts';
import { nflogChannel } from '../replicated-log.ts';
import { labelSetOf, LETTER_KEPT_MS, type Letter } from './dead-letter.ts';
import { RESEND_TIMEOUT_MS } from './resend-flushes.ts';

const CLAIM_PAUSE_MS = 200;

/**
 * Makes one attempt. Resolves with undefined if another replica has delivered the replay. Rejects with AppError if a
 * secret cannot be read, or if another replica keeps the lease.
 */
export async function replay(
  deps: NotifyDeps,
  letter: Letter,
  integration: IntegrationConfig,
  alerts: readonly NotifiedAlert[],
): Promise<NotifyOutcome | undefined> {
  const { clock, cluster, ledger, log, partialDeliveries, tenant } = deps;
  const { payload, receiver } = letter;
  const groupKey = `replay:${letter.id}`;
  const lease = leaseKey(tenant, groupKey, receiver);
  const settings = await deps.readSettings(integration);
  try {
    await claim(deps, lease);
    const entry = log.nflog.get(groupKey, receiver);
    // A later episode of the same alerts may become a letter with the same ID.
    if (entry !== undefined && msOf(entry.at) >= Math.floor(letter.lastAt)) return undefined;
    const labels = alerts.map((alert) => labelSetOf(alert.labels));
    const resolved = labels.map(({ hash }) => hash);
    const id = notificationId({ tenant, groupKey, receiver, entry, firing: [], resolved });
    const [now, startedAt] = [clock.wall(), clock.mono()];
    const message = { id, startedAt: letter.since, firing: [], resolved };
    const progress = progressOf(partialDeliveries.since(lease, entry), message, {
      now,
      remindBefore: -Infinity,
    });
    const outcome = await deps.receivers.notify(
      {
        ...emptyNotifyRequest,
        notificationId: id,
        tenant,
        configurationHash: settings.hash,
        receiver,
        groupKey,
        groupLabels: payload.groupLabels,
        routeLabels: payload.routeLabels,
        alerts,
        reason: 'replay',
        notice: noticeOf(letter),
        externalUrl: deps.externalUrl,
        timeoutMs: RESEND_TIMEOUT_MS,
        attempt: 1,
        askedAtMs: Math.round(now),
        wantsMessage: ledger.wantsMessages,
        reached: progress.reached,
        round: progress.round,
      },
      settings,
    );
    const groupLabels = labelSetOf(payload.groupLabels);
    ledger.recordMessage(
      tenant,
      { id, integration, receiver, groupKey, groupLabels, reason: 'replay', firing: 0, alerts: labels },
      outcome,
      { attempt: 1, latencyMs: clock.mono() - startedAt },
    );
    if (outcome.status !== 'delivered') {
      partialDeliveries.record(lease, entry, { ...progress, ...message }, outcome);
      return outcome;
    }
    const logged = nflogEntryFor({
      groupKey,
      receiver,
      now: Math.ceil(Math.max(clock.wall(), letter.lastAt)),
      firing: [],
      resolved: [],
      receiverData: new Map(),
      retentionMs: deps.retentionMs,
      repeatIntervalMs: LETTER_KEPT_MS,
      replaces: entry,
    });
    log.record(logged);
    partialDeliveries.forget(lease);
    const stamp = { channel: nflogChannel(tenant), key: nflogKey(groupKey, receiver), ...logged.at };
    cluster.leases.delivered(lease, outcome.isRepeat === true ? '' : id, stamp);
    return outcome;
  } finally {
    cluster.leases.release(lease);
  }
}

/** Resolves when this replica holds the lease and has read what the others have reported. */
async function claim(deps: NotifyDeps, lease: LeaseKey): Promise<void> {
  const { clock, timers } = deps;
  const deadline = clock.wall() + RESEND_TIMEOUT_MS;
  const coordination = new Coordination(
    deps,
    { deadline: () => deadline, allowUntil: () => undefined },
    lease,
  );
  while (!(await coordination.claim())) {
    if (clock.wall() >= deadline)
      throw new AppError('deadline', 'another replica is still sending this letter');
    await delay(timers, CLAIM_PAUSE_MS);
  }
  await coordination.catchUp();
}

function noticeOf({ since, alertsLeftOut }: Letter): string {
  const more = alertsLeftOut === 0 ? '' : ` ${alertsLeftOut} more alerts were in it.`;
  return `This is a replay: the message could not be delivered at ${formatMillis(instantOf(since))}, and these alerts have ended.${more}`;
}
