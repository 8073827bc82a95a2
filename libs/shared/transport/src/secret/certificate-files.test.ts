import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ReceiversMethods, type DescribeResponse } from '@tocsin/contracts';
import { messageOf, noMeter, unary } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { afterAll, expect, it } from 'vitest';
import { dialGrpc } from '../grpc/client.ts';
import { serveGrpc } from '../grpc/server.ts';
import { grpcSecurity } from '../testing/grpc-security.ts';
import { credentialsOf } from './certificates.ts';
import { newSecret, readSecrets, type Secrets } from './cluster-secret.ts';

const dir = mkdtempSync(join(tmpdir(), 'tocsin-certificates-'));
afterAll(() => rmSync(dir, { recursive: true }));

/** Writes the files of one service. The certificate authority is derived from `secrets`. */
function write(
  name: string,
  secrets: Secrets,
  serviceName: 'receivers' | 'alertmanager' = 'receivers',
): string {
  const { cert, key, ca } = credentialsOf(secrets, serviceName);
  for (const [file, text] of Object.entries({ cert, key, ca }))
    writeFileSync(join(dir, `${name}.${file}`), text);
  const path = join(dir, `${name}.yml`);
  const lines = ['cert', 'key', 'ca'].map((file) => `${file}_file: ${name}.${file}\n`);
  writeFileSync(path, `${lines.join('')}uri_prefix: tocsin://cluster/\n`);
  return path;
}

const authority = (): Secrets => readSecrets(newSecret());

it('lets services with certificates of the same authority connect, even after renewed files', async () => {
  const [old, fresh] = [authority(), authority()];
  const receivers = write('receivers', old);
  const describe = unary(ReceiversMethods.describe, (_, { serviceName }): DescribeResponse => ({
    integrations: [],
    version: serviceName ?? 'nobody',
    descriptionsJson: '',
  }));
  const serving = await serveGrpc({
    address: '127.0.0.1:0',
    handlers: [describe],
    security: await grpcSecurity('receivers', { tlsConfigFile: receivers }),
    logger: captureLogger(),
    meter: noMeter,
  });
  const ask = async (tlsConfigFile: string): Promise<string> => {
    const security = await grpcSecurity('alertmanager', { tlsConfigFile });
    const link = dialGrpc(serving.address, { service: { security, serviceName: 'receivers' } });
    try {
      return (await link.call(ReceiversMethods.describe, {}, { deadlineMs: 15_000 })).version;
    } catch (error) {
      return messageOf(error);
    } finally {
      link.close();
    }
  };
  expect(await ask(write('alertmanager', old, 'alertmanager'))).toBe('alertmanager');
  const renewed = write('renewed', fresh, 'alertmanager');
  expect(await ask(renewed)).toContain('the other side has no certificate that this service trusts');
  write('receivers', fresh);
  await expect.poll(() => ask(renewed), { timeout: 15_000 }).toBe('alertmanager');
  await serving.stop(0);
});

it.each([
  ['{cert_file: none, key_file: none, ca_file: none, uri_prefix: "a:/"}', 'cert_file'],
  ['{}', 'key_file is missing'],
  ['uri_prefix: spiffe://a/b', 'does not end with a slash'],
  ['certfile: a', 'certfile'],
])('rejects a configuration with %j and names the field', async (text, why) => {
  const path = join(dir, 'bad.yml');
  writeFileSync(path, text);
  const opened = grpcSecurity('receivers', { tlsConfigFile: path });
  await expect(opened).rejects.toThrow(`--grpc.tls-config: ${path}: `);
  await expect(opened).rejects.toThrow(why);
});

it('rejects the certificate of another service at the start', async () => {
  const path = write('wrong', authority(), 'alertmanager');
  await expect(grpcSecurity('receivers', { tlsConfigFile: path })).rejects.toThrow(
    'expected the URI tocsin://cluster/receivers, found URI:tocsin://cluster/alertmanager',
  );
});
