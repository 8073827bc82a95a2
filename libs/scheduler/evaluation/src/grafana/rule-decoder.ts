/**
 * @module scheduler-evaluation/grafana/rule-decoder
 *
 * Reads Grafana rules and groups in all of their formats and reports every error (tests/conformance/spec/rules.md 1.1 to
 * 1.4).
 *
 * Like Grafana, we accept unknown fields, because newer releases write more of them. Every field that is not read
 * causes a warning.
 */
import {
  HARMLESS_FIELDS,
  durationOf,
  requiredText,
  checkName,
  fieldAt,
  ROUTE_LABELS,
  notificationSettingsOf,
} from '@tocsin/config-files';
import { AppError, messageOf } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { LabelPair } from '@tocsin/model';
import { type DocumentErrors, Field, formatDuration, jsonOf } from '@tocsin/settings';
import { isWellFormed } from '@tocsin/wire';
import { Pipeline } from '../expressions/pipeline.ts';
import { EMPTY_NAME, EXPRESSION_SOURCE, OLD_EXPRESSION_SOURCE } from './rule.ts';
import type {
  ErrorOption,
  GrafanaAlertRule,
  GrafanaGroup,
  GrafanaQuery,
  GrafanaRecordingRule,
  GrafanaRule,
  NoDataOption,
  QueryModel,
} from './rule.ts';
import { GROUP_NAMES, MODEL_FIELDS, RULE_NAMES } from './rule-formats.ts';
import type { Names, RuleField, RuleFormat } from './rule-formats.ts';

export interface RuleDecoding {
  readonly format: RuleFormat;
  readonly folderUid: string;
  /** Finds the stored version of a rule. Fields that are missing or empty in the new version keep their values. */
  readonly before?: ((uid: string) => GrafanaRule | undefined) | undefined;
  /** Creates a UID for rules that have none. Without this function a UID is required. */
  readonly newUid?: (() => string) | undefined;
  /** Gets the fields that have no effect. */
  readonly warnings?: DocumentErrors | undefined;
  /** A stored rule must be read even if it cannot be evaluated. */
  readonly isStored?: boolean;
  /** Replaces variables in a rule of a group. */
  readonly expand?: ((rule: Field) => Field) | undefined;
  /** Gets the UIDs of rules with errors. */
  readonly brokenUids?: Set<string> | undefined;
}

/** The base interval of Grafana. Every group interval is a multiple of it. */
export const BASE_INTERVAL_MS = 10_000;
const DEFAULT_INTERVAL_MS = 60_000;
/** Checking how they depend on each other takes quadratic time. */
const QUERIES_MAX = 1000;
const UID = /^[a-zA-Z0-9_-]{1,40}$/;
const METRIC = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/;
const NO_DATA: readonly NoDataOption[] = ['NoData', 'Alerting', 'OK', 'KeepLast'];
const ERRORS: readonly ErrorOption[] = ['Alerting', 'Error', 'OK', 'KeepLast'];
/** Labels that only the scheduler may set. */
const RESERVED_LABELS: ReadonlySet<string> = new Set([
  ROUTE_LABELS.marker,
  ROUTE_LABELS.receiver,
  ROUTE_LABELS.settings,
]);
const DASHBOARD_ANNOTATION = '__dashboardUid__';
const PANEL_ANNOTATION = '__panelId__';

const HARMLESS_IN_RECORDING = { ...HARMLESS_FIELDS.rule, ...HARMLESS_FIELDS.recordingRule };

const DEFAULTS = {
  name: '',
  condition: '',
  data: [],
  noDataState: 'NoData',
  execErrState: 'Alerting',
  forMs: 0,
  keepFiringForMs: 0,
  missingSeriesEvalsToResolve: 2,
  isPaused: false,
} as const satisfies Partial<GrafanaAlertRule>;

