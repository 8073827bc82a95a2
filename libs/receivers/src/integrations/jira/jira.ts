/**
 * @module receivers/integrations/jira
 *
 * Files one Jira issue for each alert group, and finds it again by a label.
 */
import { parseHttpUrl, withSlash } from '@tocsin/http-client';
import { jira as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition, type SendJobFor } from '../../define-integration.ts';
import { fileIssue } from './file-issue.ts';
import { issuePlanOf } from './issue-plan.ts';

export const jira: IntegrationDefinition = defineIntegration(schema, (job) => {
  const { settings } = job;
  const { summary, description } = settings;
  const issue = {
    ...settings,
    apiUrl: settings.api_url,
    searchUrl: searchUrlOf(settings),
    searchAdvice: 'set api_type: cloud, and let api_url end with /rest/api/2 or /rest/api/3',
    issueType: settings.issue_type,
    summary: summary.template,
    description: description.template,
    updates: { summary: summary.enable_update, description: description.enable_update },
    fields: settings.fields ?? new Map(),
    dedupField: '',
    reopenTransition: settings.reopen_transition,
    resolveTransition: settings.resolve_transition,
    reopenMs: settings.reopen_duration,
    wontFixResolution: settings.wont_fix_resolution,
  };
  return fileIssue(job, issuePlanOf(issue, job));
});

/** Jira Cloud only supports searches in version 3 of the API. */
function searchUrlOf({ api_url, api_type }: SendJobFor<typeof schema>['settings']): string {
  const isCloud =
    api_type === 'cloud' || (api_type === 'auto' && parseHttpUrl(api_url).host.endsWith('atlassian.net'));
  const base = withSlash(api_url);
  return isCloud ? `${base.replace('/rest/api/2/', '/rest/api/3/')}search/jql` : `${base}search`;
}
