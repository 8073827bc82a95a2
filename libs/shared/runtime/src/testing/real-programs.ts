/** Starts the database servers of this machine for tests, each in a temporary folder and on a free port. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

const START_MS = 60_000;

/**
 * Returns why tests that need a program cannot run on this machine, and prints it. With CI=true it always
 * returns undefined, so that a missing program fails the tests instead of skipping them.
 */
export function missingProgram(name: string, debianPackage: string): string | undefined {
  if (pathOf(name) !== undefined || process.env['CI'] === 'true') return undefined;
  const notice = `skipped: ${name} is not installed; run apt-get install ${debianPackage}`;
  console.warn(notice);
  return notice;
}

/** Services are often installed in folders that only the PATH of root contains. */
const pathOf = (name: string): string | undefined =>
  [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/usr/local/sbin']
    .map((folder) => join(folder, name))
    .find((path) => existsSync(path));

export interface RunningProgram {
  readonly folder: string;
  /** Ends the program and deletes its folder. */
  remove(): Promise<void>;
}

/** `prepare` may create files in the folder. `isReady` is called until it no longer throws. */
export async function startProgram(
  name: string,
  argumentsIn: (folder: string) => readonly string[],
  isReady: (folder: string) => unknown,
  options: {
    readonly prepare?: (folder: string) => void | Promise<void>;
    readonly env?: (folder: string) => Readonly<Record<string, string>>;
  } = {},
): Promise<RunningProgram> {
  const folder = await mkdtemp(join(tmpdir(), 'tocsin-program-'));
  await options.prepare?.(folder);
  const child = spawn(pathOf(name) ?? name, argumentsIn(folder), {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, ...options.env?.(folder) },
  });
  let output = '';
  child.stderr.on('data', (chunk: Buffer) => (output = (output + String(chunk)).slice(-2_000)));
  const exited = new Promise<void>((resolve) => {
    child.once('error', (cause) => {
      output += cause.message;
      resolve();
    });
    child.once('exit', () => resolve());
  });
  const remove = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
    await rm(folder, { recursive: true, force: true });
  };
  const deadline = Date.now() + START_MS;
  for (;;) {
    try {
      await isReady(folder);
      return { folder, remove };
    } catch {
      await pause(50);
    }
    if (child.exitCode !== null || child.pid === undefined || Date.now() > deadline) {
      await remove();
      throw new Error(`${name} did not start: ${output}`);
    }
  }
}

/** Runs a program to its end. Returns what it prints. */
export function run(name: string, args: readonly string[]): string {
  const { error, status, stderr, stdout } = spawnSync(pathOf(name) ?? name, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${name} failed: ${error?.message ?? stderr}`);
  return stdout;
}
