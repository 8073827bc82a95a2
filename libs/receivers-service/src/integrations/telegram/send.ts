/** Calls Telegram's `sendMessage`, and handles its errors (docs/spec/integrations.md 5.9). */
import type { SendJob } from '../../define-integration.ts';
import { answerFields, fieldsIn, refusalIn, type AnswerFields } from '../../http/chat-answer.ts';
import { deliveryOf, masked, type HttpAnswer } from '../../delivery.ts';
import type { Delivery } from '../../integration.ts';
import { postJson, type Sender } from '../../http/post-json.ts';
import { truncateHtml } from './truncate-html.ts';
import { codePoints, textWithin } from '../../message-size.ts';

const TEXT_CODE_POINTS_MAX = 4096;

interface TelegramMessage {
  /** Contains the token. */
  readonly url: string;
  readonly text: string;
  /** '' for plain text. */
  readonly parseMode: string;
  /** All other fields of the request. */
  readonly fields: TelegramFields;
  /** Sends the fields. By default, they are sent as JSON. */
  readonly post?: (sender: Sender, url: string, fields: TelegramFields) => Promise<HttpAnswer>;
}
export type TelegramFields = Readonly<Record<string, string | undefined>>;

/**
 * If Telegram cannot parse the formatting, the text is sent again without it. A badly formatted message is
 * better than none.
 */
export async function sendToTelegram(job: SendJob, message: TelegramMessage): Promise<Delivery> {
  const answer = await post(job, message);
  const isUnparsable = /can't parse entities/i.test(descriptionOf(answerFields(answer)));
  if (!isUnparsable || message.parseMode === '') return deliveryIn(answer, job.context.clock.wall());
  const why = masked(descriptionOf(answerFields(answer)), answer.secrets());
  job.rendering.correct(`the text was sent without its formatting: ${why}`);
  return deliveryIn(await post(job, { ...message, parseMode: '' }), job.context.clock.wall());
}

const postMap = (sender: Sender, url: string, fields: TelegramFields): Promise<HttpAnswer> =>
  postJson(sender, url, new Map(Object.entries(fields)));

function post(job: SendJob, message: TelegramMessage): Promise<HttpAnswer> {
  const { url, text, parseMode, fields, post: send = postMap } = message;
  const members = {
    ...fields,
    parse_mode: parseMode === '' ? undefined : parseMode,
    text: textWithin(
      job,
      codePoints(TEXT_CODE_POINTS_MAX),
      text,
      parseMode === 'HTML' ? { cut: truncateHtml } : {},
    ),
  };
  return send(job, url, members);
}

function deliveryIn(answer: HttpAnswer, now: number): Delivery {
  const fields = answerFields(answer);
  const delivery = deliveryOf(answer, now, (body) => descriptionOf(fieldsIn(body)) || body);
  if (delivery.status !== 'delivered') {
    const seconds = Number((fields?.['parameters'] as AnswerFields | undefined)?.['retry_after'] ?? 0);
    return { ...delivery, retryAfterMs: Math.max(delivery.retryAfterMs, seconds * 1000 || 0) };
  }
  return refusalIn(answer, 'Telegram') ?? delivery;
}

const descriptionOf = (fields: AnswerFields | undefined): string => {
  const description = fields?.['description'];
  return typeof description === 'string' ? description : '';
};
