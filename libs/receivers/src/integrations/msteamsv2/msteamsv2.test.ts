import { expect, it } from 'vitest';
import { exchangeWith } from '../../testing/fixtures.ts';
import { msteamsv2 } from './msteamsv2.ts';

const settings = { webhook_url: 'https://flow/invoke?sig=SIGNATURE' };

it('treats the status 202 of a workflow as delivered', async () => {
  const { delivery } = await exchangeWith(msteamsv2, settings, { answer: () => ({ status: 202 }) });
  expect(delivery).toEqual({ status: 'delivered', statusCode: 202 });
});

it('masks the signature of the URL in errors of a workflow', async () => {
  const answer = (): { status: number; body: string } => ({ status: 401, body: 'bad sig=SIGNATURE' });
  const { delivery } = await exchangeWith(msteamsv2, settings, { answer });
  expect(delivery).toMatchObject({ error: 'unexpected status code 401: bad <redacted>' });
});
