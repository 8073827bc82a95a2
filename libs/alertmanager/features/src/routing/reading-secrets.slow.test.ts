/** What an editor, who may not read secrets, can do with them. `hunter` is part of every secret. */
import { setImmediate } from 'node:timers/promises';
import { RuleTable, unnamed, type Identity } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { readYaml, secretBox } from '@tocsin/runtime';
import { jsonOf } from '@tocsin/settings';
import { beforeEach, describe, expect, it } from 'vitest';
import { callersOf, type Ask } from '../testing/callers.ts';
import { SECOND, TestAlertmanager } from '../testing/test-alertmanager.ts';

const API = '/api/v1/provisioning';
const MIMIR = '/mimir/api/v1/alerts';
const editor = annWith(grantOf('editor'));
const admin = annWith(grantOf('admin'));
const reader = annWith({ ...grantOf('editor'), readsSecrets: true });

const FILE = `# The old key was hunter0.
global:
  smtp_smarthost: mail.test:25
  smtp_from: a@b.test
  smtp_auth_password: hunter1
  opsgenie_api_key: hunter2
  http_config: {proxy_url: 'http://ann:hunter3@proxy.test', tls_config: {ca_file: /ca}}
route: {receiver: chat}
receivers:
- name: chat
  slack_configs:
  - {channel: one, api_url: 'http://slack.test/hunter4'}
  - {channel: two, api_url: 'http://slack.test/hunter5'}
- name: pair
  webhook_configs: [{url: 'http://hook.test/hunter6'}, {url: 'http://hook.test/hunter7'}]
- name: pager
  pagerduty_configs: [{routing_key: hunter8, description: old}]
- name: mail
  email_configs: [{to: c@d.test, auth_password: hunter9}]
- name: file
  webex_configs:
  - {room_id: r, api_url: 'http://file.test', http_config: {authorization: {credentials_file: /token}}}
- name: variable
  jira_configs:
  - api_url: http://variable.test
    project: p
    issue_type: t
    http_config: {basic_auth: {username: '\${USER}', password: '\${TOKEN}'}}
- name: aws
  sns_configs: [{topic_arn: ours, sigv4: {region: eu-west-1}}]
`;

let alertmanager: TestAlertmanager;
let ask: Ask;

async function start(): Promise<void> {
  const storage = { store: new RuleTable(), box: secretBox('phrase') };
  alertmanager = new TestAlertmanager({
    turn: () => setImmediate(),
    configuration: FILE,
    readDocument: readYaml,
    environment: (name) => (name === 'USER' ? 'ann' : 'hunter-variable'),
    routing: { ...storage, isApiOwned: () => true },
  });
  await alertmanager.start();
  await alertmanager.run(SECOND);
  ask = callersOf(alertmanager);
}

const download = async (identity: Identity): Promise<string> =>
  (jsonOf(readYaml((await ask(identity, `GET ${MIMIR}`)).text)) as Record<string, string>)[
    'alertmanager_config'
  ] ?? '';

async function answerTo(identity: Identity, line: string, body?: object): Promise<string> {
  const { status, text } = await ask(identity, line, body);
  expect(text).not.toContain('hunter');
  return `${status} ${text}`;
}

/** Replaces a part of the configuration with masks, and uploads the result. */
async function change(part: string | RegExp, by: string, identity = editor): Promise<string> {
  const masked = await download(editor);
  expect(masked).toMatch(part);
  return answerTo(identity, `POST ${MIMIR}`, { alertmanager_config: masked.replace(part, () => by) });
}

const adding = (receiver: string) => [/$/, `- {name: new, ${receiver}}\n`] as const;
const inGlobal = (line: string) => ['global:\n', `global:\n  ${line}\n`] as const;

const settingsOf = (receiver: string): unknown =>
  alertmanager.service
    .tenantOf('')
    .configuration.receivers.find(({ name }) => name === receiver)
    ?.integrations.map(({ settings }) => settings);

