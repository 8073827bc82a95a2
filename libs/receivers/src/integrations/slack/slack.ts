/**
 * @module receivers/integrations/slack
 *
 * Posts to a Slack channel. With `update_message`, the group's first message is edited until all alerts are
 * resolved. With `reply_in_thread`, further notifications are replies to it. With both, it is edited after each
 * reply. Like in Alertmanager, the notification log contains the ID of the first message.
 */
import type { ReceiverData } from '@tocsin/contracts';
import type { HttpAnswer } from '@tocsin/http-client';
import { slack as schema } from '../settings.gen.ts';
import { answerFields, CHAT_ANSWER_BYTES_MAX, type AnswerFields } from '../../http/chat-answer.ts';
import { defineIntegration, type IntegrationDefinition, type SendJobFor } from '../../define-integration.ts';
import { errorAfterDelivery } from '../../delivery.ts';
import { omitEmpty, omitEmptyList, type GoJson } from '../../go-json.ts';
import type { Delivery } from '../../integration.ts';
import { postJson } from '../../http/post-json.ts';
import { truncateCodePoints } from '../../truncate.ts';
import { slackDelivery } from './answer.ts';
import { attachmentText } from './attachment-text.ts';

/** The method of the Web API that posts a message, on any host. */
const POST_MESSAGE = /\/chat\.postMessage(?=\/?(?:\?|$))/;
const TITLE_CODE_POINTS_MAX = 1024;
/** Errors of Slack for messages that can no longer be changed or replied to. A new message is posted instead. */
const IS_GONE: readonly unknown[] = [
  'message_not_found',
  'cant_update_message',
  'edit_window_closed',
  'thread_not_found',
];

type SlackJob = SendJobFor<typeof schema>;
type Settings = SlackJob['settings'];
/** Identifies a message. */
interface Posted {
  readonly ts: string;
  readonly channel: string;
}

export const slack: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, request, context, rendering } = job;
  const hasThread = settings.reply_in_thread;
  const url = settings.app_token === '' ? settings.api_url : settings.app_url;
  const updateUrl = url.replace(POST_MESSAGE, '/chat.update');
  // Messages of webhooks cannot be changed.
  const canUpdate = settings.update_message && updateUrl !== url;

  const update = ({ ts, channel }: Posted): Promise<HttpAnswer> => post(job, updateUrl, { channel, ts });
  const send = (first: Posted | undefined): Promise<HttpAnswer> => {
    if (first === undefined) return post(job, url, { channel: omitEmpty(settings.channel) });
    return hasThread ? post(job, url, { channel: first.channel, thread_ts: first.ts }) : update(first);
  };
  const outcomeOf = (answer: HttpAnswer): Delivery =>
    slackDelivery(answer, settings.channel, context.clock.wall());

  const isFollowUp = (hasThread || canUpdate) && request.reason !== 'first notification';
  let first = isFollowUp ? postedOf(request.receiverData) : undefined;
  let answer = await send(first);
  if (first !== undefined && IS_GONE.includes(answerFields(answer)?.['error'])) {
    first = undefined;
    answer = await send(first);
  }
  const delivery = outcomeOf(answer);
  if (delivery.status !== 'delivered' || !(hasThread || canUpdate)) return delivery;
  if (first === undefined || !hasThread)
    return { ...delivery, receiverData: dataOf(answerFields(answer) ?? {}) };
  if (canUpdate) {
    const error = await errorAfterDelivery(update(first).then(outcomeOf));
    if (error !== undefined) rendering.correct(`the first message was not updated: ${error}`);
  }
  // Keeps the ID of the first message, because replies to replies are not possible.
  return { ...delivery, receiverData: request.receiverData };
});

const post = (
  job: SlackJob,
  url: string,
  place: { readonly channel: GoJson; readonly ts?: string; readonly thread_ts?: string },
): Promise<HttpAnswer> => {
  const { app_token: token } = job.settings;
  return postJson(
    job,
    url,
    { ...place, ...messageOf(job.settings, attachmentText(job, job.settings.text)) },
    {
      secretHeaders: token === '' ? {} : { Authorization: `Bearer ${token}` },
      answerBytesMax: CHAT_ANSWER_BYTES_MAX,
    },
  );
};

const messageOf = (settings: Settings, text: string): Readonly<Record<string, GoJson>> => ({
  username: omitEmpty(settings.username),
  icon_emoji: omitEmpty(settings.icon_emoji),
  icon_url: omitEmpty(settings.icon_url),
  link_names: settings.link_names || undefined,
  text: omitEmpty(settings.message_text),
  attachments: [
    {
      title: omitEmpty(truncateCodePoints(settings.title, TITLE_CODE_POINTS_MAX)),
      title_link: omitEmpty(settings.title_link),
      pretext: omitEmpty(settings.pretext),
      text,
      fallback: settings.fallback,
      callback_id: settings.callback_id,
      fields: omitEmptyList(
        settings.fields.map(({ title, value, short }) => ({
          title: omitEmpty(title),
          value: omitEmpty(value),
          short: short ?? settings.short_fields,
        })),
      ),
      actions: omitEmptyList(settings.actions.map(actionOf)),
      image_url: omitEmpty(settings.image_url),
      thumb_url: omitEmpty(settings.thumb_url),
      footer: settings.footer,
      color: omitEmpty(settings.color),
      // Like Alertmanager, this treats an empty list as missing.
      mrkdwn_in: settings.mrkdwn_in.length === 0 ? schema.settings.mrkdwn_in.default : settings.mrkdwn_in,
    },
  ],
});

function actionOf({ type, text, url, style, name, value, confirm }: Settings['actions'][number]): GoJson {
  const common = {
    type: omitEmpty(type),
    text: omitEmpty(text),
    url: omitEmpty(url),
    style: omitEmpty(style),
  };
  if (url !== '') return common;
  return {
    ...common,
    name: omitEmpty(name),
    value: omitEmpty(value),
    confirm: confirm && {
      text: omitEmpty(confirm.text),
      title: omitEmpty(confirm.title),
      ok_text: omitEmpty(confirm.ok_text),
      dismiss_text: omitEmpty(confirm.dismiss_text),
    },
  };
}

const dataOf = ({ ts, channel }: AnswerFields): ReceiverData =>
  typeof ts === 'string' && typeof channel === 'string'
    ? new Map([
        ['threadTs', ts],
        ['channelId', channel],
      ])
    : new Map();

function postedOf(data: ReceiverData): Posted | undefined {
  const [ts, channel] = [data.get('threadTs'), data.get('channelId')];
  return typeof ts === 'string' && typeof channel === 'string' ? { ts, channel } : undefined;
}
