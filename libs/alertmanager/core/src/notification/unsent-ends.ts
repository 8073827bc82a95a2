/**
 * @module alertmanager-core/notification/unsent-ends
 *
 * In Alertmanager, only a message changes the notification log. If the end of an alert is not sent, the log goes on
 * listing it as firing, and its next episode is taken for a duplicate. So after each flush, the alerts whose episode
 * has ended are removed from the entries, unless their end is still owed. The first matching row decides:
 *
 *      integration                      ended alert    another listed alert       the ended alert
 *   1  without `send_resolved`                                                    is removed
 *   2  keeps no incident                suppressed                                is removed
 *   3  keeps an incident                suppressed     fires                      is removed
 *   4  keeps an incident                               fires, and all that fire   is removed; its end waits in the
 *                                                      are suppressed             group
 *   5  of a fallback that is not needed                fires                      is removed
 *   6  otherwise                                                                  stays until its end is delivered
 *
 * - The entry of an open incident always lists an alert, so the incident is closed in the end.
 * - Removing an alert by mistake causes a duplicate, but never hides an alert that fires.
 */
import { encodeNflogEntry, isListed, type NflogEntry } from '@tocsin/contracts';
import { addMs, type AlertHash, type Instant } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { isEndDue, type FlushAlert } from '../groups/group-rules.ts';
import type { Batch } from './suppressed-ends.ts';

/**
 * An entry becomes this much later for each alert that is removed. Reminders stay due at the same time, and replicas
 * that remove the same alerts create the same entry. It wins against a renewal, which adds 1 nanosecond, and against
 * an entry from which fewer alerts were removed.
 */
const NANOS_FOR_EACH_REMOVED = 2;

interface UnsentQuestion {
  readonly entry: NflogEntry;
  readonly integration: Pick<IntegrationConfig, 'sendResolved' | 'sendResolvedWhenSuppressed'>;
  readonly batch: Batch;
  /** The alerts whose episode the flush has ended. */
  readonly ended: ReadonlySet<AlertHash>;
  /** The integration belongs to a fallback, and nothing is left to send. */
  readonly isIdleFallback: boolean;
  readonly encode?: typeof encodeNflogEntry;
}

/** Returns the entry without the ended alerts whose end is not owed, or undefined if it lists none. */
export function withoutUnsentEnds(question: UnsentQuestion): NflogEntry | undefined {
  const { encode = encodeNflogEntry, entry, ended } = question;
  const removable = new Set<AlertHash>();
  for (const { alert } of removableOf(question))
    if (ended.has(alert.labels.hash)) removable.add(alert.labels.hash);
  const firing = entry.firing.filter((hash) => !removable.has(hash));
  const removed = entry.firing.length - firing.length;
  if (removed === 0) return undefined;
  const changed = { ...entry, firing, at: addMs(entry.at, removed * NANOS_FOR_EACH_REMOVED * 1e-6) };
  changed.bytes = encode(changed);
  return changed;
}

function removableOf({ batch, entry, integration, isIdleFallback }: UnsentQuestion): readonly FlushAlert[] {
  const { suppressed, unsuppressed } = batch;
  const all = suppressed.concat(unsuppressed);
  if (!integration.sendResolved) return all; // 1
  const isOpen = all.some((each) => !isEndDue(each) && isListed(entry.firing, each.alert.labels.hash));
  if (isOpen && isIdleFallback) return all; // 5
  if (integration.sendResolvedWhenSuppressed !== true) return suppressed; // 2
  if (!isOpen) return []; // 6
  return unsuppressed.every(isEndDue) ? all : suppressed; // 4, 3
}

/** Tells whether an entry is later than `before` only because alerts were removed from it. */
export function isRemovalAfter(at: Instant, before: Instant): boolean {
  const nanos = (at.seconds - before.seconds) * 1e9 + at.nanos - before.nanos;
  return nanos >= NANOS_FOR_EACH_REMOVED && nanos < 1e6;
}