/**
 * `folder` is the full path, for formats that do not contain it. Errors are added to `field.errors`. Rules with
 * errors are left out. Returns undefined if there are others, such as an invalid interval.
 */
export function decodeGrafanaGroup(
  field: Field,
  folder: string,
  decoding: RuleDecoding,
): GrafanaGroup | undefined {
  if (field.entries() === undefined) return undefined;
  const { brokenUids, expand, format } = decoding;
  const { list } = field.errors;
  const before = list.length;
  let inRules = 0;
  const at = (names: Names): Field | undefined => fieldAt(field, names[format]);
  const name = requiredText(field, at(GROUP_NAMES.name), 'a group name');
  const group = new Field(field.node, `group ${JSON.stringify(name)}`, field.errors);
  const uids = new Set<string>();
  const rules: GrafanaRule[] = [];
  for (const [index, each] of (at(GROUP_NAMES.rules)?.items() ?? []).entries()) {
    const known = list.length;
    const rule = decodeGrafanaRule(expand?.(each) ?? each, decoding, `${group.path}, rule ${index + 1}`);
    if (rule !== undefined) {
      if (uids.has(rule.uid)) each.fail(`uid ${JSON.stringify(rule.uid)} is repeated in the group`);
      uids.add(rule.uid);
      if (list.length === known) rules.push(rule);
      else brokenUids?.add(rule.uid);
    }
    inRules += list.length - known;
  }
  const intervalMs = intervalOf(at(GROUP_NAMES.interval));
  decoding.warnings?.list.push(...group.unread(HARMLESS_FIELDS.group));
  if (list.length - before > inRules) return undefined;
  return { folder, folderUid: decoding.folderUid, name, intervalMs, rules };
}

/** `place` comes before the name of the field in errors. */
export function decodeGrafanaRule(
  given: Field,
  decoding: RuleDecoding,
  place: string,
): GrafanaRule | undefined {
  const root = new Field(given.node, place, given.errors);
  if (root.entries() === undefined) return undefined;
  const title = fieldAt(root, RULE_NAMES.title[decoding.format]);
  const called = title?.node.kind === 'scalar' ? ` ${JSON.stringify(title.node.text)}` : '';
  const field = new Field(given.node, `${place}${called}`, given.errors);
  const rule = new RuleReading(field, decoding).rule();
  const harmless = rule.kind === 'grafana-recording' ? HARMLESS_IN_RECORDING : HARMLESS_FIELDS.rule;
  decoding.warnings?.list.push(...field.unread(harmless));
  return rule;
}

type MissingEvaluations = Pick<GrafanaAlertRule, 'missingSeriesEvalsToResolve' | 'namesDefaultMissingEvals'>;

class RuleReading {
  readonly #rule: Field;
  readonly #decoding: RuleDecoding;

  constructor(rule: Field, decoding: RuleDecoding) {
    this.#rule = rule;
    this.#decoding = decoding;
  }

