import type { WireAlert } from '@tocsin/contracts';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { get, labelsOf, SOURCE_URL, World } from '../testing/world.ts';
import type { FakeAlertmanager, Series } from '../testing/world.ts';

const MINUTE = 60_000;

const threshold = (more: object = {}): object => ({
  refId: 'C',
  datasourceUid: '__expr__',
  model: {
    type: 'threshold',
    expression: 'A',
    conditions: [{ evaluator: { type: 'gt', params: [80] }, ...more }],
  },
});
const query = (expr = 'cpu'): object => ({
  refId: 'A',
  datasourceUid: 'main',
  relativeTimeRange: { from: 600, to: 0 },
  model: { expr, instant: true },
});
const cpu = {
  uid: 'cpu',
  title: 'CPU',
  condition: 'C',
  for: '1m',
  noDataState: 'NoData',
  execErrState: 'Error',
  data: [query(), threshold()],
  labels: { severity: 'page' },
  annotations: { summary: '{{ $labels.host }} is at {{ $values.A }}' },
};

function provision(world: World, rules: readonly object[], group = 'web'): void {
  const groups = [{ orgId: 1, name: group, folder: 'Infra', interval: '1m', rules }];
  const text = JSON.stringify({ apiVersion: 1, groups });
  world.files = { ...world.files, provisioning: [{ file: 'cpu.yml', text }] };
}

function worldWith(...rules: readonly object[]): {
  readonly world: World;
  readonly alertmanager: FakeAlertmanager;
} {
  const world = new World([]);
  provision(world, rules);
  return { world, alertmanager: world.alertmanager('am') };
}

const host = (name: string, value: string): Series => ({ labels: { host: name }, value });
const annotationsOf = (alert: WireAlert | undefined): Readonly<Record<string, string>> =>
  Object.fromEntries((alert?.annotations ?? []).map(({ name, value }) => [name, value]));
const secondsOf = (time: WireAlert['startsAt']): number => time?.seconds ?? Number.NaN;
/** Returns `CPU a` for a firing alert and `CPU a resolved` for a resolved one, in the order of sending. */
const received = ({ alerts }: FakeAlertmanager, now: number): readonly string[] =>
  alerts.map((alert) => {
    const { alertname, host: name } = labelsOf(alert);
    const isResolved = secondsOf(alert.endsAt) * 1000 <= now;
    return [alertname, name, ...(isResolved ? ['resolved'] : [])].filter(Boolean).join(' ');
  });
const states = (world: World): readonly string[] =>
  world.decisions('rule-state-changed').map(({ from, to }) => `${from} → ${to}`);

