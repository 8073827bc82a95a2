/** Follows docs/operations/move-from-alertmanager.md with a real Prometheus and real Alertmanagers. */
import { expect, it } from 'vitest';
import { untilAllDecided } from '../support/decisions.ts';
import { blocksUnder, replaced, Terminal } from './page.ts';
import { countsOf, firing, sameCounts, untilFiring, untilResolved } from '../support/alerts.ts';
import { peerTimeout, planCluster, webhookConfig, type ReplicaPlan } from '../support/cluster.ts';
import {
  freePort,
  has,
  HOST,
  programs,
  pace,
  stageOfTest,
  until,
  type Running,
} from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

const PAGE = 'move-from-alertmanager.md';
/** The new replicas get `Cause` this much later than the alert that it inhibits, and after their turn to notify. */
const CAUSE_LATE_MS = 9_000;
const START_DELAY_MS = 20_000;
const RULES = `groups:
- name: alarms
  rules:
  - {alert: Inhibited, expr: max(tocsin_sink_alarm) > 0}
  - {alert: Silenced, expr: max(tocsin_sink_alarm) > 0}
  - {alert: Alarm, expr: max(tocsin_sink_alarm) > 0, labels: {alarm: '{{ $value }}'}}
`;
const INHIBITION =
  'inhibit_rules: [{source_matchers: [alertname=Cause], target_matchers: [alertname=Inhibited]}]\n';

it.skipIf(!has('alertmanager') || !has('prometheus'))(
  'moving from Alertmanager and back notifies once of every alert, and keeps silences and inhibitions',
  async (context) => {
    const stage = stageOfTest(context);
    const sink = await startSink(stage);
    const plans = (await planCluster(['real', 'real', 'tocsin', 'tocsin'])).map((plan, index) => ({
      ...plan,
      name: ['old-1', 'old-2', 'new-1', 'new-2'][index] ?? '',
    }));
    const [old, fresh] = [plans.slice(0, 2), plans.slice(2)];
    const hosts = Object.fromEntries(
      plans.flatMap(({ name, web, gossip }) => [
        [`${name}:9093`, `${HOST}:${web}`] as const,
        [`${name}:9094`, `${HOST}:${gossip}`] as const,
      ]),
    );
    const terminal = new Terminal(stage, { ...hosts, '=3m': `=${START_DELAY_MS}ms` });
    const follow = (heading: string): Promise<string> => terminal.follow(PAGE, heading);
    stage.file(
      'alertmanager.yml',
      webhookConfig(sink.url).replace('[alertname]', '[alertname, alarm]') + INHIBITION,
    );

    const start = ({ name, kind }: ReplicaPlan): Promise<Running> => {
      const [command = ''] = blocksUnder(PAGE, kind === 'real' ? 'Start Alertmanager' : 'Start Tocsin');
      const flags = `--storage.path=${name} --web.listen-address=${name}:9093 --cluster.listen-address=${name}:9094`;
      return terminal.start(name, `${command.trim()} ${flags} ${peerTimeout}`);
    };
    const untilMembers = (some: readonly ReplicaPlan[], count: number): Promise<unknown> =>
      until(`${count} members are ready`, async () => {
        for (const { web } of some) {
          const answer = await fetch(`http://${HOST}:${web}/api/v2/status`);
          const { cluster } = (await answer.json()) as {
            cluster: { status: string; peers: readonly object[] };
          };
          if (cluster.status !== 'ready' || cluster.peers.length !== count) return undefined;
        }
        return true;
      });
    const untilFlushed = (some: readonly ReplicaPlan[]): Promise<void> =>
      untilAllDecided(some.map(({ web }) => ({ url: `http://${HOST}:${web}` })));
    const body = JSON.stringify([firing('Cause')]);
    const postCause = async (some: readonly ReplicaPlan[]): Promise<void> => {
      const headers = { 'content-type': 'application/json' };
      for (const { web } of some)
        await fetch(`http://${HOST}:${web}/api/v2/alerts`, { method: 'POST', headers, body });
    };
    let alarm = 0;
    const alarmName = (number: number): string => `Alarm{alarm=${number}}`;
    /** Ends the alert that was notified in the previous step, and starts another one. */
    const nextAlarm = async (): Promise<void> => {
      await fetch(`${sink.url}/alarm/${++alarm}`, { method: 'POST' });
      await untilFiring(sink, [alarmName(alarm)]);
      if (alarm > 1) await untilResolved(sink, [alarmName(alarm - 1)]);
    };

    const oldReplicas = await Promise.all(old.map(start));
    const prometheusConfig = `global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [${stage.file('rules.yml', RULES)}]
scrape_configs: [{job_name: sink, static_configs: [{targets: ['${new URL(sink.url).host}']}]}]
${replaced(blocksUnder(PAGE, 'Send alerts to all four', 'yaml').join(''), hosts)}`;
    const prometheusFlags = [
      `--config.file=${stage.file('prometheus.yml', prometheusConfig)}`,
      `--storage.tsdb.path=${stage.dir}/prometheus`,
      `--web.listen-address=${HOST}:${await freePort()}`,
      '--rules.alert.resend-delay=1s',
    ];
    await stage.run('prometheus', programs.prometheus, prometheusFlags, 'Server is ready');
    await untilMembers(old, 2);
    const silence = (
      await terminal.run('tocsin silence add Silenced -c test --url=http://old-1:9093')
    ).trim();
    await postCause(old);
    await untilFiring(sink, ['Cause']);
    await nextAlarm();

    await follow('Export');
    expect(await terminal.run('cat silences.json')).toContain(silence);
    await follow('Check');

    const newReplicas = await Promise.all(fresh.map(start));
    const cause = pace(CAUSE_LATE_MS).then(() => postCause(fresh));
    await Promise.all([cause, untilMembers(plans, 4), nextAlarm()]);
    // The new replicas flush nothing until their start delay is over.
    await untilFlushed(fresh);
    expect(await follow('Confirm that it has joined')).toMatch(new RegExp(`${silence}.*Cause`, 's'));

    await Promise.all(oldReplicas.map((replica) => replica.stop()));
    await nextAlarm();

    // Only one returns. Two Alertmanagers whose timers differ can notify again of an alert that has just ended.
    await Promise.all([start(old[0] as ReplicaPlan), follow('Give it the firing alerts')]);
    await untilMembers([...old.slice(0, 1), ...fresh], 3);
    await Promise.all(newReplicas.map((replica) => replica.stop()));
    await nextAlarm();

    await untilFlushed(old.slice(0, 1));
    const [ended, ongoing, quiet] = [
      [1, 2, 3].map(alarmName),
      ['Cause', alarmName(4)],
      ['Silenced', 'Inhibited'],
    ];
    expect(countsOf(await sink.seen(), [...ended, ...ongoing, ...quiet])).toEqual({
      ...sameCounts(ended, '1 firing, 1 resolved'),
      ...sameCounts(ongoing, '1 firing, 0 resolved'),
      ...sameCounts(quiet, '0 firing, 0 resolved'),
    });
  },
);