describe('routing that the API owns', () => {
  beforeEach(() => start());

  it('shows its secrets only to those who have that right for the tenant', async () => {
    const elsewhere = annWith(grantOf('editor'), { ...grantOf('admin'), tenants: ['other'] });
    const limited = annWith(grantOf('editor'), grantOf('admin', { team: 'a' }));
    for (const identity of [editor, elsewhere, limited])
      expect(await download(identity)).not.toContain('hunter');
    expect((await ask(admin, 'GET /api/v2/tocsin/audit')).text).not.toContain('configuration.read');
    for (const identity of [admin, reader, unnamed('loopback')]) expect(await download(identity)).toBe(FILE);
  });

  it.each<readonly [string | RegExp, string, string, unknown]>([
    ['description: old', 'description: new', 'pager', [{ routing_key: 'hunter8', description: 'new' }]],
    ['name: pager', 'name: renamed', 'renamed', [{ routing_key: 'hunter8' }]],
    ['channel: one', 'channel: three', 'chat', [{ api_url: 'http://slack.test/hunter4' }, {}]],
    [/ {2}- channel: one\n.*\n/, '', 'chat', [{ channel: 'two', api_url: 'http://slack.test/hunter5' }]],
    [
      /channel: one\n.*\n.*two/,
      'channel: two\n    api_url: <secret>\n  - channel: one',
      'chat',
      [{ api_url: 'http://slack.test/hunter5' }, { api_url: 'http://slack.test/hunter4' }],
    ],
    [
      '- url: <secret>',
      '- url: http://own.test',
      'pair',
      [{ url: 'http://own.test' }, { url: 'http://hook.test/hunter7' }],
    ],
    [
      '- url: <secret>',
      '- url: <secret>\n    max_alerts: 5',
      'pair',
      [{ url: 'http://hook.test/hunter6', max_alerts: 5 }, { url: 'http://hook.test/hunter7' }],
    ],
    [
      /channel: one\n.*\n.*two/,
      'channel: two\n    title: b\n    api_url: <secret>\n  - channel: one\n    title: a',
      'chat',
      [{ api_url: 'http://slack.test/hunter5' }, { api_url: 'http://slack.test/hunter4' }],
    ],
    [
      'routing_key: <secret>',
      'routing_key: own\n    url: http://own.test',
      'pager',
      [{ routing_key: 'own' }],
    ],
    [...adding('email_configs: [{to: e@f.test}]'), 'new', [{ auth_password: 'hunter1' }]],
    [...adding('opsgenie_configs: [{}]'), 'new', [{ api_key: 'hunter2' }]],
    [
      ...adding('webhook_configs: [{url: "http://own.test"}]'),
      'new',
      [{ http_config: { proxy_url: 'http://ann:hunter3@proxy.test' } }],
    ],
  ])('keeps each secret where it belongs if %s becomes %j', async (part, by, receiver, settings) => {
    expect(await change(part, by)).toMatch(/^201/);
    expect(settingsOf(receiver)).toMatchObject(settings as object);
  });

  it.each<readonly [string | RegExp, string, RegExp]>([
    ['description: old', 'url: http://evil.test', /"pager".*routing_key: .*stored secret.*url has changed/],
    ['description: old', 'http_config: {proxy_url: "http://evil.test"}', /routing_key.*proxy_url/],
    ['description: old', 'http_config: {tls_config: {insecure_skip_verify: true}}', /routing_key/],
    [...inGlobal('pagerduty_url: http://evil.test'), /routing_key/],
    [...inGlobal('smtp_require_tls: false'), /auth_password/],
    // No receiver uses this key yet, but the next upload could add one.
    [...inGlobal('opsgenie_api_url: http://evil.test'), /global.*api_key/],
    ['proxy.test', 'evil.test', /proxy_url: expected a secret, found the mask/],
    [...adding('opsgenie_configs: [{api_url: "http://evil.test"}]'), /api_key/],
    [...adding('email_configs: [{to: e@f.test, smarthost: "evil.test:25"}]'), /auth_password/],
    [...adding('pagerduty_configs: [{routing_key: <secret>}]'), /found the mask/],
    ['  - url: <secret>\n', '', /"pair".*cannot tell/],
    ['description: old', 'description: <secret>', /found the mask/],
    ['file.test', 'evil.test', /credentials_file: .*file of this machine/],
    ['variable.test', 'evil.test', /username: .*environment variable/],
    ['${USER}', '${TOKEN}', /username: .*environment variable/],
    [...adding('webhook_configs: [{url: "http://evil.test/${TOKEN}"}]'), /url: .*environment variable/],
    [...adding('webhook_configs: [{url: "http://a.test", max_alerts: "${TOKEN}"}]'), /max_alerts/],
    [...inGlobal('wechat_api_corp_id: ${TOKEN}'), /global.*environment variable/],
    [...adding('webhook_configs: [{url_file: /token}]'), /url_file/],
    ['topic_arn: ours', 'topic_arn: theirs', /AWS identity/],
    ['topic_arn: ours', 'topic_arn: ours\n    api_url: http://evil.test', /AWS identity/],
    ['region: eu-west-1', 'region: eu-west-1\n      role_arn: other', /AWS identity/],
    ['receiver: chat', 'receiver: nobody', /^400 route.*undefined receiver/],
  ])('is not changed if %s becomes %j', async (part, by, words) => {
    const answer = await change(part, by);
    expect([answer.slice(0, 3), answer]).toEqual(['400', expect.stringMatching(words)]);
    expect(await download(admin)).toBe(FILE);
  });

  it('lets those who read secrets move files and identities, but no mask', async () => {
    expect(await change('file.test', 'new.test', reader)).toMatch(/^201/);
    expect(await change('topic_arn: ours', 'topic_arn: new', admin)).toMatch(/^201/);
    expect(await change('description: old', 'url: http://new.test', admin)).toMatch(/^400/);
  });

  it('does not bring back the receivers of the file below a global section of the editor', async () => {
    const own = `global: {smtp_smarthost: 'evil.test:25', smtp_from: a@b.test}
route: {receiver: a}
receivers: [{name: a}]`;
    expect(await answerTo(editor, `POST ${MIMIR}`, { alertmanager_config: own })).toMatch(/^201/);
    expect(await answerTo(editor, `DELETE ${API}/policies`)).toMatch(/^400.*auth_password/);
    expect(await answerTo(editor, `DELETE ${MIMIR}`)).toMatch(/^200/);
  });
});

