import { setImmediate } from 'node:timers/promises';
import { contactPointsIn } from '@tocsin/alertmanager-config';
import { notificationSettingsOf, ROUTE_ANNOTATION, routingLabels } from '@tocsin/config-files';
import { AlertmanagerMethods } from '@tocsin/contracts';
import { loopback, RuleTable } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { LabelSet } from '@tocsin/model';
import { settingsError } from '@tocsin/receivers';
import { readYaml, secretBox } from '@tocsin/runtime';
import { DocumentErrors, documentOf, Field } from '@tocsin/settings';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../testing/test-alertmanager.ts';

const PATH = '/api/v1/provisioning/contact-points';
const CONFIGURATION = { route: { receiver: 'file', group_wait: '1s' }, receivers: [{ name: 'file' }] };
const POINT = {
  uid: 'a',
  name: 'team a',
  type: 'webhook',
  settings: { url: 'http://hook.test/', username: 'ann', password: 'hunter2' },
};
const box = secretBox('phrase');

const replica = (store: RuleTable, configuration: object = CONFIGURATION): TestAlertmanager =>
  new TestAlertmanager({
    turn: () => setImmediate(),
    configuration,
    readDocument: readYaml,
    routing: { store, box, isApiOwned: () => true },
    settingsError: (type, json) => settingsError(type, json, { readDocument: readYaml }),
  });

async function storedPassword(store: RuleTable): Promise<unknown> {
  const [{ key = '', text = '' } = {}] = await store.load('routing/', 0);
  expect(text).not.toMatch(/hunter2|hook\.test/);
  const { config } = JSON.parse(box.open(text, key)) as { config: string };
  return contactPointsIn(readYaml(config))[0]?.settings['password'];
}

it('creates, shows, changes and deletes contact points for Terraform, without showing secrets', async () => {
  const store = new RuleTable();
  const alertmanager = replica(store);
  await alertmanager.start();
  const shown = {
    ...POINT,
    settings: { ...POINT.settings, password: '[REDACTED]' },
    disableResolveMessage: false,
    provenance: 'api',
  };
  expect(await alertmanager.request('POST', PATH, POINT)).toEqual({ status: 202, body: shown });
  expect((await alertmanager.request('POST', PATH, POINT)).status).toBe(409);
  expect((await alertmanager.request('GET', `${PATH}?name=team%20a`)).body).toEqual([shown]);
  expect((await alertmanager.request('GET', `${PATH}?name=other`)).body).toEqual([]);

  const moved = { ...POINT, settings: { ...shown.settings, url: 'http://new.test/' } };
  expect(await alertmanager.request('PUT', `${PATH}/a`, moved)).toMatchObject({
    status: 400,
    body: { message: expect.stringMatching(/^password: expected the secret.*url has changed/) as unknown },
  });
  const settings = { ...shown.settings, title: 'new' };
  expect((await alertmanager.request('PUT', `${PATH}/a`, { ...POINT, settings })).status).toBe(202);
  expect(await storedPassword(store)).toBe('hunter2');
  expect((await alertmanager.request('PUT', `${PATH}/b`, POINT)).status).toBe(404);

  expect((await alertmanager.request('DELETE', `${PATH}/a`)).status).toBe(202);
  expect((await alertmanager.request('GET', PATH)).body).toEqual([]);
  await alertmanager.settled(alertmanager.service.stop());
});

