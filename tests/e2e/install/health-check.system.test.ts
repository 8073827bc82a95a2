/** Runs the health check of the image, which needs wget, against real programs. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { makeCertificate } from '../support/certificates.ts';
import { freePort, HOST, stageOfTest, until } from '../support/processes.ts';
import { rootDir } from './isolation.ts';

const USERS = "basic_auth_users: {alice: '$2b$10$8Mdqq5roaLqCLGO.xtcnr.2EWj.aOnbIyfQ6RRs4fXnbn2B2ZfnIy'}\n";
const TLS = 'tls_server_config:\n  cert_file: localhost.pem\n  key_file: localhost.key\n';
const CLIENTS = '  client_auth_type: RequireAndVerifyClientCert\n  client_ca_file: localhost.pem\n';

it('the health check of the image works with a login, TLS, a path prefix and client certificates', async (context) => {
  const stage = stageOfTest(context);
  makeCertificate(stage.dir, 'localhost');
  const config = stage.file('am.yml', 'route: {receiver: a}\nreceivers: [{name: a}]\n');
  const start = async (
    app: 'alertmanager' | 'gateway',
    webConfig: string,
    ...flags: readonly string[]
  ): Promise<number> => {
    const port = await freePort();
    const own =
      app === 'gateway'
        ? []
        : [`--config.file=${config}`, `--storage.path=${stage.dir}/${port}`, '--cluster.listen-address='];
    const web = [
      `--web.listen-address=:${port}`,
      `--web.config.file=${stage.file(`${port}.yml`, webConfig)}`,
    ];
    await stage.app(`${app}-${port}`, app, [...own, ...web, ...flags]);
    return port;
  };
  // The proxy of the container must not get the request.
  const check = (...ports: readonly number[]): ReturnType<typeof stage.call> =>
    stage.call('env', [
      'http_proxy=http://127.0.0.1:1',
      join(rootDir, 'deploy/healthy.sh'),
      ...ports.map(String),
    ]);
  const nobody = await freePort();
  const [notReady, ...ready] = await Promise.all([
    start('gateway', TLS, `--alertmanager.url=http://${HOST}:${nobody}`),
    start('alertmanager', USERS),
    start('alertmanager', TLS + USERS, '--web.external-url=https://alerts.test/am/'),
    start('alertmanager', TLS + CLIENTS),
  ]);
  for (const port of ready)
    await until(`port ${port} is healthy`, async () => (await check(nobody, port)).code === 0 || undefined);
  expect(await check(nobody)).toMatchObject({
    code: 1,
    output: expect.stringContaining('refused') as string,
  });
  const refusal = await until('the gateway answers', async () => {
    const result = await check(notReady);
    return result.output.includes('timed out') ? undefined : result;
  });
  expect(refusal).toMatchObject({ code: 1, output: expect.stringContaining('503') as string });
});
