/** The part of a flush that notifies the second receiver. `countdown.ts` contains the rules. */
import type { ReceiverConfig } from '@tocsin/alertmanager-config';
import {
  entryKeptUntil,
  escalationRef,
  isEpisodeOver,
  knownStartOf,
  coveredByAll,
  type Batch,
  type CoveredUntil,
  type FlushContext,
  type Group,
  type Notifier,
  type ReplicatedLog,
} from '@tocsin/alertmanager-core';
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { Clock, WallMs } from '@tocsin/kernel';
import { msOf, type Alert } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { formatDuration } from '@tocsin/settings';
import {
  countdownAfterFlush,
  countdownBeforeFlush,
  escalatedAlerts,
  isEscalated,
  type Countdown,
  type CountdownQuestion,
} from './countdown.ts';
import type { TenantAcks } from '../acks/index.ts';
import type { Escalations, EscalationStep } from './escalations.ts';

interface EscalateDeps extends Pick<TenantAcks, 'acks' | 'episodes'> {
  readonly clock: Clock;
  readonly log: ReplicatedLog;
  readonly notifier: Notifier;
  readonly escalations: Escalations;
}

/** Runs the escalations of a group beside `notify`, so that a slow first receiver does not delay them. */
export async function withEscalations(
  deps: EscalateDeps,
  context: FlushContext,
  notify: () => Promise<CoveredUntil>,
): Promise<CoveredUntil> {
  const { group } = context;
  const batch = context.alertsDue();
  const wasOver = isEpisodeOver(batch);
  updateCountdowns(deps, group, batch, (question) => countdownBeforeFlush(question, group.flushes === 1));
  const parts = [
    notify(),
    ...(wasOver ? sendEnds(deps, context, batch) : sendEscalations(deps, context, batch)),
  ];
  // The countdown must start even if only some integrations were notified.
  await Promise.allSettled(parts);
  const current = context.alertsNow();
  // While the end waits for a digest, pagers already have it. What fires meanwhile is a new episode for them.
  const isEndFinal = wasOver && deps.escalations.stepsOf(group)[0]?.from.stormDigest !== undefined;
  updateCountdowns(deps, group, isEndFinal ? batch : current, (question) =>
    countdownAfterFlush(question, wasOver),
  );
  keepEntries(deps, group);
  const coveredUntil = coveredByAll(await Promise.all(parts));
  // If the episode ended meanwhile, the second receiver still needs the next flush.
  return isEpisodeOver(current) && !wasOver ? coveredByAll([coveredUntil, context.flushedAt]) : coveredUntil;
}

const acknowledgedIn =
  ({ acks }: EscalateDeps) =>
  (alert: Alert): boolean =>
    acks.of(alert) !== undefined;

function updateCountdowns(
  deps: EscalateDeps,
  group: Group,
  batch: Batch,
  next: (question: CountdownQuestion) => Countdown | undefined,
): void {
  const { escalations } = deps;
  const now = deps.clock.wall();
  const hasEndedSince = (alert: Alert, at: WallMs): boolean => deps.episodes.hasEndedSince(alert, at);
  const isAcknowledged = acknowledgedIn(deps);
  const isDamped = group.route.resolveDelayMs !== undefined;
  let hasEnded = false;
  for (const step of escalations.stepsOf(group)) {
    const notified = escalations.notificationsOf(group, step.from);
    const isStarting = step.from.stormDigest !== undefined && !escalations.countdownOf(group, step);
    const entries = [
      ...(isStarting ? withoutEarlierEpisodes(notified, batch) : notified),
      ...currentEntries(escalations, group).filter(({ receiver }) => receiver.groupName === step.from.name),
    ];
    const countdown = escalations.countdownOf(group, step);
    const question = { batch, countdown, entries, hasEndedSince, isAcknowledged, isDamped, now };
    const changed: Countdown | undefined = hasEnded ? undefined : next(question);
    escalations.save(group, step, changed, now);
    // The later steps belong to the same episode.
    hasEnded ||= countdown !== undefined && changed === undefined;
  }
}

/** If an alert fires again while its end waits for a digest, the chat keeps its old entry, and a pager gets a new one. */
function withoutEarlierEpisodes(
  entries: readonly NflogEntry[],
  { unsuppressed }: Batch,
): readonly NflogEntry[] {
  const current = entries.filter(({ at, firing }) =>
    unsuppressed.some(({ alert }) => isListed(firing, alert.labels.hash) && knownStartOf(alert) <= msOf(at)),
  );
  return current.length > 0 ? current : entries;
}

/** Returns the log entries of the escalations in this episode. */
function currentEntries(escalations: Escalations, group: Group): readonly NflogEntry[] {
  const countdowns = escalations.stepsOf(group).map((step) => escalations.countdownOf(group, step));
  return escalations.entriesOf(group).filter((entry) => countdowns.some((each) => isEscalated(entry, each)));
}

/** An escalation is never repeated, so its log entry must last as long as the episode. */
function keepEntries({ clock, escalations, log }: EscalateDeps, group: Group): void {
  const until = Math.max(
    ...escalations.stepsOf(group).map((step) => escalations.countdownOf(group, step)?.keptUntil ?? 0),
  );
  for (const entry of currentEntries(escalations, group)) {
    const renewed = entryKeptUntil(entry, until, group.route, clock.wall());
    if (renewed !== undefined) log.renew(renewed);
  }
}

function sendEscalations(
  deps: EscalateDeps,
  flush: FlushContext,
  batch: Batch,
): readonly Promise<CoveredUntil>[] {
  return deps.escalations.stepsOf(flush.group).flatMap((step) => {
    const notice = `Escalated: ${step.from.name} was notified, but nobody acknowledged within ${formatDuration(step.afterMs)}.`;
    const context = { notice, ...contextOf(deps, flush, step) };
    return deps.notifier.notifyOrFallBack(context, step.to, dueOf(deps, context, step.to, batch));
  });
}

/** Any receiver after the first step may have got an escalation, if only because the one before it was unreachable. */
function sendEnds(deps: EscalateDeps, flush: FlushContext, batch: Batch): readonly Promise<CoveredUntil>[] {
  const [first] = deps.escalations.stepsOf(flush.group);
  if (first === undefined) return [];
  const context = contextOf(deps, flush, first);
  return deps.escalations
    .chainOf(first.to.name)
    .flatMap((receiver) =>
      dueOf(deps, context, receiver, batch).map((integration) =>
        deps.notifier.notify(context, receiver, integration),
      ),
    );
}

const contextOf = (deps: EscalateDeps, flush: FlushContext, step: EscalationStep): FlushContext => ({
  escalation: (batch, entry, integration) =>
    escalatedAlerts({
      batch,
      entry,
      integration,
      countdown: deps.escalations.countdownOf(flush.group, step),
      afterMs: step.afterMs,
      isAcknowledged: acknowledgedIn(deps),
      now: flush.now,
    }),
  ...flush,
  // An unreachable second receiver must not hold up the next flush, which the first one needs.
  prolong: () => undefined,
});

/** Selects the integrations that are worth waiting for a turn. Each decides again right before it sends. */
const dueOf = (
  { log }: EscalateDeps,
  { escalation, group }: FlushContext,
  { name, integrations }: ReceiverConfig,
  batch: Batch,
): readonly IntegrationConfig[] =>
  integrations.filter((each) => {
    const ref = escalationRef({ groupName: name, integration: each.integration, index: each.index });
    return (escalation?.(batch, log.nflog.get(group.key, ref), each).length ?? 0) > 0;
  });
