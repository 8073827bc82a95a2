/**
 * Builds the body of a webhook, identical to that of Alertmanager 0.34 byte for byte
 * (tests/conformance/spec/integrations.md 5.1, 10).
 */
import { formatNanos } from '@tocsin/model';
import { goJsonLabels, goJsonString } from '../../go-json.ts';
import type { Message } from '../../define-integration.ts';
import type { ShownAlert } from '../../notification.ts';
import { noticeOf } from '../../settings-values.ts';

/** `alerts` are the results of `alertJson`. */
export function webhookPayload(
  { notification, truncatedAlerts, rendering }: Message,
  version: '1' | '4',
  alerts: readonly string[] = notification.alerts.map(alertJson),
  notice: string = noticeOf(rendering),
): string {
  const { receiver, status, reason, groupLabels, commonLabels, commonAnnotations } = notification;
  return (
    `{"receiver":${goJsonString(receiver)},"status":"${status}"` +
    `,"alerts":[${alerts.join(',')}]` +
    `,"notification_reason":${goJsonString(reason)}` +
    `,"groupLabels":${goJsonLabels(groupLabels)}` +
    `,"commonLabels":${goJsonLabels(commonLabels)}` +
    `,"commonAnnotations":${goJsonLabels(commonAnnotations)}` +
    `,"routeLabels":${goJsonLabels(notification.routeLabels)}` +
    `,"externalURL":${goJsonString(notification.externalURL)}` +
    `,"version":"${version}","groupKey":${goJsonString(notification.groupKey)}` +
    `,"truncatedAlerts":${truncatedAlerts}` +
    (notice === '' ? '}' : `,"notice":${goJsonString(notice)}}`)
  );
}

export const alertJson = (alert: ShownAlert): string =>
  `{"status":"${alert.status}"` +
  `,"labels":${goJsonLabels(alert.labels)}` +
  `,"annotations":${goJsonLabels(alert.annotations)}` +
  `,"startsAt":"${formatNanos(alert.startsAt)}","endsAt":"${formatNanos(alert.endsAt)}"` +
  `,"generatorURL":${goJsonString(alert.generatorURL)}` +
  `,"fingerprint":"${alert.fingerprint}"}`;
