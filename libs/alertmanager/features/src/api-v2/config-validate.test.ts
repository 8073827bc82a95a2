import { settingsError, settingsWarnings } from '@tocsin/receivers';
import { readYaml } from '@tocsin/runtime';
import { watchTemplateWork } from '@tocsin/templates';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { validateBytesMax } from '../common/validation.ts';
import { TestAlertmanager, textOf } from '../testing/test-alertmanager.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const good = `route:
  receiver: team
  group_by: [alertname]
  routes:
  - receiver: other
    matchers: [team="other"]
receivers:
- name: team
  webhook_configs: [{url: "http://sink.test/"}]
- name: other
`;

async function started(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: good, readDocument: readYaml });
  await alertmanager.start();
  return alertmanager;
}

interface Verdict {
  readonly valid: boolean;
  readonly errors: readonly { line?: number; column?: number; path?: string; message: string }[];
  readonly warnings: readonly string[];
  readonly notChecked: readonly string[];
}

async function validate(
  alertmanager: TestAlertmanager,
  text: string,
  type = 'application/yaml',
): Promise<{ readonly status: number; readonly body: unknown }> {
  const answer = await alertmanager.settled(
    Promise.resolve(
      alertmanager.service.http({
        method: 'POST',
        path: '/api/v2/config/validate',
        query: [],
        headers: { 'content-type': type },
        body: encodeUtf8(text),
      }),
    ),
  );
  return { status: answer.status, body: JSON.parse(await textOf(answer)) as unknown };
}
const verdictOf = async (alertmanager: TestAlertmanager, text: string, type?: string): Promise<Verdict> => {
  const { status, body } = await validate(alertmanager, text, type);
  expect(status, JSON.stringify(body)).toBe(200);
  return body as Verdict;
};

describe('validation of a configuration', () => {
  it('summarises a valid configuration and lists what was not checked', async () => {
    const alertmanager = await started();
    expect(await verdictOf(alertmanager, good)).toMatchObject({
      valid: true,
      errors: [],
      warnings: [],
      receivers: 2,
      integrations: 1,
      routes: 2,
      inhibitRules: 0,
      timeIntervals: 0,
    });
    const warned = await verdictOf(
      alertmanager,
      `${good}templates: [/etc/passwd]\nmute_time_intervals: [{name: x, time_intervals: []}]\n`,
      'text/plain',
    );
    expect(warned.warnings).toContain('mute_time_intervals is deprecated; use time_intervals');
    expect(warned.notChecked.join()).toContain('templates: the files are not read');
  });

  it('reports every error with line, column, field and message, in YAML and in JSON', async () => {
    const alertmanager = await started();
    const bad = `${good}time_intervals: soon\n`.replace('receiver: other', 'receiver: nobody');
    const wanted = [
      {
        line: 5,
        column: 5,
        path: 'route.routes[0]',
        message: expect.stringContaining('nobody') as string,
      },
      {
        line: 11,
        column: 17,
        path: 'time_intervals',
        message: expect.stringContaining('expected a list') as string,
      },
    ];
    expect(await verdictOf(alertmanager, bad)).toMatchObject({ valid: false, errors: wanted });
    expect(await verdictOf(alertmanager, JSON.stringify({ config: bad }), 'application/json')).toMatchObject({
      valid: false,
      errors: wanted,
    });
    expect((await verdictOf(alertmanager, 'a: [')).errors[0]).toMatchObject({ line: 1 });
    expect((await verdictOf(alertmanager, '')).errors[0]?.message).toBe('no route provided in config');
  });

  it('changes neither the running configuration nor metrics nor events', async () => {
    const alertmanager = await started();
    const before = (await alertmanager.request('GET', '/api/v2/status')).body;
    const decisions = alertmanager.events.length;
    await validate(alertmanager, good.replaceAll('other', 'changed'));
    await validate(alertmanager, 'route: 5');
    expect((await alertmanager.request('GET', '/api/v2/status')).body).toEqual(before);
    expect(alertmanager.events.length).toBe(decisions);
    expect(alertmanager.meter.value({ name: 'alertmanager_config_last_reload_successful' })).toBe(1);
  });

  it('never opens a file that the caller names', async () => {
    const alertmanager = await started();
    const { valid } = await verdictOf(
      alertmanager,
      `${good}templates: [/etc/hostname]\n`.replace('url: "http://sink.test/"', 'url_file: /etc/hostname'),
    );
    expect(valid).toBe(true);
  });

  it('checks templates in the request', async () => {
    const alertmanager = await started();
    const body = (text: string): string =>
      JSON.stringify({ config: `${good}templates: [x.tmpl]\n`, templates: [{ name: 'x.tmpl', text }] });
    expect(
      (
        await verdictOf(alertmanager, body('{{ define "x" }}y{{ end }}'), 'application/json')
      ).notChecked.join(),
    ).not.toContain('templates:');
    expect(await verdictOf(alertmanager, body('\n {{ if }}'), 'application/json')).toMatchObject({
      valid: false,
      errors: [{ line: 2, file: 'x.tmpl' }],
    });
  });

  it.each([
    ['JSON that is none', '{', 'application/json', 400],
    ['a list', '[]', 'application/json', 400],
    ['a text that is a number', '{"config":5}', 'application/json', 400],
    ['templates that are no list', '{"config":"","templates":{}}', 'application/json', 400],
    ['a template that is a number', '{"config":"","templates":[5]}', 'application/json', 400],
    ['a template without a text', '{"config":"","templates":[{"name":"x"}]}', 'application/json', 400],
    ['a form', 'a', 'application/x-www-form-urlencoded', 415],
    ['a text that is too large', 'x'.repeat(validateBytesMax + 1), 'application/yaml', 413],
  ])('refuses %s', async (_, text, type, status) => {
    const answer = await validate(await started(), text, type);
    expect(answer.status).toBe(status);
    expect(answer.body).toMatchObject({
      status,
      detail: expect.any(String) as string,
      ...(status !== 415 && { field: expect.any(String) as string, expected: expect.any(String) as string }),
    });
  });

  it('refuses deep nesting, nested aliases and endless lists of errors', async () => {
    const alertmanager = await started();
    const aliases = `a: &a [x,x,x,x,x,x,x,x,x]\n${[...'bcdefghij']
      .map(
        (name, index) =>
          `${name}: &${name} [${Array(9)
            .fill(`*${'abcdefghij'[index] ?? ''}`)
            .join(',')}]`,
      )
      .join('\n')}\n`;
    for (const bomb of ['['.repeat(100_000), '{a: '.repeat(50_000), '- '.repeat(100_000), aliases]) {
      const { valid, errors } = await verdictOf(alertmanager, bomb);
      expect(valid).toBe(false);
      expect(errors.length).toBeGreaterThan(0);
    }
    const errors = await verdictOf(
      alertmanager,
      Array.from({ length: 5_000 }, (_, index) => `k${index}: x`).join('\n'),
    );
    expect(errors.errors.length).toBeLessThanOrEqual(100);
  });

  it('queues a few requests and refuses more, so that it never blocks the thread for long', async () => {
    const alertmanager = await started();
    const statuses = await Promise.all(
      Array.from({ length: 20 }, async () => (await validate(alertmanager, good)).status),
    );
    expect(statuses.filter((status) => status === 200).length).toBe(8);
    expect(statuses.filter((status) => status === 503).length).toBe(12);
    expect((await validate(alertmanager, good)).status).toBe(200);
  });
});

it('checks the settings of integrations as a reload does', async () => {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: good,
    readDocument: readYaml,
    settingsError: (integration, json) =>
      settingsError(integration, json, { readDocument: readYaml, environment: () => undefined }),
  });
  await alertmanager.start();
  const bad = good.replace(
    'url: "http://sink.test/"',
    'url: "http://sink.test/", payload: {a: "{{ .Nope( }}"}',
  );
  const { valid, warnings } = await verdictOf(alertmanager, bad);
  expect(valid).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining('receiver "team": webhook_configs[0]'));
});

it('stops trying templates that need too much work, and says which integrations were not tried', async () => {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: good,
    readDocument: readYaml,
    settingsWarnings: settingsWarnings({ readDocument: readYaml }),
  });
  await alertmanager.start();
  const webhooks = Array.from({ length: 200 }, (_, index) => ({
    url: 'http://sink.test/',
    payload: [`{{ range 2000000 }}{{ $x := printf "%9000d" ${index} }}{{ end }}`],
  }));
  const config = { route: { receiver: 'team' }, receivers: [{ name: 'team', webhook_configs: webhooks }] };
  const isExcessive = watchTemplateWork(2_500_000);
  const { valid, warnings } = await verdictOf(alertmanager, JSON.stringify(config));
  expect(isExcessive()).toBe(false);
  expect(valid).toBe(true);
  expect(warnings).toContainEqual(expect.stringMatching(/not tried with sample alerts.*and 19\d more/));
});

describe('a small configuration that multiplies when it is loaded', () => {
  const many = <T>(count: number, make: (index: number) => T): T[] =>
    Array.from({ length: count }, (_, index) => make(index));
  const long = 'x'.repeat(60_000);
  const receivers = [{ name: 'team' }];
  const chain = many(11, (index) => ({
    name: `r${index}`,
    fallback: index === 10 ? 'team' : `r${index + 1}`,
  }));
  const withRoutes = (route: object, more: object = {}): object => ({
    route: { receiver: 'team', ...route },
    receivers,
    ...more,
  });
  const webhooks = [{ name: 'team', webhook_configs: many(300, () => ({ url: 'http://a/{{ 1 }}' })) }];

  it.each([
    ['5000 routes', withRoutes({ routes: many(5000, () => ({ continue: true })) })],
    [
      'bytes in all routes',
      withRoutes({ routes: [{ matchers: [`a="${long}"`], routes: many(100, () => ({})) }] }),
    ],
    ['bytes in all routes', withRoutes({ labels: { a: long }, routes: many(100, () => ({})) })],
    [
      'matchers in a route',
      withRoutes({ routes: [{ matchers: [many(200, (index) => `a${index}="b"`).join()] }] }),
    ],
    ['bytes in all integrations', withRoutes({}, { global: { smtp_hello: long }, receivers: webhooks })],
    ['bytes in all integrations', withRoutes({}, { templates: ['*'], receivers: webhooks })],
    ['10 fallback receivers', withRoutes({}, { receivers: [...receivers, ...chain] })],
    [
      'integrations in a chain',
      withRoutes(
        {},
        { receivers: [...webhooks, ...webhooks.map((each) => ({ ...each, name: 'b', fallback: 'team' }))] },
      ),
    ],
    ['5000 inhibition rules', withRoutes({}, { inhibit_rules: many(5001, () => ({})) })],
    [
      'bytes in the time intervals',
      withRoutes(
        { routes: [{ mute_time_intervals: ['t'] }] },
        { time_intervals: [{ name: 't', time_intervals: many(5000, () => ({})) }] },
      ),
    ],
  ])('is refused for too many %s', async (what, config) => {
    const body = JSON.stringify({ config: JSON.stringify(config), templates: [{ name: 't', text: long }] });
    const { errors } = await verdictOf(await started(), body, 'application/json');
    expect(errors).toMatchObject([{ message: expect.stringContaining(what) }]);
  });

  it('is loaded from a file', async () => {
    const configuration = JSON.stringify(withRoutes({}, { receivers: [...receivers, ...chain] }));
    const alertmanager = new TestAlertmanager({ turn, configuration, readDocument: readYaml });
    await alertmanager.start();
    expect((await alertmanager.request('GET', '/api/v2/receivers')).body).toHaveLength(12);
  });
});
