/**
 * Goal: while a data source is down, nobody is notified that something has ended, no page is swallowed for long,
 * and heartbeats stop.
 *
 * Method: two schedulers and an alertmanager in the virtual world, with the data sources `main` and `other`. The
 * tests only look at the notifications.
 */
import { expect, it } from 'vitest';
import { withoutRealWorld } from './world/real-world.ts';
import { TestCluster } from './world/test-cluster.ts';

const MINUTE = 60_000;

const CONFIGURATION = `
route:
  receiver: notes
  group_by: [alertname]
  group_wait: 15s
  group_interval: 1m
  routes: [{matchers: ['alertname="Alive"'], repeat_interval: 1m}]
receivers: [{name: notes, webhook_configs: [{url: 'http://sink/notes'}]}]
inhibit_rules: [{source_matchers: ['alertname="Cause"'], target_matchers: ['alertname="Symptom"']}]
`;
const DATA_SOURCES = `
datasources:
  - {name: main, type: prometheus, url: "http://main"}
  - {name: other, type: prometheus, url: "http://other"}
`;
const ruleFile = (dataSource: string, rules: Readonly<Record<string, string>>) => ({
  file: `${dataSource}.yml`,
  dataSource,
  text: JSON.stringify({
    groups: [{ name: 'g', rules: Object.entries(rules).map(([alert, expr]) => ({ alert, expr })) }],
  }),
});
/** Every query of a data source that is up finds one series. */
const ONE_SERIES = JSON.stringify({
  status: 'success',
  data: { resultType: 'vector', result: [{ metric: {}, value: [0, '1'] }] },
});

interface Stage {
  readonly cluster: TestCluster;
  readonly main: { isUp: boolean };
  /** Lets time pass, and returns the notifications of that time as `Name firing` or `Name resolved`. */
  readonly notifiedIn: (ms: number) => Promise<readonly string[]>;
}

const withRules = (
  rules: Readonly<Record<string, string>>,
  main: Stage['main'],
  test: (stage: Stage) => Promise<void>,
): Promise<void> =>
  withoutRealWorld(async () => {
    const cluster = new TestCluster({ alertmanagers: 1, schedulers: 2 });
    const { universe } = cluster;
    Object.assign(universe, {
      configuration: CONFIGURATION,
      rules: {
        dataSources: { file: 'datasources.yml', text: DATA_SOURCES },
        rules: [ruleFile('main', rules), ruleFile('other', { Symptom: 'symptom' })],
        provisioning: [],
      },
    });
    universe.web.serve('main', () => (main.isUp ? { status: 200, body: ONE_SERIES } : { status: 503 }));
    universe.web.serve('other', () => ({ status: 200, body: ONE_SERIES }));
    universe.start();
    const notifiedIn = async (ms: number): Promise<readonly string[]> => {
      const before = universe.sink.arrivals.length;
      await cluster.run(ms);
      return universe.sink.arrivals
        .slice(before)
        .map(({ firing, groupKey }) => {
          const name = /(\w+)"\}$/.exec(groupKey)?.[1];
          return `${name} ${firing.length > 0 ? 'firing' : 'resolved'}`;
        })
        .toSorted();
    };
    await test({ cluster, main, notifiedIn });
  });

it('resolves nothing while a data source stays down, and ends inhibitions by its alerts after 15 minutes', () =>
  withRules({ Cause: 'cause' }, { isUp: true }, async ({ cluster, main, notifiedIn }) => {
    const restartSchedulers = async (): Promise<void> => {
      for (const scheduler of cluster.universe.schedulers) scheduler.crash();
      await cluster.run(5_000);
      for (const scheduler of cluster.universe.schedulers) scheduler.start();
    };
    expect(await notifiedIn(2 * MINUTE)).toEqual(['Cause firing']);
    main.isUp = false;
    expect(await notifiedIn(8 * MINUTE)).toEqual(['DataSourceOutage firing']);
    await restartSchedulers();
    expect(await notifiedIn(6 * MINUTE)).toEqual([]);
    expect(await notifiedIn(3 * MINUTE)).toEqual(['Symptom firing']);
    await restartSchedulers();
    expect(await notifiedIn(20 * MINUTE)).toEqual([]);
    main.isUp = true;
    expect(await notifiedIn(4 * MINUTE)).toEqual(['DataSourceOutage resolved']);
    expect(await cluster.answer(cluster.at(0).get('/api/v2/alerts', [['inhibited', 'false']]))).toMatchObject(
      [{ labels: { alertname: 'Cause' } }],
    );
  }));

it('reports a data source that has never answered', () =>
  withRules({ Cause: 'cause' }, { isUp: false }, async ({ notifiedIn }) => {
    expect(await notifiedIn(20 * MINUTE)).toEqual(['DataSourceOutage firing', 'Symptom firing']);
  }));

it('stops the heartbeat of a rule that reads no series when its data source is down', () =>
  withRules({ Alive: 'vector(1)' }, { isUp: true }, async ({ main, notifiedIn }) => {
    expect(await notifiedIn(2 * MINUTE)).toContain('Alive firing');
    main.isUp = false;
    expect(await notifiedIn(6 * MINUTE)).toContain('Alive resolved');
    expect(await notifiedIn(3 * MINUTE)).not.toContain('Alive firing');
  }));
