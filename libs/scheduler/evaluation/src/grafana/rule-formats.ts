/**
 * Grafana rules have the same content in three formats. This table has the names of their fields, which is the
 * only difference between them (tests/conformance/spec/rules.md 1.7, 7.3, 7.4).
 */

/** `file`: provisioning files. `provisioning`: JSON of the provisioning API. `ruler`: JSON of the ruler API. */
export type RuleFormat = 'file' | 'provisioning' | 'ruler';

/** A dot separates the names of nested objects. Formats without the field have no entry. */
export type Names = Readonly<Partial<Record<RuleFormat, string>>>;

const everywhere = (name: string): Names => ({ file: name, provisioning: name, ruler: name });
const inRuler = (name: string, ruler: string): Names => ({
  file: name,
  provisioning: name,
  ruler: `grafana_alert.${ruler}`,
});

export type RuleField =
  | 'uid'
  | 'title'
  | 'condition'
  | 'data'
  | 'dashboardUid'
  | 'panelId'
  | 'noDataState'
  | 'execErrState'
  | 'for'
  | 'keepFiringFor'
  | 'missingSeriesEvalsToResolve'
  | 'annotations'
  | 'labels'
  | 'isPaused'
  | 'notificationSettings'
  | 'record'
  | 'original';

export const RULE_NAMES: Readonly<Record<RuleField, Names>> = {
  uid: inRuler('uid', 'uid'),
  title: inRuler('title', 'title'),
  condition: inRuler('condition', 'condition'),
  data: inRuler('data', 'data'),
  dashboardUid: { file: 'dashboardUid' },
  panelId: { file: 'panelId' },
  noDataState: inRuler('noDataState', 'no_data_state'),
  execErrState: inRuler('execErrState', 'exec_err_state'),
  for: everywhere('for'),
  keepFiringFor: { file: 'keepFiringFor', provisioning: 'keep_firing_for', ruler: 'keep_firing_for' },
  missingSeriesEvalsToResolve: {
    file: 'missing_series_evals_to_resolve',
    provisioning: 'missingSeriesEvalsToResolve',
    ruler: 'grafana_alert.missing_series_evals_to_resolve',
  },
  annotations: everywhere('annotations'),
  labels: everywhere('labels'),
  isPaused: inRuler('isPaused', 'is_paused'),
  notificationSettings: inRuler('notification_settings', 'notification_settings'),
  record: inRuler('record', 'record'),
  original: inRuler(
    'metadata.prometheus_style_rule.original_rule_definition',
    'metadata.prometheus_style_rule.original_rule_definition',
  ),
};

export type GroupField = 'name' | 'folder' | 'folderUid' | 'interval' | 'rules';

export const GROUP_NAMES: Readonly<Record<GroupField, Names>> = {
  name: { file: 'name', provisioning: 'title', ruler: 'name' },
  folder: { file: 'folder' },
  folderUid: { provisioning: 'folderUid' },
  interval: everywhere('interval'),
  rules: everywhere('rules'),
};

/**
 * The fields in the `model` of a query that data sources and expressions read. They do so only when a rule is evaluated,
 * which is too late to report the others.
 */
export const MODEL_FIELDS: readonly string[] = [
  ['interval', 'intervalMs', 'maxDataPoints', 'queryType'],
  // Expressions.
  ['type', 'expression', 'conditions', 'reducer', 'settings', 'window', 'downsampler', 'upsampler'],
  // Prometheus and Loki.
  ['expr', 'instant', 'range', 'intervalFactor', 'step'],
  // SQL databases.
  ['rawSql', 'format'],
  // InfluxDB.
  ['query', 'rawQuery', 'resultFormat', 'measurement', 'policy', 'select', 'tags', 'groupBy'],
  ['orderByTime', 'limit', 'slimit', 'tz', 'alias'],
  // Elasticsearch.
  ['metrics', 'bucketAggs'],
  // TestData.
  ['scenarioId', 'stringInput', 'csvContent', 'labels', 'pulseWave', 'seriesCount', 'seed', 'startValue'],
  ['spread', 'min', 'max'],
].flat();
