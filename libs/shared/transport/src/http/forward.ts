/**
 * @module transport/http/forward
 *
 * The HTTP client of the gateway. If a reused connection breaks, nobody can tell whether the server had
 * already read the request. So a request that must not arrive twice gets a new connection: as long as that is not
 * established, the request has certainly not been sent, and another server may get it.
 */
import { Agent, request as plainRequest, type ClientRequest, type IncomingMessage } from 'node:http';
import { Agent as TlsAgent, request as tlsRequest } from 'node:https';
import { isIP } from 'node:net';
import {
  AppError,
  NotSentError,
  type Forward,
  type ForwardedRequest,
  type Forwarding,
  type HttpResponse,
} from '@tocsin/kernel';

const CONNECT_MS = 3_000;
/** A list of 100,000 alerts has about 60 MiB. */
const RESPONSE_BYTES_MAX = 256 * 1024 * 1024;
/** These headers describe one connection. The server of the proxy sets its own. */
const NOT_FORWARDED = /^(?:connection|keep-alive|transfer-encoding|upgrade|trailer|content-length|date)$/;

/** `caPem` replaces the public certificate authorities. */
export function forwardingClient(caPem?: string): { readonly forward: Forward; close(): void } {
  const [plain, tls] = [new Agent({ keepAlive: true }), new TlsAgent({ keepAlive: true })];
  const open = ({ body, headers, isRepeatable, method, server, target }: ForwardedRequest): ClientRequest => {
    const { host, port, tlsName } = server;
    // Node.js would send the body of a GET or DELETE without a length, and the server would read it as a request.
    const length = body.length > 0 && { 'content-length': body.length };
    const options = { host, port, method, path: target, headers: { ...headers, ...length } };
    if (tlsName === undefined) return plainRequest({ ...options, agent: isRepeatable && plain });
    const servername = isIP(tlsName) === 0 ? tlsName : '';
    return tlsRequest({ ...options, agent: isRepeatable && tls, servername, ca: caPem });
  };
  return {
    forward: (request) => send(request, open),
    close() {
      plain.destroy();
      tls.destroy();
    },
  };
}

function send(request: ForwardedRequest, open: (request: ForwardedRequest) => ClientRequest): Forwarding {
  let current: ClientRequest | undefined;
  const response = new Promise<IncomingMessage>(function attempt(resolve, reject) {
    const outgoing = (current = open(request));
    const isConnected = watchConnecting(outgoing, request.server.tlsName !== undefined);
    let isAnswered = false;
    outgoing.once('response', (incoming) => {
      isAnswered = true;
      resolve(incoming);
    });
    outgoing.on('error', ({ code = '', message }: NodeJS.ErrnoException) => {
      const wasClosedWhileIdle = outgoing.reusedSocket && !isAnswered && /^(?:ECONNRESET|EPIPE)$/.test(code);
      if (wasClosedWhileIdle) attempt(resolve, reject);
      else reject(isConnected() ? new AppError('unavailable', message) : new NotSentError(message || code));
    });
    outgoing.end(request.body);
  }).then(readResponse);
  return { response, cancel: () => void current?.destroy(new Error('no answer')) };
}

/** Limits the time for connecting. Returns a function that tells whether a connection was made. */
function watchConnecting(outgoing: ClientRequest, isTls: boolean): () => boolean {
  let isConnected = outgoing.reusedSocket;
  if (isConnected) return () => true;
  const timer = setTimeout(
    () => outgoing.destroy(new Error(`no connection within ${CONNECT_MS} ms`)),
    CONNECT_MS,
  );
  outgoing.once('close', () => clearTimeout(timer));
  outgoing.once('socket', (socket) =>
    socket.once(isTls ? 'secureConnect' : 'connect', () => {
      isConnected = true;
      clearTimeout(timer);
    }),
  );
  return () => isConnected;
}

async function readResponse(incoming: IncomingMessage): Promise<HttpResponse> {
  const status = incoming.statusCode ?? 502;
  const headers: Record<string, string> = {};
  for (const [name, value = ''] of Object.entries(incoming.headers)) {
    // Only Set-Cookie is a list, and the services set one cookie at a time.
    if (!NOT_FORWARDED.test(name))
      headers[capitalised(name)] = Array.isArray(value) ? (value[0] ?? '') : value;
  }
  if (headers['Content-Type']?.startsWith('text/event-stream'))
    return { status, headers, body: eventsOf(incoming) };
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of incoming as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > RESPONSE_BYTES_MAX)
      throw new AppError('limit', `the response is larger than ${RESPONSE_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return { status, headers, body: Buffer.concat(chunks, length) };
}

const capitalised = (name: string): string => name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase());

const END = { done: true, value: undefined } as const;

/** A broken stream simply ends, so that its client reconnects. A generator could not be ended while it waits. */
function eventsOf(incoming: IncomingMessage): AsyncIterable<string> {
  const chunks = (incoming.setEncoding('utf8') as AsyncIterable<string>)[Symbol.asyncIterator]();
  return {
    [Symbol.asyncIterator]: () => ({
      next: () => chunks.next().catch(() => END),
      return: () => {
        incoming.destroy();
        return Promise.resolve(END);
      },
    }),
  };
}
