/** A row of the table, and the server that plays it. The servers work on bare sockets, to be as odd as needed. */
import { createSecureServer } from 'node:http2';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket, createSecureContext, type SecureContext, type TlsOptions } from 'node:tls';
import { HOST, type Stage } from '../support/processes.ts';

/** `webhook` needs only the status, and `slack` reads the body. The last two are those of the scheduler. */
export type Client = 'webhook' | 'slack' | 'email' | 'target' | 'source';

export interface OddServer {
  /** The habit of the server. It is the key of the recorded verdicts. */
  readonly name: string;
  /** A function takes the place of OpenSSL. */
  readonly tls?: TlsOptions | ((socket: Socket) => Duplex);
  /** `tls_config` of the client. `ca`, `cert` and `key` are PEM, and are written to files. */
  readonly tlsConfig?: Readonly<Record<string, string | boolean>>;
  /** The host in the URL. Default: 127.0.0.1. */
  readonly host?: string;
  /** Returns the bytes of the answer, or writes them itself. `body` is what the client hopes for. */
  readonly answer?: (body: string, socket: Duplex, path: string) => string | undefined;
  readonly isHttp2?: boolean;
  readonly proxy?: Proxy;
  readonly smtp?: SmtpHabits;
}

/**
 * - `delivered`: the server got each message once, and the client reported success.
 * - `unreached`: the server got nothing.
 * - `retried`: the server got the message, but the client sends it again.
 * - `failed`: the server got the message, but the client reported a failure and does not send it again.
 * - `lost`: the client reported success for a message that the server did not get.
 */
export type Verdict = 'delivered' | 'unreached' | 'retried' | 'failed' | 'lost';

interface Proxy {
  /** The start of `proxy_url`, up to the host. */
  readonly prefix: string;
  readonly tls?: TlsOptions;
  /** The answer to CONNECT. Without it, the proxy refuses tunnels. */
  readonly established?: string;
  /** `user:password` that the proxy requires. */
  readonly login?: string;
}

export interface SmtpHabits {
  /** Replies by command, in place of the usual ones. `hello` is the greeting, and `.` ends the message. */
  readonly replies?: Readonly<Record<string, string | ((line: string, session: Session) => string)>>;
  readonly extensions?: readonly string[];
  readonly lineEnd?: string;
  /** The server closes the connection after its reply to this command. */
  readonly closesAfter?: string;
  /** The server reads only the first of several commands that arrive together, and refuses the others. */
  readonly refusesPipelining?: boolean;
  /** More settings of the `email_config`. */
  readonly config?: Readonly<Record<string, unknown>>;
}

interface Session {
  mails: number;
  isLoggedIn: boolean;
}

export interface Listening {
  readonly port: number;
  readonly proxyUrl: string | undefined;
  /** How many complete messages have arrived. */
  readonly received: () => number;
  /** Leaves new connections unanswered, so that retries take no CPU time from the other trials. */
  readonly retire: () => void;
}

const BODIES: Readonly<Partial<Record<Client, string>>> = {
  source: '{"status":"success","data":{"resultType":"vector","result":[]}}',
};

