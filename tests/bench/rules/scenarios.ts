/** What is measured, for each evaluator. */
import { has, pace, until, type Stage } from '../../e2e/support/processes.ts';
import { cpuSeconds, memoryMiB } from '../bench-stage.ts';
import { metricSum, SIDES, startEvaluator, startProbedPrometheus, type Side } from './evaluators.ts';
import { ruleFile, SERIES, startPage, startSink } from './world.ts';

export interface Figure {
  readonly what: string;
  readonly unit: string;
  readonly value: number;
  /** At most. */
  readonly goal?: number;
}

interface RulesScenario {
  readonly name: string;
  readonly sides: readonly Side[];
  /** `scale`: 1 for the size that the goals are for. */
  run(stage: Stage, side: Side, scale: number): Promise<readonly Figure[]>;
}

const INTERVAL_MS = 10_000;
const GROUPS = 100;
const MEASURED_MS = 3 * INTERVAL_MS;
/** One rule in so many fires when the switch is on. */
const FIRING_SHARE = 20;

/** Ten thousand rules at ten seconds; in the middle of the measurement 500 of them begin to fire. */
async function steady(stage: Stage, side: Side, scale: number): Promise<readonly Figure[]> {
  const page = await startPage(stage);
  const sink = await startSink(stage);
  const rulesPerGroup = Math.ceil(100 * scale);
  const rules = ruleFile(GROUPS, rulesPerGroup, `${INTERVAL_MS / 1000}s`, (number) => {
    const isFiring = number % FIRING_SHARE === 0;
    return `bench_switch > ${isFiring ? 0 : 2}.${String(number).padStart(6, '0')}`;
  });
  const source = await startProbedPrometheus(stage, 'source', {
    page: page.address,
    alertmanager: '',
    rules: 'groups: []\n',
  });
  const evaluator = await startEvaluator(stage, side, {
    source: source.url,
    page: page.address,
    alertmanager: sink.address,
    rules,
  });
  const expected = GROUPS * rulesPerGroup;
  await until('every rule is evaluated', async () =>
    (await evaluator.counts()).evaluations >= expected ? true : undefined,
  );
  const isAlone = side === 'prometheus';
  const cpu = (): readonly [own: number, all: number] => {
    const own = cpuSeconds(evaluator.process.pid);
    return [own, isAlone ? own : own + cpuSeconds(source.process.pid)];
  };
  const [before, [ownBefore, allBefore]] = [await evaluator.counts(), cpu()];
  await pace(MEASURED_MS / 2);
  page.switchOn();
  await pace(MEASURED_MS / 2);
  const [after, [own, all]] = [await evaluator.counts(), cpu()];
  const evaluations = after.evaluations - before.evaluations;
  const latencies = await until('all alerts have arrived', () =>
    sink.latencies().length >= expected / FIRING_SHARE ? sink.latencies() : undefined,
  );
  return [
    {
      what: 'CPU of an evaluation',
      unit: 'ms',
      value: ((own - ownBefore) * 1000) / evaluations,
      goal: 0.25,
    },
    {
      what: 'CPU of an evaluation, with the data source',
      unit: 'ms',
      value: ((all - allBefore) * 1000) / evaluations,
    },
    { what: 'missed iterations', unit: '', value: after.missed - before.missed, goal: 0 },
    { what: 'memory', unit: 'MiB', value: memoryMiB(evaluator.process.pid), goal: 250 },
    { what: 'rule due to first delivery, p50', unit: 'ms', value: share(latencies, 0.5) },
    { what: 'rule due to first delivery, p99', unit: 'ms', value: share(latencies, 0.99), goal: 300 },
  ];
}

const share = (ascending: readonly number[], part: number): number =>
  ascending[Math.min(ascending.length - 1, Math.floor(ascending.length * part))] ?? Number.NaN;

/** A hundred thousand firing instances in 500 rules; then a restart. */
async function instances(stage: Stage, side: Side, scale: number): Promise<readonly Figure[]> {
  const page = await startPage(stage);
  const sink = await startSink(stage);
  const rules = Math.ceil(500 * scale);
  const around = {
    source: (
      await startProbedPrometheus(stage, 'source', {
        page: page.address,
        alertmanager: '',
        rules: 'groups: []\n',
      })
    ).url,
    page: page.address,
    alertmanager: sink.address,
    rules: ruleFile(rules, 1, '30s', (number) => `bench_series > 0.${String(number).padStart(6, '0')}`),
  };
  const first = await startEvaluator(stage, side, around);
  const rows = (): Promise<number> => metricSum(first.url, 'tocsin_state_commit_rows_total');
  const count = rules * SERIES;
  await until('all instances are stored', async () => ((await rows()) >= count ? true : undefined), 120_000);
  const stored = await rows();
  await pace(30_000);
  const written = (await rows()) - stored;
  const stoppedAt = Date.now();
  await first.process.stop();
  const stopSeconds = (Date.now() - stoppedAt) / 1000;
  const startedAt = Date.now();
  const second = await startEvaluator(stage, side, around);
  await until('the instances are back', async () =>
    (await metricSum(second.url, 'tocsin_scheduler_alerts')) >= count &&
    (await fetch(`${second.url}/-/ready`)).ok
      ? true
      : undefined,
  );
  return [
    { what: 'rows written in an interval without changes', unit: '', value: written, goal: 0 },
    { what: 'stop, everything saved', unit: 's', value: stopSeconds, goal: 5 },
    { what: 'start, everything restored', unit: 's', value: (Date.now() - startedAt) / 1000, goal: 5 },
  ];
}

/** Fifty thousand rules, in pages of ten groups. */
async function listing(stage: Stage, side: Side, scale: number): Promise<readonly Figure[]> {
  const page = await startPage(stage);
  const sink = await startSink(stage);
  const groups = Math.ceil(500 * scale);
  const { url } = await startEvaluator(stage, side, {
    source: `http://${page.address}`,
    page: page.address,
    alertmanager: sink.address,
    rules: ruleFile(groups, 100, '1h', (number) => `bench_switch > ${number}`),
  });
  await until('it is ready', async () => ((await fetch(`${url}/-/ready`)).ok ? true : undefined));
  const times: number[] = [];
  let token = '';
  let seen = 0;
  do {
    const startedAt = performance.now();
    const query = `group_limit=10${token === '' ? '' : `&group_next_token=${encodeURIComponent(token)}`}`;
    const text = await (await fetch(`${url}/api/v1/rules?${query}`)).text();
    times.push(performance.now() - startedAt);
    const { data } = JSON.parse(text) as {
      readonly data: { readonly groups: readonly unknown[]; readonly groupNextToken?: string };
    };
    seen += data.groups.length;
    token = data.groupNextToken ?? '';
  } while (token !== '');
  if (seen !== groups) throw new Error(`${seen} groups in the pages, expected ${groups}`);
  return [{ what: 'slowest page of 1,000 rules', unit: 'ms', value: Math.max(...times), goal: 200 }];
}

export const rulesScenarios: readonly RulesScenario[] = [
  { name: 'steady', sides: SIDES, run: steady },
  { name: 'instances', sides: ['tocsin'], run: instances },
  { name: 'listing', sides: ['tocsin'], run: listing },
];

/** vmalert is not everywhere. */
export const isThere = (side: Side): boolean => side === 'tocsin' || has(side);
