import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { NotSentError, type ForwardedRequest, type HttpResponse } from '@tocsin/kernel';
import { expect, it, onTestFinished } from 'vitest';
import { makeCertificate } from '../testing/certificate.ts';
import { forwardingClient } from './forward.ts';

async function serve(
  listener: RequestListener,
): Promise<(more?: Partial<ForwardedRequest>) => Promise<HttpResponse>> {
  const listening = createServer(listener).listen(0, '127.0.0.1');
  await once(listening, 'listening');
  const client = forwardingClient();
  onTestFinished(() => {
    client.close();
    listening.close();
  });
  const server = { host: '127.0.0.1', port: (listening.address() as AddressInfo).port, tlsName: undefined };
  return (more) =>
    client.forward({
      server,
      method: 'GET',
      target: '/',
      headers: {},
      body: new Uint8Array(),
      isRepeatable: true,
      ...more,
    }).response;
}

it('repeats a read on a broken connection, but never a write', async () => {
  const seen: string[] = [];
  const send = await serve(({ method = '', socket }, response) => {
    if (seen.push(method) % 2 === 0) socket.destroy();
    else response.end();
  });
  await send();
  expect((await send()).status).toBe(200);
  await expect(send({ method: 'POST', isRepeatable: false })).rejects.not.toBeInstanceOf(NotSentError);
  expect(seen).toEqual(['GET', 'GET', 'GET', 'POST']);
  await expect(send({ server: { host: '127.0.0.1', port: 1, tlsName: undefined } })).rejects.toBeInstanceOf(
    NotSentError,
  );
});

it('does not let the body of a GET become a second request', async () => {
  const send = await serve((request, response) => void request.pipe(response));
  const body = Buffer.from('POST /-/reload HTTP/1.1\r\nHost: x\r\n\r\n');
  expect((await send({ body })).body).toEqual(body);
});

it('rejects a response that was cut off', async () => {
  const send = await serve((_, response) => void response.write('[{', () => response.destroy()));
  await expect(send()).rejects.toThrow('aborted');
});

it('passes events on at once, and closes the connection when the reader leaves', async () => {
  let closed: Promise<unknown> | undefined;
  const send = await serve((_, response) => {
    closed = once(response, 'close');
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: 1\n\n');
  });
  const events = ((await send()).body as AsyncIterable<string>)[Symbol.asyncIterator]();
  expect((await events.next()).value).toBe('data: 1\n\n');
  const waiting = events.next();
  await events.return?.();
  await closed;
  expect((await waiting).done).toBe(true);
});

it("checks the certificate against the configured name, and not against the caller's Host header", async () => {
  const { certificate, key } = makeCertificate('alertmanager.test');
  const listening = createTlsServer({ cert: certificate, key }, (_, response) => response.end()).listen(
    0,
    '127.0.0.1',
  );
  onTestFinished(() => void listening.close());
  await once(listening, 'listening');
  const { port } = listening.address() as AddressInfo;
  const send = (tlsName: string, host: string): Promise<HttpResponse> =>
    forwardingClient(certificate).forward({
      server: { host: '127.0.0.1', port, tlsName },
      method: 'POST',
      target: '/',
      headers: { host },
      body: new Uint8Array(),
      isRepeatable: false,
    }).response;
  expect((await send('alertmanager.test', 'console.test')).status).toBe(200);
  await expect(send('127.0.0.1', 'alertmanager.test')).rejects.toBeInstanceOf(NotSentError);
});
