import { withSlash } from '@tocsin/http-client';
import { wecom as schema } from './settings.ts';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { errcodeDelivery } from '../../../http/errcode-answer.ts';
import { postJson } from '../../../http/post-json.ts';
import { APP_TEXT_BYTES_MAX, sendAsApp } from '../../wechat/app-message.ts';
import { bytes, textWithin } from '../../../message-size.ts';

const ROBOT_MARKDOWN_BYTES_MAX = 4096;

export const wecom: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, context } = job;
  const { title, message, msgtype } = settings;
  const whole = msgtype === 'markdown' ? `# ${title}\n${message}\n` : `${title}\n${message}`;
  const isLong = settings.url !== '' && msgtype === 'markdown';
  const content = textWithin(job, bytes(isLong ? ROBOT_MARKDOWN_BYTES_MAX : APP_TEXT_BYTES_MAX), whole);
  const body = { msgtype, [msgtype]: { content } };
  if (settings.url !== '')
    return errcodeDelivery(await postJson(job, settings.url, body), context.clock.wall());
  const app = {
    apiUrl: `${withSlash(settings.endpointUrl)}cgi-bin/`,
    corpId: settings.corp_id,
    secret: settings.secret,
  };
  return sendAsApp(job, app, { ...body, agentid: settings.agent_id, touser: settings.touser });
});
