/** Answers of DingTalk and WeCom. Their status is always 200, and `errcode` contains the result. */
import type { HttpAnswer } from '@tocsin/http-client';
import type { WallMs } from '@tocsin/kernel';
import { answerFields, refusalIn, refused } from './chat-answer.ts';
import { deliveryOf } from '../delivery.ts';
import type { Delivery } from '../integration.ts';

/** Too many messages per minute: the codes of DingTalk and WeCom. */
const RATE_LIMITED: ReadonlySet<unknown> = new Set([130_101, 45_009]);
const BUSY = -1;

export function errcodeDelivery(answer: HttpAnswer, now: WallMs): Delivery {
  const delivery = deliveryOf(answer, now);
  if (delivery.status !== 'delivered') return delivery;
  const { errcode = 0, errmsg = '' } = answerFields(answer) ?? {};
  if (errcode === 0) return refusalIn(answer, 'the chat service') ?? delivery;
  const failure = refused(answer, `error ${String(errcode)}: ${String(errmsg)}`);
  if (RATE_LIMITED.has(errcode)) return { ...failure, status: 'retry', reason: 'rateLimited' };
  return errcode === BUSY ? { ...failure, status: 'retry', reason: 'serverError' } : failure;
}
