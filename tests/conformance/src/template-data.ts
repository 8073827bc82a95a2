/** The notifications of the template data sets, as our templates take them. */
import { parseInstant, zeroInstant, type Instant } from '@tocsin/model';
import type { GrafanaNotificationData, NotificationAlert, NotificationData } from '@tocsin/templates';

type Texts = Readonly<Record<string, string>>;

interface RawAlert {
  readonly status: 'firing' | 'resolved';
  readonly labels: Texts;
  readonly annotations: Texts;
  readonly startsAt: string;
  readonly endsAt: string;
  readonly generatorURL: string;
  readonly fingerprint: string;
}

export interface RawNotification {
  readonly receiver: string;
  readonly status: 'firing' | 'resolved';
  readonly alerts: readonly RawAlert[];
  readonly notification_reason?: string;
  readonly groupLabels: Texts;
  readonly commonLabels: Texts;
  readonly commonAnnotations: Texts;
  readonly routeLabels?: Texts;
  readonly externalURL: string;
}

/** When the data was recorded, or later: the cases only need a time after the alerts began. */
export const NOW: number = Date.parse('2026-11-22T12:00:00Z');

const instant = (text: string): Instant => parseInstant(text) ?? zeroInstant;

export function readNotification(raw: RawNotification): NotificationData {
  return {
    receiver: raw.receiver,
    status: raw.status,
    alerts: raw.alerts.map((alert) => ({
      ...alert,
      labels: Object.entries(alert.labels),
      annotations: Object.entries(alert.annotations),
      startsAt: instant(alert.startsAt),
      endsAt: instant(alert.endsAt),
    })),
    notificationReason: raw.notification_reason ?? '',
    groupLabels: Object.entries(raw.groupLabels),
    commonLabels: Object.entries(raw.commonLabels),
    commonAnnotations: Object.entries(raw.commonAnnotations),
    ...(raw.routeLabels === undefined ? {} : { routeLabels: Object.entries(raw.routeLabels) }),
    externalURL: raw.externalURL,
  };
}

/** As Grafana's templates see it. */
export interface RawGrafanaNotification extends RawNotification {
  readonly alerts: readonly (RawAlert & {
    readonly silenceURL: string;
    readonly dashboardURL: string;
    readonly panelURL: string;
    readonly ruleUID: string;
    readonly values: Readonly<Record<string, number>> | null;
    readonly valueString: string;
    readonly orgId: number;
  })[];
  readonly appVersion: string;
  readonly groupKey: string;
  readonly truncatedAlerts: number;
}

export function readGrafanaNotification(raw: RawGrafanaNotification, vars?: Texts): GrafanaNotificationData {
  const data = readNotification(raw);
  return {
    ...data,
    alerts: raw.alerts.map((alert, index) => ({
      ...alert,
      ...(data.alerts[index] as NotificationAlert),
      imageURL: '',
      orgId: BigInt(alert.orgId),
      values: alert.values === null ? undefined : new Map(Object.entries(alert.values)),
    })),
    appVersion: raw.appVersion,
    groupKey: raw.groupKey,
    truncatedAlerts: raw.truncatedAlerts,
    ...(vars === undefined ? {} : { vars: Object.entries(vars) }),
  };
}
