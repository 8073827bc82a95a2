/**
 * Runs `promtool test rules` on the shipped alerts. `tests/e2e/diagnosis/mixin.system.test.ts` checks the metrics of real
 * processes.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { rootDir } from '../tidy/house.ts';
import { type Series, healthy, scenarios, RULES } from './mixin-scenarios.ts';

const FAULT_FROM = 10;
const FAULT_MINUTES = 45;
const END = 120;
const JOBS: Readonly<Record<string, string>> = {
  a: 'alertmanager',
  r: 'receivers',
  s: 'scheduler',
  c: 'gateway',
};

/** Each scenario is a cluster in its own namespace. This is fast, and shows that clusters do not affect each other. */
function inputSeries(namespace: string, series: Series, faultMinutes: number): readonly object[] {
  const inputs = new Map<string, string>();
  for (const [key, samples] of [...Object.entries(healthy), ...Object.entries(series)]) {
    const [metric, replicas = '', labels = ''] = key.split(' ');
    const values = Array.from({ length: END + 1 }, (_, minute) => {
      const broken = Math.max(0, minute - FAULT_FROM);
      return samples(broken > 0 && broken <= faultMinutes, Math.min(broken, faultMinutes), minute);
    });
    for (const replica of replicas.split(',')) {
      const target = `namespace="${namespace}",job="tocsin-${JOBS[replica.charAt(0)]}",instance="${replica}"`;
      inputs.set(`${metric}{${target},${labels}}`, values.join(' '));
    }
  }
  return [...inputs].map(([name, values]) => ({ series: name, values }));
}

/** Expects that exactly these alerts have fired at some time. */
const firedIn = (namespace: string, alerts: readonly string[]): object => ({
  expr: `count without (job, namespace, severity, alertstate) (last_over_time(ALERTS{alertstate="firing", namespace="${namespace}"}[1d]))`,
  eval_time: `${END}m`,
  exp_samples: alerts.map((each) => ({
    labels: each.replace(/^(\w+)\{?(.*?)\}?$/, '{alertname="$1",$2}'),
    value: 1,
  })),
});

function runPromtool(series: readonly object[], expected: readonly object[]): void {
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: expected }];
  const input = JSON.stringify({ rule_files: [join(rootDir, RULES)], tests });
  const result = spawnSync('sh', ['-c', 'cat | promtool test rules /dev/stdin'], { input, encoding: 'utf8' });
  expect(result.status, result.stdout + result.stderr).toBe(0);
}

describe.skipIf(spawnSync('promtool', ['--version']).status !== 0)('the alerts of the mixin', () => {
  const all = Object.entries(scenarios);

  it('report each fault with its own alert, and end after the repair', () => {
    runPromtool(
      all.flatMap(([name, { series }]) => inputSeries(name, series, FAULT_MINUTES)),
      [...all.map(([name, { fires }]) => firedIn(name, fires)), { expr: 'ALERTS', eval_time: `${END}m` }],
    );
  });

  it('ignore a fault of one minute, unless notifications were lost', () => {
    runPromtool(
      all.flatMap(([name, { series }]) => inputSeries(name, series, 1)),
      all.map(([name, { firesAtOnce = [] }]) => firedIn(name, firesAtOnce)),
    );
  });

  it('do not stay silent if the jobs have other names', () => {
    runPromtool([], [firedIn('', ['AlertmanagerClusterDown'])]);
  });
});
