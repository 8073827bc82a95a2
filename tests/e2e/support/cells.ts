/** Starts cells of alertmanagers that share a database, and a gateway in front of them. */
import { mkdirSync } from 'node:fs';
import type { CellList } from '@tocsin/api';
import type { DebianPostgres } from '@tocsin/storage/testing';
import { planCluster, replicaAt, startReplica, untilReady, type Replica } from './cluster.ts';
import { startDatabase } from './database.ts';
import { freePort, HOST, until, type Running, type Stage } from './processes.ts';
import { Relay } from './relay.ts';

/** This is only for tests that hang. It is far longer than a lease and two repeats of a sender. */
const LIMIT_MS = 240_000;

/** Waits for something that may take a lease, or the next repeat of a sender. */
export const eventually = (what: string, isTrue: () => Promise<boolean> | boolean): Promise<true> =>
  until(what, async () => (await isTrue()) || undefined, LIMIT_MS, 500);

export interface Cell {
  readonly name: string;
  readonly replicas: readonly Replica[];
  /** Starts the replicas with the folders and ports that they had before. */
  start(): Promise<void>;
  kill(): Promise<void>;
  /** Does nothing unless this cell was named as `relayed`. */
  setDatabaseReachable(isReachable: boolean): void;
}

export interface Installation {
  readonly database: DebianPostgres;
  readonly cells: readonly Cell[];
  /** Starts the next of cell-1, cell-2 and so on. */
  addCell(size: number): Promise<Cell>;
  /** Tenants that are added while all cells run are spread over them at once. */
  addTenants(tenants: readonly string[]): Promise<void>;
}

export async function startCells(
  stage: Stage,
  sizes: readonly number[],
  { config, relayed }: { config: string; relayed?: string | undefined },
): Promise<Installation> {
  const database = await startDatabase(stage);
  mkdirSync(`${stage.dir}/routings`);
  const file = stage.file('alertmanager.yml', config);
  const cells: Cell[] = [];

  const addCell = async (size: number): Promise<Cell> => {
    const name = `cell-${cells.length + 1}`;
    const planned = await planCluster(Array<'tocsin'>(size).fill('tocsin'));
    const plans = planned.map((plan) => ({ ...plan, name: `${name}-${plan.name}` }));
    const [relay, url] = [new Relay(stage), new URL(database.url)];
    if (name === relayed) url.port = String(await relay.add('database', Number(url.port)));
    const args = [
      `--cell.name=${name}`,
      `--cluster.label=${name}`,
      `--database.url=${url.href}`,
      `--tenants.path=${stage.dir}/routings`,
    ];
    const cell = {
      name,
      replicas: [] as readonly Replica[],
      start: async () => {
        cell.replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, file, args)));
      },
      kill: async () => void (await Promise.all(cell.replicas.map(({ process }) => process.kill()))),
      setDatabaseReachable: (isReachable: boolean) =>
        isReachable ? relay.heal() : relay.blockOutgoing('database'),
    };
    await cell.start();
    cells.push(cell);
    return cell;
  };

  const untilAllShow = async (what: string, isTrue: (list: CellList) => boolean): Promise<void> => {
    for (const { name, url } of replicasOf(cells))
      await eventually(`${name} shows that ${what}`, async () => isTrue(await cellListOf(url)));
  };

  const addTenants = async (tenants: readonly string[]): Promise<void> => {
    for (const tenant of tenants) stage.file(`routings/${tenant}.yml`, config);
    const reload = async ({ url }: Replica): Promise<void> => {
      const reloaded = await fetch(`${url}/-/reload`, { method: 'POST' });
      if (!reloaded.ok) throw new Error(await reloaded.text());
    };
    await Promise.all(replicasOf(cells).map(reload));
    await untilAllShow('all tenants are placed', (list) =>
      tenants.every((tenant) => list.tenants.some(({ cell, name }) => name === tenant && cell !== null)),
    );
    await untilReadable(replicaAt(replicasOf(cells), 0).url, tenants);
  };

  for (const size of sizes) await addCell(size);
  for (const { replicas } of cells) await untilReady(replicas);
  await untilAllShow(
    'all cells are up',
    (list) => list.cells.filter(({ state }) => state === 'up').length === sizes.length,
  );
  return { database, cells, addCell, addTenants };
}

export const replicasOf = (cells: readonly Cell[]): readonly Replica[] =>
  cells.flatMap(({ replicas }) => replicas);

export const asTenant = (tenant: string): Record<string, string> => ({ 'X-Scope-OrgID': tenant });

/** Reads a path below /api/v2 for a tenant, or posts the body to it. Rejects unless that succeeds. */
export async function callAs<T>(tenant: string, url: string, path: string, body?: unknown): Promise<T> {
  const answer = await fetch(`${url}/api/v2/${path}`, {
    headers: { 'Content-Type': 'application/json', ...(tenant === '' ? {} : asTenant(tenant)) },
    // Prometheus waits as long.
    signal: AbortSignal.timeout(10_000),
    ...(body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
  });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${text}`);
  return (text === '' ? undefined : JSON.parse(text)) as T;
}

export const cellListOf = (url: string): Promise<CellList> => callAs('', url, 'tocsin/cells');

/** Returns the tenants of a cell, without the default tenant. */
export const tenantsIn = ({ tenants }: CellList, cell: Cell): readonly string[] =>
  tenants.filter((each) => each.cell === cell.name && each.name !== '').map(({ name }) => name);

export async function untilReadable(url: string, tenants: readonly string[]): Promise<void> {
  for (const tenant of tenants)
    await until(`${tenant} can be read`, () => callAs(tenant, url, 'silences'), LIMIT_MS, 200);
}

export async function startConsoleOf(
  stage: Stage,
  alertmanagers: readonly Replica[],
  schedulerUrls: readonly string[] = [],
  more: readonly string[] = [],
): Promise<{ readonly url: string; readonly process: Running }> {
  const address = `${HOST}:${await freePort()}`;
  const process = await stage.app('gateway', 'gateway', [
    `--web.listen-address=${address}`,
    ...alertmanagers.map(({ url }) => `--alertmanager.url=${url}`),
    ...schedulerUrls.map((url) => `--scheduler.url=${url}`),
    ...more,
  ]);
  return { url: `http://${address}`, process };
}