  rule(): GrafanaRule {
    const uid = this.#uid();
    const known = this.#decoding.before?.(uid);
    const before = { ...DEFAULTS, ...known };
    const titleField = this.#at('title');
    const title = titleField?.string() ?? '';
    const name = title === '' ? before.name : title;
    checkName(titleField ?? this.#rule, name, 'a title');
    const record = this.#at('record');
    const errorsBefore = this.#rule.errors.list.length;
    const data = this.#data() ?? before.data;
    if (data.length === 0) this.#fail('data', 'expected at least one query');
    const annotations = this.#annotations();
    const base = {
      uid,
      name,
      folderUid: this.#decoding.folderUid,
      data,
      isPaused: flagOf(this.#at('isPaused')) ?? before.isPaused,
      labels: this.#labels(),
      original: this.#at('original')?.string() ?? '',
    };
    if (record !== undefined && !record.isNull) {
      const rule = this.#recordingRule(base, record);
      this.#checkPipeline(base, rule.from, errorsBefore);
      return annotations.size === 0 ? rule : { annotations, ...rule };
    }
    const given = this.#at('condition')?.string() ?? '';
    const condition = given === '' ? before.condition : given;
    if (!data.some(({ refId }) => refId === condition))
      this.#fail('condition', unknownRefId(condition, data));
    this.#checkPipeline(base, condition, errorsBefore);
    return {
      ...base,
      kind: 'grafana-alerting',
      condition,
      noDataState: this.#option('noDataState', NO_DATA, before.noDataState),
      execErrState: this.#option('execErrState', ERRORS, before.execErrState),
      forMs: this.#duration('for', before.forMs),
      keepFiringForMs: this.#duration('keepFiringFor', before.keepFiringForMs),
      ...this.#missingEvaluations(before),
      annotations,
      ...this.#panel(annotations),
      notificationSettings: notificationSettingsOf(this.#at('notificationSettings')),
      ...writtenTimingsOf(this.#at('notificationSettings')),
    };
  }

  #recordingRule(
    base: Omit<GrafanaRecordingRule, 'kind' | 'metric' | 'from' | 'targetDataSourceUid'>,
    record: Field,
  ): GrafanaRecordingRule {
    const metric = fieldAt(record, 'metric')?.string() ?? '';
    if (!METRIC.test(metric))
      (fieldAt(record, 'metric') ?? record).fail(
        `expected a metric name of letters, digits, _ and :, found ${JSON.stringify(metric)}`,
      );
    const from = fieldAt(record, 'from');
    const refId = from?.string() ?? '';
    if (!base.data.some((query) => query.refId === refId))
      (from ?? record).fail(unknownRefId(refId, base.data));
    return {
      ...base,
      kind: 'grafana-recording',
      metric,
      from: refId,
      // Files of Grafana have the second name.
      targetDataSourceUid:
        (record.at('target_datasource_uid') ?? record.at('targetDatasourceUid'))?.string() ?? '',
    };
  }

  #at(name: RuleField): Field | undefined {
    const names = RULE_NAMES[name];
    const field = fieldAt(this.#rule, names[this.#decoding.format]);
    // Grafana once misspelt this field in its own files.
    return field ?? (name === 'dashboardUid' ? fieldAt(this.#rule, 'dasboardUid') : undefined);
  }

  #fail(name: RuleField, message: string): void {
    const names = RULE_NAMES[name];
    const field = this.#at(name);
    if (field !== undefined) field.fail(message);
    else this.#rule.fail(`${names[this.#decoding.format] ?? name}: ${message}`);
  }

  #uid(): string {
    const uid = this.#at('uid')?.string() ?? '';
    const { newUid } = this.#decoding;
    if (uid === '' && newUid !== undefined) return newUid();
    if (!UID.test(uid))
      this.#fail('uid', `expected 1 to 40 letters, digits, - and _, found ${JSON.stringify(uid)}`);
    return uid;
  }

  /** Checks the pipeline only if all queries are valid, so that a rule without errors can always be run. */
  #checkPipeline(
    { data, isPaused }: Pick<GrafanaRule, 'data' | 'isPaused'>,
    refId: string,
    errorsBefore: number,
  ): void {
    if (this.#rule.errors.list.length > errorsBefore) return;
    try {
      const { unsupported } = new Pipeline(data, refId);
      if (unsupported !== undefined && !isPaused && this.#decoding.isStored !== true)
        this.#fail('data', unsupported);
    } catch (cause) {
      this.#fail('data', messageOf(cause));
    }
  }

  #option<T extends string>(name: RuleField, options: readonly T[], fallback: T): T {
    const text = this.#at(name)?.string() ?? '';
    if (text === '') return fallback;
    // Grafana also accepts `Ok` and `nodata`.
    const found = options.find((option) => option.toLowerCase() === text.toLowerCase());
    if (found === undefined)
      this.#fail(name, `expected one of ${options.join(', ')}, found ${JSON.stringify(text)}`);
    return found ?? fallback;
  }

  #duration(name: RuleField, fallback: number): number {
    const field = this.#at(name);
    // In the ruler API, -1 means "unchanged".
    if (field?.node.kind === 'scalar' && field.node.text === '-1') return fallback;
    return durationOf(field) ?? 0;
  }

  #missingEvaluations({
    missingSeriesEvalsToResolve,
    namesDefaultMissingEvals,
  }: MissingEvaluations): MissingEvaluations {
    const fallback = {
      missingSeriesEvalsToResolve,
      ...(namesDefaultMissingEvals && { namesDefaultMissingEvals }),
    };
    const field = this.#at('missingSeriesEvalsToResolve');
    if (field === undefined || field.isNull) return fallback;
    const count = field.integer() ?? -1;
    if (count === -1) return fallback;
    // In files, 0 means the default.
    if (count === 0 && this.#decoding.format === 'file') return fallback;
    if (count < 1) field.fail(`expected a number of evaluations above 0, found ${count}`);
    const isDefault = count === DEFAULTS.missingSeriesEvalsToResolve;
    return { missingSeriesEvalsToResolve: count, ...(isDefault && { namesDefaultMissingEvals: true }) };
  }

  #labels(): LabelSet {
    const field = this.#at('labels');
    for (const [name, value] of field?.entries() ?? []) {
      if (RESERVED_LABELS.has(name)) value.fail(`label ${JSON.stringify(name)} is reserved`);
    }
    return textsOf(field);
  }

