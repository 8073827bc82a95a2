/**
 * @module scheduler-service/rules/rule-set
 *
 * The complete set of rules: the groups in Prometheus rule files and Grafana provisioning files, with their
 * data sources. Each file is loaded independently. If one is invalid, its last valid version stays in use,
 * and changes in the others still apply.
 */
import { fieldAt, orgIdOf } from '@tocsin/config-files';
import { AppError, messageOf, noTracer, type Tracer } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { decodeRuleFile, EXPRESSION_SOURCE } from '@tocsin/scheduler-evaluation';
import type { DecodedRuleFile, GrafanaGroup, GrafanaRule, RuleGroup } from '@tocsin/scheduler-evaluation';
import { documentOf, Field, inFile } from '@tocsin/settings';
import type { DocNode, DocumentError } from '@tocsin/settings';
import { grafanaKey, keyOf, type EditedGroup } from '../edited-rules/definition.ts';
import type { RuleBook } from '../edited-rules/rule-book.ts';
import { withinRuleLimits } from '../edited-rules/rule-limits.ts';
import { lineOf, loadProvisioningFile, loadRuleFile } from './loaded-file.ts';
import type { FileDeps, FileText, LoadedFile } from './loaded-file.ts';
import type { SchedulerSettings } from '../settings.ts';
import type { DataSource } from '../sources/data-source.ts';
import { sourcesIn } from '../sources/grafana-data-sources.ts';
import { decodeDataSources, openDataSource } from '../sources/source-file.ts';
import type { DataSourceConfig } from '../sources/source-file.ts';
import type { SourceDeps } from '../sources/source-type.ts';
import { tracedSource } from '../sources/traced-source.ts';

export interface RuleFileText {
  /**
   * The name in the configuration. It must be the same on all replicas, because evaluation times depend on
   * it.
   */
  readonly file: string;
  /** '' for the default data source. */
  readonly dataSource: string;
  readonly text: FileText;
}

interface SourceFile {
  readonly file: string;
  readonly text: string;
}

export interface ConfigurationFiles {
  /** Several files are always in the format of Grafana. */
  readonly dataSources: SourceFile | readonly SourceFile[];
  /** Rule files of Prometheus, Mimir and vmalert. */
  readonly rules: readonly RuleFileText[];
  /** Provisioning files of Grafana. */
  readonly provisioning: readonly { readonly file: string; readonly text: FileText }[];
}

export interface ConfigurationSource {
  /** Reads the files again. Rejects with AppError if the file with the data sources cannot be read. */
  load(): Promise<ConfigurationFiles>;
}

export interface LoadedSource {
  readonly config: DataSourceConfig;
  readonly query: DataSource;
}

/** A Prometheus or Grafana group with the data sources of its rules. */
export type LoadedGroup =
  | { readonly kind: 'prometheus'; readonly group: RuleGroup; readonly source: LoadedSource }
  | {
      readonly kind: 'grafana';
      readonly group: GrafanaGroup;
      /** The data sources that its rules query, by UID. */
      readonly sources: ReadonlyMap<string, LoadedSource>;
    };

export interface RuleSet {
  readonly groups: readonly LoadedGroup[];
  readonly sources: ReadonlyMap<string, LoadedSource>;
  /** Types of the data sources that are ignored, by UID. */
  readonly unsupported: ReadonlyMap<string, string>;
  /** By name, ordered like the flags. */
  readonly files: ReadonlyMap<string, LoadedFile>;
  /** All errors in the files, one per line: `rules.yml: line 7, column 3: …`. */
  readonly errors: readonly string[];
  /** What needs attention and is not in the warnings of a single file of rules. */
  readonly warnings: readonly string[];
  /** Why edited rules and groups do not run as they are stored, by their key in the store. */
  readonly notLoaded: ReadonlyMap<string, string>;
  /**
   * Hash of all files and edited rules, 16 hexadecimal digits. It is equal on replicas with the same rules.
   */
  readonly hash: string;
}

export type RuleSetDeps = SourceDeps & FileDeps & { readonly tracer?: Tracer };

/**
 * Data sources whose settings did not change are reused, so running queries continue. Throws AppError
 * `invalid` if the data sources are invalid and there are no previous ones.
 */
