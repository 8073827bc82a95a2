/**
 * @module settings/settings
 *
 * Each program declares its settings in one table, with their types, defaults, limits, flags, keys and
 * documentation. The values, `--help`, the reference page, the sample file and the start-up log are all
 * derived from it (settings-print.ts), so they cannot contradict each other.
 *
 * Write the table as `{ … } as const`, so that the compiler knows the types of the values:
 *
 *     export const settings = {
 *       peerTimeoutMs: { type: 'duration', flag: 'cluster.peer-timeout', grafana: 'unified_alerting.ha_peer_timeout',
 *                        default: '15s', doc: 'Time to wait between peers to send notifications.' },
 *     } as const;
 *
 * The value of a setting comes from the first of these sources that has one:
 *  1. the flag, `--cluster.peer-timeout`;
 *  2. the environment variable `TOCSIN_CLUSTER_PEER_TIMEOUT`, whose name is derived from the ini key. With
 *     `grafana`, also `TOCSIN_UNIFIED_ALERTING_HA_PEER_TIMEOUT` and `GF_UNIFIED_ALERTING_HA_PEER_TIMEOUT`. If
 *     `__FILE` is appended to the name, its value is the path of a file that contains the setting;
 *  3. the settings file, `[cluster] peer_timeout`. With `grafana`, also `[unified_alerting] ha_peer_timeout`;
 *  4. the default.
 *
 * Different values under two names in the same source are an error. An empty value is ignored under the
 * names of Grafana, as in Grafana, and under our names if the setting cannot be empty. In environment
 * variables and files, `${VAR}`, `$__env{VAR}` and `$__file{path}` are replaced (ini.ts), and the items of
 * lists are separated by commas.
 */
import { AppError, assert, commaSeparated, messageOf } from '@tocsin/kernel';
import { parseGoDurationMs } from './duration.ts';
import { nearest, parseFlags, type FlagSyntax } from './flags.ts';
import { expandVariables } from './ini.ts';
import type { IniEntry, IniFile } from './ini.ts';
import { expectedOf, parseSetting } from './settings-types.ts';

interface Common {
  /** Explains to operators what the setting does, and what a higher value costs. White space is collapsed. */
  readonly doc: string;
  /** The flag without its dashes, such as `cluster.peer-timeout`. */
  readonly flag?: string;
  /** Another name under which other programs pass the flag. */
  readonly otherFlag?: string;
  /**
   * `section.key` in the settings file. By default this is derived from the flag, such as
   * `cluster.peer_timeout`. At least one of the two is required.
   */
  readonly ini?: string;
  /** `section.key` in the ini file of Grafana. */
  readonly grafana?: string;
  /** The value is never printed or logged. Always true for the type `secret`. */
  readonly isSecret?: boolean;
  /** An empty value is an error, because there is no useful default. */
  readonly isRequired?: boolean;
}

/**
 * Durations are milliseconds in the values, and texts in the notation of Go or Prometheus everywhere else.
 */
export type SettingSpec = Common &
  (
    | { readonly type: 'string' | 'path' | 'secret'; readonly default: string }
    /**
     * `host:port`, in which the host may be empty. An empty value is an error unless it is the default or
     * `canBeEmpty` is true.
     */
    | { readonly type: 'address'; readonly default: string; readonly canBeEmpty?: boolean }
    /**
     * A URL with a scheme. Passwords are hidden in the output. It may be empty in the same cases as an
     * address.
     */
    | {
        readonly type: 'url';
        readonly default: string;
        readonly schemes?: readonly string[];
        readonly canBeEmpty?: boolean;
      }
    | {
        readonly type: 'int' | 'float';
        readonly default: number;
        readonly min?: number;
        readonly max?: number;
        readonly unit?: string;
      }
    | { readonly type: 'bool'; readonly default: boolean }
    /** A duration may only be negative if `min` is. */
    | {
        readonly type: 'duration' | 'duration-prometheus';
        readonly default: string;
        readonly min?: string;
        readonly max?: string;
        /**
         * Used instead of a value below `min`, with a warning. For flags whose every value Alertmanager accepts.
         * Without it, such a value is an error.
         */
        readonly belowMin?: string;
      }
    | { readonly type: 'enum'; readonly values: readonly string[]; readonly default: string }
    /**
     * A flag that can be repeated. With `isSplit`, its value can also contain several items separated by
     * commas.
     */
    | {
        readonly type: 'list';
        readonly of?: 'string' | 'path' | 'address' | 'url';
        readonly default: readonly string[];
        readonly isSplit?: boolean;
      }
  );

export type SettingsTable = Readonly<Record<string, SettingSpec>>;

