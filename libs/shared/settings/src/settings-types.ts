/**
 * Parses and describes the values of each type of setting. settings.ts decides where a value is taken from.
 */
import { parseGoDurationMs, parsePrometheusDurationMs } from './duration.ts';
import { unreachable } from '@tocsin/kernel';
import { portNumber } from './port.ts';
import type { SettingSpec } from './settings.ts';

/** The default limit for the number of items in a list. */
const settingItemsMax = 1_000;

type ReadSetting =
  | { readonly isValid: true; readonly value: unknown }
  | { readonly isValid: false; readonly invalidText: string };

const valid = (value: unknown): ReadSetting => ({ isValid: true, value });

/** The boolean values of go-ini, which Grafana uses. They include those of kingpin. */
const trues: ReadonlySet<string> = new Set(['1', 't', 'true', 'yes', 'y', 'on']);
const falses: ReadonlySet<string> = new Set(['0', 'f', 'false', 'no', 'n', 'off']);

/** `texts` contains exactly one item, except for lists. */
export function parseSetting(spec: SettingSpec, texts: readonly string[]): ReadSetting {
  if (spec.type === 'list') {
    if (texts.length > settingItemsMax) return { isValid: false, invalidText: `${texts.length} items` };
    const invalid = texts.find((text) => !isItem(spec.of ?? 'string', text));
    return invalid === undefined ? valid(texts) : { isValid: false, invalidText: invalid };
  }
  const text = texts[0] ?? '';
  const value = parseOne(spec, text);
  return value === undefined ? { isValid: false, invalidText: text } : valid(value);
}

type Single = Exclude<SettingSpec, { readonly type: 'list' }>;

function parseOne(spec: Single, text: string): string | number | boolean | undefined {
  switch (spec.type) {
    case 'string':
    case 'secret':
      return text;
    case 'path':
      return text.includes('\0') ? undefined : text;
    case 'address':
      return isAddress(text) || isAllowedEmpty(spec, text) ? text : undefined;
    case 'url':
      return isUrl(text, spec.schemes) || isAllowedEmpty(spec, text) ? text : undefined;
    case 'bool':
      return trues.has(text.toLowerCase()) ? true : falses.has(text.toLowerCase()) ? false : undefined;
    case 'int':
      return isNumber(text) ? within(wholeNumber(text), spec.min, spec.max) : undefined;
    case 'float':
      return isNumber(text) ? within(Number(text), spec.min, spec.max) : undefined;
    case 'duration':
      return parseDuration(text, parseGoDurationMs, spec);
    case 'duration-prometheus':
      return parseDuration(text, parsePrometheusDurationMs, spec);
    case 'enum':
      return spec.values.includes(text) ? text : undefined;
    default:
      return unreachable(spec);
  }
}

const isNumber = (text: string): boolean => /^[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$/i.test(text);

/** Like kingpin, the library of Alertmanager, accepts `1e3`, and cuts off the fraction of `1.5`. */
const wholeNumber = (text: string): number =>
  Math.min(Math.max(Math.trunc(Number(text)), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER);

const isAllowedEmpty = (
  spec: { readonly default: string; readonly canBeEmpty?: boolean },
  text: string,
): boolean => text === '' && (spec.canBeEmpty === true || spec.default === '');

const within = (value: number, min = -Infinity, max = Infinity): number | undefined =>
  value >= min && value <= max ? value : undefined;

function parseDuration(
  text: string,
  parse: (text: string) => number | undefined,
  { belowMin, max, min = '0' }: { readonly min?: string; readonly max?: string; readonly belowMin?: string },
): number | undefined {
  const ms = parse(text);
  if (ms === undefined) return undefined;
  if (belowMin !== undefined && ms < (parse(min) ?? 0)) return parse(belowMin);
  return within(ms, parse(min), max === undefined ? undefined : parse(max));
}

function isItem(type: 'string' | 'path' | 'address' | 'url', text: string): boolean {
  if (type === 'address') return isAddress(text);
  return type === 'url' ? isUrl(text, undefined) : text !== '' && !text.includes('\0');
}

/**
 * Checks an address of the form host:port. The host may be empty, a name, an IPv4 address, or an IPv6 address
 * in brackets.
 */
function isAddress(text: string): boolean {
  const port = /^(?:\[[0-9A-Fa-f:.]+(?:%[^\]]+)?\]|[^\s:/[\]]*):([\w-]+)$/.exec(text)?.[1];
  return port !== undefined && portNumber(port) !== undefined;
}

function isUrl(text: string, schemes: readonly string[] | undefined): boolean {
  // Other schemes may do without a host, as `postgres:///name` does.
  if (/^https?:\/\/[/:]/i.test(text)) return false;
  const scheme = /^([A-Za-z][A-Za-z0-9+.-]*):\/\/\S+$/.exec(text)?.[1];
  return scheme !== undefined && (schemes === undefined || schemes.includes(scheme.toLowerCase()));
}

/** Describes valid values. The text is used after "is not" in error messages. */
export function expectedOf(spec: SettingSpec): string {
  switch (spec.type) {
    case 'string':
      return 'a text';
    case 'secret':
      return 'a secret';
    case 'path':
      return 'a path';
    case 'address':
      return `host:port, like 10.0.0.1:9094, [::1]:9094 or :9094${spec.canBeEmpty === true ? ', or empty' : ''}`;
    case 'url':
      return `a URL like ${spec.schemes?.[0] ?? 'http'}://host/${spec.schemes === undefined ? '' : ` (${spec.schemes.join(' or ')})`}`;
    case 'bool':
      return 'true or false';
    case 'int':
      return `a whole number${limitsText(spec.min, spec.max)}`;
    case 'float':
      return `a number${limitsText(spec.min, spec.max)}`;
    case 'duration':
      return `a duration like 15s or 1h30m${limitsText(spec.min, spec.max)}`;
    case 'duration-prometheus':
      return `a duration like 15s, 1h30m or 5d${limitsText(spec.min, spec.max)}`;
    case 'enum':
      return `one of ${spec.values.join(', ')}`;
    case 'list':
      return `a list of at most ${settingItemsMax} items, each ${listItem[spec.of ?? 'string']}`;
    default:
      return unreachable(spec);
  }
}

const listItem = { string: 'a text', path: 'a path', address: 'host:port', url: 'a URL' } as const;

function limitsText(min: string | number | undefined, max: string | number | undefined): string {
  if (min !== undefined && max !== undefined) return ` from ${min} to ${max}`;
  if (min !== undefined) return ` of at least ${min}`;
  return max === undefined ? '' : ` of at most ${max}`;
}