describe('a Grafana alert rule', () => {
  it('waits for its pending period, fires with the values of that evaluation, and resolves', async () => {
    const { alertmanager, world } = worldWith(cpu);
    world.sources.set('cpu', host('a', '93.4'), host('b', '12'));
    await world.start({ externalUrl: 'http://tocsin.example' });
    await world.time.pass(2 * MINUTE);
    const [alert] = alertmanager.alerts;
    expect(labelsOf(alert)).toEqual({
      __alert_rule_namespace_uid__: 'Infra',
      __alert_rule_uid__: 'cpu',
      alertname: 'CPU',
      grafana_folder: 'Infra',
      host: 'a',
      severity: 'page',
    });
    expect(annotationsOf(alert)).toEqual({
      __orgId__: '1',
      __value_string__:
        "[ var='A' labels={host=a} type='query' value=93.4 ], [ var='C' labels={host=a} type='threshold' value=1 ]",
      __values__: '{"A":93.4,"C":1}',
      summary: 'a is at 93.4',
    });
    expect(alert?.generatorUrl).toBe('http://tocsin.example/alerting/grafana/cpu/view?orgId=1');
    expect(secondsOf(alert?.endsAt) - secondsOf(alert?.startsAt)).toBe(240);
    world.sources.set('cpu', host('a', '5'), host('b', '12'));
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual(['CPU a', 'CPU a resolved']);
    expect(states(world)).toEqual(['Normal → Pending', 'Pending → Alerting', 'Alerting → Normal']);
  });

  it('sends its notification settings with each alert, also with DatasourceNoData', async () => {
    const settings = { receiver: 'pager', group_by: ['host'], mute_time_intervals: ['nights'] };
    const silent = { ...cpu, uid: 'silent', title: 'Silent', data: [query('nothing'), threshold()] };
    const { alertmanager, world } = worldWith(
      ...[cpu, silent].map((rule) => ({ ...rule, notification_settings: settings })),
    );
    world.sources.set('cpu', host('a', '99'));
    await world.start();
    await world.time.pass(3 * MINUTE);
    const sent = alertmanager.alerts.map((alert) => [
      labelsOf(alert)['alertname'],
      alert.annotations.find(({ name }) => name === '__notification_settings__')?.value,
    ]);
    expect(Object.fromEntries(sent)).toEqual({
      CPU: JSON.stringify(settings),
      DatasourceNoData: JSON.stringify(settings),
    });
  });

  it('keeps its state after a restart, and does not count the downtime as missing series', async () => {
    const { alertmanager, world } = worldWith(cpu);
    world.sources.set('cpu', host('a', '99'), host('b', '99'));
    const first = await world.start();
    await world.time.pass(2 * MINUTE);
    const startsAt = alertmanager.alerts[0]?.startsAt;
    await first.stop();
    await world.time.pass(10 * MINUTE);
    alertmanager.batches.length = 0;
    world.sources.set('cpu', host('a', '99'));
    await world.start();
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual(['CPU a', 'CPU b']);
    expect(alertmanager.alerts.map((alert) => alert.startsAt)).toEqual([startsAt, startsAt]);
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall()).slice(2)).toEqual(['CPU a', 'CPU b resolved']);
  });

  it('keeps its state if it is moved or its annotations change, and resets it if its query changes', async () => {
    const { alertmanager, world } = worldWith(cpu);
    world.sources.set('cpu', host('a', '99'));
    world.sources.set('load', host('a', '99'));
    const scheduler = await world.start();
    await world.time.pass(2 * MINUTE);
    alertmanager.batches.length = 0;
    provision(world, [{ ...cpu, annotations: { summary: 'new' } }], 'another group');
    await scheduler.reload();
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual(['CPU a']);
    provision(world, [{ ...cpu, data: [query('load'), threshold()] }], 'another group');
    await scheduler.reload();
    await world.time.pass(0);
    expect(received(alertmanager, world.time.wall())).toEqual(['CPU a', 'CPU a resolved']);
    await world.time.pass(2 * MINUTE);
    expect(states(world)).toEqual([
      'Normal → Pending',
      'Pending → Alerting',
      'Alerting → Normal (Updated)',
      'Normal → Pending',
      'Pending → Alerting',
    ]);
  });

  it.each([
    ['paused', [{ ...cpu, isPaused: true }], 'Alerting → Normal (Paused)'],
    ['deleted', [], 'Alerting → Normal (RuleDeleted)'],
  ] as const)('resolves its alerts if it is %s, even after a restart', async (_how, rules, end) => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '0s' });
    world.sources.set('cpu', host('a', '99'));
    const scheduler = await world.start();
    await world.time.pass(MINUTE);
    provision(world, rules);
    await scheduler.reload();
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual(['CPU a', 'CPU a resolved']);
    expect(states(world).at(-1)).toBe(end);
    await scheduler.stop();
    const asked = world.sources.requests.length;
    await world.start();
    await world.time.pass(2 * MINUTE);
    expect(alertmanager.alerts).toHaveLength(2);
    expect(world.sources.requests).toHaveLength(asked);
  });

  it('retries a failed query three times, then fires an alert about the data source until it works again', async () => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '0s' });
    world.sources.set('cpu', host('a', '5'));
    const url = `${SOURCE_URL}/api/v1/query`;
    world.sources.overrides.set(url, () => Promise.resolve({ status: 503, body: 'overloaded' }));
    const scheduler = await world.start();
    await world.time.pass(MINUTE);
    expect(world.sources.requests).toHaveLength(3);
    expect(labelsOf(alertmanager.alerts[0])).toMatchObject({
      alertname: 'DatasourceError',
      datasource_uid: 'main',
      ref_id: 'A',
      rulename: 'CPU',
    });
    expect((await get(scheduler, '/api/v1/rules')).text).toContain('"health":"err"');
    world.sources.overrides.delete(url);
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual([
      'DatasourceError',
      'DatasourceError resolved',
    ]);
  });

  it('times out if the data source hangs, and can keep its last state', async () => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '0s', execErrState: 'KeepLast' });
    world.sources.set('cpu', host('a', '99'));
    await world.start({ queryTimeoutMs: 5_000 });
    await world.time.pass(MINUTE);
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () => new Promise(() => undefined));
    await world.time.pass(2 * MINUTE);
    expect(states(world)).toEqual(['Normal → Alerting', 'Alerting → Alerting (Error, KeepLast)']);
    expect(new Set(received(alertmanager, world.time.wall()))).toEqual(new Set(['CPU a']));
  });

  it.each([
    ['repeats its labels', [host('a', '1'), host('a', '2')], /one value for each label set/],
    [
      'gives more results than allowed',
      ['a', 'b', 'c'].map((name) => host(name, '1')),
      /too many results: 3 \(limit: 2\)/,
    ],
  ] as const)('reports an error if its data source %s', async (_what, series, message) => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '0s' });
    world.sources.set('cpu', ...series);
    await world.start({ resultsPerRuleMax: 2 });
    await world.time.pass(MINUTE);
    expect(world.sources.requests).toHaveLength(1);
    expect(received(alertmanager, world.time.wall())).toEqual(['DatasourceError']);
    expect(world.decisions('rule-evaluation-failed').map(({ error }) => error)).toEqual([
      expect.stringMatching(message),
    ]);
  });

  it('with a recovery threshold fires until that is reached, even after a restart', async () => {
    const unloadEvaluator = { type: 'lt', params: [50] };
    const { world } = worldWith({ ...cpu, for: '0s', data: [query(), threshold({ unloadEvaluator })] });
    world.sources.set('cpu', host('a', '90'), host('b', '60'));
    const first = await world.start();
    await world.time.pass(MINUTE);
    await first.stop();
    world.sources.set('cpu', host('a', '60'), host('b', '60'));
    await world.start();
    await world.time.pass(2 * MINUTE);
    expect(states(world)).toEqual(['Normal → Alerting']);
    world.sources.set('cpu', host('a', '40'), host('b', '60'));
    await world.time.pass(MINUTE);
    expect(states(world)).toEqual(['Normal → Alerting', 'Alerting → Normal']);
  });

  it.each(['NoData', 'OK'])(
    'keeps firing while its data source has lost its series, with %s for no data',
    async (noDataState) => {
      const { alertmanager, world } = worldWith({ ...cpu, for: '0s', noDataState });
      world.sources.set('count(up)', { labels: {}, value: '100' });
      world.sources.set('cpu', host('a', '99'));
      await world.start({ sourceOutageHoldMs: 900_000 });
      await world.time.pass(2 * MINUTE);
      world.sources.set('count(up)');
      world.sources.set('cpu');
      await world.time.pass(5 * MINUTE);
      const last = (): WireAlert | undefined =>
        alertmanager.alerts.findLast((alert) => labelsOf(alert)['alertname'] === 'CPU');
      expect(secondsOf(last()?.endsAt) * 1000).toBeGreaterThan(world.time.wall());
      expect(last()?.annotations.map(({ name }) => name)).toContain('source_outage');
      world.sources.set('count(up)', { labels: {}, value: '100' });
      world.sources.set('cpu', host('a', '1'));
      await world.time.pass(2 * MINUTE);
      expect(secondsOf(last()?.endsAt) * 1000).toBeLessThan(world.time.wall());
      expect(last()?.annotations.map(({ name }) => name)).not.toContain('source_outage');
    },
  );

  const stopSource = (world: World): void =>
    void world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () =>
      Promise.resolve({ status: 503, body: '' }),
    );

  it.each([
    ['Error', { host: 'a' }, '0s'],
    ['Error', {}, '0s'],
    ['OK', { host: 'a' }, '0s'],
    ['OK', { host: 'a' }, '2m'],
    ['KeepLast', { host: 'a' }, '0s'],
    ['Alerting', { host: 'a' }, '0s'],
  ])(
    'is held while its data source stays down, with %s for errors, labels %j and keepFiringFor %s',
    async (execErrState, labels, keepFiringFor) => {
      const { alertmanager, world } = worldWith({ ...cpu, for: '0s', execErrState, keepFiringFor });
      world.sources.set('cpu', { labels, value: '99' });
      const first = await world.start({ sourceOutageHoldMs: 900_000 });
      await world.time.pass(2 * MINUTE);
      stopSource(world);
      await world.time.pass(20 * MINUTE);
      await first.stop();
      const beforeRestart = alertmanager.alerts.length;
      await world.start({ sourceOutageHoldMs: 900_000 });
      await world.time.pass(3 * MINUTE);
      expect(states(world).filter((change) => change.startsWith('Alerting'))).toEqual([]);
      const sent = alertmanager.alerts
        .slice(beforeRestart)
        .filter((alert) => labelsOf(alert)['alertname'] === 'CPU');
      expect(secondsOf(sent.at(-1)?.endsAt) * 1000).toBeGreaterThan(world.time.wall());
      for (const { annotations } of sent)
        expect(annotations.map(({ name }) => name)).toContain('source_outage_inhibits_until');
    },
  );

  it('is not held because of a data source that only another rule of its group queries', async () => {
    const world = new World(
      [],
      ['main', 'other'].map((name) => ({ name, type: 'prometheus', url: `http://${name}` })),
    );
    const data = [{ ...query(), datasourceUid: 'other' }, threshold()];
    provision(world, [
      { ...cpu, for: '0s', noDataState: 'OK' },
      { ...cpu, uid: 'other', title: 'Other', data },
    ]);
    world.sources.set('cpu', host('a', '99'));
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(MINUTE);
    world.sources.overrides.set('http://other/api/v1/query', () =>
      Promise.resolve({ status: 503, body: '' }),
    );
    world.sources.set('cpu');
    await world.time.pass(3 * MINUTE);
    expect(states(world)).toContain('Alerting → Normal (NoData)');
  });

  it.each([
    ['reads no series', { data: [query('vector(99)'), threshold()] }],
    ['is marked as a heartbeat', { labels: { heartbeat: 'true' } }],
  ])('is not held during an outage if it %s', async (_why, rule) => {
    const { world } = worldWith({ ...cpu, for: '0s', execErrState: 'OK', ...rule });
    for (const expr of ['cpu', 'vector(99)']) world.sources.set(expr, { labels: {}, value: '99' });
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(MINUTE);
    stopSource(world);
    await world.time.pass(2 * MINUTE);
    expect(states(world)).toEqual(['Normal → Alerting', 'Alerting → Normal (Error)']);
  });

  it('does not cause an alert about its data source while it is paused', async () => {
    const { alertmanager, world } = worldWith({ ...cpu, isPaused: true });
    stopSource(world);
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(3 * MINUTE);
    expect(alertmanager.alerts).toEqual([]);
  });

  it('is sent to a new alertmanager at once while it fires', async () => {
    const { world } = worldWith({ ...cpu, for: '0s' });
    world.sources.set('cpu', host('a', '99'));
    await world.start();
    await world.time.pass(MINUTE);
    const late = world.alertmanager('late');
    await world.time.pass(100);
    expect(received(late, world.time.wall())).toEqual(['CPU a']);
  });

  it('shows the health of its last evaluation, and records each change in the history', async () => {
    const { world } = worldWith({ ...cpu, for: '0s', noDataState: 'OK' });
    world.sources.set('cpu', host('a', '99'));
    const scheduler = await world.start({ sourceOutageHoldMs: 0 });
    const health = async (): Promise<string | undefined> =>
      /"health":"(\w+)"/.exec((await get(scheduler, '/api/v1/rules')).text)?.[1];
    await world.time.pass(MINUTE);
    expect(await health()).toBe('ok');
    world.sources.set('cpu');
    await world.time.pass(MINUTE);
    expect(await health()).toBe('nodata');
    await scheduler.stop();
    const lines = [...world.historyRows.rows.values()].map(({ bytes }) => new TextDecoder().decode(bytes));
    expect(lines).toHaveLength(2);
    expect(lines[0]).toContain('"current":"Alerting"');
    expect(lines[1]).toContain('"current":"Normal (NoData)"');
  });

  it('may have the title of another rule in its group', async () => {
    const first = { ...cpu, for: '0s' };
    const { alertmanager, world } = worldWith(first, { ...first, uid: 'mild', labels: { severity: 'mail' } });
    world.sources.set('cpu', host('a', '99'));
    await world.start();
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual(['CPU a', 'CPU a']);
  });

  it('writes rows only when a state changes', async () => {
    const { world } = worldWith({ ...cpu, for: '0s' });
    world.sources.set('cpu', host('a', '99'), host('b', '1'));
    await world.start();
    await world.time.pass(MINUTE);
    const { merges } = world.store;
    expect(world.store.rows.size).toBe(1);
    await world.time.pass(10 * MINUTE);
    expect(world.store.merges).toBe(merges);
  });
});

