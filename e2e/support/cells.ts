/** Starts cells of alertmanagers that share a database, and a console service in front of them. */
import { mkdirSync } from 'node:fs';
import { planCluster, startReplica, untilReady, type Replica } from './cluster.ts';
import { startDatabase } from './database.ts';
import { freePort, HOST, type Running, type Stage } from './processes.ts';

interface Installation {
  /** The replicas of cell-1, cell-2 and so on. */
  readonly cells: readonly (readonly Replica[])[];
  /** The folder of the tenants' configurations, relative to the stage. */
  readonly tenantsFolder: string;
}

export async function startCells(
  stage: Stage,
  sizes: readonly number[],
  { config, tenants = {}, args = [] }: { config: string; tenants?: Record<string, string>; args?: string[] },
): Promise<Installation> {
  const { url } = await startDatabase(stage);
  const names = sizes.map((_, index) => `cell-${index + 1}`);
  const tenantsFolder = 'routings';
  mkdirSync(`${stage.dir}/${tenantsFolder}`);
  for (const [tenant, text] of Object.entries(tenants)) stage.file(`${tenantsFolder}/${tenant}.yml`, text);
  const file = stage.file('alertmanager.yml', config);
  const cells: (readonly Replica[])[] = [];
  for (const [index, cell] of names.entries()) {
    const planned = await planCluster(Array<'tocsin'>(sizes[index] ?? 0).fill('tocsin'));
    const plans = planned.map((plan) => ({ ...plan, name: `${cell}-${plan.name}` }));
    const ofCell = [
      `--cell.name=${cell}`,
      `--cell.initial=${names.join()}`,
      `--cluster.label=${cell}`,
      ...plans.map(({ grpc }) => `--cell.address=${HOST}:${grpc}`),
    ];
    const more = [`--database.url=${url}`, `--tenants.path=${stage.dir}/${tenantsFolder}`, ...args];
    if (names.length > 1) more.push(...ofCell);
    cells.push(await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, file, more))));
  }
  await Promise.all(cells.map((replicas) => untilReady(replicas)));
  return { cells, tenantsFolder };
}

export async function startConsoleOf(
  stage: Stage,
  alertmanagers: readonly Replica[],
  schedulerUrls: readonly string[] = [],
  more: readonly string[] = [],
): Promise<{ readonly url: string; readonly process: Running }> {
  const address = `${HOST}:${await freePort()}`;
  const process = await stage.app('console', 'console', [
    `--web.listen-address=${address}`,
    ...alertmanagers.map(({ url }) => `--alertmanager.url=${url}`),
    ...schedulerUrls.map((url) => `--scheduler.url=${url}`),
    ...more,
  ]);
  return { url: `http://${address}`, process };
}

/** Returns the cell that leads each tenant, as a replica or the console service reports it. */
export async function cellsOfTenants(url: string): Promise<ReadonlyMap<string, string>> {
  const answer = await fetch(`${url}/api/v2/tocsin/cells/tenants/table`);
  const { tenants } = (await answer.json()) as { tenants: { tenant: string; cell: string }[] };
  return new Map(tenants.map(({ cell, tenant }) => [tenant, cell]));
}
