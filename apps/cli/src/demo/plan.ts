/**
 * @module cli/demo/plan
 *
 * What `npm start` runs: which processes, with which arguments, ports and files. Pure, so that a
 * test can read it.
 */
import { resolve } from 'node:path';
import { AppError } from '@tocsin/kernel';
import { jsonOf, type DocNode, type JsonValue } from '@tocsin/settings';

export interface DemoOptions {
  readonly replicas: number;
  readonly portOffset: number;
  /** Folder of the demo's files, logs and database. */
  readonly folder: string;
  /** Folder that holds the bundled apps, `<app>/main.js`. */
  readonly apps: string;
  readonly databaseUrl: string;
  /** '' when none. */
  readonly prometheusUrl: string;
  readonly rules: readonly string[];
  /** An Alertmanager configuration of the user, and its folder. Undefined for the demo's own. */
  readonly configuration: { readonly content: DocNode; readonly folder: string } | undefined;
}

export interface PlannedPort {
  readonly port: number;
  readonly what: string;
  readonly isUdpToo: boolean;
}

export type Role = 'sink' | 'receivers' | 'alertmanager' | 'scheduler' | 'console';

export interface PlannedProcess {
  readonly name: string;
  readonly role: Role;
  readonly script: string;
  readonly args: readonly string[];
  /** Added to our own environment. Undefined removes a variable. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly ports: readonly PlannedPort[];
  readonly url: string;
}

export interface DemoPlan {
  /** In the order in which they start. They stop in reverse order. */
  readonly processes: readonly PlannedProcess[];
  readonly files: readonly { readonly name: string; readonly text: string }[];
  readonly sinkUrl: string;
  /** The one address that people open. */
  readonly consoleUrl: string;
  readonly alertmanagers: readonly PlannedProcess[];
}

/** In the folder of the demo; created at the first start. */
export const SECRET_FILE = 'cluster.secret';
export const replicasMax = 9;
const HOST = '127.0.0.1';
const DATABASE_URL_FILE = 'database-url';
const RECEIVERS = 2;
const CONSOLE_PORT = 3000;
/** Between the ports of two replicas. */
const STEP = 100;

/** Throws AppError `invalid` naming the option. */
export function demoPlan(options: DemoOptions): DemoPlan {
  if (options.rules.length > 0 && options.prometheusUrl === '') {
    throw AppError.invalid(
      '--rules needs --prometheus=URL, the data source that your rules are evaluated on',
    );
  }
  const port = (base: number, index: number): number => base + options.portOffset + index * STEP;
  const numbers = Array.from({ length: options.replicas }, (_, index) => index);
  const sinkPort = port(9080, 0);
  const sinkUrl = `http://${HOST}:${sinkPort}`;
  const sink: PlannedProcess = {
    name: 'sink',
    role: 'sink',
    script: `${options.apps}/cli/main.js`,
    args: ['sink', `--listen=${HOST}:${sinkPort}`],
    env: {},
    ports: [{ port: sinkPort, what: 'sink', isUdpToo: false }],
    url: sinkUrl,
  };
  const receivers = Array.from({ length: RECEIVERS }, (_, index) => receiversProcess(options, index, port));
  const alertmanagers = numbers.map((index) => alertmanagerProcess(options, index, port, numbers.length));
  const schedulers = numbers.map((index) => schedulerProcess(options, index, port, numbers.length));
  return {
    processes: [
      sink,
      ...receivers,
      ...alertmanagers,
      ...schedulers,
      consoleProcess(options, [...alertmanagers, ...schedulers]),
    ],
    files: files(options, alertmanagers, sinkUrl),
    sinkUrl,
    consoleUrl: consoleUrlOf(options),
    alertmanagers,
  };
}

const withSecret = ({ folder }: DemoOptions): string => `--cluster.secret-file=${folder}/${SECRET_FILE}`;

const consoleUrlOf = ({ portOffset }: DemoOptions): string => `http://${HOST}:${CONSOLE_PORT + portOffset}`;

