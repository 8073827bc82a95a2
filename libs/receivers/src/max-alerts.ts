/**
 * Returns the alerts that a message lists with `max_alerts`, which is 0 for no limit. As in Alertmanager, these are
 * the first ones. If none of them fires, firing alerts come first, because the title would otherwise be `[FIRING:0]`.
 */
export function withinMaxAlerts<T>(
  alerts: readonly T[],
  max: number,
  isFiring: (alert: T) => boolean,
): readonly T[] {
  if (!(max > 0 && max < alerts.length)) return alerts;
  const first = alerts.slice(0, max);
  return first.some(isFiring) ? first : alerts.filter(isFiring).concat(first).slice(0, max);
}
