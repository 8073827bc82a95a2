/** Follows docs/operations/check-high-availability.md. */
import { expect, it } from 'vitest';
import { untilAllDecided } from '../support/decisions.ts';
import { Terminal } from './page.ts';
import { untilFiring } from '../support/alerts.ts';
import {
  peerTimeout,
  planCluster,
  replicaAt,
  startReplica,
  untilReady,
  webhookConfig,
  type ReplicaPlan,
} from '../support/cluster.ts';
import { has, HOST, stageOfTest, until } from '../support/processes.ts';
import { startPrometheus } from '../support/prometheus.ts';
import { startSink } from '../support/sink.ts';

it.skipIf(!has('prometheus'))(
  'the drill notifies once before and after a replica is killed',
  async (context) => {
    const stage = stageOfTest(context);
    const sink = await startSink(stage);
    const plans = await planCluster(['tocsin', 'tocsin', 'tocsin'], [peerTimeout]);
    const addresses = plans.map(({ web }) => `${HOST}:${web}`);
    const prometheus = await startPrometheus(stage, { alertmanagers: addresses });
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
    await untilReady(replicas);
    const terminal = new Terminal(stage, {
      ...Object.fromEntries(addresses.map((address, index) => [`alertmanager-${index + 1}:9093`, address])),
      'http://prometheus:9090': prometheus.url,
    });
    const follow = (heading: string): Promise<string> =>
      terminal.follow('check-high-availability.md', heading);

    expect(await follow('Check the cluster')).toMatch(/am-0.*am-1.*am-2/s);
    expect(await follow('Choose who gets the test alerts')).toContain('sink');
    await follow('Send an alert to all replicas');
    await untilFiring(sink, ['Drill1{team=ops}']);
    await untilAllDecided(replicas);
    const story = await follow('See who sent it');
    expect(new Set(story.match(/am-\d(?=.*delivered)/g))).toEqual(new Set(['am-0']));
    expect(story).toContain('nothing to send: already notified');
    await until('Prometheus lists all replicas', async () => {
      const listed = await follow('Check that Prometheus knows every replica');
      return addresses.every((address) => listed.includes(address)) || undefined;
    });

    await replicaAt(replicas, 0).process.kill();
    await follow('Kill that replica');
    await untilFiring(sink, ['Drill2{team=ops}']);
    const silence = (await follow('Create a silence while it is down')).trim();
    await untilReady([await startReplica(stage, plans[0] as ReplicaPlan, plans, config)], replicas.length);
    await untilAllDecided(replicas);
    const shown = await follow('Start it again');
    expect(shown).toContain(silence);
    expect(shown.match(/delivered/g)).toHaveLength(2);
    expect((await sink.seen()).map(({ firing }) => firing)).toEqual([
      ['Drill1{team=ops}'],
      ['Drill2{team=ops}'],
    ]);
  },
);
