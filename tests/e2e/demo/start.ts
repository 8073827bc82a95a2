/** Starts what `npm start` runs, without a terminal. Keys go to its standard input. */
import { spawn } from 'node:child_process';
import { isFree } from '@tocsin/runtime/testing';
import { until, type Stage } from '../support/processes.ts';

interface Demo {
  log(): string;
  press(keys: string): void;
  /** Waits until the output matches. */
  sees(pattern: RegExp): Promise<unknown>;
  /** Sends the signal and returns the exit code. */
  stop(signal: NodeJS.Signals): Promise<number | null>;
}

/** The console, and 20 ports for each of the three replicas. */
const PORTS = [
  3_000,
  ...[9_080, 9_180, 9_280].flatMap((first) => Array.from({ length: 20 }, (_, index) => first + index)),
];

/**
 * Returns a value for `--port-offset` with which all ports of the demo are free, and below those of `freePort`.
 * Offsets that differ by 20 share no port, so up to five workers of Vitest never choose the same ones.
 */
export function freeOffset(): Promise<number> {
  const ofWorker = 20 * (Number(process.env['VITEST_POOL_ID'] ?? 0) % 5);
  return until('the ports of a demo are free', async () => {
    const offset = 300 * (1 + Math.floor(Math.random() * 18)) + ofWorker;
    const answers = await Promise.all(PORTS.map((port) => isFree(port + offset)));
    return answers.includes(false) ? undefined : offset;
  });
}

export async function startDemo(stage: Stage, offset: number, database = 'files'): Promise<Demo> {
  const flags = [`--port-offset=${offset}`, `--database=${database}`];
  const child = spawn(process.execPath, [stage.script('cli'), 'demo', ...flags], { cwd: stage.dir });
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (log += String(chunk)));
  const exited = new Promise<number | null>((resolve) => child.once('close', resolve));
  const demo: Demo = {
    log: () => log,
    press: (keys) => void child.stdin.write(keys),
    sees: (pattern) => until(String(pattern), () => pattern.test(log) || undefined, 120_000),
    stop: (signal) => {
      child.kill(signal);
      return exited;
    },
  };
  stage.onFail(demo.log);
  stage.onEnd(async () => void (await demo.stop('SIGTERM')));
  await demo.sees(/Try: /);
  return demo;
}
