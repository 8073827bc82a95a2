/**
 * @module cli/demo
 *
 * `npm start`: runs a whole cluster on loopback, as separate processes with one database,
 * and shows what happens to notifications when a replica is killed.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { AppError, messageOf, type OutboundHttp, type Logger } from '@tocsin/kernel';
import { createPrivateFile, readTextFile, readYaml } from '@tocsin/runtime';
import { startLocalPostgres } from '@tocsin/storage';
import { newSecret } from '@tocsin/transport';
import { decodeUtf8 } from '@tocsin/wire';
import type { SinkNotification } from '../sink.ts';
import { databaseFolder } from './database-folder.ts';
import { demoPlan, replicasMax, SECRET_FILE, type DemoOptions, type DemoPlan } from './plan.ts';
import { assertFree } from './ports.ts';
import { DemoProcesses } from './processes.ts';
import { notificationLine, screenText, type ScreenMember } from './screen.ts';

const REFRESH_MS = 500;
const CALL_MS = 1_000;
const ANSWER_BYTES_MAX = 16 * 1024 * 1024;
const NOTIFICATIONS_SHOWN_MAX = 200;

export interface DemoInput {
  readonly replicas: string;
  readonly portOffset: string;
  readonly folder: string;
  readonly prometheusUrl: string;
  readonly rules: string;
  readonly configFile: string;
}

/**
 * `apps`: the folder of the bundled programs.
 * Resolves when everything was stopped by a signal. Rejects with AppError when the start fails; nothing runs on then.
 */
export async function runDemo(
  input: DemoInput,
  apps: string,
  http: OutboundHttp,
  logger: Logger,
): Promise<void> {
  const replicas = whole('replicas', input.replicas, 1, replicasMax);
  const portOffset = whole('port-offset', input.portOffset, -2_000, 50_000);
  const folder = resolve(input.folder);
  mkdirSync(folder, { recursive: true });
  const options = {
    replicas,
    portOffset,
    folder,
    apps,
    prometheusUrl: input.prometheusUrl,
    rules: input.rules === '' ? [] : input.rules.split(','),
    configuration: await configurationOf(input.configFile),
  };
  const draft = demoPlan({ ...options, databaseUrl: '' });
  await assertFree(draft.processes.flatMap(({ ports }) => ports));
  process.stdout.write(`Tocsin starts at ${draft.consoleUrl}\n`);
  process.stdout.write('Starting the database ...\n');
  const database = await startLocalPostgres({ dataDir: databaseFolder(folder), logger });
  if (database === undefined)
    process.stdout.write('PostgreSQL is not installed. Each replica stores its state in files\n');
  const plan = demoPlan({ ...options, databaseUrl: database?.url ?? '' });
  // One of them contains the password of the database.
  for (const { name, text } of plan.files) {
    rmSync(join(folder, name), { force: true });
    writeFileSync(join(folder, name), text, { mode: 0o600 });
  }
  await createPrivateFile(join(folder, SECRET_FILE), newSecret());
  const said: string[] = [];
  const isTerminal = process.stdout.isTTY;
  const processes = new DemoProcesses(plan.processes, folder, (line) => {
    said.push(line);
    if (!isTerminal) process.stdout.write(`${line}\n`);
  });
  const stopped = signalled();
  try {
    const startedAt = Date.now();
    process.stdout.write(
      `Starting ${plan.processes.length} processes; their logs are in ${join(folder, 'logs')}\n`,
    );
    await Promise.race([processes.start(), stopped]);
    const view = new View(plan, processes, http, startedAt, said);
    if (!isTerminal) process.stdout.write(`${hints(plan, processes).join('\n')}\n`);
    await view.run(stopped, isTerminal);
  } finally {
    process.stdout.write(
      `\nStopping in order: console, schedulers, alertmanagers, receivers, sink, database\n`,
    );
    await processes.stop();
    await database?.stop();
  }
}

async function configurationOf(file: string): Promise<DemoOptions['configuration']> {
  if (file === '') return undefined;
  const path = resolve(file);
  return { content: readYaml(await readTextFile(path)), folder: dirname(path) };
}

function whole(name: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < min || value > max) {
    throw AppError.invalid(`--${name} ${text}: expected a whole number from ${min} to ${max}`);
  }
  return value;
}

function signalled(): Promise<void> {
  return new Promise((done) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => done());
  });
}

/** Returns what people type to run this program, which depends on how it was installed. */
function ownCommand(): string {
  const [, script = ''] = process.argv;
  if (script.includes('node_modules')) return 'npx tocsin';
  return script.endsWith('.js') ? `node ${relative('.', script)}` : 'tocsin';
}

