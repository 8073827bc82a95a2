/**
 * The data of notification templates in Grafana. In addition to that of Alertmanager, it contains links, values
 * and images. Rules send these in special labels and annotations (`__values__`, `__dashboardUid__`, …), which
 * templates do not see.
 */
import { orUndefined, parseJson } from '@tocsin/kernel';
import { inLocalZone, msOf, zeroInstant } from '@tocsin/model';
import {
  alertList,
  alertsType,
  alertFields,
  jsonNames,
  kvOf,
  NOTIFICATION_METHODS,
  NotificationStruct,
  type Labels,
  type NotificationAlert,
  type NotificationData,
} from './notification-data.ts';
import { extendUrl } from './url-text.ts';
import {
  GoInt,
  GoMap,
  GoStruct,
  INT64,
  MAP_OF_FLOAT,
  MAP_OF_STRING,
  type GoType,
  type Value,
} from './values.ts';

export interface GrafanaAlert extends NotificationAlert {
  readonly silenceURL: string;
  readonly dashboardURL: string;
  readonly panelURL: string;
  /** This and the next three are empty or absent if the rule did not send them. */
  readonly ruleUID: string;
  readonly valueString: string;
  readonly imageURL: string;
  readonly orgId: bigint | undefined;
  /** By refId. Absent if there are no values. */
  readonly values: ReadonlyMap<string, number> | undefined;
}

export interface GrafanaNotificationData extends Omit<
  NotificationData,
  'alerts' | 'notificationReason' | 'routeLabels'
> {
  readonly alerts: readonly GrafanaAlert[];
  readonly appVersion: string;
  readonly groupKey: string;
  /** Number of alerts that were left out because of a limit. */
  readonly truncatedAlerts: number;
  /** Variables for the payload of a webhook. If absent, templates do not have the field. */
  readonly vars?: Labels;
  /** Links to the console name it, unless it is empty. Templates do not see it. */
  readonly tenant?: string;
}

/** The Grafana version whose messages we reproduce. */
const GRAFANA_VERSION = '12.1.0';

interface GrafanaNotificationExtras {
  readonly groupKey: string;
  readonly truncatedAlerts: number;
  readonly vars?: Labels;
  readonly tenant?: string;
  /** Where people reach Grafana, for alerts that do not tell it. */
  readonly grafanaURL?: string;
  /** Milliseconds since the epoch. While an alert is firing, the time range of its dashboard link ends here. */
  readonly now: number;
}

const isPrivate = (name: string): boolean => name.startsWith('__') && name.endsWith('__');
const shown = (labels: Labels): readonly (readonly [string, string])[] =>
  [...labels].filter(([name]) => !isPrivate(name));

/** Converts the data of a notification for Grafana templates and messages. */
export function grafanaNotificationOf(
  data: NotificationData,
  { now, grafanaURL = '', ...extras }: GrafanaNotificationExtras,
): GrafanaNotificationData {
  const places = { grafanaURL, externalURL: data.externalURL, tenant: extras.tenant ?? '' };
  return {
    receiver: data.receiver,
    status: data.status,
    alerts: data.alerts.map((alert) => grafanaAlertOf(alert, places, now)),
    omitted: data.omitted,
    groupLabels: data.groupLabels,
    commonLabels: shown(data.commonLabels),
    commonAnnotations: shown(data.commonAnnotations),
    externalURL: data.externalURL,
    ackURL: data.ackURL,
    appVersion: GRAFANA_VERSION,
    ...extras,
  };
}

/** Dashboards and panels are in Grafana. Silences are ours, because one that is made in Grafana has no effect here. */
function grafanaAlertOf(
  alert: NotificationAlert,
  { externalURL, grafanaURL, tenant }: Readonly<Record<'externalURL' | 'grafanaURL' | 'tenant', string>>,
  now: number,
): GrafanaAlert {
  const annotations = new Map(alert.annotations);
  const ruleUID = new Map(alert.labels).get('__alert_rule_uid__') ?? '';
  const orgId = annotations.get('__orgId__') ?? '';
  const organisation = orgId === '' ? [] : [['orgId', orgId] as const];
  const link = (base: string, path: string, parameters: readonly Parameter[]): string =>
    base === '' ? '' : linkOr('', base, path, [...organisation, ...parameters]);
  const dashboardURL = annotations.has('__dashboardUid__')
    ? link(
        grafanaOf(alert, grafanaURL),
        `/d/${annotations.get('__dashboardUid__') ?? ''}`,
        timeRange(alert, now),
      )
    : '';
  const panelId = annotations.get('__panelId__') ?? '';
  return {
    ...alert,
    labels: shown(alert.labels),
    annotations: shown(alert.annotations),
    // Grafana evaluates its rules in local time.
    startsAt: inLocalZone(alert.startsAt),
    endsAt: inLocalZone(alert.endsAt),
    generatorURL:
      orgId === '' ? alert.generatorURL : linkOr(alert.generatorURL, alert.generatorURL, '', organisation),
    silenceURL: link(externalURL, '/alerting/silence/new', [
      ['alertmanager', 'grafana'],
      ...silenceMatchers(alert.labels, ruleUID),
      ...(tenant === '' ? [] : [['tenant', tenant] as const]),
    ]),
    dashboardURL,
    panelURL: panelId === '' ? '' : link(dashboardURL, '', [['viewPanel', panelId]]),
    ruleUID,
    valueString: annotations.get('__value_string__') ?? '',
    imageURL: annotations.get('__alert_image_url__') ?? '',
    orgId: /^-?[0-9]{1,18}$/.test(orgId) ? BigInt(orgId) : undefined,
    values: valuesOf(annotations.get('__values__')),
  };
}

