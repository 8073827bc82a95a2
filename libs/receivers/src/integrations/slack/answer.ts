/**
 * Interprets Slack's answers: webhooks answer `ok`, the Web API answers with JSON (tests/conformance/spec/integrations.md
 * 5.3).
 */
import { textOf, type HttpAnswer } from '@tocsin/http-client';
import type { WallMs } from '@tocsin/kernel';
import { answerFields, inChannel, refusalIn, refused } from '../../http/chat-answer.ts';
import { deliveryOf } from '../../delivery.ts';
import type { Delivery } from '../../integration.ts';

/** Webhooks answer with the name of the error, such as `no_text`. */
const ERROR_NAME = /^[a-z]+(?:_[a-z]+)+$/;
/** Temporary errors of Slack. */
const TEMPORARY_ERRORS: readonly unknown[] = ['ratelimited', 'service_unavailable', 'internal_error'];

export function slackDelivery(answer: HttpAnswer, channel: string, now: WallMs): Delivery {
  const delivery = deliveryOf(answer, now);
  return inChannel(channel, delivery.status === 'delivered' ? (slackRefusal(answer) ?? delivery) : delivery);
}

function slackRefusal(answer: HttpAnswer): Delivery | undefined {
  const text = textOf(answer).trim();
  if (ERROR_NAME.test(text)) return refused(answer, `received an error response from Slack: ${text}`);
  const refusal = refusalIn(answer, 'Slack');
  const isTemporary = TEMPORARY_ERRORS.includes(answerFields(answer)?.['error']);
  return refusal !== undefined && isTemporary ? { ...refusal, status: 'retry' } : refusal;
}