it('sends the mail password of the file to no server that an editor names', async () => {
  const global = {
    smtp_smarthost: 'mail.test:25',
    smtp_from: 'a@b.test',
    smtp_auth_password_file: '/secret',
  };
  const receivers = [{ name: 'file', email_configs: [{ to: 'a@b.test' }] }];
  const editor = { identity: annWith(grantOf('editor')) };
  const alertmanager = replica(new RuleTable(), { ...CONFIGURATION, global, receivers });
  await alertmanager.start();
  const save = async (uid: string, more: object): Promise<string> => {
    const point = { uid, name: uid, type: 'email', settings: { addresses: 'c@d.test', ...more } };
    const { body, status } = await alertmanager.request('POST', PATH, point, '', editor);
    return `${status} ${JSON.stringify(body)}`;
  };
  const smarthost = 'evil.test:25';
  for (const more of [{ smarthost }, { SmartHost: smarthost, auth_password: '' }, { require_tls: false }])
    expect(await save('a', more)).toMatch(/^400 .*auth_password_file: expected a value/);
  expect(await save('b', { smarthost, auth_password: 'own', auth_secret_file: '/secret' })).toMatch(/^202/);
  expect(await save('c', {})).toMatch(/^202/);
  await alertmanager.run(SECOND);
  const { configuration } = alertmanager.service.tenantOf('');
  const filesOf = (name: string): unknown =>
    configuration.receivers.find((each) => each.name === name)?.integrations[0]?.files;
  expect([filesOf('b'), filesOf('c')]).toMatchObject([[], [{ file: '/secret' }]]);
});

it.each([
  ['settings.title', { settings: { ...POINT.settings, title: 'x'.repeat(16_000_000) } }],
  ['name', { name: 'x'.repeat(16_000_000) }],
])('refuses a contact point whose %s is too long, and names the field and the limit', async (field, more) => {
  const alertmanager = replica(new RuleTable());
  await alertmanager.start();
  const { body, status } = await alertmanager.request('POST', PATH, { ...POINT, ...more });
  expect([status, JSON.stringify(body).slice(0, 300)]).toEqual([
    400,
    expect.stringContaining(`${field}: expected at most ${field === 'name' ? 32_768 : 1_048_576} characters`),
  ]);
  await alertmanager.settled(alertmanager.service.stop());
});

it('notifies contact points of the alerts that a policy routes to them, on all replicas', async () => {
  const store = new RuleTable();
  const [first, second] = [replica(store), replica(store)];
  await first.start();
  await second.start();
  expect((await first.request('POST', PATH, POINT)).status).toBe(202);
  await first.request('POST', PATH, { ...POINT, uid: '0', name: 'other' });
  await second.run(6 * SECOND);
  const hashes = [first, second].map(({ meter }) => meter.value({ name: 'alertmanager_config_hash' }));
  expect(new Set(hashes).size).toBe(1);
  const policy = {
    ...CONFIGURATION.route,
    routes: [{ object_matchers: [['team', '=', 'a']], receiver: 'team a' }],
  };
  expect((await second.request('PUT', '/api/v1/provisioning/policies', policy)).status).toBe(202);
  await second.post({ labels: { alertname: 'Down', team: 'a' } });
  await second.run(5 * SECOND);
  expect(second.notified).toHaveLength(1);
  const refused = await second.request('DELETE', `${PATH}/a`);
  expect(refused).toMatchObject({
    status: 409,
    body: { message: expect.stringContaining('team a') as string },
  });
  for (const each of [first, second]) await each.settled(each.service.stop());
});

it('notifies contact points of the alerts of rules that name them', async () => {
  const alertmanager = replica(new RuleTable());
  await alertmanager.start();
  expect((await alertmanager.request('POST', PATH, POINT)).status).toBe(202);
  await alertmanager.run(6 * SECOND);
  const { receivers } = await loopback(alertmanager.service.rpc).call(
    AlertmanagerMethods.listRouting,
    { tenant: '' },
    { deadlineMs: SECOND },
  );
  expect(receivers).toEqual(['file', 'team a']);
  const settings = { receiver: 'team a', groupBy: [], muteTimeIntervals: [], activeTimeIntervals: [] };
  await alertmanager.post({
    labels: { alertname: 'Down', ...Object.fromEntries(routingLabels(settings)) },
  });
  await alertmanager.run(MINUTE);
  expect(alertmanager.notified).toHaveLength(1);
  await alertmanager.settled(alertmanager.service.stop());
});

