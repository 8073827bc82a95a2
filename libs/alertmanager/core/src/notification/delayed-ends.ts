/**
 * @module alertmanager-core/notification/delayed-ends
 *
 * Flap damping. In a route with `resolve_delay`, the end of an alert that people were notified of waits for that time.
 * Meanwhile the alert is in no message, and the notification log goes on listing it as firing. If it fires again, the
 * log shows nothing new, so nothing is sent. The rule reads only the end of the alert and the log. Replicas have both
 * and store both, so they agree without a message of their own, also after a restart.
 *
 * A message without a firing alert closes an incident, so it waits until no end of its group is delayed. One alert that
 * keeps flapping could then hold back the ends of the others for ever. So when an end has waited for `longestDelayMs`,
 * all ends of the group are due.
 *
 * Invariants
 *  - The log lists an alert as firing only if no message has called it resolved since it was last called firing.
 *  - An integration that was not notified of an alert treats its end as it would without the delay.
 */
import type { RouteNode } from '@tocsin/alertmanager-config';
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import type { AlertHash, Fingerprint } from '@tocsin/model';
import type { FlushAlert } from '../groups/group-rules.ts';

type Timers = Pick<RouteNode, 'groupIntervalMs' | 'resolveDelayMs'>;

/** By fingerprint, the time before which the end of an alert is not sent. */
export type DelayedEnds = ReadonlyMap<Fingerprint, WallMs>;

/** The first flush after this time sends an end, whatever the other alerts of its group do. It is 0 without damping. */
export const longestDelayMs = ({ groupIntervalMs, resolveDelayMs }: Timers): number =>
  resolveDelayMs === undefined ? 0 : resolveDelayMs + Math.max(resolveDelayMs, groupIntervalMs);

/** `ends` has the alerts of a group that have ended and that the log lists as firing, each with its end. */
export function delayedEndsOf(
  ends: readonly (readonly [Fingerprint, WallMs])[],
  route: Timers,
  now: WallMs,
): DelayedEnds {
  const { resolveDelayMs = 0 } = route;
  if (ends.some(([, end]) => now >= end + longestDelayMs(route))) return new Map();
  return new Map(
    ends.flatMap(([fingerprint, end]) =>
      now < end + resolveDelayMs ? [[fingerprint, end + resolveDelayMs] as const] : [],
    ),
  );
}

/** Marks the alerts of a flush whose end is delayed. */
export const withDelayedEnds = (alerts: readonly FlushAlert[], delayed: DelayedEnds): readonly FlushAlert[] =>
  alerts.map((each) => (delayed.has(each.alert.labels.fingerprint) ? { isDelayed: true, ...each } : each));

/** Splits the alerts for one integration: a message has `shown`, and its log entry also lists `delayed` as firing. */
export function splitDelayed(
  alerts: readonly FlushAlert[],
  entry: Pick<NflogEntry, 'firing'> | undefined,
): { readonly shown: readonly FlushAlert[]; readonly delayed: readonly AlertHash[] } {
  const shown: FlushAlert[] = [];
  const delayed: AlertHash[] = [];
  for (const each of alerts) {
    const { hash } = each.alert.labels;
    if (each.isDelayed === true && entry !== undefined && isListed(entry.firing, hash)) delayed.push(hash);
    else shown.push(each);
  }
  return { shown, delayed };
}
