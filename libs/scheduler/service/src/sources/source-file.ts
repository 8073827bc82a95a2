/**
 * Reads the file with the data sources:
 *
 *     datasources:
 *       - name: main
 *         type: prometheus          # see the reference page for the types and their settings
 *         url: http://prometheus:9090
 *         is_default: true          # a single data source always is the default
 *         bearer_token: $__file{/run/secrets/token}
 *
 * With `apiVersion: 1`, it is read as a provisioning file of Grafana. In both formats, values may contain
 * `${NAME}` for environment variables and `$__file{path}` for the content of a file.
 */
import { assert, messageOf } from '@tocsin/kernel';
import { Field } from '@tocsin/settings';
import type { DocNode, DocumentError, VariableLookup } from '@tocsin/settings';
import type { DataSource } from './data-source.ts';
import { derivedUid, fromGrafana, sourcesIn } from './grafana-data-sources.ts';
import { httpConfigOf, usesHttp } from './source-http.ts';
import { readSettings } from './source-settings.ts';
import type { SourceDeps } from './source-type.ts';
import { sourceTypes } from './source-types.ts';

export interface DataSourceConfig {
  /** Unique. Rule files refer to data sources by name. */
  readonly name: string;
  /** Unique. Grafana rules refer to data sources by UID. */
  readonly uid: string;
  /** The file has no UID, so it is the one that Grafana derives from the name. */
  readonly isUidDerived?: true;
  readonly type: string;
  readonly isDefault: boolean;
  /** 0 for the scheduler's query timeout. */
  readonly timeoutMs: number;
  readonly concurrentMax: number;
  readonly samplesMax: number;
  /** Settings of the type. */
  readonly own: Readonly<Record<string, unknown>>;
}

/** Settings of all types. */
export const commonSettings = {
  name: {
    kind: 'string',
    name: 'name',
    default: '',
    isRequired: true,
    form: { pattern: '^[^=/]+$', expected: 'a name without = and /' },
    doc: 'Unique name. Use it to select the data source for rule files: `--rules=NAME=rules/*.yml`.',
  },
  uid: {
    kind: 'string',
    name: 'uid',
    default: '',
    doc: "UID that Grafana rules refer to. Default: the name, or in Grafana's files the UID that Grafana derives from it.",
  },
  type: { kind: 'string', name: 'type', default: '', isRequired: true, doc: 'See below.' },
  isDefault: {
    kind: 'boolean',
    name: 'is_default',
    default: false,
    doc: 'Use this data source for rule files that do not select one. If there is only one data source, it is always the default.',
  },
  timeoutMs: {
    kind: 'duration',
    name: 'timeout',
    default: 0,
    doc: 'Timeout of a query. Default: `--query.timeout`.',
  },
  concurrentMax: {
    kind: 'count',
    name: 'max_concurrent',
    default: 20,
    doc: 'Maximum number of parallel queries, besides the probe for outages. More [have to wait](../guides/rules.md#if-the-scheduler-is-behind).',
  },
  samplesMax: {
    kind: 'count',
    name: 'max_samples',
    default: 50_000,
    doc: 'Maximum number of samples, series or rows in an answer. With more, the query fails.',
  },
} as const;

export const isSourceName = (text: string): boolean =>
  new RegExp(commonSettings.name.form.pattern).test(text);

interface DecodedDataSources {
  /** Incomplete if there are errors. */
  readonly dataSources: readonly DataSourceConfig[];
  /** Types of the data sources in Grafana's format that are ignored, by UID. */
  readonly unsupported: ReadonlyMap<string, string>;
  readonly errors: readonly DocumentError[];
  /** Fields in Grafana's format that have no effect. */
  readonly warnings: readonly DocumentError[];
}

/** Never throws. */
export function decodeDataSources(root: DocNode, variables: VariableLookup): DecodedDataSources {
  const file = Field.root(root);
  const isGrafana = root.kind === 'map' && root.entries.some(({ key }) => key === 'apiVersion');
  const dataSources: DataSourceConfig[] = [];
  const unsupported = new Map<string, string>();
  const warnings: DocumentError[] = [];
  const list = isGrafana ? sourcesIn(file, warnings) : file.object(['datasources'])?.datasources?.items();
  for (const given of list ?? []) {
    const field = isGrafana ? fromGrafana(given, variables, { unsupported, warnings }) : given;
    const config = field && sourceOf(field, variables, isGrafana);
    if (config === undefined) continue;
    for (const key of ['name', 'uid'] as const) {
      const isRepeated = (other: DataSourceConfig): boolean =>
        other[key] === config[key] &&
        (key === 'name' || (other.isUidDerived ?? config.isUidDerived) === undefined);
      if (dataSources.some(isRepeated))
        given.fail(`data source ${key} ${JSON.stringify(config[key])} is repeated`);
    }
    if (config.isDefault && dataSources.some((other) => other.isDefault))
      given.fail('only one data source can be the default');
    dataSources.push(config);
  }
  const [only] = dataSources;
  if (only !== undefined && dataSources.length === 1) dataSources[0] = { ...only, isDefault: true };
  return { dataSources, unsupported, errors: file.errors.list, warnings };
}

function sourceOf(field: Field, variables: VariableLookup, isGrafana: boolean): DataSourceConfig | undefined {
  const given = field.entries()?.find(([key]) => key === 'type')?.[1];
  const type = given?.string() ?? '';
  if (!Object.hasOwn(sourceTypes, type))
    return (given ?? field).fail(`expected type ${Object.keys(sourceTypes).join(', ')}`);
  const table = { ...commonSettings, ...sourceTypes[type]?.settings };
  const { concurrentMax, isDefault, name, samplesMax, timeoutMs, uid, ...own } = readSettings(
    field,
    table,
    variables,
  );
  try {
    if (usesHttp(own)) httpConfigOf(own, variables);
  } catch (cause) {
    field.fail(messageOf(cause));
  }
  const uids =
    uid === '' && isGrafana ? { uid: derivedUid(name), isUidDerived: true as const } : { uid: uid || name };
  return { name, ...uids, type, isDefault, timeoutMs, concurrentMax, samplesMax, own };
}

export function openDataSource(config: DataSourceConfig, deps: SourceDeps): DataSource {
  const type = sourceTypes[config.type];
  assert(type !== undefined, `a data source of type ${config.type} was never read`);
  return type.open(config.own, config, deps);
}
