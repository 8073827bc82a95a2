/**
 * Decides how to find the Jira issue of a notification and what to write into it, for both Alertmanager and
 * Grafana.
 */
import { withSlash } from '@tocsin/http-client';
import { goQuote } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { SendJob } from '../../define-integration.ts';
import type { GoJson } from '../../go-json.ts';
import { truncateCodePoints } from '../../truncate.ts';
import { documentOf } from './document.ts';
import type { IssuePlan } from './file-issue.ts';
import { codePoints, textWithin } from '../../message-size.ts';

const MAX = { summary: 255, label: 255, description: 32_767 };
/** The number of characters that the document format adds to a text. */
const DOCUMENT_LENGTH = 87;

interface IssueSettings {
  readonly apiUrl: string;
  readonly searchUrl: string;
  readonly searchAdvice: string;
  readonly project: string;
  readonly issueType: string;
  readonly summary: string;
  readonly description: string;
  /** Whether to update the texts of an existing issue. */
  readonly updates: { readonly summary: boolean; readonly description: boolean };
  readonly labels: readonly string[];
  readonly priority: string;
  readonly fields: ReadonlyMap<string, GoJson>;
  /** Number of the custom field that identifies the issue. If empty, a label does. */
  readonly dedupField: string;
  readonly reopenTransition: string;
  readonly resolveTransition: string;
  readonly reopenMs: number;
  readonly wontFixResolution: string;
}

type Fields = readonly (readonly [name: string, value: GoJson])[];

export function issuePlanOf(settings: IssueSettings, job: SendJob): IssuePlan {
  const { project, dedupField, updates } = settings;
  const hash = job.dedupKey();
  const label = `ALERT{${hash}}`;
  const hasLabel = `labels=${goQuote(label)}`;
  const common: Fields = [
    ...settings.fields,
    ['project', { key: project }],
    ['issuetype', { name: settings.issueType }],
    [
      'labels',
      [...settings.labels.flatMap(labelOf), ...(dedupField === '' ? [label] : [])].toSorted(compareUtf8),
    ],
    ...(dedupField === '' ? [] : [[`customfield_${dedupField}`, hash] as const]),
    ...(settings.priority === '' ? [] : [['priority', { name: settings.priority }] as const]),
  ];
  const line = settings.summary.trim().replace(/\s*[\r\n]+\s*/g, ' ');
  const summary: Fields = [['summary', truncateCodePoints(line, MAX.summary)]];
  const description = descriptionOf(settings, job);
  return {
    ...settings,
    apiUrl: withSlash(settings.apiUrl),
    jql:
      `${stateJql(settings, job)}project=${goQuote(project)} and ` +
      (dedupField === '' ? hasLabel : `(${hasLabel} or cf[${dedupField}] ~ ${goQuote(hash)})`) +
      ' order by status ASC,resolutiondate DESC',
    toCreate: new Map([...common, ...summary, ...description]),
    toUpdate: new Map([
      ...common,
      ...(updates.summary ? summary : []),
      ...(updates.description ? description : []),
    ]),
  };
}

/** Jira refuses issues with an empty label or with white space in one. */
function labelOf(text: string): readonly string[] {
  const label = text.trim().replace(/\s+/g, '_');
  return label === '' ? [] : [truncateCodePoints(label, MAX.label)];
}

/** Version 3 of the API only accepts documents. */
export const isDocumentApi = (apiUrl: string): boolean => /\/3\/?$/.test(apiUrl);

function descriptionOf({ apiUrl, description }: IssueSettings, job: SendJob): Fields {
  if (description === '') return [];
  const value = isDocumentApi(apiUrl)
    ? documentOf(description, (text) => textWithin(job, codePoints(MAX.description - DOCUMENT_LENGTH), text))
    : textWithin(job, codePoints(MAX.description), description);
  return [['description', value]];
}

/** Selects the issues that can be reused for this notification. */
function stateJql(
  { wontFixResolution: wontFix, reopenMs, reopenTransition }: IssueSettings,
  { notification }: SendJob,
): string {
  const isReopened = notification.status === 'firing' && reopenTransition !== '' && reopenMs > 0;
  return (
    (wontFix === '' ? '' : `(resolution is EMPTY or resolution != ${goQuote(wontFix)}) and `) +
    (isReopened
      ? `(resolutiondate is EMPTY OR resolutiondate >= -${Math.floor(reopenMs / 60_000)}m) and `
      : 'statusCategory != Done and ')
  );
}
