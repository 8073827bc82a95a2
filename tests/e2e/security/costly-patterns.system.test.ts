/**
 * A silence of 300 patterns, 30 KB in all, once kept the main thread busy for half a minute, ended every
 * replica that it reached, and ended each again after its restart. A real Alertmanager takes it and passes it on.
 */
import { expect, it } from 'vitest';
import { firing } from '../support/alerts.ts';
import { planCluster, startReplica, untilReady, webhookConfig } from '../support/cluster.ts';
import { has, stageOfTest, until } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

const matchers = Array.from({ length: 300 }, (_, index) => ({
  name: 'alertname',
  value: `((\\pL{1,30}7){1,30}|b${index}|.+)`,
  isRegex: true,
  isEqual: true,
}));

it.runIf(has('alertmanager'))(
  'keeps notifying when a real Alertmanager sends a silence with too expensive patterns, also after a restart',
  async (context) => {
    const stage = stageOfTest(context);
    const sink = await startSink(stage);
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const plans = await planCluster(['tocsin', 'real']);
    const start = (index: number): ReturnType<typeof startReplica> => {
      const plan = plans[index];
      if (plan === undefined) throw new Error(`no replica ${index}`);
      return startReplica(stage, plan, plans, config);
    };
    let tocsin = await start(0);
    const real = await start(1);
    await untilReady([tocsin, real]);

    const silence = {
      matchers,
      startsAt: new Date().toISOString(),
      endsAt: new Date(Date.now() + 3_600_000).toISOString(),
      createdBy: 'mallory',
      comment: 'quiet',
    };
    await expect(tocsin.post('silences', silence)).rejects.toThrow('needs too much work');
    const { silenceID } = (await real.post('silences', silence)) as { readonly silenceID: string };

    const expectAlive = async (alertname: string): Promise<void> => {
      await until('the silence is active', async () => {
        const [found] = (await tocsin.api('silences')) as { readonly status: { readonly state: string } }[];
        return found?.status.state === 'active' ? true : undefined;
      });
      await tocsin.post('alerts', [firing(alertname)]);
      await until(`a notification about ${alertname}`, async () =>
        (await sink.seen()).some((seen) => seen.firing.includes(alertname)) ? true : undefined,
      );
      expect(tocsin.process.log()).toContain('Silence has no effect');
    };
    await expectAlive('Disk');
    await tocsin.process.stop();
    tocsin = await start(0);
    await expectAlive('Network');

    await tocsin.api(`silence/${silenceID}`, { method: 'DELETE' });
    await until('the real Alertmanager knows that it has ended', async () => {
      const { status } = (await real.api(`silence/${silenceID}`)) as { readonly status: { state: string } };
      return status.state === 'expired' ? true : undefined;
    });
  },
);

it('logs why it ends a process whose main thread hangs', async (context) => {
  const stage = stageOfTest(context);
  const [plan] = await planCluster(['tocsin']);
  if (plan === undefined) throw new Error('no plan');
  const block = stage.file('block.mjs', "process.on('SIGUSR2', () => { for (;;); });\n");
  const config = stage.file('alertmanager.yml', webhookConfig('http://127.0.0.1:9'));
  const replica = await startReplica(stage, plan, [plan], config, [], { NODE_OPTIONS: `--import=${block}` });
  // The thread that watches the main thread also runs the gossip.
  await untilReady([replica]);
  replica.process.signal('SIGUSR2');
  expect(await replica.process.exited).toBe('SIGKILL');
  expect(replica.process.log()).toMatch(
    /level=error msg="The main thread has not run for 30 seconds; ending the process/,
  );
});
