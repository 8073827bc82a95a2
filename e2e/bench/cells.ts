/**
 * 200 tenants in one cell of three alertmanagers, and in two cells of three. Both installations run at the same time,
 * so that changes in the speed of the machine affect both alike. A replica is idle before the tenants are
 * added. All alerts go through the console service. Afterwards one cell is flooded, and new alerts of the other are
 * timed. `CELLS_SCALE=0.2` shortens the run and its load, to try the benchmark itself. `CELLS_ALERTS=100` gives each
 * tenant 100 alerts instead of 250.
 */
import { setPriority } from 'node:os';
import { cellsOfTenants, startCells, startConsoleOf } from '../support/cells.ts';
import type { Replica } from '../support/cluster.ts';
import { pace, Stage, until } from '../support/processes.ts';
import { configuration, cpuSeconds, memoryMiB, untilIdle, type RowOf } from './bench-stage.ts';
import { serve, textOf } from './rules/world.ts';

const SCALE = Number(process.env['CELLS_SCALE'] ?? 1);
const TENANTS = Array.from({ length: 200 * SCALE }, (_, index) => `t${index}`);
/** 50,000 alerts in all are the size at which docs/operations/sizing.md advises a second cell. */
const ALERTS = Number(process.env['CELLS_ALERTS'] ?? 250);
const GROUPS = Math.ceil(ALERTS / 20);
/** Each of two Prometheus servers sends each alert once a minute. */
const ROUND_MS = 30_000 * SCALE;
const IDLE_MS = 30_000 * SCALE;
const STARTS_AT = new Date().toISOString();
const PROBES = 30 * SCALE;
const GOAL = 0.6;

interface Usage {
  readonly millicores: number;
  readonly mebibytes: number;
}

/** At first, V8 is still compiling, which costs the same for any number of tenants. */
const WINDOWS = ['in the second minute', 'in the fourth minute'] as const;

const mean = (values: readonly number[]): number =>
  values.reduce((sum, each) => sum + each, 0) / values.length;

/** Returns the average of the replicas while `run` runs. */
async function usageOf(replicas: readonly Replica[], run: () => Promise<void>): Promise<Usage> {
  const each = (read: (pid: number) => number): number =>
    mean(replicas.map(({ process }) => read(process.pid)));
  const [startedAt, before, samples] = [performance.now(), each(cpuSeconds), [each(memoryMiB)]];
  const sampling = setInterval(() => samples.push(each(memoryMiB)), 500);
  await run().finally(() => clearInterval(sampling));
  const millicores = ((each(cpuSeconds) - before) * 1e6) / (performance.now() - startedAt);
  return { millicores, mebibytes: mean(samples) };
}

/** It doubles in steps, so it can explain a jump in memory. */
async function youngMiB({ url }: Replica): Promise<number> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return Number(/^nodejs_heap_space_size_total_bytes\{space="new"\} (\d+)/m.exec(metrics)?.[1]) / 2 ** 20;
}

/** Returns the status. */
async function post(url: string, tenant: string, labels: readonly object[]): Promise<number> {
  const endsAt = new Date(Date.now() + 3_600_000).toISOString();
  const annotations = { description: 'p99 over 2s for 5m', summary: 'Latency is high' };
  const given = {
    annotations,
    endsAt,
    startsAt: STARTS_AT,
    generatorURL: 'http://prometheus:9090/graph?g0.expr=up',
  };
  const answer = await fetch(`${url}/api/v2/alerts`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'X-Scope-OrgID': tenant },
    body: JSON.stringify(labels.map((each) => ({ ...given, labels: each }))),
  });
  await answer.arrayBuffer();
  return answer.status;
}

/** Sends the alerts of each tenant `count` times, spread evenly. Each time, one alert of each tenant is new. */
async function resend(url: string, first: number, count: number): Promise<void> {
  for (let round = first; round < first + count; round++) {
    const labels = Array.from({ length: ALERTS }, (_, index) => ({
      alertname: `Rule${index % GROUPS}`,
      instance: `web-${index === 0 ? `new-${round}` : index}:9100`,
      job: 'node',
      severity: 'critical',
    }));
    const startedAt = performance.now();
    for (const [index, tenant] of TENANTS.entries()) {
      const status = await post(url, tenant, labels);
      if (status !== 200) throw new Error(`the alerts of ${tenant} were answered with ${status}`);
      const nextAt = startedAt + ((index + 1) * ROUND_MS) / TENANTS.length;
      await pace(Math.max(0, nextAt - performance.now()));
    }
  }
}

export async function benchCells(_: Stage, row: RowOf): Promise<void> {
  const show: Show = (what, unit, value, goal) =>
    void row(what, unit, false, goal).values.set('tocsin', value);
  // The image sets this, too.
  process.env['MALLOC_ARENA_MAX'] ??= '2';
  const stages = [new Stage(), new Stage()] as const;
  try {
    const [one, two] = [await install(stages[0], [3]), await install(stages[1], [3, 3])];
    const [ofOne, ofTwo] = await Promise.all([measure(one), measure(two)]);
    showFigures('one cell', ofOne, show);
    showFigures('two cells', ofTwo, show);
    await Promise.all(one.cells.flat().map(({ process }) => process.kill()));
    await Promise.all(two.cells.flat().map(untilIdle));
    await flood(two, show);
    for (const when of WINDOWS) {
      const ratio = (figure: keyof Usage): number => ofTwo.above[when][figure] / ofOne.above[when][figure];
      show(`CPU above idle ${when}, two cells against one`, 'times', ratio('millicores'), GOAL);
      show(`memory above idle ${when}, two cells against one`, 'times', ratio('mebibytes'), GOAL);
    }
  } catch (error) {
    for (const stage of stages) console.error(stage.lastLines(5));
    throw error;
  } finally {
    await Promise.all(stages.map((stage) => stage.end()));
  }
}

