/** Tests against real SMTP servers on loopback. */
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { AppError, type SmtpServer } from '@tocsin/kernel';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';
import { afterEach, describe, expect, it } from 'vitest';
import { makeCertificate } from '../testing/certificate.ts';
import { chooseLogin } from './login.ts';
import { outboundMail, type OutboundMailClient } from './smtp-out.ts';

const open: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of open.splice(0).toReversed()) await close();
});

interface Received {
  readonly session: string;
  readonly secure: boolean;
  readonly user: string;
  readonly to: readonly string[];
  readonly text: string;
}

async function serve(
  options: SMTPServerOptions,
  received: Received[] = [],
  onConnection: (socket: Socket) => void = () => undefined,
): Promise<SmtpServer> {
  const server = new SMTPServer({
    authOptional: true,
    closeTimeout: 100,
    onAuth: ({ username = '', password }, _, done) =>
      password === 'wrong' ? done(new Error('no')) : done(null, { user: username }),
    onData: (stream, session, done) => {
      let text = '';
      stream.on('data', (chunk: Buffer) => (text += chunk.toString()));
      stream.on('end', () => {
        const to = session.envelope.rcptTo.map(({ address }) => address);
        received.push({
          session: session.id,
          secure: session.secure,
          user: String(session.user ?? ''),
          to,
          text,
        });
        done();
      });
    },
    ...options,
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  open.push(() => new Promise<void>((closed) => server.close(closed)));
  server.server.on('connection', onConnection);
  return at(server.server);
}

const at = (server: Server): SmtpServer => ({
  host: '127.0.0.1',
  port: (server.address() as AddressInfo).port,
  hello: 'am.test',
  encryption: 'none',
});

function client(): OutboundMailClient {
  const out = outboundMail();
  open.push(() => out.close());
  return out;
}

const mail = {
  from: 'am@x.test',
  to: ['ops@x.test'],
  message: 'Subject: a\r\n\r\n.dot\r\n',
  timeoutMs: 5_000,
};

const errorOf = async (sending: Promise<unknown>): Promise<AppError> => {
  const thrown: unknown = await sending.then(
    () => undefined,
    (error: unknown) => error,
  );
  if (!(thrown instanceof AppError)) throw new Error(`expected an AppError, found ${String(thrown)}`);
  return thrown;
};

describe('an email', () => {
  it('arrives unchanged, and the next ones use the same session', async () => {
    const received: Received[] = [];
    const server = await serve({ hideSTARTTLS: true }, received);
    const out = client();
    for (let count = 0; count < 3; count++)
      expect(await out.send({ ...mail, server })).toMatchObject({ code: 250, refused: [] });
    expect(received.map(({ text }) => text)).toEqual(Array.from({ length: 3 }, () => mail.message));
    expect(new Set(received.map(({ session }) => session)).size).toBe(1);
  });

  it('uses a new session when the server has closed the old one', async () => {
    const received: Received[] = [];
    const sockets: Socket[] = [];
    const server = await serve({ hideSTARTTLS: true }, received, (socket) => sockets.push(socket));
    const out = client();
    await out.send({ ...mail, server });
    for (const socket of sockets) socket.destroy();
    expect((await out.send({ ...mail, server })).code).toBe(250);
    expect(new Set(received.map(({ session }) => session)).size).toBe(2);
  });

  it('reaches all valid recipients and reports the rejected ones', async () => {
    const received: Received[] = [];
    const server = await serve(
      {
        hideSTARTTLS: true,
        onRcptTo: ({ address }, _, done) =>
          done(
            address.startsWith('gone')
              ? Object.assign(new Error('no such user'), { responseCode: 550 })
              : null,
          ),
      },
      received,
    );
    const out = client();
    const some = await out.send({ ...mail, server, to: ['gone@x.test', 'ops@x.test'] });
    expect(some).toMatchObject({ code: 250, refused: [{ code: 550, recipient: 'gone@x.test' }] });
    expect(some.refused[0]?.text).toContain('no such user (for gone@x.test)');
    expect(received.map(({ to }) => to)).toEqual([['ops@x.test']]);
    const none = await out.send({ ...mail, server, to: ['gone@x.test', 'gone2@x.test'] });
    expect(none.code).toBe(550);
    expect(none.text).toContain('no such user (for gone@x.test, gone2@x.test)');
  });

  it.each([
    ['250 OK', 250],
    ['451 Try later', 451],
    ['530 Log in first', 535],
  ])(
    'continues after a failed login that is only offered as AUTH=LOGIN: %s gives %d',
    async (reply, code) => {
      const replies: Readonly<Record<string, string>> = {
        EHLO: '250-mail.test\r\n250 AUTH=LOGIN',
        AUTH: '535 No',
        MAIL: reply,
        DATA: '354 Go ahead',
      };
      const old = createServer((socket) => {
        socket.on('error', () => undefined).write('220 mail.test\r\n');
        socket.on('data', (chunk) => {
          const text = String(chunk);
          if (/^[A-Z]{4}\b|(?:^|\n)\.\r\n$/.test(text))
            socket.write(`${replies[text.slice(0, 4)] ?? '250 OK'}\r\n`);
        });
      });
      await new Promise<void>((listening) => old.listen(0, '127.0.0.1', listening));
      open.push(() => void old.close());
      const login = { username: 'me', password: 'wrong', secret: '', identity: '' };
      expect((await client().send({ ...mail, server: { ...at(old), login } })).code).toBe(code);
    },
  );

  it('fails when the server does not respond in time or is down', async () => {
    const silent = createServer(() => undefined);
    await new Promise<void>((listening) => silent.listen(0, '127.0.0.1', listening));
    const server = at(silent);
    const out = client();
    expect((await errorOf(out.send({ ...mail, server, timeoutMs: 50 }))).code).toBe('deadline');
    await new Promise((closed) => silent.close(closed));
    const refused = await errorOf(out.send({ ...mail, server }));
    expect([refused.code, refused.isRetryable]).toEqual(['unavailable', true]);
  });
});

describe('encryption of emails', () => {
  const { certificate, key } = makeCertificate('localhost', '127.0.0.1');
  const tls = { caPem: certificate };

  it('uses STARTTLS or TLS from the start, and requires a trusted certificate', async () => {
    const received: Received[] = [];
    const later = await serve({ cert: certificate, key }, received);
    const atOnce = await serve({ cert: certificate, key, secure: true }, received);
    const out = client();
    await out.send({ ...mail, server: { ...later, encryption: 'required', tls } });
    await out.send({ ...mail, server: { ...later, encryption: 'if-offered', tls } });
    await out.send({ ...mail, server: { ...atOnce, encryption: 'from-the-start', tls } });
    await out.send({ ...mail, server: later });
    expect(received.map(({ secure }) => secure)).toEqual([true, true, true, false]);
    const untrusted = await errorOf(out.send({ ...mail, server: { ...later, encryption: 'required' } }));
    expect(untrusted.message).toMatch(/self-signed certificate/);
  });

  it('fails when encryption is required but the server does not offer it', async () => {
    const server = await serve({ hideSTARTTLS: true, disabledCommands: ['STARTTLS'] });
    const error = await errorOf(client().send({ ...mail, server: { ...server, encryption: 'required' } }));
    expect(error.message).toBe(
      `SMTP: 'require_tls' is true (default) but "127.0.0.1:${server.port}" does not advertise the STARTTLS extension`,
    );
    expect(error.isRetryable).toBe(true);
  });
});

describe('an SMTP login', () => {
  const login = { username: 'bob', password: 'pass', secret: 'shared', identity: '' };

  it.each(['PLAIN', 'LOGIN', 'CRAM-MD5'])('works with %s', async (method) => {
    const received: Received[] = [];
    const server = await serve(
      { hideSTARTTLS: true, allowInsecureAuth: true, authMethods: [method] },
      received,
    );
    await client().send({ ...mail, server: { ...server, login: { ...login, identity: 'alice' } } });
    expect(received[0]?.user).toBe('bob');
  });

  it('reports a rejected login without the password', async () => {
    const server = await serve({ hideSTARTTLS: true, allowInsecureAuth: true, authMethods: ['PLAIN'] });
    const answer = await client().send({
      ...mail,
      server: { ...server, login: { ...login, password: 'wrong' } },
    });
    expect(answer.code).toBe(535);
    expect(answer.text).not.toContain('wrong');
  });

  it('chooses the first method of the server for which there are credentials', () => {
    const choose = (ehlo: string, more = {}, host = 'mail.test', isEncrypted = true): string | undefined =>
      chooseLogin(ehlo, { ...login, ...more }, { host, isEncrypted })?.method;
    const ehlo = '250-mail.test\n250-AUTH CRAM-MD5 LOGIN PLAIN\n250 8BITMIME';
    expect(choose(ehlo)).toBe('CRAM-MD5');
    expect(choose(ehlo, { secret: '' })).toBe('LOGIN');
    expect(choose('250 8BITMIME')).toBeUndefined();
    expect(choose('250 AUTH PLAIN', {}, 'localhost', false)).toBe('PLAIN');
    expect(() => choose('250 AUTH PLAIN', {}, 'mail.test', false)).toThrow('unencrypted connection');
    expect(() => choose('250 AUTH CRAM-MD5', { secret: '' })).toThrow('missing secret for CRAM-MD5');
    expect(() => choose('250 AUTH NTLM')).toThrow('find auth mechanism: unknown auth mechanism: NTLM');
  });
});
