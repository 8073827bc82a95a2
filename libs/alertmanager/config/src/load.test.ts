import { withFileContents } from '@tocsin/config-files';
import { AppError } from '@tocsin/kernel';
import { integrationSchemas } from '@tocsin/receivers';
import type { DocNode, DocumentError } from '@tocsin/settings';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Configuration, RouteNode } from './configuration.ts';
import { configurationHash, loadConfiguration, type LoadOptions } from './load.ts';

type Value = string | number | boolean | null | readonly Value[] | { readonly [key: string]: Value };

/** Builds a document as a YAML parser would return it. Strings count as quoted. */
function documentOf(value: Value): DocNode {
  const at = { line: 1, column: 1 };
  if (Array.isArray(value)) return { kind: 'list', items: value.map(documentOf), ...at };
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value).map(([key, item]) => ({
      key,
      value: documentOf(item as Value),
      ...at,
    }));
    return { kind: 'map', entries, ...at };
  }
  return { kind: 'scalar', text: String(value), isPlain: typeof value !== 'string', ...at };
}

const load = (value: Value, options: Partial<LoadOptions> = {}): Configuration =>
  loadConfiguration(documentOf(value), '', { mode: 'fallback', ...options });

function errorsOf(value: Value, options: Partial<LoadOptions> = {}): readonly string[] {
  try {
    load(value, options);
  } catch (thrown) {
    expect(thrown).toBeInstanceOf(AppError);
    const errors = (thrown as AppError).facts['errors'] as readonly DocumentError[];
    return errors.map(({ path, message }) => (path === '' ? message : `${path}: ${message}`));
  }
  return [];
}

const withRoute = (
  route: { readonly [key: string]: Value },
  more: { readonly [key: string]: Value } = {},
): Value => ({
  route: { receiver: 'r', ...route },
  receivers: [{ name: 'r' }],
  ...more,
});
const withWebhook = (webhook: Value, more: { readonly [key: string]: Value } = {}): Value => ({
  route: { receiver: 'r' },
  receivers: [{ name: 'r', webhook_configs: [webhook] }],
  ...more,
});
const withHttp = (http: Value): Value => withWebhook({ url: 'http://a/', http_config: http });
const groupByOf = (route: RouteNode | undefined): unknown =>
  route?.groupBy === 'all' ? 'all' : [...(route?.groupBy ?? ['no route'])];

it('loads patterns that need too much work, and warns about each of them once', () => {
  const patterns = Array.from({ length: 20 }, (_, index) => `(\\pL{1,30}7){1,30}|${index}`);
  const { route, inhibitRules, warnings } = load(
    withRoute(
      { routes: patterns.map((text) => ({ matchers: [`team=~"${text.replaceAll('\\', '\\\\')}"`] })) },
      {
        inhibit_rules: [
          { source_match_re: { team: patterns[0] ?? '' }, target_matchers: ['severity="info"'] },
        ],
      },
    ),
  );
  expect(route.routes.map(({ matchers }) => matchers[0]?.value)).toEqual(patterns);
  expect(inhibitRules).toHaveLength(1);
  const costly = warnings.filter((warning) => warning.includes('needs too much work'));
  expect(costly).toHaveLength(new Set(costly).size);
  expect(costly.some((warning) => warning.includes('|19"'))).toBe(true);
});

const FIELD_NAMES: readonly string[] = (
  'global route receivers routes receiver name matchers match match_re group_by webhook_configs http_config ' +
  'url payload labels time_intervals times tls_config tracing event_recorder inhibit_rules equal ' +
  'continue group_wait oauth2 http_headers webhook_outputs templates __proto__ x'
).split(' ');

