/**
 * kill -9 in the middle of notifications. Two classes of repeats are counted apart: of notifications
 * that were in flight at the kill (each may come twice, since anything better would risk a loss), and
 * of those that were answered before (never).
 */
import { expect, it } from 'vitest';
import { firing, postAlertsToReachable, untilFiring } from '../support/alerts.ts';
import { replicaAt, startCluster, untilReady, type Replica } from '../support/cluster.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { pace, stageOfTest, until, type Stage } from '../support/processes.ts';
import { startReceivers, type ReceiversProcess } from '../support/services.ts';
import type { Storage } from '../support/storage.ts';
import { startSink, type Seen, type SinkProcess } from '../support/sink.ts';

const GROUPS = 60;
const SINK_SLOW_MS = 300;
/** A request that was sent before the kill may be read by a busy sink so much later. */
const SINK_LAG_MS = 200;
/** Between two alerts, so that at any moment some notifications are done, some in flight, some not begun. */
const STAGGER_MS = 50;
/** Delivered ones before the kill. */
const DONE_AT_KILL = 15;

interface World {
  readonly sink: SinkProcess;
  readonly receivers: readonly ReceiversProcess[];
  readonly replicas: readonly Replica[];
}

async function startWorld(stage: Stage, storage: Storage): Promise<World> {
  const [sink, storageFlags, ...receivers] = await Promise.all([
    startSink(stage),
    storage(stage),
    startReceivers(stage, 'receivers-0'),
    startReceivers(stage, 'receivers-1'),
  ]);
  const replicas = await startCluster(stage, 3, sink.url, [
    ...receivers.map(({ address }) => `--receivers.address=${address}`),
    ...storageFlags,
  ]);
  await untilReady(replicas);
  await sink.setBehaviour({ slowMs: SINK_SLOW_MS });
  return { sink, receivers, replicas };
}

const names = Array.from({ length: GROUPS }, (_, index) => `Group${index}`);

async function postAll(replicas: readonly Replica[]): Promise<void> {
  for (const name of names) {
    await postAlertsToReachable(replicas, [firing(name)]);
    await pace(STAGGER_MS);
  }
}

/** Notification ids that this replica holds for delivered. */
async function deliveredBy(replica: Replica): Promise<ReadonlySet<string>> {
  const { events } = (await replica.api('tocsin/events?type=delivered&limit=1000')) as {
    events: readonly { decision: { notificationId: string } }[];
  };
  return new Set(events.map(({ decision }) => decision.notificationId));
}

interface Fault {
  readonly atMs: number;
  /** Notification ids that were delivered before. */
  readonly delivered: ReadonlySet<string>;
}

/** Kills when enough is done. */
async function killInTheMiddle({ replicas }: World, kill: () => Promise<void> | undefined): Promise<Fault> {
  const delivered = await until('some notifications are delivered', async () => {
    const ids = await deliveredBy(replicaAt(replicas, 0));
    return ids.size >= DONE_AT_KILL ? ids : undefined;
  });
  await kill();
  return { atMs: Date.now(), delivered };
}

interface Repeats {
  readonly ofDelivered: number;
  readonly ofInFlight: number;
  /** For notifications that began after the kill, when everything worked again. */
  readonly ofLater: number;
}

function repeatsOf(seen: readonly Seen[], { atMs, delivered }: Fault): Repeats {
  const count = { ofDelivered: 0, ofInFlight: 0, ofLater: 0 };
  for (const { notificationId } of seen.filter(({ isDuplicate }) => isDuplicate)) {
    const first = seen.find((each) => each.notificationId === notificationId);
    if (delivered.has(notificationId)) count.ofDelivered += 1;
    else if (first !== undefined && first.atMs - SINK_SLOW_MS - SINK_LAG_MS <= atMs) count.ofInFlight += 1;
    else count.ofLater += 1;
  }
  return count;
}

/** Everything arrives in spite of the fault; says how the repeats are spread. */
async function expectNoLoss(what: string, world: World, fault: Fault): Promise<void> {
  await untilFiring(world.sink, names);
  await untilAllDecided(world.replicas);
  const seen = await world.sink.seen();
  const repeats = repeatsOf(seen, fault);
  console.log(
    `kill -9 of ${what}: ${fault.delivered.size} delivered before; repeats ${JSON.stringify(repeats)}`,
  );
  expect(repeats).toMatchObject({ ofDelivered: 0, ofLater: 0 });
  expect(seen).toHaveLength(GROUPS + repeats.ofInFlight);
}

export function crashTests(storage: Storage): void {
  it.concurrent(
    'kill -9 of the first alertmanager loses no notification, and only repeats those in flight',
    async (context) => {
      const world = await startWorld(stageOfTest(context), storage);
      const posting = postAll(world.replicas);
      const fault = await killInTheMiddle(world, () => replicaAt(world.replicas, 0).process.kill());
      await posting;
      await expectNoLoss('position 0', world, fault);
    },
  );

  it.concurrent(
    'kill -9 of a receivers replica loses no notification, and only repeats those in flight',
    async (context) => {
      const world = await startWorld(stageOfTest(context), storage);
      const posting = postAll(world.replicas);
      const fault = await killInTheMiddle(world, () => world.receivers[0]?.process.kill());
      await posting;
      await expectNoLoss('a receivers replica', world, fault);
    },
  );
}
