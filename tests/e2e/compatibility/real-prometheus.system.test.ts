/** Real rules on real series: Debian's Prometheus before our alertmanagers, and behind our schedulers. */
import { describe, expect, it } from 'vitest';
import {
  firingNotificationsOf,
  resolvedNotificationsOf,
  untilFiring,
  untilResolved,
} from '../support/alerts.ts';
import { replicaAt, startCluster, untilReady } from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { foreignStage, withoutLoopback } from '../support/foreign.ts';
import { startGauge } from '../support/gauge.ts';
import { has, until } from '../support/processes.ts';
import { startPrometheus } from '../support/prometheus.ts';
import { planScheduler, startReceivers, startScheduler, type SchedulerProcess } from '../support/services.ts';
import { startSink } from '../support/sink.ts';

describe.skipIf(!has('prometheus'))('with the real Prometheus', () => {
  it.concurrent(
    'two alertmanagers notify once when an alert of Prometheus fires, and once when it is resolved',
    async (context) => {
      const stage = await foreignStage(context);
      const [sink, gauge] = await Promise.all([startSink(stage), startGauge(stage)]);
      const replicas = await startCluster(stage, 2, sink.url);
      await startPrometheus(stage, {
        scrape: [gauge.address],
        alertmanagers: replicas.map(({ url }) => new URL(url).host),
        rules: `groups:
- name: switch
  rules:
  - alert: SwitchedOn
    expr: test_switch == 1
    for: 2s
    annotations:
      summary: '{{ $labels.job }} is at {{ $value }}'
`,
      });
      await untilReady(replicas);
      gauge.set(1);
      await until('the notification arrives', async () =>
        (await sink.seen()).length > 0 ? true : undefined,
      );
      await untilAllDecided(replicas);
      const [alert] = (await replicaAt(replicas, 1).api('alerts')) as {
        annotations: unknown;
        generatorURL: string;
      }[];
      expect(alert?.annotations).toEqual({ summary: 'others is at 1' });
      expect(alert?.generatorURL).toContain('/graph?g0.expr=test_switch');
      gauge.set(0);
      await until('the sink hears the end', async () => ((await sink.seen()).length > 1 ? true : undefined));
      await untilAllDecided(replicas);
      const name = `SwitchedOn{instance=${gauge.address},job=others}`;
      expect(
        (await sink.seen()).map(({ status, firing, resolved }) => ({ status, firing, resolved })),
      ).toEqual([
        { status: 'firing', firing: [name], resolved: [] },
        { status: 'resolved', firing: [], resolved: [name] },
      ]);
    },
  );

  it.concurrent('rules can read the alerts of a scheduler, as with Prometheus itself', async (context) => {
    const stage = await foreignStage(context);
    // InfoInhibitor is a rule of kube-prometheus.
    const text = `groups:
- name: a
  interval: 1s
  rules:
  - alert: DiskInfo
    expr: label_replace(vector(1), "namespace", "shop", "", "")
    labels: {severity: info, empty: '{{ "" }}', at: '{{ toTime 0 }} or {{ (toTime 0).Local }}', value: 'is {{ $value }}'}
  - alert: Soon
    expr: vector(2)
    for: 1h
- name: b
  interval: 1s
  rules:
  - alert: InfoInhibitor
    expr: ALERTS{severity="info"} == 1 unless on (namespace) ALERTS{alertname!="InfoInhibitor", severity=~"warning|critical", alertstate="firing"} == 1
    labels: {severity: none}
`;
    const [own, other] = await Promise.all([
      startPrometheus(stage, { isReceiver: true }),
      startPrometheus(stage, { rules: text, name: 'other' }),
    ]);
    const source = `{name: main, type: prometheus, url: '${own.url}', remote_write_path: /api/v1/write}`;
    const plan = await planScheduler(stage, 's-0', {
      dataSources: stage.file('datasources.yml', `datasources: [${source}]\n`),
      rules: [stage.file('rules.yml', text)],
      alertmanagers: ['127.0.0.1:9'],
    });
    await startScheduler(stage, plan);
    const seriesIn = async ({ url }: { readonly url: string }): Promise<readonly unknown[]> => {
      const answer = await fetch(`${url}/api/v1/query?query=sort(%7B__name__%3D~"ALERTS.*"%7D)`);
      const { data } = (await answer.json()) as { data: { result: { metric: Record<string, string> }[] } };
      return data.result.map(({ metric }) => JSON.stringify(Object.entries(metric).toSorted())).toSorted();
    };
    await until('InfoInhibitor fires in both', async () => {
      const both = await Promise.all([seriesIn(own), seriesIn(other)]);
      return both.every((series) => series.length === 6) ? true : undefined;
    });
    expect(await seriesIn(own)).toEqual(await seriesIn(other));
  });

  it.skipIf(!hasPostgres()).concurrent(
    'schedulers evaluate rules with it, notify once, and continue after they were killed',
    async (context) => {
      const stage = await foreignStage(context);
      const [sink, gauge, database, receivers] = await Promise.all([
        startSink(stage),
        startGauge(stage),
        startDatabase(stage),
        startReceivers(stage, 'receivers'),
      ]);
      const [replicas, prometheus] = await Promise.all([
        startCluster(stage, 2, sink.url, [
          `--receivers.address=${withoutLoopback(receivers.address)}`,
          `--database.url=${database.url}`,
        ]),
        startPrometheus(stage, { scrape: [gauge.address] }),
      ]);
      const rules = stage.file(
        'rules.yml',
        `groups:
- name: real
  interval: 1s
  rules:
  - alert: PrometheusIsUp
    expr: up{job="prometheus"} == 1
    for: 2s
    annotations: {summary: '{{ $labels.instance }} is at {{ $value | humanize }}'}
  - alert: LongPending
    expr: up{job="prometheus"} == 1
    for: 1h
  - alert: SwitchedOn
    expr: sum by (job) (test_switch) > 0
`,
      );
      const dataSources = stage.file(
        'datasources.yml',
        `datasources:\n- name: main\n  type: prometheus\n  url: ${prometheus.url}\n`,
      );
      const options = {
        dataSources,
        rules: [rules],
        alertmanagers: replicas.map(({ grpc }) => withoutLoopback(grpc)),
        databaseUrl: database.url,
        // Alerts must stay valid while no scheduler runs, even on a slow machine.
        resendDelay: '15s',
      };
      const plans = [await planScheduler(stage, 's-0', options), await planScheduler(stage, 's-1', options)];
      const start = (): Promise<SchedulerProcess[]> =>
        Promise.all(plans.map((plan) => startScheduler(stage, plan)));
      const first = await start();
      const isUp = `PrometheusIsUp{instance=${prometheus.url.slice('http://'.length)},job=prometheus}`;
      await untilFiring(sink, [isUp]);
      const before = await activeAt(first);
      const [alert] = (await replicaAt(replicas, 0).api('alerts?filter=alertname=PrometheusIsUp')) as {
        startsAt: string;
        annotations: unknown;
      }[];
      expect(alert?.annotations).toMatchObject({ summary: expect.stringMatching(/ is at 1$/) as string });

      await Promise.all(first.map(({ process }) => process.kill()));
      gauge.set(1);
      const second = await start();
      await untilFiring(sink, ['SwitchedOn{job=others}']);
      gauge.set(0);
      await untilResolved(sink, ['SwitchedOn{job=others}']);
      // Schedulers that start a second apart first see an alert at different times, and the database keeps one of them.
      expect(before).toEqual(expect.arrayContaining([...(await activeAt(second))]));
      for (const replica of replicas) {
        expect(await replica.api('alerts?filter=alertname=PrometheusIsUp')).toMatchObject([
          { startsAt: alert?.startsAt },
        ]);
      }
      await untilAllDecided(replicas);
      const seen = await sink.seen();
      expect(firingNotificationsOf(seen, isUp).map(({ reason }) => reason)).toHaveLength(1);
      expect(resolvedNotificationsOf(seen, isUp)).toEqual([]);
      expect(seen.filter(({ isDuplicate }) => isDuplicate)).toEqual([]);
      expect(seen).toHaveLength(3);
    },
  );
});

/** activeAt of the two rules that stay, as each scheduler shows it; all firing or pending as they should be. */
async function activeAt(schedulers: readonly SchedulerProcess[]): Promise<readonly string[]> {
  const all = await Promise.all(
    schedulers.map((scheduler) =>
      until('both alerts are active', async () => {
        const alerts = await scheduler.alerts();
        const shown = ['PrometheusIsUp firing', 'LongPending pending'].map((wanted) => {
          const found = alerts.find(({ labels, state }) => `${labels['alertname']} ${state}` === wanted);
          return found === undefined ? undefined : `${wanted} since ${found.activeAt}`;
        });
        return shown.includes(undefined) ? undefined : shown.map(String);
      }),
    ),
  );
  return all.flat();
}