  /** If a panel is given in fields of its own, it is copied to the annotations, where the APIs show it. */
  #annotations(): LabelSet {
    const pairs: LabelPair[] = [...textsOf(this.#at('annotations')).pairs];
    const dashboardUid = this.#at('dashboardUid')?.string() ?? '';
    const panelId = this.#at('panelId')?.integer() ?? 0;
    if (dashboardUid !== '') pairs.push([DASHBOARD_ANNOTATION, dashboardUid]);
    if (panelId !== 0) pairs.push([PANEL_ANNOTATION, String(panelId)]);
    return LabelSet.of(pairs);
  }

  #panel(annotations: LabelSet): Pick<GrafanaAlertRule, 'dashboardUid' | 'panelId'> {
    const dashboardUid = annotations.get(DASHBOARD_ANNOTATION) ?? '';
    const text = annotations.get(PANEL_ANNOTATION) ?? '';
    if (text !== '' && !/^\d{1,15}$/.test(text))
      this.#fail('annotations', `${PANEL_ANNOTATION}: expected a number, found ${JSON.stringify(text)}`);
    if (text !== '' && dashboardUid === '')
      this.#fail('annotations', `${PANEL_ANNOTATION} is set and ${DASHBOARD_ANNOTATION} is not`);
    return { dashboardUid, panelId: Number(text) || 0 };
  }

  /** Undefined when there are no queries. */
  #data(): readonly GrafanaQuery[] | undefined {
    const items = this.#at('data')?.items() ?? [];
    if (items.length === 0) return undefined;
    if (items.length > QUERIES_MAX) {
      this.#fail('data', `expected at most ${QUERIES_MAX} queries and expressions, found ${items.length}`);
      return undefined;
    }
    const refIds = new Set<string>();
    return items.flatMap((each) => {
      const query = queryOf(each);
      if (query === undefined) return [];
      if (refIds.has(query.refId)) each.fail(`refId ${JSON.stringify(query.refId)} is repeated`);
      refIds.add(query.refId);
      return [query];
    });
  }
}

const unknownRefId = (refId: string, data: readonly GrafanaQuery[]): string =>
  `expected a refId of the data (${data.map((query) => query.refId).join(', ') || 'none'}), found ${JSON.stringify(refId)}`;

