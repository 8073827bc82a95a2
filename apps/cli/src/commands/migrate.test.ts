import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const check = (file: string, text: string, ...more: readonly string[]): ReturnType<typeof ran> =>
  ran(['migrate', 'check', file, ...more], { files: { [file]: text } });

describe('tocsin migrate check of an alertmanager.yml', () => {
  it('reports a supported file and what works differently', async () => {
    const text = 'route: {receiver: a}\nreceivers: [{name: a}]\ntracing: {endpoint: "h:1"}\n';
    const { code, printed } = await check('am.yml', text);
    expect(code).toBe(0);
    expect(printed[0]).toMatch(/^differs +am\.yml:3 {2}tracing: spans have other names/);
    expect(printed.at(-1)).toBe('Verdict: works. Read what is marked differs (1).');
  });

  it('accepts Kafka outputs unless the event recorder is enabled', async () => {
    const text =
      'route: {receiver: a}\nreceivers: [{name: a}]\nevent_recorder: {kafka_outputs: [{brokers: [b], topic: t}]}\n';
    const off = await check('am.yml', text);
    expect(off.code).toBe(0);
    expect(off.printed.join('\n')).toMatch(/not supported .*Kafka is not supported; use nats_outputs/);
    const on = await check('am.yml', text, '--enable-feature=event-recorder');
    expect(on.code).toBe(1);
    expect(on.printed[0]).toMatch(/^ERROR +am\.yml:3 .*Kafka is not supported/);
  });

  it('names everything unsupported with its line and what to do, and exits with 1', async () => {
    const text = `route: {receiver: a}
receivers:
- name: a
  pagerduty_configs:
  - routing_key: x
- name: b
  email_configs: [{to: x}]
  webhook_configs: [{}]
`;
    const { code, printed } = await check('am.yml', text);
    expect(code).toBe(1);
    expect(printed).toEqual([
      expect.stringMatching(/^ERROR +am\.yml:7 {2}.*no global SMTP smarthost set/),
      expect.stringMatching(/^ERROR +am\.yml:7 {2}.*no global SMTP from set/),
      expect.stringMatching(/^ERROR +am\.yml:8 {2}.*one of url or url_file/),
      'Verdict: does not start. Fix what is marked ERROR (3).',
    ]);
  });
});

describe('tocsin migrate check recognises the kind of a file', () => {
  it.each([
    'groups: [{name: g, folder: f, interval: 1m, rules: []}]',
    'groups: [{name: g, rules: [{title: t, condition: A}]}]',
    'contactPoints: [{name: a, receivers: [{type: webhook, settings: {url: "http://h"}}]}]',
    'policies: [{receiver: a}]',
    'muteTimes: [{name: never}]',
    'templates: [{name: a, template: b}]',
    'deleteRules: [{uid: a}]',
  ])('reads a file of Grafana alike with and without apiVersion: %s', async (text) => {
    const { code, printed } = await check('f.yml', `${text}\napiVersion: 1`);
    expect(await check('f.yml', text)).toMatchObject({ code, printed });
  });

  it.each([
    ['groups: [{name: g, rules: [{alert: A, expr: up}]}]', 'tocsin rules check'],
    ['global: {}\nscrape_configs: []', 'configuration of Prometheus'],
    ['apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule', 'Kubernetes'],
  ])('names another kind instead of listing errors, and exits with 1: %j', async (text, kind) => {
    expect(await check('f.yml', text)).toMatchObject({
      code: 1,
      printed: [expect.stringContaining(kind), expect.stringContaining('Verdict: unknown')],
    });
  });

  it('reads a broken alertmanager.yml as one, whatever else it contains', async () => {
    const { printed } = await check('f.yml', 'templates: [a.tmpl]\nreceivers: []\npolicies: []');
    expect(printed[0]).toMatch(/^ERROR .*no routes provided/);
  });
});

