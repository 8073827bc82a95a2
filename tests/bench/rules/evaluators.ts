/** The programs that the bench compares, each with the same rules, data and alertmanager. */
import { HOST, freePort, programs, type Running, type Stage } from '../../e2e/support/processes.ts';

export type Side = 'prometheus' | 'vmalert' | 'tocsin';
export const SIDES: readonly Side[] = ['prometheus', 'vmalert', 'tocsin'];

interface Evaluator {
  readonly url: string;
  readonly process: Running;
  /** So far. */
  counts(): Promise<{ readonly evaluations: number; readonly missed: number }>;
}

interface Surroundings {
  /** URL of the Prometheus that is asked. */
  readonly source: string;
  /** host:port of the page with the series. */
  readonly page: string;
  /** host:port of the alertmanager. */
  readonly alertmanager: string;
  /** Text of the rule file. */
  readonly rules: string;
}

/** Sum of all series of a metric on a page in text format. */
export async function metricSum(url: string, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return text
    .split('\n')
    .filter((line) => line.startsWith(name) && /[{ ]/.test(line[name.length] ?? ''))
    .reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0);
}

const METRICS: Readonly<Record<Side, readonly [evaluations: string, missed: string]>> = {
  prometheus: ['prometheus_rule_evaluations_total', 'prometheus_rule_group_iterations_missed_total'],
  vmalert: ['vmalert_execution_total', 'vmalert_iteration_missed_total'],
  tocsin: ['prometheus_rule_evaluations_total', 'prometheus_rule_group_iterations_missed_total'],
};

/** Scrapes the page; evaluates rules only when it is given some. */
export async function startProbedPrometheus(
  stage: Stage,
  name: string,
  { alertmanager, page, rules }: Omit<Surroundings, 'source'>,
): Promise<Pick<Evaluator, 'url' | 'process'>> {
  const address = `${HOST}:${await freePort()}`;
  const config = stage.file(
    `${name}.yml`,
    `global: {scrape_interval: 1s}
rule_files: [${stage.file(`${name}-rules.yml`, rules)}]
scrape_configs:
- job_name: bench
  static_configs: [{targets: ['${page}']}]
${alertmanager === '' ? '' : alertingOf(alertmanager)}`,
  );
  const args = [
    `--config.file=${config}`,
    `--storage.tsdb.path=${stage.dir}/${name}`,
    `--web.listen-address=${address}`,
  ];
  const url = `http://${address}`;
  return { url, process: await stage.run(name, programs.prometheus, args, () => answers(`${url}/-/ready`)) };
}

export async function startEvaluator(stage: Stage, side: Side, around: Surroundings): Promise<Evaluator> {
  const { process, url } = await STARTS[side](stage, around);
  const [evaluations, missed] = METRICS[side];
  return {
    url,
    process,
    counts: async () => ({
      evaluations: await metricSum(url, evaluations),
      missed: await metricSum(url, missed),
    }),
  };
}

const STARTS: Readonly<
  Record<Side, (stage: Stage, around: Surroundings) => Promise<Pick<Evaluator, 'url' | 'process'>>>
> = {
  prometheus: (stage, around) => startProbedPrometheus(stage, 'prometheus', around),
  vmalert: async (stage, { alertmanager, rules, source }) => {
    const address = `${HOST}:${await freePort()}`;
    const args = [
      `-rule=${stage.file('vmalert-rules.yml', rules)}`,
      `-datasource.url=${source}`,
      `-notifier.url=http://${alertmanager}`,
      `-httpListenAddr=${address}`,
    ];
    const url = `http://${address}`;
    return {
      url,
      process: await stage.run('vmalert', programs.vmalert, args, () => answers(`${url}/health`)),
    };
  },
  tocsin: async (stage, { alertmanager, rules, source }) => {
    const address = `${HOST}:${await freePort()}`;
    const args = [
      `--web.listen-address=${address}`,
      `--datasource.file=${stage.file('sources.yml', `datasources: [{name: main, type: prometheus, url: '${source}'}]\n`)}`,
      `--alertmanager.config-file=${stage.file('alerting.yml', alertingOf(alertmanager))}`,
      `--rules=${stage.file('tocsin-rules.yml', rules)}`,
      `--storage.path=${stage.dir}/tocsin`,
    ];
    const process = await stage.app('tocsin', 'scheduler', args);
    return { url: `http://${address}`, process };
  },
};

const alertingOf = (address: string): string =>
  `alerting: {alertmanagers: [{static_configs: [{targets: ['${address}']}]}]}\n`;

async function answers(url: string): Promise<void> {
  const { ok } = await fetch(url);
  if (!ok) throw new Error(`${url} is not ready`);
}
