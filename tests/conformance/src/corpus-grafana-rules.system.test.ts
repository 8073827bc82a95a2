/**
 * Evaluates the Grafana rules of the corpus, from their queries to the labels and annotations of their alerts. The
 * data sources answer in the format of their type, with the labels that the templates of the rule use. Each query
 * gets one of the numbers around the limits of the rule, until the rule has both fired and been normal.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { seededRandom } from '@tocsin/kernel';
import { provisioningFilesIn, readYaml } from '@tocsin/runtime';
import {
  conditionResults,
  decodeProvisioningFile,
  GrafanaExpander,
  Pipeline,
  promqlError,
} from '@tocsin/scheduler-evaluation';
import type { Answer, GrafanaAlertRule, GrafanaQuery } from '@tocsin/scheduler-evaluation';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { openSource } from '../../../libs/scheduler/service/src/testing/open-source.ts';
import { NOON } from '../../../libs/scheduler/service/src/testing/world.ts';
import { corpusDir } from './corpus.ts';

const corpus = join(corpusDir, 'grafana');
const ATTEMPTS_MAX = 200;
const TIMES = [NOON - 60_000, NOON];
const EXPECTED_ERROR = new RegExp(
  [
    // These rules set `queryType: instant`, which only Loki knows. They fail in Grafana, too.
    'nyks-monitoring: (Chain Halted|Node Has No Peers): Error the condition is a time series',
    // This rule is only normal if a temperature in Kelvin matches one in Fahrenheit.
    'pivac: Sentry outdoor temp disagrees .*: never Normal',
  ].join('|'),
);

type Labels = Readonly<Record<string, string>>;
type Answering = (request: string, labels: Labels, values: readonly number[]) => string;

const prometheusAnswer: Answering = (request, metric, values) => {
  const points = TIMES.map((at, index) => [at / 1000, String(values[index])]);
  const data = request.includes('/query_range')
    ? { resultType: 'matrix', result: [{ metric, values: points }] }
    : { resultType: 'vector', result: [{ metric, value: points.at(-1) }] };
  return JSON.stringify({ status: 'success', data });
};

const ANSWERS = {
  prometheus: (request, labels, values) => {
    const error = promqlError(new URLSearchParams(request.split('\n')[1]).get('query') ?? '');
    return error === undefined
      ? prometheusAnswer(request, labels, values)
      : JSON.stringify({ status: 'error', error: JSON.stringify(error) });
  },
  loki: prometheusAnswer,
  influxdb: (_request, tags, values) => {
    const rows = TIMES.map((at, index) => [at, values[index]]);
    return JSON.stringify({
      results: [{ series: [{ name: 'm', tags, columns: ['time', 'mean'], values: rows }] }],
    });
  },
  'influxdb, language: flux': (request, labels, values) => {
    const field = /_field == \\"(\w+)/.exec(request)?.[1] ?? 'value';
    const key = Object.entries({ _measurement: 'm', _field: field, source: 'a', ...labels });
    return [
      `#datatype,string,long,dateTime:RFC3339,double${',string'.repeat(key.length)}`,
      `#group,false,false,false,false${',true'.repeat(key.length)}`,
      `,result,table,_time,_value,${key.map(([name]) => name).join()}`,
      ...TIMES.map(
        (at, index) =>
          `,,0,${new Date(at).toISOString()},${values[index]},${key.map(([, text]) => text).join()}`,
      ),
    ].join('\r\n');
  },
} satisfies Record<string, Answering>;

/** The corpus has no files with data sources. Undefined for types that are not queried over HTTP or not supported. */
function typeOf({ dataSourceUid, model }: GrafanaQuery): keyof typeof ANSWERS | undefined {
  const { expr, measurement, query } = model;
  if (typeof expr === 'string')
    return dataSourceUid === 'loki' || /\|[=~ ]/.test(expr) ? 'loki' : 'prometheus';
  if (measurement !== undefined) return 'influxdb';
  return typeof query === 'string' && query.includes('|>') ? 'influxdb, language: flux' : undefined;
}

