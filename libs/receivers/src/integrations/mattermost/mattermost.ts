/**
 * @module receivers/integrations/mattermost
 *
 * Posts a message through an incoming webhook of Mattermost.
 */
import { mattermost as schema } from '../settings.gen.ts';
import { inChannel } from '../../http/chat-answer.ts';
import { defineIntegration, type IntegrationDefinition, type SendJobFor } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { omitEmpty, omitEmptyList, type GoJson } from '../../go-json.ts';
import { postJson } from '../../http/post-json.ts';
import { bytes, codePoints, jsonWithin, textWithin } from '../../message-size.ts';

const TEXT_CODE_POINTS_MAX = 16_383;
/** By default, Mattermost refuses a request above 300,000 bytes (`MaximumPayloadSizeBytes`). Other fields need some. */
const ATTACHMENT_BYTES_MAX = 290_000;

type Settings = SendJobFor<typeof schema>['settings'];

export const mattermost: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, context } = job;
  const hasAttachments = settings.attachments.length > 0;
  const answer = await postJson(job, settings.webhook_url, {
    text: hasAttachments
      ? omitEmpty(textWithin(job, codePoints(TEXT_CODE_POINTS_MAX), settings.text))
      : undefined,
    channel: omitEmpty(settings.channel),
    username: omitEmpty(settings.username),
    icon_url: omitEmpty(settings.icon_url),
    icon_emoji: omitEmpty(settings.icon_emoji),
    attachments: hasAttachments
      ? settings.attachments.map(attachmentOf)
      : [
          jsonWithin(job, bytes(ATTACHMENT_BYTES_MAX), settings.text, (text) =>
            attachmentOf({ ...settings, text }),
          ),
        ],
    type: omitEmpty(settings.type),
    props: settings.props && { card: omitEmpty(settings.props.card) },
    priority: settings.priority && priorityOf(settings.priority),
  });
  return inChannel(settings.channel, deliveryOf(answer, context.clock.wall()));
});

const attachmentOf = (part: Settings['attachments'][number]): GoJson => ({
  fallback: omitEmpty(part.fallback),
  color: omitEmpty(part.color),
  pretext: omitEmpty(part.pretext),
  text: omitEmpty(part.text),
  author_name: omitEmpty(part.author_name),
  author_link: omitEmpty(part.author_link),
  author_icon: omitEmpty(part.author_icon),
  title: omitEmpty(part.title),
  title_link: omitEmpty(part.title_link),
  fields: omitEmptyList(part.fields.map(({ title, value, short }) => ({ title, value, short }))),
  thumb_url: omitEmpty(part.thumb_url),
  footer: omitEmpty(part.footer),
  footer_icon: omitEmpty(part.footer_icon),
  image_url: omitEmpty(part.image_url),
});

function priorityOf(given: NonNullable<Settings['priority']>): GoJson {
  const priority = given.priority || 'standard';
  return {
    priority,
    requested_ack: (priority !== 'standard' && given.requested_ack) || undefined,
    persistent_notifications: (priority === 'urgent' && given.persistent_notifications) || undefined,
  };
}
