/**
 * The default templates of Grafana contact points, in addition to those of Alertmanager. We wrote the texts
 * ourselves, but they produce exactly the same output as those of Grafana.
 */
import { call, DEFAULT_TEMPLATE_SET, LABEL_VALUES, pairLines } from './default-templates.ts';
import type { TemplateSet } from './template.ts';

const SUBJECT = [
  '[{{ toUpper .Status }}{{ if eq .Status "firing" }}:{{ len .Alerts.Firing }}',
  '{{ with .Alerts.Resolved }}, RESOLVED:{{ len . }}{{ end }}{{ end }}] ',
  LABEL_VALUES,
].join('');

const VALUES = [
  '{{ $separator := "" }}{{ range $refID, $value := .Values }}',
  '{{ $separator }}{{ $refID }}={{ $value }}{{ $separator = ", " }}',
  '{{ else }}[no value]{{ end }}',
].join('');

const links = (line: (title: string, url: string) => string): string =>
  ['Source .GeneratorURL', 'Silence .SilenceURL', 'Dashboard .DashboardURL', 'Panel .PanelURL']
    .map((link) => link.split(' '))
    .map(([title = '', url = '']) => `{{ if ${url} }}${line(title, `{{ ${url} }}`)}{{ end }}`)
    .join('');

const alertList = (blank: string, afterLinks: string, line: (title: string, url: string) => string): string =>
  `{{ range . }}\nValue: ${call('__text_values_list')}\nLabels:\n${pairLines('Labels', ' ')}${blank}Annotations:\n${pairLines('Annotations', ' ')}${blank}${links(line)}${afterLinks}{{ end }}`;

const message = (list: string): string =>
  `{{ with .Alerts.Firing }}**Firing**\n${call(list)}{{ if $.Alerts.Resolved }}\n\n{{ end }}{{ end }}{{ with .Alerts.Resolved }}**Resolved**\n${call(list)}{{ end }}`;

const markdown = (which: string, after: string): string =>
  `{{ with .Alerts.${which} }}# Alerts ${which}:${after}${call('__text_alert_list_markdown')}{{ end }}`;

const PAYLOAD = [
  '{{ coll.Dict "receiver" .Receiver "status" .Status "alerts" .Alerts "groupLabels" .GroupLabels',
  '"commonLabels" .CommonLabels "commonAnnotations" .CommonAnnotations "externalURL" .ExternalURL',
  '"version" "1" "orgId" (index .Alerts 0).OrgID "truncatedAlerts" .TruncatedAlerts "groupKey" .GroupKey',
  '"state" (tmpl.Exec "webhook.default.payload.state" .) "title" (tmpl.Exec "default.title" .)',
  '"message" (tmpl.Exec "default.message" .) | data.ToJSONPretty " " }}',
].join(' ');

const TEMPLATES: Readonly<Record<string, string>> = {
  __subject: SUBJECT,
  __text_values_list: VALUES,
  __text_alert_list: alertList('', '', (title, url) => `${title}: ${url}\n`),
  __teams_text_alert_list: alertList('\n', '\n', (title, url) => `${title}: [${url}](${url})\n\n`),
  'default.title': call('__subject'),
  'default.message': message('__text_alert_list'),
  'teams.default.message': message('__teams_text_alert_list'),
  'slack.default.footer': 'Grafana v{{ .AppVersion }}',
  'jira.default.description': markdown('Firing', '\n') + markdown('Resolved', ''),
  'webhook.default.payload': PAYLOAD,
  'webhook.default.payload.state': '{{ if eq .Status "resolved" }}ok{{ else }}alerting{{ end }}',
};

/** The templates of contact points when the user has defined none. */
export const GRAFANA_TEMPLATE_SET: TemplateSet = DEFAULT_TEMPLATE_SET.addUnparsed(
  'grafana.tmpl',
  Object.entries(TEMPLATES),
);
