/** Mail servers that write down what they are handed, and recorded mails compared with ours as mail programs see them. */
import type { AddressInfo } from 'node:net';
import { SMTPServer, type SMTPServerOptions, type SMTPServerSession } from 'smtp-server';

/** As the recorder of the data wrote it. */
export interface GoldenMail {
  readonly protocol: 'smtp';
  readonly helo: string;
  readonly transmissionType: string;
  readonly secure: boolean;
  readonly auth: { readonly method: string; readonly username: string; readonly password: string } | null;
  readonly mailFrom: string;
  readonly rcptTo: readonly string[];
  readonly raw: string;
}

export class SmtpRecorder {
  readonly mails: GoldenMail[] = [];
  /** What every recipient is answered; undefined: it is taken. */
  refusal: number | undefined;
  /** By the port that the data names. */
  readonly #servers: ReadonlyMap<string, SMTPServer>;

  constructor() {
    const logins = new WeakMap<SMTPServerSession, GoldenMail['auth']>();
    const serve = (options: SMTPServerOptions): SMTPServer =>
      new SMTPServer({
        authOptional: true,
        // Else it warns of its own certificate.
        logger: false,
        ...options,
        onAuth: ({ method, username, password }, session, done) => {
          logins.set(session, { method, username: username ?? '', password: password ?? '' });
          done(null, { user: username });
        },
        onRcptTo: (_, __, done) =>
          done(
            this.refusal === undefined
              ? null
              : Object.assign(new Error('nope'), { responseCode: this.refusal }),
          ),
        onData: (stream, session, done) => {
          const chunks: Buffer[] = [];
          stream.on('data', (chunk: Buffer) => chunks.push(chunk));
          stream.on('end', () => {
            const { mailFrom, rcptTo } = session.envelope;
            this.mails.push({
              protocol: 'smtp',
              helo: session.hostNameAppearsAs,
              transmissionType: session.transmissionType,
              secure: session.secure,
              auth: logins.get(session) ?? null,
              mailFrom: mailFrom === false ? '' : mailFrom.address,
              rcptTo: rcptTo.map(({ address }) => address),
              raw: Buffer.concat(chunks).toString('utf8'),
            });
            done();
          });
        },
      });
    this.#servers = new Map([
      [
        '48025',
        serve({
          authMethods: ['PLAIN', 'LOGIN', 'CRAM-MD5'],
          allowInsecureAuth: true,
          hideSTARTTLS: true,
        }),
      ],
      ['48026', serve({ authMethods: ['LOGIN'] })],
    ]);
  }

  async start(): Promise<void> {
    for (const server of this.#servers.values())
      await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  }

  /** `text` with our own ports in it. */
  here(text: string): string {
    return [...this.#servers].reduce((changed, [port, { server }]) => {
      const ours = (server.address() as AddressInfo).port;
      return changed.replaceAll(`127.0.0.1:${port}`, `127.0.0.1:${ours}`);
    }, text);
  }

  async stop(): Promise<void> {
    for (const server of this.#servers.values()) await new Promise<void>((closed) => server.close(closed));
  }
}

export function compareMails(wanted: GoldenMail, got: GoldenMail): readonly string[] {
  const [ours, theirs] = [seen(got), seen(wanted)];
  return Object.keys(theirs).flatMap((key) => {
    const [is, should] = [ours[key], theirs[key]];
    return JSON.stringify(is) === JSON.stringify(should)
      ? []
      : [`${key}: ${JSON.stringify(is)}, expected ${JSON.stringify(should)}`];
  });
}

function seen({ raw, ...session }: GoldenMail): Readonly<Record<string, unknown>> {
  const { helo, transmissionType, secure, auth, mailFrom, rcptTo } = session;
  const { headers, body } = split(raw);
  const boundary = /boundary=([^;\s]+)/.exec(headers.get('content-type') ?? '')?.[1] ?? '';
  const parts = body
    .split(`--${boundary}`)
    .slice(1, -1)
    .map((part) => split(part.replace(/^\r\n/, '').replace(/\r\n$/, '')));
  const ids = headers.get('message-id') ?? '';
  const shown = [...headers].filter(([name]) => !['message-id', 'content-type', 'date'].includes(name));
  return {
    ...{ helo, transmissionType, secure, auth, mailFrom, rcptTo },
    headers: Object.fromEntries(shown.toSorted(([a], [b]) => (a < b ? -1 : 1))),
    // Ours and theirs are made anew for each mail, unless one is configured.
    'Message-Id': /^<[\w.]+@[\w.]+>$/.test(ids) ? 'made' : ids,
    hasDate: /^\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d [+-]\d{4}$/.test(headers.get('date') ?? ''),
    types: parts.map((part) => [...part.headers].toSorted()),
    bodies: parts.map((part) => visible(part.headers.get('content-type') ?? '', decodeQuoted(part.body))),
  };
}

function split(text: string): { readonly headers: ReadonlyMap<string, string>; readonly body: string } {
  const end = text.indexOf('\r\n\r\n');
  const lines = text
    .slice(0, end)
    .replace(/\r\n[ \t]+/g, ' ')
    .split('\r\n');
  const headers = lines.map((line) => {
    const colon = line.indexOf(':');
    return [line.slice(0, colon).toLowerCase(), decodeWords(line.slice(colon + 1).trim())] as const;
  });
  return { headers: new Map(headers), body: text.slice(end + 4) };
}

const decodeWords = (text: string): string =>
  text
    .replace(/\?= =\?/g, '?==?')
    .replace(/=\?utf-8\?q\?(.*?)\?=/g, (_, word: string) => decodeQuoted(word.replaceAll('_', ' ')));

const decodeQuoted = (text: string): string =>
  Buffer.from(
    text
      .replace(/=\r\n/g, '')
      .replace(/=([0-9A-F]{2})/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16))),
    'latin1',
  ).toString('utf8');

/** The text and the links of an HTML page. */
function visible(contentType: string, text: string): unknown {
  if (!contentType.startsWith('text/html')) return text;
  const links = [...text.matchAll(/href="([^"]*)"/g)].map(([, link = '']) => unescaped(link));
  const words = text
    .replace(/<(style|head)[\s\S]*?<\/\1>/g, '')
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ')
    .trim();
  return { words: unescaped(words), links };
}

const ENTITIES: Readonly<Record<string, string>> = { lt: '<', gt: '>', quot: '"', amp: '&' };
const unescaped = (text: string): string =>
  text.replace(/&(?:#(\d+)|(\w+));/g, (entity, code?: string, name = '') =>
    code === undefined ? (ENTITIES[name] ?? entity) : String.fromCharCode(Number(code)),
  );
