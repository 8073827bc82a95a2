/** Common parts of the messages of Grafana's contact points (docs/spec/integrations.md 6). */
import { grafanaNotificationOf, type GrafanaNotificationData } from '@tocsin/templating';
import type { Message } from './define-integration.ts';
import { templateDataOf } from './notification.ts';

/** Returns the notification with links, values and images, but without private labels. */
export function grafanaDataOf({ notification, rendering: { now } }: Message): GrafanaNotificationData {
  const { groupKey, truncatedAlerts } = notification;
  return grafanaNotificationOf(templateDataOf(notification), { groupKey, truncatedAlerts, now });
}

/** The list of alert rules, which many messages link to. */
export const ruleListUrl = ({ externalURL }: Pick<GrafanaNotificationData, 'externalURL'>): string =>
  `${externalURL.replace(/\/+$/, '')}/alerting/list`;

export const GRAFANA_COLOURS = { firing: '#D63232', resolved: '#36a64f' } as const;
export const GRAFANA_ICON = 'https://grafana.com/static/assets/img/fav32.png';

export const imageUrlsOf = ({ alerts }: Pick<GrafanaNotificationData, 'alerts'>): readonly string[] =>
  alerts.map(({ imageURL }) => imageURL).filter((url) => url !== '');
