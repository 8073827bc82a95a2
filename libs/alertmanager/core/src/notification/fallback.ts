/**
 * @module alertmanager-core/notification/fallback
 *
 * A receiver may have a fallback receiver, which is notified when the first one cannot be reached. The flush
 * handles this as additional notifications with their own entries in the notification log. So the fallback
 * gets each notification once, from one replica. An integration with a fallback may use half of the time of
 * the flush, and the fallback the other half. If a fallback was notified of an alert, it is also notified
 * when the alert ends, even if the first receiver works again.
 */
import type { Configuration, ReceiverConfig } from '@tocsin/alertmanager-config';
import type { IntegrationConfig } from '@tocsin/receivers';
import { flushDeadlineMs } from '../groups/group-rules.ts';
import { withSuppressedEnds, type Batch } from './suppressed-ends.ts';
import { coveredByAll, type CoveredUntil, type FlushContext } from './flush-context.ts';
import { notifyIntegration, type NotifyDeps } from './notify.ts';

/** The notifications of fallbacks that one call of `notifyOrFallBack` has started, by integration and purpose. */
type Started = Map<string, Promise<CoveredUntil>>;

/** Like `notifyIntegration` for each of `integrations`, with the fallback of the receiver when it has one. */
export function notifyOrFallBack(
  deps: NotifyDeps,
  configuration: Configuration,
  context: FlushContext,
  receiver: ReceiverConfig,
  integrations: readonly IntegrationConfig[],
): readonly Promise<CoveredUntil>[] {
  if (receiver.fallback === undefined)
    return integrations.map((each) => notifyIntegration(deps, context, receiver, each));
  const started: Started = new Map();
  return integrations.map((each) => withFallback(deps, configuration, context, receiver, each, started));
}

async function withFallback(
  deps: NotifyDeps,
  configuration: Configuration,
  context: FlushContext,
  receiver: ReceiverConfig,
  integration: IntegrationConfig,
  started: Started,
): Promise<CoveredUntil> {
  const fallback = configuration.receivers.find(({ name }) => name === receiver.fallback);
  if (fallback === undefined) return notifyIntegration(deps, context, receiver, integration);
  let error: string | undefined;
  const leftMs = context.deadline() - deps.clock.wall();
  // Waiting for the turn does not count.
  const kept = Math.min(leftMs, flushDeadlineMs(context.group.route.groupIntervalMs, 0)) / 2;
  const own = changed(
    context,
    // The fallback exists so that people are notified in time, so the deadline is not extended.
    { onGaveUp: (why) => (error = why), prolong: () => undefined },
    kept,
  );
  const coveredUntil = await notifyIntegration(deps, own, receiver, integration);
  const isDone = coveredUntil !== undefined;
  if (!isDone && error === undefined) return undefined;
  // The ends of escalations are sent by their feature.
  if (isDone && context.escalation !== undefined) return coveredUntil;
  const place = `${receiver.name} (${integration.integration})`;
  const notice = `This is for ${place}, which could not be reached: ${error ?? ''}`;
  const parts = await Promise.all(
    fallback.integrations.map(async (each) => {
      const theirs = isDone ? endOf(deps, context, fallback, each) : changed(context, { notice });
      if (theirs === undefined) return coveredUntil;
      // Several integrations may fail at once. They share one notification of the fallback.
      const key = `${isDone} ${each.integration} ${each.index} ${fallback.name}`;
      const shared = started.get(key) ?? withFallback(deps, configuration, theirs, fallback, each, started);
      started.set(key, shared);
      return shared;
    }),
  );
  return coveredByAll([coveredUntil, ...parts]);
}

/** Returns undefined unless all alerts that the fallback was notified of have ended. */
function endOf(
  deps: NotifyDeps,
  context: FlushContext,
  { name: groupName }: ReceiverConfig,
  { integration, index, sendResolvedWhenSuppressed }: IntegrationConfig,
): FlushContext | undefined {
  const entry = deps.log.nflog.get(context.group.key, { groupName, integration, index });
  if (entry === undefined || entry.firing.length === 0) return undefined;
  const known = new Set(entry.firing);
  const only = ({ unsuppressed, suppressed }: Batch): Batch => ({
    unsuppressed: unsuppressed.filter(({ alert }) => known.has(alert.labels.hash)),
    suppressed: suppressed.filter(({ alert }) => known.has(alert.labels.hash)),
  });
  const due = only(context.alertsDue());
  const left = sendResolvedWhenSuppressed === true ? withSuppressedEnds(due, entry) : due.unsuppressed;
  if (left.length === 0 || left.some(({ isResolved }) => !isResolved)) return undefined;
  return changed(context, {
    alertsDue: () => only(context.alertsDue()),
    alertsNow: () => only(context.alertsNow()),
  });
}

const changed = (context: FlushContext, change: Partial<FlushContext>, earlierMs = 0): FlushContext => ({
  ...context,
  ...change,
  deadline: () => context.deadline() - earlierMs,
});
