/**
 * Follows docs/operations/kube-prometheus.md. prometheus-operator does not run here, so this file does its part: it
 * starts the alertmanagers with the operator's flags, and writes the rule files and the configuration of Prometheus.
 */
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { condaProgram } from '@tocsin/tools/conda-programs';
import { parse } from 'yaml';
import { rootDir, step } from '../install/isolation.ts';
import type { Texts } from '../install/kubernetes/api.ts';
import { blocksUnder, Terminal } from '../manual/page.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { until, type Stage } from '../support/processes.ts';
import { containerOf, manifestsIn, type Manifest, type PodSpec } from './manifests.ts';
import { countNotifications, OUTSIDE, Platform, type Machine } from './platform.ts';

const PAGE = 'kube-prometheus.md';
const PROMETHEUS = 'kube-prometheus-stack-prometheus';
const PROMETHEUS_URL = `http://${OUTSIDE}:9090`;
const INTERVAL = '3s';
const LIMIT_MS = 120_000;
const CORPUS = process.env['CORPUS_DIR'] ?? join(rootDir, '../shared/corpus');
/** The alarm needs a recording rule. Its label tells its alerts apart. */
const TEAM_RULES = `groups:
  - name: team
    rules:
      - { record: 'sink:alarm:max', expr: max(tocsin_sink_alarm) }
      - { alert: Alarm, expr: 'sink:alarm:max > 0', labels: { alarm: '{{ $value }}' } }
      - { alert: Hint, expr: vector(1), labels: { severity: info, namespace: shop } }`;

interface RuleFile {
  readonly groups: readonly {
    readonly name: string;
    readonly rules: readonly { readonly alert?: string }[];
  }[];
}
interface Rule {
  readonly name: string;
  readonly type: string;
  readonly health: string;
}

