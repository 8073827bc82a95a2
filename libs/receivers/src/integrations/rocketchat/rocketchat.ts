/**
 * @module receivers/integrations/rocketchat
 *
 * Posts a message through the REST API of Rocket.Chat.
 */
import { rocketchat as schema } from '../settings.gen.ts';
import { CHAT_ANSWER_BYTES_MAX, inChannel, refusalIn } from '../../http/chat-answer.ts';
import { defineIntegration, type IntegrationDefinition, type SendJobFor } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { omitEmpty, omitEmptyList, type GoJson } from '../../go-json.ts';
import { postJson } from '../../http/post-json.ts';
import { truncateCodePoints } from '../../truncate.ts';

const TITLE_CODE_POINTS_MAX = 1024;

type Settings = SendJobFor<typeof schema>['settings'];

export const rocketchat: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, context } = job;
  const url = `${settings.api_url.replace(/\/+$/, '')}/api/v1/chat.postMessage`;
  const answer = await postJson(job, url, messageOf(settings), {
    secretHeaders: { 'X-Auth-Token': settings.token, 'X-User-Id': settings.token_id },
    answerBytesMax: CHAT_ANSWER_BYTES_MAX,
  });
  const delivery = deliveryOf(answer, context.clock.wall());
  return inChannel(
    settings.channel,
    delivery.status === 'delivered' ? (refusalIn(answer, 'Rocket.Chat') ?? delivery) : delivery,
  );
});

const messageOf = (settings: Settings): GoJson => ({
  channel: omitEmpty(settings.channel),
  emoji: omitEmpty(settings.emoji),
  avatar: omitEmpty(settings.icon_url),
  attachments: [
    {
      title: omitEmpty(truncateCodePoints(settings.title, TITLE_CODE_POINTS_MAX)),
      title_link: omitEmpty(settings.title_link),
      text: omitEmpty(settings.text),
      image_url: omitEmpty(settings.image_url),
      thumb_url: omitEmpty(settings.thumb_url),
      color: omitEmpty(settings.color),
      fields: omitEmptyList(
        settings.fields.map(({ short, title, value }) => ({
          short: short ?? settings.short_fields,
          title,
          value,
        })),
      ),
      actions: omitEmptyList(
        settings.actions.map((action) => ({
          type: 'button',
          text: omitEmpty(action.text),
          url: omitEmpty(action.url),
          image_url: omitEmpty(action.imageurl),
          is_webview: action.iswebview,
          webview_height_ratio: omitEmpty(action.webviewheightratio),
          msg: omitEmpty(action.msg),
          msg_in_chat_window: action.msginchatwindow,
          msg_processing_type: omitEmpty(action.msgprocessingtype),
        })),
      ),
    },
  ],
});