type Show = (what: string, unit: string, value: number, goal?: number) => void;

interface Installation {
  readonly cells: readonly (readonly Replica[])[];
  /** The address of its console service. */
  readonly url: string;
  /** When each probe was first notified. */
  readonly arrivals: ReadonlyMap<string, number>;
  addTenants(): Promise<void>;
}

interface Figures {
  readonly idle: Usage;
  /** What a replica uses above an idle one. */
  readonly above: Record<(typeof WINDOWS)[number], Usage>;
  readonly youngMebibytes: number;
}

async function install(stage: Stage, sizes: readonly number[]): Promise<Installation> {
  const arrivals = new Map<string, number>();
  const hook = await serve(stage, (request, response) => {
    void textOf(request).then((text) => {
      const probe = /Probe\d+/.exec(text)?.[0];
      if (probe !== undefined && !arrivals.has(probe)) arrivals.set(probe, performance.now());
      response.end();
    });
  });
  const config = configuration(`http://${hook}`, 'alertname', '0s', '30s');
  // This holds the regular load with ease, and lets the flood fill a cell in seconds.
  const args = [
    `--alerts.memory-limit-bytes=${Math.round(128 * 2 ** 20 * SCALE * Math.max(1, ALERTS / 250))}`,
  ];
  const { cells, tenantsFolder } = await startCells(stage, sizes, { config, args });
  const { url } = await startConsoleOf(stage, cells.flat());
  const addTenants = async (): Promise<void> => {
    for (const tenant of TENANTS) stage.file(`${tenantsFolder}/${tenant}.yml`, config);
    const reloaded = await fetch(`${url}/-/reload`, { method: 'POST' });
    if (!reloaded.ok) throw new Error(await reloaded.text());
  };
  return { cells, url, arrivals, addTenants };
}

async function measure(installation: Installation): Promise<Figures> {
  const { cells, url } = installation;
  // A process that has just started is not idle yet.
  await pace(IDLE_MS);
  const idle = await usageOf(cells.flat(), () => pace(IDLE_MS));
  await installation.addTenants();
  await pace(2_000);
  const aboveIdle = async (firstRound: number): Promise<Usage> => {
    const busy = await usageOf(cells.flat(), () => resend(url, firstRound, 2));
    return { millicores: busy.millicores - idle.millicores, mebibytes: busy.mebibytes - idle.mebibytes };
  };
  await resend(url, 0, 2);
  const first = await aboveIdle(2);
  await resend(url, 4, 2);
  const above = { 'in the second minute': first, 'in the fourth minute': await aboveIdle(6) };
  return { idle, above, youngMebibytes: mean(await Promise.all(cells.flat().map(youngMiB))) };
}

function showFigures(name: string, { above, idle, youngMebibytes }: Figures, show: Show): void {
  show(`${name}: CPU of an idle replica`, 'millicores', idle.millicores);
  show(`${name}: memory of an idle replica`, 'MiB', idle.mebibytes);
  for (const when of WINDOWS) {
    show(`${name}: CPU above idle ${when}`, 'millicores', above[when].millicores);
    show(`${name}: memory above idle ${when}`, 'MiB', above[when].mebibytes);
  }
  show(`${name}: young generation of V8 at the end`, 'MiB', youngMebibytes);
}

async function flood({ arrivals, cells: [, flooded = []], url }: Installation, show: Show): Promise<void> {
  const table = await cellsOfTenants(url);
  const tenantIn = (cell: string): string => TENANTS.find((tenant) => table.get(tenant) === cell) ?? '';
  let probes = 0;
  const probe = async (when: string): Promise<void> => {
    const delays: number[] = [];
    for (let count = 0; count < PROBES; count++) {
      const [alertname, sentAt] = [`Probe${probes++}`, performance.now()];
      await post(url, tenantIn('cell-1'), [{ alertname }]);
      delays.push((await until(`${alertname} is notified`, () => arrivals.get(alertname))) - sentAt);
      await pace(100);
    }
    delays.sort((left, right) => left - right);
    show(`delay in the other cell ${when}, median`, 'ms', delays[delays.length >> 1] ?? 0);
    show(`delay in the other cell ${when}, longest`, 'ms', delays.at(-1) ?? 0);
  };
  await probe('before a flood');
  // Cells have machines of their own. Here, the flooded one only gets the CPU time that the other does not want.
  for (const { process } of flooded) setPriority(process.pid, 19);
  const state = { sent: 0, refused: 0, isOver: false };
  const sender = async (): Promise<void> => {
    while (!state.isOver) {
      const labels = Array.from({ length: 500 }, () => ({
        alertname: 'Flood',
        instance: `i${state.sent++}`,
      }));
      if ((await post(url, tenantIn('cell-2'), labels)) === 400) state.refused++;
    }
  };
  const senders = [sender(), sender()];
  try {
    await probe('while the flood fills a cell');
    await until('the flooded cell refuses alerts', () => state.refused || undefined);
    await probe('while the flooded cell is full');
  } finally {
    state.isOver = true;
    await Promise.all(senders);
  }
  show('the flood', 'alerts', state.sent);
}
