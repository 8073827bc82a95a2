/**
 * Templates for labels and annotations of Grafana alert rules. They have the functions of Prometheus and some
 * more, and the values of all queries of the rule in `$values`. A missing value is printed as `[no value]`. If a
 * template fails, its text is used unchanged.
 */
import { AppError, parseJson } from '@tocsin/kernel';
import { compileRegex } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { formatFloat } from './go-float.ts';
import { STEPS_PER_PATTERN_UNIT, type Budget } from './limits.ts';
import type { Labels } from './notification-data.ts';
import { spendPattern } from './pattern-cost.ts';
import { hostFunctions, PROMETHEUS_FUNCTIONS } from './prometheus-functions.ts';
import { RULE_TEMPLATE_LIMITS, type Expansion } from './rule-template.ts';
import { BUDGET_SPENT, type TemplateBudget } from './template-budget.ts';
import { parseTemplate, type Template } from './template.ts';
import { queryEscape } from './url-text.ts';
import {
  GoMap,
  GoStruct,
  MAP_OF_STRING,
  STRING,
  textOf,
  type GoFunction,
  type GoObject,
  type GoType,
  type Method,
  type Value,
} from './values.ts';

/** The result of a query or expression for an alert. */
interface GrafanaTemplateValue {
  readonly labels: Labels;
  /** NaN if there is no value. */
  readonly value: number;
}

export interface GrafanaTemplateData {
  readonly labels: Labels;
  /** By refId. */
  readonly values: Iterable<readonly [refId: string, value: GrafanaTemplateValue]>;
  /** `$value`: the number of the only query, or all values as one text. */
  readonly value: number | string;
  /** URL under which users reach Grafana, or Tocsin in its place. */
  readonly externalURL: string;
}

const stringMethod = (text: (self: GoObject) => string): ReadonlyMap<string, Method> =>
  new Map([['String', { params: [], call: text }]]);

const labelsText = (self: GoObject): string =>
  self instanceof GoMap
    ? self.keys.map((name) => `${name}=${textOf(self.entries.get(name)) ?? ''}`).join(', ')
    : '';

const LABELS: GoType = {
  name: 'template.Labels',
  kind: 'map',
  elem: STRING,
  underlying: MAP_OF_STRING,
  text: labelsText,
  methods: stringMethod(labelsText),
};
const labelsOf = (labels: Labels): GoMap => new GoMap(LABELS, new Map<string, Value>(labels));

const numberText = (self: GoObject): string => {
  const number = self instanceof GoStruct ? self.fields.get('Value') : undefined;
  return typeof number === 'number' ? formatFloat(number, 'f') : '';
};
const VALUE: GoType = {
  name: 'template.Value',
  kind: 'struct',
  text: numberText,
  methods: stringMethod(numberText),
};
const VALUES: GoType = { name: 'map[string]template.Value', kind: 'map', elem: VALUE };
const DATA: GoType = { name: 'template.Data', kind: 'struct' };

type Keep = (name: string) => boolean;

/** Creates a function that returns the labels whose names match its argument, or those that do not. */
const filter = (keepFor: (argument: string, budget: Budget) => Keep): GoFunction => ({
  params: [MAP_OF_STRING, STRING],
  call: ([labels, argument], { budget }) => {
    const entries = labels instanceof GoMap ? [...labels.entries] : [];
    budget.spend(entries.length * STEPS_PER_LABEL);
    const keep = keepFor(textOf(argument) ?? '', budget);
    return new GoMap(LABELS, new Map(entries.filter(([name]) => keep(name))));
  },
});
const STEPS_PER_LABEL = 50;

const matching = (pattern: string, budget: Budget): Keep => {
  spendPattern(budget, pattern);
  const regex = compileRegex(pattern);
  return (name) => {
    budget.spend(name.length * regex.matchCost * STEPS_PER_PATTERN_UNIT);
    return regex.test(name);
  };
};
const not =
  (keep: Keep): Keep =>
  (name) =>
    !keep(name);

