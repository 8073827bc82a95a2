/** Contact points that Terraform edits, with real replicas and a real database. */
import { expect, it } from 'vitest';
import { countsOf, firing, postAlerts, untilFiring } from '../support/alerts.ts';
import { planCluster, replicaAt, startReplica, untilReady, webhookConfig } from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { stageOfTest } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

const PATH = '/api/v1/provisioning/contact-points';

it.skipIf(!hasPostgres())(
  'sends notifications to a contact point that was created on another replica',
  async (context) => {
    const stage = stageOfTest(context);
    const [sink, database] = await Promise.all([startSink(stage), startDatabase(stage)]);
    const flags = [`--database.url=${database.url}`, '--security.secret-key=phrase', '--config.owner=api'];
    const plans = await planCluster(['tocsin', 'tocsin'], flags);
    const config = stage.file('alertmanager.yml', webhookConfig('http://127.0.0.1:1'));
    const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
    await untilReady(replicas);

    const point = { uid: 'team', name: 'team', type: 'webhook', settings: { url: `${sink.url}/hook` } };
    const [first, second] = [replicaAt(replicas, 0), replicaAt(replicas, 1)];
    const made = await fetch(second.url + PATH, {
      method: 'POST',
      body: JSON.stringify(point),
    });
    expect([made.status, await made.json()]).toEqual([202, expect.objectContaining(point)]);
    await expect
      .poll(async () => (await fetch(first.url + PATH)).json(), { timeout: 10_000 })
      .toHaveLength(1);

    const routed = await fetch(`${first.url}/api/v1/provisioning/policies`, {
      method: 'PUT',
      body: JSON.stringify({ receiver: 'team', group_wait: '1s' }),
    });
    expect(routed.status).toBe(202);
    // Reading makes a replica load the latest edits.
    await fetch(second.url + PATH);
    await postAlerts([first], [firing('Down')]);
    await untilFiring(sink, ['Down']);
    expect(countsOf(await sink.seen(), ['Down'])).toEqual({ Down: '1 firing, 0 resolved' });
  },
);
