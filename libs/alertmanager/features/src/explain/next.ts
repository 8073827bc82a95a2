/**
 * Says what the next flush of a group will decide for an integration, if nothing changes until then. It predicts no
 * further: that needs a replay (`replay/preview.ts`).
 */
import {
  decide,
  flushAlertOf,
  keepingIncidentOpen,
  newlyResolved,
  nextSuppressionCheck,
  splitDelayed,
  withDelayedEnds,
  withSuppressedEnds,
  type Batch,
  type DedupAnswer,
  type FlushAlert,
  type Group,
} from '@tocsin/alertmanager-core';
import type { NextFacts } from '@tocsin/api';
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { iso, isResolvedAt, msOf, type Alert } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { suppressionAt } from '../common/suppression.ts';
import type { ExplainContext } from './context.ts';
import { suppressionWords } from './suppression.ts';
import { named } from './words.ts';

/** Maximum number of other alerts that are checked for suppression. The rest counts as not suppressed. */
const OTHERS_CHECKED_MAX = 10_000;

interface NextFlush extends Batch {
  readonly flushAt: WallMs;
}

/** With `notify_after_mute`, the end of a silence brings the next flush forward. */
function flushTime(
  { at, tenant }: ExplainContext,
  { lastFlushAt, nextFlushAt, route }: Group,
  { labels }: Alert,
): WallMs {
  const by = route.notifyAfterMute === true ? suppressionAt(tenant, route, labels, at) : undefined;
  if (by?.reason !== 'silence' || lastFlushAt === undefined) return nextFlushAt;
  const silences = by.silences.flatMap((id) => tenant.log.silences.get(id) ?? []);
  const end = silences.reduce((latest, { endsAt }) => Math.max(latest, msOf(endsAt)), at);
  const check = nextSuppressionCheck(route, end);
  return check < nextFlushAt && suppressionAt(tenant, route, labels, at, check) === undefined
    ? check
    : nextFlushAt;
}

/** Alerts that fire now still fire in the next flush, because their senders repeat them. */
export function nextFlush(context: ExplainContext, group: Group, own: Alert): NextFlush {
  const { at, tenant } = context;
  const { route } = group;
  const flushAt = flushTime(context, group, own);
  const current = Array.from(group.alerts.values(), (alert) => flushAlertOf(alert, at));
  const ended = current.filter(({ isResolved }) => isResolved).map(({ alert }) => alert);
  const delayed = tenant.hooks.delayedEnds(group, flushAt, ended);
  const unsuppressed: FlushAlert[] = [];
  const suppressed: FlushAlert[] = [];
  const byOwn = suppressionAt(tenant, route, own.labels, at, flushAt);
  // Time intervals are slow to check, and the same for all alerts.
  const unmuted = { ...route, activeTimeIntervals: [], muteTimeIntervals: [] };
  for (const [index, each] of (delayed ? withDelayedEnds(current, delayed) : current).entries()) {
    const { labels } = each.alert;
    const isSuppressed =
      labels.fingerprint === own.labels.fingerprint || (byOwn !== undefined && 'intervals' in byOwn)
        ? byOwn !== undefined
        : index < OTHERS_CHECKED_MAX && suppressionAt(tenant, unmuted, labels, at) !== undefined;
    (isSuppressed ? suppressed : unsuppressed).push(each);
  }
  return { flushAt, unsuppressed, suppressed };
}

export function nextOf(
  context: ExplainContext,
  group: Group,
  alert: Alert,
  integration: IntegrationConfig,
  batch: NextFlush,
): NextFacts {
  const { at, tenant } = context;
  const { route } = group;
  const { flushAt } = batch;
  const { labels } = alert;
  const ref = { groupName: route.receiver, integration: integration.integration, index: integration.index };
  const entry = tenant.log.nflog.get(group.key, ref);
  const receiver = named(ref);
  const head = `${nextFlushWords(tenant.isGateOpen, group, flushAt)}:`;
  const quiet = (text: string): NextFacts => ({
    flushAt: iso(flushAt),
    wouldSend: false,
    reason: 'none',
    text,
  });
  const notSent = (why: string): NextFacts => quiet(`${head} would not send to ${receiver}${why}.`);

  const earlier = tenant.running.earlierRoutes?.notifying(labels, route, integration, at);
  if (earlier !== undefined) return notSent(`: ${earlier.receiver} sends to the same destination`);
  const { answer, delayed, shown } = decision(context, group, alert, integration, batch, entry);
  const isResolved = isResolvedAt(alert, at);
  const isNamed = shown.some((each) => each.alert.labels.fingerprint === labels.fingerprint);
  if (answer.send && isNamed && (integration.sendResolved || !isResolved)) {
    const { reason } = answer;
    return {
      flushAt: iso(flushAt),
      wouldSend: true,
      reason,
      text: `${head} would send to ${receiver} (${reason}).`,
    };
  }
  const suppression = suppressionAt(tenant, route, labels, at, flushAt);
  if (suppression !== undefined)
    return notSent(`: ${suppressionWords(tenant, route, suppression, flushAt, at)}`);
  if (!isResolved)
    return notSent(answer.isRepeatAcknowledged === true ? ': it is acknowledged' : ': nothing new');
  if (!integration.sendResolved) return notSent(': send_resolved is false');
  if (delayed.includes(labels.hash)) return notSent(' because of resolve_delay');
  if (isListed(entry?.resolved ?? [], labels.hash)) return notSent(': it was already notified of the end');
  if (group.collected?.fingerprints.has(labels.fingerprint) === true)
    return quiet(`${head} ${receiver} only gets the end after a message that the alert was firing.`);
  return notSent(
    answer.isEndWithheld === true
      ? ': other alerts keep the incident open'
      : ': nobody was notified that it was firing',
  );
}

/** Calls the functions that `Draft` calls in a flush. */
function decision(
  { at, tenant }: ExplainContext,
  { route }: Group,
  { labels }: Alert,
  { sendResolved, sendResolvedWhenSuppressed }: IntegrationConfig,
  batch: NextFlush,
  entry: NflogEntry | undefined,
): ReturnType<typeof splitDelayed> & { readonly answer: DedupAnswer } {
  const { flushAt } = batch;
  const hasIncident = sendResolvedWhenSuppressed === true;
  const all = hasIncident ? withSuppressedEnds(batch, entry) : batch.unsuppressed;
  const { delayed, shown } = splitDelayed(all, entry);
  const isReminded = route.notifyAfterMute === true && suppressionAt(tenant, route, labels, at) !== undefined;
  const answer = decide({
    entry,
    firing: new Set(shown.filter(({ isResolved }) => !isResolved).map(({ alert }) => alert.labels.hash)),
    resolved: newlyResolved(shown, entry),
    sendResolved,
    isIncidentOpen: delayed.length > 0 || (hasIncident && keepingIncidentOpen(batch, entry).length > 0),
    repeatIntervalMs: route.repeatIntervalMs,
    remindSince: isReminded ? flushAt : undefined,
    isAcknowledged: (tenant.hooks.holdsRepeat(shown)?.until ?? 0) > flushAt,
    nowMs: flushAt,
  });
  return { answer, delayed, shown };
}

function nextFlushWords(
  isGateOpen: boolean,
  { flushes, lastFlushAt, flushingSince }: Group,
  flushAt: WallMs,
): string {
  if (!isGateOpen) return 'First check when this replica has started';
  if (flushingSince !== undefined) return `Next check after the current one, at ${iso(flushAt)}`;
  return `${flushes === 0 && lastFlushAt === undefined ? 'First' : 'Next'} check at ${iso(flushAt)}`;
}
