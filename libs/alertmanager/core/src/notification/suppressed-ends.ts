/**
 * @module alertmanager-core/notification/suppressed-ends
 *
 * People were notified that an alert fires, then it was silenced, inhibited or muted, then it ended. Alertmanager
 * sends nothing about that end, so the incident at PagerDuty stays open for ever. Integrations with
 * `send_resolved_when_suppressed` are notified of it: one message when every alert that the notification log calls
 * firing has ended. Until then their incident stays open: the log keeps listing its suppressed alerts, and the end of
 * the others waits, because a message without a firing alert would close it.
 *
 * The log entry must still exist by then. It expires after two repeat intervals, so it is renewed while such an
 * alert fires. A renewed entry is only a nanosecond later, since nobody was notified again.
 *
 * Why: docs/design/decisions/10-incidents-follow-their-alerts.md
 */
import { encodeNflogEntry, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { addMs, compareInstants, instantOf, type AlertHash } from '@tocsin/model';
import { compareForFlush, isEndDue, type FlushAlert } from '../groups/group-rules.ts';

/** The alerts of a group at one moment. */
export interface Batch {
  readonly unsuppressed: readonly FlushAlert[];
  readonly suppressed: readonly FlushAlert[];
}

type Known = Pick<NflogEntry, 'firing'> | undefined;

/** Returns the suppressed alerts that keep an incident open: they still fire, and people were notified of them. */
export const keepingIncidentOpen = ({ suppressed }: Batch, entry: Known): readonly FlushAlert[] =>
  notifiedOf(suppressed, entry).filter((each) => !isEndDue(each));

/** Returns the alerts for an integration that is notified of ends even if the alerts are suppressed. */
export function withSuppressedEnds({ unsuppressed, suppressed }: Batch, entry: Known): readonly FlushAlert[] {
  const notified = notifiedOf(suppressed, entry);
  if (notified.length === 0 || ![...notified, ...unsuppressed].every(isEndDue)) return unsuppressed;
  return [...unsuppressed, ...notified].sort((left, right) =>
    compareForFlush(left.alert.labels, right.alert.labels),
  );
}

/**
 * Returns the entry with a longer life if it has to outlast a suppression, and undefined if it need not. Replicas
 * that renew the same entry create the same one, so they need not agree on who does it.
 *
 * @param lifetimeMs How long a new entry would live (`nflogLifetimeMs`).
 */
export function renewedEntry(
  batch: Batch,
  entry: NflogEntry | undefined,
  lifetimeMs: number,
  now: WallMs,
): NflogEntry | undefined {
  // A notification about another alert writes a new entry anyway.
  if (entry === undefined || batch.unsuppressed.some(({ isResolved }) => !isResolved)) return undefined;
  if (keepingIncidentOpen(batch, entry).length === 0) return undefined;
  if (compareInstants(entry.expiresAt, addMs(instantOf(now), lifetimeMs / 2)) > 0) return undefined;
  const renewed = {
    ...entry,
    at: addMs(entry.at, 1e-6),
    expiresAt: addMs(entry.expiresAt, lifetimeMs / 2),
  };
  return { ...renewed, bytes: encodeNflogEntry(renewed) };
}

function notifiedOf(alerts: readonly FlushAlert[], entry: Known): readonly FlushAlert[] {
  if (alerts.length === 0 || entry === undefined || entry.firing.length === 0) return [];
  const known = new Set<AlertHash>(entry.firing);
  return alerts.filter(({ alert }) => known.has(alert.labels.hash));
}
