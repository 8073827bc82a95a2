/**
 * Converts Grafana's provisioning format for data sources to our own, so that a single reader is enough.
 * Values keep their positions in the file for error messages. Such a file contains all data sources of an
 * organisation. Types that alert rules cannot query are ignored.
 *
 * A field is only read if the type of the data source has a setting for it, because all others are reported.
 */
import { fieldAt, HARMLESS_FIELDS, interpolated } from '@tocsin/config-files';
import { append } from '@tocsin/kernel';
import { DocumentErrors, Field, isBlank } from '@tocsin/settings';
import type { DocEntry, DocNode, DocScalar, DocumentError, VariableLookup } from '@tocsin/settings';
import { sha256Hex } from '@tocsin/wire';
import { sourceTypes } from './source-types.ts';

const TYPES: ReadonlyMap<string, string> = new Map([
  ['prometheus', 'prometheus'],
  ['grafana-amazonprometheus-datasource', 'prometheus'],
  ['loki', 'loki'],
  ['postgres', 'postgres'],
  ['grafana-postgresql-datasource', 'postgres'],
  ['mysql', 'mysql'],
  ['influxdb', 'influxdb'],
  ['elasticsearch', 'elasticsearch'],
  ['grafana-opensearch-datasource', 'elasticsearch'],
  ['testdata', 'testdata'],
  ['grafana-testdata-datasource', 'testdata'],
]);

const COMMON_NAMES: readonly (readonly [theirs: string, ours: string])[] = [
  ['name', 'name'],
  ['uid', 'uid'],
  ['isDefault', 'is_default'],
];

const NAMES: readonly (readonly [theirs: string, ours: string])[] = [
  ['url', 'url'],
  ['jsonData.timeInterval', 'time_interval'],
  ['jsonData.customQueryParameters', 'query_parameters'],
  ['jsonData.tlsSkipVerify', 'tls.insecure_skip_verify'],
  ['jsonData.serverName', 'tls.server_name'],
  ['secureJsonData.tlsCACert', 'tls.ca'],
  ['secureJsonData.tlsClientCert', 'tls.certificate'],
  ['secureJsonData.tlsClientKey', 'tls.key'],
  ['user', 'user'],
  ['database', 'database'],
  ['jsonData.database', 'database'],
  ['jsonData.dbName', 'database'],
  ['database', 'index'],
  ['jsonData.database', 'index'],
  ['jsonData.index', 'index'],
  ['jsonData.interval', 'index_interval'],
  ['jsonData.timeField', 'time_field'],
  ['jsonData.organization', 'organization'],
  ['jsonData.defaultBucket', 'bucket'],
  ['secureJsonData.token', 'token'],
  ['secureJsonData.password', 'password'],
  ['jsonData.sslmode', 'sslmode'],
  ['jsonData.timezone', 'timezone'],
  // Grafana has no such field, and ignores it.
  ['jsonData.allowProcedures', 'allow_procedures'],
];

type Pair = readonly [name: string, value: DocNode];

/** The UID that Grafana gives a provisioned data source that has none. */
export const derivedUid = (name: string): string => `P${sha256Hex(name).slice(0, 16).toUpperCase()}`;

/** Returns the data sources of a file, and adds its other sections to `warnings`. */
export function sourcesIn(file: Field, warnings: DocumentError[]): readonly Field[] {
  if (file.entries() === undefined) return [];
  file.at('apiVersion');
  const list = file.at('datasources');
  warnings.push(...file.unread(HARMLESS_FIELDS.dataSourceFile));
  return list?.items() ?? [];
}

