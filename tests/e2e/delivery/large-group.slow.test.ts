/** A group that is larger than a gRPC message is notified through separate receivers. */
import { expect, it } from 'vitest';
import { firing, postAlerts } from '../support/alerts.ts';
import { startCapture } from '../support/capture.ts';
import { planCluster, startReplica, untilReady } from '../support/cluster.ts';
import { stageOfTest, until } from '../support/processes.ts';
import { startReceivers } from '../support/services.ts';

const ALERTS = 600;

it('notifies a group of more than 16 MiB with true counts', async (context) => {
  const stage = stageOfTest(context);
  const [all, limited, chat] = await Promise.all([
    startCapture(stage),
    startCapture(stage),
    startCapture(stage),
  ]);
  const receivers = await startReceivers(stage, 'receivers');
  const config = stage.file(
    'alertmanager.yml',
    JSON.stringify({
      route: { receiver: 'team', group_by: ['alertname'], group_wait: '0s' },
      receivers: [
        {
          name: 'team',
          webhook_configs: [{ url: all.url }, { url: limited.url, max_alerts: 100 }],
          discord_configs: [{ webhook_url: chat.url }],
        },
      ],
    }),
  );
  const plans = await planCluster(['tocsin'], [`--receivers.address=${receivers.address}`]);
  const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
  await untilReady(replicas);

  const alerts = Array.from({ length: ALERTS }, (_, at) => ({
    ...firing('Disk'),
    // Only the last alert shows that the zone is not common to all.
    labels: { alertname: 'Disk', instance: String(1000 + at), zone: at === ALERTS - 1 ? 'b' : 'a' },
    annotations: { description: `${at} ${'x'.repeat(30_000)}`, runbook: 'disk' },
  }));
  await postAlerts(replicas, alerts);

  const body = await until('the webhook is notified', () => all.bodies[0]);
  expect(body.alerts.length).toBeGreaterThan(500);
  expect(body.alerts.length + body.truncatedAlerts).toBe(ALERTS);
  expect([body.commonLabels, body.commonAnnotations]).toEqual([{ alertname: 'Disk' }, { runbook: 'disk' }]);
  const first = await until('the webhook with max_alerts is notified', () => limited.bodies[0]);
  expect([first.alerts.length, first.truncatedAlerts, 'notice' in first]).toEqual([100, ALERTS - 100, false]);
  const message = await until('the chat is notified', () => chat.bodies[0]);
  expect(JSON.stringify(message)).toContain(`[FIRING:${ALERTS}] Disk`);
});
