import { mailServerSettings } from '../../email/settings.ts';
import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const own = {
  addresses: {
    type: 'text',
    isRequired: true,
    doc: 'Recipients, separated by commas, semicolons or line breaks.',
  },
  singleEmail: {
    type: 'bool',
    default: false,
    doc: 'Send one e-mail to all recipients. Otherwise each gets a separate one.',
  },
  message: {
    type: 'text',
    template: 'text',
    doc: 'Text that replaces the list of alerts.',
  },
  subject: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'The subject.',
  },
} as const;
const emailSettings: typeof own & typeof mailServerSettings = { ...own, ...mailServerSettings };

export const email: IntegrationSchema<typeof emailSettings> = {
  name: 'email',
  title: 'E-mail',
  dialect: 'grafana',
  doc: 'Sends an e-mail with links to each alert. The mail server is `smtp_smarthost` in the section `global`, or else the one in the section `[smtp]` of the settings file, as in a `grafana.ini`.',
  example: { addresses: 'ops@example.com' },
  destination: { endpoint: ['smarthost'], recipients: ['addresses'] },
  sendResolved: true,
  takesDigests: true,
  settings: emailSettings,
};
