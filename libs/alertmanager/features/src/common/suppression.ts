/**
 * Finds what would suppress an alert, with the same functions and in the same order as a flush (pipeline.ts).
 */
import type { RouteNode } from '@tocsin/alertmanager-config';
import { timeMute, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { WallMs } from '@tocsin/kernel';
import type { Fingerprint, LabelSet } from '@tocsin/model';

export type Suppression =
  | { readonly reason: 'inhibition'; readonly rule: string; readonly source: Fingerprint }
  | { readonly reason: 'active_time_interval' | 'mute_time_interval'; readonly intervals: readonly string[] }
  | { readonly reason: 'silence'; readonly silences: readonly string[] };

/**
 * `at` may be in the future. Inhibition is checked for `now`, because nobody knows which alerts will fire
 * later.
 */
export function suppressionAt(
  tenant: TenantAlertmanager,
  route: RouteNode,
  labels: LabelSet,
  now: WallMs,
  at: WallMs = now,
): Suppression | undefined {
  const inhibition = tenant.running.inhibitor.mutes(labels, now);
  if (inhibition !== undefined) return { reason: 'inhibition', rule: inhibition.rule, source: inhibition.by };
  const mute = timeMute(route, tenant.running.intervals, at);
  if (mute !== undefined) {
    const reason = mute.isOutsideActive ? 'active_time_interval' : 'mute_time_interval';
    return { reason, intervals: mute.by };
  }
  const silences = tenant.log.silences.mutedBy(labels, labels.fingerprint, at);
  return silences.length === 0 ? undefined : { reason: 'silence', silences };
}
