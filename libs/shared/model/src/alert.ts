import type { WallMs } from '@tocsin/kernel';
import { compareInstants, instantOf, type Instant } from './instant.ts';
import type { LabelSet } from './label-set.ts';
import type { Matcher } from './matcher.ts';

/** Called organisation in Grafana. The default tenant has an empty name. */
export type Tenant = string;

/** An alert in the alertmanager. Immutable: an update creates a new object. */
export interface Alert {
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
  readonly startsAt: Instant;
  /** Always set. If `isTimeout` is true, it is the time of receipt + `resolve_timeout`. */
  readonly endsAt: Instant;
  /** True if the sender gave no end, so the alert ends when it is no longer sent. */
  readonly isTimeout: boolean;
  readonly updatedAt: Instant;
  readonly generatorUrl: string;
  /** W3C trace context of the evaluation or request that started or ended the alert. Empty if there is none. */
  readonly traceparent: string;
  /** Only set while the alert is kept firing for a silent sender. After this time it only inhibits other kept alerts. */
  readonly inhibitsUntil?: WallMs;
}

/** True if the end is not after `now` (tests/conformance/spec/alertmanager.md 3.3). */
export const isResolvedAt = (alert: Pick<Alert, 'endsAt'>, now: WallMs): boolean =>
  compareInstants(alert.endsAt, instantOf(now)) <= 0;

/**
 * A scheduler adds this annotation to alerts that it holds because their data source has an outage. The value is a
 * time in RFC 3339, after which the alert no longer inhibits others, since nobody knows whether it is still true.
 */
export const INHIBITS_UNTIL_ANNOTATION = 'source_outage_inhibits_until';

export const isHeldInOutage = ({ annotations }: Alert): boolean => annotations.has(INHIBITS_UNTIL_ANNOTATION);

const HEARTBEAT_NAME = /^watchdog$|dead[\W_]?man\W?s?[\W_]?s(?:witch|nitch)$/i;

/**
 * Whether the alert always fires, so that somebody notices when it stops.
 *
 * @param watchdogs The section `watchdogs` of the configuration, which a scheduler does not have.
 */
export const isHeartbeat = (
  labels: LabelSet,
  watchdogs: readonly { readonly matchers: readonly Matcher[] }[] = [],
): boolean =>
  HEARTBEAT_NAME.test(labels.get('alertname') ?? '') ||
  labels.get('heartbeat') === 'true' ||
  watchdogs.some(({ matchers }) => matchers.every((each) => each.matches(labels.get(each.name) ?? '')));

/**
 * A scheduler adds this annotation to the alerts of rules that have a dashboard. The value is the address of Grafana,
 * or '' if the scheduler does not know it. Alerts without it come from Grafana, whose address is in their source link.
 */
export const GRAFANA_URL_ANNOTATION = '__grafanaUrl__';
