/**
 * @module scheduler-service/alertmanagers/alerting-config
 *
 * Reads the section `alerting` of a Prometheus configuration, which names Alertmanagers that are not Tocsin.
 * The file may be a complete `prometheus.yml`. Of its other sections, only what affects alerts is read.
 */
import { httpConfigJson, httpConfigKeys } from '@tocsin/config-files';
import { LabelSet, readRelabelRules } from '@tocsin/model';
import type { RelabelRule } from '@tocsin/model';
import { Field, jsonOf, DocumentErrors, parseDuration } from '@tocsin/settings';
import type { DocNode, VariableLookup } from '@tocsin/settings';

export interface AlertingConfig {
  /** Applies to all alertmanagers, including Tocsin's. */
  readonly alertRelabelRules: readonly RelabelRule[];
  readonly alertmanagers: readonly AlertmanagersConfig[];
  /** `global.external_labels`, with their variables replaced. */
  readonly externalLabels: LabelSet;
  /** How Prometheus would evaluate rules. The scheduler has flags for that, and only reports differences. */
  readonly evaluation: {
    readonly intervalMs?: number | undefined;
    readonly queryOffsetMs?: number | undefined;
    readonly ruleGlobs: readonly string[];
  };
  /** One line for each thing that probably does not do what was written. */
  readonly warnings: readonly string[];
}

/** A group of alertmanagers with the same discovery and connection settings. */
export interface AlertmanagersConfig {
  readonly scheme: 'http' | 'https';
  /** Precedes `/api/v2/alerts`. */
  readonly pathPrefix: string;
  readonly timeoutMs: number;
  /** `http_config` as JSON, with secrets in plain text. */
  readonly httpConfig: string;
  readonly staticGroups: readonly TargetGroup[];
  readonly dns: readonly DnsDiscovery[];
  readonly files: readonly FileDiscovery[];
  /** Select and modify targets. */
  readonly relabelRules: readonly RelabelRule[];
  readonly alertRelabelRules: readonly RelabelRule[];
}

/** Addresses as `host:port`, with labels for relabelling. */
export interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: ReadonlyMap<string, string>;
}

export interface DnsDiscovery {
  readonly name: string;
  readonly type: 'SRV' | 'A' | 'AAAA';
  /** Only for `A` and `AAAA`. */
  readonly port: number;
  /** 0 if not configured. */
  readonly refreshMs: number;
}

interface FileDiscovery {
  /** Path or glob of YAML or JSON files with lists of target groups. */
  readonly glob: string;
  readonly refreshMs: number;
}

export const noAlertingConfig: AlertingConfig = {
  alertRelabelRules: [],
  alertmanagers: [],
  externalLabels: LabelSet.empty,
  evaluation: { ruleGlobs: [] },
  warnings: [],
};

const FILE_KEYS = [
  'alerting',
  'global',
  'runtime',
  'rule_files',
  'scrape_config_files',
  'scrape_configs',
  'storage',
  'tracing',
  'otlp',
  'remote_write',
  'remote_read',
] as const;
const ALERTMANAGER_KEYS = [
  'scheme',
  'path_prefix',
  'timeout',
  'api_version',
  'sigv4',
  'static_configs',
  'dns_sd_configs',
  'file_sd_configs',
  'relabel_configs',
  'alert_relabel_configs',
] as const;
/** Fields of `global` that do not affect alerts. */
const UNRELATED_GLOBAL = /scrape|histogram|^metric_name_|_limit$|^keep_dropped_targets$|^query_log_file$/;
const TIMEOUT_MS = 10_000;

/** Throws AppError `invalid`, which lists all errors. Relative paths start at `folder`. */
export function readAlertingConfig(
  root: DocNode,
  folder: string,
  env: VariableLookup['env'],
): AlertingConfig {
  const errors = new DocumentErrors();
  const file = Field.root(root, errors).object(FILE_KEYS);
  const fields = file?.alerting?.object(['alert_relabel_configs', 'alertmanagers']);
  const warnings: string[] = [];
  const global = new Map(file?.global?.entries()?.map(([key, value]) => [key, value]));
  const take = (key: string): Field | undefined => {
    const field = global.get(key);
    global.delete(key);
    return field?.isNull === true ? undefined : field;
  };
  const config = {
    externalLabels: readExternalLabels(take('external_labels'), env, warnings),
    evaluation: {
      intervalMs: take('evaluation_interval')?.parsed(parseDuration) || undefined,
      queryOffsetMs: take('rule_query_offset')?.parsed(parseDuration),
      ruleGlobs: (file?.rule_files?.items() ?? []).map((glob) => pathIn(folder, glob.string() ?? '')),
    },
    warnings,
    alertRelabelRules: readRelabelRules(fields?.alert_relabel_configs),
    alertmanagers: fields?.alertmanagers?.items()?.map((field) => readAlertmanagers(field, folder)) ?? [],
  };
  errors.throwIfAny();
  for (const key of global.keys())
    if (!UNRELATED_GLOBAL.test(key)) warnings.push(`global.${key}: unknown field`);
  return config;
}

