import type { Explanation } from '@tocsin/api';
import { expect, it } from 'vitest';
import { targetOfAlert } from './target.ts';

it('offers to acknowledge an ended alert only while its end is delayed', () => {
  const ended = { alert: { state: 'resolved', fingerprint: '0123', labels: {} } } as Explanation;
  expect(targetOfAlert(ended)).toBeUndefined();
  expect(targetOfAlert({ ...ended, isEndDelayed: true })?.selections).toEqual([{ fingerprints: ['0123'] }]);
});
