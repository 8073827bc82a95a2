/**
 * The default templates of Alertmanager. Settings of receivers use them by default, and users can override them by
 * name.
 *
 * We wrote the texts ourselves, but they produce exactly the same output as those of Alertmanager. Only the HTML
 * e-mail has its own layout.
 */
import { GRAFANA_NOTIFICATION_FUNCTIONS } from './grafana-notification-functions.ts';
import { EMAIL_HTML } from './default-email.ts';
import { TemplateSet } from './template.ts';

export const call = (name: string, argument = '.'): string => `{{ template "${name}" ${argument} }}`;

/** The labels of the group, and in parentheses the other common labels. */
export const LABEL_VALUES: string = [
  '{{ join " " .GroupLabels.Values }} ',
  '{{ if gt (len .CommonLabels) (len .GroupLabels) }}',
  '({{ join " " (.CommonLabels.Remove .GroupLabels.Names).Values }}){{ end }}',
].join('');

const SUBJECT = `[{{ toUpper .Status }}{{ if eq .Status "firing" }}:{{ len .Alerts.Firing }}{{ end }}] ${LABEL_VALUES}`;

const ALERTMANAGER_URL = '{{ .ExternalURL }}/#/alerts?receiver={{ urlquery .Receiver }}';

export const pairLines = (of: string, indent: string): string =>
  `{{ range .${of}.SortedPairs }}${indent}- {{ .Name }} = {{ .Value }}\n{{ end }}`;

const ALERT_LIST = `{{ range . }}Labels:\n${pairLines('Labels', ' ')}Annotations:\n${pairLines('Annotations', ' ')}Source: {{ .GeneratorURL }}\n{{ end }}`;

const ALERT_LIST_MARKDOWN = `{{ range . }}\nLabels:\n${pairLines('Labels', '  ')}\nAnnotations:\n${pairLines('Annotations', '  ')}\nSource: {{ .GeneratorURL }}\n{{ end }}\n`;

type Which = 'Firing' | 'Resolved';

const section = (which: Which, before: string, list: string, after: string): string =>
  `{{ if .Alerts.${which} }}${before}Alerts ${which}:\n${call(list, `.Alerts.${which}`)}${after}{{ end }}`;

const both = (before: string, list: string, after: string): string =>
  `${section('Firing', before, list, after)}\n${section('Resolved', before, list, after)}`;

const ANNOTATIONS = '{{ join " " .CommonAnnotations.Values }}';
const TIGHT = `${ANNOTATIONS}\n${both('', '__text_alert_list', '')}`;
const HEADLESS = `\n${both('\n', '__text_alert_list', '\n')}\n`;
const LOOSE = ANNOTATIONS + HEADLESS;
const MARKDOWN = `\n${both('\n# ', '__text_alert_list_markdown', '\n')}\n`;

const COLOR = '{{ if eq .Status "firing" }}danger{{ else }}good{{ end }}';

// The highest severity of the firing alerts, or of the resolved ones if none is firing.
const JIRA_PRIORITY = [
  '{{ $priority := "" }}',
  ...(['Firing', 'Resolved'] as const).flatMap((which) => [
    `{{ if not $priority }}{{ range .Alerts.${which} }}`,
    '{{ if eq .Labels.severity "critical" }}{{ $priority = "High" }}',
    '{{ else if and (eq .Labels.severity "warning") (ne $priority "High") }}{{ $priority = "Medium" }}',
    '{{ else if and (eq .Labels.severity "info") (eq $priority "") }}{{ $priority = "Low" }}{{ end }}',
    '{{ end }}{{ end }}',
  ]),
  '{{ $priority }}',
].join('');

const names = (body: string, list: string): readonly (readonly [name: string, body: string])[] =>
  list.split(' ').map((name) => [name, body]);

const FALLBACK = (integration: string): string =>
  `${call(`${integration}.default.title`)} | ${call(`${integration}.default.titlelink`)}`;

const TEMPLATES: readonly (readonly [name: string, body: string])[] = [
  ['__alertmanager', 'Alertmanager'],
  ['__alertmanagerURL', ALERTMANAGER_URL],
  ['__subject', SUBJECT],
  ['__description', ''],
  ['__text_alert_list', ALERT_LIST],
  ['__text_alert_list_markdown', ALERT_LIST_MARKDOWN],
  ...names(
    call('__subject'),
    'slack.default.title pagerduty.default.description opsgenie.default.message victorops.default.entity_display_name pushover.default.title sns.default.subject discord.default.title msteams.default.summary msteams.default.title msteamsv2.default.title jira.default.summary rocketchat.default.title mattermost.default.title email.default.subject',
  ),
  ...names(
    call('__alertmanager'),
    'slack.default.username pagerduty.default.client victorops.default.monitoring_tool rocketchat.default.alias mattermost.default.username',
  ),
  ...names(
    call('__alertmanagerURL'),
    'slack.default.titlelink pagerduty.default.clientURL opsgenie.default.source pushover.default.url rocketchat.default.titlelink mattermost.default.titlelink',
  ),
  ...names(
    '',
    'slack.default.callbackid slack.default.pretext slack.default.iconemoji slack.default.iconurl slack.default.text slack.default.footer wechat.default.to_user wechat.default.to_party wechat.default.to_tag wechat.default.agent_id discord.default.content rocketchat.default.emoji rocketchat.default.iconurl rocketchat.default.text',
  ),
  ...names(COLOR, 'slack.default.color mattermost.default.color'),
  ['slack.default.fallback', FALLBACK('slack')],
  ['mattermost.default.fallback', FALLBACK('mattermost')],
  ['pagerduty.default.instances', call('__text_alert_list')],
  ...names(TIGHT, 'opsgenie.default.description victorops.default.state_message'),
  [
    'wechat.default.message',
    `${call('__subject')}\n${TIGHT}\nAlertmanagerUrl:\n${call('__alertmanagerURL')}`,
  ],
  ...names(HEADLESS, 'telegram.default.message discord.default.message'),
  ...names(LOOSE, 'pushover.default.message sns.default.message webex.default.message'),
  ...names(
    MARKDOWN,
    'msteams.default.text msteamsv2.default.text jira.default.description mattermost.default.text',
  ),
  ['jira.default.priority', JIRA_PRIORITY],
  ['email.default.html', EMAIL_HTML],
];

/**
 * The templates of a configuration without template files. It includes the functions of Grafana, because the same
 * files may contain templates for both kinds of receivers.
 */
export const DEFAULT_TEMPLATE_SET: TemplateSet = TemplateSet.of(GRAFANA_NOTIFICATION_FUNCTIONS).addUnparsed(
  'default.tmpl',
  TEMPLATES,
);