describe('tocsin migrate check of a grafana.ini', () => {
  const ini = `[server]
http_port = 3000
[database]
type = postgres
[unified_alerting]
enabled = true
ha_peers = a:9094,b:9094
ha_listen_address = 0.0.0.0:9094
ha_peer_timeout = 30s
ha_single_node_evaluation = true
min_interval = 20s
ha_nonsense = 1
[unified_alerting.screenshots]
capture = true
`;
  it('says for each key whether it is supported', async () => {
    const { code, printed } = await check('grafana.ini', ini);
    expect(code).toBe(0);
    const lineOf = (key: string): string => printed.find((line) => line.includes(` ${key}: `)) ?? '';
    expect(lineOf('[unified_alerting] enabled')).toMatch(/^default/);
    expect(lineOf('[unified_alerting] ha_peers')).toMatch(
      /^taken over +grafana\.ini:7 .*as --cluster\.peer=a:9094,b:9094, from this very file with --settings\.file=grafana\.ini/,
    );
    expect(lineOf('[unified_alerting] ha_listen_address')).toMatch(/^default .*--cluster\.listen-address/);
    expect(lineOf('[unified_alerting] ha_peer_timeout')).toMatch(/^taken over .*--cluster\.peer-timeout=30s/);
    expect(lineOf('[unified_alerting] ha_single_node_evaluation')).toMatch(/^taken over/);
    expect(lineOf('[unified_alerting] min_interval')).toMatch(/^taken over .*--evaluation\.min-interval=20s/);
    expect(lineOf('[unified_alerting] ha_nonsense')).toContain('no key of this name is known');
    expect(lineOf('[unified_alerting.screenshots] capture')).toMatch(/^not supported/);
    expect(lineOf('[database] type')).toMatch(/^differs .*--database\.url/);
    expect(printed.join('\n')).not.toContain('http_port');
  });

  it('reports a feature of Grafana that only works as a key of its own', async () => {
    const flag = 'alertingIgnorePendingForNoDataAndError';
    const { printed } = await check('grafana.ini', `[feature_toggles]\nenable = other, ${flag}\n`);
    expect(printed[0]).toMatch(new RegExp(`^not supported .*write ${flag} = true`));
  });

  it.each([
    'root_url = grafana.example.org',
    'root_url = /grafana/',
    'protocol = h2\nroot_url = %(protocol)s://%(domain)s:%(http_port)s/',
    'domain =\nroot_url = http://%(domain)s/grafana/',
  ])('reports an address of Grafana with which the servers do not start: %j', async (lines) => {
    const { code, printed } = await check('grafana.ini', `[server]\n${lines}\n`);
    expect([code, printed[0]]).toEqual([
      1,
      expect.stringMatching(/^ERROR .*is not a URL.*--web.grafana-url/),
    ]);
  });

  it('supports the Redis settings and prints no password', async () => {
    const { code, printed } = await check(
      'grafana.ini',
      '[unified_alerting]\nha_redis_address = r:6379\nha_redis_password = hunter2\n',
      '-o',
      'json',
    );
    expect(code).toBe(0);
    expect(printed[0]).not.toContain('hunter2');
    expect(JSON.parse(printed[0] ?? '')).toMatchObject({
      canRun: true,
      findings: [{ kind: 'taken', line: 2 }, { kind: 'taken' }],
    });
  });

  it('reports an invalid or missing file', async () => {
    expect((await check('x.ini', 'what')).printed[0]).toMatch(/^ERROR +x\.ini {2}.*line 1/);
    expect((await ran(['migrate', 'check', 'none.ini'])).code).toBe(1);
  });
});