/** Returns the address of Grafana, or '' if it is unknown. Only alerts from Grafana itself have it in their source. */
function grafanaOf({ generatorURL, grafanaURL }: NotificationAlert, configured: string): string {
  if (grafanaURL !== undefined) return grafanaURL || configured;
  return configured || (/^(.*?)\/alerting\/grafana\//.exec(generatorURL)?.[1] ?? '');
}

type Parameter = readonly [name: string, value: string];

// An invalid URL must not prevent a message.
const linkOr = (fallback: string, base: string, path: string, parameters: readonly Parameter[]): string =>
  orUndefined(() => extendUrl(base, path, parameters)) ?? fallback;

const HOUR_MS = 3_600_000;

function timeRange({ startsAt, endsAt }: NotificationAlert, now: number): readonly Parameter[] {
  if (startsAt.seconds === zeroInstant.seconds) return [];
  const to = endsAt.seconds === zeroInstant.seconds ? now : msOf(endsAt);
  return [
    ['from', String(msOf(startsAt) - HOUR_MS)],
    ['to', String(to)],
  ];
}

/** The UID of the rule replaces the matchers for its name and folder. */
function silenceMatchers(labels: Labels, ruleUID: string): readonly Parameter[] {
  const isRedundant = (name: string): boolean =>
    isPrivate(name) || (ruleUID !== '' && (name === 'alertname' || name === 'grafana_folder'));
  const values = new Map(labels);
  const matchers = kvOf(labels)
    .keys.filter((name) => !isRedundant(name))
    .sort((a, b) => Number(b === 'alertname') - Number(a === 'alertname'))
    .map((name) => [name, values.get(name) ?? ''] as const);
  const all = ruleUID === '' ? matchers : [['__alert_rule_uid__', ruleUID] as const, ...matchers];
  return all.map(([name, value]) => ['matcher', `${name}=${value}`]);
}

function valuesOf(json: string | undefined): ReadonlyMap<string, number> | undefined {
  if (json === undefined) return undefined;
  const values = parseJson(json);
  if (typeof values !== 'object' || values === null) return undefined;
  return new Map(
    Object.entries(values).filter((entry): entry is [string, number] => typeof entry[1] === 'number'),
  );
}

const ALERT: GoType = {
  name: 'templates.ExtendedAlert',
  kind: 'struct',
  jsonName: jsonNames({ OrgID: 'orgId', ExtraData: 'enrichments' }),
  omitEmpty: new Set(['RuleUID', 'ImageURL', 'EmbeddedImage', 'OrgID', 'ExtraData']),
};
const ALERTS = alertsType('templates.ExtendedAlerts', ALERT);

const DATA: GoType = {
  name: '*templates.ExtendedData',
  methods: NOTIFICATION_METHODS,
  kind: 'struct',
  jsonName: jsonNames({ Vars: 'Vars' }),
  omitEmpty: new Set(['AppVersion']),
};

/** Like a nil map in Go: empty, but `null` in JSON. */
const NO_VALUES = new GoMap({ ...MAP_OF_FLOAT, json: () => 'null' }, new Map());

function alertValue(alert: GrafanaAlert): GoStruct {
  return new GoStruct(
    ALERT,
    new Map<string, Value>([
      ...alertFields(alert),
      ['SilenceURL', alert.silenceURL],
      ['DashboardURL', alert.dashboardURL],
      ['PanelURL', alert.panelURL],
      ['RuleUID', alert.ruleUID],
      ['Values', alert.values === undefined ? NO_VALUES : new GoMap(MAP_OF_FLOAT, alert.values)],
      ['ValueString', alert.valueString],
      ['ImageURL', alert.imageURL],
      ['EmbeddedImage', ''],
      ['OrgID', alert.orgId === undefined ? null : new GoInt(INT64, alert.orgId)],
      ['ExtraData', null],
    ]),
  );
}

/** The value of the dot in notification templates of Grafana. */
export function grafanaNotificationValue(data: GrafanaNotificationData): GoStruct {
  return new NotificationStruct(
    DATA,
    data.ackURL,
    new Map<string, Value>([
      ['Receiver', data.receiver],
      ['Status', data.status],
      ['Alerts', alertList(ALERTS, data.alerts.map(alertValue), data.omitted)],
      ['GroupLabels', kvOf(data.groupLabels)],
      ['CommonLabels', kvOf(data.commonLabels)],
      ['CommonAnnotations', kvOf(data.commonAnnotations)],
      ['ExternalURL', data.externalURL],
      ['AppVersion', data.appVersion],
      ['GroupKey', data.groupKey],
      ['TruncatedAlerts', BigInt(data.truncatedAlerts)],
      ...(data.vars === undefined
        ? []
        : [['Vars', new GoMap(MAP_OF_STRING, new Map<string, Value>(data.vars))] as const]),
    ]),
  );
}