export const usualAnswer = (body: string, headers = ''): string =>
  `HTTP/1.1 200 OK\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;

export async function startOddServer(stage: Stage, server: OddServer, client: Client): Promise<Listening> {
  let received = 0;
  let isRetired = false;
  const count = (): void => void received++;
  const { tls, proxy, answer = (body) => usualAnswer(body) } = server;
  const port = await listen(stage, (socket) => {
    if (isRetired) return undefined;
    if (client === 'email') return speakSmtp(socket, server, count, true);
    if (server.isHttp2 === true && typeof tls === 'object') {
      return createSecureServer(tls, (request, response) => {
        count();
        request.resume().on('end', () => response.end('ok'));
      }).emit('connection', socket);
    }
    return secure(socket, tls, (stream) =>
      onRequests(stream, (head) => {
        const [method, path = ''] = head.split(' ');
        const text = answer(BODIES[client] ?? 'ok', stream, path);
        if (method === 'POST' && text?.startsWith('HTTP/1.1 30') !== true) count();
        if (text !== undefined) stream.write(text, 'latin1');
      }),
    );
  });
  const proxyUrl =
    proxy === undefined
      ? undefined
      : `${proxy.prefix}${HOST}:${await listen(stage, (socket) => playProxy(socket, proxy, port))}`;
  return { port, proxyUrl, received: () => received, retire: () => void (isRetired = true) };
}

async function listen(stage: Stage, serve: (socket: Socket) => void): Promise<number> {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket.on('error', () => undefined).on('close', () => sockets.delete(socket)));
    serve(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
  stage.onEnd(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
}

const contexts = new Map<TlsOptions, SecureContext>();

function secure(socket: Socket, tls: OddServer['tls'], serve: (stream: Duplex) => void): void {
  if (tls === undefined) return serve(socket);
  if (typeof tls === 'function') return serve(tls(socket));
  const options = { ciphers: 'DEFAULT:@SECLEVEL=0', ...tls };
  const secureContext = contexts.get(tls) ?? createSecureContext(options);
  contexts.set(tls, secureContext);
  const stream = new TLSSocket(socket, { ...options, secureContext, isServer: true });
  stream.on('error', () => socket.destroy());
  return serve(stream);
}

function onRequests(stream: Duplex, serve: (head: string, whole: string) => void): void {
  let text = '';
  stream.on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1');
    const end = text.indexOf('\r\n\r\n') + 4;
    const [whole, head] = [text, text.slice(0, end)];
    if (end < 4 || text.length < end + Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0)) return;
    text = '';
    serve(head, whole);
  });
}

function playProxy(socket: Socket, { prefix, tls, established, login }: Proxy, port: number): void {
  const forward = (stream: Duplex): Socket => {
    const target = connect(port, HOST).on('error', () => stream.destroy());
    stream.removeAllListeners('data').on('close', () => target.destroy());
    stream.pipe(target).pipe(stream);
    return target;
  };
  if (prefix.startsWith('socks5')) {
    const greeting =
      login === undefined
        ? [[5, 0]]
        : [
            [5, 2],
            [1, 0],
          ];
    const replies = [...greeting, [5, 0, 0, 1, 0, 0, 0, 0, 0, 0]];
    socket.on('data', (chunk: Buffer) => {
      const given = `${chunk.toString('latin1', 2, 2 + (chunk[1] ?? 0))}:${chunk.toString('latin1', 3 + (chunk[1] ?? 0))}`;
      if (chunk[0] !== 5 && given !== login) socket.destroy();
      socket.write(Buffer.from(replies.shift() ?? []));
      if (replies.length === 0) forward(socket);
    });
    return;
  }
  secure(socket, tls, (stream) =>
    onRequests(stream, (head, whole) => {
      if (login !== undefined && !head.includes(`Basic ${btoa(login)}\r\n`))
        stream.end('HTTP/1.1 407 Login\r\nContent-Length: 0\r\n\r\n');
      else if (head.startsWith('POST http://')) forward(stream).write(whole, 'latin1');
      else if (established === undefined) stream.end('HTTP/1.1 403 No\r\nContent-Length: 0\r\n\r\n');
      else {
        stream.write(established);
        forward(stream);
      }
    }),
  );
}

function speakSmtp(stream: Duplex, server: OddServer, count: () => void, isNew: boolean): void {
  const { replies = {}, extensions = [], lineEnd = '\r\n', ...habits } = server.smtp ?? {};
  const offersTls = isNew && server.tls !== undefined;
  const session: Session = { mails: 0, isLoggedIn: false };
  const usual: Readonly<Record<string, string>> = {
    hello: '220 mail.test ESMTP',
    EHLO: ['mail.test', ...(offersTls ? ['STARTTLS'] : []), ...extensions]
      .map((line, index, all) => `250${index === all.length - 1 ? ' ' : '-'}${line}`)
      .join('\n'),
    STARTTLS: offersTls ? '220 Go ahead' : '502 Unknown command',
    DATA: '354 Go ahead',
    QUIT: '221 Bye',
  };
  /** The command to which the next line belongs, after the server has asked for more. */
  let continued: string | undefined;
  const reply = (command: string, line: string): void => {
    const odd = replies[command];
    const text = (typeof odd === 'function' ? odd(line, session) : odd) ?? usual[command] ?? '250 OK';
    continued = text.startsWith('354') ? '.' : text.startsWith('334') ? command : undefined;
    if (command === '.' && !/^[45]/.test(text)) {
      session.mails++;
      count();
    }
    if (text !== '') stream.write(`${text}\n`.replaceAll('\n', lineEnd), 'latin1');
    if (command === habits.closesAfter || command === 'QUIT') stream.end();
    if (command === 'STARTTLS' && text.startsWith('220')) {
      stream.removeAllListeners('data');
      secure(stream as Socket, server.tls, (secured) => speakSmtp(secured, server, count, false));
    }
  };
  let rest = '';
  stream.on('data', (chunk: Buffer) => {
    const lines = (rest + chunk.toString('latin1')).split('\r\n');
    rest = lines.pop() ?? '';
    for (const [index, line] of lines.entries()) {
      if (!stream.writable || (continued === '.' && line !== '.')) continue;
      if (habits.refusesPipelining === true && index > 0 && continued === undefined)
        stream.end('554 SMTP synchronization error\r\n');
      else reply(continued ?? line.split(/[ :]/)[0]?.toUpperCase() ?? '', line);
    }
  });
  if (isNew) reply('hello', '');
}