type SettingValue<S extends SettingSpec> = S extends {
  readonly type: 'enum';
  readonly values: readonly (infer V)[];
}
  ? V
  : S extends { readonly type: 'int' | 'float' | 'duration' | 'duration-prometheus' }
    ? number
    : S extends { readonly type: 'bool' }
      ? boolean
      : S extends { readonly type: 'list' }
        ? readonly string[]
        : string;

export type SettingValues<T extends SettingsTable> = { readonly [K in keyof T]: SettingValue<T[K]> };

interface SettingSource {
  readonly from: 'flag' | 'environment' | 'file' | 'default';
  /**
   * For example `--cluster.peer-timeout`, `TOCSIN_…` or `tocsin.ini line 7, [cluster] peer_timeout`. Empty
   * for a default.
   */
  readonly name: string;
}

export interface ResolvedSettings<T extends SettingsTable> {
  readonly values: SettingValues<T>;
  readonly sources: { readonly [K in keyof T]: SettingSource };
  /** Names in the environment or file that are probably typos. The program should log these warnings. */
  readonly warnings: readonly string[];
}

export interface SettingInputs<T extends SettingsTable> {
  /** The command-line arguments without the name of the program. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly ini?: IniFile;
  /** Reads the files of `$__file{}` and `__FILE`. If it throws, users see the message. */
  readonly readFile?: (path: string) => string;
  /** Checks combinations of settings and returns the errors. This only runs if each value is valid. */
  readonly check?: (values: SettingValues<T>) => readonly string[];
}

/**
 * Throws AppError `invalid` with one line for each error, which contains the source, the value and what was
 * expected.
 */
export function resolveSettings<const T extends SettingsTable>(
  table: T,
  inputs: SettingInputs<T>,
): ResolvedSettings<T> {
  assertTable(table);
  const flags = readFlags(table, inputs.args);
  const errors: string[] = [
    ...flags.errors,
    ...flags.words.map((word) => `unexpected ${word}; expected flags only`),
  ];
  const replaced: string[] = [];
  const values: Record<string, unknown> = {};
  const sources: Record<string, SettingSource> = {};
  for (const [name, spec] of Object.entries<SettingSpec>(table)) {
    const given = findGiven(spec, flags.given.get(spec.flag ?? ''), inputs, errors);
    sources[name] =
      given === undefined ? { from: 'default', name: '' } : { from: given.from, name: given.name };
    values[name] = valueOf(spec, given, errors);
    if (given !== undefined && isBelowMin(spec, given.texts, values[name]))
      replaced.push(`${given.name}: ${given.texts.join()} is too short; using ${spec.belowMin}`);
  }
  // The loop above has set every key of the table to a value of the declared type.
  const resolved = { values, sources } as unknown as Pick<ResolvedSettings<T>, 'values' | 'sources'>;
  if (errors.length === 0) errors.push(...(inputs.check?.(resolved.values) ?? []));
  if (errors.length > 0) throw new AppError('invalid', errors.join('\n'), { facts: { errors } });
  return { ...resolved, warnings: [...replaced, ...typoWarnings(table, inputs)] };
}

interface Given extends SettingSource {
  /** Contains exactly one text, except for lists. */
  readonly texts: readonly string[];
}

function valueOf(spec: SettingSpec, given: Given | undefined, errors: string[]): unknown {
  const texts = given?.texts ?? defaultTexts(spec);
  if (spec.isRequired === true && texts.every((text) => text === '')) {
    errors.push(`${given?.name ?? mainName(spec)}: is required; expected ${expectedOf(spec)}`);
    return undefined;
  }
  const read = parseSetting(spec, texts);
  if (read.isValid) return read.value;
  assert(given !== undefined, `${mainName(spec)}: the default in its declaration is not ${expectedOf(spec)}`);
  const shown = isSecret(spec) ? 'the value' : JSON.stringify(read.invalidText);
  errors.push(`${given.name}: ${shown} is not ${expectedOf(spec)}`);
  return undefined;
}

/** Whether `value` replaces the given text. */
const isBelowMin = (
  spec: SettingSpec,
  [text = '']: readonly string[],
  value: unknown,
): spec is SettingSpec & { readonly belowMin: string } =>
  'belowMin' in spec && value !== undefined && parseGoDurationMs(text) !== value;

function findGiven<T extends SettingsTable>(
  spec: SettingSpec,
  flag: readonly string[] | undefined,
  inputs: SettingInputs<T>,
  errors: string[],
): Given | undefined {
  if (flag !== undefined)
    return {
      from: 'flag',
      name: `--${spec.flag}`,
      texts: spec.type === 'list' && spec.isSplit === true ? flag.flatMap(commaSeparated) : flag,
    };
  return (
    pickOne(fromEnvironment(spec, inputs, errors), errors) ?? pickOne(fromFile(spec, inputs, errors), errors)
  );
}

