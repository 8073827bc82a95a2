import { asMap, type SettingMap } from '@tocsin/config-files';
import { goQuote } from '@tocsin/model';
import type { Field } from '@tocsin/settings';
import type { IntegrationSchema } from '../../settings/setting-rows.ts';

/** Settings of the mail server and of the login. */
export const mailServerSettings = {
  from: {
    type: 'mailboxes',
    template: 'text',
    global: 'smtp_from',
    doc: 'The address of the sender.',
  },
  hello: { type: 'text', global: 'smtp_hello', doc: 'Host name that is sent to the server.' },
  smarthost: {
    type: 'host-port',
    global: 'smtp_smarthost',
    doc: 'Mail server, host:port. Port 465 uses TLS from the start.',
  },
  auth_username: {
    type: 'text',
    global: 'smtp_auth_username',
    doc: 'User for the login. The first method is used that the server supports and the settings below allow. Empty: no login.',
  },
  auth_password: {
    type: 'text',
    isSecret: true,
    file: 'auth_password_file',
    global: 'smtp_auth_password',
    doc: 'Password for PLAIN and LOGIN. PLAIN is never used over unencrypted connections to other machines.',
  },
  auth_secret: {
    type: 'text',
    isSecret: true,
    file: 'auth_secret_file',
    global: 'smtp_auth_secret',
    doc: 'Secret for CRAM-MD5.',
  },
  auth_identity: {
    type: 'text',
    global: 'smtp_auth_identity',
    doc: 'Identity for PLAIN, if it is not the user itself.',
  },
  require_tls: {
    type: 'bool',
    global: 'smtp_require_tls',
    doc: 'Require STARTTLS. If false, STARTTLS is never used.',
  },
  tls_config: { type: 'tls', global: 'smtp_tls_config', doc: 'How to verify the certificate of the server.' },
  force_implicit_tls: {
    type: 'bool',
    global: 'smtp_force_implicit_tls',
    isNew: true,
    doc: 'Whether to use TLS from the start, on any port.',
  },
} as const;

const own = {
  to: {
    type: 'mailboxes',
    isRequired: true,
    missing: 'missing to address in email config',
    template: 'text',
    doc: 'Recipients: addresses separated by commas, with or without names, comments and groups.',
  },
  headers: {
    type: 'map',
    template: 'values',
    defaults: { Subject: '{{ template "email.default.subject" . }}' },
    doc: 'Additional headers. They can also replace `Subject`, `To` and `From`.',
  },
  html: {
    type: 'text',
    default: '{{ template "email.default.html" . }}',
    template: 'html',
    isBody: true,
    doc: 'The message as HTML. Empty: no HTML version.',
  },
  text: {
    type: 'text',
    default: '',
    template: 'text',
    isBody: true,
    doc: 'The message as plain text. Empty: no text version.',
  },
  threading: {
    type: 'object',
    isNew: true,
    fields: {
      enabled: { type: 'bool', default: false, doc: 'Mails of one alert group form one thread.' },
      thread_by_date: {
        type: 'word',
        words: ['none', 'daily'],
        doc: '`daily`: a new thread each day, in the time zone of `TZ`.',
      },
    },
    doc: 'Lets mail programs show the mails of one alert group together.',
  },
} as const;
const emailSettings: typeof mailServerSettings & typeof own = { ...mailServerSettings, ...own };

export const email: IntegrationSchema<typeof emailSettings> = {
  name: 'email',
  title: 'E-mail',
  doc: 'Sends an e-mail over SMTP. If it has to be sent again, it has the same `Message-Id`, so that mail programs show it once.',
  example: { to: 'ops@example.com', from: 'alerts@example.com', smarthost: 'mail.example.com:587' },
  destination: { endpoint: ['smarthost'], recipients: ['to', 'headers.To', 'headers.Cc', 'headers.Bcc'] },
  sendResolved: false,
  takesDigests: true,
  isWithoutHttp: true,
  settings: emailSettings,
  check: (settings, owner) => {
    if (!settings.has('smarthost')) owner.fail('no global SMTP smarthost set');
    if (!settings.has('from')) owner.fail('no global SMTP from set');
    const names = [...asMap(settings.get('headers')).keys()].map((name) => name.toLowerCase());
    const twice = names.find((name, index) => names.indexOf(name) !== index);
    if (twice !== undefined) owner.fail(`duplicate header ${goQuote(twice)} in email config`);
    checkThreading(asMap(settings.get('threading')), names, owner);
  },
};

function checkThreading(threading: SettingMap, headers: readonly string[], owner: Field): void {
  if (threading.get('enabled') !== true) return;
  if (threading.get('thread_by_date') === undefined)
    owner.fail('threading.thread_by_date is missing: expected none or daily');
  const clash = headers.find((name) => name === 'references' || name === 'in-reply-to');
  if (clash !== undefined) owner.fail(`the header ${clash} is set by both threading and headers`);
}
