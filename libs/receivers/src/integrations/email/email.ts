/**
 * @module receivers/integrations/email
 *
 * Sends one mail to all recipients (tests/conformance/spec/integrations.md 4).
 */
import { formatMillis, inLocalZone, instantOf } from '@tocsin/model';
import { email as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition, type SendJobFor } from '../../define-integration.ts';
import { deliverMails } from '../../mail/deliver-mail.ts';
import type { MailPart } from '../../mail/mail-message.ts';
import { mailServerOf } from '../../mail/mail-server.ts';

export const email: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { to, headers, text, html } = job.settings;
  const parts: readonly MailPart[] = [
    { contentType: 'text/plain', text },
    { contentType: 'text/html', text: html },
  ];
  const filled = parts.filter((part) => part.text !== '');
  const mail = {
    to,
    headers: [...headers, ...threadOf(job)],
    // A mail needs at least one part, even if it is empty.
    parts: filled.length === 0 ? parts.slice(-1) : filled,
  };
  return deliverMails([mail], mailServerOf(job.settings), job);
});

/** Mail programs group mails that refer to the same message, even if that message does not exist. */
function threadOf({
  settings: { threading },
  dedupKey,
  context,
}: SendJobFor<typeof schema>): readonly (readonly [name: string, value: string])[] {
  if (threading?.enabled !== true) return [];
  const today = formatMillis(inLocalZone(instantOf(context.clock.wall()))).slice(0, 10);
  const day = threading.thread_by_date === 'daily' ? today : '';
  const root = `<alert-${dedupKey().slice(0, 16)}-${day}@alertmanager>`;
  return [
    ['References', root],
    ['In-Reply-To', root],
  ];
}
