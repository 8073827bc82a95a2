/** Grafana's mails were not recorded; the expected ones follow its specification. */
import type { NotifiedAlert } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import type { SendContext } from '../../../integration.ts';
import type { MailServer } from '../../../mail/mail-server.ts';
import { FakeMail, notifyBy, requestWith, type Mail } from '../../../testing/fixtures.ts';
import { email } from './email.ts';

const own: MailServer = {
  host: 'mail.test',
  port: 25,
  hello: 'me',
  encryption: 'if-offered',
  tls: undefined,
  from: '"Grafana" <grafana@x.test>',
};

async function mailsOf(
  settings: object,
  options: Partial<SendContext> & { readonly request?: ReturnType<typeof requestWith> } = {},
): Promise<readonly Mail[]> {
  const mail = new FakeMail();
  await notifyBy(email, settings, { mail, mailServer: own, ...options }).outcome;
  return mail.sent;
}

const pageOf = (mail: Mail | undefined): string =>
  Buffer.from(
    (mail?.message ?? '')
      .replace(/=\r\n/g, '')
      .replace(/=([0-9A-F]{2})/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16))),
    'latin1',
  )
    .toString()
    .replaceAll('\r\n', '\n');

describe('Grafana mails', () => {
  it('are sent to each address separately, or to all at once', async () => {
    const addresses = 'a@x.test; b@x.test\nc@x.test,';
    const each = await mailsOf({ addresses });
    expect(each.map(({ to }) => to)).toEqual([['a@x.test'], ['b@x.test'], ['c@x.test']]);
    const [all, ...more] = await mailsOf({ addresses, singleEmail: true });
    expect([all?.to, more]).toEqual([['a@x.test', 'b@x.test', 'c@x.test'], []]);
  });

  it('are retried only for the address at which the connection broke', async () => {
    const settings = { addresses: 'a@x.test; b@x.test; c@x.test' };
    const mail = new FakeMail();
    mail.answer = ({ to }) => {
      if (to.includes('b@x.test')) throw new AppError('unavailable', 'connection reset');
      return { code: 250, text: 'ok', refused: [] };
    };
    const delivery = await notifyBy(email, settings, { mail, mailServer: own }).outcome;
    expect(delivery.status).toBe('retry');
    const request = requestWith({ reached: 'reached' in delivery ? delivery.reached : [] });
    expect((await mailsOf(settings, { request })).map(({ to }) => to)).toEqual([['b@x.test']]);
  });

  it('show each alert with its values and links', async () => {
    const [plain] = requestWith().alerts;
    const annotations = Object.entries({
      summary: '<b>down</b>',
      runbook_url: 'javascript:alert(1)',
      team: 'web',
      __values__: '{"A":1.5}',
      __dashboardUid__: 'dash',
      __grafanaUrl__: 'http://grafana',
      __alert_image_url__: 'https://image',
    }).map(([name, value]) => ({ name, value }));
    const request = requestWith({ alerts: [{ ...plain, annotations } as NotifiedAlert] });
    const [mail] = await mailsOf({ addresses: 'a@x.test' }, { request });
    expect(mail?.message).toMatch(/^Subject: \[FIRING:1\]/);
    const page = pageOf(mail);
    for (const shown of [
      '1 firing alert instance<',
      '&lt;b&gt;down&lt;/b&gt;',
      'A=1.5',
      'alertname=Down instance=a',
      'team=web',
      '<img src="https://image"',
      '>Silence</a>',
      '>View dashboard</a>',
      'Observed 7m10s before',
    ])
      expect(page).toContain(shown);
    expect(page).not.toContain('javascript:');
    expect(page).not.toContain('__');
  });

  it('show a configured message instead of the alerts', async () => {
    const page = pageOf(
      (await mailsOf({ addresses: 'a@x.test', message: 'It is {{ .Status }}\n& more' }))[0],
    );
    expect(page).toContain('It is firing<br>\n&amp; more');
    expect(page).not.toContain('View alert');
  });

  it('use the mail server of the global section or of the program, and fail if there is none', async () => {
    const [byOwn] = await mailsOf({ addresses: 'a@x.test' });
    expect(byOwn).toMatchObject({
      from: 'grafana@x.test',
      server: { host: 'mail.test', encryption: 'if-offered' },
    });
    const global = { smarthost: 'other.test:25', from: 'am@x.test' };
    const [byGlobal] = await mailsOf({ addresses: 'a@x.test', ...global });
    expect(byGlobal).toMatchObject({
      from: 'am@x.test',
      server: { host: 'other.test', encryption: 'required' },
    });
    await expect(mailsOf({ addresses: 'a@x.test' }, { mailServer: undefined })).rejects.toThrow(
      'no mail server is configured: set smtp_smarthost',
    );
  });
});