export async function checkKubePrometheus(stage: Stage): Promise<void> {
  const platform = await Platform.start(stage);
  const pods = (prefix: string): readonly Machine[] =>
    [...platform.machines].filter(({ name }) => name.startsWith(prefix));
  const addresses = (prefix: string): readonly string[] => pods(prefix).map(({ address }) => address);
  const dns: Machine['dns'] = () => ({
    [PROMETHEUS]: [OUTSIDE],
    'alertmanager-operated': addresses('alertmanager'),
    ...Object.fromEntries(
      pods('alertmanager').map((pod) => [`${pod.name}.alertmanager-operated`, [pod.address]]),
    ),
    'tocsin-scheduler': addresses('scheduler'),
    tocsin: addresses('gateway'),
  });
  const addPods = (...names: readonly string[]): readonly Machine[] =>
    names.map((name) => platform.addMachine(name, dns));
  const alertmanagers = addPods('alertmanager-0', 'alertmanager-1');
  const ruleFiles = Object.fromEntries(
    [...rulesOfKubePrometheus(), parse(TEAM_RULES) as RuleFile].map((file, index) => [
      `monitoring-${index}.yaml`,
      textOf(file),
    ]),
  );
  const expectOneNotificationEach = async (...expected: readonly string[]): Promise<void> => {
    for (const text of expected)
      await until(
        `${text} is notified`,
        async () => Object.keys(await countNotifications()).find((alert) => alert.includes(text)),
        LIMIT_MS,
      );
    await untilAllDecided(addresses('alertmanager').map((address) => ({ url: `http://${address}:9093` })));
    // Alerts that differ only in their external labels would be the same alert twice.
    const alerts = Object.entries(await countNotifications()).flatMap(([alert, count]) =>
      Array<string>(count).fill(alert.replaceAll(/[, ]*prometheus\w*=[^,}]*/g, '')),
    );
    deepEqual(alerts, [...new Set(alerts)]);
  };

  await step('step 1: the drop-in image notifies once', async () => {
    const { alertmanager } = valuesUnder<{ alertmanager: { alertmanagerSpec: { image: Texts } } }>(
      '1. Replace the image',
    );
    const image = alertmanager.alertmanagerSpec.image['repository'] ?? '';
    await Promise.all(alertmanagers.map((pod) => startAlertmanager(platform, pod, image)));
    const { address } = await platform.untilMembers(alertmanagers);
    // The operator's sidecar does this after each change.
    equal((await fetch(`http://${address}:9093/-/reload`, { method: 'POST' })).status, 200);
    await configurePrometheus(stage, { alertmanagers, ruleFiles });
    await expectOneNotificationEach(
      'Hint',
      ...(existsSync(CORPUS) ? ['Watchdog', 'InfoInhibitor', 'KubeAPIDown'] : []),
    );
  });

  const terminal = new Terminal(stage);
  const [scheduler, otherScheduler, front] = addPods('scheduler-0', 'scheduler-1', 'gateway') as [
    Machine,
    Machine,
    Machine,
  ];
  let manifests: readonly Manifest[] = [];
  const specOf = <Spec>(kind: string, name: string): Spec =>
    manifests.find((each) => each.kind === kind && each.metadata.name === name)?.spec as Spec;
  await step('step 2: the schedulers agree with Prometheus, and nobody is notified again', async () => {
    symlinkSync(join(rootDir, 'deploy'), join(stage.dir, 'deploy'));
    const [values = ''] = blocksUnder(PAGE, 'Start the schedulers', 'yaml');
    // Only the interval and the ingress differ from the page.
    const ingress =
      'ingress: { enabled: true, host: example.org, path: /tocsin }\nsecurity: { publishWithoutLogin: true }';
    stage.file('tocsin-values.yaml', values.replace('=30s', `=${INTERVAL}`) + ingress);
    terminal.define('helm', `shift 2; exec ${condaProgram('helm')} template "$@" > manifests.yaml`);
    await terminal.follow(PAGE, 'Start the schedulers');

    manifests = manifestsIn(platform.read('manifests.yaml'));
    // The operator divides large rule sets among several ConfigMaps.
    const ruleMaps = Object.entries(ruleFiles).map(([file, text], index) => ({
      kind: 'ConfigMap',
      metadata: { name: `prometheus-${PROMETHEUS}-rulefiles-${index}` },
      data: { [file]: text },
    }));
    const all = [...manifests, ...manifestsIn(ruleMaps.map((each) => JSON.stringify(each)).join('\n---\n'))];
    const start = (pod: Machine): Promise<void> => {
      const { template } = specOf<Manifest['spec']>('Deployment', `tocsin-${pod.name.replace(/-\d$/, '')}`);
      return platform.run(pod, containerOf(platform, pod, template.spec, all));
    };
    await Promise.all([scheduler, otherScheduler, front].map(start));

    const inScheduler = `ip netns exec ${scheduler.name}`;
    terminal.define('kubectl', `shift 5; exec env -i PATH="$PATH" ${inScheduler} "$@"`);
    const isReady = async (): Promise<true | undefined> =>
      (await terminal.follow(PAGE, 'Wait until they agree', { [PROMETHEUS]: OUTSIDE })).includes('Ready') ||
      undefined;
    await until('the page says Ready', isReady, LIMIT_MS, 500);
    await expectOneNotificationEach();
  });

  await step('Prometheus evaluates the recording rules, and the console has all others', async () => {
    const untilEvaluated = (url: string): Promise<readonly Rule[]> =>
      until(
        `${url} has evaluated its rules`,
        async () => {
          const { data } = (await (await fetch(`${url}/api/v1/rules`)).json()) as {
            data: { groups: { rules: Rule[] }[] };
          };
          const rules = data.groups.flatMap((group) => group.rules);
          return rules.length > 0 && rules.every(({ health }) => health === 'ok') ? rules : undefined;
        },
        LIMIT_MS,
        500,
      );
    const names = (rules: readonly Rule[]): readonly string[] => rules.map(({ name }) => name).toSorted();
    const alerting = (await untilEvaluated(PROMETHEUS_URL)).filter(({ type }) => type === 'alerting');
    deepEqual(names(await untilEvaluated(`http://${front.address}:9093/tocsin`)), names(alerting));
  });

  const checkPath = async (): Promise<void> => {
    const [, path = ''] = /"path":"(.*?)"/.exec(JSON.stringify(specOf('Ingress', 'tocsin'))) ?? [];
    const page = await fetch(`http://${front.address}:9093${path}`);
    const [, script = ''] = /<script[^>]* src="(.*?)"/.exec(await page.text()) ?? [];
    const [, metrics = ''] =
      /"replacement":"(.*?)"/.exec(JSON.stringify(specOf('ServiceMonitor', 'tocsin'))) ?? [];
    for (const url of [script, metrics].map((each) => new URL(each, page.url))) {
      match(url.pathname, /^\/tocsin\/./);
      ok((await fetch(url)).ok, url.href);
    }
    const test = containerOf(platform, front, specOf<PodSpec>('Pod', 'tocsin-test'), manifests);
    const { code, output } = await platform.call(front, test);
    equal(code, 0, output);
  };
  const switchOver = async (): Promise<void> => {
    const { prometheus } = valuesUnder<{
      prometheus: { prometheusSpec: { additionalAlertRelabelConfigs: readonly object[] } };
    }>('Stop the alerts of Prometheus');
    // Only Prometheus gets these rules, so their notifications show what it still sends.
    const { groups } = specOf<RuleFile>('PrometheusRule', 'tocsin');
    const serviceDown = groups
      .flatMap(({ rules }) => rules)
      .filter(({ alert }) => alert === 'TocsinServiceDown');
    const rules = [{ alert: 'Dropped', expr: 'vector(1)' }, ...serviceDown];
    const unreachable = { targets: [`${OUTSIDE}:9096`], labels: { namespace: 'monitoring' } };
    await configurePrometheus(stage, {
      alertmanagers,
      ruleFiles: { ...ruleFiles, 'own.yaml': textOf({ groups: [{ name: 'own', rules }] }) },
      relabelings: prometheus.prometheusSpec.additionalAlertRelabelConfigs,
      jobs: [{ job_name: 'tocsin-scheduler', static_configs: [unreachable] }],
    });
    await fetch(`http://${OUTSIDE}:9080/alarm/1`, { method: 'POST' });
  };
  await Promise.all([
    step('the console, its metrics and helm test work below the path of the ingress', checkPath),
    switchOver(),
  ]);
  await step('the schedulers notify once, and Prometheus only reports that they are down', async () => {
    await expectOneNotificationEach('alarm=1', 'TocsinServiceDown');
    doesNotMatch(Object.keys(await countNotifications()).join(), /Dropped/);
  });
}

