import { describe, expect, it } from 'vitest';
import {
  bodiesOf,
  exchangeWith,
  requestWith,
  resolvedRequest,
  type Answer,
  type Sent,
} from '../../testing/fixtures.ts';
import { jira } from './jira.ts';

const SETTINGS = { api_url: 'https://x.atlassian.net/rest/api/2', project: 'OPS', issue_type: 'Bug' };

/** Simulates Jira with at most one issue, in the given state. */
const jiraWith =
  (state?: 'new' | 'done') =>
  ({ method, url }: Sent): Answer => {
    const issue = { key: 'OPS-7', fields: { status: { statusCategory: { key: state } } } };
    if (url.includes('/search')) return json({ issues: state === undefined ? [] : [issue] });
    if (method === 'GET')
      return json({
        transitions: [
          { id: '11', name: 'Close' },
          { id: '31', name: 'Reopen' },
        ],
      });
    return { status: 204 };
  };
const json = (body: object): Answer => ({ status: 200, body: JSON.stringify(body) });
const callsOf = (sent: readonly Sent[]): readonly string[] =>
  sent.map(({ method, url }) => `${method} ${url.replace('https://x.atlassian.net/rest/api/', '')}`);

describe('Jira issues', () => {
  it('are searched with version 3 of the API in Jira Cloud, whichever version is configured', async () => {
    const { sent } = await exchangeWith(jira, SETTINGS, { answer: jiraWith() });
    expect(callsOf(sent)).toEqual(['POST 3/search/jql', 'POST 2/issue']);
  });

  it('are searched with version 3 of the API if the old search is gone', async () => {
    const answer = (sent: Sent): Answer =>
      sent.url.endsWith('/search') ? { status: 410 } : jiraWith()(sent);
    const { delivery, sent } = await exchangeWith(jira, { ...SETTINGS, api_type: 'datacenter' }, { answer });
    expect(callsOf(sent)).toEqual(['POST 2/search', 'POST 3/search/jql', 'POST 2/issue']);
    expect(delivery).toMatchObject({
      status: 'delivered',
      templateFailures: [expect.stringContaining('set api_type: cloud')],
    });
  });

  it('are not created for alerts that are already resolved', async () => {
    const { sent, delivery } = await exchangeWith(jira, SETTINGS, {
      answer: jiraWith(),
      request: resolvedRequest(),
    });
    expect(delivery.status).toBe('delivered');
    expect(sent).toHaveLength(1);
  });

  it.each([
    ['firing', 'done', requestWith(), '31'],
    ['resolved', 'new', resolvedRequest(), '11'],
  ] as const)('are moved when the alerts are %s and the issue is %s', async (_, state, request, id) => {
    const settings = { ...SETTINGS, reopen_transition: 'Reopen', resolve_transition: 'Close' };
    const { sent } = await exchangeWith(jira, settings, { answer: jiraWith(state), request });
    expect(callsOf(sent).slice(1)).toEqual([
      'PUT 2/issue/OPS-7',
      'GET 2/issue/OPS-7/transitions',
      'POST 2/issue/OPS-7/transitions',
    ]);
    expect(sent.at(-1)?.body).toBe(`{"transition":{"id":"${id}"}}\n`);
  });

  it('are reopened if they were closed recently', async () => {
    const settings = {
      ...SETTINGS,
      reopen_transition: 'Reopen',
      reopen_duration: '90m',
      wont_fix_resolution: 'Won\'t "fix"',
    };
    const { sent } = await exchangeWith(jira, settings, { answer: jiraWith('done') });
    expect(bodiesOf(sent.slice(0, 1))[0]?.['jql']).toMatch(
      /^\(resolution is EMPTY or resolution != "Won't \\"fix\\""\) and \(resolutiondate is EMPTY OR resolutiondate >= -90m\) and project="OPS" and labels="ALERT\{\w{64}\}"/,
    );
  });

  it('keep texts that people may have edited, if configured', async () => {
    const settings = {
      ...SETTINGS,
      summary: { enable_update: false },
      description: { template: 'd', enable_update: true },
    };
    const { sent } = await exchangeWith(jira, settings, { answer: jiraWith('new') });
    const fields = bodiesOf(sent)[1]?.['fields'];
    expect(fields).toMatchObject({ description: 'd' });
    expect(fields).not.toHaveProperty('summary');
  });
});

it('converts a plain description to a document for version 3 of the API', async () => {
  const settings = {
    ...SETTINGS,
    api_url: 'https://x.atlassian.net/rest/api/3',
    description: 'down: {{ len .Alerts }}',
  };
  const { sent } = await exchangeWith(jira, settings, { answer: jiraWith() });
  expect(bodiesOf(sent)[1]).toMatchObject({
    fields: {
      description: {
        type: 'doc',
        version: 1,
        content: [{ type: 'paragraph', content: [{ type: 'text', text: 'down: 1' }] }],
      },
    },
  });
});

it('names the step that Jira rejected, and when to retry', async () => {
  const answer = (request: Sent): Answer =>
    request.url.endsWith('/issue') ? { status: 429, headers: { 'retry-after': '7' } } : jiraWith()(request);
  const { delivery } = await exchangeWith(jira, SETTINGS, { answer });
  expect(delivery).toMatchObject({
    status: 'retry',
    reason: 'rateLimited',
    retryAfterMs: 7_000,
    error: 'failed to create an issue: HTTP request to JIRA API: unexpected status code 429',
  });
});
