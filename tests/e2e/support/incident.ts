/**
 * An incident like those that the console is made for: a database is down, everything that needs it fails, and a chat
 * channel that should be notified no longer exists.
 */
import { createServer } from 'node:http';
import { planCluster, startReplica, untilReady, type Replica } from './cluster.ts';
import { HOST, freePort, type Stage } from './processes.ts';

const MINUTE_MS = 60_000;

const configOf = (url: string): string => `route:
  receiver: platform-chat
  group_by: [alertname, service, cluster]
  group_wait: 1s
  group_interval: 1m
  routes:
  - matchers: [severity="critical"]
    receiver: oncall-pager
    continue: true
  - matchers: [team="search"]
    receiver: search-chat
receivers:
- name: platform-chat
  webhook_configs: [{ url: '${url}/platform' }]
- name: oncall-pager
  webhook_configs: [{ url: '${url}/pager' }]
- name: search-chat
  webhook_configs: [{ url: '${url}/gone' }]
inhibit_rules:
- source_matchers: [alertname="PostgresPrimaryDown"]
  target_matchers: [depends_on="orders-db"]
  equal: [cluster]
`;

interface Firing {
  readonly name: string;
  readonly service: string;
  readonly team: string;
  readonly summary: string;
  readonly minutes: number;
  readonly instances?: number;
  readonly severity?: string;
  readonly more?: Readonly<Record<string, string>>;
}

const failing = (service: string, team: string, minutes: number): Firing => ({
  name: 'HighErrorRate',
  service,
  team,
  summary: `${service} answers 38% of requests with an error`,
  minutes,
  instances: 12,
});

const INCIDENT: readonly Firing[] = [
  {
    name: 'PostgresPrimaryDown',
    service: 'orders-db',
    team: 'platform',
    summary: 'Primary of orders-db does not answer; no failover in 2 minutes',
    minutes: 16,
  },
  ...['cart', 'checkout', 'orders', 'billing'].map((service): Firing => ({
    ...failing(service, 'shop', 14),
    more: { depends_on: 'orders-db' },
    instances: 40,
  })),
  failing('search-api', 'search', 14),
  failing('gateway', 'network', 13),
  {
    name: 'CertificateExpiresSoon',
    service: 'gateway',
    team: 'network',
    summary: 'Certificate of api.shop.example.com ends in 12 days',
    minutes: 1807,
    severity: 'warning',
  },
  {
    name: 'BackupMissing',
    service: 'crm-db',
    team: 'platform',
    summary: 'No backup of crm-db for 2 days',
    minutes: 547,
    severity: 'warning',
  },
];

function alertsOf({
  instances = 1,
  minutes,
  more = {},
  name,
  service,
  severity,
  summary,
  team,
}: Firing): readonly object[] {
  return Array.from({ length: instances }, (_, index) => ({
    labels: {
      alertname: name,
      cluster: 'eu-1',
      instance: `${service}-${index + 1}`,
      service,
      severity: severity ?? 'critical',
      team,
      ...more,
    },
    annotations: { summary, runbook_url: `https://runbooks.example.com/${name}` },
    startsAt: new Date(Date.now() - minutes * MINUTE_MS).toISOString(),
    endsAt: new Date(Date.now() + 60 * MINUTE_MS).toISOString(),
  }));
}

interface ShopOptions {
  /** Changes the configuration. */
  readonly edit?: (config: string) => string;
  /** Gets the text of all requests to receivers. */
  readonly onText?: (text: string) => void;
}

/** Starts three replicas, whose receivers work except for one. */
export async function startShop(
  stage: Stage,
  flags: readonly string[] = [],
  { edit = (config) => config, onText }: ShopOptions = {},
): Promise<readonly Replica[]> {
  const port = await freePort();
  const receivers = createServer((request, response) => {
    request.on('data', (chunk) => onText?.(String(chunk)));
    const isGone = request.url === '/gone';
    response.writeHead(isGone ? 404 : 200).end(isGone ? 'channel_not_found' : 'ok');
  });
  await new Promise<void>((listening) => receivers.listen(port, HOST, listening));
  stage.onEnd(() => void receivers.close());
  const config = stage.file('alertmanager.yml', edit(configOf(`http://${HOST}:${port}`)));
  const plans = (await planCluster(['tocsin', 'tocsin', 'tocsin'])).map((plan, index) => ({
    ...plan,
    name: `alertmanager-${index + 1}`,
  }));
  const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config, flags)));
  await untilReady(replicas);
  return replicas;
}

export const incidentAlerts = (): readonly object[] => INCIDENT.flatMap(alertsOf);

export const beginIncident = async (replicas: readonly Replica[]): Promise<void> => {
  const alerts = incidentAlerts();
  await Promise.all(replicas.map((replica) => replica.post('alerts', alerts)));
};
