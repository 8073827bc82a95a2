import { ANSWER_CHARS_MAX } from '@tocsin/alertmanager-core';
import type { NotificationPage } from '@tocsin/api';
import type { HttpHandler } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { peerAnswers } from './peer-answers.ts';

describe('the answer to another replica', () => {
  /** Has 100 notifications of 10,000 characters. */
  const http: HttpHandler = ({ query }) => {
    const limit = Number(query.findLast(([name]) => name === 'limit')?.[1] ?? 100);
    const notifications = Array.from({ length: limit }, () => 'x'.repeat(10_000));
    const body = JSON.stringify({ notifications, next: limit < 100 ? 'earlier' : null });
    return Promise.resolve({ status: 200, headers: {}, body });
  };

  it('is a shorter page if the notifications are too large for a message', async () => {
    const text = await peerAnswers(http)('', JSON.stringify({ path: 'notifications', query: [] }));
    expect(text.length).toBeLessThan(ANSWER_CHARS_MAX);
    const { next, notifications } = JSON.parse(text) as NotificationPage;
    expect(notifications).toHaveLength(12);
    expect(next).toBe('earlier');
  });
});
