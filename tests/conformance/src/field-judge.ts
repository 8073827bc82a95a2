/**
 * Judges whether fields are dropped without a word. It knows nothing of how the readers work: it loads a document as
 * the servers do, then again without a field and with another value, and compares.
 *
 *  - A field is reported if a warning or error that names it goes away with the field.
 *  - It is honoured if the loaded rules, routing or data sources change.
 *  - Otherwise it must be on the list of harmless fields.
 */
import { composeConfiguration } from '@tocsin/alertmanager-config';
import { checkedConfiguration } from '@tocsin/alertmanager-core';
import { HARMLESS_FIELDS } from '@tocsin/config-files';
import { AppError } from '@tocsin/kernel';
import { nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';
import { MODEL_FIELDS } from '@tocsin/scheduler-evaluation';
import { loadRuleSet, RuleBook, schedulerDefaults, type RuleSet } from '@tocsin/scheduler-service';
import { documentOf, isBlank, isRecord, type DocEntry, type DocNode } from '@tocsin/settings';

export type Format = 'rules' | 'alertmanager' | 'provisioning' | 'datasources';

interface Loaded {
  /** Undefined if the document is refused. */
  readonly result: string | undefined;
  readonly reports: readonly string[];
}

const variables = { env: (name: string) => (/URL|HOOK/.test(name) ? 'http://variable' : '1'), file: String };
const nothing = (): Promise<never> => Promise.reject(new Error('nothing is queried'));
const ownSources = documentOf({ datasources: [{ name: 'main', type: 'prometheus', url: 'http://main' }] });

function ruleSetOf(format: Format, document: DocNode): RuleSet {
  const file = { file: 'file', text: 'file', dataSource: '' };
  return loadRuleSet(
    {
      dataSources: format === 'datasources' ? file : { file: 'sources', text: 'sources' },
      rules: format === 'rules' ? [file] : [],
      provisioning: format === 'provisioning' ? [file] : [],
    },
    new RuleBook(),
    {
      readDocument: (text) => (text === 'sources' ? ownSources : document),
      settings: schedulerDefaults,
      variables,
      http: { send: nothing },
      sql: { read: nothing },
      clock: nodeClock(),
      timers: nodeTimers(),
    },
  );
}

function inScheduler(format: Format, document: DocNode): Loaded {
  const { files, groups, errors, sources, warnings } = ruleSetOf(format, document);
  const [file] = files.values();
  const configs = [...sources.values()].map(({ config }) => config);
  return {
    result:
      format === 'rules' && errors.length > 0
        ? undefined
        : textOf([groups.map(({ group }) => group), file?.deletedUids, configs]),
    reports: [...errors, ...warnings, ...(file?.warnings ?? [])],
  };
}

/** Time intervals are compared by what they say about one day. */
const TIMES = [2, 8, 14, 20].map((hour) => Date.UTC(2026, 0, 20, hour));

/** The global `http_config` has an effect only if an integration has none of its own. */
function withWebhook(document: DocNode): DocNode {
  if (document.kind !== 'map') return document;
  const added = documentOf({ name: 'added', webhook_configs: [{ url: 'http://added' }] });
  const entries = document.entries.map(({ value, ...entry }) => ({
    ...entry,
    value:
      entry.key === 'receivers' && value.kind === 'list'
        ? { ...value, items: [...value.items, added] }
        : value,
  }));
  return { ...document, entries };
}

async function inAlertmanager(format: Format, document: DocNode): Promise<Loaded> {
  const written =
    format === 'provisioning'
      ? composeConfiguration([{ file: 'file', text: '', document }], { orgId: 1, base: undefined, variables })
      : '';
  const seams = {
    readDocument: () => withWebhook(document),
    readTemplates: () => Promise.resolve([]),
    settingsError: () => undefined,
  };
  const loaded = await checkedConfiguration(written, { mode: 'fallback' }, seams);
  // These only repeat the document.
  const copies = {
    rendered: '',
    provisioned: '',
    templateSet: '',
    errors: '',
    warnings: '',
    warningDetails: '',
  };
  const timeIntervals = loaded.timeIntervals.map((each) => [each.name, TIMES.map((at) => each.contains(at))]);
  return {
    result: textOf({ ...loaded, ...copies, timeIntervals }),
    reports: [...loaded.brokenParts, ...loaded.warnings],
  };
}

/** The model of a query is kept as a whole. The tests of the data sources show which of its fields they read. */
const textOf = (loaded: unknown): string =>
  JSON.stringify(loaded, (key, value: unknown) => {
    if (key === 'model' && isRecord(value)) return MODEL_FIELDS.map((name) => value[name]);
    if (value instanceof Map || value instanceof Set) return [...value];
    return isRecord(value) && 'json' in value ? value['json'] : value;
  });

async function load(format: Format, document: DocNode): Promise<Loaded> {
  try {
    const parts = [
      ...(format === 'alertmanager' ? [] : [inScheduler(format, document)]),
      ...(format === 'alertmanager' || format === 'provisioning'
        ? [await inAlertmanager(format, document)]
        : []),
    ];
    const results = parts.map(({ result }) => result);
    return {
      result: results.includes(undefined) ? undefined : results.join(),
      reports: parts.flatMap(({ reports }) => reports),
    };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { result: undefined, reports: error.message.split('\n') };
  }
}

/** The lists of harmless fields, each with the path at which it begins. */
const HARMLESS: Readonly<Record<Format, readonly (readonly [string, keyof typeof HARMLESS_FIELDS])[]>> = {
  rules: [['', 'ruleFile']],
  alertmanager: [['global.', 'integrationSettings']],
  provisioning: [
    ['', 'provisioningFile'],
    ['groups.rules.', 'rule'],
    ['groups.rules.', 'recordingRule'],
    ['contactPoints.receivers.', 'integration'],
    ...['policies.', 'muteTimes.', 'templates.'].map((path) => [path, 'routing'] as const),
  ],
  datasources: [
    ['', 'dataSourceFile'],
    ['datasources.', 'dataSource'],
  ],
};

const isHarmless = (format: Format, { path, entry: { value } }: Place): boolean =>
  HARMLESS[format].some(([start, list]) =>
    Object.keys(HARMLESS_FIELDS[list]).some((name) =>
      [path, `${path}=${value.kind === 'scalar' ? value.text : ''}`].includes(start + name),
    ),
  );

interface Place {
  readonly entry: DocEntry;
  /** The keys, separated by dots. */
  readonly path: string;
  /** The type of the integration or data source to which the field belongs. */
  readonly type: string;
}

/** Users choose the keys of these maps. */
const FREE_MAP =
  /(^|[._])(labels|annotations|params|details|custom_fields|fields|attributes|headers|match|match_re|payload|vars|metadata|model\.\w+)$/;

function placesIn(node: DocNode, parent: Omit<Place, 'entry'>): readonly Place[] {
  if (node.kind === 'scalar') return [];
  if (node.kind === 'list') return node.items.flatMap((item) => placesIn(item, parent));
  const own = node.entries.find(({ key }) => key === 'type')?.value;
  const hasType = /^(datasources|contactPoints\.receivers)$/.test(parent.path) && own?.kind === 'scalar';
  return node.entries.map((entry) => ({
    entry,
    path: (parent.path === '' ? entry.key : `${parent.path}.${entry.key}`).replace('routes.routes', 'routes'),
    type: hasType ? own.text : parent.type,
  }));
}

/** Returns the document with another value in one entry, or without the entry. */
function changed(node: DocNode, target: DocEntry, value: DocNode | undefined): DocNode {
  if (node.kind === 'scalar') return node;
  if (node.kind === 'list') return { ...node, items: node.items.map((item) => changed(item, target, value)) };
  const entries = node.entries.flatMap((entry) => {
    if (entry !== target) return [{ ...entry, value: changed(entry.value, target, value) }];
    return value === undefined ? [] : [{ ...entry, value }];
  });
  return { ...node, entries };
}

function otherValue(node: DocNode): DocNode {
  if (node.kind !== 'scalar') return node;
  if (/^(true|false)$/i.test(node.text)) return { ...node, text: String(!/true/i.test(node.text)) };
  return { ...node, text: /^\d/.test(node.text) ? `1${node.text}` : `${node.text}x` };
}

type Verdict = 'honoured' | 'harmless' | 'reported' | 'dropped' | 'refused';

async function verdictOn(format: Format, document: DocNode, whole: Loaded, place: Place): Promise<Verdict> {
  const { entry } = place;
  const without = await load(format, changed(document, entry, undefined));
  if (whole.result !== without.result && whole.result !== undefined) return 'honoured';
  const naming = ({ reports }: Loaded): number => reports.filter((line) => line.includes(entry.key)).length;
  if (naming(whole) > naming(without)) return 'reported';
  if (isHarmless(format, place)) return 'harmless';
  // The value may be the default. That another one is refused does not show that the field has an effect.
  const other = await load(format, changed(document, entry, otherValue(entry.value)));
  return other.result !== undefined && other.result !== whole.result ? 'honoured' : 'dropped';
}

/**
 * Returns the verdicts by field, such as `datasources.jsonData.httpMode (influxdb)`. A field is tried again in later
 * documents until one of them shows that it is not dropped. Documents that cannot be loaded have one verdict, `refused`.
 */
export async function judgeFields(
  format: Format,
  documents: readonly DocNode[],
): Promise<ReadonlyMap<string, Verdict>> {
  const verdicts = new Map<string, Verdict>();
  for (const document of documents) {
    let whole: Loaded | undefined;
    const open = [...placesIn(document, { path: '', type: '' })];
    for (const place of open) {
      if (isBlank(place.entry.value)) continue;
      const name = place.type === '' ? place.path : `${place.path} (${place.type})`;
      if ((verdicts.get(name) ?? 'dropped') === 'dropped') {
        whole ??= await load(format, document);
        if (whole.result === undefined) {
          verdicts.set(whole.reports.join('\n'), 'refused');
          break;
        }
        verdicts.set(name, await verdictOn(format, document, whole, place));
      }
      const isOpen = /honoured|dropped/.test(verdicts.get(name) ?? '') || place.path.endsWith('sonData');
      if (isOpen && !FREE_MAP.test(place.path)) open.push(...placesIn(place.entry.value, place));
    }
  }
  return verdicts;
}

export const fieldsThatAre = (wanted: Verdict, verdicts: ReadonlyMap<string, Verdict>): readonly string[] =>
  [...verdicts].flatMap(([name, verdict]) => (verdict === wanted ? [name] : []));

/** Files that are no YAML have no fields. */
export const documentsOf = (texts: readonly string[]): readonly DocNode[] =>
  texts.flatMap((text) => {
    try {
      return [readYaml(text)];
    } catch (error) {
      if (error instanceof AppError) return [];
      throw error;
    }
  });

export const reportsOn = async (format: Format, document: DocNode): Promise<string> =>
  (await load(format, document)).reports.join('\n');
