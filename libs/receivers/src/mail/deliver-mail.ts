/** Sends mails to the mail server, and decides from its answers whether to retry. */
import { masked } from '@tocsin/http-client';
import { AppError, type SmtpAnswer } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { contentHash } from '../content-hash.ts';
import type { Message } from '../define-integration.ts';
import { failureOf } from '../delivery.ts';
import type { Delivery, SendContext } from '../integration.ts';
import { Targets } from '../targets.ts';
import { mailDate, mailMessage, type MailPart } from './mail-message.ts';
import { smtpServerOf, type MailServer } from './mail-server.ts';
import { usableMailboxes } from './mailboxes.ts';

interface OutgoingMail {
  /** Comma-separated addresses. */
  readonly to: string;
  /** These replace default headers of the same name. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly parts: readonly MailPart[];
}

/**
 * Unknown mailbox, relaying denied, invalid address, wrong password: retrying does not help. Other errors may
 * be temporary.
 */
const FINAL_CODES: ReadonlySet<number> = new Set([550, 551, 553, 535]);

/** Rejects with AppError. */
export async function deliverMails(
  mails: readonly OutgoingMail[],
  server: MailServer,
  { request, rendering, context }: Pick<Message, 'request' | 'rendering'> & { readonly context: SendContext },
): Promise<Delivery> {
  const { mail: out, clock } = context;
  if (out === undefined) throw AppError.invalid('this receivers service cannot send mail');
  const read = (text: string, setting: string): { addresses: readonly string[]; header: string } => {
    const { mailboxes, invalid } = usableMailboxes(text, setting);
    const addresses = mailboxes.map(({ address }) => address);
    for (const item of invalid)
      rendering.correct(`${setting}: ${goQuote(item)} is not a mail address and was left out`);
    return { addresses, header: invalid.length === 0 ? text : addresses.join(', ') };
  };
  const { addresses: senders, header: fromHeader } = read(server.from, 'from');
  const [from] = senders;
  if (from === undefined || senders.length > 1)
    throw AppError.invalid(`from: expected exactly one address, found ${senders.length}`);
  const domain = from.slice(from.lastIndexOf('@') + 1);
  const smtp = await smtpServerOf(server, context);
  const secrets = [smtp.login?.password ?? '', smtp.login?.secret ?? ''];
  const targets = new Targets(request);
  const send = async (mail: OutgoingMail): Promise<void> => {
    const { addresses: all, header: toHeader } = read(mail.to, 'to');
    const to = targets.lacking(all);
    if (to.length === 0) return;
    const usual = [
      ['To', toHeader],
      ['From', fromHeader],
      ['Message-Id', `<${messageId(request, all, clock.wall())}@${domain}>`],
      ['Date', mailDate(clock.wall())],
    ] as const;
    const names = new Set(mail.headers.map(([name]) => name.toLowerCase()));
    const headers = [...mail.headers, ...usual.filter(([name]) => !names.has(name.toLowerCase()))];
    const timeoutMs = Math.ceil(context.deadline - clock.mono());
    if (timeoutMs <= 0) throw new AppError('deadline', 'SMTP: context deadline exceeded');
    const message = mailMessage(headers, mail.parts);
    const { maySend } = context;
    const answer = await out.send({ server: smtp, from, to, message, timeoutMs, maySend });
    for (const { code, text } of answer.code === 250 ? answer.refused : [answer]) {
      const status = FINAL_CODES.has(code) ? 'failed' : 'retry';
      targets.onFailed({
        status,
        reason: 'other',
        error: masked(text, secrets),
        statusCode: 0,
        retryAfterMs: 0,
      });
    }
    for (const address of acceptedOf(to, answer)) targets.onReached(address);
  };
  for (const mail of mails) {
    try {
      await send(mail);
    } catch (error) {
      // The outcome must still say who has got the other mails.
      if (mails.length === 1 || !(error instanceof AppError)) throw error;
      targets.onFailed(failureOf(error));
    }
  }
  return targets.delivery(0);
}

/** If a refusal names none of the addresses, it is unknown who has the mail, so all of them get it again. */
function acceptedOf(to: readonly string[], { code, refused }: SmtpAnswer): readonly string[] {
  const recipients = refused.map(({ recipient }) => recipient);
  if (code !== 250 || !recipients.every((recipient) => to.includes(recipient))) return [];
  return to.filter((address) => !recipients.includes(address));
}

/** Mail programs show mails with the same ID once. So a retry keeps it, but a reminder or a later episode must not. */
function messageId(
  { alerts, groupKey, notificationId, round = 0 }: Message['request'],
  to: readonly string[],
  now: number,
): string {
  const startedAt = alerts.reduce((latest, { startsAt }) => Math.max(latest, startsAt?.seconds ?? 0), 0);
  return contentHash([notificationId || now, round, startedAt, groupKey, ...to].join('\n')).slice(0, 32);
}
