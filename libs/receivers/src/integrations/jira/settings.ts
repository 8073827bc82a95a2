import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const jiraSettings = {
  api_url: {
    type: 'url',
    isRequired: true,
    global: 'jira_api_url',
    missing: 'no global Jira Cloud URL set',
    doc: 'URL of the REST API, such as `https://example.atlassian.net/rest/api/3`.',
  },
  api_type: {
    type: 'word',
    words: ['auto', 'cloud', 'datacenter'],
    default: 'auto',
    doc: 'Type of Jira, because the search differs. `auto`: `cloud` for hosts of atlassian.net.',
  },
  project: {
    type: 'text',
    isRequired: true,
    template: 'text',
    missing: 'missing project in jira_config',
    doc: 'Key of the project.',
  },
  issue_type: {
    type: 'text',
    isRequired: true,
    template: 'text',
    missing: 'missing issue_type in jira_config',
    doc: 'Type of the issue, such as `Bug`.',
  },
  summary: {
    type: 'object',
    shorthand: 'template',
    fields: {
      template: {
        type: 'text',
        template: 'text',
        default: '{{ template "jira.default.summary" . }}',
        neverEmpty: true,
        doc: 'The text; cut at 255 characters.',
      },
      enable_update: {
        type: 'bool',
        default: true,
        doc: 'Whether to update this text in an existing issue.',
      },
    },
    doc: 'Title of the issue.',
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
  reopen_transition: {
    type: 'text',
    doc: 'Transition that reopens a finished issue. Without it, a new issue is created.',
  },
  resolve_transition: { type: 'text', doc: 'Transition to use when all alerts are resolved.' },
  wont_fix_resolution: { type: 'text', doc: 'Issues with this resolution are not reopened.' },
  reopen_duration: {
    type: 'duration',
    default: '0s',
    doc: 'Issues that were finished longer ago are not reopened.',
  },
  fields: {
    type: 'values',
    areNamesLiteral: true,
    doc: 'Additional fields of the issue, by ID, with any structure.',
  },
  // Must be the last one, because it reports when another setting cannot be rendered.
  description: {
    type: 'object',
    shorthand: 'template',
    fields: {
      template: {
        type: 'text',
        template: 'text',
        default: '{{ template "jira.default.description" . }}',
        isBody: true,
        doc: 'The text; cut at 32767 characters. For version 3 of the API it can be a document in the Atlassian Document Format.',
      },
      enable_update: {
        type: 'bool',
        default: true,
        doc: 'Whether to update this text in an existing issue.',
      },
    },
    doc: 'Description of the issue.',
  },
} as const;

export const jira: IntegrationSchema<typeof jiraSettings> = {
  name: 'jira',
  title: 'Jira',
  doc: 'Creates one issue for each group of alerts, updates its texts, and changes its status when the alerts are resolved or fire again.',
  example: {
    api_url: 'https://example.atlassian.net/rest/api/3',
    project: 'OPS',
    issue_type: 'Bug',
    http_config: { basic_auth: { username: 'bot@example.com', password_file: '/run/secrets/jira' } },
  },
  destination: { endpoint: ['api_url'], recipients: ['project'] },
  sendResolved: true,
  keepsIncident: true,
  settings: jiraSettings,
};
