/** Opens the connections of outbound requests: directly, through an HTTP proxy, or through a SOCKS 5 proxy. */
import { once } from 'node:events';
import { connect, isIPv4, type LookupFunction, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { HttpConnection, HttpTls } from '@tocsin/kernel';
import type { buildConnector } from 'undici';
import { tlsOptionsOf } from '../tls/options.ts';
import { HEAD_BYTES_MAX, repairResponses } from './repair-responses.ts';

const CONNECT_MS_MAX = 30_000;
const KEEP_ALIVE_MS = 60_000;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };
const SOCKS_PORT = 1080;

interface Address {
  /** An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
  readonly isSecure: boolean;
}

const addressOf = ({ hostname, port, protocol }: Pick<URL, 'hostname' | 'port' | 'protocol'>): Address => ({
  host: hostname.replace(/^\[|\]$/g, ''),
  port: Number(port) || (DEFAULT_PORTS[protocol] ?? SOCKS_PORT),
  isSecure: protocol === 'https:',
});

const isSocks = (proxy: URL): boolean => proxy.protocol.startsWith('socks');

/** Like other clients, we send unencrypted requests to an HTTP proxy with an absolute URL instead of a tunnel. */
export const isForwarded = (target: Pick<URL, 'protocol'>, proxy: URL): boolean =>
  target.protocol === 'http:' && !isSocks(proxy);

function loginOf({ username, password }: URL): readonly [Buffer, Buffer] | undefined {
  return username === '' && password === '' ? undefined : [decoded(username), decoded(password)];
}

const decoded = (text: string): Buffer =>
  Buffer.from(
    text.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))),
    'latin1',
  );

/** The header for the user and password in the URL of an HTTP proxy, if it has them. */
export function proxyAuthorization(proxy: URL): Readonly<Record<string, string>> {
  const login = loginOf(proxy);
  if (login === undefined) return {};
  const token = Buffer.concat([login[0], Buffer.from(':'), login[1]]).toString('base64');
  return { 'Proxy-Authorization': `Basic ${token}` };
}

/** As in Go, the TLS settings also apply to a proxy with the scheme `https`. */
export function connectorOf(
  { proxyUrl, proxyHeaders = {}, tls = {} }: HttpConnection,
  lookup: LookupFunction | undefined,
): buildConnector.connector {
  const proxy = proxyUrl === undefined ? undefined : new URL(proxyUrl);
  return (options, callback) => {
    const target = addressOf(options);
    const first = proxy === undefined ? target : addressOf(proxy);
    const { host, port } = first;
    const tcp = connect({
      host,
      port,
      lookup,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MS,
    });
    const timer = setTimeout(() => {
      tcp.destroy(Object.assign(new Error('connection timed out'), { code: 'ETIMEDOUT' }));
    }, CONNECT_MS_MAX);
    const open = async (): Promise<Socket> => {
      await once(tcp, 'connect');
      const socket = await secured(tcp, first, tls);
      if (proxy === undefined || isForwarded(options, proxy)) return socket;
      await (isSocks(proxy)
        ? openSocksTunnel(socket, target, loginOf(proxy))
        : openHttpTunnel(socket, target, { ...proxyHeaders, ...proxyAuthorization(proxy) }));
      return secured(socket, target, tls);
    };
    // An error between two steps must not end the process. The next step finds the socket destroyed.
    tcp.on('error', () => undefined);
    open().then(
      (socket) => {
        clearTimeout(timer);
        repairResponses(socket);
        callback(null, socket);
      },
      (error: Error) => {
        clearTimeout(timer);
        tcp.destroy();
        callback(error, null);
      },
    );
  };
}

async function secured(socket: Socket, { host, isSecure }: Address, tls: HttpTls): Promise<Socket> {
  if (!isSecure) return socket;
  const secure = connectTls({ socket, host, ALPNProtocols: ['http/1.1'], ...tlsOptionsOf(tls, host) });
  await waitFor(
    secure.on('error', () => undefined),
    'secureConnect',
  );
  return secure;
}

/** Rejects if the socket fails or is closed first. */
function waitFor(socket: Socket, event: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(socket.errored ?? new Error('EOF'));
    if (socket.destroyed) return fail();
    socket.once('error', reject).once('close', fail);
    socket.once(event, () => {
      socket.off('error', reject).off('close', fail);
      resolve();
    });
  });
}

/** Reads exactly this many bytes, so that nothing from inside the tunnel is consumed. */
async function read(socket: Socket, length: number): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  while (bytes.length < length) {
    const byte = socket.read(1) as Buffer | null;
    if (byte === null) await waitFor(socket, 'readable');
    else bytes = Buffer.concat([bytes, byte]);
  }
  return bytes;
}

async function openHttpTunnel(
  socket: Socket,
  { host, port }: Address,
  headers: Readonly<Record<string, string | readonly string[]>>,
): Promise<void> {
  const authority = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  const lines = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((value) => `${name}: ${value}`),
  );
  if (lines.some((line) => /[\r\n]/.test(line)))
    throw new Error('a header for the proxy contains a line break');
  socket.write([`CONNECT ${authority} HTTP/1.1`, `Host: ${authority}`, ...lines, '', ''].join('\r\n'));
  let [head, end] = ['', ''];
  while (!/\n\r?\n$/.test(end)) {
    const character = (await read(socket, 1)).toString('latin1');
    head += character;
    end = end.slice(-2) + character;
    if (head.length > HEAD_BYTES_MAX) throw new Error('the answer of the proxy has too many headers');
  }
  const status = /^HTTP\/\d\.\d +(\d{3})/.exec(head)?.[1] ?? 'no status';
  if (status !== '200') throw new Error(`the proxy refused the tunnel with ${status}`);
}

/** RFC 1928, and RFC 1929 for the login. The proxy resolves host names. */
async function openSocksTunnel(
  socket: Socket,
  { host, port }: Address,
  login: readonly Buffer[] | undefined,
): Promise<void> {
  const [VERSION, NO_LOGIN, PASSWORD, CONNECT, IPV4, NAME, IPV6] = [5, 0, 2, 1, 1, 3, 4];
  const sized = (bytes: Uint8Array | readonly number[]): readonly number[] => [bytes.length, ...bytes];
  const ask = async (...bytes: readonly number[]): Promise<number> => {
    socket.write(Buffer.from(bytes));
    return (await read(socket, 2)).readUInt8(1);
  };
  const method = await ask(VERSION, ...sized(login === undefined ? [NO_LOGIN] : [NO_LOGIN, PASSWORD]));
  const isAdmitted =
    method === PASSWORD && login !== undefined
      ? (await ask(1, ...login.flatMap(sized))) === 0
      : method === NO_LOGIN;
  if (!isAdmitted) throw new Error('the SOCKS proxy refused the login');
  // Proxies also understand an IPv6 address that is sent as a name.
  const address = isIPv4(host) ? [IPV4, ...host.split('.').map(Number)] : [NAME, ...sized(Buffer.from(host))];
  const code = await ask(VERSION, CONNECT, 0, ...address, port >> 8, port & 255);
  if (code !== 0) throw new Error(`the SOCKS proxy refused the connection with code ${code}`);
  // The answer ends with an address and a port, which are of no use here.
  const type = (await read(socket, 2)).readUInt8(1);
  const length = type === NAME ? (await read(socket, 1)).readUInt8(0) : type === IPV6 ? 16 : 4;
  await read(socket, length + 2);
}
