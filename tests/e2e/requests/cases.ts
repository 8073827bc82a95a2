/**
 * @module e2e/requests/cases
 *
 * Settings that people have, each with what is easily sent otherwise. The random ones (random-cases.ts)
 * have found what is left of it.
 */
import { FILES, PROXY, SINK, SMARTHOST, type Answer } from './recorder.ts';
import { raw, type RequestCase } from './request-case.ts';

const throughProxy = { http_config: { proxy_url: PROXY, tls_config: { insecure_skip_verify: true } } };

/** By integration: the least that each needs. */
export const least: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  webhook: { url: `${SINK}/hook` },
  slack: { api_url: `${SINK}/slack`, channel: '#ops' },
  pagerduty: { url: `${SINK}/v2/enqueue`, routing_key: 'rk' },
  opsgenie: { api_url: `${SINK}/og`, api_key: 'key' },
  victorops: { api_url: `${SINK}/vo/`, api_key: 'key', routing_key: 'ops' },
  pushover: { user_key: 'user', token: 'token', ...throughProxy },
  telegram: { api_url: `${SINK}/tg`, bot_token: '1:a', chat_id: 5 },
  discord: { webhook_url: `${SINK}/discord` },
  webex: { api_url: `${SINK}/webex`, room_id: 'room', http_config: { authorization: { credentials: 'wx' } } },
  sns: {
    api_url: `${SINK}/sns`,
    topic_arn: 'arn:aws:sns:us-east-1:123456789012:alerts',
    sigv4: { region: 'us-east-1', access_key: 'AK', secret_key: 'SK' },
  },
  wechat: { api_url: `${SINK}/wx/`, api_secret: 'secret', corp_id: 'corp', agent_id: '7', to_user: '@all' },
  email: { to: 'ops@x.test', from: 'am@x.test', smarthost: SMARTHOST, require_tls: false },
};

/** Serves the cases whose names begin with `global`; all others have what they need. */
export const fixedGlobal = {
  slack_api_url: `${SINK}/slack`,
  opsgenie_api_url: `${SINK}/opsgenie`,
  opsgenie_api_key_file: `${FILES}/bare`,
  victorops_api_url: `${SINK}/victorops`,
  victorops_api_key: 'global key',
  pagerduty_url: `${SINK}/pagerduty`,
  telegram_api_url: `${SINK}/telegram`,
  wechat_api_url: `${SINK}/wechat`,
  wechat_api_secret: 'global secret',
  wechat_api_corp_id: 'global corp',
  smtp_from: 'Global <am@x.test>',
  smtp_smarthost: SMARTHOST,
  smtp_require_tls: raw('no'),
  smtp_hello: 'global.x.test',
  smtp_auth_username: 'ann',
  smtp_auth_password_file: `${FILES}/bare`,
  http_config: { basic_auth: { username: 'global', password_file: `${FILES}/spaced` } },
};
const byGlobal: Readonly<Record<string, object>> = {
  slack: {},
  opsgenie: {},
  victorops: { routing_key: 'ops' },
  pagerduty: { routing_key: 'rk' },
  telegram: { bot_token: '1:a', chat_id: -5 },
  wechat: {},
  email: { to: 'ops@x.test' },
};

type Settings = Readonly<Record<string, unknown>>;

const one = (
  integration: string,
  id: string,
  config: Settings = {},
  more: Partial<RequestCase> = {},
): RequestCase => ({
  id,
  integration,
  config: {
    send_resolved: true,
    ...least[integration],
    ...config,
    ...(integration === 'email' ? { headers: { ...(config['headers'] as object), 'X-Case': id } } : {}),
  },
  ...more,
});

const EMPTY = '{{ .CommonLabels.missing }}';
const ODD =
  'Grüße <b>"{{ .CommonLabels.severity }}{{ len .Alerts }}"</b>\r\n  😀 & {{ .GroupLabels.alertname | toUpper }}\t\u2028';
const LONG = `${'漢'.repeat(900)}${'😀'.repeat(200)}`;

