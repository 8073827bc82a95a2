/**
 * The functions of rule templates in Prometheus 3.5, except `tmpl`, which exists only in console templates, and those
 * of vmalert. Functions that depend on the environment, such as queries, use a `RuleHost`.
 */
import { AppError } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { parseDuration } from '@tocsin/settings';
import { compareUtf8 } from '@tocsin/wire';
import { duration } from './go-duration.ts';
import { timeOfMs, type GoTime } from './go-time.ts';
import { formatFloat } from './go-float.ts';
import { escapeHtml } from './builtins.ts';
import { isIp, joinHostPort, splitHostPort } from './host-port.ts';
import { humanize, humanize1024, humanizeDuration, humanizePercentage, toFloat } from './humanize.ts';
import { REGEX_FUNCTIONS } from './regex-functions.ts';
import { sprint } from './go-fmt.ts';
import { titleFirstLetters, toLower, toUpper } from './text-functions.ts';
import { pathEscape, queryEscape } from './url-text.ts';
import {
  ANY,
  GoList,
  GoMap,
  GoStruct,
  GoText,
  HTML,
  MAP_OF_ANY,
  MAP_OF_STRING,
  STRING,
  tableOf,
  textFunction,
  textOf,
  type CallContext,
  type GoFunction,
  type GoType,
  type Value,
} from './values.ts';

/** One element of an instant vector. */
export interface TemplateSample {
  readonly labels: Iterable<readonly [name: string, value: string]>;
  readonly value: number;
}

/** What rule templates can use in addition to their data. */
interface RuleHost {
  /** URL under which users reach Prometheus, including the path. Returned by `externalURL` and `pathPrefix`. */
  readonly externalURL: string;
  /** Returns the result of a PromQL expression at the evaluation time. If absent, `query` fails. */
  readonly query?: ((expression: string) => readonly TemplateSample[]) | undefined;
}

const SAMPLE: GoType = { name: '*template.sample', kind: 'struct' };
const VECTOR: GoType = { name: 'template.queryResult', kind: 'slice', elem: SAMPLE };

export const mapOfStrings = (entries: Iterable<readonly [string, string]>): GoMap =>
  new GoMap(MAP_OF_STRING, new Map<string, Value>(entries));

const sampleOf = (sample: TemplateSample): GoStruct =>
  new GoStruct(
    SAMPLE,
    new Map<string, Value>([
      ['Labels', mapOfStrings(sample.labels)],
      ['Value', sample.value],
    ]),
  );

const labelOf = (sample: Value, name: string): string => {
  const labels = sample instanceof GoStruct ? sample.fields.get('Labels') : undefined;
  return (labels instanceof GoMap ? textOf(labels.entries.get(name)) : undefined) ?? '';
};

const link = (tab: 0 | 1): GoFunction => ({
  ...textFunction((expression) => `/graph?g0.expr=${queryEscape(expression)}&g0.tab=${tab}`),
  isSlow: true,
});
const number = (make: (value: number) => Value): GoFunction => ({
  params: [ANY],
  steps: 20,
  call: ([value]) => make(toFloat(value)),
});

/** Each alert of a rule usually gets the same result, which is converted only once. */
const vectors = new WeakMap<readonly TemplateSample[], GoList>();

function query(host: RuleHost, expression: string): GoList {
  if (host.query === undefined)
    throw new AppError('precondition', 'query is not available here: no data source is connected');
  const samples = host.query(expression);
  let vector = vectors.get(samples);
  if (vector === undefined) vectors.set(samples, (vector = new GoList(VECTOR, samples.map(sampleOf))));
  return vector;
}

function first(vector: Value): Value {
  const items = vector instanceof GoList ? vector.items : [];
  if (items.length === 0) throw AppError.invalid('first() called on vector with no elements');
  return items[0];
}

function sortByLabel(name: string, vector: Value, { budget }: CallContext): Value {
  const items = vector instanceof GoList ? vector.items : [];
  budget.spend(Math.ceil(items.length * Math.log2(1 + items.length)));
  return new GoList(
    VECTOR,
    [...items].sort((a, b) => compareUtf8(labelOf(a, name), labelOf(b, name))),
  );
}

function argumentMap(args: readonly Value[], { budget }: CallContext): GoMap {
  budget.spend(args.length);
  return new GoMap(MAP_OF_ANY, new Map(args.map((value, index) => [`arg${index}`, value])));
}

