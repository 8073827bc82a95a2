/**
 * A redirect with 301, 302 or 303 turns a POST into a GET without the message. The server may have taken the message
 * before it answered so, or never have read it. A retry would be dropped again or be a duplicate, so the message
 * counts as delivered, and is marked as unconfirmed.
 */
import { answerFields } from './http/chat-answer.ts';
import type { HttpAnswer } from '@tocsin/http-client';
import type { Delivery } from './integration.ts';

/** Corrects what an integration has concluded from `answer`, which is the answer to such a GET. */
export function afterLostBody(delivery: Delivery, answer: HttpAnswer): Delivery {
  const { lostBody = '', status } = answer;
  // Chat integrations retry after an answer that they cannot read, but here any page is to be expected.
  // The body is only read if the integration has read it, because an incomplete one throws.
  const isRetried = delivery.status === 'retry' && delivery.statusCode === status;
  if (isRetried && status >= 200 && status < 300 && answerFields(answer) === undefined)
    return { status: 'delivered', statusCode: status, reason: 'unconfirmed', error: lostBody };
  if (delivery.status !== 'delivered') return { ...delivery, error: `${delivery.error}; ${lostBody}` };
  const error = delivery.error === undefined ? lostBody : `${lostBody}; ${delivery.error}`;
  return { ...delivery, reason: 'unconfirmed', error };
}
