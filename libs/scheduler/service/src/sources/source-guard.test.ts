import { describe, expect, it, onTestFinished } from 'vitest';
import { AppError } from '@tocsin/kernel';
import { SharedWorld } from '../testing/shared-world.ts';
import { labelsOf, SOURCE_URL, World } from '../testing/world.ts';
import type { FakeAlertmanager, Running, Series } from '../testing/world.ts';

const MINUTE = 60_000;
const rule = (name: string): object => ({ alert: name, expr: `${name} > 0`, for: '0s' });
const ups = (count: number): Series => ({ labels: {}, value: String(count) });

interface Stage {
  readonly world: World;
  readonly alertmanager: FakeAlertmanager;
  readonly scheduler: Running;
  /**
   * The last state of each alert that the alertmanager got since the last call: `Name firing` or `Name
   * resolved`.
   */
  readonly news: () => readonly string[];
}

/** Two firing rules, and a data source with 100 series. */
async function firing(): Promise<Stage> {
  const world = new World([{ name: 'g', rules: [rule('Disk'), rule('Load')] }]);
  const alertmanager = world.alertmanager('am');
  world.sources.set('count(up)', ups(100));
  for (const name of ['Disk', 'Load']) world.sources.set(`${name} > 0`, { labels: { host: 'a' } });
  const scheduler = await world.start({ sourceOutageHoldMs: 900_000 });
  let received = 0;
  const news = (): readonly string[] => {
    const ends = new Map(
      alertmanager.alerts
        .slice(received)
        .map((alert) => [labelsOf(alert)['alertname'], (alert.endsAt?.seconds ?? 0) * 1000]),
    );
    received = alertmanager.alerts.length;
    return [...ends]
      .map(([name, end]) => `${name} ${end > world.time.wall() ? 'firing' : 'resolved'}`)
      .toSorted();
  };
  await world.time.pass(2 * MINUTE);
  expect(news()).toEqual(['Disk firing', 'Load firing']);
  return { world, alertmanager, scheduler, news };
}

function loseAll(world: World): void {
  for (const expr of ['count(up)', 'Disk > 0', 'Load > 0']) world.sources.set(expr);
}

describe('a data source that loses its series', () => {
  it('resolves no alert: they keep firing with an annotation, and one alert reports the outage', async () => {
    const { alertmanager, news, world } = await firing();
    loseAll(world);
    await world.time.pass(5 * MINUTE);
    expect(news()).toEqual(['DataSourceOutage firing', 'Disk firing', 'Load firing']);
    const { annotations } =
      alertmanager.alerts.findLast((alert) => labelsOf(alert)['alertname'] === 'Disk') ?? {};
    expect(annotations).toMatchObject([
      { name: 'source_outage', value: expect.stringMatching(/^Data source main has lost its series since /) },
      { name: 'source_outage_inhibits_until' },
    ]);
    const about = alertmanager.alerts.findLast(
      (alert) => labelsOf(alert)['alertname'] === 'DataSourceOutage',
    );
    expect(labelsOf(about)).toEqual({ alertname: 'DataSourceOutage', datasource: 'main' });
    expect(about?.annotations[0]?.value).toContain('Alerts of 2 rules keep firing');
    expect(world.decisions('source-outage')).toMatchObject([{ change: 'began', seriesBefore: 100 }]);
  });

  it('removes the annotation when the series are back', async () => {
    const { alertmanager, news, world } = await firing();
    loseAll(world);
    await world.time.pass(3 * MINUTE);
    world.sources.set('count(up)', ups(90));
    world.sources.set('Disk > 0', { labels: { host: 'a' } });
    news();
    await world.time.pass(5 * MINUTE);
    expect(news()).toEqual(['DataSourceOutage resolved', 'Disk firing', 'Load resolved']);
    const disk = alertmanager.alerts.findLast((alert) => labelsOf(alert)['alertname'] === 'Disk');
    expect(disk?.annotations).toEqual([]);
    expect(disk?.startsAt).toEqual(alertmanager.alerts[0]?.startsAt);
    const load = alertmanager.alerts.findLast((alert) => labelsOf(alert)['alertname'] === 'Load');
    expect(load?.annotations.map(({ name }) => name)).not.toContain('source_outage_inhibits_until');
  });

  it('keeps its alerts firing only for a limited time', async () => {
    const { news, world } = await firing();
    loseAll(world);
    await world.time.pass(14 * MINUTE);
    expect(news()).toEqual(['DataSourceOutage firing', 'Disk firing', 'Load firing']);
    await world.time.pass(3 * MINUTE);
    expect(news()).toEqual(['DataSourceOutage resolved', 'Disk resolved', 'Load resolved']);
    expect(world.decisions('source-outage')).toMatchObject([
      { change: 'began' },
      { change: 'given-up', heldRules: 2 },
    ]);
  });

  it('resolves no alert either if it does not answer, and is reported', async () => {
    const { alertmanager, news, world } = await firing();
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () =>
      Promise.resolve({ status: 503, body: 'starting' }),
    );
    await world.time.pass(6 * MINUTE);
    const held = alertmanager.alerts.findLast((alert) => labelsOf(alert)['alertname'] === 'Disk');
    expect(held?.annotations[0]?.value).toMatch(/^Data source main has not answered since /);
    expect(news()).toEqual(['DataSourceOutage firing', 'Disk firing', 'Load firing']);
  });
});

