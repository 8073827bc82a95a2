/** Without a database, edits are kept in a folder. Replicas that cannot share one refuse them. */
import { readdirSync, readFileSync, renameSync } from 'node:fs';
import { expect, it } from 'vitest';
import { untilFiring } from '../support/alerts.ts';
import { startConsoleOf } from '../support/cells.ts';
import { planCluster, startReplica, untilReady, webhookConfig } from '../support/cluster.ts';
import { addRule, addTeam, GROUPS, PROVISIONING, send } from '../support/edits.ts';
import { HOST, stageOfTest, until, type Stage } from '../support/processes.ts';
import { brokenRules, planScheduler, startBrokenSource, startScheduler } from '../support/services.ts';
import { startSink } from '../support/sink.ts';

const NOWHERE = 'http://127.0.0.1:1';
const REFUSAL = /^409 .*one of several and has no database.*--database\.url/;

async function planSchedulers(
  stage: Stage,
  count: number,
  alertmanagers: readonly string[],
  ...more: string[]
) {
  const files = brokenRules(stage, await startBrokenSource(stage), []);
  return Promise.all(
    Array.from({ length: count }, async (_, index) => {
      const plan = await planScheduler(stage, `scheduler-${index}`, { ...files, alertmanagers });
      return () => startScheduler(stage, { ...plan, args: [...plan.args, ...more] });
    }),
  );
}

it('keeps the contact point, route and rule of a single replica over kill -9 and a restart', async (context) => {
  const stage = stageOfTest(context);
  const [sink, [plan]] = await Promise.all([
    startSink(stage),
    planCluster(['tocsin'], ['--config.owner=api']),
  ]);
  const [startRules] = await planSchedulers(stage, 1, [`${HOST}:${plan?.grpc}`]);
  if (plan === undefined || startRules === undefined) throw new Error('expected one plan of each');
  const config = stage.file('alertmanager.yml', webhookConfig(NOWHERE));
  const startRouting = () => startReplica(stage, plan, [], config);

  let [alertmanager, scheduler] = await Promise.all([startRouting(), startRules()]);
  for (const answer of await addTeam(alertmanager.url, 'shop', `${sink.url}/hook/hush`))
    expect(answer).toMatch(/^202/);
  for (const [name, end] of [
    ['AfterKill', 'kill'],
    ['AfterStop', 'stop'],
  ] as const) {
    // Only an alertmanager that has been restarted gets the alert.
    await alertmanager.process[end]();
    expect(await addRule(scheduler.url, name, 'broken', 'shop')).toMatch(/^202/);
    await scheduler.process[end]();
    [alertmanager, scheduler] = await Promise.all([startRouting(), startRules()]);
    await untilFiring(sink, [`${name}{team=shop}`]);
    expect(await send('GET', `${scheduler.url}/api/v1/rules`)).toContain(name);
  }

  const folder = `${stage.dir}/${plan.name}/edits`;
  for (const name of readdirSync(folder))
    expect(readFileSync(`${folder}/${name}`, 'utf8')).not.toContain('hush');
  await alertmanager.process.stop();
  renameSync(`${folder}/secret-key`, `${stage.dir}/key`);
  await expect(startRouting()).rejects.toThrow('secret-key is missing or empty');
  const { url } = await startReplica(stage, plan, [], config, [], {
    TOCSIN_SECURITY_SECRET_KEY__FILE: `${stage.dir}/key`,
  });
  expect(await send('GET', `${url}${PROVISIONING}/contact-points`)).toContain('hush');
});

it('loses no confirmed edit of schedulers that share a folder while one of them is killed', async (context) => {
  const stage = stageOfTest(context);
  const starts = await planSchedulers(stage, 3, [], `--storage.edits-path=${stage.dir}/edits`);
  const [victim, ...others] = await Promise.all(starts.map((start) => start()));
  if (victim === undefined) throw new Error('expected three schedulers');
  const confirmed: string[] = [];
  const write = async (url: string, name: string): Promise<void> => {
    expect(await addRule(url, name, 'broken', 'shop')).toMatch(/^202/);
    confirmed.push(name);
  };
  const writeMany = (url: string, prefix: string): readonly Promise<void>[] =>
    Array.from({ length: 20 }, (_, index) => write(url, `${prefix}_${index}_`));
  const ofVictim = writeMany(victim.url, 'Victim');
  await Promise.all([
    Promise.any(ofVictim).then(() => victim.process.kill()),
    ...others.flatMap(({ url }, index) => writeMany(url, `Other${index}`)),
  ]);
  await Promise.allSettled(ofVictim);
  const restarted = await starts[0]?.();
  await write(restarted?.url ?? '', 'AfterTheKill');
  const lists = await Promise.all([restarted, ...others].map((each) => send('GET', each?.url + GROUPS)));
  const names = lists.map((list) => [...list.matchAll(/alert: (\w+)/g)].map(([, name]) => name).toSorted());
  expect(names[0]).toEqual(expect.arrayContaining(confirmed));
  expect(names).toEqual(names.map(() => names[0]));
});

it('refuses edits in a cluster of alertmanagers, also on the one that the others have joined', async (context) => {
  const stage = stageOfTest(context);
  const plans = await planCluster(['tocsin', 'tocsin'], ['--config.owner=api']);
  const config = stage.file('alertmanager.yml', webhookConfig(NOWHERE));
  const replicas = await Promise.all(
    plans.map((plan) => startReplica(stage, plan, plans.slice(0, 1), config)),
  );
  await untilReady(replicas);
  for (const { process, url } of replicas.toReversed()) {
    for (const answer of await addTeam(url, 'shop', NOWHERE)) expect(answer).toMatch(REFUSAL);
    expect(await send('GET', `${url}/api/v2/tocsin/routing`)).toContain('has no database');
    expect(process.log()).toContain('The routing cannot be edited');
    await process.kill();
  }
});

it('refuses edits of rules if the gateway or --cluster.peer names another scheduler', async (context) => {
  const stage = stageOfTest(context);
  const starts = await planSchedulers(stage, 2, [], '--web.enable-rule-api');
  const urls = (await Promise.all(starts.map((start) => start()))).map(({ url }) => url);
  const front = await startConsoleOf(stage, [], urls, [`--alertmanager.url=${NOWHERE}`]);
  const answer = await until('the gateway reaches a scheduler', async () => {
    const text = await addRule(front.url, 'Down', 'broken', 'shop');
    return text.startsWith('503') ? undefined : text;
  });
  expect(answer).toMatch(REFUSAL);

  const files = brokenRules(stage, NOWHERE, []);
  const plan = await planScheduler(stage, 'with-peer', { ...files, alertmanagers: [] });
  const ports = ['grpc', 'cluster'].map((name) => `--${name}.listen-address=${HOST}:0`);
  const { url } = await startScheduler(stage, {
    ...plan,
    args: [...plan.args, ...ports, `--cluster.peer=${HOST}:1`],
  });
  expect(await addRule(url, 'Down', 'broken', 'shop')).toMatch(REFUSAL);
});
