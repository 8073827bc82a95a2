/**
 * Keeps the notification log true where no message does: while alerts are suppressed
 * (`suppressed-ends.ts`), and when their end is not sent (`unsent-ends.ts`).
 */
import type { Clock } from '@tocsin/kernel';
import type { Alert, ReceiverRef } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { escalationRef } from './escalation-ref.ts';
import { nflogLifetimeMs } from './nflog.ts';
import { renewedEntry, withSuppressedEnds, type Batch } from './suppressed-ends.ts';
import { withoutUnsentEnds } from './unsent-ends.ts';
import type { Group } from '../groups/group.ts';
import type { ReplicatedLog } from '../replication/replicated-log.ts';
import type { FallbackChainOf } from './fallback-chains.ts';
import type { FlushContext } from './flush-context.ts';

export interface SuppressedDeps {
  readonly clock: Clock;
  readonly log: ReplicatedLog;
  readonly retentionMs: number;
  readonly fallbackChainOf: FallbackChainOf;
}

/** Lists the integrations of the group's receiver and of its fallbacks. */
function integrationsOf(
  { fallbackChainOf }: SuppressedDeps,
  { route }: Group,
): readonly { readonly integration: IntegrationConfig; readonly ref: ReceiverRef }[] {
  const all = [];
  for (const { name, integrations } of fallbackChainOf(route.receiver))
    for (const each of integrations)
      all.push({
        integration: each,
        ref: { groupName: name, integration: each.integration, index: each.index },
      });
  return all;
}

/**
 * Whether a receiver or its fallbacks must be notified of the end of suppressed alerts. Log entries that are needed
 * until that end are renewed, also those of escalations.
 */
export function isSuppressedEndDue(deps: SuppressedDeps, { group }: FlushContext, batch: Batch): boolean {
  if (batch.suppressed.length === 0) return false;
  const { clock, log, retentionMs } = deps;
  const lifetimeMs = nflogLifetimeMs(group.route.repeatIntervalMs, retentionMs);
  let isDue = false;
  for (const { integration, ref } of integrationsOf(deps, group)) {
    if (integration.sendResolvedWhenSuppressed !== true) continue;
    const entry = log.entryOf(group.key, ref);
    isDue ||= withSuppressedEnds(batch, entry).length > batch.unsuppressed.length;
    for (const each of [entry, log.nflog.get(group.key, escalationRef(ref))]) {
      const renewed = renewedEntry(batch, each, lifetimeMs, clock.wall());
      if (renewed !== undefined) log.renew(renewed);
    }
  }
  return isDue;
}

/**
 * Call this after a flush, with the alerts whose episode it has ended.
 *
 * @param isDone Nothing is left to send.
 */
export function removeUnsentEnds(
  deps: SuppressedDeps,
  { alertsDue, group }: FlushContext,
  alerts: readonly Alert[],
  isDone: boolean,
): void {
  if (alerts.length === 0) return;
  const ended = new Set(alerts.map(({ labels }) => labels.hash));
  let batch: Batch | undefined;
  for (const { integration, ref } of integrationsOf(deps, group)) {
    const entry = deps.log.nflog.get(group.key, ref);
    if (entry?.firing.some((hash) => ended.has(hash)) !== true) continue;
    batch ??= alertsDue();
    const isIdleFallback = isDone && ref.groupName !== group.route.receiver;
    const changed = withoutUnsentEnds({
      entry,
      integration,
      batch,
      ended,
      isIdleFallback,
      encode: deps.log.encode,
    });
    if (changed !== undefined) deps.log.renew(changed);
  }
}
