/**
 * @module receivers/integrations/wechat
 *
 * Sends a message as an app of WeCom, formerly WeChat Work.
 */
import { withSlash } from '@tocsin/http-client';
import { wechat as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { omitEmpty } from '../../go-json.ts';
import { APP_TEXT_BYTES_MAX, sendAsApp } from './app-message.ts';
import { bytes, textWithin } from '../../message-size.ts';

export const wechat: IntegrationDefinition = defineIntegration(schema, (job) => {
  const { settings } = job;
  const { message_type: type } = settings;
  const message = textWithin(job, bytes(APP_TEXT_BYTES_MAX), settings.message);
  const app = {
    apiUrl: withSlash(settings.api_url),
    corpId: settings.corp_id,
    secret: settings.api_secret,
  };
  return sendAsApp(job, app, {
    text: { content: type === 'text' ? message : '' },
    touser: omitEmpty(settings.to_user),
    toparty: omitEmpty(settings.to_party),
    totag: omitEmpty(settings.to_tag),
    agentid: omitEmpty(settings.agent_id),
    safe: '0',
    msgtype: type,
    markdown: { content: type === 'markdown' ? message : '' },
  });
});