export function loadRuleSet(
  given: ConfigurationFiles,
  edited: RuleBook,
  deps: RuleSetDeps,
  before?: RuleSet,
): RuleSet {
  const errors: string[] = [];
  const warnings: string[] = [];
  const { sources, unsupported } = loadSources(given.dataSources, deps, { errors, warnings }, before);
  const files = new Map<string, LoadedFile>();
  const named = new Map<string, string>();
  for (const each of given.rules) {
    const dataSource = named.get(each.file);
    if (dataSource === each.dataSource) continue;
    if (dataSource !== undefined) errors.push(`${each.file}: named twice, with different data sources`);
    else {
      named.set(each.file, each.dataSource);
      const file = loadRuleFile(each, pickSource(each, sources), deps, before?.files.get(each.file));
      const missing = deps.settings.isAlertingOnly ? [] : missingAlerts(file);
      files.set(each.file, { ...file, warnings: [...new Set([...file.warnings, ...missing])] });
    }
  }
  const sourcesOf = (group: GrafanaGroup): ReadonlyMap<string, LoadedSource> =>
    queriedSources(group, sources);
  for (const each of given.provisioning) {
    if (!files.has(each.file))
      files.set(each.file, loadProvisioningFile(each, sourcesOf, deps, before?.files.get(each.file)));
  }
  errors.push(...[...files.values()].flatMap((file) => file.errors));
  const queryable = [...files.values()].map((file) => queryableRules(file, sources, unsupported, errors));
  const groups = mergedGroups(queryable, warnings);
  const notLoaded = new Map<string, string>();
  const ofApis = editedGroups(edited, groups, { sources, unsupported }, deps, notLoaded);
  for (const [key, why] of edited.unreadable) notLoaded.set(key, `${key} cannot be read: ${why}`);
  return {
    groups: [...groups, ...ofApis],
    sources,
    unsupported,
    files,
    errors,
    warnings: [...warnings, ...notLoaded.values(), ...ofApis.flatMap(skippedRules)],
    notLoaded,
    hash: hashOf(given, edited.revision),
  };
}

const skippedRules = ({ group }: LoadedGroup): readonly string[] =>
  group.rules.flatMap(({ name, skipReason }) =>
    skipReason === undefined
      ? []
      : `group ${JSON.stringify(group.name.slice(0, 200))}: ${name}: ${skipReason}`,
  );

/** Warns about rules that read the alerts of other rules if these do not reach their data source. */
const missingAlerts = ({ file, groups }: LoadedFile): readonly string[] =>
  groups.flatMap((loaded) =>
    loaded.kind !== 'prometheus' || loaded.source.query.write !== undefined
      ? []
      : loaded.group.rules
          .filter(({ expr }) => /\bALERTS(_FOR_STATE)?\b/.test(expr))
          .map(
            ({ name }) =>
              `${file}: group ${JSON.stringify(loaded.group.name)}: ${name}: reads ALERTS, but the alerts of this scheduler are not written to the data source ${loaded.source.config.name}; set its remote_write_path`,
          ),
  );

/**
 * Leaves out rules that query a data source of an unsupported type. They could only report errors, and would notify
 * people of them. Rules whose data source is missing report errors, as in Grafana.
 */
function queryableRules(
  loaded: LoadedFile,
  sources: RuleSet['sources'],
  unsupported: ReadonlyMap<string, string>,
  errors: string[],
): LoadedFile {
  const known = new Set([...sourcesByUid(sources).keys(), EXPRESSION_SOURCE]);
  const isQueryable = ({ data, name }: GrafanaRule): boolean => {
    const missing = data.find(({ dataSourceUid: uid }) => !known.has(uid))?.dataSourceUid;
    if (missing === undefined) return true;
    const type = unsupported.get(missing);
    const why =
      type === undefined
        ? 'does not exist'
        : `has the type ${type}, which is not supported; the rule is ignored`;
    errors.push(
      `${loaded.file}: rule ${JSON.stringify(name)}: the data source ${JSON.stringify(missing)} ${why}`,
    );
    return type === undefined;
  };
  const groups = loaded.groups.map((each): LoadedGroup => {
    if (each.kind === 'prometheus') return each;
    const rules = each.group.rules.filter(isQueryable);
    return rules.length === each.group.rules.length ? each : { ...each, group: { ...each.group, rules } };
  });
  return { ...loaded, groups };
}

/**
 * Like Grafana, applies provisioning files one after the other: groups with the same name are one group, a rule that
 * is repeated replaces the earlier one, and `deleteRules` removes rules of earlier files.
 */
