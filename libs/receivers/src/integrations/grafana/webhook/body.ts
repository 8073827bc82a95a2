/** Builds the default body of Grafana's webhook and OnCall (tests/conformance/spec/integrations.md 6). */
import { formatNanos } from '@tocsin/model';
import type { Message } from '../../../define-integration.ts';
import { goJson, type GoJson } from '../../../go-json.ts';
import { grafanaDataOf } from '../../../grafana-message.ts';

export function grafanaBody(
  job: Message,
  { title, message }: { readonly title: string; readonly message: string },
): string {
  const { alerts, groupKey, truncatedAlerts, status } = grafanaDataOf(job);
  return goJson({
    ...extendedData(job),
    version: '1',
    groupKey,
    truncatedAlerts,
    orgId: alerts[0]?.orgId ?? 1,
    title,
    state: status === 'firing' ? 'alerting' : 'ok',
    message,
  });
}

/** The fields that all JSON messages of Grafana have in common. */
export function extendedData(job: Message): Readonly<Record<string, GoJson>> {
  const { alerts, ...data } = grafanaDataOf(job);
  return {
    receiver: data.receiver,
    status: data.status,
    alerts: alerts.map((alert) => ({
      status: alert.status,
      labels: new Map(alert.labels),
      annotations: new Map(alert.annotations),
      startsAt: formatNanos(alert.startsAt),
      endsAt: formatNanos(alert.endsAt),
      generatorURL: alert.generatorURL,
      fingerprint: alert.fingerprint,
      silenceURL: alert.silenceURL,
      dashboardURL: alert.dashboardURL,
      panelURL: alert.panelURL,
      ruleUID: alert.ruleUID || undefined,
      values: alert.values ?? null,
      valueString: alert.valueString,
      imageURL: alert.imageURL || undefined,
      orgId: alert.orgId,
    })),
    groupLabels: new Map(data.groupLabels),
    commonLabels: new Map(data.commonLabels),
    commonAnnotations: new Map(data.commonAnnotations),
    externalURL: data.externalURL,
    appVersion: data.appVersion,
  };
}
