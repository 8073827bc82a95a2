/** Calls Telegram's `sendMessage`, and handles its errors (tests/conformance/spec/integrations.md 5.9). */
import { fieldsIn, masked, type HttpAnswer } from '@tocsin/http-client';
import type { SendJob } from '../../define-integration.ts';
import { answerFields, refusalIn, type AnswerFields } from '../../http/chat-answer.ts';
import { deliveryOf } from '../../delivery.ts';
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
  /** The result of `chatPoster`. By default, the fields are sent as JSON. */
  readonly post?: ChatPoster;
}
type ChatPoster = (url: string, fields: TelegramFields) => Promise<HttpAnswer>;
export type TelegramFields = Readonly<Record<string, string | undefined>>;

/**
 * If Telegram cannot parse the formatting, the text is sent again without it. A badly formatted message is
 * better than none.
 */
export async function sendToTelegram(job: SendJob, given: TelegramMessage): Promise<Delivery> {
  const message = { post: chatPoster(job, postMap), ...given };
  const answer = await post(job, message);
  const isUnparsable = /can't parse entities/i.test(descriptionOf(answerFields(answer)));
  if (!isUnparsable || message.parseMode === '') return deliveryIn(answer, job.context.clock.wall());
  const why = masked(descriptionOf(answerFields(answer)), answer.secrets());
  job.rendering.correct(`the text was sent without its formatting: ${why}`);
  return deliveryIn(await post(job, { ...message, parseMode: '' }), job.context.clock.wall());
}

const postMap = (sender: Sender, url: string, fields: TelegramFields): Promise<HttpAnswer> =>
  postJson(sender, url, new Map(Object.entries(fields)));

/**
 * Returns a function for the requests of one notification. A group gets a new ID when it becomes a supergroup. If
 * Telegram answers with one, this request and the following ones go there.
 */
export function chatPoster(job: SendJob, send: typeof postMap): ChatPoster {
  let newId: string | undefined;
  return async (url, fields) => {
    if (newId === undefined) {
      const answer = await send(job, url, fields);
      const id = parametersOf(answerFields(answer))['migrate_to_chat_id'];
      if (!Number.isSafeInteger(id)) return answer;
      newId = String(id);
      job.rendering.correct(
        `the group has become a supergroup; change the chat ID in the settings to ${newId}`,
      );
    }
    return send(job, url, { ...fields, chat_id: newId });
  };
}

function post(job: SendJob, message: Required<TelegramMessage>): Promise<HttpAnswer> {
  const { url, text, parseMode, fields, post: send } = message;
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
  return send(url, members);
}

function deliveryIn(answer: HttpAnswer, now: number): Delivery {
  const fields = answerFields(answer);
  const delivery = deliveryOf(answer, now, (body) => descriptionOf(fieldsIn(body)) || body);
  if (delivery.status !== 'delivered') {
    const seconds = Number(parametersOf(fields)['retry_after'] ?? 0);
    return { ...delivery, retryAfterMs: Math.max(delivery.retryAfterMs, seconds * 1000 || 0) };
  }
  return refusalIn(answer, 'Telegram') ?? delivery;
}

const parametersOf = (fields: AnswerFields | undefined): AnswerFields =>
  (fields?.['parameters'] ?? {}) as AnswerFields;

const descriptionOf = (fields: AnswerFields | undefined): string => {
  const description = fields?.['description'];
  return typeof description === 'string' ? description : '';
};
