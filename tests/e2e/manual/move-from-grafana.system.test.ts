/** Follows docs/operations/move-from-grafana.md. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { untilAllDecided } from '../support/decisions.ts';
import { blocksUnder, Terminal } from './page.ts';
import { silence } from '../support/alerts.ts';
import { startGrafana } from '../support/grafana.ts';
import { freePort, has, HOST, stageOfTest, until } from '../support/processes.ts';
import { startPrometheus } from '../support/prometheus.ts';
import { startSink } from '../support/sink.ts';

const PAGE = 'move-from-grafana.md';
/** This is one second more than `group_interval`. */
const WATCH_SECONDS = 4;
/** The path of the exported contact point. It would lose its end if the dollar sign were not doubled. */
const TOCSIN = '/toc$in';

it.skipIf(!has('alertmanager') || !has('prometheus'))(
  'moving from Grafana and back notifies once of every alert, from the system that has its rule',
  async (context) => {
    const stage = stageOfTest(context);
    const sink = await startSink(stage);
    const prometheus = await startPrometheus(stage, { scrape: [new URL(sink.url).host] });
    await fetch(`${sink.url}/alarm/1`, { method: 'POST' });
    await until(
      'Prometheus has data',
      async () =>
        (await (await fetch(`${prometheus.url}/api/v1/query?query=tocsin_sink_alarm`)).text()).includes(
          '"1"',
        ) || undefined,
    );
    const grafana = await startGrafana(stage, {
      token: 'glsa_example',
      prometheusUrl: prometheus.url,
      sinkUrl: sink.url,
      contactPointUrl: sink.url + TOCSIN,
      rules: {
        Disk: 'tocsin_sink_alarm != bool 2',
        Cpu: 'tocsin_sink_alarm == bool 2',
        Noisy: 'tocsin_sink_alarm > bool 1',
      },
      newerRules: { Newer: 'tocsin_sink_alarm > bool 1' },
    });
    await silence(grafana.alertmanager, 'Noisy');

    const address = async (): Promise<string> => `${HOST}:${await freePort()}`;
    const [web, grpc, scheduler, front] = [
      await address(),
      await address(),
      await address(),
      await address(),
    ];
    const terminal = new Terminal(stage, {
      'https://grafana.example.org': grafana.url,
      'tocsin:3000': front,
      '127.0.0.1:9093': web,
      '127.0.0.1:9095': grpc,
      '127.0.0.1:9096': scheduler,
    });
    symlinkSync(join(import.meta.dirname, '../../../deploy'), join(stage.dir, 'deploy'));
    const variables = `${blocksUnder(PAGE, 'Move from Grafana Alerting').join('')}export WATCH_SECONDS=${WATCH_SECONDS}\n`;
    const follow = (heading: string, replacements = {}): Promise<string> =>
      terminal.run(variables + blocksUnder(PAGE, heading).join(''), replacements);
    const notifications = async (): Promise<readonly string[]> =>
      (await sink.seen()).map(({ path, status, firing, resolved }) => {
        const [name] = [...firing, ...resolved].join().split('{');
        return `${path === TOCSIN ? 'Tocsin' : path === '/hook' ? 'Grafana' : path}: ${name} ${status}`;
      });
    const expected: string[] = [];
    const untilNotified = async (...more: readonly string[]): Promise<void> => {
      expected.push(...more);
      await until(more.join(), async () => (await sink.seen()).length >= expected.length || undefined);
      expect((await notifications()).toSorted()).toEqual(expected.toSorted());
    };
    const inTocsin = (table: string): readonly string[] => table.match(/(?<=^tocsin\t)\w+/gm) ?? [];
    await untilNotified('Grafana: Disk firing');

    await follow('Export', { '&decrypt=true': '' });
    await expect(follow('Check')).rejects.toThrow(/BROKEN.*password.*decrypt=true/);
    await follow('Export');
    expect(await follow('Check')).not.toContain('environment variables');

    const [alertmanager, gateway] = blocksUnder(PAGE, 'Start the alertmanager and the gateway')
      .join('')
      .split('\n');
    await terminal.start(
      'alertmanager',
      `${alertmanager} --web.listen-address=${web} --cluster.listen-address=`,
    );
    await terminal.start('gateway', `${gateway} --web.listen-address=${front}`);
    await until(
      'the gateway is ready',
      async () => (await fetch(`http://${front}/api/v2/status`)).ok || undefined,
    );
    await follow('Keep Tocsin silent');
    const command = blocksUnder(PAGE, 'Start the scheduler').join('').trim();
    await terminal.start('scheduler', `${command} --web.listen-address=${scheduler}`);
    await until(
      'both agree',
      async () => /Disk\tfiring, ok\tfiring, ok/.exec(await follow('Compare')) ?? undefined,
    );

    await follow('Copy the silences');
    const unreachable = { 'tocsin:3000': await address(), 'switch.sh tocsin': 'switch.sh tocsin --force' };
    await expect(follow('Move the rules', unreachable)).rejects.toThrow('Failed to connect');
    expect(inTocsin(await follow('Move the rules'))).toEqual(['Cpu', 'Noisy']);
    await fetch(`${sink.url}/alarm/2`, { method: 'POST' });
    await untilNotified('Grafana: Disk resolved', 'Tocsin: Cpu firing', 'Grafana: Newer firing');
    expect(inTocsin(await follow('Move the rules'))).toEqual(['Cpu', 'Disk', 'Noisy']);

    expect(inTocsin(await follow('Go back'))).toEqual(['Cpu']);
    await fetch(`${sink.url}/alarm/3`, { method: 'POST' });
    await untilNotified('Grafana: Disk firing', 'Tocsin: Cpu resolved');
    await untilAllDecided([{ url: `http://${web}` }, grafana.alertmanager]);
    await untilNotified();

    const forced = await follow('Move the rules', { 'switch.sh tocsin': 'switch.sh tocsin --force' });
    expect(inTocsin(forced)).toEqual(['Cpu', 'Disk', 'Noisy']);
    await untilNotified('Tocsin: Disk firing');
  },
);