describe('loadConfiguration', () => {
  it('fills in every default', () => {
    const { route, resolveTimeoutMs, receivers, ...rest } = load(withRoute({}));
    expect(resolveTimeoutMs).toBe(300_000);
    expect(route).toMatchObject({
      id: '{}',
      key: '{}',
      receiver: 'r',
      continue: false,
      groupWaitMs: 30_000,
      groupIntervalMs: 300_000,
      repeatIntervalMs: 14_400_000,
      routes: [],
    });
    expect(groupByOf(route)).toEqual([]);
    expect(receivers[0]?.labels.toString()).toBe('{name="r"}');
    expect(rest).toMatchObject({ inhibitRules: [], timeIntervals: [], templates: [], warnings: [] });
  });

  it('reports all errors at once, each with the path of its field', () => {
    expect(
      errorsOf({
        global: {
          resolve_timeout: 'soon',
          slack_api_url: 'x',
          telegram_bot_token: 'a',
          telegram_bot_token_file: 'b',
        },
        route: {
          receiver: 'nobody',
          continue: true,
          group_interval: '0s',
          routes: [{ matchers: ['='], match: { 'a-b': 'c' }, mute_time_intervals: ['ghost'] }, null],
        },
        receivers: [{ name: 'r', webhook_configs: [null, {}], labels: { name: 's' } }, { name: 'r' }, null],
        inhibit_rules: [{ equal: [''] }],
        time_intervals: [{ name: 'n', time_intervals: [{ weekdays: ['funday'] }] }, { name: 'n' }, {}],
        extra: 1,
      }),
    ).toEqual([
      expect.stringContaining('unknown field "extra"'),
      'global.resolve_timeout: not a valid duration string: "soon"',
      'global.slack_api_url: unsupported scheme "" for URL',
      'global: at most one of telegram_bot_token & telegram_bot_token_file must be configured',
      'route.group_interval: group_interval cannot be zero',
      'route.routes[0].matchers[0]: bad matcher format: =',
      'route.routes[0].match.a-b: invalid label name "a-b"',
      'route.routes[1]: expected a route, found null',
      'route: cannot have continue in root route',
      'inhibit_rules[0].equal: invalid label name "" in equal list',
      'receivers[0].labels: receiver label "name" must match receiver name "r", got "s"',
      'receivers[0].webhook_configs[0]: missing webhook config',
      'receivers[0].webhook_configs[1]: one of url or url_file must be configured',
      'receivers[2]: missing name in receiver',
      'receivers: notification config name "r" is not unique',
      'time_intervals[0].time_intervals[0].weekdays[0]: funday is not a valid weekday',
      'time_intervals[1]: time interval "n" is not unique',
      'time_intervals[2]: missing name in time interval',
      'route: undefined receiver "nobody" used in route',
      'route.routes[0]: undefined time interval "ghost" used in route',
    ]);
  });

  it('reports errors in the order of the file, up to a limit', () => {
    const scalar = (text: string, line: number, column: number): DocNode => ({
      kind: 'scalar',
      text,
      isPlain: true,
      line,
      column,
    });
    const document = (items: readonly DocNode[]): DocNode => ({
      kind: 'map',
      line: 1,
      column: 1,
      entries: [
        { key: 'templates', line: 1, column: 1, value: { kind: 'list', line: 1, column: 12, items } },
        { key: 'route', line: 2, column: 1, value: scalar('x', 2, 8) },
        { key: 'global', line: 3, column: 1, value: scalar('x', 3, 9) },
      ],
    });
    const linesOf = (node: DocNode): readonly string[] => {
      try {
        loadConfiguration(node, '', { mode: 'fallback' });
        return [];
      } catch (thrown) {
        return (thrown as AppError).message.split('\n');
      }
    };
    expect(linesOf(document([])).map((line) => line.replace(/: .*/, ''))).toEqual([
      'line 2, column 8',
      'line 2, column 8',
      'line 3, column 9',
    ]);
    const bad: DocNode = { kind: 'list', items: [], line: 1, column: 2 };
    expect(linesOf(document(Array.from({ length: 200 }, () => bad)))).toHaveLength(101);
    expect(linesOf(document(Array.from({ length: 200 }, () => bad))).at(-1)).toBe('and 103 more');
  });

  it('inherits options that a route does not set, but only those that can be inherited', () => {
    const { route } = load(
      withRoute(
        {
          group_by: ['...'],
          group_wait: '1s',
          labels: { a: '1', b: '1' },
          routes: [
            {
              matchers: ['x=1'],
              continue: true,
              active_time_intervals: ['n'],
              group_by: ['k'],
              labels: { b: '2' },
              routes: [{ match: { y: '2' } }, { group_by: [] }, { group_by: ['...'] }, { group_by: null }],
            },
            {},
          ],
        },
        { time_intervals: [{ name: 'n' }] },
      ),
    );
    const [first, second] = route.routes;
    expect([route, first, ...(first?.routes ?? []), second].map(groupByOf)).toEqual([
      'all',
      ['k'],
      ['k'],
      [],
      'all',
      ['k'],
      'all',
    ]);
    expect(first?.routes[0]).toMatchObject({
      id: '{}/{x="1"}/0/{y="2"}/0',
      key: '{}/{x="1"}/{y="2"}',
      receiver: 'r',
      continue: false,
      groupWaitMs: 1000,
      activeTimeIntervals: [],
    });
    expect([...(first?.routes[0]?.labels ?? [])]).toEqual([
      ['a', '1'],
      ['b', '2'],
    ]);
  });

  it('anchors match_re twice and sorts all matchers of a route together', () => {
    const { route } = load(
      withRoute({
        routes: [{ matchers: ['t!=3', '{b="1",a=~"x"}'], match: { z: '1' }, match_re: { env: 'p.*' } }],
      }),
    );
    const [child] = route.routes;
    expect(child?.key).toBe('{}/{a=~"x",b="1",env=~"^(?:p.*)$",t!="3",z="1"}');
    expect(child?.matchers.find(({ name }) => name === 'env')?.matches('prod')).toBe(true);
  });

  it('rejects an unknown list of integrations', () => {
    expect(errorsOf(withRoute({}, { receivers: [{ name: 'r', pigeon_configs: [] }] }))[0]).toContain(
      'unknown field "pigeon_configs"',
    );
  });

  it('gives a webhook its settings with readable secrets and global values', () => {
    const { receivers } = load(
      withWebhook(
        {
          url: 'http://a/{{ .GroupLabels.x }}',
          max_alerts: 3,
          timeout: '90s',
          send_resolved: false,
          payload: { n: 7, t: '7', b: true, nothing: null, list: ['{{ .Status }}', 1.5], deep: { k: '0x1' } },
        },
        {
          global: { http_config: { basic_auth: { username: 'u', password: 'p' }, follow_redirects: false } },
        },
      ),
    );
    expect(receivers[0]?.integrations).toEqual([
      {
        type: 'webhook',
        integration: 'webhook',
        index: 0,
        place: ['webhook_configs', 0],
        sendResolved: false,
        settings: {
          http_config: {
            basic_auth: { username: 'u', password: 'p' },
            follow_redirects: false,
            enable_http2: true,
          },
          url: 'http://a/{{ .GroupLabels.x }}',
          max_alerts: 3,
          timeout: '1m30s',
          payload: { n: 7, t: '7', b: true, nothing: null, list: ['{{ .Status }}', 1.5], deep: { k: '0x1' } },
        },
        files: [],
      },
    ]);
  });

  it('lists the files that settings name, and replaces them with their content', () => {
    const http_config = {
      basic_auth: { username: 'u', password_file: 'p' },
      tls_config: { ca_file: '/ca' },
      http_headers: { 'X-Key': { secrets: ['a'], files: ['/b', '/c'] } },
    };
    const webhook = { url_file: 'u', payload: { log_file: '/var/log/x' }, http_config };
    const { receivers } = load(withWebhook(webhook), { folder: '/etc/am' });
    const [{ files, settings } = { files: [], settings: {} }] = receivers[0]?.integrations ?? [];
    const names = ['/etc/am/p', '/ca', '/b', '/c', 'u'];
    expect(files.map(({ file }) => file)).toEqual(names);
    const contents = names.map((name) => ` content of ${name}\n`);
    expect(withFileContents(settings, files, contents)).toMatchObject({
      url: 'content of u',
      payload: { log_file: '/var/log/x' },
      http_config: {
        basic_auth: { username: 'u', password: 'content of /etc/am/p' },
        tls_config: { ca: 'content of /ca' },
        http_headers: { 'X-Key': { secrets: ['a', 'content of /b', 'content of /c'] } },
      },
    });
    expect(JSON.stringify(withFileContents(settings, files, contents))).not.toMatch(
      /"(url|ca|password)_file/,
    );
  });

  it('has a `_file` setting for each value that can be in a file', () => {
    const pairs = [...integrationSchemas.values()].flatMap(({ settings }) =>
      Object.entries(settings).flatMap(([name, row]) => ('file' in row ? [[row.file, `${name}_file`]] : [])),
    );
    expect(pairs.length).toBeGreaterThan(15);
    for (const [file, expected] of pairs) expect(file).toBe(expected);
  });

  it('sends to Teams through the global proxy, even with an http_config that has no proxy', () => {
    const http_config = { follow_redirects: false };
    const teams = { webhook_url: 'http://a/', http_config };
    const { receivers } = load(
      withRoute(
        {},
        {
          global: { http_config: { proxy_url: 'http://p:1' } },
          receivers: [{ name: 'r', msteamsv2_configs: [teams], msteams_configs: [teams] }],
        },
      ),
    );
    const proxies = receivers[0]?.integrations.map(({ integration, settings }) => [
      integration,
      (settings as { http_config: { proxy_url?: string } }).http_config.proxy_url,
    ]);
    expect(proxies).toEqual([
      ['msteams', undefined],
      ['msteamsv2', 'http://p:1'],
    ]);
  });

  it('uses the http_config of an integration as a whole and never merges it with the global one', () => {
    const { receivers } = load(
      withWebhook(
        { url: 'http://a/', http_config: {} },
        { global: { http_config: { proxy_url: 'http://p:1' } } },
      ),
    );
    expect(receivers[0]?.integrations[0]?.settings).toMatchObject({
      http_config: { follow_redirects: true, enable_http2: true },
    });
    expect(receivers[0]?.integrations[0]?.settings).not.toHaveProperty('http_config.proxy_url');
  });

  it('resolves files of http_config relative to the configuration file, and renders them as written', () => {
    const { receivers, rendered } = load(
      withHttp({ authorization: { credentials_file: 'creds' }, tls_config: { ca_file: '/etc/ca' } }),
      { folder: '/etc/am/' },
    );
    expect(receivers[0]?.integrations[0]?.settings).toMatchObject({
      http_config: {
        authorization: { type: 'Bearer', credentials_file: '/etc/am/creds' },
        tls_config: { ca_file: '/etc/ca' },
      },
    });
    expect(rendered).toContain('credentials_file: creds\n');
  });

  it.each<readonly [string, Value, string]>([
    [
      'two credentials',
      { basic_auth: {}, oauth2: { client_id: 'a', token_url: 'http://t' } },
      'at most one of basic_auth, oauth2 & authorization must be configured',
    ],
    [
      'an old and a new token',
      { bearer_token: 'a', authorization: {} },
      'authorization is not compatible with bearer_token & bearer_token_file',
    ],
    [
      'an old token and a password',
      { bearer_token: 'a', basic_auth: {} },
      'at most one of basic_auth, oauth2, bearer_token & bearer_token_file must be configured',
    ],
    [
      'a password twice',
      { basic_auth: { password: 'a', password_file: 'b' } },
      'at most one of basic_auth password & password_file must be configured',
    ],
    ['oauth2 without a client', { oauth2: { token_url: 'http://t' } }, 'oauth2 client_id must be configured'],
    ['oauth2 without a token URL', { oauth2: { client_id: 'a' } }, 'oauth2 token_url must be configured'],
    ['an unknown TLS version', { tls_config: { min_version: 'TLS9' } }, 'unknown TLS version: TLS9'],
    [
      'a certificate without its key',
      { tls_config: { cert_file: 'c' } },
      'exactly one of key or key_file must be configured when a client certificate is configured',
    ],
    [
      'TLS versions in the wrong order',
      { tls_config: { min_version: 'TLS13', max_version: 'TLS12' } },
      'tls_config.max_version must be greater than or equal to tls_config.min_version if both are specified',
    ],
    [
      'a header that the client sets',
      { http_headers: { authorization: { values: ['a'] } } },
      'setting header "authorization" is not allowed',
    ],
    [
      'a header value with a line break',
      { http_headers: { 'X-A': { values: ['a\r\nX-B: c'] } } },
      'header values cannot contain line breaks',
    ],
    [
      'a connect header without a proxy',
      { proxy_connect_header: { a: ['b'] } },
      'if proxy_connect_header is configured, proxy_url or proxy_from_environment must also be configured',
    ],
    ['a bad escape in a URL', { proxy_url: 'http://%zz' }, 'parse <secret>: invalid URL escape <secret>'],
    [
      'a proxy that is not a URL',
      { proxy_url: 'http://u:pw@ a' },
      'parse <secret>: invalid character " " in host name',
    ],
  ])('refuses %s', (_, http, message) => {
    expect(errorsOf(withHttp(http)).map((line) => line.replace(/^[^:]*: /, ''))).toContain(message);
  });

  it('never renders a secret, but renders the user and host of a proxy', () => {
    const { rendered } = load(
      withWebhook(
        {
          url: 'http://a/hook?token=S3CRET',
          http_config: {
            oauth2: {
              client_id: 'me',
              client_secret: 'S3CRET',
              token_url: 'http://t/',
              tls_config: { key: 'S3CRET', cert: 'c' },
            },
            proxy_url: 'http://u:S3CRET@p:1',
            proxy_connect_header: { a: ['S3CRET'] },
            http_headers: { 'X-A': { secrets: ['S3CRET'], values: ['v'] } },
          },
        },
        {
          global: {
            smtp_auth_password: 'S3CRET',
            slack_api_url: 'http://S3CRET/',
            telegram_bot_token: 'S3CRET',
            http_config: { authorization: { credentials: 'S3CRET' } },
          },
          tracing: { endpoint: 'e', headers: { a: { secrets: ['S3CRET'] } } },
          event_recorder: { webhook_outputs: [{ url: 'http://S3CRET/' }] },
        },
      ),
    );
    expect(rendered).not.toContain('S3CRET');
    expect(rendered).toContain('proxy_url: http://u:xxxxx@p:1\n');
    expect(rendered).toContain('url: <secret>\n');
  });

  it('never includes a secret in an error', () => {
    const messages = errorsOf(
      withWebhook(
        { url: 'htp://u:S3CRET@a/', http_config: { proxy_url: 'http://u:S3CRET@ a' } },
        { global: { slack_api_url: 'http://u:S3CRET@ a/' } },
      ),
    );
    expect(messages.length).toBe(3);
    expect(messages.join()).not.toContain('S3CRET');
  });

  it('applies the dedup mode of a route to its children, and rejects unknown modes', () => {
    const { route } = load(withRoute({ dedup: 'claim', routes: [{}, { dedup: 'available' }] }));
    expect([route, ...route.routes].map(({ dedup }) => dedup)).toEqual(['claim', 'claim', 'available']);
    expect(errorsOf(withRoute({ dedup: 'maybe' }))).toEqual([
      'route.dedup: unknown dedup mode "maybe", expected available or claim',
    ]);
  });

  it('reads the rate limit of a receiver, renders it as written, and rejects invalid ones', () => {
    const withLimit = (rate_limit: string): Value =>
      withRoute({}, { receivers: [{ name: 'r', rate_limit }] });
    const { receivers, rendered } = load(withLimit('30/1m'));
    expect(receivers[0]?.rateLimit).toEqual({ count: 30, perMs: 60_000 });
    expect(rendered).toContain('rate_limit: "30/1m"');
    for (const text of ['30', '0/1m', '30/0s', '1.5/1m', 'x/1m'])
      expect(errorsOf(withLimit(text))).toEqual([
        `receivers[0].rate_limit: expected a number of notifications and a period, such as 30/1m, found "${text}"`,
      ]);
  });

  describe('storm_digest', () => {
    const withStorm = (
      storm_digest: Value,
      more: object = { slack_configs: [{ api_url: 'http://slack.test' }] },
    ): Value => withRoute({}, { receivers: [{ name: 'r', storm_digest, ...more }] });

    it('is read and rendered', () => {
      const usual = load(withStorm({ messages_per_minute: 10 }));
      expect(usual.receivers[0]?.stormDigest?.critical.map(String)).toEqual(['severity="critical"']);
      expect(usual.warnings).toEqual([]);
      expect(load(withStorm({ messages_per_minute: 5, critical_matchers: ['tier=1'] })).rendered).toMatch(
        /storm_digest:\s+messages_per_minute: 5\s+critical_matchers:\s+- .?tier=/,
      );
    });

    it.each<[Value, string]>([
      [withStorm({}), 'storm_digest: needs messages_per_minute'],
      [withStorm({ messages_per_minute: 0 }), 'expected a whole number from 1 to 10000, found 0'],
      [withStorm({ messages_per_minute: 1, critical_matchers: [] }), 'expected at least one matcher'],
      [withStorm({ messages_per_minute: 1 }, { digest: false }), 'cannot be combined with digest: false'],
    ])('is refused in %j', (value, error) => {
      expect(errorsOf(value)).toEqual([expect.stringContaining(error)]);
    });

    it('is reported if no integration gets digests', () => {
      const { warnings } = load(
        withStorm({ messages_per_minute: 10 }, { pagerduty_configs: [{ routing_key: 'k' }] }),
      );
      expect(warnings).toEqual([expect.stringContaining('receivers[0].storm_digest: has no effect')]);
    });
  });

  it('warns about settings that are valid but probably wrong', () => {
    const { warnings } = load(
      withRoute(
        {
          group_interval: '1h',
          routes: [
            { match: { a: 'b' }, repeat_interval: '30m' },
            { matchers: ['a=~"\\d"'], repeat_interval: '30d' },
          ],
        },
        { mute_time_intervals: [{ name: 'n' }] },
      ),
      { retentionMs: 432_000_000 },
    );
    expect(warnings).toEqual([
      expect.stringContaining(
        'route.routes[1].matchers[0]: matchers "a=~\\"\\\\d\\"" can only be read by the classic parser',
      ),
      'match and match_re are deprecated; use matchers',
      'mute_time_intervals is deprecated; use time_intervals',
      expect.stringContaining('route {}/{a="b"}/0: repeat_interval 30m is less than group_interval 1h'),
      expect.stringContaining('repeat_interval 30d is greater than the data retention of 5d'),
    ]);
  });

  it('checks label names by the rules of the matcher mode', () => {
    const config = withRoute({ group_by: ['my label'] }, { inhibit_rules: [{ equal: ['1'] }] });
    expect(errorsOf(config)).toEqual([]);
    expect(errorsOf(config, { mode: 'classic' })).toEqual([
      'route.group_by: invalid label name "my label" in group_by list',
      'inhibit_rules[0].equal: invalid label name "1" in equal list',
    ]);
  });

  it('accepts a Slack app token together with an API URL only when that is the app URL', () => {
    const global = (apiUrl: string): Value =>
      withRoute({}, { global: { slack_app_token: 't', slack_api_url: apiUrl } });
    expect(errorsOf(global('https://slack.com/api/chat.postMessage'))).toEqual([]);
    expect(errorsOf(global('<secret>'))).toEqual([]);
    expect(errorsOf(global('https://hooks.slack.com/x'))).toEqual([
      'global: at most one of slack_app_token & slack_api_url must be configured',
    ]);
  });

  it('accepts an own app URL of a Slack integration beside the global app token', () => {
    const slack_api_url = 'https://slack.com/api/chat.postMessage';
    const config = {
      global: { slack_app_token: 't', slack_api_url },
      route: { receiver: 'r' },
      receivers: [{ name: 'r', slack_configs: [{ channel: '#a', app_url: 'http://slack.test/' }] }],
    };
    expect(errorsOf(config)).toEqual([]);
  });

  it('rejects a pattern without a value, which would select the alerts without the label', () => {
    const empty = { match_re: { team: null } };
    expect(errorsOf(withRoute({ routes: [empty] }))).toEqual([
      'route.routes[0].match_re.team: invalid regexp value for "team"',
    ]);
    expect(errorsOf(withRoute({}, { inhibit_rules: [{ source_match_re: { team: null } }] }))).toHaveLength(1);
    expect(errorsOf(withRoute({ routes: [{ match_re: { team: '' } }] }))).toEqual([]);
  });

  it('rejects an empty URL instead of sending to the global one', () => {
    const config = {
      global: { slack_api_url: 'http://slack.test/everybody' },
      route: { receiver: 'r' },
      receivers: [{ name: 'r', slack_configs: [{ channel: '#a', api_url: '' }] }],
    };
    expect(errorsOf(config)).toEqual([
      'receivers[0].slack_configs[0].api_url: unsupported scheme "" for URL',
    ]);
  });

  it.each(['{"text": "{{ .Status }}"}', ['{{ .Status }}', 1], 5])(
    'accepts the payload %j of a webhook',
    (payload) => {
      const { receivers } = load(withWebhook({ url: 'http://a/', payload }));
      expect(receivers[0]?.integrations[0]?.settings).toMatchObject({ payload });
    },
  );

  it('throws only an AppError for any document', () => {
    const keys = fc.constantFrom(...FIELD_NAMES);
    const { tree } = fc.letrec((tie) => ({
      tree: fc.oneof(
        { depthSize: 'medium' },
        fc.constantFrom<Value>(
          '',
          'a',
          'r',
          null,
          true,
          0,
          -1,
          'a=b',
          '5m',
          'http://a/',
          '...',
          '{{',
          '<secret>',
          '\u0000',
          'a=~(',
        ),
        fc.array(tie('tree'), { maxLength: 3 }),
        fc.dictionary(keys, tie('tree'), { maxKeys: 5 }),
      ),
    }));
    fc.assert(
      fc.property(fc.dictionary(keys, tree, { maxKeys: 6 }), (top) => {
        errorsOf(top as Value);
        errorsOf({
          route: { receiver: 'r' },
          receivers: [{ name: 'r' }],
          ...(top as { readonly [key: string]: Value }),
        });
      }),
      { numRuns: 500 },
    );
  });
});