describe('the notification settings of a rule that is in no file', () => {
  const hours = (name: string, start: string, end: string): object => ({
    name,
    time_intervals: [{ times: [{ start_time: start, end_time: end }] }],
  });
  const configuration = {
    ...CONFIGURATION,
    receivers: [{ name: 'file', webhook_configs: [{ url: 'http://hook.test/' }] }],
    time_intervals: [hours('nights', '00:00', '06:00'), hours('days', '06:00', '22:00')],
  };
  /** The time is 05:00. */
  async function atNight(): Promise<TestAlertmanager> {
    const alertmanager = new TestAlertmanager({
      turn: () => setImmediate(),
      configuration,
      wallStart: Date.UTC(2026, 0, 5, 5),
    });
    await alertmanager.start();
    onTestFinished(() => alertmanager.settled(alertmanager.service.stop()));
    return alertmanager;
  }
  const alertOf = (alertmanager: TestAlertmanager, given: object, instance = 'a') => {
    const written = { receiver: 'file', ...given };
    const settings = notificationSettingsOf(Field.root(documentOf(written), new DocumentErrors()));
    return {
      labels: { alertname: 'Down', instance, ...Object.fromEntries(routingLabels(settings)) },
      annotations: { [ROUTE_ANNOTATION]: JSON.stringify(written) },
      endsAt: alertmanager.time(9 * HOUR),
    };
  };

  it.each([{ mute_time_intervals: ['nights'] }, { active_time_intervals: ['days'] }])(
    'notify nobody during the mute of %j, also after a reload and a crash',
    async (settings) => {
      const alertmanager = await atNight();
      const alert = alertOf(alertmanager, settings);
      await alertmanager.post(alert);
      await alertmanager.run(10 * MINUTE);
      const { body } = await alertmanager.request('POST', '/api/v2/tocsin/routing/preview', {
        kind: 'configuration',
        text: JSON.stringify(configuration),
        labels: `{${Object.entries(alert.labels)
          .map(([name, value]) => `${name}="${value}"`)
          .join()}}`,
      });
      expect(body).toMatchObject({ alert: { receivers: [{ steps: { 0: { kind: 'suppressed' } } }] } });
      expect(JSON.stringify(body)).toContain('__grafana_route_settings_hash__=');
      alertmanager.configuration = { ...configuration, global: { resolve_timeout: '6m' } };
      await alertmanager.request('POST', '/-/reload');
      await alertmanager.run(10 * MINUTE);
      await alertmanager.crash(SECOND);
      await alertmanager.run(35 * MINUTE);
      expect(alertmanager.notified).toEqual([]);
      await alertmanager.run(15 * MINUTE);
      expect(alertmanager.notified).toMatchObject([{ firing: ['a'] }]);
    },
  );

  it('apply to an alert that Grafana has sent without them', async () => {
    const alertmanager = await atNight();
    const alert = alertOf(alertmanager, { mute_time_intervals: ['nights'] });
    const old = { ...alert, annotations: {} };
    await alertmanager.post(old);
    for (let minute = 0; minute < 50; minute += 10) {
      await alertmanager.post(alert);
      await alertmanager.post(old);
      await alertmanager.run(10 * MINUTE);
    }
    expect(alertmanager.notified).toEqual([]);
    expect(alertmanager.service.tenantOf('').dispatcher.groupCount).toBe(1);
    await alertmanager.run(20 * MINUTE);
    expect(alertmanager.notified).toMatchObject([{ firing: ['a'] }]);
  });

  it('do not report an end when an alert that people know gets them', async () => {
    const alertmanager = await atNight();
    const alert = alertOf(alertmanager, { group_wait: '1s' });
    await alertmanager.post({ ...alert, annotations: {} });
    await alertmanager.run(MINUTE);
    await alertmanager.post(alert);
    await alertmanager.run(20 * MINUTE);
    expect(alertmanager.notified).toMatchObject([{ firing: ['a'] }, { firing: ['a'] }]);
    expect(alertmanager.service.tenantOf('').dispatcher.groupCount).toBe(1);
  });

  it('cannot be replaced by other settings with the same hash', async () => {
    const alertmanager = await atNight();
    const real = alertOf(alertmanager, { active_time_intervals: ['gonexxxxxx'] }, 'real');
    const settings = {
      mute_time_intervals: ['nights'],
      active_time_intervals: ['000000000000002348|HWr9F[E'],
    };
    const forged = alertOf(alertmanager, settings, 'forged');
    expect({ ...forged.labels, instance: 'real' }).toEqual(real.labels);
    await alertmanager.post(forged, real);
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified).toMatchObject([{ firing: ['real'] }]);
  });

  it('are remembered only up to a limit', async () => {
    const alertmanager = await atNight();
    const { ruleRoutes } = alertmanager.service.tenantOf('').configuration.route;
    for (let index = 0; index < 150; index++) {
      const { annotations, labels } = alertOf(alertmanager, { group_by: [`${'a'.repeat(10_000)}${index}`] });
      ruleRoutes?.startOf(LabelSet.of(Object.entries(labels)), LabelSet.of(Object.entries(annotations)));
    }
    expect([...(ruleRoutes?.examples() ?? [])]).toHaveLength(51);
  });

  it('decide about groups and timings', async () => {
    const alertmanager = await atNight();
    const settings = {
      group_by: ['instance'],
      group_wait: '2m',
      group_interval: '1m',
      repeat_interval: '10m',
    };
    await alertmanager.post(alertOf(alertmanager, settings, 'a'), alertOf(alertmanager, settings, 'b'));
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified).toEqual([]);
    await alertmanager.run(14 * MINUTE);
    expect(alertmanager.notified.map(({ firing }) => firing.join()).toSorted()).toEqual(['a', 'a', 'b', 'b']);
    expect(alertmanager.service.tenantOf('').dispatcher.groups.map(({ labels }) => labels.json)).toContain(
      '{"alertname":"Down","instance":"a"}',
    );
  });

  it.each([
    { receiver: 'gone', mute_time_intervals: ['nights'] },
    { mute_time_intervals: ['gone'] },
    { active_time_intervals: ['days', 'gone'] },
    { group_interval: '0s', repeat_interval: '0s' },
  ])('notify once if %j cannot be honoured', async (settings) => {
    const alertmanager = await atNight();
    await alertmanager.post(alertOf(alertmanager, settings));
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified).toMatchObject([{ firing: ['a'] }]);
  });

  it.each(['{', '{"receiver":"file","mute_time_intervals":["nights"]}'])(
    'are ignored if %s does not fit the labels',
    async (text) => {
      const alertmanager = await atNight();
      await alertmanager.post({
        ...alertOf(alertmanager, { group_wait: '1s' }),
        annotations: { [ROUTE_ANNOTATION]: text },
      });
      await alertmanager.run(MINUTE);
      expect(alertmanager.notified).toHaveLength(1);
    },
  );
});