describe('tocsin migrate check without anything to check', () => {
  const files = {
    'new/alerting/sample.yaml': '# contactPoints:\napiVersion: 1\n',
    'new/datasources/a.yaml': 'apiVersion: 1\ndatasources: [{name: p, type: prometheus, url: "http://p"}]',
    'none.yml': 'apiVersion: 1\ngroups: []\n',
    'grafana.ini': '[unified_alerting]\n;enabled = true\n',
  };

  it.each(['new', 'none.yml', 'grafana.ini'])('does not say that %s works', async (word) => {
    const { code, printed } = await ran(['migrate', 'check', word], { files });
    expect([code, printed[0], printed.at(-1)]).toEqual([
      1,
      expect.stringMatching(new RegExp(`^EMPTY +${word} {2}no `)),
      'Verdict: unknown. Read what is marked EMPTY (1).',
    ]);
  });

  it('checks a file of data sources alone', async () => {
    expect((await ran(['migrate', 'check', 'new/datasources/a.yaml'], { files })).code).toBe(0);
  });
});

describe("tocsin migrate check of Grafana's provisioning files", () => {
  const points = `apiVersion: 1
contactPoints:
- name: hook
  receivers:
  - {uid: aaaaaaaa, type: webhook, settings: {url: $HOOK}}
  - {uid: bbbbbbbb, type: fax, settings: {url: x}}
`;
  const policies = (receiver: string): string => `apiVersion: 1\npolicies: [{receiver: ${receiver}}]\n`;
  const checkBoth = (receiver: string): ReturnType<typeof ran> =>
    ran(['migrate', 'check', 'cp.yml', 'np.yml'], {
      files: { 'cp.yml': points, 'np.yml': policies(receiver) },
    });

  it('reads all files together and names broken contact points', async () => {
    const { code, printed } = await checkBoth('hook');
    expect(code).toBe(1);
    expect(printed[0]).toMatch(/^BROKEN +cp\.yml:6 .*contact point "hook": type "fax" is not supported/);
    expect(printed[1]).toMatch(/^taken over .*organisation 1, with the alertmanager's --provisioning\.path=/);
    expect(printed[2]).toMatch(/^differs .*environment variables are not set here.*: HOOK$/);
    expect(printed.at(-1)).toBe('Verdict: starts, but not everything works. Fix what is marked BROKEN (1).');
  });

  it('keeps a contact point that Grafana loads, without the settings that are invalid', async () => {
    const settings = { url: 'http://hook', maxAlerts: 'many', title: '{{ $$labels.job }}' };
    const receivers = [{ uid: 'a', type: 'webhook', settings }];
    const text = JSON.stringify({ apiVersion: 1, contactPoints: [{ name: 'hook', receivers }] });
    const { printed } = await ran(['migrate', 'check', 'cp.json', 'np.yml'], {
      files: { 'cp.json': text, 'np.yml': policies('hook') },
    });
    expect(printed.slice(0, -1)).toEqual([
      expect.stringMatching(/^BROKEN .*"hook": settings\.maxAlerts: .*; ignoring this setting$/),
      expect.stringMatching(/^BROKEN .*"hook": failed to template title: .*; ignoring this setting$/),
      expect.stringMatching(/^taken over/),
    ]);
  });

  it('lists each field that has no effect once, with its line', async () => {
    const files = {
      'g/alerting/a.yml': `contactPoints: [{name: a, receivers: [{type: webhook, settings: {url: 'http://a'}}]}]
policies: [{receiver: a, routes: [{receiver: a, groupWait: 1m}]}]
mutetimes: [{name: night}]
`,
      'g/datasources/b.yml': `apiVersion: 1
datasources: [{name: b, type: loki, url: 'http://b', basicAuthUser: me}]
`,
    };
    const { printed } = await ran(['migrate', 'check', 'g'], { files });
    expect(
      printed.filter((line) => line.startsWith('differs')).map((line) => line.replace(/^\w+ +/, '')),
    ).toEqual([
      'g/alerting/a.yml:2  policies[0].routes[0]: field "groupWait" is ignored; write group_wait',
      'g/alerting/a.yml:3  field "mutetimes" is ignored; write muteTimes',
      'g/datasources/b.yml:2  data source "b": field "basicAuthUser" is ignored',
    ]);
  });

  it('says who gets the alerts of an unknown contact point', async () => {
    const { code, printed } = await checkBoth('nobody');
    expect(code).toBe(1);
    expect(printed.join('\n')).toMatch(
      /BROKEN +np\.yml:2 .*"nobody" does not exist.*"hook" gets these alerts/,
    );
  });

  it('reports errors that stop the alertmanager, with their positions', async () => {
    const { code, printed } = await checkBoth('hook, group_wait: soon');
    expect(code).toBe(1);
    expect(printed[0]).toMatch(/^ERROR +np\.yml:2 .*soon/);
  });

  it('warns about mail without a mail server, unless grafana.ini has one', async () => {
    const receivers = [{ uid: 'a', type: 'email', settings: { addresses: 'ops@example.com' } }];
    const files = {
      'grafana/alerting/a.json': JSON.stringify({ contactPoints: [{ name: 'ops', receivers }] }),
      'grafana.ini': '[smtp]\nenabled = true\nhost = mail:25\n',
    };
    const without = await ran(['migrate', 'check', 'grafana'], { files });
    expect(without.printed.join('\n')).toMatch(
      /^differs +grafana\/alerting\/a\.json:1 .*"ops".*no mail server is configured/m,
    );
    expect(without.code).toBe(0);
    const complete = await ran(['migrate', 'check', 'grafana', 'grafana.ini'], { files });
    expect(complete.printed.join('\n')).not.toContain('no mail server');
  });

  it('says that data sources are missing, and accepts a file with them', async () => {
    const data = [
      {
        refId: 'A',
        relativeTimeRange: { from: 60, to: 0 },
        datasourceUid: 'prom',
        model: { expr: 'up', instant: true },
      },
      { refId: 'B', datasourceUid: '__expr__', model: { type: 'math', expression: '$A > 0' } },
    ];
    const rules = [{ uid: 'r', title: 'r', condition: 'B', data }];
    const files = {
      'grafana/alerting/rules.json': JSON.stringify({ groups: [{ name: 'g', folder: 'F', rules }] }),
      'own.yml': 'datasources: [{name: Prometheus, uid: prom, type: prometheus, url: "http://prom"}]',
    };
    const without = await ran(['migrate', 'check', 'grafana'], { files });
    expect(without.code).toBe(1);
    expect(without.printed[0]).toMatch(
      /^ERROR +grafana\/alerting {2}no data sources.*created on its web pages.*--datasource\.file.*: prom$/,
    );
    const complete = await ran(['migrate', 'check', 'grafana', 'own.yml'], { files });
    expect(complete.printed.join('\n')).not.toContain('no data sources');
    expect(complete.code).toBe(0);
  });

  it('checks a whole folder with its data sources, as the scheduler loads them', async () => {
    const rule = (uid: string, datasourceUid: string): object => ({
      uid,
      title: uid,
      condition: 'A',
      data: [
        {
          refId: 'A',
          relativeTimeRange: { from: 60, to: 0 },
          datasourceUid,
          model: { expr: 'up', instant: true },
        },
      ],
    });
    const rules = [rule('fine', 'prom'), rule('old', 'graphite'), { uid: 'empty', title: 'empty' }];
    const datasources = [
      {
        name: 'Prometheus',
        uid: 'prom',
        type: 'prometheus',
        url: 'http://$PROMETHEUS_HOST:$PROMETHEUS_PORT',
      },
      { name: 'Graphite', uid: 'graphite', type: 'graphite' },
    ];
    const { code, printed } = await ran(['migrate', 'check', 'grafana'], {
      files: {
        'grafana/alerting/rules.json': JSON.stringify({ groups: [{ name: 'g', folder: 'F', rules }] }),
        'grafana/datasources/all.json': JSON.stringify({ apiVersion: 1, datasources }),
      },
    });
    expect(code).toBe(1);
    expect(printed).toEqual([
      expect.stringMatching(/^BROKEN +grafana\/alerting\/rules.json:1 .*rule 3 "empty"/),
      expect.stringMatching(/^BROKEN +grafana\/alerting\/rules.json:1 .*rule 3 "empty"/),
      expect.stringMatching(/^BROKEN +grafana\/alerting\/rules.json .*rule "old": .*has the type graphite/),
      expect.stringMatching(/^taken over .*1 rules of organisation 1/),
      expect.stringMatching(/^differs .*PROMETHEUS_HOST, PROMETHEUS_PORT$/),
      'Verdict: starts, but not everything works. Fix what is marked BROKEN (3).',
    ]);
  });
});

describe('tocsin migrate check of rules that the scheduler loads', () => {
  const query = (model: object, datasourceUid = 'prometheus', refId = 'A'): object => ({
    refId,
    datasourceUid,
    relativeTimeRange: { from: 60, to: 0 },
    model: { instant: true, ...model },
  });
  const fine = query({ expr: 'up' });
  const checkRule = (
    data: readonly object[],
    more: object = {},
    types: readonly string[] = [],
    ...flags: readonly string[]
  ): ReturnType<typeof ran> => {
    const rules = [{ uid: 'r', title: 'R', condition: 'A', data, ...more }];
    const datasources = ['prometheus', 'loki', ...types].map((type) => ({
      name: type,
      uid: type,
      type,
      url: 'http://a',
    }));
    return ran(['migrate', 'check', 'g', ...flags], {
      files: {
        'g/alerting/a.json': JSON.stringify({ groups: [{ name: 'g', folder: 'F', rules }] }),
        'g/datasources/a.json': JSON.stringify({ apiVersion: 1, datasources }),
      },
    });
  };

  it.each([
    ['invalid PromQL.*add --language=metricsql', query({ expr: 'rate(up) > 1' })],
    ['has no expr', query({ query: 'up' })],
    ['has no expr', query({}, 'loki')],
    ['is a range query', query({ expr: 'up', instant: false, queryType: 'instant' })],
  ])('does not take over a rule that can only fail: %s', async (message, failing) => {
    const { code, printed } = await checkRule([failing]);
    expect([code, ...printed]).toEqual([
      1,
      expect.stringMatching(new RegExp(`^FAILS +g/alerting {2}group "g": R: query A: ${message}`)),
      'Verdict: starts, but not everything works. Fix what is marked FAILS (1).',
    ]);
  });

  it.each([
    ['a paused rule', [query({ expr: 'rate(up)' })], { isPaused: true }],
    ['a query that the condition does not need', [fine, query({ expr: 'rate(up)' }, 'prometheus', 'B')], {}],
    ['holt_winters', [query({ expr: 'holt_winters(up[5m], 0.1, 0.1)' })], {}],
    ['an invalid template', [fine], { annotations: { summary: '{{ .Value' } }],
  ])('only warns about %s', async (_, data, more) => {
    const { code, printed } = await checkRule(data, more);
    expect([code, printed.at(-1)]).toEqual([0, 'Verdict: works. Read what is marked differs (1).']);
  });

  it.each([
    ['LogQL', query({ expr: 'sum(count_over_time({a=' }, 'loki'), []],
    ['MetricsQL', query({ expr: 'rate(up) > 1' }), ['--language=metricsql']],
  ])('says that it has not parsed %s', async (language, other, flags) => {
    const { code, printed } = await checkRule([other], {}, [], ...flags);
    expect([code, printed[0], printed.at(-1)]).toEqual([
      0,
      expect.stringMatching(new RegExp(`^not checked .*1 queries were not parsed: ${language}$`)),
      'Verdict: no errors found, but only partly checked. Read what is marked not checked (1).',
    ]);
  });

  it('names an unsupported type of data source that no rule uses', async () => {
    const { code, printed } = await checkRule([fine], {}, ['tempo']);
    expect([code, printed[0]]).toEqual([
      0,
      'not supported  g/datasources  data sources of the type tempo are ignored; no rule uses them',
    ]);
  });
});
