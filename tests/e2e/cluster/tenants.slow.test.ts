/** Two replicas with real gossip, and tenants that come and go by files. */
import { mkdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { firing, firingNotificationsOf } from '../support/alerts.ts';
import {
  peerTimeout,
  planCluster,
  replicaAt,
  startReplica,
  untilReady,
  webhookConfig,
  type Replica,
} from '../support/cluster.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { stageOfTest, until } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

const TENANTS = ['a', 'b'];

it.concurrent(
  'notifies each tenant once, with its own routes, silences and notification log',
  async (context) => {
    const stage = stageOfTest(context);
    const sink = await startSink(stage);
    const plans = await planCluster(['tocsin', 'tocsin'], [peerTimeout]);
    const write = (replica: string, tenant: string, text: string): string =>
      stage.file(`tenants-${replica}/${tenant}.yml`, text);
    const configOf = (tenant: string): string => webhookConfig(`${sink.url}/${tenant}`);
    const config = stage.file('alertmanager.yml', configOf('default'));
    const start = async (index: number): Promise<Replica> => {
      const plan = plans[index];
      if (plan === undefined) throw new Error(`no replica ${index}`);
      return startReplica(stage, plan, plans, config, [`--tenants.path=${stage.dir}/tenants-${plan.name}`]);
    };
    for (const { name } of plans) {
      mkdirSync(`${stage.dir}/tenants-${name}`);
      for (const tenant of TENANTS) write(name, tenant, configOf(tenant));
    }
    const replicas = await Promise.all(plans.map((_, index) => start(index)));
    await untilReady(replicas);

    const post = async (tenant: string, names: readonly string[], to = replicas): Promise<void> => {
      for (const { url } of to) {
        const answer = await fetch(`${url}/api/v2/alerts`, {
          method: 'POST',
          headers: {
            'Content-Type': 'application/json',
            ...(tenant === '' ? {} : { 'X-Scope-OrgID': tenant }),
          },
          body: JSON.stringify(names.map((name) => firing(name))),
        });
        expect(answer.status, await answer.text()).toBe(200);
      }
    };
    /** How often each tenant's receiver heard of an alert. */
    const heard = async (name: string): Promise<string[]> =>
      firingNotificationsOf(await sink.seen(), name)
        .map(({ path }) => path.split('/')[1] ?? '')
        .toSorted();
    const untilHeard = (name: string, by: string): Promise<true> =>
      until(`${by} is notified of ${name}`, async () =>
        (await heard(name)).includes(by) ? true : undefined,
      );
    const reload = (replica: Replica): Promise<Response> =>
      fetch(`${replica.url}/-/reload`, { method: 'POST' });

    // Made on one replica, known to the other, and only to this tenant.
    const silenced = await stage.tocsin(
      'silence',
      'add',
      `--url=${replicaAt(replicas, 0).url}`,
      '--tenant=a',
      '--comment=e2e',
      'Quiet',
    );
    expect(silenced.code, silenced.output).toBe(0);
    const [other] = [replicaAt(replicas, 1)];
    await until('the silence is everywhere', async () => {
      const { out } = await stage.tocsin('silence', 'query', '-q', `--url=${other.url}`, '--tenant=a');
      return out.includes(silenced.out.trim()) ? true : undefined;
    });
    for (const tenant of ['', ...TENANTS]) await post(tenant, ['Disk', 'Quiet']);
    for (const tenant of ['default', ...TENANTS]) await untilHeard('Disk', tenant);

    // A bad file of one; a new tenant that only the first replica knows yet.
    write('am-0', 'a', 'no configuration');
    write('am-0', 'late', configOf('late'));
    const answer = await reload(replicaAt(replicas, 0));
    expect([answer.status, await answer.text()]).toEqual([500, expect.stringContaining('tenant a: ')]);
    await post('late', ['Disk'], [replicaAt(replicas, 0)]);
    await untilHeard('Disk', 'late');
    write('am-1', 'late', configOf('late'));
    expect((await reload(other)).status).toBe(200);
    await post('late', ['Disk']);

    // A restart remembers each.
    await other.process.stop();
    replicas[1] = await start(1);
    await untilReady(replicas);
    await post('a', ['Disk', 'Quiet', 'Tape']);
    await untilHeard('Tape', 'a');
    await Promise.all([
      untilAllDecided(replicas),
      ...[...TENANTS, 'late'].map((tenant) => untilAllDecided(replicas, { 'X-Scope-OrgID': tenant })),
    ]);
    expect(await heard('Disk')).toEqual(['a', 'b', 'default', 'late']);
    expect(await heard('Quiet')).toEqual(['b', 'default']);
    expect(await heard('Tape')).toEqual(['a']);
    const listed = await stage.tocsin('tenant', 'list', `--url=${replicaAt(replicas, 0).url}`);
    expect(listed.out).toMatch(/^a +3 +3 +1\nb +2 +2 +0$/m);
  },
);
