/** One alertmanager with an incident of any size: 40 rules fire for 50 services, and a tenth of the alerts is inhibited. */
import { planCluster, replicaAt, startReplica, type Replica } from './cluster.ts';
import type { Stage } from './processes.ts';

const BATCH = 1_000;
// Nothing is sent, so that the time goes into the console.
const CONFIG = `route:
  receiver: team-chat
  group_by: [alertname, service]
  group_wait: 3h
  routes:
  - { matchers: [severity="critical"], receiver: oncall-pager, continue: true }
  - { receiver: team-chat }
receivers:
- { name: team-chat, webhook_configs: [{ url: 'http://127.0.0.1:1/' }] }
- { name: oncall-pager, webhook_configs: [{ url: 'http://127.0.0.1:1/' }] }
inhibit_rules:
- source_matchers: [alertname="PostgresPrimaryDown"]
  target_matchers: [team="team-0"]
`;

export const floodAlert = (index: number): object => ({
  labels: {
    alertname: index === 0 ? 'PostgresPrimaryDown' : `HighLatency${Math.floor(index / 50) % 40}`,
    instance: `web-${index}`,
    service: `service-${index % 50}`,
    severity: index % 2_000 < 500 ? 'critical' : 'warning',
    team: `team-${(index + 1) % 10}`,
  },
  annotations: { summary: `web-${index} answers slowly` },
  startsAt: new Date(Date.now() - (index % 60) * 60_000).toISOString(),
  endsAt: new Date(Date.now() + 3_600_000).toISOString(),
});

export async function startFlood(stage: Stage, alerts: number): Promise<Replica> {
  const config = stage.file('flood.yml', CONFIG);
  const plans = await planCluster(['tocsin']);
  const started = plans.map((plan) =>
    startReplica(stage, { ...plan, name: `flood-${alerts}`, gossip: 0 }, [], config),
  );
  const replica = replicaAt(await Promise.all(started), 0);
  for (let first = 0; first < alerts; first += BATCH)
    await replica.post(
      'alerts',
      Array.from({ length: Math.min(BATCH, alerts - first) }, (_, index) => floodAlert(first + index)),
    );
  return replica;
}