/** Returns undefined for types that we do not support, and adds them to `unsupported`. */
export function fromGrafana(
  field: Field,
  variables: VariableLookup,
  {
    unsupported,
    warnings,
  }: { readonly unsupported: Map<string, string>; readonly warnings: DocumentError[] },
): Field | undefined {
  if (field.node.kind !== 'map') return undefined;
  const source = new Source(field, variables);
  const type = TYPES.get(source.text('type'));
  const version = type === 'influxdb' ? source.text('jsonData.version') : '';
  if (type === undefined || version === 'SQL') {
    const [name, uid] = [source.text('name'), source.text('uid')];
    unsupported.set(uid || derivedUid(name), version === 'SQL' ? 'influxdb with SQL' : source.text('type'));
    return undefined;
  }
  const own = new Set(Object.values(sourceTypes[type]?.settings ?? {}).map(({ name }) => name));
  // For MySQL, other fields decide about TLS.
  const isSql = own.has('sslmode');
  if (type === 'mysql') own.delete('sslmode');
  const names = NAMES.filter(([, ours]) => own.has(ours));
  const entries = nested([
    ['type', source.scalar(type)],
    ...[...COMMON_NAMES, ...names].flatMap(([theirs, ours]) => source.pair(ours, theirs)),
    ...timeout(source),
    ...(own.has('headers') ? [...credentials(source), ...headers(source)] : []),
    ...(own.has('tls.ca') ? certificateFiles(source) : []),
    ...(own.has('http_method') ? method(source, type === 'influxdb' ? 'httpMode' : 'httpMethod') : []),
    ...(isSql ? connections(source) : []),
    ...(version === 'Flux' ? [['language', source.scalar('flux')] as const] : []),
    ...(type === 'mysql' ? [['sslmode', source.scalar(mysqlTls(source))] as const] : []),
  ]);
  // The caller has chosen the data sources of its organisation.
  field.at('orgId');
  const called = new Field(field.node, `data source ${JSON.stringify(source.text('name'))}`, field.errors);
  warnings.push(...called.unread(HARMLESS_FIELDS.dataSource));
  return new Field({ ...field.node, entries }, field.path, field.errors);
}

/** Reads the fields of one data source by their dotted paths. */
class Source {
  readonly #field: Field;
  readonly #variables: VariableLookup;

  constructor(field: Field, variables: VariableLookup) {
    this.#field = field;
    this.#variables = variables;
    // A map of which no key is asked for would count as read.
    for (const name of ['jsonData', 'secureJsonData']) field.at(name)?.at('');
  }

