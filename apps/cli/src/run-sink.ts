/** Runs `tocsin sink` until the process is stopped. */
import { delay, Lifecycle } from '@tocsin/kernel';
import { logger as openLogger, nodeClock, nodeTimers, superviseProcess } from '@tocsin/runtime';
import { serveHttp } from '@tocsin/transport';
import { notificationSink, type SinkNotification } from './sink.ts';

const SINK_BODY_BYTES_MAX = 16 * 1024 * 1024;
const RED = '\u001b[31m';
const GREEN = '\u001b[32m';
const YELLOW = '\u001b[33m';
const RESET = '\u001b[0m';

export async function runSink(address: string): Promise<void> {
  const logger = openLogger({ level: 'info', format: 'logfmt' });
  const clock = nodeClock();
  const timers = nodeTimers();
  const life = new Lifecycle({ clock, timers, logger });
  const wait = (ms: number): Promise<void> => delay(timers, ms);
  const { handler } = notificationSink(
    () => clock.wall(),
    wait,
    (notification) => void process.stdout.write(`${notificationLine(notification)}\n`),
  );
  const server = await serveHttp({
    addresses: [address],
    handler,
    maxBodyBytes: SINK_BODY_BYTES_MAX,
    logger,
  });
  life.onStop('stop HTTP', 3_000, () => server.stop(1_000));
  for (const listening of server.addresses) logger.info('Listening on', { address: listening });
  superviseProcess({ lifecycle: life, logger });
  await new Promise<never>(() => undefined);
}

function notificationLine(each: SinkNotification): string {
  const time = new Date(each.atMs).toISOString().slice(11, 23);
  const colour = each.isDuplicate ? RED : each.status === 'firing' ? YELLOW : GREEN;
  const what = [...each.firing.map((name) => `+${name}`), ...each.resolved.map((name) => `-${name}`)].join(
    ' ',
  );
  const mark = each.isDuplicate ? ' DUPLICATE' : '';
  return `${time}  ${colour}${each.status.padEnd(8)}${RESET}  ${each.notificationId.slice(0, 8)}${mark}  ${each.reason}  ${what}`;
}
