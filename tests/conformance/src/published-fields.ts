/**
 * Documents with every field that the other programs describe, as of August 2026: the rule files of Prometheus, Mimir,
 * Thanos and vmalert, and the provisioning files, contact points and data sources of Grafana. The values are ours. They
 * differ from the defaults, so that a field that is honoured changes what is loaded.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { documentOf, type DocNode } from '@tocsin/settings';
import { documentsOf, type Format } from './field-judge.ts';
import { conformanceDir } from './sets.ts';

/** Reads `name=value other`. A value is JSON or a text; without one, it is the name. Dots in names make maps. */
function fields(...lines: readonly string[]): object {
  const found: Record<string, unknown> = {};
  for (const word of lines.join(' ').split(' ')) {
    const [, path = '', text = path] = /^([^=]+)(?:=(.*))?$/.exec(word) ?? [];
    const keys = path.split('.');
    const name = keys.pop() ?? '';
    const owner = keys.reduce((map, key) => (map[key] ??= {}) as Record<string, unknown>, found);
    owner[name] = /^(true|false|\d+|[[{].*)$/.test(text) ? JSON.parse(text) : text;
  }
  return found;
}

const rules = [
  fields('alert expr=up for=5m keep_firing_for=5m labels.a annotations.b debug=true update_entries_limit=5'),
  fields('record expr=up'),
];
const ruleFiles = [
  'interval=5m query_offset=1m limit=5 labels.c',
  'evaluation_delay=1m align_evaluation_time_on_interval=true source_tenants=["a"]',
  'partial_response_strategy=warn',
  'type=graphite',
  'eval_offset=5s concurrency=2 debug=true params.a=["b"] headers=["A:b"] notifier_headers=["A:b"]',
  'eval_delay=5s eval_alignment=true',
].map((more) => ({ namespace: 'team', groups: [{ ...fields('name', more), rules }] }));

const URL = 'url=http://url';
const TLS = ['insecureSkipVerify=true', 'caCertificate', 'clientCertificate', 'clientKey'];
const below = (parent: string, names: readonly string[]): string =>
  names.map((name) => `${parent}.${name}`).join(' ');
const WEBHOOK = `${URL} httpMethod=PUT maxAlerts=5 title message`;
const TOKEN = 'authorization_scheme authorization_credentials';

const integrations: readonly (readonly [type: string, ...settings: string[]])[] = [
  ['prometheus-alertmanager', URL, 'basicAuthUser basicAuthPassword'],
  ['dingding', URL, 'msgType=actionCard title message'],
  ['discord', URL, 'title message avatar_url use_discord_username=true use_embed_description=true'],
  ['email', 'addresses singleEmail=true message subject'],
  ['googlechat', URL, 'title message hide_open_button=true hide_version_info=true'],
  [
    'jira',
    'api_url=http://url user password project issue_type summary description labels=["a"] priority fields.a.b',
    'resolve_transition reopen_transition reopen_duration=1h wont_fix_resolution dedup_key_field=1',
  ],
  ['jira', 'api_url=http://url api_token project issue_type'],
  [
    'kafka',
    'kafkaRestProxy=http://url kafkaTopic username password apiVersion=v3 kafkaClusterId description details',
  ],
  [
    'mqtt',
    'brokerUrl topic messageFormat=text clientId message username password qos=1 retain=true',
    below('tlsConfig', TLS),
  ],
  ['oncall', WEBHOOK, 'username password'],
  ['oncall', URL, TOKEN],
  [
    'opsgenie',
    'apiKey apiUrl=http://url message description autoClose=false overridePriority=false sendTagsAs=both',
    'responders=[{"type":"team","id":"a","name":"b","username":"c"}]',
  ],
  [
    'pagerduty',
    URL,
    'integrationKey severity=info class component group summary source client client_url details.a',
  ],
  [
    'pushover',
    'apiToken userKey device priority=1 okPriority=1 retry=90 expire=90 sound okSound uploadImage=true title message',
  ],
  ['sensugo', URL, 'apikey entity check handler namespace message'],
  [
    'slack',
    URL,
    'recipient token username icon_emoji icon_url mentionUsers mentionGroups mentionChannel=here',
    'endpointUrl=http://url color title text footer',
  ],
  [
    'sns',
    'api_url=http://url topic_arn subject message attributes.a',
    below('sigv4', ['region', 'access_key', 'secret_key', 'profile', 'role_arn']),
  ],
  ['sns', 'phone_number'],
  ['sns', 'target_arn'],
  ['teams', URL, 'title sectiontitle message'],
  [
    'telegram',
    'bottoken chatid message_thread_id=1 message parse_mode=markdown',
    'disable_web_page_preview=true protect_content=true disable_notifications=true',
  ],
  ['threema', 'gateway_id=*GATEWAY recipient_id=ABCD1234 api_secret title description'],
  ['victorops', URL, 'messageType=WARNING title description'],
  ['webex', 'api_url=http://url room_id bot_token message'],
  [
    'webhook',
    WEBHOOK,
    'username password headers.a payload.template payload.vars.a',
    below('hmacConfig', ['secret', 'header', 'timestampHeader']),
    below('tlsConfig', TLS),
  ],
  [
    'webhook',
    URL,
    TOKEN,
    below('http_config.oauth2', ['client_id', 'client_secret', 'token_url=http://url', 'scopes=["a"]']),
    below('http_config.oauth2', ['endpoint_params.a', ...TLS.map((name) => `tls_config.${name}`)]),
    below('http_config.oauth2.proxy_config', ['proxy_url=http://url', 'no_proxy', 'proxy_connect_header.a']),
    'http_config.oauth2.proxy_config.proxy_from_environment=true',
  ],
  ['wecom', URL, 'endpointUrl=http://url agent_id corp_id secret msgtype=text message title touser'],
];

const contactPoint = (name: string, type: string, settings: object): object => ({
  orgId: 1,
  name,
  receivers: [{ uid: name, type, disableResolveMessage: true, settings }],
});

const query = {
  ...fields('refId=A queryType relativeTimeRange.from=600 relativeTimeRange.to=60 datasourceUid=main'),
  model: fields(
    'refId=A datasource.uid hide=true interval=1m intervalMs=5 maxDataPoints=5 queryType',
    'expr instant=true range=true format legendFormat exemplar=true intervalFactor=2 editorMode',
    'scenarioId stringInput step resolution=2 maxLines=5 direction rawSql sql.limit=5 dataset table rawQuery=true alias timeField',
  ),
};
const TIMINGS = 'group_wait=1m group_interval=1m repeat_interval=1m';
const INTERVALS = 'mute_time_intervals=["night"] active_time_intervals=["night"]';
const grafanaRule = (...more: readonly string[]): object => ({ ...fields('title', ...more), data: [query] });
const grafanaRules = [
  grafanaRule(
    'uid condition=A dashboardUid panelId=5 noDataState=OK execErrState=OK for=5m keepFiringFor=5m',
    'missing_series_evals_to_resolve=5 annotations.a labels.b isPaused=true',
    below('notification_settings', [
      'receiver=b',
      'group_by=["..."]',
      ...`${TIMINGS} ${INTERVALS}`.split(' '),
    ]),
  ),
  grafanaRule('uid condition=A dasboardUid notification_settings.policy'),
  grafanaRule('uid record.metric=a record.from=A record.targetDatasourceUid=main'),
];

const route = fields(
  'receiver=b group_by=["b"] continue=true match.a match_re.b matchers=["c=d"] object_matchers=[["e","=","f"]]',
  `${TIMINGS} ${INTERVALS} provenance`,
);
const intervals = [
  ...['weekdays=["monday"]', 'days_of_month=["1:15"]', 'months=["may"]', 'years=["2030"]'].map((each) =>
    fields(each),
  ),
  { location: 'Asia/Tokyo', times: [{ start_time: '01:00', end_time: '13:00' }] },
].map((each, index) => ({ name: index === 0 ? 'night' : `night${index}`, time_intervals: [each] }));
const routing = {
  contactPoints: ['a', 'b'].map((name) => contactPoint(name, 'webhook', fields(URL))),
  policies: [
    { ...fields('orgId=1 receiver=a group_by=["a"] provenance', TIMINGS.replaceAll('1m', '2m')), routes: [{ ...route, routes: [route] }] }, // prettier-ignore
    fields('orgId=1 name receiver=b'),
  ],
  muteTimes: intervals.map((each) => ({ orgId: 1, ...each })),
  templates: [fields('orgId=1 name template')],
  inhibitionRules: [fields('orgId=1 name')],
  resetPolicies: [1],
  ...Object.fromEntries(
    ['Rules', 'ContactPoints'].map((kind) => [`delete${kind}`, [fields('orgId=1 uid=old')]]),
  ),
  ...Object.fromEntries(
    ['MuteTimes', 'Templates', 'InhibitionRules'].map((kind) => [
      `delete${kind}`,
      [fields('orgId=1 name=old')],
    ]),
  ),
};

const json = (...lines: readonly string[]): string => below('jsonData', lines.join(' ').split(' '));
const secure = (line: string): string => below('secureJsonData', line.split(' '));
const ANY_SOURCE =
  'name uid orgId=1 access=proxy version=1 editable=true withCredentials=true correlations=[{"a":1}]';
const CERTIFICATES = `${json('tlsAuth=true tlsAuthWithCACert=true')} ${secure('tlsCACert tlsClientCert tlsClientKey')}`;
const HTTP = [
  `${URL} basicAuth=true basicAuthUser ${CERTIFICATES}`,
  json('tlsSkipVerify=true serverName timeout=5 keepCookies=["a"] oauthPassThru=true httpHeaderName1'),
  json('timeInterval=1m enableSecureSocksProxy=true'),
  secure('basicAuthPassword httpHeaderValue1'),
].join(' ');
const SIGV4 = `${URL} ${json('sigV4Auth=true sigV4Region sigV4AssumeRoleArn sigV4ExternalId')}`;
const SQL = [
  `url=db user database ${CERTIFICATES} ${secure('password')}`,
  json('timeInterval=1m maxOpenConns=5 maxIdleConns=5 maxIdleConnsAuto=true connMaxLifetime=5'),
].join(' ');
const dataSources = [
  [
    `type=prometheus isDefault=true ${HTTP}`,
    json(
      'httpMethod=GET customQueryParameters=a=b queryTimeout=1m manageAlerts=true alertmanagerUid prometheusType',
      'prometheusVersion cacheLevel incrementalQuerying=true incrementalQueryOverlapWindow defaultEditor',
      'disableRecordingRules=true disableMetricsLookup=true exemplarTraceIdDestinations=[{"a":1}] seriesLimit=5',
      'seriesEndpoint=true allowAsRecordingRulesTarget=true azureCredentials.authType',
    ),
  ],
  [`type=prometheus ${SIGV4}`, json('sigV4AuthType=keys'), secure('sigV4AccessKey sigV4SecretKey')],
  [`type=prometheus ${SIGV4}`, json('sigV4AuthType=credentials sigV4Profile')],
  [`type=loki ${HTTP}`, json('maxLines=5 derivedFields=[{"a":1}] manageAlerts=true alertmanagerUid')],
  [`type=influxdb ${HTTP}`, json('dbName httpMode=POST maxSeries=5 showTagTime')],
  [`type=influxdb ${URL} user database`, secure('password')],
  [`type=influxdb ${URL}`, json('version=Flux organization defaultBucket'), secure('token')],
  [
    `type=elasticsearch ${HTTP}`,
    json('index interval=Daily timeField logMessageField logLevelField maxConcurrentShardRequests=5'),
    json('includeFrozen=true dataLinks=[{"a":1}] esVersion'),
  ],
  [
    `type=grafana-opensearch-datasource ${URL}`,
    json('database flavor version pplEnabled=true serverless=true'),
  ],
  [`type=postgres ${SQL}`, json('sslmode=disable postgresVersion=1500 timescaledb=true')],
  [`type=postgres url=db user`, json('database sslRootCertFile sslCertFile sslKeyFile')],
  [`type=postgres url=db user database`, json('tlsConfigurationMethod=file-content sslRootCertFile')],
  [`type=mysql ${SQL}`, json('timezone allowCleartextPasswords=true')],
  [`type=mysql url=db user`, json('database tlsSkipVerify=true')],
].map((lines) => ({
  ...fields('apiVersion=1 prune=true deleteDatasources=[{"name":"old"}]'),
  datasources: [fields(ANY_SOURCE, ...lines), fields('name=second type=testdata')],
}));

/** A global setting has an effect only on an integration that lacks its own. Secrets can be values or files. */
const withGlobals = ['', '_file'].map((file) => ({
  global: fields(
    'resolve_timeout=1m http_config.follow_redirects=false smtp_smarthost=mail:25 smtp_from smtp_hello',
    'smtp_auth_username smtp_auth_identity smtp_require_tls=false smtp_force_implicit_tls=true',
    'http_config.proxy_url=http://url http_config.no_proxy http_config.enable_http2=false',
    'http_config.tls_config.insecure_skip_verify=true http_config.tls_config.min_version=TLS13',
    'smtp_tls_config.server_name wechat_api_corp_id pagerduty_url=http://url',
    ...['jira', 'opsgenie', 'wechat', 'victorops', 'telegram', 'webex', 'rocketchat'].map((name) => `${name}_api_url=http://url`), // prettier-ignore
    ...['smtp_auth_password', 'smtp_auth_secret', 'slack_api_url', 'opsgenie_api_key', 'wechat_api_secret', 'victorops_api_key', 'telegram_bot_token', 'rocketchat_token', 'rocketchat_token_id', 'mattermost_webhook_url'].map((name) => `${name}${file}=http://url`), // prettier-ignore
  ),
  route: { receiver: 'name' },
  receivers: [
    fields(
      'name labels.a email_configs=[{"to":"a@b"}] slack_configs=[{}] opsgenie_configs=[{}] wechat_configs=[{}]',
      'pagerduty_configs=[{"routing_key":"a"}] victorops_configs=[{"routing_key":"a"}] rocketchat_configs=[{}]',
      'telegram_configs=[{"chat_id":1,"parse_mode":"Markdown","http_config":{"proxy_url":"http://url"}}]',
      'webex_configs=[{"room_id":"a","http_config":{"authorization":{"credentials":"a"}}}] mattermost_configs=[{}]',
      'jira_configs=[{"project":"a","issue_type":"b"}]',
    ),
  ],
  [file === '' ? 'time_intervals' : 'mute_time_intervals']: intervals,
}));

/** Alertmanager's reader refuses all fields that it does not know, so the others need not be listed. */
function alertmanagerExamples(): readonly DocNode[] {
  const folders = ['configs', 'routing/configs'].map((name) => join(conformanceDir, 'alertmanager', name));
  const files = folders.flatMap((folder) =>
    readdirSync(folder)
      .toSorted()
      .map((name) => join(folder, name)),
  );
  return documentsOf(files.filter((file) => file.endsWith('.yml')).map((file) => readFileSync(file, 'utf8')));
}

export const publishedDocuments: Readonly<Record<Format, readonly DocNode[]>> = {
  rules: ruleFiles.map(documentOf),
  alertmanager: [...withGlobals.map(documentOf), ...alertmanagerExamples()],
  provisioning: [
    { apiVersion: 1, ...routing },
    ...grafanaRules.map((rule) => ({
      groups: [{ ...fields('orgId=1 name folder interval=5m'), rules: [rule] }],
    })),
    ...integrations.map(([type, ...lines]) => ({
      contactPoints: [contactPoint('a', type, fields(...lines))],
    })),
  ].map(documentOf),
  datasources: dataSources.map(documentOf),
};
