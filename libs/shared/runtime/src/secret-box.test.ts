import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { secretBox } from './secret-box.ts';

const box = secretBox('old phrase');
const sealed = box.seal('hunter2 ✓', 'a');

it('decrypts its own texts, and never encrypts a text in the same way twice', () => {
  expect(box.open(sealed, 'a')).toBe('hunter2 ✓');
  expect(box.seal('hunter2 ✓', 'a')).not.toBe(sealed);
  expect(Buffer.from(sealed.split('.')[3] ?? '', 'base64url').toString('latin1')).not.toContain('hunter2');
});

it('decrypts with previous keys and encrypts with the newest', () => {
  const next = secretBox('new phrase', ['old phrase']);
  expect(next.open(sealed, 'a')).toBe('hunter2 ✓');
  expect(() => box.open(next.seal('x', 'a'), 'a')).toThrow(
    /neither that of secret_key .* secret_key_previous/,
  );
});

it('rejects a wrong key, a wrong owner and a modified text', () => {
  expect(() => secretBox('other').open(sealed, 'a')).toThrow(AppError);
  expect(() => box.open(sealed, 'b')).toThrow('modified in the store');
  const other = box.seal('hunter3 ✓', 'a').split('.').at(-1) ?? '';
  expect(() => box.open([...sealed.split('.').slice(0, 3), other].join('.'), 'a')).toThrow(
    'modified in the store',
  );
  expect(() => box.open('', 'a')).toThrow(AppError);
});
