/**
 * One alert a request while 100,000 others are held: as a sender that has little to say meets a full server.
 * Both servers have answered such requests before, or the first of them would show what compiling costs.
 */
import type { Stage } from '../e2e/support/processes.ts';
import {
  batches,
  configuration,
  cpuSeconds,
  post,
  startServers,
  untilIdle,
  type RowOf,
} from './bench-stage.ts';

const WARM_UP = 4_000;
const KEPT = 100_000;
/** One after the other, and many: CPU time is read in steps of 10 ms. */
const REQUESTS = 1_000;

export async function benchSingle(stage: Stage, row: RowOf): Promise<void> {
  const config = stage.file('single.yml', configuration('http://127.0.0.1:1/', 'alertname', '1h'));
  const group = (number: number): string => `Group${number % 100}`;
  // Younger than group_wait, so that nothing is notified meanwhile.
  const startsAt = new Date().toISOString();
  const bodies = (from: number, count: number, size: number): string[] =>
    batches(from, from + count, size, group, startsAt);
  for (const server of await startServers(stage, config)) {
    const measure = async (what: string, from: number): Promise<void> => {
      const requests = bodies(from, REQUESTS, 1);
      const before = cpuSeconds(server.process.pid);
      await post(server.url, requests, 1);
      const ms = (1_000 * (cpuSeconds(server.process.pid) - before)) / REQUESTS;
      row(`POST of one alert, ${what}`, 'ms of CPU', false).values.set(server.name, ms);
    };
    await post(server.url, bodies(KEPT, WARM_UP, 1), 1);
    await post(server.url, bodies(0, KEPT, 1_000));
    const next = KEPT + WARM_UP;
    await measure(`new, right after ${KEPT} others`, next);
    await measure('the next ones', next + REQUESTS);
    await untilIdle(server);
    await measure('new, later', next + 2 * REQUESTS);
    await measure('sent again', next + 2 * REQUESTS);
    await server.process.stop();
  }
}
