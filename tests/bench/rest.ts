/** The resident memory of one replica that has no cluster and no alerts. */
import { pace, type Stage } from '../e2e/support/processes.ts';
import { configuration, memoryMiB, startServers, type RowOf } from './bench-stage.ts';

/** By then, the HTTP client is loaded and the first check of the cluster has run. */
const STARTED_MS = 10_000;
/** V8 returns unused memory about 100 seconds after the start. */
const AT_REST_MS = 150_000;

export async function benchRest(stage: Stage, row: RowOf): Promise<void> {
  const config = stage.file('rest.yml', configuration('http://127.0.0.1:1/', 'alertname', '1h'));
  const servers = await startServers(stage, config);
  const measure = (what: string): void => {
    for (const { name, process } of servers) row(what, 'MiB', false).values.set(name, memoryMiB(process.pid));
  };
  await pace(STARTED_MS);
  measure('memory after the start, one replica');
  await pace(AT_REST_MS - STARTED_MS);
  measure('memory at rest, one replica (goal: 65 MiB)');
  for (const { process } of servers) await process.stop();
}
