/**
 * @module e2e/requests/recorder
 *
 * What one alertmanager sends, by case. It is a web server, a proxy that looks into TLS, and a mail server;
 * whatever comes is taken, with an answer that every integration understands.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { join } from 'node:path';
import { createSecureContext, TLSSocket } from 'node:tls';
import { SMTPServer, type SMTPServerSession } from 'smtp-server';
import { makeCertificate } from '../support/certificates.ts';
import { withoutLoopback } from '../support/foreign.ts';
import { HOST, type Stage } from '../support/processes.ts';
import type { RequestCase } from './request-case.ts';

export interface SentRequest {
  readonly method: string;
  readonly url: string;
  /** Names in lower case, sorted. */
  readonly headers: readonly string[];
  readonly body: string;
}
export interface SentMail {
  /** What the client said of itself, and who logged in how. */
  readonly session: string;
  readonly from: string;
  readonly to: readonly string[];
  readonly raw: string;
}
export type Sent = SentRequest | SentMail;

/** Stands for the recorder in the settings of a case. */
export const SINK = 'http://sink.test';
export const PROXY = 'http://proxy.test';
export const SMARTHOST = 'mail.test:25';
/** A folder with the files below. */
export const FILES = '/files.test';

/** As people write them: with a line feed at their end, by an editor of another system. */
const files = {
  bare: 's3cret',
  secret: 's3cret\n',
  windows: 's3cret\r\n',
  spaced: ' s3 cret \n',
  url: `${SINK}/of-file\n`,
};

interface Reply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}
/** `'reset'`: the connection is cut; `'never'`: nothing comes. */
export type Answer = (request: SentRequest) => Reply | 'reset' | 'never';

/** Slack, Telegram and WeCom look into it; the others look at the status. */
const GOOD: Reply = {
  status: 200,
  headers: { 'Content-Type': 'application/json' },
  body: '{"ok":true,"result":{"message_id":1,"chat":{"id":5}},"errcode":0,"access_token":"granted"}',
};
const GOOD_FROM_AWS: Reply = {
  status: 200,
  headers: { 'Content-Type': 'text/xml' },
  body: '<PublishResponse><PublishResult><MessageId>1</MessageId></PublishResult></PublishResponse>',
};
const goodAnswer: Answer = ({ body }) => (body.startsWith('Action=Publish') ? GOOD_FROM_AWS : GOOD);

export interface Recorder {
  /** In the order of arrival. */
  sentBy(id: string): readonly Sent[];
  countOf(id: string): number;
  /** A configuration with this recorder in the place of what stands for it. */
  here(text: string, id: string): string;
}

export async function startRecorder(
  stage: Stage,
  name: string,
  cases: readonly RequestCase[],
): Promise<Recorder> {
  const sent = new Map<string, Sent[]>();
  const byId = new Map(cases.map((each) => [each.id, each]));
  const keep = (id: string, one: Sent): void => {
    sent.set(id, [...(sent.get(id) ?? []), one]);
  };
  const { cert, key } = makeCertificate(stage.dir, name);
  const secureContext = createSecureContext({ cert, key });
  const throughProxy = new WeakMap<Socket, string>();

  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const { method = '', url = '', rawHeaders, socket } = request;
      const id = throughProxy.get(socket) ?? proxyUser(request) ?? caseOf(url);
      const headers = rawHeaders.flatMap((header, index) =>
        index % 2 === 0 ? [`${header.toLowerCase()}: ${rawHeaders[index + 1] ?? ''}`] : [],
      );
      const one = { method, url, headers: headers.toSorted(), body: Buffer.concat(chunks).toString('utf8') };
      keep(id, one);
      const reply = (byId.get(id)?.answer ?? goodAnswer)(one);
      if (reply === 'never') return;
      if (reply === 'reset') return void socket.destroy();
      response.writeHead(reply.status, reply.headers).end(reply.body);
    });
  };
  // Pushover's messages are in the URL.
  const server = createServer({ maxHeaderSize: 1_000_000 }, answer);
  server.on('connect', (request: IncomingMessage, socket: Socket) => {
    socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
    const secure = new TLSSocket(socket, { isServer: true, secureContext });
    secure.on('error', () => socket.destroy());
    throughProxy.set(secure, proxyUser(request) ?? '');
    server.emit('connection', secure);
  });
  await new Promise<void>((listening) => server.listen(0, HOST, listening));

  const logins = new WeakMap<SMTPServerSession, string>();
  const smtp = new SMTPServer({
    authOptional: true,
    allowInsecureAuth: true,
    authMethods: ['PLAIN', 'LOGIN', 'CRAM-MD5'],
    logger: false,
    cert,
    key,
    onAuth: (auth, session, done) => {
      logins.set(session, `${auth.method} ${auth.username ?? ''}:${auth.password ?? ''}`);
      done(null, { user: auth.username });
    },
    onData: (stream, session, done) => {
      const chunks: Buffer[] = [];
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('end', () => {
        const { mailFrom, rcptTo } = session.envelope;
        const to = rcptTo.map(({ address }) => address);
        const raw = Buffer.concat(chunks).toString('utf8');
        const id = /^X-Case: ([\w-]+)/im.exec(raw)?.[1] ?? '';
        const output = `${session.hostNameAppearsAs} ${session.transmissionType} ${logins.get(session) ?? ''}`;
        keep(id, { session: output, from: mailFrom === false ? '' : mailFrom.address, to, raw });
        done();
      });
    },
  });
  await new Promise<void>((listening) => smtp.listen(0, HOST, listening));

  stage.onEnd(async () => {
    server.closeAllConnections();
    server.close();
    await new Promise<void>((closed) => smtp.close(closed));
  });
  const web = withoutLoopback(`${HOST}:${(server.address() as AddressInfo).port}`);
  const mail = `${HOST}:${(smtp.server.address() as AddressInfo).port}`;
  const folder = join(stage.dir, `${name}-files`);
  const here = (text: string, id: string): string =>
    text
      .replaceAll(SINK, `http://${web}/${id}`)
      .replaceAll(PROXY, `http://${id}:x@${web}`)
      .replaceAll(SMARTHOST, mail)
      .replaceAll(FILES, folder);
  mkdirSync(folder);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), here(text, 'file'));
  // Without the ports of this run.
  const anywhere = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? value.replaceAll(web, 'sink.test').replaceAll(mail, SMARTHOST) : value;
  return {
    sentBy: (id) => JSON.parse(JSON.stringify(sent.get(id) ?? []), anywhere) as Sent[],
    countOf: (id) => sent.get(id)?.length ?? 0,
    here,
  };
}

/** The first part of the path; `/global/slack` is for `global-slack`. */
const caseOf = (url: string): string =>
  /^\/((?:(?:global|file)\/)?[\w-]+)/.exec(url)?.[1]?.replace('/', '-') ?? '';

function proxyUser({ headers }: IncomingMessage): string | undefined {
  const [, basic = ''] = /^Basic (.*)$/.exec(headers['proxy-authorization'] ?? '') ?? [];
  return Buffer.from(basic, 'base64').toString().split(':')[0] || undefined;
}
