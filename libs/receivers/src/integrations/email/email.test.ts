/** Covers cases that are missing from the recorded mails in the conformance data. */
import { AppError, type SmtpAnswer } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import type { Delivery } from '../../integration.ts';
import { FakeMail, notifyBy, requestWith, type Mail } from '../../testing/fixtures.ts';
import { email } from './email.ts';

const TAKEN: SmtpAnswer = { code: 250, text: 'ok', refused: [] };
const settings = {
  to: 'ops@x.test, "Smith, \\"J\\"" <js@x.test>',
  from: 'Tocsin <am@x.test>',
  smarthost: 'mail.test:587',
  html: '',
  text: 'body',
};

async function notify(
  more: object,
  answer: SmtpAnswer = TAKEN,
  request = requestWith(),
): Promise<{ readonly mail: Mail; readonly delivery: Delivery }> {
  const out = new FakeMail();
  out.answer = () => answer;
  const options = { request, mail: out };
  const delivery = await notifyBy(email, { ...settings, ...more }, options).outcome;
  const [mail] = out.sent;
  if (mail === undefined) throw new Error('no mail was sent');
  return { mail, delivery };
}

const headerOf = ({ message }: Mail, name: string): string | undefined =>
  new RegExp(`^${name}: (.*(?:\\r\\n .*)*)`, 'im').exec(message.split('\r\n\r\n')[0] ?? '')?.[1];

describe('mails', () => {
  it('contain no headers that were injected through templates', async () => {
    const summary = 'down\r\nBcc: evil@x.test\r\n\r\nfree text';
    const [alert] = requestWith().alerts;
    if (alert === undefined) throw new Error('no alert');
    const request = requestWith({
      alerts: [{ ...alert, annotations: [{ name: 'summary', value: summary }] }],
    });
    const { mail } = await notify(
      { headers: { subject: '{{ .CommonAnnotations.summary }}', ü: 'no name' } },
      TAKEN,
      request,
    );
    expect(headerOf(mail, 'Subject')).toBe('down Bcc: evil@x.test free text');
    expect(headerOf(mail, 'Bcc')).toBeUndefined();
    expect(mail.message).not.toMatch(/^: /m);
  });

  it('contain an empty part if all texts are empty', async () => {
    const { mail } = await notify({ text: '{{ .CommonLabels.missing }}' });
    expect(mail.message).toMatch(/\r\n--\w+\r\nContent-Transfer-Encoding: [^]*\r\n--\w+--\r\n$/);
  });

  it('escape a < in HTML that does not begin a tag', async () => {
    const { mail } = await notify({ text: '', html: '<b>disk</b> < 5 %' });
    expect(mail.message).toContain('\r\n\r\n<b>disk</b> &lt; 5 %\r\n');
  });

  it('encode names, but keep addresses readable for servers', async () => {
    const { mail } = await notify({ from: 'Jörg Ö. <am@x.test>' });
    expect(headerOf(mail, 'From')).toBe('=?utf-8?q?J=C3=B6rg_=C3=96.?= <am@x.test>');
    expect([mail.from, ...mail.to]).toEqual(['am@x.test', 'ops@x.test', 'js@x.test']);
    const shown = await notify({ headers: { to: 'Alle für Web' } });
    expect(headerOf(shown.mail, 'To')).toBe('=?utf-8?q?Alle_f=C3=BCr_Web?=');
  });

  it.each([
    ['ops@x.test (Nächte)', '=?utf-8?q?N=C3=A4chte?= <ops@x.test>'],
    ['"Öl, Jo" <ops@x.test>', '=?utf-8?q?=C3=96l=2C_Jo?= <ops@x.test>'],
    ['Nächte: =?utf-8?q?J=C3=B6rg?= <ops@x.test>;', '=?utf-8?q?J=C3=B6rg?= <ops@x.test>'],
  ])('have a valid header for the recipient %s', async (to, header) => {
    expect(headerOf((await notify({ to })).mail, 'To')).toBe(header);
  });

  // Either Alertmanager 0.25 or 0.33 accepts these, or it sends them in a form that servers refuse.
  it.each([
    ['Alerts [prod] (eu <ops@x.test>', 'ops@x.test'],
    ['Doe, John <ops@x.test>', 'ops@x.test'],
    ['Ops (on: <call@x.test>) <ops@x.test>', 'ops@x.test'],
    ['ops@[::1]', 'ops@[::1]'],
    ['"night@shift, 2"@x.test', '"night@shift, 2"@x.test'],
  ])('are sent from and to %s', async (written, address) => {
    const { mail } = await notify({ from: written, to: written });
    expect([mail.from, ...mail.to]).toEqual([address, address]);
  });

  it('split long lines without losing text', async () => {
    const text = `${'é = "x" '.repeat(40)}\nend \n`;
    const { mail } = await notify({ text, headers: { Subject: 'ä'.repeat(300) } });
    expect(Math.max(...mail.message.split('\r\n').map((line) => line.length))).toBeLessThanOrEqual(78);
    const body = /charset=UTF-8\r\n\r\n([\s\S]*?)\r\n--/.exec(mail.message)?.[1] ?? '';
    const decoded = decodeURIComponent(
      body
        .replace(/=\r\n/g, '')
        .replaceAll('%', '%25')
        .replace(/=([0-9A-F]{2})/g, '%$1'),
    );
    expect(decoded).toBe(text.replaceAll('\n', '\r\n'));
  });

  it('keep their message ID in a retry, and get a new one for the next notification', async () => {
    const [first, again, next] = await Promise.all(
      ['n-1', 'n-1', 'n-2'].map((notificationId) => notify({}, TAKEN, requestWith({ notificationId }))),
    );
    const ids = [first, again, next].map((sent) => sent && headerOf(sent.mail, 'Message-Id'));
    expect(ids[0]).toMatch(/^<[0-9a-f]{32}@x\.test>$/);
    expect(ids[1]).toBe(ids[0]);
    expect(ids[2]).not.toBe(ids[0]);
  });

  it('use a default text if a template fails, and explain why', async () => {
    const broken = '{{ .Nope.x }}';
    const { mail, delivery } = await notify({ text: broken, headers: { Subject: broken } });
    expect(headerOf(mail, 'Subject')).toContain('[FIRING:1]');
    expect(mail.message).toContain('This is a default text: ');
    expect(mail.message).not.toContain('text/html');
    expect(delivery.templateFailures).toHaveLength(2);
  });

  it('reach all valid addresses if another one is invalid', async () => {
    const { mail, delivery } = await notify({ to: 'ops@x.test, {{ .Status }}, "B, C" <bc@x.test>' });
    expect(mail.to).toEqual(['ops@x.test', 'bc@x.test']);
    expect(headerOf(mail, 'To')).toBe('ops@x.test, bc@x.test');
    expect(delivery).toMatchObject({
      status: 'delivered',
      templateFailures: ['to: "firing" is not a mail address and was left out'],
    });
  });

  it.each([
    [{ to: 'nobody' }, 'to: expected a mail address like ops@example.com, found "nobody"'],
    [{ to: '{{ "" }}' }, 'to is empty after templating'],
    [{ from: 'a@x.test, b@x.test' }, 'from: expected exactly one address, found 2'],
  ])('are not sent with the settings %j', async (more, message) => {
    await expect(notify(more)).rejects.toThrow(AppError.invalid(message));
  });
});

