import { utf8Length } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { exchangeWith } from '../../testing/fixtures.ts';
import { msteams } from './msteams.ts';
import { msteamsv2 } from '../msteamsv2/msteamsv2.ts';

it.each([
  ['msteams', msteams],
  ['msteamsv2', msteamsv2],
])('truncates a long text of %s to the limit of Teams', async (_, definition) => {
  const settings = { webhook_url: 'http://t/', title: '<'.repeat(9000), text: 'line with é\n'.repeat(5000) };
  const { sent } = await exchangeWith(definition, settings);
  const body = String(sent[0]?.body);
  expect(utf8Length(body)).toBeLessThan(28 * 1024);
  expect(body).toContain('line with é\\nline with');
  expect(JSON.parse(body)).toBeTypeOf('object');
});