function consoleProcess(options: DemoOptions, backends: readonly PlannedProcess[]): PlannedProcess {
  const port = CONSOLE_PORT + options.portOffset;
  return {
    name: 'console',
    role: 'console',
    script: `${options.apps}/console/main.js`,
    args: [
      withSecret(options),
      `--web.listen-address=${HOST}:${port}`,
      ...backends.map(({ role, url }) => `--${role}.url=${url}`),
    ],
    env: {},
    ports: [{ port, what: 'console', isUdpToo: false }],
    url: consoleUrlOf(options),
  };
}

type PortOf = (base: number, index: number) => number;

function receiversProcess(options: DemoOptions, index: number, port: PortOf): PlannedProcess {
  const name = `receivers-${index + 1}`;
  const [grpc, http] = [port(9098, index), port(9099, index)];
  return {
    name,
    role: 'receivers',
    script: `${options.apps}/receivers/main.js`,
    args: [
      withSecret(options),
      `--grpc.listen-address=${HOST}:${grpc}`,
      `--http.listen-address=${HOST}:${http}`,
    ],
    env: {},
    ports: [
      { port: grpc, what: `${name} gRPC`, isUdpToo: false },
      { port: http, what: `${name} HTTP`, isUdpToo: false },
    ],
    url: `http://${HOST}:${http}`,
  };
}

function alertmanagerProcess(
  options: DemoOptions,
  index: number,
  port: PortOf,
  count: number,
): PlannedProcess {
  const name = `alertmanager-${index + 1}`;
  const [http, cluster, grpc] = [port(9093, index), port(9094, index), port(9095, index)];
  const peers = Array.from({ length: count }, (_, peer) => port(9094, peer)).filter(
    (peer) => peer !== cluster,
  );
  return {
    name,
    role: 'alertmanager',
    script: `${options.apps}/alertmanager/main.js`,
    args: [
      withSecret(options),
      `--config.file=${options.folder}/alertmanager.yml`,
      `--storage.path=${options.folder}/${name}`,
      `--web.listen-address=${HOST}:${http}`,
      `--web.external-url=${consoleUrlOf(options)}`,
      `--grpc.listen-address=${HOST}:${grpc}`,
      `--cluster.listen-address=${HOST}:${cluster}`,
      `--cluster.peer-name=${name}`,
      ...peers.map((peer) => `--cluster.peer=${HOST}:${peer}`),
      ...Array.from({ length: RECEIVERS }, (_, each) => `--receivers.address=${HOST}:${port(9098, each)}`),
    ],
    env: databaseOf(options),
    ports: [
      { port: http, what: `${name} HTTP`, isUdpToo: false },
      { port: cluster, what: `${name} cluster`, isUdpToo: true },
      { port: grpc, what: `${name} gRPC`, isUdpToo: false },
    ],
    url: `http://${HOST}:${http}`,
  };
}

function schedulerProcess(options: DemoOptions, index: number, port: PortOf, count: number): PlannedProcess {
  const name = `scheduler-${index + 1}`;
  const http = port(9096, index);
  const demoRules = [...Array.from({ length: count }, (_, each) => `alertmanager-${each + 1}`), 'sink'].map(
    (source) => `--rules=${source}=${options.folder}/rules-${source}.yml`,
  );
  return {
    name,
    role: 'scheduler',
    script: `${options.apps}/scheduler/main.js`,
    args: [
      withSecret(options),
      `--http.listen-address=${HOST}:${http}`,
      `--replica=${name}`,
      `--web.external-url=${consoleUrlOf(options)}`,
      `--datasource.file=${options.folder}/datasources.yml`,
      `--storage.path=${options.folder}/${name}`,
      '--rules.alert.resend-delay=15s',
      ...Array.from({ length: count }, (_, each) => `--alertmanager.address=${HOST}:${port(9095, each)}`),
      ...demoRules,
      ...options.rules.map((rules) => `--rules=prometheus=${rules}`),
    ],
    env: databaseOf(options),
    ports: [{ port: http, what: `${name} HTTP`, isUdpToo: false }],
    url: `http://${HOST}:${http}`,
  };
}

/** The URL holds a password, and every user of the machine sees command lines. */
const databaseOf = ({ folder }: DemoOptions): PlannedProcess['env'] => ({
  TOCSIN_DATABASE_URL: undefined,
  TOCSIN_DATABASE_URL__FILE: `${folder}/${DATABASE_URL_FILE}`,
});

