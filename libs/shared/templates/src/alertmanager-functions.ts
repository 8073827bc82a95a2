/** Functions for notification templates in Alertmanager 0.34. */
import { AppError, orUndefined } from '@tocsin/kernel';
import { localZone, trimSpace } from '@tocsin/model';
import { decodeBase64, decodeUtf8, encodeBase64, encodeUtf8 } from '@tocsin/wire';
import { duration } from './go-duration.ts';
import { toJson } from './go-json.ts';
import { GoTime, timeOfMs, TIME, ZERO_TIME } from './go-time.ts';
import { humanizeDuration, toFloat } from './humanize.ts';
import { REGEX_FUNCTIONS } from './regex-functions.ts';
import { titleWords, toLower, toUpper } from './text-functions.ts';
import { parseTime } from './time-parse.ts';
import { fixedZone, loadZone, namedOffset } from './time-zones.ts';
import { queryUnescape } from './url-text.ts';
import {
  ANY,
  GoList,
  GoMap,
  GoText,
  HTML,
  LIST_OF_ANY,
  LIST_OF_STRING,
  listOf,
  listOfStrings,
  MAP_OF_ANY,
  STRING,
  tableOf,
  textFunction,
  textOf,
  URL_TEXT,
  type CallContext,
  type GoFunction,
  type Value,
} from './values.ts';

export function join(separator: string, list: Value, { budget }: CallContext): string {
  const items = list instanceof GoList ? list.items.map((item) => textOf(item) ?? '') : [];
  budget.spendText(items.reduce((sum, item) => sum + item.length + separator.length, 0));
  return items.join(separator);
}

function dict(args: readonly Value[], { budget }: CallContext): GoMap {
  if (args.length % 2 !== 0) throw AppError.invalid('dict requires an even number of arguments');
  budget.spend(args.length);
  const entries = new Map<string, Value>();
  for (let index = 0; index < args.length; index += 2) {
    const key = args[index];
    if (typeof key !== 'string') throw AppError.invalid('dict keys must be strings');
    entries.set(key, args[index + 1]);
  }
  return new GoMap(MAP_OF_ANY, entries);
}

function append([list, ...added]: readonly Value[], { budget }: CallContext): GoList {
  const items = list instanceof GoList ? list.items : [];
  budget.spend(added.length);
  return listOf([...items, ...added]);
}

function timeIn(zone: string, time: Value): Value {
  return time instanceof GoTime ? time.in(loadZone(zone)) : undefined;
}

function toDate(layout: string, value: string): GoTime {
  const { seconds, nanosecond, offset, abbreviation } = parseTime(layout, value);
  const zone = abbreviation === '' ? fixedZone(offset ?? 0) : namedOffset(abbreviation, offset ?? 0);
  return new GoTime(BigInt(seconds) * 1_000_000_000n + BigInt(nanosecond), zone);
}

const decode = (encoded: string): string => decodeUtf8(decodeBase64(encoded, 'url'));

/** `routeLabels` returns an empty string here. `routeLabelFunctions` replaces it when a route has labels. */
export const ALERTMANAGER_FUNCTIONS: ReadonlyMap<string, GoFunction> = tableOf<GoFunction>({
  ...REGEX_FUNCTIONS,
  toUpper: { ...textFunction(toUpper), isSlow: true },
  toLower: { ...textFunction(toLower), isSlow: true },
  title: { ...textFunction(titleWords), isSlow: true },
  trimSpace: textFunction(trimSpace),
  join: {
    params: [STRING, LIST_OF_STRING],
    call: ([separator, list], context) => join(textOf(separator) ?? '', list, context),
  },
  safeHtml: textFunction((value) => new GoText(HTML, value)),
  safeUrl: textFunction((value) => new GoText(URL_TEXT, value)),
  urlUnescape: { ...textFunction(queryUnescape), isSlow: true },
  stringSlice: {
    params: [],
    variadic: STRING,
    call: (args) => listOfStrings(args.map((arg) => textOf(arg) ?? '')),
  },
  list: { params: [], variadic: ANY, call: (args) => listOf(args) },
  append: { params: [LIST_OF_ANY], variadic: ANY, call: append },
  dict: { params: [], variadic: ANY, call: dict },
  date: {
    params: [STRING, TIME],
    isSlow: true,
    call: ([layout, time]) => (time instanceof GoTime ? time.format(textOf(layout) ?? '') : ''),
  },
  tz: { params: [STRING, TIME], steps: 50, call: ([zone, time]) => timeIn(textOf(zone) ?? '', time) },
  now: { params: [], call: (_, { now }) => timeOfMs(now, localZone()) },
  since: {
    params: [TIME],
    call: ([time], { now }) =>
      time instanceof GoTime ? duration(timeOfMs(now).nanos - time.nanos) : undefined,
  },
  humanizeDuration: { params: [ANY], steps: 20, call: ([value]) => humanizeDuration(toFloat(value)) },
  toJson: { params: [ANY], call: ([value], { budget }) => toJson(value, budget) },
  toDate: {
    params: [STRING, STRING],
    isSlow: true,
    steps: 150,
    call: ([layout, value]) =>
      orUndefined(() => toDate(textOf(layout) ?? '', textOf(value) ?? '')) ?? ZERO_TIME,
  },
  mustToDate: {
    params: [STRING, STRING],
    isSlow: true,
    steps: 30,
    call: ([layout, value]) => toDate(textOf(layout) ?? '', textOf(value) ?? ''),
  },
  base64encode: { ...textFunction((value) => encodeBase64(encodeUtf8(value), 'url')), isSlow: true },
  base64decode: { ...textFunction(decode), isSlow: true },
  routeLabels: textFunction(() => ''),
});
