import { withSlash } from '@tocsin/http-client';
import { jira as schema } from './settings.ts';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { jsonValueOf } from '../../../deep-template.ts';
import { fileIssue } from '../../jira/file-issue.ts';
import { isDocumentApi, issuePlanOf } from '../../jira/issue-plan.ts';

export const jira: IntegrationDefinition = defineIntegration(schema, (job) => {
  const { settings } = job;
  const issue = {
    ...settings,
    apiUrl: settings.api_url,
    searchUrl: `${withSlash(settings.api_url)}search${isDocumentApi(settings.api_url) ? '/jql' : ''}`,
    searchAdvice: 'let api_url end with /rest/api/3',
    issueType: settings.issue_type,
    updates: { summary: true, description: true },
    fields: new Map([...settings.fields].map(([name, text]) => [name, jsonValueOf(text)])),
    dedupField: settings.dedup_key_field,
    reopenTransition: settings.reopen_transition,
    resolveTransition: settings.resolve_transition,
    reopenMs: settings.reopen_duration,
    wontFixResolution: settings.wont_fix_resolution,
  };
  return fileIssue(job, issuePlanOf(issue, job));
});
