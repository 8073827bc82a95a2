/**
 * Finds what would suppress an alert, with the same functions and in the same order as a flush (pipeline.ts).
 */
import { muteEnd, timeMute, type RouteNode } from '@tocsin/alerting';
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { WallMs } from '@tocsin/kernel';
import { iso, isResolvedAt, msOf, type Fingerprint, type LabelSet } from '@tocsin/model';
import { list, silenceWords } from './words.ts';

/** The parts of a tenant that describe a suppression. */
interface Suppressors extends Pick<TenantAlertmanager, 'alerts' | 'hooks' | 'log'> {
  readonly running: Pick<TenantAlertmanager['running'], 'intervals'>;
}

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

/**
 * `silenced by … (alice: maintenance) until …`, with the end if it is known. `at` may be later than `now`.
 */
export function suppressionWords(
  tenant: Suppressors,
  route: RouteNode | undefined,
  by: Suppression,
  at: WallMs,
  now: WallMs = at,
): string {
  switch (by.reason) {
    case 'inhibition': {
      const source = tenant.alerts.get(by.source);
      if (source === undefined) return `inhibited by alert ${by.source} (rule ${by.rule})`;
      const state = isResolvedAt(source, now) ? 'resolved at' : 'has been firing since';
      const since = isResolvedAt(source, now) ? source.endsAt : source.startsAt;
      return `inhibited by ${source.labels.toString()} (rule ${by.rule}), which ${state} ${iso(msOf(since))}`;
    }
    case 'silence':
      return `silenced by ${list(by.silences.map((id) => silenceWords(tenant, id)))}`;
    case 'mute_time_interval':
      return `muted by time interval ${list(by.intervals)}${until(tenant, route, at)}`;
    case 'active_time_interval':
      return `outside the active time interval ${list(by.intervals)}${until(tenant, route, at)}`;
  }
}

const until = (tenant: Suppressors, route: RouteNode | undefined, at: WallMs): string => {
  const end = route === undefined ? undefined : muteEnd(route, tenant.running.intervals, at, Infinity);
  return end === undefined ? '' : ` until ${iso(end)}`;
};