/** All texts of each integration, once odd, once empty, once too long. */
const texts: Readonly<Record<string, (text: string) => Settings>> = {
  slack: (text) => ({
    ...keys(
      'username channel color title title_link pretext text fallback callback_id footer icon_emoji icon_url image_url thumb_url',
      text,
    ),
    fields: [
      { title: text, value: text },
      { title: 'a', value: 'b', short: raw('on') },
    ],
    short_fields: raw('yes'),
    link_names: true,
    mrkdwn_in: [],
    actions: [
      { type: 'button', text, url: 'http://x.test', name: 'n', confirm: { text: 'sure?' } },
      {
        type: 'button',
        text,
        name: 'n',
        value: text,
        style: text,
        confirm: { text, title: text, ok_text: text, dismiss_text: text },
      },
    ],
  }),
  pagerduty: (text) => ({
    ...keys('client client_url description class component group', text),
    details: { more: text, num_firing: '{{ .Status }}' },
    images: [{ src: 'https://i.test', alt: text, href: text }, { src: text }],
    links: [{ href: 'https://l.test', text }, { href: text }],
  }),
  opsgenie: (text) => ({
    ...keys('message description source entity note priority tags actions', text),
    details: { severity: text, more: text },
    responders: [
      { name: `x${text}`, type: 'team' },
      { name: 'a, b,', type: 'teams' },
      { username: 'ann', type: 'User' },
      { id: `x${text}`, type: '{{ "schedule" }}' },
    ],
    update_alerts: true,
  }),
  victorops: (text) => ({
    ...keys('state_message entity_display_name monitoring_tool message_type', text),
    custom_fields: { b: text, a: '1' },
  }),
  pushover: (text) => ({
    ...keys('title message url url_title sound priority', text),
    retry: '1m30s',
    expire: '2h',
  }),
  telegram: (text) => ({ message: text, parse_mode: 'MarkdownV2', disable_notifications: true }),
  discord: (text) => keys('title message', text),
  webex: (text) => ({ message: text.replace(/[^\x00-\x7f]/g, 'x') }),
  sns: (text) => ({
    subject: '{{ len .Alerts }} alerts',
    message: text,
    attributes: { a: 'x{{ .Status }}' },
  }),
  wechat: (text) => ({ ...keys('message to_user to_party to_tag agent_id', text), message_type: 'markdown' }),
  email: (text) => ({
    html: `<a href="http://x.test/?q={{ .CommonAnnotations.summary }}">${text}</a>`,
    text,
    headers: { subject: text, 'Reply-To': 'Jörg <j@x.test>' },
  }),
};
const keys = (names: string, text: string): Settings =>
  Object.fromEntries(names.split(' ').map((name) => [name, text]));

const hook = (id: string, http_config: object, more: Partial<RequestCase> = {}): RequestCase =>
  one('webhook', `http-${id}`, { http_config }, more);
const answering =
  (status: number, headers: Readonly<Record<string, string>> = {}): Answer =>
  () => ({ status, headers });
const moved =
  (status: number): Answer =>
  (request) =>
    request.url.endsWith('/moved')
      ? { status: 200 }
      : { status, headers: { Location: `${request.url}/moved` } };
const failing = (id: string, answer: Answer, integration = 'webhook'): RequestCase =>
  one(integration, `fails-${id}`, {}, { answer, isFailing: true });

