/** Alerts that the server has never seen, up to the moment when it has written them and rests. */
import type { Stage } from '../e2e/support/processes.ts';
import { batches, configuration, cpuOf, post, startServers, untilIdle, type RowOf } from './bench-stage.ts';

const WARM_UP = 20_000;
const MEASURED = 50_000;
const SIZE = 1_000;

const SHAPES = [
  ['in 100 groups', 'alertname'],
  ['each a group of its own', 'alertname, instance'],
] as const;

export async function benchNewAlerts(stage: Stage, row: RowOf): Promise<void> {
  for (const [what, groupBy] of SHAPES) {
    const config = stage.file('new-alerts.yml', configuration('http://127.0.0.1:1/', groupBy, '1h'));
    // Younger than group_wait, so that nothing is notified meanwhile.
    const startsAt = new Date().toISOString();
    const bodies = batches(0, WARM_UP + MEASURED, SIZE, (number) => `Group${number % 100}`, startsAt);
    for (const server of await startServers(stage, config)) {
      await post(server.url, bodies.slice(0, WARM_UP / SIZE));
      const cpu = await cpuOf(server, async () => {
        await post(server.url, bodies.slice(WARM_UP / SIZE));
        await untilIdle(server);
      });
      row(`POST /api/v2/alerts, new, ${SIZE} a request, ${what}`, 'µs of CPU', false, 0.9).values.set(
        server.name,
        (1e6 * cpu) / MEASURED,
      );
      await server.process.stop();
    }
  }
}