function mergedGroups(files: Iterable<LoadedFile>, warnings: string[]): readonly LoadedGroup[] {
  const groups = new Map<string, LoadedGroup>();
  /** Keys of groups, by the UID of a rule. */
  const owners = new Map<string, { readonly file: string; readonly key: string }>();
  const remove = (uid: string, key: string): void => {
    const owner = groups.get(key);
    if (owner?.kind !== 'grafana') return;
    const rules = owner.group.rules.filter((rule) => rule.uid !== uid);
    groups.set(key, { ...owner, group: { ...owner.group, rules } });
  };
  for (const { deletedUids, file, groups: own } of files) {
    for (const loaded of own) {
      const key = groupKeyOf(loaded);
      if (loaded.kind === 'grafana') {
        for (const { uid } of loaded.group.rules) {
          const owner = owners.get(uid);
          owners.set(uid, { file, key });
          if (owner === undefined) continue;
          warnings.push(`${file}: replaces the rule with uid ${JSON.stringify(uid)} of ${owner.file}`);
          remove(uid, owner.key);
        }
      }
      const known = groups.get(key);
      groups.set(
        key,
        known?.kind === 'grafana' && loaded.kind === 'grafana' ? joined(known, loaded) : loaded,
      );
    }
    for (const uid of deletedUids) remove(uid, owners.get(uid)?.key ?? '');
  }
  return [...groups.values()];
}

type LoadedGrafanaGroup = Extract<LoadedGroup, { readonly kind: 'grafana' }>;

const joined = (a: LoadedGrafanaGroup, b: LoadedGrafanaGroup): LoadedGrafanaGroup => ({
  ...b,
  group: { ...b.group, rules: [...a.group.rules, ...b.group.rules] },
  sources: new Map([...a.sources, ...b.sources]),
});

/**
 * Files take precedence: an edited rule or group with the same ID is not evaluated as long as a file contains
 * it.
 */
function editedGroups(
  { grafanaGroups, prometheusGroups }: RuleBook,
  provisioned: readonly LoadedGroup[],
  { sources, unsupported }: Pick<RuleSet, 'sources' | 'unsupported'>,
  deps: RuleSetDeps,
  notLoaded: Map<string, string>,
): readonly LoadedGroup[] {
  const taken = new Set(
    provisioned.flatMap((loaded) =>
      loaded.kind === 'grafana'
        ? [groupKeyOf(loaded), ...loaded.group.rules.map(({ uid }) => uid)]
        : [groupKeyOf(loaded)],
    ),
  );
  const known = sourcesByUid(sources);
  const ofGrafana = grafanaGroups.map(withinRuleLimits).flatMap((group): readonly LoadedGroup[] => {
    const loaded: LoadedGroup = { kind: 'grafana', group, sources: queriedSources(group, sources) };
    const isTaken = taken.has(groupKeyOf(loaded));
    const rules = group.rules.filter((rule) => {
      const isInFile = isTaken || taken.has(rule.uid);
      // As in Grafana, a rule without its data source is evaluated, so that it reports errors.
      const missing = missingSourceOf(rule, known, unsupported);
      const error = isInFile ? `is not evaluated: ${IN_A_FILE}` : missing && `fails: ${missing}`;
      if (error !== undefined)
        notLoaded.set(grafanaKey(rule.uid), `rule ${JSON.stringify(rule.name)} (uid ${rule.uid}) ${error}`);
      return !isInFile;
    });
    if (rules.length === 0) return [];
    return [rules.length === group.rules.length ? loaded : { ...loaded, group: { ...group, rules } }];
  });
  const source = [...sources.values()].find(({ config }) => config.isDefault);
  const ofPrometheus = prometheusGroups.flatMap(({ definition }) => {
    const { groups, error } =
      source === undefined
        ? { groups: [], error: 'there is no default data source' }
        : loadEditedGroup(definition, source, deps.settings);
    const kept = groups.filter((loaded) => !taken.has(groupKeyOf(loaded)));
    const why = kept.length < groups.length ? IN_A_FILE : error;
    if (why !== undefined)
      notLoaded.set(
        keyOf(definition),
        `group ${JSON.stringify(definition.name)} of ${JSON.stringify(definition.namespace)} cannot be loaded: ${why}`,
      );
    return kept;
  });
  return [...ofGrafana, ...ofPrometheus];
}

const IN_A_FILE = 'a file has a rule or group with the same ID';

/** Describes the first data source that the rule queries in vain. `known` has the data sources by UID. */
export function missingSourceOf(
  { data, isPaused }: GrafanaRule,
  known: ReadonlyMap<string, LoadedSource>,
  unsupported: RuleSet['unsupported'],
): string | undefined {
  const missing = data.find(({ dataSourceUid: uid }) => uid !== EXPRESSION_SOURCE && !known.has(uid));
  if (isPaused || missing === undefined) return undefined;
  const type = unsupported.get(missing.dataSourceUid);
  const why = type === undefined ? 'does not exist' : `has the type ${type}, which is not supported`;
  return `the data source ${JSON.stringify(missing.dataSourceUid)} ${why}`;
}

