/** An alertmanager that gets no CPU time for longer than an alert is valid, as a real process. */
import { expect, it } from 'vitest';
import {
  countsOf,
  firing,
  postAlerts,
  postAlertsToReachable,
  untilFiring,
  untilResolved,
} from '../support/alerts.ts';
import { replicaAt, startCluster } from '../support/cluster.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { pace, stageOfTest } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

/** These alerts are valid for seconds, so that the pause need not take minutes. */
const SHORT_MS = 8_000;
const VALID_MS = 4 * 60_000;

it('resolves only the heartbeat if alerts time out during a pause, and notifies of an alert that has waited in the socket', async (context) => {
  const stage = stageOfTest(context);
  const sink = await startSink(stage);
  const replicas = await startCluster(stage, 1, sink.url);
  const { process } = replicaAt(replicas, 0);
  await postAlerts(replicas, [firing('Ready')]);
  await untilFiring(sink, ['Ready']);
  const startsAt = Date.now() - 60_000;
  const repeatOf = (name: string, validMs = SHORT_MS): ReturnType<typeof firing> => ({
    ...firing(name, startsAt),
    endsAt: new Date(Date.now() + validMs).toISOString(),
  });
  await postAlerts(replicas, [repeatOf('DiskFull'), repeatOf('Watchdog')]);
  await untilFiring(sink, ['DiskFull', 'Watchdog']);

  process.signal('SIGSTOP');
  await pace(1_000);
  const waiting = postAlertsToReachable(replicas, [repeatOf('Waiting', VALID_MS)]);
  await pace(SHORT_MS + 2_000);
  process.signal('SIGCONT');
  await waiting;

  await untilFiring(sink, ['Waiting']);
  await untilResolved(sink, ['Watchdog']);
  await untilAllDecided(replicas);
  expect(countsOf(await sink.seen(), ['DiskFull'])).toEqual({ DiskFull: '1 firing, 0 resolved' });
});