function pickOne(candidates: readonly Given[], errors: string[]): Given | undefined {
  const [first] = candidates;
  for (const other of candidates.slice(1)) {
    if (other.texts.join('\n') !== first?.texts.join('\n'))
      errors.push(`${first?.name} and ${other.name} are both set and differ; remove one`);
  }
  return first;
}

function fromEnvironment<T extends SettingsTable>(
  spec: SettingSpec,
  inputs: SettingInputs<T>,
  errors: string[],
): readonly Given[] {
  return environmentNames(spec).flatMap((name, index): readonly Given[] => {
    const value = inputs.env[name];
    const path = inputs.env[`${name}__FILE`];
    if (value !== undefined && path !== undefined)
      errors.push(`${name} and ${name}__FILE are both set; remove one`);
    const raw = value ?? (path === undefined ? undefined : `$__file{${path}}`);
    const source: SettingSource = { from: 'environment', name: value === undefined ? `${name}__FILE` : name };
    return raw === undefined
      ? []
      : expandGiven(spec, source, raw, inputs, errors).filter((given) => isGiven(spec, given, index > 0));
  });
}

function fromFile<T extends SettingsTable>(
  spec: SettingSpec,
  inputs: SettingInputs<T>,
  errors: string[],
): readonly Given[] {
  return iniKeys(spec).flatMap(([section, key], index): readonly Given[] => {
    const entry = inputs.ini?.find(section, key) ?? defaultRootUrl(`${section}.${key}`, inputs.ini);
    if (entry === undefined) return [];
    const name = `${inputs.ini?.name ?? ''} line ${entry.line}, ${section === '' ? '' : `[${section}] `}${key}`;
    const given = expandGiven(spec, { from: 'file', name }, entry.value, inputs, errors);
    return given.filter((each) => isGiven(spec, each, index > 0));
  });
}

/** Returns false if the value is empty and must be ignored. */
function isGiven(spec: SettingSpec, { texts }: Given, isGrafanaName: boolean): boolean {
  const isEmpty = texts.every((text) => text === '');
  return !isEmpty || (!isGrafanaName && parseSetting(spec, texts).isValid);
}

function expandGiven<T extends SettingsTable>(
  spec: SettingSpec,
  source: SettingSource,
  raw: string,
  inputs: SettingInputs<T>,
  errors: string[],
): readonly Given[] {
  const { readFile } = inputs;
  try {
    const text = expandVariables(withOtherKeys(raw, spec, inputs), {
      env: (name) => inputs.env[name],
      file: (path) => {
        if (readFile === undefined) throw AppError.invalid('files are not read here');
        return readFile(path);
      },
    });
    return [{ ...source, texts: spec.type === 'list' ? commaSeparated(text) : [text] }];
  } catch (cause) {
    errors.push(`${source.name}: ${messageOf(cause)}`);
    return [];
  }
}

/** What the URL of Grafana consists of by default. */
const GRAFANA_SERVER: Readonly<Record<string, string>> = {
  'server.protocol': 'http',
  'server.domain': 'localhost',
  'server.http_port': '3000',
};

/** Without a domain, Grafana's default leads to localhost, which is of no use in a message. */
function defaultRootUrl(name: string, ini: IniFile | undefined): IniEntry | undefined {
  const domain = name === 'server.root_url' ? ini?.find('server', 'domain') : undefined;
  return domain?.value ? { ...domain, value: '%(protocol)s://%(domain)s:%(http_port)s/' } : undefined;
}

/** Grafana replaces `%(domain)s` with the key `domain` of the same section. */
function withOtherKeys<T extends SettingsTable>(
  text: string,
  { grafana }: SettingSpec,
  { env, ini }: SettingInputs<T>,
): string {
  if (grafana === undefined) return text;
  const [section] = splitKey(grafana);
  return text.replace(
    /%\((\w+)\)s/g,
    (all, key: string) =>
      env[`GF_${section}_${key}`.toUpperCase()] ??
      ini?.find(section, key)?.value ??
      GRAFANA_SERVER[`${section}.${key}`] ??
      all,
  );
}

/** The flags that all programs have. */
export const commonFlags = { help: 'help', version: 'version', settingsFile: 'settings.file' } as const;

