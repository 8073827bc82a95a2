/** Says in words what suppresses an alert. */
import type { RouteNode } from '@tocsin/alertmanager-config';
import { muteEnd, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { WallMs } from '@tocsin/kernel';
import { iso, isResolvedAt, msOf } from '@tocsin/model';
import type { Suppression } from '../common/suppression.ts';
import { list } from '../common/words.ts';
import { silenceWords } from './words.ts';

/** The parts of a tenant that describe a suppression. */
interface Suppressors extends Pick<TenantAlertmanager, 'alerts' | 'hooks' | 'log'> {
  readonly running: Pick<TenantAlertmanager['running'], 'intervals'>;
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
