/**
 * @module alertmanager-core/notification/outcome
 *
 * Records the result of a notification in the notification log (which informs the other replicas), events,
 * metrics and the process log, and reports it to the features.
 */
import { markedUnconfirmed, nflogKey, type NflogEntry, type NotifyOutcome } from '@tocsin/contracts';
import type { Logger, Meter, Span } from '@tocsin/kernel';
import { nflogEntryFor } from './nflog.ts';
import type { Attempt } from '../hooks.ts';
import type { FeatureMeter } from '../metrics/feature-meter.ts';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import { nflogChannel } from '../replication/replicated-log.ts';
import type { SendingCluster } from './coordination.ts';
import { type Draft, type DraftDeps, aboutNotification, contentOf, explainNotSent } from './draft.ts';
import { notSent, type ClientOutcome } from './receivers-client.ts';
import type { RequestedFlushes } from './requested-flushes.ts';
import { isExtendedBy } from './uncertain-alerts.ts';

export interface OutcomeDeps extends DraftDeps {
  readonly logger: Logger;
  readonly meter: Meter;
  readonly figures: FeatureMeter;
  readonly cluster: SendingCluster;
  readonly requestedFlushes: RequestedFlushes;
  readonly retentionMs: number;
  readonly onRecorded: (entry: NflogEntry) => void;
}

/** The parts of an answer that the log contains. */
type Delivery = Pick<NotifyOutcome, 'receiverData' | 'askedAtMs'> & Partial<Pick<NotifyOutcome, 'reason'>>;

/**
 * Replicas that cannot reach each other learn from the receivers what the other side has sent. They log it
 * with the same time. The ID of the next notification depends on that time, and receivers recognise
 * duplicates by this ID.
 */
export function writeLogEntry(
  deps: OutcomeDeps,
  draft: Draft,
  { receiverData, askedAtMs = 0, reason }: Delivery,
): NflogEntry {
  const { context, loggedAs: receiver } = draft.pending;
  const { group } = context;
  const now = askedAtMs === 0 ? deps.clock.wall() : askedAtMs;
  const replaces = deps.log.nflog.get(group.key, receiver);
  const own = { firing: draft.firing.concat(draft.lacking, draft.open), resolved: draft.resolved };
  const isExtended = replaces !== undefined && replaces !== draft.entry && isExtendedBy(own, now, replaces);
  const firing = isExtended ? replaces.firing : own.firing;
  const entry = nflogEntryFor({
    groupKey: group.key,
    receiver,
    now,
    firing,
    resolved: isExtended ? [...new Set([...replaces.resolved, ...own.resolved])] : own.resolved,
    receiverData: reason === 'unconfirmed' ? markedUnconfirmed(receiverData) : receiverData,
    retentionMs: deps.retentionMs,
    repeatIntervalMs: group.route.repeatIntervalMs,
    replaces,
    encode: deps.log.encode,
  });
  deps.log.record(entry);
  deps.onRecorded(entry);
  deps.partialDeliveries.forget(draft.pending.lease);
  return entry;
}

/** Logs a notification that an absent replica has delivered, according to the receivers. */
export function adoptDelivery(deps: OutcomeDeps, draft: Draft, delivery: Delivery): void {
  writeLogEntry(deps, draft, delivery);
  explainNotSent(deps, draft, 'delivered by a replica that is absent');
}

/** `digestOf` is the number of notifications that the message covers. */
export function recordDelivery(
  deps: OutcomeDeps,
  draft: Draft,
  outcome: ClientOutcome,
  attempts: number,
  span: Span | undefined,
  digestOf?: number,
): void {
  const { context, lease, loggedAs, receiver } = draft.pending;
  const { group } = context;
  const { reason } = draft.answer;
  const isUnconfirmed = outcome.reason === 'unconfirmed';
  const { at } = writeLogEntry(deps, draft, outcome);
  deps.cluster.leases.delivered(lease, outcome.isRepeat === true ? '' : draft.id, {
    channel: nflogChannel(deps.tenant),
    key: nflogKey(group.key, loggedAs),
    seconds: at.seconds,
    nanos: at.nanos,
  });
  deps.requestedFlushes.onOutcome(lease, outcome);
  deps.emit(
    deps.tenant,
    {
      type: 'delivered',
      receiver,
      notificationId: draft.id,
      groupKey: group.key,
      routeId: group.route.id,
      firing: draft.firing,
      resolved: draft.resolved,
      reason,
      attempts,
      ...(digestOf === undefined ? {} : { digestOf }),
      ...(outcome.error === '' ? {} : { warning: outcome.error }),
      ...(isUnconfirmed ? { isUnconfirmed } : {}),
    },
    span?.traceparent,
  );
  const about = {
    group_key: group.key,
    receiver: receiver.groupName,
    integration: `${receiver.integration}[${receiver.index}]`,
    attempts,
  };
  if (outcome.error === '') return deps.logger[attempts > 1 ? 'info' : 'debug']('Notify success', about);
  deps.meter.add(metrics.notificationsWithWarnings, 1, { integration: receiver.integration });
  const what = isUnconfirmed
    ? 'Notification sent, but unconfirmed'
    : 'Notification delivered, but not as configured';
  deps.logger.warn(what, { ...about, err: outcome.error });
}