function files(
  options: DemoOptions,
  alertmanagers: readonly PlannedProcess[],
  sinkUrl: string,
): readonly { readonly name: string; readonly text: string }[] {
  const sources = [
    ...alertmanagers.map(({ name, url }) => source(name, 'exposition', `${url}/metrics`)),
    source('sink', 'exposition', `${sinkUrl}/metrics`),
    ...(options.prometheusUrl === '' ? [] : [source('prometheus', 'prometheus', options.prometheusUrl)]),
  ];
  return [
    {
      name: 'alertmanager.yml',
      text:
        options.configuration === undefined
          ? alertmanagerYaml(sinkUrl)
          : `${JSON.stringify(withSink(options.configuration, sinkUrl), null, 2)}\n`,
    },
    { name: 'datasources.yml', text: `datasources:\n${sources.join('')}` },
    ...alertmanagers.map(({ name }) => ({
      name: `rules-${name}.yml`,
      text: clusterRules(name, alertmanagers.length),
    })),
    { name: 'rules-sink.yml', text: sinkRules },
    { name: DATABASE_URL_FILE, text: `${options.databaseUrl}\n` },
  ];
}

const source = (name: string, type: string, url: string): string =>
  `  - name: ${name}\n    type: ${type}\n    url: ${JSON.stringify(url)}\n`;

const alertmanagerYaml = (
  sinkUrl: string,
): string => `# Intervals are short so that you see results quickly. The defaults are 30s, 5m and 4h.
route:
  receiver: sink
  group_by: [alertname]
  group_wait: 3s
  group_interval: 15s
  repeat_interval: 1h
  routes:
    # The remaining replicas notice a dead one at slightly different times. Wait for all of them.
    - matchers: [alertname=ClusterMembersMissing]
      group_wait: 10s
receivers:
  - name: sink
    webhook_configs:
      - url: ${sinkUrl}/hook
`;

/**
 * The routes of the user with receivers that only write to the screen. The alerts of the demo are invented, so nobody
 * may be paged for them.
 */
function withSink(
  { content, folder }: NonNullable<DemoOptions['configuration']>,
  sinkUrl: string,
): JsonValue {
  const written = objectOf(jsonOf(content));
  const { global, receivers, templates } = written;
  const kept = ['route', 'inhibit_rules', 'time_intervals', 'mute_time_intervals', 'watchdogs'];
  const { resolve_timeout = '5m' } = objectOf(global);
  return {
    ...Object.fromEntries(Object.entries(written).filter(([name]) => kept.includes(name))),
    global: { resolve_timeout },
    templates: listOf(templates).flatMap((path) => (typeof path === 'string' ? resolve(folder, path) : [])),
    receivers: listOf(receivers).map((receiver) => {
      const settings = Object.entries(objectOf(receiver));
      const isNotifying = settings.some(([name]) => name.endsWith('_configs'));
      return {
        ...Object.fromEntries(settings.filter(([name]) => !name.endsWith('_configs'))),
        ...(isNotifying ? { webhook_configs: [{ url: `${sinkUrl}/hook` }] } : {}),
      };
    }),
  };
}

const objectOf = (value: JsonValue | undefined): Readonly<Record<string, JsonValue>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Readonly<Record<string, JsonValue>>)
    : {};
const listOf = (value: JsonValue | undefined): readonly JsonValue[] =>
  Array.isArray(value) ? (value as readonly JsonValue[]) : [];

const clusterRules = (name: string, count: number): string => `groups:
  - name: cluster seen by ${name}
    interval: 5s
    rules:
      - alert: ClusterMembersMissing
        expr: alertmanager_cluster_members < ${count}
        for: 5s
        labels:
          seen_by: ${name}
          severity: critical
        annotations:
          summary: '{{ $labels.seen_by }} sees {{ $value | humanize }} of ${count} cluster members'
`;

const sinkRules = `groups:
  - name: demo
    interval: 5s
    rules:
      - alert: AlwaysFiring
        expr: tocsin_sink_notifications_total >= 0
        labels:
          severity: none
        annotations:
          summary: 'Fires always: when it stops arriving, alerting is broken'
      - alert: Flapping
        expr: tocsin_demo_square_wave == 1
        labels:
          severity: warning
        annotations:
          summary: Fires for 45 s of every 90 s
`;