const valuesUnder = <Values>(heading: string): Values =>
  parse(blocksUnder(PAGE, heading, 'yaml').join('')) as Values;

function rulesOfKubePrometheus(): readonly RuleFile[] {
  if (!existsSync(CORPUS)) return [];
  const folder = join(CORPUS, 'rules');
  return readdirSync(folder)
    .filter((file) => file.startsWith('prometheus-operator+kube-prometheus__manifests'))
    .map((file) => parse(readFileSync(join(folder, file), 'utf8')) as RuleFile);
}

/**
 * Gives all rules the same short times. After a reload, Prometheus needs 5 seconds to find its alertmanagers. An alert
 * that fires earlier is only sent a minute later.
 */
const textOf = ({ groups }: RuleFile): string =>
  JSON.stringify({
    groups: groups.map(({ name, rules }) => ({
      name,
      rules: rules.map((rule) => (rule.alert === undefined ? rule : { ...rule, for: '6s' })),
    })),
  });

/** The names of receivers and the flags are those that the operator writes. */
function startAlertmanager(platform: Platform, pod: Machine, image: string): Promise<void> {
  const config = `
    route: { receiver: shop/team/sink, group_by: ['...'], group_wait: 0s, group_interval: 1s }
    receivers: [{ name: shop/team/sink, webhook_configs: [{ url: 'http://sink:9080/hook' }] }]
    templates: []`;
  const files = platform.folder(`${pod.name}-config`, {
    'alertmanager.env.yaml': config,
    'web-config.yaml': '',
  });
  const command = [
    '--config.file=/etc/alertmanager/config_out/alertmanager.env.yaml',
    '--storage.path=/alertmanager',
    '--data.retention=120h',
    `--cluster.listen-address=[${pod.address}]:9094`,
    '--web.listen-address=:9093',
    '--web.external-url=http://kube-prometheus-stack-alertmanager.monitoring:9093',
    '--enable-feature=auto-gomaxprocs',
    '--web.route-prefix=/',
    '--cluster.label=monitoring/kube-prometheus-stack-alertmanager',
    '--cluster.peer=alertmanager-0.alertmanager-operated:9094',
    '--cluster.peer=alertmanager-1.alertmanager-operated:9094',
    '--cluster.reconnect-timeout=5m',
    '--web.config.file=/etc/alertmanager/web_config/web-config.yaml',
  ];
  const mounts = {
    '/etc/alertmanager/config_out': files,
    '/etc/alertmanager/web_config': files,
    '/alertmanager': platform.folder(`${pod.name}-data`),
  };
  return platform.run(pod, { name: 'alertmanager', image, command, mounts });
}

async function configurePrometheus(
  stage: Stage,
  given: {
    readonly ruleFiles: Texts;
    readonly alertmanagers: readonly Machine[];
    readonly relabelings?: readonly object[];
    readonly jobs?: readonly object[];
  },
): Promise<void> {
  const { alertmanagers, jobs = [], relabelings = [], ruleFiles } = given;
  const config = {
    global: {
      scrape_interval: '1s',
      evaluation_interval: INTERVAL,
      external_labels: {
        prometheus: `monitoring/${PROMETHEUS}`,
        prometheus_replica: `prometheus-${PROMETHEUS}-0`,
      },
    },
    rule_files: Object.entries(ruleFiles).map(([file, text]) => stage.file(file, text)),
    scrape_configs: [{ job_name: 'sink', static_configs: [{ targets: [`${OUTSIDE}:9080`] }] }, ...jobs],
    alerting: {
      alert_relabel_configs: [{ action: 'labeldrop', regex: 'prometheus_replica' }, ...relabelings],
      alertmanagers: [
        { static_configs: [{ targets: alertmanagers.map(({ address }) => `${address}:9093`) }] },
      ],
    },
  };
  stage.file('prometheus.yml', JSON.stringify(config));
  await until(
    'Prometheus has reloaded',
    async () => (await fetch(`${PROMETHEUS_URL}/-/reload`, { method: 'POST' })).ok || undefined,
  );
}
