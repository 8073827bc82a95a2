/**
 * @module alertmanager-features/dead-letters/resend
 *
 * A dead letter is a copy of an old message. If that copy were sent, people would read an outdated state, and the next
 * flush would notify them again. So a resend first flushes the groups that still have its alerts, which sends the
 * newest state and logs it. Only alerts that have ended without anybody being notified are then taken from the letter.
 *
 * They are shown as resolved, so that no incident is opened. The message has a group key of its own, so that it
 * neither closes the incident of a later episode nor edits its thread.
 */
import {
  leaseKey,
  resendKey,
  commonOf,
  labelSetOf,
  type Group,
  type SingleMessage,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import type { ResendOutcome } from '@tocsin/api';
import { isListed, type NotifiedAlert, type NotifyOutcome } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';
import {
  compareInstants,
  instantOf,
  iso,
  isResolvedAt,
  isSameReceiver,
  type ReceiverRef,
} from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { compareUtf8 } from '@tocsin/wire';
import { LETTER_KEPT_MS, type Letter } from './dead-letter.ts';

/** Calls for the same letter must not overlap on one replica. */
export async function resend(
  tenant: TenantAlertmanager,
  letter: Letter,
  integration: IntegrationConfig,
): Promise<ResendOutcome> {
  const { running } = tenant;
  // An alert that this replica lacks would be reported as resolved.
  if (!tenant.isGateOpen || running.mayLackAlerts)
    return failed('this replica does not have all alerts; try again later, or ask another replica');
  const loggedAs = letter.loggedAs ?? letter.receiver;
  const flushed = await Promise.all(
    groupsOf(tenant, letter).map((group) =>
      running.flushOnRequest(group, leaseKey(tenant.tenant, group.key, loggedAs)),
    ),
  );
  const outcomes = flushed.filter((outcome) => outcome !== undefined);
  const missed = outcomes.every(isDelivered) ? missedAlerts(tenant, letter) : [];
  try {
    const resent =
      missed.length === 0 ? undefined : await running.sendOnce(resendOf(letter, integration, missed));
    if (resent !== undefined) outcomes.push(resent);
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    return failed(cause.message);
  }
  const outcome = outcomes.find((each) => !isDelivered(each)) ?? outcomes[0];
  if (outcome === undefined) return { status: 'skipped', statusCode: 0, error: '' };
  const { error, statusCode } = outcome;
  return { status: isDelivered(outcome) ? 'delivered' : 'failed', statusCode, error };
}

const isDelivered = ({ status }: NotifyOutcome): boolean => status === 'delivered';
const failed = (error: string): ResendOutcome => ({ status: 'failed', statusCode: 0, error });

/** The repair may have changed the routes, and with them the key of the group. */
function groupsOf({ dispatcher }: TenantAlertmanager, letter: Letter): readonly Group[] {
  const { alertsLeftOut, groupKey, payload, receiver, routeId, state } = letter;
  if (state === 'ended') return [];
  const groups = new Set(
    payload.alerts.flatMap((alert) => dispatcher.groupsOf(labelSetOf(alert.labels).fingerprint)),
  );
  const own = alertsLeftOut > 0 ? dispatcher.findGroup(routeId, groupKey) : undefined;
  if (own !== undefined) groups.add(own);
  return [...groups].filter(({ key, route }) => key === groupKey || route.receiver === receiver.groupName);
}

/** Returns the alerts of the letter that no flush will report any more, as resolved. */
function missedAlerts(
  { alerts, log, parts: { clock } }: TenantAlertmanager,
  letter: Letter,
): readonly NotifiedAlert[] {
  const { against, groupKey, loggedAs, news, payload, receiver, sendResolved, state } = letter;
  const now = clock.wall();
  const entry = state === 'ended' ? undefined : log.nflog.get(groupKey, loggedAs ?? receiver);
  const isLater = entry !== undefined && (against === undefined || compareInstants(entry.at, against) > 0);
  return payload.alerts.flatMap((shown) => {
    const { fingerprint, hash } = labelSetOf(shown.labels);
    const alert = alerts.get(fingerprint);
    // An alert that fires, even in a later episode, must never be shown as resolved.
    if (alert !== undefined && !isResolvedAt(alert, now)) return [];
    if (!news.includes(hash)) return [];
    if (isLater && (isListed(entry.firing, hash) || (sendResolved && isListed(entry.resolved, hash))))
      return [];
    const { seconds, nanos } = shown.endsAt ?? alert?.endsAt ?? instantOf(now);
    return [{ ...shown, endsAt: { seconds, nanos } }];
  });
}

function resendOf(
  letter: Letter,
  integration: IntegrationConfig,
  alerts: readonly NotifiedAlert[],
): SingleMessage {
  const { alertsLeftOut, id, lastAt, payload, receiver, since } = letter;
  const more = alertsLeftOut === 0 ? '' : ` ${alertsLeftOut} more alerts were in it.`;
  return {
    groupKey: resendKey(id),
    receiver,
    integration,
    groupLabels: payload.groupLabels,
    routeLabels: payload.routeLabels,
    alerts,
    // Templates choose the channel by what the alerts have in common, and a part of them may have more in common.
    omitted: { ...(payload.omitted ?? commonOf(payload.alerts)), firing: 0, resolved: 0 },
    reason: 'resend',
    notice: `This message is resent: it could not be delivered at ${iso(since)}, and these alerts have ended.${more}`,
    since,
    lastAt,
    keptMs: LETTER_KEPT_MS,
  };
}

/**
 * Several letters may be versions of one notification, from different flushes or replicas. Returns the largest that
 * contains all alerts of `letter`, with the newest text of each alert, and the letters that it makes obsolete.
 * `ofGroup` are letters with the same group key.
 */
export function withOtherVersions(
  letter: Letter,
  ofGroup: readonly Letter[],
): { readonly combined: Letter; readonly versions: readonly Letter[] } {
  const loggedAs = (each: Letter): ReceiverRef => each.loggedAs ?? each.receiver;
  const candidates = [letter, ...ofGroup.filter(({ id }) => id !== letter.id)]
    .filter((each) => isSameReceiver(loggedAs(each), loggedAs(letter)))
    .sort((left, right) => left.lastAt - right.lastAt || compareUtf8(left.id, right.id))
    .map((each) => ({
      each,
      alerts: new Map(each.payload.alerts.map((alert) => [labelSetOf(alert.labels).hash, alert])),
    }));
  type Candidate = (typeof candidates)[number];
  const contains = (whole: Candidate, part: Candidate): boolean =>
    [...part.alerts.keys()].every((hash) => whole.alerts.has(hash));
  const own = candidates.find(({ each }) => each === letter) as Candidate;
  const largest = candidates
    .filter((other) => contains(other, own))
    .reduce((best, other) => (other.alerts.size >= best.alerts.size ? other : best));
  const contained = candidates.filter((other) => contains(largest, other));
  const versions = contained.map(({ each }) => each);
  const combined: Letter = {
    ...largest.each,
    state: versions.find(({ state }) => state !== 'ended')?.state ?? 'ended',
    lastAt: Math.max(...versions.map(({ lastAt }) => lastAt)),
    news: [...new Set(versions.flatMap(({ news }) => news))],
    payload: {
      ...largest.each.payload,
      alerts: [...new Map(contained.flatMap(({ alerts }) => [...alerts])).values()],
    },
  };
  return { combined, versions };
}
