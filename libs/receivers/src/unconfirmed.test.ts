import { expect, it } from 'vitest';
import type { Delivery } from './integration.ts';
import { integrations } from './integrations.ts';
import { settingsOfExample } from './testing/example-settings.ts';
import { exchangeWith, type Answer } from './testing/fixtures.ts';

/** The server redirects each POST, and answers the GET that follows. */
async function redirected(type: string, last: Answer): Promise<Delivery> {
  const definition = integrations.get(type);
  if (definition === undefined) throw new Error(`no integration ${type}`);
  const { delivery } = await exchangeWith(definition, settingsOfExample(type), {
    answer: ({ method }) => (method === 'GET' ? last : { status: 302, headers: { location: '/page' } }),
  });
  return delivery;
}

const page = { status: 200, body: '<html>' };

it.each(['slack', 'telegram', 'pagerduty', 'grafana/webhook'])(
  'does not retry %s after a redirect to a page, and calls the message unconfirmed',
  async (type) => {
    expect(await redirected(type, page)).toMatchObject({ status: 'delivered', reason: 'unconfirmed' });
  },
);

it('still retries Jira if its search is redirected, because no issue was sent', async () => {
  expect(await redirected('jira', page)).toMatchObject({ status: 'retry' });
});

it.each([
  ['webhook', { status: 405 }],
  ['slack', { status: 200, body: '{"ok":false,"error":"not_authed"}' }],
])('fails in %s and names the redirect if the GET is refused', async (type, last) => {
  expect(await redirected(type, last)).toMatchObject({
    status: 'failed',
    error: expect.stringContaining('redirected the POST (302)') as string,
  });
});
