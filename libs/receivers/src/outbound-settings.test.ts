import { parseIni, resolveSettings } from '@tocsin/settings';
import { expect, it } from 'vitest';
import type { MailServer } from './mail/mail-server.ts';
import { outboundSettings, ownMailServer } from './outbound-settings.ts';

const serverOf = (text: string): MailServer | undefined => {
  const ini = parseIni(`[smtp]\n${text}`, 'grafana.ini');
  return ownMailServer(resolveSettings(outboundSettings, { args: [], env: {}, ini }).values);
};

it('reads the mail server from a grafana.ini if it is enabled', () => {
  expect(serverOf('host = mail.test:25')).toBeUndefined();
  expect(serverOf('enabled = true')).toMatchObject({
    host: 'localhost',
    port: 25,
    encryption: 'if-offered',
    from: '"Grafana" <admin@grafana.localhost>',
  });
  const full = `enabled = true
host = mail.test:587
user = bob
password = """#pass;word"""
skip_verify = true
from_address = alerts@x.test
ehlo_identity = grafana.test
startTLS_policy = MandatoryStartTLS`;
  expect(serverOf(full)).toMatchObject({
    host: 'mail.test',
    port: 587,
    encryption: 'required',
    hello: 'grafana.test',
    tls: { isUnverified: true },
    login: { username: 'bob', password: '#pass;word' },
  });
  expect(serverOf('enabled = true\nhost = mail.test:465')?.encryption).toBe('from-the-start');
});
