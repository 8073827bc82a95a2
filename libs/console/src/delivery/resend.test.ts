import { expect, it } from 'vitest';
import { resendAll } from './resend.ts';

it('resends past single failures, and stops after three in a row', async () => {
  const tried: string[] = [];
  const send = (id: string): Promise<boolean> => {
    tried.push(id);
    return id === 'x' ? Promise.reject(new Error('404')) : Promise.resolve(true);
  };
  await expect(resendAll([...'xxaxbxxxc'], send)).rejects.toThrow('404. Delivered 2 of 9; the rest is kept.');
  expect(tried.join('')).toBe('xxaxbxxx');
});

it('does not count an obsolete letter as delivered or as failed', async () => {
  expect(await resendAll([...'aooob'], (id) => Promise.resolve(id !== 'o'))).toBe(2);
});
