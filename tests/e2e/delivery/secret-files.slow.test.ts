/** Separate services: the files with the secrets of receivers are where the alertmanager runs. */
import { statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { firing, postAlerts } from '../support/alerts.ts';
import { planCluster, replicaAt, startReplica, untilReady, webhookConfig } from '../support/cluster.ts';
import { stageOfTest, until } from '../support/processes.ts';
import { startReceivers } from '../support/services.ts';
import { startSink } from '../support/sink.ts';

it('doctor names a missing secret file, and notifications work as soon as it exists', async (context) => {
  const stage = stageOfTest(context);
  const sink = await startSink(stage);
  const receivers = await startReceivers(stage, 'receivers');
  const secret = `${stage.dir}/url`;
  const config = webhookConfig('http://unused').replace('url: http://unused/hook', `url_file: ${secret}`);
  const plans = await planCluster(['tocsin'], [`--receivers.address=${receivers.address}`]);
  const replicas = await Promise.all(
    plans.map((plan) => startReplica(stage, plan, plans, stage.file('alertmanager.yml', config))),
  );
  await untilReady(replicas);
  const { process, url } = replicaAt(replicas, 0);
  const line = `webhook_configs[0]: url_file: ${secret}: no such file`;
  expect(process.log()).toContain(line);
  const doctor = await stage.tocsin('doctor', '-ojson', `--url=${url}`);
  expect(doctor).toMatchObject({ code: 1, out: expect.stringContaining('"secret-file"') as string });
  expect(doctor.out).toContain(line);

  await postAlerts(replicas, [firing('First')]);
  await until('the log names the file', () =>
    Promise.resolve(/Notify for alerts failed.*no such file/.test(process.log()) ? true : undefined),
  );
  const untilSeen = (path: string, name: string): Promise<true> =>
    until(`${path} is notified of ${name}`, async () =>
      (await sink.seen()).some((each) => each.path === path && each.firing.includes(name)) ? true : undefined,
    );
  stage.file('url', `${sink.url}/one\n`);
  await untilSeen('/one', 'First');
  stage.file('url', `${sink.url}/two\n`);
  await postAlerts(replicas, [firing('Second')]);
  await untilSeen('/two', 'Second');
  expect((await stage.tocsin('doctor', `--url=${url}`)).code).toBe(0);
  expect(statSync(`${stage.dir}/${plans[0]?.name ?? ''}`).mode & 0o777).toBe(0o700);
});
