/** Servers with odd HTTP answers, and odd proxies. */
import { commonName, issue } from './certificates.ts';
import { usualAnswer, type OddServer } from './odd-server.ts';
import { presenting, root, rootInFile } from './tls-servers.ts';

type Answer = NonNullable<OddServer['answer']>;

const withStatus =
  (line: string): Answer =>
  (body) =>
    usualAnswer(body).replace('HTTP/1.1 200 OK', line);
const withHeaders =
  (lines: string): Answer =>
  (body) =>
    usualAnswer(body, `${lines}\r\n`);
const after =
  (text: string): Answer =>
  (body) =>
    text + usualAnswer(body);
const closing =
  (answer: (body: string) => string): Answer =>
  (body, socket) =>
    void socket.end(answer(body), 'latin1');
const withLength =
  (length: (actual: number) => string) =>
  (body: string): string =>
    `HTTP/1.1 200 OK\r\nContent-Length: ${length(body.length)}\r\n\r\n${body}`;
const chunked = (body: string, { headers = '', afterSize = '', end = '0\r\n\r\n' } = {}): string =>
  `HTTP/1.1 200 OK\r\n${headers}Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}${afterSize}\r\n${body}\r\n${end}`;
const bareLineFeeds = (body: string): string => usualAnswer(body).replaceAll('\r\n', '\n');
const redirecting =
  (status: number, location: string): Answer =>
  (body, _, path) =>
    path.startsWith('/moved')
      ? usualAnswer(body)
      : `HTTP/1.1 ${status} Moved\r\nLocation: ${location}\r\nContent-Length: 0\r\n\r\n`;

const answers: Readonly<Record<string, Answer>> = {
  'an ordinary answer': (body) => usualAnswer(body),
  'bare line feeds': bareLineFeeds,
  'a bare line feed after one header': (body) => usualAnswer(body, 'Server: camera\n'),
  'bare line feeds, byte by byte': (body, socket) => {
    const send = (rest: string): void => {
      if (rest !== '') socket.write(rest.slice(0, 1), () => setImmediate(send, rest.slice(1)));
    };
    send(bareLineFeeds(body));
    return undefined;
  },
  'a status without a reason': withStatus('HTTP/1.1 200'),
  'two spaces before the status': withStatus('HTTP/1.1  200 OK'),
  'a reason in Latin-1': withStatus('HTTP/1.1 200 Ausgeführt'),
  'the status 299': withStatus('HTTP/1.1 299 Fine'),
  'the version 1.2': withStatus('HTTP/1.2 200 OK'),
  'the protocol in lower case': withStatus('http/1.1 200 OK'),
  'an empty line before the status': after('\r\n'),
  'no status line': closing((body) => body),
  'no answer': closing(() => ''),
  '100 Continue that nobody asked for': after('HTTP/1.1 100 Continue\r\n\r\n'),
  '102 Processing and 103 Early Hints': after(
    'HTTP/1.1 102 Processing\r\n\r\nHTTP/1.1 103 Hints\r\nLink: </a>\r\n\r\n',
  ),
  'a space before the colon of a header': withHeaders('Expires : never'),
  'a space in the name of a header': withHeaders('X Powered By: PHP'),
  'a header without a colon': closing((body) => usualAnswer(body, 'Powered by PHP\r\n')),
  'a header without a name': withHeaders(': empty'),
  'a folded header': withHeaders('X-Long: one\r\n two\r\n\tthree'),
  'a control character in a header': withHeaders('Set-Cookie: a=\u0001'),
  'a header in Latin-1': withHeaders('Server: Büro'),
  'headers of 100 kB': withHeaders(`Content-Security-Policy: ${'a'.repeat(100_000)}`),
  'an offer to upgrade to HTTP/2': withHeaders('Upgrade: h2,h2c\r\nConnection: Upgrade'),
  'Keep-Alive with a timeout of 0': withHeaders('Keep-Alive: timeout=0'),
  'the same Content-Length twice': (body) => usualAnswer(body, `Content-Length: ${body.length}\r\n`),
  'two different Content-Lengths': withHeaders('Content-Length: 1'),
  'a Content-Length with zeros and a tab': withLength((length) => `00${length}\t`),
  'a Content-Length that is no number': withLength(() => 'unknown'),
  'a body that is shorter than announced': closing(withLength((length) => `${length + 10}`)),
  'a line feed after the body': (body) => `${usualAnswer(body)}\n`,
  'garbage after the body': (body) => `${usualAnswer(body)}\0garbage`,
  'a body that ends with the connection': closing((body) => `HTTP/1.1 200 OK\r\n\r\n${body}`),
  'HTTP/1.0 without a length': closing((body) => `HTTP/1.0 200 OK\r\n\r\n${body}`),
  'HTTP/1.0 that claims to be chunked': closing(
    (body) => `HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${body}`,
  ),
  'headers that end with the connection': closing(() => 'HTTP/1.1 200 OK\r\nServer: script\r\n'),
  'closes each connection without saying so': closing((body) => usualAnswer(body)),
  '204 with a body': withStatus('HTTP/1.1 204 No Content'),
  'chunks and a Content-Length': (body) => chunked(body, { headers: `Content-Length: ${body.length}\r\n` }),
  'chunks with extensions and a trailer': (body) =>
    chunked(body, { afterSize: ';a=b', end: '0\r\nX-Sum: 1\r\n\r\n' }),
  'a space after the size of a chunk': (body) => chunked(body, { afterSize: ' ' }),
  'chunks without the last one': closing((body) => chunked(body, { end: '' })),
  'a damaged chunk': closing((body) => chunked(body, { end: 'zz\r\n' })),
  'Transfer-Encoding twice': (body) => chunked(body, { headers: 'Transfer-Encoding: chunked\r\n' }),
  'Content-Encoding gzip on plain text': withHeaders('Content-Encoding: gzip'),
  '500 with bare line feeds': () => 'HTTP/1.1 500 Sorry\nContent-Length: 0\n\n',
  '400 with bare line feeds': () => 'HTTP/1.1 400 No\nContent-Length: 0\n\n',
  '400 with a body that is shorter than announced': closing(
    () => 'HTTP/1.1 400 No\r\nContent-Length: 9\r\n\r\nno',
  ),
  '307 to a relative address': redirecting(307, '/moved'),
  '308 to an address with a space': redirecting(308, '/moved/my hook'),
};