describe('a data source that stays down', () => {
  const ALL_FIRING = ['DataSourceOutage firing', 'Disk firing', 'Load firing'];
  const stop = (world: World, url = SOURCE_URL): void =>
    void world.sources.overrides.set(`${url}/api/v1/query`, () => Promise.resolve({ status: 503, body: '' }));
  const setSource = (world: World, source: object): void => {
    const text = JSON.stringify({ datasources: [{ name: 'main', type: 'prometheus', ...source }] });
    world.files = { ...world.files, dataSources: { file: 'datasources.yml', text } };
  };
  /** Lets time pass, and returns the names of the alerts that were resolved or timed out at any moment. */
  async function endedIn(world: World, minutes: number): Promise<readonly unknown[]> {
    const ended = new Set<string | undefined>();
    for (let step = 0; step < minutes * 4; step++) {
      await world.time.pass(15_000);
      const last = new Map(world.alertmanagers[0]?.alerts.map((each) => [labelsOf(each)['alertname'], each]));
      for (const [name, { endsAt }] of last)
        if ((endsAt?.seconds ?? 0) * 1000 <= world.time.wall()) ended.add(name);
    }
    return [...ended].toSorted((a = '', b = '') => a.localeCompare(b));
  }

  it('gets the whole time limit if it then answers without its series', async () => {
    const { world } = await firing();
    stop(world);
    expect(await endedIn(world, 40)).toEqual([]);
    loseAll(world);
    world.sources.overrides.clear();
    expect(await endedIn(world, 14)).toEqual([]);
    expect(await endedIn(world, 3)).toEqual(['DataSourceOutage', 'Disk', 'Load']);
  });

  it('stays reported while it answers without its series, even if no alert is held', async () => {
    const { world } = await firing();
    for (const expr of ['Disk > 0', 'Load > 0']) world.sources.set(expr);
    await world.time.pass(MINUTE);
    stop(world);
    await world.time.pass(2 * MINUTE);
    loseAll(world);
    world.sources.overrides.clear();
    expect(await endedIn(world, 10)).toEqual(['Disk', 'Load']);
  });

  it('resolves nothing if its queries hang', async () => {
    const { world } = await firing();
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () => new Promise(() => undefined));
    expect(await endedIn(world, 20)).toEqual([]);
  });

  it('holds an alert that was firing only because of keep_firing_for', async () => {
    const { scheduler, world } = await firing();
    world.setGroups({ name: 'g', rules: [{ ...rule('Disk'), keep_firing_for: '10m' }, rule('Load')] });
    await scheduler.reload();
    world.sources.set('Disk > 0');
    await world.time.pass(2 * MINUTE);
    stop(world);
    expect(await endedIn(world, 20)).toEqual([]);
  });

  it('holds no heartbeats, and no alerts of rules that read no series', async () => {
    const { scheduler, world } = await firing();
    const marked = { ...rule('Load'), labels: { heartbeat: 'true' } };
    const constant = { alert: 'Constant', expr: 'vector(1)' };
    world.setGroups({ name: 'g', rules: [rule('Disk'), marked, rule('Watchdog'), constant] });
    for (const expr of ['Watchdog > 0', 'vector(1)']) world.sources.set(expr, { labels: {} });
    await scheduler.reload();
    expect(await endedIn(world, 2)).toEqual([]);
    stop(world);
    expect(await endedIn(world, 4)).toEqual(['Constant', 'Load', 'Watchdog']);
  });

  it('continues its outage when its URL is edited', async () => {
    const { scheduler, world } = await firing();
    stop(world);
    await world.time.pass(5 * MINUTE);
    stop(world, 'http://typo.example');
    setSource(world, { url: 'http://typo.example' });
    await scheduler.reload();
    expect(await endedIn(world, 5)).toEqual([]);
    expect(world.decisions('source-outage')).toMatchObject([{ change: 'began' }]);
  });

  it('holds no alerts of removed rules, and is no longer reported when no rule uses it', async () => {
    const { scheduler, world } = await firing();
    stop(world);
    await world.time.pass(5 * MINUTE);
    world.setGroups({ name: 'g', rules: [rule('Disk')] });
    await scheduler.reload();
    expect(await endedIn(world, 5)).toEqual(['Load']);
    world.setGroups();
    await scheduler.reload();
    expect(await endedIn(world, 5)).toEqual(['DataSourceOutage', 'Disk', 'Load']);
  });

  it('is not reported by a scheduler that evaluates no rules', async () => {
    const world = new World([{ name: 'g', rules: [rule('Disk')] }]);
    const alertmanager = world.alertmanager('am');
    stop(world);
    await world.start({ sourceOutageHoldMs: 900_000, isEvaluating: false });
    await world.time.pass(3 * MINUTE);
    expect(alertmanager.alerts).toEqual([]);
  });

  it('resolves nothing while schedulers that share the groups fail one after the other', async () => {
    const world = new World(['Disk', 'Load'].map((name) => ({ name, rules: [rule(name)] })));
    const alertmanager = world.alertmanager('am');
    for (const name of ['Disk', 'Load']) world.sources.set(`${name} > 0`, { labels: {} });
    const shared = new SharedWorld(world, ['a', 'b'], 1, { isStoreShared: false });
    onTestFinished(() => shared.endAll());
    shared.settings = { sourceOutageHoldMs: 2 * MINUTE };
    await shared.startAll();
    await world.time.pass(2 * MINUTE);
    stop(world);
    for (const replica of shared.replicas.values()) {
      expect(await endedIn(world, 2)).toEqual([]);
      await replica.kill();
      expect(await endedIn(world, 3)).toEqual([]);
      await replica.start();
    }
    const limits = alertmanager.alerts.flatMap(({ annotations }) =>
      annotations.flatMap(({ name, value }) => (name === 'source_outage_inhibits_until' ? [value] : [])),
    );
    expect(new Set(limits).size).toBe(1);
  });

  describe('for its probe only', () => {
    const forbidProbe = (world: World): void =>
      void world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () => {
        const isProbe = world.sources.requests.at(-1)?.body.includes('count') === true;
        const nothing = '{"status":"success","data":{"resultType":"vector","result":[]}}';
        return Promise.resolve(isProbe ? { status: 403, body: '' } : { status: 200, body: nothing });
      });

    it('holds alerts for a limited time', async () => {
      const { news, world } = await firing();
      forbidProbe(world);
      await world.time.pass(14 * MINUTE);
      expect(news()).toEqual(ALL_FIRING);
      await world.time.pass(7 * MINUTE);
      expect(news()).toEqual(['DataSourceOutage resolved', 'Disk resolved', 'Load resolved']);
    });

    it('is not reported if the probe has never worked, until the queries of rules fail', async () => {
      const world = new World([{ name: 'g', rules: [rule('Disk')] }]);
      const alertmanager = world.alertmanager('am');
      forbidProbe(world);
      await world.start({ sourceOutageHoldMs: 900_000 });
      await world.time.pass(10 * MINUTE);
      expect(alertmanager.alerts).toEqual([]);
      stop(world);
      await world.time.pass(3 * MINUTE);
      expect(labelsOf(alertmanager.alerts[0])['alertname']).toBe('DataSourceOutage');
    });
  });
});