describe('the mail server', () => {
  it.each([
    [{}, 'required'],
    [{ require_tls: false }, 'none'],
    [{ smarthost: 'mail.test:465' }, 'from-the-start'],
    [{ smarthost: 'mail.test:465', force_implicit_tls: false }, 'required'],
    [{ smarthost: '[::1]:25', force_implicit_tls: true }, 'from-the-start'],
  ])('with %j is used with encryption %s', async (more, encryption) => {
    expect((await notify(more)).mail.server.encryption).toBe(encryption);
  });

  it.each([
    ['mail.test:smtp', 25, 'required'],
    ['mail.test:submission', 587, 'required'],
    ['[::1]:smtps', 465, 'from-the-start'],
  ])('can have a named port, as in %s', async (smarthost, port, encryption) => {
    expect((await notify({ smarthost })).mail.server).toMatchObject({ port, encryption });
  });

  it('is not contacted at an unknown port', async () => {
    await expect(notify({ smarthost: 'mail.test:nope' })).rejects.toThrow('unknown port "nope"');
  });

  it('gets user and password', async () => {
    const login = { auth_username: 'bob', auth_password: ' p ', auth_secret: 's', auth_identity: 'al' };
    expect((await notify(login)).mail.server).toMatchObject({
      host: 'mail.test',
      port: 587,
      hello: 'localhost',
      login: { username: 'bob', password: ' p ', secret: 's', identity: 'al' },
    });
  });
});

describe('answers of the mail server', () => {
  it.each([
    [421, 'retry'],
    [451, 'retry'],
    [535, 'failed'],
    [550, 'failed'],
    [551, 'failed'],
    [552, 'retry'],
    [553, 'failed'],
    [554, 'retry'],
  ])('with the code %i count as %s', async (code, status) => {
    const { delivery } = await notify({}, { code, text: `${code} no`, refused: [] });
    expect(delivery).toMatchObject({ status, reason: 'other', error: `${code} no` });
  });

  it.each([
    [550, 'js@x.test', 'failed', ['js@x.test']],
    [451, 'js@x.test', 'retry', ['js@x.test']],
    [451, 'unknown', 'retry', ['ops@x.test', 'js@x.test']],
  ])(
    'with %i for the recipient %s count as %s, and the next mail goes to %j',
    async (code, recipient, status, to) => {
      const { delivery, mail } = await notify({}, { ...TAKEN, refused: [{ code, text: 'no', recipient }] });
      expect(delivery.status).toBe(status);
      const again = await notify(
        {},
        TAKEN,
        requestWith({ reached: 'reached' in delivery ? delivery.reached : [] }),
      );
      expect(again.mail).toEqual({ ...mail, to });
      expect(again.delivery.status).toBe('delivered');
    },
  );

  it('are reported without the password', async () => {
    const login = { auth_username: 'bob', auth_password: 'hunter22' };
    const { delivery } = await notify(login, { code: 535, text: '535 hunter22 is wrong', refused: [] });
    expect(delivery).toMatchObject({ error: '535 <redacted> is wrong' });
  });
});
