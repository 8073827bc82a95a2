/**
 * Goal: with the same prometheus.yml, a scheduler sends the same alerts as Prometheus, and reports what it ignores.
 * Method: both evaluate the same rules and post to webhooks that stand in for alertmanagers.
 */
import { expect, it } from 'vitest';
import { startCapture, type Capture } from '../support/capture.ts';
import { freePort, has, HOST, programs, stageOfTest, until } from '../support/processes.ts';
import { planScheduler, startScheduler } from '../support/services.ts';

const RULES = `groups:
- name: all
  interval: 1s
  rules:
  - alert: Plain
    expr: vector(1)
    annotations: {all: '{{ $externalLabels.cluster }} {{ $externalLabels.replica }} {{ $externalLabels.unset }}.'}
  - {alert: OfRule, expr: vector(1), labels: {cluster: own, team: '', copy: '{{ $externalLabels.zone }}'}}
  - {alert: OfSeries, expr: 'label_replace(vector(1), "team", "series", "", "")'}
`;

const configFor = ({ url }: Capture, team: string): string => `global:
  evaluation_interval: 15s
  rule_query_offset: 1m
  external_labels:
    cluster: eu-1
    team: ${team}
    replica: 0
    zone: \${ZONE}-$ZONE/$$ZONE
    odd: 'a$ b$1c\${}d$-e\${ZONE f$'
    unset: \${NOT_SET}
rule_files: [rules.yml, 'more-*.yml']
alerting:
  alert_relabel_configs:
  - {source_labels: [cluster, replica], target_label: origin}
  - {action: labeldrop, regex: replica}
  alertmanagers:
  - static_configs: [{targets: ['${new URL(url).host}']}]
    timeout: 1m
`;

type Posted = Pick<Capture['bodies'][number]['alerts'][number], 'labels' | 'annotations'>;

/** Waits until all three alerts were posted with `team` as external label. */
const alertsAt = ({ bodies }: Capture, team: string): Promise<unknown> =>
  until(`the alerts of team ${team}`, () => {
    const posted = (bodies as unknown as readonly Posted[][]).flat();
    const found = Object.entries({ Plain: team, OfRule: team, OfSeries: 'series' }).map(([name, wanted]) =>
      posted.findLast(({ labels }) => labels['alertname'] === name && labels['team'] === wanted),
    );
    return found.includes(undefined)
      ? undefined
      : found.map((each) => [each?.labels, each?.annotations ?? {}]);
  });

it.skipIf(!has('prometheus'))('adds external_labels to alerts as Prometheus does', async (context) => {
  const stage = stageOfTest(context);
  const [ours, theirs] = await Promise.all([startCapture(stage), startCapture(stage)]);
  const write = (team: string): readonly string[] => [
    stage.file('ours.yml', configFor(ours, team)),
    // Debian's Prometheus is too old for this field.
    stage.file('theirs.yml', configFor(theirs, team).replace(/ *rule_query_offset.*\n/, '')),
  ];
  const [ourFile, theirFile] = write('shop');
  const rules = stage.file('rules.yml', RULES);
  stage.file('more-rules.yml', 'groups: []\n');
  const address = `${HOST}:${await freePort()}`;
  const prometheus = await stage.run(
    'prometheus',
    'env',
    [
      'ZONE=a',
      programs.prometheus,
      `--config.file=${theirFile}`,
      `--storage.tsdb.path=${stage.dir}/data`,
      `--web.listen-address=${address}`,
      '--rules.alert.resend-delay=1s',
      // This is the default since Prometheus 3.
      '--enable-feature=expand-external-labels',
    ],
    () => fetch(`http://${address}/-/ready`).then(({ ok }) => ok || Promise.reject(new Error('not ready'))),
  );
  const source = `datasources: [{name: main, type: prometheus, url: 'http://${address}'}]`;
  const dataSources = stage.file('datasources.yml', source);
  const plan = await planScheduler(stage, 'scheduler', { dataSources, rules: [rules], alertmanagers: [] });
  const args = [...plan.args, `--alertmanager.config-file=${ourFile}`];
  const scheduler = await startScheduler(stage, { ...plan, args }, { ZONE: 'a' });
  expect(await alertsAt(ours, 'shop')).toEqual(await alertsAt(theirs, 'shop'));

  const log = scheduler.process.log();
  for (const word of ['NOT_SET', '--evaluation.interval=15s', '--query.offset=1m', '/more-rules.yml'])
    expect(log).toContain(word);
  expect(log).not.toMatch(/rule_files.*\/rules\.yml/);

  write('store');
  for (const process of [prometheus, scheduler.process]) process.signal('SIGHUP');
  expect(await alertsAt(ours, 'store')).toEqual(await alertsAt(theirs, 'store'));
});
