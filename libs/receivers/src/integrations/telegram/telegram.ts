/**
 * @module receivers/integrations/telegram
 *
 * Sends a message to a Telegram chat as a bot.
 */
import { telegram as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { omitEmpty } from '../../go-json.ts';
import { sendToTelegram } from './send.ts';

export const telegram: IntegrationDefinition = defineIntegration(schema, (job) => {
  const { settings } = job;
  return sendToTelegram(job, {
    url: `${settings.api_url.replace(/\/+$/, '')}/bot${settings.bot_token}/sendMessage`,
    text: settings.message,
    parseMode: settings.parse_mode,
    fields: {
      chat_id: settings.chat_id,
      disable_notification: settings.disable_notifications ? 'true' : undefined,
      disable_web_page_preview: 'true',
      message_thread_id: omitEmpty(String(settings.message_thread_id ?? '')),
    },
  });
});
