/** Answers of chat services. Even with a status of 200, they may report that nothing was posted. */
import { fieldsIn, masked, textOf, type HttpAnswer } from '@tocsin/http-client';
import { goQuote } from '@tocsin/model';
import { decodeUtf8 } from '@tocsin/wire';
import type { Delivery, Failure } from '../integration.ts';

/** Chat services may repeat the whole message in their answer. */
export const CHAT_ANSWER_BYTES_MAX: number = 1024 * 1024;

export type AnswerFields = Readonly<Record<string, unknown>>;

/** Undefined unless the body is a JSON object. */
export const answerFields = ({ body }: HttpAnswer): AnswerFields | undefined => fieldsIn(decodeUtf8(body));

const failure = (status: 'retry' | 'failed', { status: statusCode }: HttpAnswer, error: string): Failure => ({
  status,
  reason: 'clientError',
  error,
  statusCode,
  retryAfterMs: 0,
});

/**
 * Returns the failure if the answer says that nothing was posted, although its status is 2xx. Compatible servers leave
 * out signs of success such as `"ok": true`, so their absence means nothing. A page in HTML and damaged JSON come from
 * something between us and the service, such as a proxy.
 */
export function refusalIn(answer: HttpAnswer, service: string): Failure | undefined {
  const text = textOf(answer).trim();
  const fields = answerFields(answer);
  if (fields === undefined) return /^[<{]/.test(text) ? unreadable(answer) : undefined;
  const { ok, success, error } = fields;
  const isRefused =
    ok === false || success === false || (ok === undefined && success === undefined && !!error);
  return isRefused ? refused(answer, `error response from ${service}: ${String(error)}`) : undefined;
}

/** Retried, because the answer probably comes from a proxy and not from the service. */
export const unreadable = (answer: HttpAnswer): Failure =>
  failure('retry', answer, `could not unmarshal JSON response ${goQuote(textOf(answer))}`);

export const refused = (answer: HttpAnswer, error: string): Failure =>
  failure('failed', answer, masked(error, answer.secrets()));

/** Prepends the channel to the error, because a wrong channel is the most common mistake. */
export const inChannel = (channel: string, delivery: Delivery): Delivery =>
  delivery.status === 'delivered'
    ? delivery
    : { ...delivery, error: `channel ${goQuote(channel)}: ${delivery.error}` };
