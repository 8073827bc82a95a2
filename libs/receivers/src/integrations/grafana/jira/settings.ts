import { settingMap } from '@tocsin/config-files';
import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const jiraSettings = {
  api_url: {
    type: 'url',
    isRequired: true,
    doc: 'URL of the REST API, such as `https://example.atlassian.net/rest/api/3`.',
  },
  user: {
    type: 'text',
    isSecret: true,
    doc: 'User for basic authentication. Cannot be combined with `api_token`.',
  },
  password: { type: 'text', isSecret: true, doc: 'Password or token for basic authentication.' },
  api_token: { type: 'text', isSecret: true, doc: 'A personal access token.' },
  project: { type: 'text', isRequired: true, template: 'text', doc: 'Key of the project.' },
  issue_type: { type: 'text', isRequired: true, template: 'text', doc: 'Type of the issue, such as `Bug`.' },
  summary: {
    type: 'text',
    template: 'text',
    default: '{{ template "jira.default.summary" . }}',
    neverEmpty: true,
    doc: 'Title of the issue; cut at 255 characters.',
  },
  labels: {
    type: 'texts',
    template: 'text',
    doc: 'Additional labels of the issue. One label is always set to find the issue again.',
  },
  priority: {
    type: 'text',
    template: 'text',
    default: '{{ template "jira.default.priority" . }}',
    doc: 'Name of the priority.',
  },
  resolve_transition: { type: 'text', doc: 'Transition to use when all alerts are resolved.' },
  reopen_transition: {
    type: 'text',
    doc: 'Transition that reopens a finished issue. Without it, a new issue is created.',
  },
  reopen_duration: {
    type: 'duration',
    default: '0s',
    doc: 'Issues that were finished longer ago are not reopened.',
  },
  wont_fix_resolution: { type: 'text', doc: 'Issues with this resolution are not reopened.' },
  dedup_key_field: {
    type: 'text',
    doc: 'Number of a custom field that is used instead of a label to find the issue again.',
  },
  fields: {
    type: 'map',
    template: 'values',
    isJson: true,
    doc: 'Additional fields of the issue, by ID. Values that are valid JSON are sent as JSON.',
  },
  // Must be the last one, because it reports when another setting cannot be rendered.
  description: {
    type: 'text',
    template: 'text',
    default: '{{ template "jira.default.description" . }}',
    isBody: true,
    doc: 'Description of the issue; cut at 32767 characters.',
  },
} as const;

export const jira: IntegrationSchema<typeof jiraSettings> = {
  name: 'jira',
  title: 'Jira',
  dialect: 'grafana',
  doc: 'Creates one issue for each group of alerts, updates its texts, and changes its status when the alerts are resolved or fire again.',
  example: {
    api_url: 'https://example.atlassian.net/rest/api/3',
    user: 'bot@example.com',
    password: 'TOKEN',
    project: 'OPS',
    issue_type: 'Task',
  },
  destination: { endpoint: ['api_url'], recipients: ['project'] },
  sendResolved: true,
  keepsIncident: true,
  settings: jiraSettings,
  httpConfig: (settings) => {
    const [username, password] = [settings.get('user'), settings.get('password')];
    const token = settings.get('api_token');
    return token === undefined
      ? settingMap([['basic_auth', settingMap([['username', username], ['password', password]])]]) // prettier-ignore
      : settingMap([['authorization', settingMap([['credentials', token]])]]);
  },
  check: (settings, owner) => {
    const hasUser = settings.has('user') && settings.has('password');
    if (hasUser === settings.has('api_token')) owner.fail('expected either user and password, or api_token');
    if (!/^\d*$/.test((settings.get('dedup_key_field') ?? '') as string))
      owner.fail('dedup_key_field: expected the number of a custom field, such as 10000');
  },
};
