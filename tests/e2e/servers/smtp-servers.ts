/** Mail servers with odd habits. */
import { issue } from './certificates.ts';
import type { OddServer, SmtpHabits } from './odd-server.ts';
import { presenting, root } from './tls-servers.ts';

const config = { auth_username: 'me', auth_password: 'secret' };

/** A server that takes mail only after a login. `prompts` are those of the method LOGIN. */
const withLogin = (extensions: readonly string[], prompts = ['Username:', 'Password:']): SmtpHabits => ({
  config,
  extensions,
  replies: {
    AUTH: (line, session) => {
      if (line === 'AUTH LOGIN') return `334 ${btoa(prompts[0] ?? '')}`;
      if (line === btoa('me')) return `334 ${btoa(prompts[1] ?? '')}`;
      session.isLoggedIn = [btoa('secret'), `AUTH PLAIN ${btoa('\0me\0secret')}`].includes(line);
      return session.isLoggedIn ? '235 Welcome' : '535 No';
    },
    MAIL: (_, { isLoggedIn }) => (isLoggedIn ? '250 OK' : '530 Log in first'),
  },
});

const plain: Readonly<Record<string, SmtpHabits>> = {
  'an ordinary server': { extensions: ['PIPELINING', 'SIZE 10000000', '8BITMIME'] },
  'a greeting of several lines': { replies: { hello: '220-mail.test\n220-No spam\n220 Ready' } },
  'a greeting that a firewall has masked': { replies: { hello: '220 ****************' } },
  'a greeting with a line without a code': { replies: { hello: '220-mail.test\nNo spam\n220 Ready' } },
  'a greeting in Latin-1': { replies: { hello: '220 Büro' } },
  'a greeting of 554': { replies: { hello: '554 Go away' } },
  'bare line feeds': { lineEnd: '\n', extensions: ['8BITMIME'] },
  'replies without text': { replies: { MAIL: '250', RCPT: '250', '.': '250' } },
  'knows only HELO': { replies: { EHLO: '502 Unknown command' } },
  'ends its extensions with an empty one': { extensions: ['8BITMIME', ''] },
  'offers PIPELINING, but refuses it': { extensions: ['PIPELINING'], refusesPipelining: true },
  'offers SIZE, but refuses the parameter': {
    extensions: ['SIZE 10000000'],
    replies: { MAIL: (line) => (line.includes('SIZE=') ? '555 Unknown parameter' : '250 OK') },
  },
  'announces a smaller SIZE than it accepts': { extensions: ['SIZE 100'] },
  'has the word PIPELINING in its name': {
    replies: { EHLO: '250 mail.test without PIPELINING' },
    refusesPipelining: true,
  },
  'answers RCPT with 251': { replies: { RCPT: '251 Will forward' } },
  'accepts the message with several lines': { replies: { '.': '250-Queued\n250 Thanks' } },
  'refuses the message with 451': { replies: { '.': '451 Try later' } },
  'closes the connection after accepting the message': { closesAfter: '.' },
  'closes the connection without accepting the message': { replies: { '.': '' }, closesAfter: '.' },
  'answers QUIT with an error': { replies: { QUIT: '500 What' } },
  'takes one message for each connection': {
    replies: { MAIL: (_, { mails }) => (mails === 0 ? '250 OK' : '421 Too many messages') },
  },
  'refuses a second message of a connection with 550': {
    replies: { MAIL: (_, { mails }) => (mails === 0 ? '250 OK' : '550 Too many messages') },
  },
  'offers a STARTTLS that is not needed and does not work': { extensions: ['STARTTLS'] },
  'does not offer the STARTTLS that is required': { config: { require_tls: true } },
  'offers no login, although one is configured': { config },
  'offers NTLM before LOGIN': withLogin(['AUTH GSSAPI NTLM LOGIN']),
  'offers logins in the old and the new form': withLogin(['AUTH=LOGIN', 'AUTH PLAIN LOGIN']),
  'offers logins in two lines': withLogin(['AUTH GSSAPI NTLM', 'AUTH LOGIN']),
  'offers logins only in the old form, refuses ours and needs none': {
    config,
    extensions: ['AUTH=LOGIN'],
    replies: { AUTH: '535 No' },
  },
  'offers AUTH without a method, and needs no login': { config, extensions: ['AUTH'] },
  'offers only NTLM, and needs no login': { config, extensions: ['AUTH NTLM'] },
  'prompts for the login in lower case': withLogin(['AUTH LOGIN'], ['username:', 'password:']),
  'prompts for the login with other words': withLogin(['AUTH LOGIN'], ['User Name', 'Password']),
};

const encrypted: Readonly<Record<string, SmtpHabits>> = {
  'a login after STARTTLS': withLogin(['AUTH PLAIN']),
  'offers STARTTLS again after STARTTLS': { extensions: ['STARTTLS'] },
  'refuses STARTTLS with 454': { replies: { STARTTLS: '454 TLS not available' } },
};

export const smtpServers: readonly OddServer[] = [
  ...Object.entries(plain).map(([name, smtp]) => ({ name: `SMTP: ${name}`, smtp })),
  ...Object.entries(encrypted).map(([name, smtp]) => ({
    name: `SMTP: ${name}`,
    smtp,
    tls: presenting(issue(root)),
    tlsConfig: { ca: root.pem },
  })),
];
