/** From the start of the process until it answers. Wall time counts here; the best of several runs is the least disturbed. */
import type { Stage } from '../e2e/support/processes.ts';
import { configuration, cpuSeconds, startServers, type RowOf } from './bench-stage.ts';

const STARTS = 8;

export async function benchStart(stage: Stage, row: RowOf): Promise<void> {
  const config = stage.file('start.yml', configuration('http://127.0.0.1:1/', 'alertname', '1h'));
  for (let count = 0; count < STARTS; count++) {
    for (const { name, process, startedInMs } of await startServers(stage, config)) {
      const keepBest = (what: string, value: number): void => {
        const { values } = row(what, 'ms', false);
        values.set(name, Math.min(value, values.get(name) ?? Infinity));
      };
      keepBest('start until it listens', startedInMs);
      keepBest('start until it listens, CPU', 1_000 * cpuSeconds(process.pid));
      await process.stop();
    }
  }
}