describe('configurationHash', () => {
  it('is the first 48 bits of the MD5 hash, little-endian', () => {
    // d41d8cd98f00… is the MD5 hash of an empty text.
    expect(configurationHash('')).toBe(0x008fd98c1dd4);
  });
});

describe('fallbacks and canaries of receivers', () => {
  const withReceivers = (...receivers: readonly Value[]): Value => ({ route: { receiver: 'a' }, receivers });

  it('are read, and rendered only where they are set', () => {
    const { receivers, rendered } = load(
      withReceivers({ name: 'a', fallback: 'b', canary: '6h' }, { name: 'b' }),
    );
    expect(receivers).toMatchObject([{ fallback: 'b', canaryMs: 21_600_000 }, { name: 'b' }]);
    expect(receivers[1]).not.toHaveProperty('fallback');
    expect(rendered).toContain('- name: a\n  fallback: b\n  canary: 6h\n- name: b\n');
  });

  it('reject unknown receivers, loops and messages that are too frequent', () => {
    const errors = errorsOf(
      withReceivers(
        { name: 'a', fallback: 'b' },
        { name: 'b', fallback: 'a' },
        { name: 'c', fallback: 'nobody', canary: '5s' },
        { name: 'd', fallback: 'a' },
      ),
    );
    expect(errors).toEqual([
      'receivers[2].canary: expected at least 1m, found 5s',
      'receivers[0]: fallback receivers form a loop: "a" -> "b" -> "a"',
      'receivers[1]: fallback receivers form a loop: "b" -> "a" -> "b"',
      'receivers[2]: undefined receiver "nobody" used as fallback of "c"',
    ]);
  });
});

describe('watchdogs', () => {
  it('are read with their defaults, and rejected without matchers', () => {
    const { watchdogs, rendered } = load(
      withRoute({}, { watchdogs: [{ matchers: ['alertname="Watchdog"'], labels: { severity: 'page' } }] }),
    );
    expect(watchdogs).toMatchObject([{ forMs: 300_000, labels: new Map([['severity', 'page']]) }]);
    expect(rendered).toContain('  for: 5m\n  labels:\n    severity: page\n');
    expect(errorsOf(withRoute({}, { watchdogs: [{ for: '1m' }] }))).toEqual([
      'watchdogs[0]: matchers are required; without them, any alert would satisfy the watchdog',
    ]);
  });
});
