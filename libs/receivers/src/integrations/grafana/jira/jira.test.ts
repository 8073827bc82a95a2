/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { describe, expect, it } from 'vitest';
import { bodiesOf, exchangeWith } from '../../../testing/fixtures.ts';
import { jira } from './jira.ts';

const SETTINGS = {
  api_url: 'https://x.atlassian.net/rest/api/3',
  user: 'ann',
  password: 'token',
  project: 'OPS',
  issue_type: 'Task',
};
const none = () => ({ status: 200, body: '{"issues":[]}' });

describe('Jira issues of Grafana', () => {
  it('contain the configured fields and a document as description', async () => {
    const fields = { customfield_1: '{"value":"red"}', customfield_2: '{{ .Status }}' };
    const { sent } = await exchangeWith(jira, { ...SETTINGS, fields, description: 'D' }, { answer: none });
    expect(sent.map(({ url }) => url)).toEqual([
      'https://x.atlassian.net/rest/api/3/search/jql',
      'https://x.atlassian.net/rest/api/3/issue',
    ]);
    expect(sent[1]?.headers['Authorization']).toBe('Basic YW5uOnRva2Vu');
    expect(bodiesOf(sent)[1]).toMatchObject({
      fields: {
        customfield_1: { value: 'red' },
        customfield_2: 'firing',
        description: { type: 'doc', content: [{ content: [{ text: 'D' }] }] },
        labels: [expect.stringMatching(/^ALERT\{\w{64}\}$/)],
      },
    });
  });

  it('can be identified by a custom field instead of a label', async () => {
    const { sent } = await exchangeWith(jira, { ...SETTINGS, dedup_key_field: '10000' }, { answer: none });
    const [search, created] = bodiesOf(sent);
    expect(search?.['jql']).toMatch(/and \(labels="ALERT\{(\w{64})\}" or cf\[10000\] ~ "\1"\) order by/);
    expect(created).toMatchObject({
      fields: { labels: [], customfield_10000: expect.stringMatching(/^\w{64}$/) as string },
    });
  });
});

it.each([
  [{ api_token: 'x' }, 'expected either user and password, or api_token'],
  [{ password: '' }, 'expected either user and password, or api_token'],
  [{ dedup_key_field: 'x' }, 'dedup_key_field: expected the number of a custom field'],
])('rejects the settings %j', (settings, message) => {
  expect(() => jira.read(JSON.stringify({ ...SETTINGS, ...settings }), {})).toThrow(message);
});
