/** With a small heap, a flood of alerts once ended the process, and ended it again at every start. */
import { expect, it } from 'vitest';
import { firing, untilFiring } from '../support/alerts.ts';
import { planCluster, startReplica, untilReady, type Replica } from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { metricOf } from '../support/metrics.ts';
import { stageOfTest, type Stage } from '../support/processes.ts';
import { startSink, type SinkProcess } from '../support/sink.ts';

const SMALL_HEAP = { NODE_OPTIONS: '--max-old-space-size=64' };
const FLOOD = 8_000;
const BATCH = 200;

async function prepare(stage: Stage): Promise<{
  readonly sink: SinkProcess;
  readonly start: (flags: readonly string[], env?: NodeJS.ProcessEnv) => Promise<Replica>;
}> {
  const sink = await startSink(stage);
  const [plan] = await planCluster(['tocsin']);
  if (plan === undefined) throw new Error('no plan');
  const config = stage.file(
    'alertmanager.yml',
    `route:
  receiver: sink
  group_by: [alertname]
  group_wait: 0s
  routes: [{ matchers: ['alertname=Flood'], receiver: nobody }]
receivers:
- name: nobody
- name: sink
  webhook_configs: [{ url: '${sink.url}/hook' }]
`,
  );
  const start = async (flags: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Replica> => {
    const replica = await startReplica(
      stage,
      plan,
      [plan],
      config,
      [...flags, '--cluster.settle-timeout=0s'],
      env,
    );
    await untilReady([replica]);
    return replica;
  };
  return { sink, start };
}

/** Sends 80 MB of alerts. Returns the number of batches that were refused, at least in part. */
async function flood(replica: Replica): Promise<number> {
  let refused = 0;
  for (let from = 0; from < FLOOD; from += BATCH) {
    const alerts = Array.from({ length: BATCH }, (_, n) => ({
      ...firing('Flood'),
      labels: { alertname: 'Flood', instance: `web-${from + n}` },
      annotations: { summary: `${from + n}`.padEnd(10_000, '.') },
    }));
    await replica.post('alerts', alerts).catch((error: unknown) => {
      expect(String(error)).toContain('not enough memory for this new alert');
      refused++;
    });
  }
  return refused;
}

const namesOf = async (replica: Replica): Promise<readonly string[]> =>
  ((await replica.api('alerts?filter=alertname!%3DFlood')) as ReturnType<typeof firing>[])
    .map(({ labels }) => labels['alertname'] ?? '')
    .sort();

it('survives more alerts than its heap can hold, and notifies of others', async (context) => {
  const { sink, start } = await prepare(stageOfTest(context));
  const replica = await start([], SMALL_HEAP);
  expect(await flood(replica)).toBeGreaterThan(0);
  await replica.post('alerts', [firing('Disk')]);
  await untilFiring(sink, ['Disk']);
  await replica.process.stop();
  const again = await start([], SMALL_HEAP);
  expect(await namesOf(again)).toEqual(['Disk']);
  expect(again.process.log()).not.toContain('Not enough memory to restore');
});

it('does not keep the earlier annotations of an alert in memory', async (context) => {
  const { start } = await prepare(stageOfTest(context));
  const replica = await start([], SMALL_HEAP);
  for (let version = 0; version < 70; version++) {
    const annotations = { summary: `${version}`.padEnd(1_000_000, '.') };
    await replica.post('alerts', [{ ...firing('Flood'), annotations }]);
  }
  expect(replica.process.isRunning()).toBe(true);
});

it.for(['files', 'database'])(
  'starts with more alerts in its %s than its heap can hold',
  async (store, context) => {
    if (store === 'database' && !hasPostgres()) context.skip();
    const stage = stageOfTest(context);
    const { sink, start } = await prepare(stage);
    const flags = store === 'database' ? [`--database.url=${(await startDatabase(stage)).url}`] : [];
    const large = await start(flags);
    expect(await flood(large)).toBe(0);
    await large.post('alerts', [firing('Disk')]);
    await large.process.stop();

    const small = await start(flags, SMALL_HEAP);
    expect(small.process.log()).toContain('Not enough memory to restore all alerts');
    expect(await metricOf(small.url, 'tocsin_tenant_memory_full')).toBe(1);
    await small.post('alerts', [firing('Network')]);
    await untilFiring(sink, ['Network']);
    expect(await namesOf(small)).toEqual(['Disk', 'Network']);
    await small.process.stop();

    if (store !== 'database') return;
    expect((await start(flags)).process.log()).toContain(`msg="State restored" alerts=${FLOOD + 2} `);
  },
);
