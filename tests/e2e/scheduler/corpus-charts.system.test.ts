/** Asks a scheduler and a real Prometheus for the charts of the alerting expressions in the corpus. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readYaml } from '@tocsin/runtime';
import { expect, it } from 'vitest';
import { has, stageOfTest } from '../support/processes.ts';
import { startPrometheus } from '../support/prometheus.ts';
import { planScheduler, startScheduler } from '../support/services.ts';

const corpus = join(
  process.env['CORPUS_DIR'] ?? join(import.meta.dirname, '../../../../shared/corpus'),
  'rules',
);

function expressionsIn(node: ReturnType<typeof readYaml>): readonly string[] {
  if (node.kind === 'list') return node.items.flatMap(expressionsIn);
  if (node.kind !== 'map') return [];
  const expr = node.entries.find(({ key }) => key === 'expr')?.value;
  if (expr?.kind === 'scalar') return node.entries.some(({ key }) => key === 'alert') ? [expr.text] : [];
  return node.entries.flatMap(({ value }) => expressionsIn(value));
}

/** Returns one of all expressions that have the same operators and brackets. */
function corpusExpressions(): readonly string[] {
  // All files would take too long, and many are copies of each other.
  const files = readdirSync(corpus)
    .sort()
    .filter((_, index) => index % 5 === 0);
  const all = files.flatMap((file) => {
    try {
      return expressionsIn(readYaml(readFileSync(join(corpus, file), 'utf8')));
    } catch {
      return [];
    }
  });
  const shapeOf = (expr: string): string =>
    expr.replace(/\{.*?\}|\[\w+\]|(\b(?:and|or|unless|bool|offset)\b|\de)|\d+|[a-z_:][\w:]*|[\s,.]/gi, '$1');
  return [...new Map(all.map((expr) => [shapeOf(expr), expr])).values()];
}

it.skipIf(!has('prometheus') || !existsSync(corpus))(
  'draws a chart for real expressions, with a threshold that Prometheus calculates, too',
  async (context) => {
    const stage = stageOfTest(context);
    const { url } = await startPrometheus(stage, {});
    const datasources = [{ name: 'main', type: 'prometheus', url }];
    const dataSources = stage.file('datasources.yml', JSON.stringify({ datasources }));
    const plan = await planScheduler(stage, 'scheduler', {
      dataSources,
      rules: [],
      alertmanagers: ['127.0.0.1:1'],
    });
    const scheduler = await startScheduler(stage, plan);
    const get = async <T>(address: string, query: Record<string, string>): Promise<T> =>
      (await (await fetch(`${address}?${new URLSearchParams(query).toString()}`)).json()) as T;
    const evaluate = (query: string): Promise<{ data?: { resultType: string; result: [number, string] } }> =>
      get(`${url}/api/v1/query`, { query });
    /** Prometheus calculates the longest constant after each comparison. */
    async function constantsIn(expr: string): Promise<readonly number[]> {
      const texts = [...expr.matchAll(/[<>=]((?:[-+*/^().\d\s]|(?<=\d)e)+)/gi)].map(([, text = '']) => {
        let depth = 0;
        return text.replace(/[()][^()]*/g, (part) =>
          depth >= 0 && (depth += part[0] === '(' ? 1 : -1) >= 0 ? part : '',
        );
      });
      return Promise.all(texts.map(async (text) => Number((await evaluate(text)).data?.result[1])));
    }

    const wrong: string[] = [];
    let [valid, withThreshold] = [0, 0];
    for (const expr of corpusExpressions()) {
      if ((await evaluate(expr)).data?.resultType !== 'vector') continue;
      const { chart, reason } = await get<{ chart?: { thresholds: number[] }; reason?: string }>(
        `${scheduler.url}/api/v1/tocsin/alert-chart`,
        { source: `${url}/graph?g0.expr=${encodeURIComponent(expr)}&g0.tab=1`, label: 'path=C:\\"$1\n' },
      );
      valid++;
      if (chart === undefined) wrong.push(`${reason}: ${expr}`);
      const [threshold] = chart?.thresholds ?? [];
      if (threshold === undefined) continue;
      withThreshold++;
      if (!(await constantsIn(expr)).some((value) => Math.abs(value - threshold) <= Math.abs(value) * 1e-9))
        wrong.push(`threshold ${threshold}: ${expr}`);
    }
    expect(wrong).toEqual([]);
    expect(withThreshold / valid).toBeGreaterThan(0.6);
  },
);