describe('the pending period of Error and NoData', () => {
  const url = `${SOURCE_URL}/api/v1/query`;
  const refuse = (world: World): void =>
    void world.sources.overrides.set(url, () => Promise.resolve({ status: 400, body: 'refused' }));
  const troubles = [
    ['Error', refuse],
    ['NoData', (world: World): void => world.sources.set('cpu')],
  ] as const;

  it.each(troubles)('fires Datasource%s only after `for`, even across a restart', async (state, begin) => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '5m' });
    begin(world);
    const first = await world.start({ sourceOutageHoldMs: 0 });
    await world.time.pass(3 * MINUTE);
    await first.stop();
    const second = await world.start({ sourceOutageHoldMs: 0 });
    await world.time.pass(2 * MINUTE);
    expect(alertmanager.alerts).toEqual([]);
    expect((await get(second, '/api/v1/rules')).text).toContain(`"state":"Pending (${state})"`);
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual([`Datasource${state}`]);
    await second.stop();
    const history = [...world.historyRows.rows.values()].map(({ bytes }) => new TextDecoder().decode(bytes));
    expect(history.map((line) => /"current":"([^"]+)"/.exec(line)?.[1])).toEqual([
      `Pending (${state})`,
      state,
    ]);
  });

  it.each(troubles)('begins again if a good result interrupts %s', async (_state, begin) => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '2m' });
    await world.start({ sourceOutageHoldMs: 0 });
    for (let round = 0; round < 3; round++) {
      begin(world);
      await world.time.pass(2 * MINUTE);
      world.sources.overrides.delete(url);
      world.sources.set('cpu', host('a', '5'));
      await world.time.pass(MINUTE);
    }
    expect(alertmanager.alerts).toEqual([]);
  });

  it.each(troubles)('fires Datasource%s at once if it is switched off', async (state, begin) => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '5m' });
    begin(world);
    await world.start({ sourceOutageHoldMs: 0, isPendingIgnoredForNoDataAndError: true });
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual([`Datasource${state}`]);
  });

  it('still applies to errors that count as Alerting if it is switched off', async () => {
    const { world } = worldWith({ ...cpu, for: '5m', execErrState: 'Alerting' });
    refuse(world);
    await world.start({ sourceOutageHoldMs: 0, isPendingIgnoredForNoDataAndError: true });
    await world.time.pass(2 * MINUTE);
    expect(states(world)).toEqual(['Normal → Pending (Error)']);
  });

  it('keeps an alert without labels firing until DatasourceError takes its place', async () => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '2m' });
    world.sources.set('cpu', { labels: {}, value: '99' });
    await world.start({ sourceOutageHoldMs: 0 });
    await world.time.pass(3 * MINUTE);
    refuse(world);
    await world.time.pass(2 * MINUTE);
    world.sources.overrides.delete(url);
    await world.time.pass(MINUTE);
    refuse(world);
    await world.time.pass(2 * MINUTE);
    expect(states(world)).toEqual(['Normal → Pending', 'Pending → Alerting']);
    alertmanager.batches.length = 0;
    await world.time.pass(MINUTE);
    expect(received(alertmanager, world.time.wall())).toEqual(['CPU resolved', 'DatasourceError']);
  });

  it('does not delay DataSourceOutage', async () => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '10m' });
    world.sources.set('cpu', host('a', '5'));
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(2 * MINUTE);
    world.sources.overrides.set(url, () => Promise.resolve({ status: 503, body: '' }));
    await world.time.pass(8 * MINUTE);
    const names = alertmanager.alerts.map((alert) => labelsOf(alert)['alertname']);
    expect(new Set(names)).toEqual(new Set(['DataSourceOutage']));
  });
});