  /** The variables in the value are replaced later. Grafana also supports `$NAME`, and `$$` for a dollar sign. */
  node(path: string): DocNode | undefined {
    const node = fieldAt(this.#field, path)?.node;
    if (node?.kind !== 'scalar') return node;
    const text = node.text.replace(/\$\$|\$([A-Za-z]\w*)/g, (_all, name?: string) =>
      name === undefined ? '$' : `\${${name}}`,
    );
    return { ...node, text };
  }

  pair(ours: string, theirs: string): readonly Pair[] {
    const value = this.node(theirs);
    return value === undefined ? [] : [[ours, value]];
  }

  /** Returns a text with its variables replaced, but does not count the field as read. */
  peek(path: string): string {
    const errors = new DocumentErrors();
    const node = fieldAt(Field.root(this.#field.node, errors), path)?.node;
    const value = node && !isBlank(node) ? interpolated(node, path, this.#variables, errors) : undefined;
    return value?.kind === 'scalar' ? value.text : '';
  }

  text(path: string): string {
    this.node(path);
    return this.peek(path);
  }

  /** Values other than true and false are reported. */
  isOn(path: string): boolean {
    return /^(true|false)$/i.test(this.peek(path)) && this.text(path).toLowerCase() === 'true';
  }

  scalar(text: string): DocScalar {
    const { column, line } = this.#field.node;
    return { kind: 'scalar', text, isPlain: true, line, column };
  }
}

/** In Grafana's format, the timeout is a number of seconds. */
function timeout(source: Source): readonly Pair[] {
  const found = source.node('jsonData.timeout');
  return found?.kind === 'scalar' ? [['timeout', { ...found, text: `${found.text}s` }]] : [];
}

/** Other values are reported instead of being an error, which would stop all data sources. */
const method = (source: Source, name: string): readonly Pair[] =>
  /^(get|post)$/i.test(source.peek(`jsonData.${name}`)) ? source.pair('http_method', `jsonData.${name}`) : [];

const connections = (source: Source): readonly Pair[] =>
  /^[1-9]\d{0,8}$/.test(source.peek('jsonData.maxOpenConns'))
    ? source.pair('max_concurrent', 'jsonData.maxOpenConns')
    : [];

/** Without basic authentication, Grafana sends the user of the database in the same way. */
function credentials(source: Source): readonly Pair[] {
  if (source.isOn('jsonData.sigV4Auth')) return sigv4(source);
  const isBasic = source.isOn('basicAuth');
  const user = source.node(isBasic ? 'basicAuthUser' : 'user');
  if (user?.kind !== 'scalar' || user.text === '') return [];
  return [
    ['basic_auth.username', user],
    ...source.pair('basic_auth.password', `secureJsonData.${isBasic ? 'basicAuthPassword' : 'password'}`),
  ];
}

/** Grafana uses keys or a profile only if `sigV4AuthType` selects them. */
function sigv4(source: Source): readonly Pair[] {
  const type = source.text('jsonData.sigV4AuthType');
  const pair = (ours: string, theirs: string, ifMissing = ''): Pair => [
    `sigv4.${ours}`,
    source.node(theirs) ?? source.scalar(ifMissing),
  ];
  return [
    pair('region', 'jsonData.sigV4Region'),
    pair('role_arn', 'jsonData.sigV4AssumeRoleArn'),
    pair('external_id', 'jsonData.sigV4ExternalId'),
    ...(type === 'credentials' ? [pair('profile', 'jsonData.sigV4Profile', 'default')] : []),
    ...(type === 'keys'
      ? [
          pair('access_key', 'secureJsonData.sigV4AccessKey'),
          pair('secret_key', 'secureJsonData.sigV4SecretKey'),
        ]
      : []),
  ];
}

/** Headers are defined by `httpHeaderName1` in one map and `httpHeaderValue1` in another, without gaps in the numbers. */
function headers(source: Source): readonly Pair[] {
  const entries: DocEntry[] = [];
  for (let index = 1; source.peek(`jsonData.httpHeaderName${index}`) !== ''; index++) {
    const value = source.node(`secureJsonData.httpHeaderValue${index}`);
    if (value === undefined) continue;
    const { column, line } = value;
    entries.push({ key: source.text(`jsonData.httpHeaderName${index}`), value, line, column });
  }
  const [at] = entries;
  return at === undefined ? [] : [['headers', { kind: 'map', entries, line: at.line, column: at.column }]];
}

/** For PostgreSQL, certificates can also be the paths of files. */
function certificateFiles(source: Source): readonly Pair[] {
  if (source.text('jsonData.tlsConfigurationMethod') === 'file-content') return [];
  return [
    ['sslRootCertFile', 'tls.ca'],
    ['sslCertFile', 'tls.certificate'],
    ['sslKeyFile', 'tls.key'],
  ].flatMap(([theirs = '', ours = '']): readonly Pair[] => {
    const path = source.text(`jsonData.${theirs}`);
    return path === '' ? [] : [[ours, source.scalar(`$__file{${path}}`)]];
  });
}

/** For MySQL, Grafana uses TLS only if one of these options is set. */
function mysqlTls(source: Source): string {
  if (source.isOn('jsonData.tlsSkipVerify')) return 'require';
  const isUsed = ['tlsAuth', 'tlsAuthWithCACert'].some((key) => source.isOn(`jsonData.${key}`));
  return isUsed ? 'verify-full' : 'disable';
}

/** Converts dotted names to nested maps. If a name is repeated, the last one wins. */
function nested(pairs: readonly Pair[]): readonly DocEntry[] {
  const flat = new Map<string, DocNode>();
  const levels = new Map<string, Pair[]>();
  for (const [name, value] of pairs) {
    const dot = name.indexOf('.');
    if (dot === -1) flat.set(name, value);
    else append(levels, name.slice(0, dot), [name.slice(dot + 1), value]);
  }
  for (const [level, inner] of levels) {
    const [first] = inner;
    if (first !== undefined) {
      const { column, line } = first[1];
      flat.set(level, { kind: 'map', entries: nested(inner), line, column });
    }
  }
  return [...flat].map(([key, value]) => ({ key, value, line: value.line, column: value.column }));
}
