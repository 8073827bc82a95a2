import { X509Certificate } from 'node:crypto';
import { connect, createServer, type TLSSocket } from 'node:tls';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { credentialsOf, serviceNameOf } from './certificates.ts';
import { newSecret, readSecrets, type Secrets } from './cluster-secret.ts';

const PREFIX = 'tocsin://cluster/';
const secret = (): Secrets => readSecrets(newSecret());

/** Connects two services by TLS and returns the service name that each of them sees. */
async function meet(server: Secrets, client: Secrets): Promise<readonly (string | undefined)[]> {
  const listener = createServer({
    ...credentialsOf(server, 'receivers'),
    requestCert: true,
    rejectUnauthorized: false,
  });
  const accepted = new Promise<TLSSocket>((resolve) => listener.once('secureConnection', resolve));
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const { port } = listener.address() as AddressInfo;
  const dialled = connect({
    port,
    host: '127.0.0.1',
    ...credentialsOf(client, 'alertmanager'),
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  await new Promise((resolve) => dialled.once('secureConnect', resolve));
  const seen = [await accepted, dialled].map((socket) =>
    socket.authorized ? serviceNameOf(socket.getPeerCertificate(), PREFIX) : undefined,
  );
  dialled.destroy();
  listener.close();
  return seen;
}

it('lets processes with the same secret verify the service name of each other', async () => {
  const shared = secret();
  expect(await meet(shared, shared)).toEqual(['alertmanager', 'receivers']);
});

it('does not verify service names between processes with different secrets', async () => {
  expect(await meet(secret(), secret())).toEqual([undefined, undefined]);
});

it('keeps services connected at every step while a secret is replaced', async () => {
  const [old] = secret();
  const [fresh] = secret();
  if (old === undefined || fresh === undefined) throw new Error('no secret');
  const steps = [[old], [old, fresh], [fresh, old], [fresh]];
  for (const [index, step] of steps.entries())
    for (const other of steps.slice(index, index + 2)) {
      expect(await meet(step, other)).toEqual(['alertmanager', 'receivers']);
      expect(await meet(other, step)).toEqual(['alertmanager', 'receivers']);
    }
});

it('creates certificates that are valid even if a clock is wrong', () => {
  const { cert, ca } = credentialsOf(secret(), 'scheduler');
  for (const pem of [cert, ca]) {
    const { validFrom, validTo } = new X509Certificate(pem);
    expect([validFrom, validTo]).toEqual(['Jan  1 00:00:00 2000 GMT', 'Dec 31 23:59:59 2099 GMT']);
  }
});

it('reads the service name only from a URI with the configured prefix', () => {
  const serviceName = (subjectaltname: string): string | undefined =>
    serviceNameOf({ subjectaltname }, 'spiffe://a/tocsin/');
  expect(serviceName('DNS:a.example.org, URI:spiffe://a/tocsin/scheduler')).toBe('scheduler');
  for (const other of [
    '',
    'DNS:spiffe://a/tocsin/alertmanager',
    'URI:spiffe://a/other/alertmanager',
    'URI:spiffe://a/tocsin/alertmanager/other',
    'DNS:"a, URI:spiffe://a/tocsin/alertmanager, b"',
  ])
    expect(serviceName(other)).toBeUndefined();
});
