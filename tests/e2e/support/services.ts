/** Starts our schedulers and receivers. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { HOST, freePort, type Running, type Stage } from './processes.ts';

export interface ReceiversProcess {
  readonly address: string;
  /** host:port of its metrics. */
  readonly http: string;
  readonly process: Running;
}

/** Uses a free port if none is given. */
export async function startReceivers(
  stage: Stage,
  name: string,
  env: NodeJS.ProcessEnv = {},
  port?: number,
): Promise<ReceiversProcess> {
  const grpc = port ?? (await freePort());
  const http = `${HOST}:${await freePort()}`;
  const args = [`--grpc.listen-address=${HOST}:${grpc}`, `--web.listen-address=${http}`];
  return { address: `${HOST}:${grpc}`, http, process: await stage.app(name, 'receivers', args, env) };
}

interface SchedulerPlan {
  readonly name: string;
  readonly http: number;
  readonly args: readonly string[];
}

export interface SchedulerProcess {
  readonly url: string;
  readonly process: Running;
  /** The alerts in the format of the Prometheus API. */
  alerts(): Promise<readonly SchedulerAlert[]>;
}
interface SchedulerAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly state: string;
  readonly activeAt: string;
}

export async function planScheduler(
  stage: Stage,
  name: string,
  options: {
    /** Data source file. */
    readonly dataSources: string;
    /** Rule files. */
    readonly rules: readonly string[];
    readonly alertmanagers: readonly string[];
    readonly databaseUrl?: string;
    /** Default: 2s. */
    readonly resendDelay?: string;
  },
): Promise<SchedulerPlan> {
  const http = await freePort();
  const args = [
    `--web.listen-address=${HOST}:${http}`,
    `--cluster.peer-name=${name}`,
    `--datasource.file=${options.dataSources}`,
    `--storage.path=${stage.dir}/${name}`,
    ...(options.databaseUrl === undefined ? [] : [`--database.url=${options.databaseUrl}`]),
    `--rules.alert.resend-delay=${options.resendDelay ?? '2s'}`,
    ...options.rules.map((file) => `--rules=${file}`),
    ...options.alertmanagers.map((address) => `--alertmanager.address=${address}`),
  ];
  return { name, http, args };
}

export async function startScheduler(
  stage: Stage,
  plan: SchedulerPlan,
  env: NodeJS.ProcessEnv = {},
): Promise<SchedulerProcess> {
  const url = `http://${HOST}:${plan.http}`;
  const process = await stage.app(plan.name, 'scheduler', plan.args, env);
  const alerts = async (): Promise<readonly SchedulerAlert[]> => {
    const answer = await fetch(`${url}/api/v1/alerts`);
    return ((await answer.json()) as { data: { alerts: SchedulerAlert[] } }).data.alerts;
  };
  return { url, process, alerts };
}

/** A fake Prometheus that returns a result for every query. */
export async function startBrokenSource(stage: Stage): Promise<string> {
  const result = [{ metric: { __name__: 'broken' }, value: [0, '1'] }];
  const answer = JSON.stringify({ status: 'success', data: { resultType: 'vector', result } });
  const server = createServer((request, response) => {
    request.resume().on('end', () => response.setHeader('Content-Type', 'application/json').end(answer));
  });
  await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
  stage.onEnd(() => void server.close());
  return `http://${HOST}:${(server.address() as AddressInfo).port}`;
}

/**
 * Writes the files of a scheduler whose rules fire two seconds after their first evaluation, and keep firing.
 */
export const brokenRules = (
  stage: Stage,
  sourceUrl: string,
  names: readonly string[],
): { readonly dataSources: string; readonly rules: readonly string[] } => ({
  dataSources: stage.file(
    'datasources.yml',
    JSON.stringify({ datasources: [{ name: 'main', type: 'prometheus', url: sourceUrl }] }),
  ),
  rules: [
    stage.file(
      'rules.yml',
      JSON.stringify({
        groups: names.map((name) => ({
          name,
          interval: '2s',
          rules: [{ alert: name, expr: 'broken', for: '2s' }],
        })),
      }),
    ),
  ],
});