interface LoadedEdit {
  readonly query: DataSource;
  readonly groups: readonly LoadedGroup[];
  readonly error: string | undefined;
}

function loadEditedGroup(
  definition: EditedGroup,
  source: LoadedSource,
  settings: SchedulerSettings,
): LoadedEdit {
  const known = loadedGroups.get(definition);
  if (known?.query === source.query) return known;
  const { errors, groups, warnings } = decodeEditedGroup(definition, source, settings);
  // In a file, a group of an unsupported type is only a warning.
  const reason = errors[0] ?? (groups.length === 0 ? warnings[0] : undefined);
  const loaded: LoadedEdit = {
    query: source.query,
    groups: groups.map((group) => ({
      kind: 'prometheus',
      group: withinRuleLimits(withPauses(group, definition)),
      source,
    })),
    error: reason && `${reason.path}: ${reason.message}`,
  };
  loadedGroups.set(definition, loaded);
  return loaded;
}

const withPauses = (group: RuleGroup, { paused = [] }: EditedGroup): RuleGroup => ({
  ...group,
  rules: group.rules.map((rule, position) =>
    paused.includes(position) ? { isPaused: true, ...rule } : rule,
  ),
});

/** Caches loaded groups, so that an edit of one group does not parse thousands of others again. */
const loadedGroups = new WeakMap<EditedGroup, LoadedEdit>();

/** Reads a group of the ruler API like a rule file that is named after its namespace. */
export const decodeEditedGroup = (
  { group, namespace }: Pick<EditedGroup, 'group' | 'namespace'>,
  source: LoadedSource,
  settings: SchedulerSettings,
): DecodedRuleFile =>
  decodeRuleFile(documentOf({ groups: [group] }), {
    file: namespace,
    intervalMs: settings.evaluationIntervalMs,
    queryOffsetMs: settings.queryOffsetMs,
    checkExpression: (expr) => source.query.expressionError(expr),
    isEdited: true,
  });

/** Returns a key that is unique among all groups. The keys of stored instances depend on it. */
export const groupKeyOf = (loaded: LoadedGroup): string =>
  loaded.kind === 'prometheus'
    ? `${loaded.group.file};${loaded.group.name}`
    : `grafana/${loaded.group.folderUid};${loaded.group.name}`;

/** Whether both groups are evaluated in the same way, so that a runner of one can continue with the other. */
export function isSameGroup(a: LoadedGroup, b: LoadedGroup): boolean {
  if (a.group !== b.group && contentOf(a.group) !== contentOf(b.group)) return false;
  if (a.kind === 'prometheus') return b.kind === 'prometheus' && a.source.query === b.source.query;
  return (
    b.kind === 'grafana' &&
    a.sources.size === b.sources.size &&
    [...a.sources].every(([uid, { query }]) => b.sources.get(uid)?.query === query)
  );
}

// JSON.stringify cannot see the content of label sets.
export const contentOf = (group: LoadedGroup['group']): string =>
  JSON.stringify(group, (_, value: unknown) => (value instanceof LabelSet ? value.json : value));

/** Missing data sources are left out. The evaluation then reports them as errors of the rule. */
export function queriedSources(
  { rules }: GrafanaGroup,
  sources: ReadonlyMap<string, LoadedSource>,
): ReadonlyMap<string, LoadedSource> {
  const uids = new Set(
    rules.flatMap((rule) => [
      ...rule.data.map(({ dataSourceUid }) => dataSourceUid),
      ...(rule.kind === 'grafana-recording' ? [rule.targetDataSourceUid] : []),
    ]),
  );
  uids.delete(EXPRESSION_SOURCE);
  return new Map([...sourcesByUid(sources)].filter(([uid]) => uids.has(uid)));
}

/** A UID that is written in the file wins over one that is derived from a name. */
export function sourcesByUid(sources: ReadonlyMap<string, LoadedSource>): ReadonlyMap<string, LoadedSource> {
  const found = new Map<string, LoadedSource>();
  for (const source of sources.values()) {
    const { isUidDerived, uid } = source.config;
    if (isUidDerived === undefined || !found.has(uid)) found.set(uid, source);
  }
  return found;
}

/** `sources` are those of a group, by UID. Expressions and missing data sources are left out. */
export const sourcesQueriedBy = (
  queries: GrafanaRule['data'],
  sources: ReadonlyMap<string, LoadedSource>,
): readonly LoadedSource[] => [
  ...new Set(queries.flatMap(({ dataSourceUid }) => sources.get(dataSourceUid) ?? [])),
];

