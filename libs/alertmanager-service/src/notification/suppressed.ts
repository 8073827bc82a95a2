/** Looks after what people were notified of before it was suppressed (`alerting/notification/suppressed-ends`). */
import {
  nflogLifetimeMs,
  renewedEntry,
  withSuppressedEnds,
  type Batch,
  type Configuration,
  type ReceiverConfig,
} from '@tocsin/alerting';
import type { FlushContext } from './flush-context.ts';
import type { OutcomeDeps } from './outcome.ts';

/**
 * Whether a receiver or its fallbacks must be notified of the end of suppressed alerts. Log entries that are needed
 * until that end are renewed.
 */
export function isSuppressedEndDue(
  { clock, log, retentionMs }: OutcomeDeps,
  { receivers }: Pick<Configuration, 'receivers'>,
  { group }: FlushContext,
  first: ReceiverConfig,
  batch: Batch,
): boolean {
  if (batch.suppressed.length === 0) return false;
  let isDue = false;
  for (
    let receiver: ReceiverConfig | undefined = first;
    receiver !== undefined;
    receiver = fallbackOf(receivers, receiver)
  ) {
    for (const { integration, index, sendResolvedWhenSuppressed } of receiver.integrations) {
      if (sendResolvedWhenSuppressed !== true) continue;
      const entry = log.entryOf(group.key, { groupName: receiver.name, integration, index });
      isDue ||= withSuppressedEnds(batch, entry).length > batch.unsuppressed.length;
      const lifetimeMs = nflogLifetimeMs(group.route.repeatIntervalMs, retentionMs);
      const renewed = renewedEntry(batch, entry, lifetimeMs, clock.wall());
      if (renewed !== undefined) log.renew(renewed);
    }
  }
  return isDue;
}

const fallbackOf = (
  receivers: readonly ReceiverConfig[],
  { fallback }: ReceiverConfig,
): ReceiverConfig | undefined => receivers.find(({ name }) => name === fallback);