async function answerOf(query: GrafanaQuery, labels: Labels, values: readonly number[]): Promise<Answer> {
  const type = typeOf(query) ?? 'prometheus';
  const file = readYaml(`datasources: [{name: main, url: "http://source.test", type: ${type}}]`);
  const source = openSource(file, {
    http: {
      send: ({ body = '', url }) => {
        const request = `${url}\n${typeof body === 'string' ? body : decodeUtf8(body)}`;
        const text = /\$\{?__|%24(?:%7B)?__/.test(request)
          ? `a variable is left in ${request}`
          : ANSWERS[type](request, labels, values);
        return Promise.resolve({ status: 200, headers: {}, body: encodeUtf8(text) });
      },
    },
  });
  return source.query(query, NOON, { timeoutMs: 60_000, traceparent: '' });
}

/** Returns what is wrong with the rule, or undefined. */
async function errorOf(rule: GrafanaAlertRule, pipeline: Pipeline): Promise<string | undefined> {
  const templates = [...rule.labels.values, ...rule.annotations.values].join();
  const names = [...templates.matchAll(/(?:\$labels|\.Labels)(?:\.| ")([\w.]+)/g)].map(
    ([, name = '']) => name,
  );
  const labels = Object.fromEntries(names.map((name) => [name, 'x']));
  const models = rule.data.filter((query) => !pipeline.sources.includes(query)).map(({ model }) => model);
  const written = JSON.stringify(models.map(({ conditions, expression }) => [conditions, expression]));
  const limits = [0, ...(written.match(/-?\d+(?:\.\d+)?/g) ?? []).map(Number)];
  const numbers = [...new Set(limits.flatMap((limit) => [limit - 1, limit, limit + 1]))];
  const random = seededRandom(rule.uid);
  const expander = new GrafanaExpander(rule, 'folder', 'http://tocsin.test');
  const missing = new Set(['Alerting', 'Normal']);
  for (let attempt = 0; attempt < ATTEMPTS_MAX && missing.size > 0; attempt++) {
    const answers = new Map<string, Answer>();
    for (const query of pipeline.sources) {
      const values = TIMES.map(() => numbers[random.below(numbers.length)] ?? 0);
      answers.set(query.refId, await answerOf(query, labels, values));
    }
    const expansion = expander.expand(
      conditionResults(pipeline, pipeline.run(answers, NOON, new Set())),
      NOON,
    );
    let step = expansion.next();
    while (step.done !== true) step = expansion.next();
    for (const { annotations, error, labels: own, state } of step.value.results) {
      if (state === 'Error' || state === 'NoData') return `${state} ${error}`;
      missing.delete(state);
      if (state !== 'Alerting') continue;
      const broken = [...own.values, ...annotations.values].find((text) => /\{\{|no value|%!/.test(text));
      if (broken !== undefined) return step.value.fault ?? broken;
    }
  }
  return missing.size === 0 ? undefined : `never ${[...missing].join(' or ')}`;
}

it.skipIf(!existsSync(corpus))(
  'fires the Grafana rules of the corpus, with expanded templates',
  async () => {
    const errors: string[] = [];
    let evaluated = 0;
    for (const folder of readdirSync(corpus).sort()) {
      for (const file of await provisioningFilesIn(join(corpus, folder))) {
        const document = readYaml(readFileSync(file, 'utf8'));
        const { groups } = decodeProvisioningFile(document, { env: () => '1', file: () => '' });
        for (const rule of groups.flatMap(({ rules }) => rules)) {
          if (rule.kind !== 'grafana-alerting') continue;
          const pipeline = new Pipeline(rule.data, rule.condition);
          if (!pipeline.sources.every(typeOf)) continue;
          evaluated++;
          const text = await errorOf(rule, pipeline).catch(String);
          if (text !== undefined) errors.push(`${folder}: ${rule.name}: ${text}`);
        }
      }
    }
    expect(evaluated).toBeGreaterThan(100);
    expect(errors.filter((text) => !EXPECTED_ERROR.test(text))).toEqual([]);
  },
  120_000,
);
