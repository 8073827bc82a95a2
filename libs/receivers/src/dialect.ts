/**
 * The template language of an integration, Alertmanager's or Grafana's: functions, default templates and
 * data.
 */
import { asMap, type SettingMap } from '@tocsin/config-files';
import type { WallMs } from '@tocsin/kernel';
import {
  DEFAULT_TEMPLATE_SET,
  GRAFANA_TEMPLATE_SET,
  grafanaNotificationOf,
  grafanaNotificationValue,
  notificationValue,
  type TemplateSet,
  type Value,
} from '@tocsin/templates';
import type { IntegrationSchema } from './settings/setting-rows.ts';
import { templateDataOf, type Notification } from './notification.ts';

export interface Dialect {
  /** Default templates only, without those of the user. */
  readonly templates: TemplateSet;
  readonly dataOf: (notification: Notification, now: WallMs) => Value;
}

const alertmanager: Dialect = {
  templates: DEFAULT_TEMPLATE_SET,
  dataOf: (notification) => notificationValue(templateDataOf(notification)),
};

export function dialectOf({ dialect }: IntegrationSchema, settings: SettingMap): Dialect {
  if (dialect !== 'grafana') return alertmanager;
  const vars = asMap(asMap(settings.get('payload')).get('vars'));
  return {
    templates: GRAFANA_TEMPLATE_SET,
    dataOf(notification, now) {
      const { grafanaURL, groupKey, tenant, truncatedAlerts } = notification;
      const extras = {
        grafanaURL,
        groupKey,
        tenant,
        truncatedAlerts,
        vars: vars as ReadonlyMap<string, string>,
        now,
      };
      return grafanaNotificationValue(grafanaNotificationOf(templateDataOf(notification), extras));
    },
  };
}
