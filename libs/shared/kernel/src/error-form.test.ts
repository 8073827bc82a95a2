import { expect, it } from 'vitest';
import { errorTextOf, inErrorForm } from './error-form.ts';

it.each([
  ['problem details', '{"title":"Not Found","status":404,"detail":"no such alert"}'],
  ['a string, as API v2 sends it', '"no such alert"\n'],
  ['an object, as API v2 sends it', '{"code":404,"message":"no such alert"}'],
  ['plain text', 'no such alert\n'],
])('reads the text of an error from %s', (_, body) => {
  expect(errorTextOf(body)).toBe('no such alert');
});

it('passes on the bytes of another server unchanged', () => {
  const response = { status: 422, headers: {}, body: new Uint8Array([34, 34]) };
  expect(inErrorForm(response)).toBe(response);
});