function stripDomain(address: string): string {
  const parts = splitHostPort(address);
  const [host, port] = parts ?? [address, ''];
  if (isIp(host)) return address;
  const name = host.split('.')[0] ?? '';
  return port === '' ? name : joinHostPort(name, port);
}

/** 2^63, the first number of nanoseconds that does not fit into 64 bits. */
const MAX_NANOS = 2 ** 63;

function toTime(value: number): GoTime {
  if (!Number.isFinite(value)) throw AppError.invalid('value is NaN or Inf');
  const nanos = value * 1e9;
  if (nanos >= MAX_NANOS || nanos < -MAX_NANOS) {
    throw AppError.invalid(
      `${formatFloat(value, 'g')} cannot be represented as a nanoseconds timestamp since it overflows int64`,
    );
  }
  // As in Prometheus, times are cut to milliseconds.
  return timeOfMs(Math.trunc(Math.trunc(nanos) / 1e6));
}

function humanizeTimestamp(value: number, context: CallContext): string {
  return Number.isFinite(value) ? sprint([toTime(value)], context.budget) : formatFloat(value, 'g', 4);
}

// `http://host:9090/prefix` has the path `/prefix`.
function pathOf(url: string): string {
  const rest = url.replace(/^[A-Za-z][A-Za-z0-9+.-]*:\/\/[^/?#]*/, '');
  return rest.replace(/[?#].*$/s, '');
}

/** The functions that depend on the host. */
export function hostFunctions(host: RuleHost): ReadonlyMap<string, GoFunction> {
  return new Map<string, GoFunction>([
    ['query', { ...textFunction((expression) => query(host, expression)), steps: 50 }],
    ['pathPrefix', { params: [], call: () => pathOf(host.externalURL) }],
    ['externalURL', { params: [], call: () => host.externalURL }],
  ]);
}

export const PROMETHEUS_FUNCTIONS: ReadonlyMap<string, GoFunction> = tableOf<GoFunction>({
  ...Object.fromEntries(hostFunctions({ externalURL: '' })),
  ...REGEX_FUNCTIONS,
  first: { params: [VECTOR], isLookup: true, call: ([vector]) => first(vector) },
  label: { params: [STRING, SAMPLE], call: ([name, sample]) => labelOf(sample, textOf(name) ?? '') },
  value: {
    params: [SAMPLE],
    call: ([sample]) => (sample instanceof GoStruct ? sample.fields.get('Value') : 0),
  },
  strvalue: { params: [SAMPLE], call: ([sample]) => labelOf(sample, '__value__') },
  sortByLabel: {
    params: [STRING, VECTOR],
    call: ([name, vector], context) => sortByLabel(textOf(name) ?? '', vector, context),
  },
  args: { params: [], variadic: ANY, call: argumentMap },
  safeHtml: textFunction((text) => new GoText(HTML, text)),
  title: { ...textFunction(titleFirstLetters), isSlow: true },
  toUpper: { ...textFunction(toUpper), isSlow: true },
  toLower: { ...textFunction(toLower), isSlow: true },
  graphLink: link(0),
  tableLink: link(1),
  stripPort: textFunction((address) => splitHostPort(address)?.[0] ?? address),
  stripDomain: textFunction(stripDomain),
  humanize: number(humanize),
  humanize1024: number(humanize1024),
  humanizeDuration: number(humanizeDuration),
  humanizePercentage: number(humanizePercentage),
  humanizeTimestamp: {
    params: [ANY],
    call: ([value], context) => humanizeTimestamp(toFloat(value), context),
  },
  toTime: number(toTime),
  parseDuration: textFunction((text) => parseDuration(text) / 1000),
  // Only in vmalert:
  queryEscape: { ...textFunction(queryEscape), isSlow: true },
  pathEscape: { ...textFunction(pathEscape), isSlow: true },
  crlfEscape: textFunction((text) => text.replaceAll('\n', '\\n').replaceAll('\r', '\\r')),
  quotesEscape: textFunction((text) => text.replaceAll('"', '\\"')),
  jsonEscape: { ...textFunction(goQuote), isSlow: true },
  htmlEscape: { ...textFunction(escapeHtml), isSlow: true },
  parseDurationTime: textFunction((text) => duration(BigInt(parseDuration(text)) * 1_000_000n)),
  formatTime: {
    params: [STRING, ANY],
    call: ([layout, value]) => toTime(toFloat(value)).format(textOf(layout) ?? ''),
    isSlow: true,
  },
});