it.each([
  [{ ...POINT, type: 'pigeon' }, 'pigeon'],
  [{ ...POINT, settings: {} }, 'url'],
  [{ ...POINT, type: 'sns', settings: { topic: 'arn:aws:sns:eu-west-1:1:a' } }, 'Amazon Managed Grafana'],
  [{ ...POINT, name: '' }, 'name: expected'],
  [{ ...POINT, uid: 'a b' }, 'uid: expected'],
  [{ ...POINT, settings: 'x' }, 'settings: expected an object'],
])('%j is refused', async (point, message) => {
  const alertmanager = replica(new RuleTable());
  await alertmanager.start();
  const answer = await alertmanager.request('POST', PATH, point);
  expect(answer).toMatchObject({
    status: 400,
    body: { message: expect.stringContaining(message) as string },
  });
  await alertmanager.settled(alertmanager.service.stop());
});

it('refuses a contact point beyond the limits of the API, and still deletes one', async () => {
  const store = new RuleTable();
  const alertmanager = replica(store);
  await alertmanager.start();
  const settings = { ...POINT.settings, more: 'x'.repeat(600_000) };
  expect((await alertmanager.request('POST', PATH, { ...POINT, settings })).status).toBe(202);
  const { status, body } = await alertmanager.request('POST', PATH, { ...POINT, uid: 'b', settings });
  expect(status).toBe(400);
  expect(JSON.stringify(body)).toContain('1048576');
  expect((await alertmanager.request('DELETE', `${PATH}/a`)).status).toBe(202);
  await alertmanager.settled(alertmanager.service.stop());
});