describe('a scheduler that restarts', () => {
  it('remembers the number of series, so that alerts keep firing if the data source failed in the meantime', async () => {
    const { news, scheduler, world } = await firing();
    await scheduler.stop();
    loseAll(world);
    await world.time.pass(MINUTE);
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(5 * MINUTE);
    expect(news()).toEqual(['DataSourceOutage firing', 'Disk firing', 'Load firing']);
    expect(
      world.log.lines.findLast(({ message }) => message === 'Restored alert instances')?.facts,
    ).toMatchObject({ instances: 2 });
  });

  it('continues an outage, and resolves alerts at the same time as other schedulers', async () => {
    const { news, scheduler, world } = await firing();
    const other = await world.start({ sourceOutageHoldMs: 900_000 });
    loseAll(world);
    await world.time.pass(3 * MINUTE);
    world.sources.set('count(up)', ups(100));
    await world.time.pass(30_000);
    await scheduler.stop();
    await world.start({ sourceOutageHoldMs: 900_000 });
    news();
    await world.time.pass(MINUTE);
    expect(news()).toEqual(['DataSourceOutage firing', 'Disk firing', 'Load firing']);
    await world.time.pass(2 * MINUTE);
    expect(news()).toEqual(['DataSourceOutage resolved', 'Disk resolved', 'Load resolved']);
    await other.stop();
  });

  it('starts even if the stored state of its data sources is invalid', async () => {
    const { news, scheduler, world } = await firing();
    await scheduler.stop();
    for (const [key, row] of world.store.rows)
      if (row.key.startsWith('sources/')) world.store.rows.set(key, { ...row, bytes: new Uint8Array([1]) });
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(2 * MINUTE);
    expect(news()).toEqual(['Disk firing', 'Load firing']);
  });

  it('does not compare the results of different outage probes', async () => {
    const { news, scheduler, world } = await firing();
    await scheduler.stop();
    const source = { name: 'main', type: 'prometheus', url: SOURCE_URL, outage_probe: 'count(shards)' };
    world.files = {
      ...world.files,
      dataSources: { file: 'datasources.yml', text: JSON.stringify({ datasources: [source] }) },
    };
    world.sources.set('count(shards)', ups(2));
    for (const name of ['Disk', 'Load']) world.sources.set(`${name} > 0`);
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(MINUTE);
    expect(news()).toEqual(['Disk resolved', 'Load resolved']);
  });

  it('does not compare with counts that are older than the maximum outage', async () => {
    const { news, scheduler, world } = await firing();
    await scheduler.stop();
    loseAll(world);
    await world.time.pass(20 * MINUTE);
    await world.start({ sourceOutageHoldMs: 900_000 });
    await world.time.pass(MINUTE);
    expect(news()).toEqual(['Disk resolved', 'Load resolved']);
  });
});

