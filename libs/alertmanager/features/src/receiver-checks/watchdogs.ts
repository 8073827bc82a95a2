/**
 * @module alertmanager-features/receiver-checks/watchdogs
 *
 * Checks alerts that must always fire, such as `Watchdog` of Prometheus. If one is missing for a while,
 * alerts probably do not arrive any more, and nobody would be notified of anything. Then this module creates
 * an alert about it, which is routed, silenced and deduplicated like any other. All replicas create the same
 * one.
 */
import { matchesAll, type Watchdog } from '@tocsin/alertmanager-config';
import { every, type AlertStore, type CancelSignal } from '@tocsin/alertmanager-core';
import type { Clock, Timers, WallMs } from '@tocsin/kernel';
import { formatMatchers, isHeldInOutage, instantOf, isResolvedAt, LabelSet, type Alert } from '@tocsin/model';
import { formatDuration } from '@tocsin/settings';

const CHECK_MS = 15_000;
/** How long the alert lasts after the last check. This is longer than a restart takes. */
const ALERT_LASTS_MS = 300_000;

interface Deps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly alerts: Pick<AlertStore, 'candidates' | 'get' | 'put'>;
  readonly stop: CancelSignal;
}

/**
 * To be called when restored alerts are available. Ends when `stop` is raised. `absentSince` must outlive reloads,
 * or frequent ones would hide a missing alert. Its keys are the matchers.
 */
export function startWatchdogs(
  deps: Deps,
  watchdogs: readonly Watchdog[],
  absentSince: Map<string, WallMs>,
): void {
  const keys = new Set(watchdogs.map(keyOf));
  for (const key of absentSince.keys()) if (!keys.has(key)) absentSince.delete(key);
  if (watchdogs.length === 0) return;
  const check = (): void => {
    const now = deps.clock.wall();
    for (const watchdog of watchdogs) {
      const labels = labelsOf(watchdog);
      const known = deps.alerts.get(labels.fingerprint);
      const isReported = known !== undefined && !isResolvedAt(known, now);
      if (isFiring(deps, watchdog, now)) {
        absentSince.delete(keyOf(watchdog));
        if (isReported) put(deps, watchdog, labels, known, now);
        continue;
      }
      const since = absentSince.get(keyOf(watchdog)) ?? now;
      absentSince.set(keyOf(watchdog), since);
      if (isReported || now - since >= watchdog.forMs)
        put(deps, watchdog, labels, known, now + ALERT_LASTS_MS);
    }
  };
  check();
  const cancel = every(deps.timers, CHECK_MS, check);
  deps.stop.onRaise(() => cancel());
}

const keyOf = ({ matchers }: Watchdog): string => formatMatchers(matchers);

/** A scheduler does not know `watchdogs`, so it may hold such an alert although its data source is down. */
const isFiring = ({ alerts }: Deps, { matchers }: Watchdog, now: WallMs): boolean =>
  alerts
    .candidates(matchers)
    .some(
      ({ alert }) =>
        !isResolvedAt(alert, now) && !isHeldInOutage(alert) && matchesAll(matchers, alert.labels),
    );

const labelsOf = ({ matchers, labels }: Watchdog): LabelSet =>
  LabelSet.of(new Map([['alertname', 'WatchdogMissing'], ['watchdog', formatMatchers(matchers)], ...labels]));

function put(
  { alerts, clock }: Deps,
  { matchers, forMs }: Watchdog,
  labels: LabelSet,
  known: Alert | undefined,
  endsAt: WallMs,
): void {
  const now = clock.wall();
  const isGoingOn = known !== undefined && !isResolvedAt(known, now);
  const summary = `The alert ${formatMatchers(matchers)}, which should always fire, is missing. Other alerts may not arrive either`;
  const description = `It has been missing for ${formatDuration(forMs)}. Check the Prometheus or scheduler that sends it, and the network in between.`;
  alerts.put([
    {
      labels,
      annotations: [
        ['summary', summary],
        ['description', description],
      ],
      startsAt: isGoingOn ? known.startsAt : instantOf(now),
      endsAt: instantOf(endsAt),
      generatorUrl: '',
      traceparent: '',
    },
  ]);
}