/** Remembers the targets that have the message, if the attempt has failed for others. */
export function recordReached(deps: OutcomeDeps, draft: Draft, outcome: ClientOutcome): void {
  if (outcome.reached === undefined || outcome.reached.length === 0) return;
  deps.partialDeliveries.record(draft.pending.lease, draft.entry, draft.progress, outcome);
}

export function reportAttempt(
  deps: OutcomeDeps,
  draft: Draft,
  {
    attempt,
    digestOf,
    latencyMs,
    outcome,
    span,
  }: Pick<Attempt, 'attempt' | 'digestOf' | 'latencyMs' | 'outcome' | 'span'>,
): void {
  const { alertsToSend, answer, id, pending } = draft;
  deps.hooks.report('attempted', {
    id,
    integration: pending.integration,
    receiver: pending.receiver,
    groupKey: pending.context.group.key,
    groupLabels: pending.context.group.labels,
    reason: answer.reason,
    alerts: alertsToSend.map(({ alert }) => alert.labels),
    firing: draft.firing.length,
    notification: draft,
    outcome,
    attempt,
    latencyMs,
    span,
    digestOf,
  });
}

const reportUndelivered = (deps: OutcomeDeps, draft: Draft, outcome: ClientOutcome): void =>
  deps.hooks.report('undelivered', {
    notification: draft,
    outcome,
    contentOf: (alertsMax) => contentOf(deps, draft, alertsMax),
  });

/** Records the result of a single request. */
export function recordAttempt(
  deps: OutcomeDeps,
  draft: Draft,
  outcome: ClientOutcome,
  attempt: number,
  latencyMs: number,
  span: Span | undefined,
): void {
  const { context, receiver } = draft.pending;
  const isDelivered = outcome.status === 'delivered';
  recordReached(deps, draft, outcome);
  if (!isDelivered) deps.requestedFlushes.onOutcome(draft.pending.lease, outcome);
  deps.figures.request(receiver, latencyMs / 1000, isDelivered);
  reportAttempt(deps, draft, { outcome, attempt, latencyMs, span });
  deps.emit(
    deps.tenant,
    {
      type: 'attempted',
      receiver,
      notificationId: draft.id,
      groupKey: context.group.key,
      routeId: context.group.route.id,
      firing: draft.firing,
      resolved: draft.resolved,
      reason: draft.answer.reason,
      attempt,
      status: isDelivered ? 'delivered' : outcome.status === 'retry' ? 'retry' : 'failed',
      statusCode: outcome.statusCode,
      latencyMs,
      failure: outcome.reason,
      error: outcome.error,
      ...((outcome.reached?.length ?? 0) > 0 && { isPartial: true }),
    },
    span?.traceparent,
  );
  if (outcome.status !== 'retry') return;
  deps.logger.warn('Notify attempt failed, will retry later', {
    group_key: context.group.key,
    receiver: receiver.groupName,
    integration: `${receiver.integration}[${receiver.index}]`,
    attempts: attempt,
    err: outcome.error,
  });
}

/**
 * Records that alerts ended while their notification waited for the destination.
 * `outcome` is that of the last attempt, if there was one.
 */
export function recordMissed(deps: OutcomeDeps, draft: Draft, outcome: ClientOutcome | undefined): void {
  const why =
    outcome ?? notSent(draft.id, 'other', 'the alerts ended before the destination could take them');
  if (draft.isDue) reportUndelivered(deps, draft, why);
}

/** Records that there will be no further attempt in this flush. */
export function recordGivingUp(
  deps: OutcomeDeps,
  draft: Draft,
  outcome: ClientOutcome,
  attempts: number,
  span: Span | undefined,
): void {
  const { context, destination, lease, receiver } = draft.pending;
  const failure = outcome.reason === '' ? 'other' : outcome.reason;
  // After a reload or a restart, the next flush continues.
  const isCutShort = failure === 'contextCanceled';
  if (!isCutShort) deps.cluster.leases.giveUp(lease, destination.pausedForMs);
  deps.requestedFlushes.onOutcome(lease, outcome);
  deps.figures.notificationFailed(receiver, failure);
  const place = `${receiver.groupName}/${receiver.integration}[${receiver.index}]`;
  const why = outcome.status === 'failed' ? ' due to unrecoverable error' : '';
  const error = `${place}: notify retry canceled${why} after ${attempts} attempts: ${outcome.error}`;
  deps.emit(
    deps.tenant,
    {
      type: 'gave-up',
      ...aboutNotification(draft),
      firing: draft.firing,
      resolved: draft.resolved,
      reason: draft.answer.reason,
      attempts,
      failure,
      error,
    },
    span?.traceparent,
  );
  if (!isCutShort) context.onGaveUp?.(outcome.error);
  reportUndelivered(deps, draft, outcome);
  deps.logger[isCutShort ? 'debug' : 'error']('Notify for alerts failed', {
    group_key: context.group.key,
    num_alerts: draft.alerts.length,
    err: error,
  });
  span?.end(error, failure);
}