export const fixedCases: readonly RequestCase[] = [
  ...Object.keys(least).map((integration) => one(integration, integration)),
  ...Object.entries(byGlobal).map(([integration, config]) => ({
    id: `global-${integration}`,
    integration,
    config: {
      send_resolved: raw('True'),
      ...config,
      ...(integration === 'email' ? { headers: { 'X-Case': 'global-email' } } : {}),
    },
  })),
  ...Object.entries(texts).flatMap(([integration, settings]) => [
    one(integration, `${integration}-odd`, settings(ODD)),
    one(integration, `${integration}-empty`, settings(EMPTY)),
    one(integration, `${integration}-long`, settings(LONG)),
  ]),
  one('pagerduty', 'pagerduty-v1', { service_key: 'sk', ...throughProxy }),
  one('slack', 'slack-times', {
    text: '{{ range .Alerts }}{{ .StartsAt }}, {{ .StartsAt.Local }}, {{ .EndsAt }}, {{ .EndsAt.Local }}, {{ .StartsAt.Local.Location }}\n{{ end }}',
  }),
  one('webhook', 'webhook-some', { max_alerts: 1 }),
  one(
    'webhook',
    'webhook-100',
    {},
    { alerts: Array.from({ length: 100 }, (_, index) => ({ labels: { alertname: 'Many', n: `${index}` } })) },
  ),
  one('webhook', 'webhook-firing-only', { send_resolved: raw('off') }),
  one('telegram', 'telegram-html', {
    message:
      '<b>{{ .CommonLabels.severity }}</b> < {{ range .Alerts }}{{ .Annotations.summary }} <a href="{{ .GeneratorURL }}">x</a>{{ end }}',
  }),
  one('pushover', 'pushover-html', { html: true, message: '{{ .CommonAnnotations.summary }}' }),
  one('sns', 'sns-fifo', { topic_arn: 'arn:aws:sns:us-east-1:123456789012:alerts.fifo' }),
  one('sns', 'sns-sms', { topic_arn: raw('null'), phone_number: '+15550100', message: LONG }),
  one('email', 'email-login', {
    auth_username: 'ann',
    auth_password: 'p',
    auth_identity: 'bob',
    hello: 'mx.x.test',
  }),
  one('email', 'email-cram', { auth_username: 'ann', auth_secret: 's' }),
  one('email', 'email-tls', { require_tls: true, tls_config: { insecure_skip_verify: true } }),
  one('email', 'email-many', { to: 'A <a@x.test>, "B, C" <b@x.test>,c@x.test', from: 'Am <am@x.test>' }),
  one('opsgenie', 'file-opsgenie', { api_key: raw('null'), api_key_file: `${FILES}/bare` }),
  one('victorops', 'file-victorops', { api_key: raw('null'), api_key_file: `${FILES}/secret` }),
  one('pagerduty', 'file-pagerduty', { routing_key: raw('null'), routing_key_file: `${FILES}/secret` }),
  one('slack', 'file-of-file', { api_url: raw('null'), api_url_file: `${FILES}/url` }),
  one('email', 'file-email', { auth_username: 'ann', auth_password_file: `${FILES}/bare` }),
  hook('basic', { basic_auth: { username: 'ann', password: 'p:w' } }),
  hook('basic-file', { basic_auth: { username: 'ann', password_file: `${FILES}/spaced` } }),
  hook('authorization', { authorization: { credentials: 'c' } }),
  hook('authorization-type', { authorization: { type: ' Token ', credentials_file: `${FILES}/secret` } }),
  hook('bearer', { bearer_token: 'b' }),
  hook('bearer-file', { bearer_token_file: `${FILES}/windows` }),
  hook('oauth2', {
    oauth2: {
      client_id: 'i d',
      client_secret: 's&',
      token_url: `${SINK}/token`,
      scopes: ['a', 'b'],
      endpoint_params: { audience: 'x y' },
    },
  }),
  hook('proxy', { proxy_url: PROXY }),
  hook('empty', {}),
  hook('moved-307', {}, { answer: moved(307) }),
  hook('moved-302', { basic_auth: { username: 'ann', password: 'p' } }, { answer: moved(302) }),
  one('opsgenie', 'http-opsgenie', { http_config: { authorization: { credentials: 'other' } } }),
  one('slack', 'http-slack', { http_config: { authorization: { credentials: 'xoxb' } } }),
  ...[400, 401, 404, 408, 500, 503].map((status) => failing(`${status}`, answering(status))),
  failing('unmoved', answering(302, { Location: '/x' })),
  failing('reset', () => 'reset'),
  failing('opsgenie-429', answering(429), 'opsgenie'),
  failing('pagerduty-400', answering(400), 'pagerduty'),
  failing('pagerduty-500', answering(500), 'pagerduty'),
  failing('discord-500', answering(500), 'discord'),
  failing('slack-500', answering(500), 'slack'),
];
