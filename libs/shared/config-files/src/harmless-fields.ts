/**
 * Fields of other programs that Tocsin does not read, and why this changes nothing about who is notified of what. Every
 * other field that no reader asks for is reported.
 */
import type { HarmlessFields } from '@tocsin/settings';

const because = (reason: string, ...names: readonly string[]): HarmlessFields =>
  Object.fromEntries(names.map((name) => [name, reason]));
const below = (parent: string, ...names: readonly string[]): readonly string[] =>
  names.map((name) => `${parent}.${name}`);

const SET_BY_SERVER = 'Grafana writes it into its answers and exports, and ignores it when it is sent back.';
const FOR_EDITOR = "Only Grafana's editor uses it.";
const USUAL_VALUE = 'This value is what Tocsin always does.';

type Part =
  | 'ruleFile'
  | 'provisioningFile'
  | 'group'
  | 'rule'
  | 'recordingRule'
  | 'integration'
  | 'integrationSettings'
  | 'routing'
  | 'dataSourceFile'
  | 'dataSource';

export const HARMLESS_FIELDS: Readonly<Record<Part, HarmlessFields>> = {
  ruleFile: {
    ...because('The name of the file takes its place.', 'namespace'),
    ...because("It only adds to vmalert's log.", 'groups.debug', 'groups.rules.debug'),
    ...because("It only concerns vmalert's web pages.", 'groups.rules.update_entries_limit'),
  },
  provisioningFile: because('The format has only one version.', 'apiVersion'),
  group: because('The path of the request names the folder.', 'folderUid'),
  rule: {
    ...because(
      SET_BY_SERVER,
      ...['id', 'orgID', 'orgId', 'updated', 'provenance'],
      ...below('grafana_alert', 'id', 'orgId', 'guid', 'updated', 'updated_by', 'provenance'),
      ...below('grafana_alert', 'intervalSeconds', 'namespace_id', 'namespace_uid', 'rule_group'),
    ),
    ...because('The API reads it itself.', 'folderUID', 'ruleGroup', 'version', 'grafana_alert.version'),
    ...because(FOR_EDITOR, 'metadata.editor_settings', 'grafana_alert.metadata.editor_settings'),
    ...because(
      FOR_EDITOR,
      ...below('data.model', 'editorMode', 'editorType', 'disableTextWrap', 'fullMetaSearch', 'useBackend'),
      ...below('data.model', 'includeNullMetadata', 'key', 'requestId', 'luceneQueryType'),
    ),
    ...because(
      "Grafana's editor has built rawSql from it.",
      ...below('data.model', 'sql', 'table', 'dataset', 'group', 'where', 'metricColumn'),
      ...below('data.model', 'timeColumn', 'timeColumnType'),
    ),
    ...because(
      'The query or its data source has the same field, which counts.',
      ...below('data.model', 'refId', 'datasource', 'datasourceId', 'timeField'),
    ),
    ...because(
      'It changes how panels show results, but no labels or values.',
      ...below('data.model', 'legendFormat', 'exemplar', 'maxLines', 'direction'),
    ),
    ...because(USUAL_VALUE, ...below('data.model', 'hide=false', 'resolution=1', 'utcOffsetSec=0')),
  },
  recordingRule: because(
    'A recording rule has no alerts, so Grafana ignores it, too.',
    ...['condition', 'noDataState', 'execErrState', 'for=0s', 'keepFiringFor=0s', 'keep_firing_for=0s'],
    ...below('grafana_alert', 'condition', 'no_data_state', 'exec_err_state'),
  ),
  integration: {
    ...because(SET_BY_SERVER, 'provenance', 'secureFields'),
    ...because('It only identifies the integration in the APIs.', 'uid', 'name'),
  },
  integrationSettings: {
    ...because('All servers also speak HTTP/1.1, which Tocsin always uses.', 'http_config.enable_http2'),
    ...because('It only chooses between two HTTP clients of Alertmanager.', 'use_aws_http_client'),
    ...because('Grafana does not use it, either.', 'sectiontitle'),
    ...because(USUAL_VALUE, 'uploadImage=false'),
  },
  routing: because(SET_BY_SERVER, 'provenance', 'version', 'routes.provenance'),
  dataSourceFile: because(
    'Only the data sources that are in the files exist, and Grafana deletes before it adds.',
    ...['prune', 'deleteDatasources'],
  ),
  dataSource: {
    ...because(
      'It only concerns the copy in the database of Grafana.',
      ...['id', 'version', 'editable', 'readOnly', 'secureJsonFields', 'typeName', 'typeLogoUrl'],
    ),
    ...because(
      'It only concerns queries of a browser, or of a person who is signed in.',
      ...['access', 'withCredentials'],
      ...below('jsonData', 'keepCookies', 'oauthPassThru', 'cacheLevel', 'seriesLimit'),
      ...below('jsonData', 'incrementalQuerying', 'incrementalQueryOverlapWindow'),
    ),
    ...because(
      "Only Grafana's web pages use it.",
      'correlations',
      ...below('jsonData', 'manageAlerts', 'alertmanagerUid', 'allowAsRecordingRulesTarget'),
      ...below('jsonData', 'prometheusType', 'prometheusVersion', 'defaultEditor', 'seriesEndpoint'),
      ...below('jsonData', 'disableMetricsLookup', 'disableRecordingRules', 'exemplarTraceIdDestinations'),
      ...below('jsonData', 'derivedFields', 'dataLinks', 'maxLines', 'logMessageField', 'logLevelField'),
      ...below('jsonData', 'showTagTime', 'pplEnabled', 'defaultQueryMode'),
    ),
    ...because(
      'The queries are the same for all versions of the server.',
      ...below('jsonData', 'postgresVersion', 'esVersion', 'flavor', 'version', 'versionLabel', 'product'),
    ),
    ...because(
      'It only tunes how connections are reused or how the server divides its work.',
      ...below('jsonData', 'maxIdleConns', 'maxIdleConnsAuto', 'connMaxLifetime', 'maxOpenConns=0'),
      'jsonData.maxConcurrentShardRequests',
    ),
    ...because('Each query of a rule has its own interval.', 'jsonData.timeInterval'),
    ...because('Certificates are used whenever they are given.', ...below('jsonData', 'tlsAuth', 'tlsAuthWithCACert')), // prettier-ignore
    ...because(
      USUAL_VALUE,
      'basicAuth=false',
      ...below('jsonData', 'sigV4Auth=false', 'tlsSkipVerify=false', 'timescaledb=false', 'serverless=false'),
      ...below('jsonData', 'includeFrozen=false', 'enableSecureSocksProxy=false'),
    ),
  },
};
