/**
 * Functions that notification templates in Grafana have in addition to those of Alertmanager: the namespaces
 * `coll`, `data`, `tmpl` and `time`, and links to Grafana.
 */
import { AppError } from '@tocsin/kernel';
import { localZone } from '@tocsin/model';
import { ALERTMANAGER_FUNCTIONS } from './alertmanager-functions.ts';
import { sprint } from './go-fmt.ts';
import { escapeJson, indentJson, toJson } from './go-json.ts';
import { timeOfMs } from './go-time.ts';
import { queryEscape, queryOf } from './url-text.ts';
import {
  ANY,
  GoList,
  GoMap,
  GoStruct,
  listOf,
  MAP_OF_ANY,
  STRING,
  tableOf,
  textOf,
  typeName,
  type CallContext,
  type GoFunction,
  type GoType,
  type Method,
  type Value,
} from './values.ts';

const anything = { params: [], variadic: ANY };

function dict(args: readonly Value[], { budget }: CallContext): GoMap {
  budget.spend(args.length);
  const entries = new Map<string, Value>();
  for (let index = 0; index < args.length; index += 2)
    entries.set(sprint([args[index]], budget), index + 1 < args.length ? args[index + 1] : '');
  return new GoMap(MAP_OF_ANY, entries);
}

function append([value, list]: readonly Value[], { budget }: CallContext): GoList {
  if (!(list instanceof GoList))
    throw AppError.invalid(`expected an array or slice, but got a ${typeName(list)}`);
  budget.spend(list.items.length);
  return listOf([...list.items, value]);
}

/** Limit for nested JSON. Templates need less. */
const MAX_JSON_DEPTH = 100;

/** Parses JSON. A single line of plain text is returned as it is. */
function readJson(text: string, { budget }: CallContext): Value {
  budget.spend(100 + text.length);
  try {
    return valueOf(JSON.parse(text), 0);
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    if (/^[^\s[\]{}"'`&*!|>%@,#?:-][^\n:#]*$/.test(text)) return text;
    throw new AppError('invalid', `unable to unmarshal object ${text}: it is no JSON`, { cause });
  }
}

function valueOf(json: unknown, depth: number): Value {
  if (depth > MAX_JSON_DEPTH)
    throw new AppError('limit', `JSON is nested deeper than ${MAX_JSON_DEPTH} levels`);
  if (Array.isArray(json)) return listOf(json.map((item) => valueOf(item, depth + 1)));
  if (typeof json === 'object' && json !== null) {
    const entries = Object.entries(json).map(([key, value]) => [key, valueOf(value, depth + 1)] as const);
    return new GoMap(MAP_OF_ANY, new Map(entries));
  }
  if (typeof json === 'number') return Number.isSafeInteger(json) ? BigInt(json) : json;
  return typeof json === 'string' || typeof json === 'boolean' ? json : null;
}

const namespaceOf = (name: string, functions: Readonly<Record<string, GoFunction>>): GoFunction => {
  const methods = new Map<string, Method>(
    Object.entries(functions).map(([key, target]) => [
      key,
      { ...target, call: (_self, args, context) => target.call(args, context) },
    ]),
  );
  const type: GoType = { name: `*${name}.Functions`, kind: 'struct', methods };
  const value = new GoStruct(type, new Map());
  return { params: [], call: () => value };
};

function exploreUrl([grafanaUrl, uid, from, to, expr]: readonly string[]): string {
  const query = { datasource: { type: 'prometheus', uid }, expr, instant: false, range: true, refId: 'A' };
  const shown = escapeJson(JSON.stringify({ range: { from, to }, queries: [query] }));
  return `${grafanaUrl ?? ''}/explore?left=${queryEscape(shown)}`;
}

function expressionOf(generatorUrl: string): string {
  const expression = queryOf(generatorUrl).find(([name]) => name === 'g0.expr');
  if (expression === undefined) throw AppError.invalid('query not found in the generator URL');
  return expression[1];
}

const textsOf = (args: readonly Value[]): readonly string[] => args.map((arg) => textOf(arg) ?? '');

export const GRAFANA_NOTIFICATION_FUNCTIONS: ReadonlyMap<string, GoFunction> = tableOf<GoFunction>({
  ...Object.fromEntries(ALERTMANAGER_FUNCTIONS),
  coll: namespaceOf('coll', {
    Dict: { ...anything, call: dict },
    Slice: { ...anything, call: (items) => listOf(items) },
    Append: { params: [ANY, ANY], call: append },
  }),
  data: namespaceOf('data', {
    JSON: { params: [STRING], call: ([text], context) => readJson(textOf(text) ?? '', context) },
    ToJSON: { params: [ANY], call: ([value], { budget }) => toJson(value, budget) },
    ToJSONPretty: {
      params: [STRING, ANY],
      call: ([indent, value], { budget }) => indentJson(toJson(value, budget), textOf(indent) ?? '', budget),
    },
  }),
  tmpl: namespaceOf('tmpl', {
    Exec: {
      params: [STRING],
      variadic: ANY,
      call: ([name, dot], { render }) => render({ name: textOf(name) ?? '' }, dot),
    },
    Inline: {
      params: [STRING],
      variadic: ANY,
      call: ([text, dot], { render }) => render({ text: textOf(text) ?? '' }, dot),
    },
  }),
  time: namespaceOf('time', { Now: { params: [], call: (_, { now }) => timeOfMs(now, localZone()) } }),
  // Grafana Cloud has several tenants. Here there is always one.
  tenantID: { params: [], call: () => '1' },
  grafanaExploreURL: {
    params: [STRING, STRING, STRING, STRING, STRING],
    isSlow: true,
    steps: 50,
    call: (args) => exploreUrl(textsOf(args)),
  },
  queryFromGeneratorURL: { params: [STRING], isSlow: true, call: ([url]) => expressionOf(textOf(url) ?? '') },
});