/** Merges the labels of all values. A label with several values gets all of them. */
function mergeLabelValues([values]: readonly Value[]): Value {
  const merged = new Map<string, Set<string>>();
  for (const value of values instanceof GoMap ? values.entries.values() : []) {
    const labels = value instanceof GoStruct ? value.fields.get('Labels') : undefined;
    for (const [name, text] of labels instanceof GoMap ? labels.entries : [])
      merged.set(name, (merged.get(name) ?? new Set()).add(textOf(text) ?? ''));
  }
  return labelsOf([...merged].map(([name, texts]) => [name, [...texts].sort(compareUtf8).join(', ')]));
}

/** Link to the Explore page of Grafana for a query like `{"expr": …, "datasource": …}`. Empty for anything else. */
const exploreLink = (isInstant: boolean): GoFunction => ({
  params: [STRING],
  isSlow: true,
  steps: 100,
  call: ([text]) => {
    const query = parseJson(textOf(text) ?? '');
    if (typeof query !== 'object' || query === null) return '';
    const escaped = (name: string): string => {
      const value = (query as Readonly<Record<string, unknown>>)[name];
      return queryEscape(typeof value === 'string' ? value : '');
    };
    const datasource = escaped('datasource');
    const shown = { datasource, expr: escaped('expr'), instant: isInstant, range: !isInstant, refId: 'A' };
    const range = { from: 'now-1h', to: 'now' };
    return `/explore?left=${JSON.stringify({ datasource, queries: [shown], range })}`;
  },
});

const GRAFANA_FUNCTIONS: ReadonlyMap<string, GoFunction> = new Map<string, GoFunction>([
  ...PROMETHEUS_FUNCTIONS,
  ['filterLabels', filter((wanted) => (name) => name === wanted)],
  ['filterLabelsRe', filter(matching)],
  ['removeLabels', filter((unwanted) => (name) => name !== unwanted)],
  ['removeLabelsRe', filter((pattern, budget) => not(matching(pattern, budget)))],
  ['mergeLabelValues', { params: [VALUES], steps: 200, call: mergeLabelValues }],
  ['graphLink', exploreLink(false)],
  ['tableLink', exploreLink(true)],
]);

/** As in Grafana, it removes the white space at the start of the template. */
const PROLOGUE = '{{$labels := .Labels}}{{$values := .Values}}{{$value := .Value -}}';

/** A parsed label or annotation, which is expanded for every alert. */
export class GrafanaRuleTemplate {
  readonly #template: Template;
  readonly #text: string;

  /** Throws `AppError` (invalid) with the line for an unknown function or variable, or invalid syntax. */
  constructor(text: string, ruleName: string) {
    this.#text = text;
    this.#template = parseTemplate(`__alert_${ruleName}`, PROLOGUE + text, GRAFANA_FUNCTIONS, {
      missingKey: 'invalid',
    });
  }

  /** Errors in the template or its data are returned, not thrown. `now` is the evaluation time. */
  expand(data: GrafanaTemplateData, now: number, budget?: TemplateBudget): Expansion {
    if (budget?.isSpent === true) return { text: this.#text, error: BUDGET_SPENT };
    try {
      const text = this.#template.execute(dataValue(data), {
        now,
        budget,
        functions: hostFunctions({ externalURL: data.externalURL, query: () => [] }),
        limits: RULE_TEMPLATE_LIMITS,
      });
      return { text: text.replaceAll('<no value>', '[no value]') };
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      return { text: this.#text, error: thrown };
    }
  }
}

function dataValue(data: GrafanaTemplateData): GoStruct {
  const entries = [...data.values].map(([refId, { labels: own, value }]): [string, Value] => [
    refId,
    new GoStruct(
      VALUE,
      new Map<string, Value>([
        ['Labels', labelsOf(own)],
        ['Value', value],
      ]),
    ),
  ]);
  return new GoStruct(
    DATA,
    new Map<string, Value>([
      ['Labels', labelsOf(data.labels)],
      ['Values', new GoMap(VALUES, new Map(entries))],
      ['Value', data.value],
    ]),
  );
}