/** The syntax of Go's `os.Expand`, which drops `${}` and a `${` that is never closed. */
const VARIABLE = /\$(?:\{([^}]*)\}|\{|([*#$@!?\d-]|\w+))/g;

/** As in Prometheus 3, `$NAME` and `${NAME}` are environment variables, and `$$` is a dollar sign. */
function readExternalLabels(
  field: Field | undefined,
  env: VariableLookup['env'],
  warnings: string[],
): LabelSet {
  const pairs = (field?.entries() ?? []).map(([label, value]) => {
    if (label === '') value.fail('expected the name of a label, found ""');
    const text = (value.string() ?? '').replace(VARIABLE, (_all, inBraces?: string, plain?: string) => {
      const name = inBraces ?? plain ?? '';
      const found = name === '$' ? '$' : (env(name) ?? '');
      if (found === '' && name !== '')
        warnings.push(`${value.path}: the environment variable ${name} is empty`);
      return found;
    });
    return [label, text] as const;
  });
  return LabelSet.of(pairs);
}

const pathIn = (folder: string, path: string): string =>
  path.startsWith('/') || folder === '' ? path : `${folder}/${path}`;

function readAlertmanagers(field: Field, folder: string): AlertmanagersConfig {
  const [http, own] = partsOf(field);
  const fields = own.object(ALERTMANAGER_KEYS) ?? {};
  const version = fields.api_version?.string();
  if (version !== undefined && version !== 'v2')
    fields.api_version?.fail(`expected v2, the only version that alertmanagers still have, found ${version}`);
  const sigv4 = fields.sigv4 && jsonOf(fields.sigv4.node);
  const discoveries = (list: Field | undefined): readonly Field[] => list?.items() ?? [];
  return {
    scheme: choiceOf(fields.scheme, ['http', 'https']),
    pathPrefix: fields.path_prefix?.string() ?? '',
    timeoutMs: fields.timeout?.parsed(parseDuration) || TIMEOUT_MS,
    httpConfig: JSON.stringify({ sigv4, ...(httpConfigJson(http, folder) as object) }),
    staticGroups: discoveries(fields.static_configs).flatMap((group) => readTargetGroup(group) ?? []),
    dns: discoveries(fields.dns_sd_configs).flatMap(readDns),
    files: discoveries(fields.file_sd_configs).flatMap((files) => readFiles(files, folder)),
    relabelRules: readRelabelRules(fields.relabel_configs),
    alertRelabelRules: readRelabelRules(fields.alert_relabel_configs),
  };
}

/** Separates the fields of `http_config` from all others. */
function partsOf(field: Field): readonly [http: Field, own: Field] {
  const { errors, node, path } = field;
  if (node.kind !== 'map') return [new Field({ ...node, kind: 'map', entries: [] }, path, errors), field];
  const part = (ofHttp: boolean): Field =>
    new Field(
      { ...node, entries: node.entries.filter(({ key }) => httpConfigKeys.has(key) === ofHttp) },
      path,
      errors,
    );
  return [part(true), part(false)];
}

function choiceOf<W extends string>(field: Field | undefined, words: readonly [W, ...W[]]): W {
  const text = field?.string();
  const found = words.find((word) => word === text);
  if (text !== undefined && found === undefined)
    field?.fail(`expected one of ${words.join(', ')}, found ${JSON.stringify(text)}`);
  return found ?? words[0];
}

/** Also reads the items of discovered files. Returns undefined if there is an error. */
export function readTargetGroup(field: Field): TargetGroup | undefined {
  const fields = field.object(['targets', 'labels']);
  if (fields === undefined) return undefined;
  const targets = (fields.targets?.items() ?? []).flatMap((target) => {
    const text = target.string() ?? '';
    if (!/^[^\s/]+$/.test(text))
      return target.fail(`expected host:port, found ${JSON.stringify(text)}`) ?? [];
    return text;
  });
  const labels = (fields.labels?.entries() ?? []).map(
    ([name, value]) => [name, value.string() ?? ''] as const,
  );
  return { targets, labels: new Map(labels) };
}

function readDns(field: Field): readonly DnsDiscovery[] {
  const fields = field.object(['names', 'type', 'port', 'refresh_interval']);
  if (fields === undefined) return [];
  const type = choiceOf(fields.type, ['SRV', 'A', 'AAAA']);
  const port = fields.port?.integer() ?? 0;
  if (type !== 'SRV' && (port < 1 || port > 65_535))
    (fields.port ?? field).fail(`expected a port from 1 to 65535, since ${type} records have none`);
  const names = (fields.names?.items() ?? []).flatMap((name) => name.string() || []);
  if (names.length === 0) (fields.names ?? field).fail('expected at least one name');
  return names.map((name) => ({ name, type, port, refreshMs: refreshOf(fields.refresh_interval) }));
}

function readFiles(field: Field, folder: string): readonly FileDiscovery[] {
  const fields = field.object(['files', 'refresh_interval']);
  const refreshMs = refreshOf(fields?.refresh_interval);
  const files = fields?.files?.items() ?? [];
  if (files.length === 0) (fields?.files ?? field).fail('expected at least one file');
  return files.flatMap((file) => {
    const path = file.string() ?? '';
    if (!/^[^*]*(\*[^*/]*)?\.(json|ya?ml|JSON|YA?ML)$/.test(path)) {
      file.fail(`expected the path of .yml, .yaml or .json files, found ${JSON.stringify(path)}`);
      return [];
    }
    return { glob: pathIn(folder, path), refreshMs };
  });
}

const refreshOf = (field: Field | undefined): number => field?.parsed(parseDuration) ?? 0;