function queryOf(field: Field): GrafanaQuery | undefined {
  if (field.entries() === undefined) return undefined;
  const refId = requiredText(field, fieldAt(field, 'refId'), 'a refId');
  const uid = requiredText(field, fieldAt(field, 'datasourceUid'), 'a datasourceUid');
  const isExpression = uid === EXPRESSION_SOURCE || uid === OLD_EXPRESSION_SOURCE;
  const range = fieldAt(field, 'relativeTimeRange');
  const secondsOf = (name: 'from' | 'to'): number =>
    (range === undefined ? undefined : fieldAt(range, name))?.integer() ?? 0;
  const from = secondsOf('from');
  const to = secondsOf('to');
  if (!isExpression && from <= to) {
    (range ?? field).fail(
      `expected a relativeTimeRange with from > to in seconds, found from ${from} to ${to}`,
    );
  }
  return {
    refId,
    queryType: fieldAt(field, 'queryType')?.string() ?? '',
    range: { fromMs: from * 1000, toMs: to * 1000 },
    dataSourceUid: isExpression ? EXPRESSION_SOURCE : uid,
    ...(uid === OLD_EXPRESSION_SOURCE && { hasOldSource: true }),
    model: { intervalMs: 1000, maxDataPoints: 43_200, ...modelOf(fieldAt(field, 'model')) },
  };
}

function modelOf(field: Field | undefined): QueryModel {
  if (field === undefined || field.entries() === undefined) return {};
  for (const name of MODEL_FIELDS) field.at(name);
  return jsonOf(field.node) as QueryModel;
}

function writtenTimingsOf(settings: Field | undefined): Pick<GrafanaAlertRule, 'writtenTimings'> {
  // `notificationSettingsOf` reports the errors.
  const quiet = settings && Field.root(settings.node);
  const entries = ['group_wait', 'group_interval', 'repeat_interval'].flatMap((name) => {
    const field = quiet && fieldAt(quiet, name);
    const [ms, text = ''] = [durationOf(field), field?.string()];
    return ms === undefined || formatDuration(ms) === text ? [] : [[name, text] as const];
  });
  return entries.length === 0 ? {} : { writtenTimings: Object.fromEntries(entries) };
}

/** Reads a duration, or a number of seconds as in the provisioning API. */
function intervalOf(field: Field | undefined): number {
  if (field === undefined || field.isNull) return DEFAULT_INTERVAL_MS;
  const isSeconds = field.node.kind === 'scalar' && /^\d+$/.test(field.node.text);
  const ms = isSeconds ? Number(field.string()) * 1000 : durationOf(field);
  if (ms === undefined) return DEFAULT_INTERVAL_MS;
  if (ms === 0 && isSeconds) return DEFAULT_INTERVAL_MS;
  if (ms <= 0 || ms % BASE_INTERVAL_MS !== 0)
    field.fail(`expected a multiple of ${BASE_INTERVAL_MS / 1000}s, found ${field.describe()}`);
  return ms;
}

/** Some clients send null for a missing value. */
const flagOf = (field: Field | undefined): boolean | undefined =>
  field === undefined || field.isNull ? undefined : field.boolean();

function textsOf(field: Field | undefined): LabelSet {
  return LabelSet.of(
    (field?.entries() ?? []).map(([name, value]) => {
      if (!isWellFormed(name)) value.fail('expected a name in valid Unicode');
      return [name === '' ? EMPTY_NAME : name, value.string() ?? ''];
    }),
  );
}

/** The UID of a folder is its path, or a hash of the path if that is not a valid UID. */
export const folderUidOf = (folder: string): string =>
  UID.test(folder) ? folder : `f${LabelSet.of([['folder', folder]]).hash}`;

/** Throws AppError `invalid` unless the text is a valid UID of a rule or folder. */
export function checkUid(uid: string, what: string): string {
  if (UID.test(uid)) return uid;
  throw AppError.invalid(`${what}: expected 1 to 40 letters, digits, - and _, found ${JSON.stringify(uid)}`);
}