const secured = { tls: presenting(issue(root)), tlsConfig: { ca: root.pem } };
const tunnel = { prefix: 'http://', established: 'HTTP/1.1 200 Connection established\r\n\r\n' };
const tlsProxy = { prefix: 'https://', tls: secured.tls };
const answering = (established: string): Omit<OddServer, 'name'> => ({
  ...secured,
  proxy: { ...tunnel, established },
});

const others: Readonly<Record<string, Omit<OddServer, 'name'>>> = {
  'HTTP: bare line feeds over TLS': { ...secured, answer: bareLineFeeds },
  'HTTP: only HTTP/2': { ...secured, isHttp2: true },
  'proxy: an ordinary tunnel': { ...secured, proxy: tunnel },
  'proxy: answers CONNECT with HTTP/1.0 and bare line feeds': answering(
    'HTTP/1.0 200 OK\nProxy-Agent: old\n\n',
  ),
  'proxy: answers CONNECT with Transfer-Encoding': answering(
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n',
  ),
  'proxy: bare line feeds through a tunnel': { ...secured, proxy: tunnel, answer: bareLineFeeds },
  'proxy: bare line feeds without a tunnel': { proxy: { prefix: 'http://' }, answer: bareLineFeeds },
  'proxy: a name only in the common name, through a tunnel': {
    ...secured,
    tls: presenting(issue(root, { name: commonName('localhost'), extensions: [] })),
    host: 'localhost',
    proxy: tunnel,
  },
  'proxy: a password with special characters': {
    ...secured,
    proxy: { ...tunnel, prefix: 'http://me:p%40ss@', login: 'me:p@ss' },
  },
  'proxy: a user without a password': {
    ...secured,
    proxy: { ...tunnel, prefix: 'http://token@', login: 'token:' },
  },
  'proxy: TLS with the CA in ca_file': { ...secured, proxy: { ...tunnel, ...tlsProxy } },
  'proxy: TLS, and no tunnels to unencrypted servers': {
    proxy: { ...tlsProxy, tls: presenting(issue(rootInFile)) },
  },
  'proxy: TLS with an unknown CA': { proxy: { ...tunnel, ...tlsProxy } },
  'proxy: socks5': { ...secured, proxy: { prefix: 'socks5://' } },
  'proxy: socks5h with a password': {
    host: 'localhost',
    proxy: { prefix: 'socks5h://me:p%40ss@', login: 'me:p@ss' },
  },
  'proxy: bare line feeds through socks5': { proxy: { prefix: 'socks5://' }, answer: bareLineFeeds },
};

export const httpServers: readonly OddServer[] = [
  ...Object.entries(answers).map(([name, answer]) => ({ name: `HTTP: ${name}`, answer })),
  ...Object.entries(others).map(([name, rest]) => ({ name, ...rest })),
];