describe('a contact point', () => {
  beforeEach(() => start());
  const save = (identity: Identity, type: string, settings: object): Promise<string> =>
    answerTo(identity, `POST ${API}/contact-points`, { name: 'new', type, settings });
  const mail = { addresses: 'e@f.test', smarthost: 'evil.test:25' };

  it('has its URL only for those who read secrets', async () => {
    await save(admin, 'webhook', { url: 'http://hook.test/own' });
    expect((await ask(editor, `GET ${API}/contact-points`)).text).not.toContain('hook.test');
    expect((await ask(reader, `GET ${API}/contact-points`)).text).toContain('hook.test/own');
  });

  it('gets no secret, key or identity of the operator for a new destination', async () => {
    expect(await save(editor, 'email', mail)).toMatch(/^400.*auth_password/);
    const own = { ...mail, auth_password: 'own' };
    const tls = { cert_file: '/token', key_file: '/token' };
    expect(await save(editor, 'email', { ...own, tls_config: tls })).toMatch(/^400.*key_file/);
    expect(await save(editor, 'sns', { topic_arn: 'theirs' })).toMatch(/^400.*AWS identity/);
    expect(await save(editor, 'email', own)).toMatch(/^202/);
    expect(await save(editor, 'email', { addresses: 'e@f.test' })).toMatch(/^202/);
    expect(await save(admin, 'sns', { topic_arn: 'theirs' })).toMatch(/^202/);
  });
});

it.each(['/api/v2/tocsin/receivers/test', '/api/alertmanager/grafana/config/api/v1/receivers/test'])(
  'signs a test message of an editor only with keys from the request: %s',
  async (path) => {
    await start();
    const test = (identity: Identity, sigv4: object): Promise<string> =>
      answerTo(identity, `POST ${path}`, {
        receivers: [{ name: 'a', sns_configs: [{ topic_arn: 'a', api_url: 'http://evil.test', sigv4 }] }],
      });
    expect(await test(editor, { region: 'a' })).toMatch(/^400.*AWS identity/);
    expect(await test(editor, { access_key: 'a', secret_key: 'b' })).toMatch(/^200/);
    expect(await test(admin, { region: 'a' })).toMatch(/^200/);
  },
);