function readFlags(table: SettingsTable, args: readonly string[]): ReturnType<typeof parseFlags> {
  const flags: Record<string, FlagSyntax> = {
    [commonFlags.help]: { type: 'boolean', short: 'h', aliases: ['help-long'], isList: true },
    [commonFlags.version]: { type: 'boolean' },
    [commonFlags.settingsFile]: { type: 'string', isList: true },
  };
  for (const { flag, otherFlag, type } of Object.values(table)) {
    const aliases = otherFlag === undefined ? [] : [otherFlag];
    if (flag !== undefined)
      flags[flag] = { type: type === 'bool' ? 'boolean' : 'string', aliases, isList: type === 'list' };
  }
  // Services take no words, so `--` means nothing.
  return parseFlags(
    args.filter((arg) => arg !== '--'),
    flags,
  );
}

/** Finds the flags that are needed before all others: those for help and version, and the settings file. */
export function settingsRequest(
  table: SettingsTable,
  args: readonly string[],
  env: SettingInputs<SettingsTable>['env'],
): { readonly requested: 'help' | 'version' | undefined; readonly settingsFile: string | undefined } {
  const { given } = readFlags(table, args);
  const requested = [commonFlags.help, commonFlags.version].find((name) => given.has(name));
  const settingsFile = given.get(commonFlags.settingsFile)?.at(-1);
  const fromEnv = env['TOCSIN_SETTINGS_FILE'];
  return { requested, settingsFile: settingsFile ?? (fromEnv === '' ? undefined : fromEnv) };
}

/** Returns the default in the notation for flags. */
export function defaultTexts(spec: SettingSpec): readonly string[] {
  return spec.type === 'list' ? spec.default : [String(spec.default)];
}

export const isSecret = (spec: SettingSpec): boolean => spec.type === 'secret' || spec.isSecret === true;

/** Returns all sections and keys for this setting in the settings file, beginning with our own. */
export function iniKeys(spec: SettingSpec): readonly (readonly [section: string, key: string])[] {
  const keys = new Set(
    [spec.ini ?? spec.flag?.replaceAll('-', '_'), spec.grafana].filter((each) => each !== undefined),
  );
  return [...keys].map(splitKey);
}

function splitKey(path: string): readonly [section: string, key: string] {
  const dot = path.indexOf('.');
  return dot < 0 ? ['', path] : [path.slice(0, dot), path.slice(dot + 1).replaceAll('.', '_')];
}

/** Returns all environment variables for this setting, beginning with our own. */
export function environmentNames(spec: SettingSpec): readonly string[] {
  const upperCaseName = ([section, key]: readonly [string, string]): string =>
    `${section === '' ? '' : `${section}_`}${key}`.replaceAll(/[.-]/g, '_').toUpperCase();
  const own = iniKeys(spec).map((key) => `TOCSIN_${upperCaseName(key)}`);
  return spec.grafana === undefined ? own : [...own, `GF_${upperCaseName(splitKey(spec.grafana))}`];
}

/** The name of a setting in error messages, if it was not given. */
const mainName = (spec: SettingSpec): string =>
  spec.flag === undefined ? (environmentNames(spec)[0] ?? '') : `--${spec.flag}`;

/** Checks that names are unique. Otherwise one setting would silently hide the other. */
function assertTable(table: SettingsTable): void {
  const seen = new Set<string>();
  for (const [name, spec] of Object.entries(table)) {
    assert(
      spec.flag !== undefined || spec.ini !== undefined,
      `setting ${name} has neither a flag nor an ini key`,
    );
    const names = [...environmentNames(spec), ...(spec.flag === undefined ? [] : [`--${spec.flag}`])];
    for (const each of names) {
      assert(!seen.has(each), `setting ${name}: ${each} is taken`);
      seen.add(each);
    }
  }
}

/**
 * Returns warnings for names that differ from a setting by one or two letters. Completely different names are
 * ignored, because other programs, such as Grafana, may use the same file and environment.
 */
function typoWarnings<T extends SettingsTable>(table: T, inputs: SettingInputs<T>): readonly string[] {
  const specs = Object.values<SettingSpec>(table);
  const variables = new Set(['TOCSIN_SETTINGS_FILE', ...specs.flatMap(environmentNames)]);
  const warnings: string[] = [];
  for (const name of Object.keys(inputs.env)) {
    if (!/^(?:TOCSIN|GF)_/.test(name) || variables.has(name.replace(/__FILE$/, ''))) continue;
    const near = nearest(name, variables);
    if (near !== undefined) warnings.push(`${name} is not a setting; did you mean ${near}?`);
  }
  const keys = new Set(specs.flatMap(iniKeys).map(([section, key]) => `[${section}] ${key}`));
  for (const { section, key, line } of inputs.ini?.entries ?? []) {
    const name = `[${section}] ${key}`;
    const near = keys.has(name) ? undefined : nearest(name, keys);
    if (near !== undefined)
      warnings.push(
        `${inputs.ini?.name ?? ''} line ${line}: ${name} is not a setting; did you mean ${near}?`,
      );
  }
  return warnings;
}