function hints(plan: DemoPlan, processes: DemoProcesses): readonly string[] {
  const last = plan.alertmanagers.at(-1);
  const pid = processes.states.find((state) => state.plan.name === last?.name)?.pid;
  return [
    `Open ${plan.consoleUrl} to see what is broken and who was notified.`,
    'Try, in another terminal:',
    `  kill -9 ${pid ?? 'PID'}    sends one notification, ClusterMembersMissing, and one when the replica is back`,
    `  amtool --alertmanager.url=${plan.consoleUrl} silence add alertname=Flapping -c demo -a you -d 10m`,
    `  ${ownCommand()} silence list --url=${plan.consoleUrl}    answered by any replica`,
    `  ${ownCommand()} why AlwaysFiring --url=${plan.consoleUrl}    who was notified, and why only once`,
    '  Ctrl-C, then start the demo again: nothing is repeated, nothing forgotten',
  ];
}

class View {
  readonly #plan: DemoPlan;
  readonly #processes: DemoProcesses;
  readonly #http: OutboundHttp;
  readonly #startedAt: number;
  readonly #said: readonly string[];
  readonly #notifications: SinkNotification[] = [];
  #total = 0;
  #duplicates = 0;
  #last = 0;

  constructor(
    plan: DemoPlan,
    processes: DemoProcesses,
    http: OutboundHttp,
    startedAt: number,
    said: readonly string[],
  ) {
    this.#plan = plan;
    this.#processes = processes;
    this.#http = http;
    this.#startedAt = startedAt;
    this.#said = said;
  }

  async run(stopped: Promise<void>, isTerminal: boolean): Promise<void> {
    let isOver = false;
    void stopped.then(() => (isOver = true));
    while (!isOver) {
      const fresh = await this.#fetchNotifications();
      if (isTerminal) await this.#draw();
      else for (const each of fresh) process.stdout.write(`${notificationLine(each)}\n`);
      await Promise.race([stopped, new Promise((next) => setTimeout(next, REFRESH_MS))]);
    }
  }

  async #fetchNotifications(): Promise<readonly SinkNotification[]> {
    const text = await this.#get(`${this.#plan.sinkUrl}/notifications?after=${this.#last}`);
    const all = text === undefined ? [] : (JSON.parse(text) as SinkNotification[]);
    // After a restart, the sink starts again with 1.
    const newest = all.at(-1)?.number ?? this.#last;
    this.#last = Math.max(newest, this.#last);
    this.#total += all.length;
    this.#duplicates += all.filter((each) => each.isDuplicate).length;
    this.#notifications.push(...all);
    this.#notifications.splice(0, this.#notifications.length - NOTIFICATIONS_SHOWN_MAX);
    return all;
  }

  async #draw(): Promise<void> {
    const now = Date.now();
    const states = this.#processes.states;
    const members = await Promise.all(
      states
        .filter(({ plan }) => plan.role === 'alertmanager')
        .map((state) => this.#member(state.plan.url, state.plan.name, state.pid, state.diedAt, now)),
    );
    const text = screenText(
      {
        consoleUrl: this.#plan.consoleUrl,
        sinceStartS: (now - this.#startedAt) / 1000,
        members,
        others: states
          .filter(({ plan }) => plan.role !== 'alertmanager')
          .map(({ plan, pid }) => ({ name: plan.name, pid })),
        notifications: this.#notifications,
        duplicates: this.#duplicates,
        total: this.#total,
        said: this.#said,
        rows: process.stdout.rows,
        columns: process.stdout.columns,
      },
      hints(this.#plan, this.#processes),
    );
    process.stdout.write(`\u001b[H\u001b[2J${text}`);
  }

  async #member(
    url: string,
    name: string,
    pid: number | undefined,
    diedAt: number | undefined,
    now: number,
  ): Promise<ScreenMember> {
    const none = { active: 0, suppressed: 0, unprocessed: 0 };
    const base = { name, pid, deadForS: diedAt === undefined ? undefined : (now - diedAt) / 1000 };
    const [view, metrics] = await Promise.all([
      this.#get(`${url}/api/v2/tocsin/cluster`),
      this.#get(`${url}/metrics`),
    ]);
    if (view === undefined) return { ...base, status: '', position: 0, members: 0, alerts: none };
    const cluster = JSON.parse(view) as {
      readonly status: string;
      readonly position: number;
      readonly members: readonly unknown[];
    };
    const count = (state: string): number =>
      Number(
        new RegExp(`^alertmanager_alerts\\{state="${state}"\\} (\\S+)$`, 'm').exec(metrics ?? '')?.[1] ?? 0,
      );
    return {
      ...base,
      status: cluster.status,
      position: cluster.position,
      members: cluster.members.length,
      alerts: { active: count('active'), suppressed: count('suppressed'), unprocessed: count('unprocessed') },
    };
  }

  /** Undefined while nobody answers. */
  async #get(url: string): Promise<string | undefined> {
    try {
      const answer = await this.#http.send({
        method: 'GET',
        url,
        headers: {},
        timeoutMs: CALL_MS,
        maxBytes: ANSWER_BYTES_MAX,
      });
      return answer.status === 200 ? decodeUtf8(answer.body) : undefined;
    } catch (error) {
      if (error instanceof AppError) return undefined;
      throw new Error(messageOf(error), { cause: error });
    }
  }
}
