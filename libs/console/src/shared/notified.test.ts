import type { ShownProblem } from '@tocsin/api';
import { expect, it } from 'vitest';
import { notifiedSentences } from './notified.ts';

it('says if the notification was about an earlier episode', () => {
  const textOf = (since: string): unknown => {
    const receivers = [{ receiver: 'pager', verdict: 'notified', at: '2026-12-26T18:26:00Z', error: '' }];
    return notifiedSentences({ since, firing: 1, receivers } as unknown as ShownProblem)[0]?.text;
  };
  expect(textOf('2026-12-26T18:25:00Z')).toBe('pager was notified at 2026-12-26T18:26:00Z.');
  expect(textOf('2026-12-26T18:32:00Z')).toContain('of an earlier episode, and not of its end');
});