/** If there are errors, the last valid data sources stay in use. Without any, this throws AppError `invalid`. */
function loadSources(
  given: ConfigurationFiles['dataSources'],
  deps: RuleSetDeps,
  { errors, warnings }: Record<'errors' | 'warnings', string[]>,
  before: RuleSet | undefined,
): Pick<RuleSet, 'sources' | 'unsupported'> {
  const files = [given].flat();
  const unread: DocumentError[] = [];
  const decoded = decodeDataSources(joinedSources(files, deps, errors, unread), deps.variables);
  const { dataSources, unsupported } = decoded;
  const lineIn = (error: DocumentError): string => lineOf(error.file ?? files[0]?.file ?? '', error);
  errors.push(...decoded.errors.map(lineIn));
  warnings.push(...[...unread, ...decoded.warnings].map(lineIn));
  if (errors.length > 0) {
    if (before === undefined) throw AppError.invalid(errors.join('\n'), { fileErrors: errors });
    return { sources: before.sources, unsupported: new Map([...before.unsupported, ...unsupported]) };
  }
  const sources = dataSources.map((config): readonly [string, LoadedSource] => {
    const known = before?.sources.get(config.name);
    const isSame = known !== undefined && JSON.stringify(known.config) === JSON.stringify(config);
    if (isSame) return [config.name, known];
    const query = tracedSource(openDataSource(config, deps), config, deps.tracer ?? noTracer);
    return [config.name, { config, query }];
  });
  return { sources: new Map(sources), unsupported };
}

/**
 * Like in Grafana, a data source replaces an earlier one with the same name. Files that cannot be read are left out, and
 * added to `errors`.
 */
function joinedSources(
  files: readonly SourceFile[],
  { readDocument, settings, variables }: RuleSetDeps,
  errors: string[],
  warnings: DocumentError[],
): DocNode {
  const documents = files.flatMap(({ file, text }) => {
    try {
      return [{ file, document: readDocument(text) }];
    } catch (cause) {
      errors.push(`${file}: ${messageOf(cause)}`);
      return [];
    }
  });
  const [only] = documents;
  if (only !== undefined && files.length === 1) {
    // A single file counts as a whole, unless it has data sources both of this organisation and of others.
    const root = Field.root(only.document);
    const orgIds = new Set(
      root
        .at('datasources')
        ?.items()
        ?.map((source) => orgIdOf(source, variables)),
    );
    if (root.at('apiVersion') === undefined || orgIds.size < 2 || !orgIds.has(settings.orgId))
      return only.document;
  }
  /** By name. Those without a valid name are kept, so that their errors are reported. */
  const sources = new Map<string | DocNode, DocNode>();
  for (const { document, file } of documents) {
    const root = Field.root(inFile(document, file));
    for (const source of sourcesIn(root, warnings)) {
      if (orgIdOf(source, variables) !== settings.orgId) continue;
      const name = fieldAt(source, 'name')?.node;
      sources.set(name?.kind === 'scalar' ? name.text : source.node, source.node);
    }
    errors.push(...root.errors.list.map((error) => lineOf(file, error)));
  }
  const at = { line: 1, column: 1 };
  const version: DocNode = { kind: 'scalar', text: '1', isPlain: true, ...at };
  const datasources: DocNode = { kind: 'list', items: [...sources.values()], ...at };
  const entries = Object.entries({ apiVersion: version, datasources }).map(([key, value]) => ({
    key,
    value,
    ...at,
  }));
  return { kind: 'map', entries, ...at };
}

/** Returns a text if there is no such data source. */
function pickSource(
  { dataSource, file }: RuleFileText,
  sources: ReadonlyMap<string, LoadedSource>,
): LoadedSource | string {
  const found =
    dataSource === ''
      ? [...sources.values()].find(({ config }) => config.isDefault)
      : sources.get(dataSource);
  if (found !== undefined) return found;
  const known = [...sources.keys()].join(', ') || 'none';
  return dataSource === ''
    ? `${file}: there is no default data source; name one before the path, as in SOURCE=${file} (known: ${known})`
    : `${file}: unknown data source ${JSON.stringify(dataSource)} (known: ${known})`;
}

const hashOf = ({ dataSources, provisioning, rules }: ConfigurationFiles, revision: number): string =>
  LabelSet.of([
    ['', String(revision)],
    ...[...[dataSources].flat(), ...rules, ...provisioning].map(
      ({ file, text }) => [file, typeof text === 'string' ? text : text.error] as const,
    ),
  ]).hash;