it.each([0, 45, 50])(
  'schedulers that started at different times resolve alerts in the same evaluation: outage %i s longer',
  async (seconds) => {
    const { alertmanager, world } = await firing();
    await world.time.pass(7_000);
    await world.start({ sourceOutageHoldMs: 900_000 });
    loseAll(world);
    await world.time.pass(2 * MINUTE + seconds * 1000);
    world.sources.set('count(up)', ups(100));
    const isFiring: boolean[] = [];
    for (let step = 0; step < 60; step++) {
      const received = alertmanager.alerts.length;
      await world.time.pass(5_000);
      for (const alert of alertmanager.alerts.slice(received))
        if (labelsOf(alert)['alertname'] === 'Disk')
          isFiring.push((alert.endsAt?.seconds ?? 0) * 1000 > world.time.wall());
    }
    expect(isFiring).toContain(false);
    expect(isFiring.slice(isFiring.indexOf(false))).not.toContain(true);
  },
);

it('an outage ends when the data source answers, even if it cannot count its series', async () => {
  const { news, world } = await firing();
  loseAll(world);
  await world.time.pass(2 * MINUTE);
  news();
  const refusal = '{"status":"error","errorType":"execution","error":"no"}';
  const nothing = '{"status":"success","data":{"resultType":"vector","result":[]}}';
  world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () => {
    const isProbe = world.sources.requests.at(-1)?.body.includes('count') === true;
    return Promise.resolve(isProbe ? { status: 422, body: refusal } : { status: 200, body: nothing });
  });
  await world.time.pass(5 * MINUTE);
  expect(news()).toEqual(['DataSourceOutage resolved', 'Disk resolved', 'Load resolved']);
});

it('all alerts are resolved at once after a mass recovery, because the data source has its series', async () => {
  const { news, world } = await firing();
  for (const expr of ['Disk > 0', 'Load > 0']) world.sources.set(expr);
  await world.time.pass(MINUTE);
  expect(news()).toEqual(['Disk resolved', 'Load resolved']);
});

it('reports no outage if all targets but one leave the discovery, and resolves their alerts', async () => {
  const { news, world } = await firing();
  world.sources.set('count(up)', ups(1));
  world.sources.set('Disk > 0');
  await world.time.pass(2 * MINUTE);
  expect(news()).toEqual(['Disk resolved', 'Load firing']);
});

it('a data source without countable series resolves no alerts either if it does not answer', async () => {
  const { news, world } = await firing();
  world.sources.set('count(up)');
  // There are too few series to notice a loss, so the previous outage is over.
  await world.time.pass(20 * MINUTE);
  news();
  const noAnswer = (): Promise<never> => Promise.reject(new AppError('unavailable', 'connection refused'));
  world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, noAnswer);
  await world.time.pass(6 * MINUTE);
  expect(news()).toEqual(['DataSourceOutage firing', 'Disk firing', 'Load firing']);
});

it('a data source that cannot count its series keeps no alerts firing, and the log explains why', async () => {
  const { news, world } = await firing();
  world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () =>
    Promise.resolve({ status: 422, body: '{"status":"error","errorType":"execution","error":"no"}' }),
  );
  await world.time.pass(MINUTE);
  world.sources.overrides.clear();
  expect(news()).toEqual([]);
  expect(world.log.at('warn').filter((line) => line.includes('Check its outage_probe'))).toHaveLength(1);
});
