/** Starts what `npm start` runs, without a terminal. Keys go to its standard input. */
import { spawn } from 'node:child_process';
import { until, type Stage } from '../support/processes.ts';

interface Demo {
  log(): string;
  press(keys: string): void;
  /** Waits until the output matches. */
  sees(pattern: RegExp): Promise<unknown>;
  /** Sends the signal and returns the exit code. */
  stop(signal: NodeJS.Signals): Promise<number | null>;
}

/** Offsets that differ by 20 share no port with each other or with a default demo, and stay below `freePort`. */
export const OFFSETS = { demo: 3_020, tutorial: 3_040, portInUse: 3_060, system: 3_080 } as const;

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