const expression = (refId: string, model: object): object => ({ refId, datasourceUid: '__expr__', model });
const reduced = (refId: string, input: string, reducer = 'last'): object =>
  expression(refId, { type: 'reduce', expression: input, reducer });
const math = (text: string): object => expression('C', { type: 'math', expression: text });
const asking = (refId: string, model: object): object => ({ ...query(), refId, model });
const ok = (body: unknown): { readonly status: number; readonly body: string } => ({
  status: 200,
  body: typeof body === 'string' ? body : JSON.stringify(body),
});

describe('the labels and annotations of a Grafana alert', () => {
  const instant = [query(), math('$A > 0')];
  const ranged = [asking('A', { expr: 'cpu', range: true }), reduced('B', 'A'), math('$B > 0')];
  const two = [query(), asking('B', { expr: 'cpu', instant: true }), math('$A + $B > 0')];
  const entry = (refId: string, type: string, value: number): string =>
    `[ var='${refId}' labels={host=a} type='${type}' value=${value} ]`;

  it.each([
    ['{{ $value | humanizePercentage }}', '12.34%', instant],
    ['{{ $value }} {{ printf "%.1f" .Value }} {{ gt $value 0.1 }}', '0.1234 0.1 true', instant],
    ['{{ $value }}', '0.1234', [query(), reduced('B', 'A'), math('$B > 0')]],
    ['{{ $value }}', `${entry('B', 'reduce', 0.1234)}, ${entry('C', 'math', 1)}`, ranged],
    [
      '{{ $value }}',
      `${entry('A', 'query', 0.1234)}, ${entry('B', 'query', 0.1234)}, ${entry('C', 'math', 1)}`,
      two,
    ],
    ['{{ $values.A }} {{ $values.C }}', '0.1234 1', instant],
    [' \n{{ $labels.__alert_rule_uid__ }} ', 'cpu ', instant],
  ])('expands %j to %j', async (summary, expected, data) => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '0s', data, annotations: { summary } });
    world.sources.set('cpu', host('a', '0.1234'));
    const result = [{ metric: { host: 'a' }, values: [[0, '0.1234']] }];
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/query_range`, () =>
      Promise.resolve(ok({ status: 'success', data: { resultType: 'matrix', result } })),
    );
    await world.start();
    await world.time.pass(MINUTE);
    expect(annotationsOf(alertmanager.alerts[0])['summary']).toBe(expected);
  });

  it('gives $value its number in a rule that was imported from Prometheus', async () => {
    const { alertmanager, world } = worldWith();
    world.sources.set('errors > 0.1', host('a', '0.1234'));
    const scheduler = await world.start({ isRuleApiEnabled: true });
    const annotations = { summary: '{{ $value | humanizePercentage }}' };
    const rules = ['errors > 0.1', 'errors > 0.5'].map((expr) => ({ alert: 'Errors', expr, annotations }));
    const group = { name: 'imported', rules };
    const { status } = await scheduler.http({
      method: 'POST',
      path: '/api/convert/prometheus/config/v1/rules/infra',
      query: [],
      headers: { 'x-grafana-alerting-datasource-uid': 'main' },
      body: encodeUtf8(JSON.stringify(group)),
    });
    expect(status).toBe(202);
    await world.time.pass(2 * MINUTE);
    expect(annotationsOf(alertmanager.alerts[0])['summary']).toBe('12.34%');
  });

  it.each([
    ['Alerting', { __values__: '{"A":-1,"C":-1}', grafana_state_reason: 'Error' }],
    ['Error', {}],
  ])('names the error and no old values, with %s for errors', async (execErrState, more) => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '0s', execErrState, annotations: {} });
    world.sources.set('cpu', host('a', '5'));
    await world.start();
    await world.time.pass(MINUTE);
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () =>
      Promise.resolve({ status: 400, body: 'refused' }),
    );
    await world.time.pass(MINUTE);
    expect(annotationsOf(alertmanager.alerts[0])).toEqual({
      Error: 'data source main: refused',
      __orgId__: '1',
      datasource_uid: 'main',
      ref_id: 'A',
      ...more,
    });
  });

  it('gives labels and annotations with an empty name one that alertmanagers accept', async () => {
    const empty = { for: '0s', labels: { '': '' }, annotations: { '': 'text' } };
    const { alertmanager, world } = worldWith({ ...cpu, ...empty });
    world.sources.set('cpu', { labels: { '': 'a' }, value: '99' }, host('b', '99'));
    await world.start();
    await world.time.pass(MINUTE);
    expect(alertmanager.alerts.map((alert) => '' in labelsOf(alert))).toEqual([false, false]);
    expect(annotationsOf(alertmanager.alerts[0])).toMatchObject({ __empty_label_key__: 'text' });
  });

  it('does not let the labels of a series choose the receiver', async () => {
    const { alertmanager, world } = worldWith({ ...cpu, for: '0s' });
    const labels = { __grafana_autogenerated__: 'true', __grafana_receiver__: 'other' };
    world.sources.set('cpu', { labels, value: '99' });
    await world.start();
    await world.time.pass(MINUTE);
    const names = Object.keys(labelsOf(alertmanager.alerts[0])).filter((name) => name.includes('grafana'));
    expect(names).toEqual(['grafana_autogenerated', 'grafana_folder', 'grafana_receiver']);
  });
});

describe('a whole rule, from the answers of its data source to its alerts', () => {
  const OWN_LABELS = /^(?:__alert_rule_|grafana_folder$|severity$)/;

  /** `answer` gets the URL and body of each request. Returns the labels and the summary of each alert. */
  async function alertsOf(
    source: object,
    answer: (request: string) => unknown,
    data: readonly object[],
    summary = '{{ $values.B }}',
  ): Promise<readonly object[]> {
    const world = new World([], [{ name: 'main', url: SOURCE_URL, ...source }]);
    provision(world, [{ ...cpu, for: '0s', noDataState: 'OK', data, annotations: { summary } }]);
    const alertmanager = world.alertmanager('am');
    world.sources.send = ({ body = '', url }) => {
      const request = decodeURIComponent(`${url} ${typeof body === 'string' ? body : decodeUtf8(body)}`);
      return Promise.resolve({ status: 200, headers: {}, body: encodeUtf8(ok(answer(request)).body) });
    };
    await world.start({ sourceOutageHoldMs: 0 });
    await world.time.pass(MINUTE);
    return alertmanager.alerts.map((alert) => ({
      ...Object.fromEntries(Object.entries(labelsOf(alert)).filter(([name]) => !OWN_LABELS.test(name))),
      summary: annotationsOf(alert)['Error'] ?? annotationsOf(alert)['summary'],
    }));
  }
  const fires = (labels: object, summary: string): object => ({ alertname: 'CPU', ...labels, summary });

  describe('with Elasticsearch', () => {
    const source = { type: 'elasticsearch' };
    const search = (refId: string, ...metrics: readonly object[]): object =>
      asking(refId, {
        metrics,
        bucketAggs: [
          { id: '3', type: 'terms', field: 'host' },
          { id: '2', type: 'date_histogram', field: '@timestamp' },
        ],
      });
    const byHost = (hosts: Readonly<Record<string, readonly object[]>>): object => {
      const buckets = Object.entries(hosts).map(([key, points]) => ({
        key,
        2: { buckets: points.map((point, index) => ({ key: index * MINUTE, ...point })) },
      }));
      return { aggregations: { 3: { buckets } } };
    };

    it('pairs the series of different metrics in a ratio', async () => {
      const data = [
        search('A', { id: '1', type: 'sum', field: 'errors' }),
        search('T', { id: '1', type: 'count' }),
        reduced('B', 'A', 'sum'),
        reduced('U', 'T', 'sum'),
        math('$B / $U > 0.1'),
      ];
      const answer = byHost({
        a: [{ doc_count: 10, 1: { value: 5 } }],
        b: [{ doc_count: 100, 1: { value: 5 } }],
      });
      expect(await alertsOf(source, () => answer, data)).toEqual([fires({ host: 'a' }, '5')]);
    });

    it('skips the intervals for which a derivative has no value', async () => {
      const metrics = [
        { id: '1', type: 'max', field: 'size', hide: true },
        { id: '4', type: 'derivative', field: '1' },
      ];
      const data = [search('A', ...metrics), reduced('B', 'A', 'max'), math('$B > 80')];
      const answer = byHost({ a: [{ 1: { value: 1 } }, { 1: { value: 100 }, 4: { value: 99 } }] });
      expect(await alertsOf(source, () => answer, data)).toEqual([fires({ host: 'a' }, '99')]);
    });
  });

  describe('with Flux', () => {
    const source = { type: 'influxdb', language: 'flux' };
    const TIME = '2026-11-22T09:59:00Z';
    /** A table for each row, grouped by time range, measurement, field and host, as `from` returns them. */
    const tables = (columns: Readonly<Record<string, string>>, ...rows: readonly string[]): string =>
      [
        `#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,string,string,string,${Object.values(columns).join()}`,
        `#group,false,false,true,true,true,true,true${',false'.repeat(Object.keys(columns).length)}`,
        `,result,table,_start,_stop,_measurement,_field,host,${Object.keys(columns).join()}`,
        ...rows.map((row, index) => `,_result,${index},${TIME},${TIME},system,${row}`),
      ].join('\r\n');
    const flux = asking('A', { query: 'from(bucket: "b")' });
    const data = [flux, reduced('B', 'A'), math('$B > 80')];

    it('reads a series whose _value was renamed', async () => {
      const answer = tables(
        { _time: 'dateTime:RFC3339', percent: 'double' },
        `load,a,${TIME},90`,
        `load,b,${TIME},10`,
      );
      const longer = `${answer}\r\n,_result,1,${TIME},${TIME},system,load,b,2026-11-22T10:00:00Z,95`;
      expect(await alertsOf(source, () => longer, data)).toEqual([
        fires({ _field: 'load', host: 'a' }, '90'),
        fires({ _field: 'load', host: 'b' }, '95'),
      ]);
    });

    it('compares the result of mean() with a threshold, without a reduction', async () => {
      const answer = tables({ _value: 'double' }, 'load,a,90', 'load,b,10');
      expect(await alertsOf(source, () => answer, [flux, threshold()], '{{ $value }}')).toEqual([
        fires({ host: 'a' }, '90'),
      ]);
    });

    it('names series without tags after their field', async () => {
      const columns = { _time: 'dateTime:RFC3339', _value: 'double' };
      const answer = tables(columns, `load1,,${TIME},90`, `load5,,${TIME},10`);
      expect(await alertsOf(source, () => answer, data)).toEqual([fires({ __name__: 'load1' }, '90')]);
    });

    it('keeps _field if only that tells the series apart', async () => {
      const columns = { _time: 'dateTime:RFC3339', _value: 'double' };
      const answer = tables(columns, `load1,a,${TIME},90`, `load5,a,${TIME},10`);
      expect(await alertsOf(source, () => answer, data)).toEqual([
        fires({ _field: 'load1', _measurement: 'system', host: 'a' }, '90'),
      ]);
    });
  });

  it('with InfluxQL reduces the intervals of each host, without the empty ones', async () => {
    const model = {
      measurement: 'cpu',
      select: [[{ type: 'field', params: ['value'] }, { type: 'mean' }]],
      groupBy: [
        { type: 'time', params: ['$__interval'] },
        { type: 'tag', params: ['host::tag'] },
      ],
    };
    const values = [
      [0, 90],
      [MINUTE, null],
    ];
    const series = [{ name: 'cpu', tags: { host: 'a' }, columns: ['time', 'mean'], values }];
    const last = { type: 'reduce', expression: 'A', reducer: 'last', settings: { mode: 'dropNN' } };
    const data = [asking('A', model), expression('B', last), math('$B > 80')];
    expect(await alertsOf({ type: 'influxdb' }, () => ({ results: [{ series }] }), data)).toEqual([
      fires({ host: 'a' }, '90'),
    ]);
  });

  describe('with InfluxQL and series without tags', () => {
    const source = { type: 'influxdb' };
    const raw = (refId: string, text: string, alias = ''): object =>
      asking(refId, { rawQuery: true, query: text, alias });
    const answerOf = (...series: readonly object[]): object => ({ results: [{ series }] });

    it.each([
      ['', 'disk.sda.used'],
      ['$col of [[1]] in $m, $other', 'used of sda in disk.sda, $other'],
    ])('tells the columns apart by name, with the alias %j', async (alias, name) => {
      const answer = answerOf({ name: 'disk.sda', columns: ['time', 'used', 'free'], values: [[0, 90, 10]] });
      const data = [raw('A', 'SELECT used, free FROM /disk/', alias), reduced('B', 'A'), math('$B > 80')];
      expect(await alertsOf(source, () => answer, data, '{{ $labels.__name__ }}')).toEqual([
        fires({ __name__: name }, name),
      ]);
    });

    it('compares each host with a single total', async () => {
      const row = (value: number, tags?: object): object => ({
        name: 'cpu',
        tags,
        columns: ['time', 'sum'],
        values: [[0, value]],
      });
      const answer = (request: string): object =>
        request.includes('total')
          ? answerOf(row(100))
          : answerOf(row(90, { host: 'a' }), row(10, { host: 'b' }));
      const data = [raw('A', 'hosts'), raw('T', 'total'), reduced('B', 'A'), reduced('U', 'T')];
      expect(await alertsOf(source, answer, [...data, math('$B / $U > 0.5')])).toEqual([
        fires({ host: 'a' }, '90'),
      ]);
    });
  });

  /** Answers with 90 if the request contains all the texts, and otherwise as to an invalid query. */
  const expecting =
    (...texts: readonly string[]) =>
    (request: string): object => {
      const result = [{ metric: { host: 'a' }, value: [0, '90'], values: [[0, '90']] }];
      const resultType = request.includes('query_range') ? 'matrix' : 'vector';
      return texts.every((text) => request.includes(text))
        ? { status: 'success', data: { resultType, result } }
        : { status: 'error', error: request };
    };

  it.each([
    ['loki', { expr: 'rate({a="b"}[$__auto])', queryType: 'instant' }, ['[600s]']],
    ['loki', { expr: 'rate({a="b"}[$__auto])', queryType: 'range', step: '2m' }, ['[2m]', 'step=120s']],
    ['prometheus', { expr: 'rate(a[$__rate_interval])', instant: true }, ['[1m]']],
    ['prometheus', { expr: 'rate(a[$__rate_interval])', interval: '1m' }, ['[4m]', 'step=60.000']],
    ['prometheus', { expr: 'rate(a[$__interval])', intervalMs: 15_000, intervalFactor: 2 }, ['[30s]']],
  ])('with %s and %j asks for %j', async (type, model, texts) => {
    const data = [asking('A', model), reduced('B', 'A'), math('$B > 80')];
    expect(await alertsOf({ type }, expecting(...texts), data)).toEqual([fires({ host: 'a' }, '90')]);
  });

  it('may ask for a time range that ends in the future', async () => {
    const ahead = { ...asking('A', { expr: 'rate(a[$__range])' }), relativeTimeRange: { from: 0, to: -60 } };
    const data = [ahead, reduced('B', 'A'), math('$B > 80')];
    expect(await alertsOf({ type: 'prometheus' }, expecting('[60s]'), data)).toEqual([
      fires({ host: 'a' }, '90'),
    ]);
  });

  it('with classic conditions ignores everything behind logic-or once it fires', async () => {
    const condition = (operator: string, limit: number): object => ({
      operator: { type: operator },
      query: { params: ['A'] },
      reducer: { type: 'last' },
      evaluator: { type: 'gt', params: [limit] },
    });
    const conditions = [condition('and', 80), condition('logic-or', 0), condition('and', 99)];
    const data = [query(), expression('C', { type: 'classic_conditions', conditions })];
    expect(await alertsOf({ type: 'prometheus' }, expecting(), data, '{{ $value }}')).toEqual([
      fires({}, "[ var='C0' labels={host=a} type='classic_conditions' value=90 ]"),
    ]);
  });
});
