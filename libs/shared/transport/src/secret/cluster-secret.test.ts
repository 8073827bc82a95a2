import { describe, expect, it } from 'vitest';
import { deriveKey, newSecret, readSecrets } from './cluster-secret.ts';

const refusal = (text: string): string => {
  try {
    readSecrets(text);
    return '';
  } catch (error) {
    return (error as Error).message;
  }
};

describe('the file of the cluster secret', () => {
  it('can be read after it was created', () => {
    expect(readSecrets(newSecret()).map(({ length }) => length)).toEqual([32]);
  });

  it('may contain the old and the new secret, comments and empty lines', () => {
    const [old, fresh] = [newSecret(), newSecret()];
    expect(readSecrets(`# since May\n${fresh}\r\n${old}`)).toEqual([
      ...readSecrets(fresh),
      ...readSecrets(old),
    ]);
  });

  it.each([
    ['empty', '\n# nothing\n', 'contains no secret'],
    ['a password', 'my password', 'found other text'],
    ['too short', Buffer.alloc(31).toString('base64'), 'found 31 bytes'],
    ['too long', newSecret().repeat(5), 'contains 5 secrets'],
  ])('is rejected when it is %s, with an error that does not contain the secret', (_, text, why) => {
    expect(refusal(text)).toContain(why);
    expect(refusal(text)).not.toContain(text.trim());
  });
});

it('derives the same key for the same purpose on every replica', () => {
  const secret = new Uint8Array(32).fill(7);
  // Replicas of different releases must agree, so this value must never change.
  expect(deriveKey(secret, 'gossip encryption key', 32).toString('hex')).toBe(
    '37f70586e4ae876546c814a12b420c6ea1f1a9476219f8a8875911bb1fdefc16',
  );
  expect(deriveKey(secret, 'other', 32)).not.toEqual(deriveKey(secret, 'gossip encryption key', 32));
});
