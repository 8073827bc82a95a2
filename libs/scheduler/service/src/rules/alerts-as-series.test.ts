import { describe, expect, it } from 'vitest';
import { labelsOf, SOURCE_URL, World } from '../testing/world.ts';

const MINUTE = 60_000;
const source = { name: 'main', type: 'prometheus', url: SOURCE_URL };
const group = { name: 'g', interval: '1m', rules: [{ alert: 'Down', expr: 'up == 0', for: '1m' }] };

/** The readable strings in each write request, which is not compressed. */
const written = (world: World): readonly string[] =>
  world.sources.requests
    .filter(({ url }) => url.endsWith('/api/v1/write'))
    .map(({ body }) => (body.match(/ALERTS\w*|pending|firing/g) ?? []).join(' '));

describe('the alerts of a rule', () => {
  it('are written to the data source as series, which end when the alert changes or ends', async () => {
    const world = new World([group], [{ ...source, remote_write_path: '/api/v1/write' }]);
    world.sources.set('up == 0', { labels: { job: 'api' } });
    await world.start();
    await world.time.pass(2 * MINUTE);
    world.sources.set('up == 0');
    await world.time.pass(2 * MINUTE);
    expect(written(world)).toEqual([
      'ALERTS pending ALERTS_FOR_STATE',
      // Firing, and the end of the pending series.
      'ALERTS firing ALERTS_FOR_STATE ALERTS pending',
      // The end of both series.
      'ALERTS firing ALERTS_FOR_STATE',
    ]);
  });

  it('are sent without delay if the data source does not answer the write', async () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    const rules = names.map((alert) => ({ alert, expr: alert }));
    const world = new World(
      [{ ...group, rules }],
      [{ ...source, remote_write_path: '/api/v1/write', max_concurrent: 1 }],
    );
    const alertmanager = world.alertmanager('am:9095');
    for (const name of names) world.sources.set(name, { labels: {} });
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/write`, () => new Promise(() => undefined));
    await world.start();
    while (alertmanager.alerts.length === 0) await world.time.pass(1_000);
    await world.time.pass(5_000);
    expect(alertmanager.alerts.map((alert) => labelsOf(alert)['alertname'])).toEqual(names);
    expect(world.log.at('warn')).toContainEqual(expect.stringContaining('could not be written'));
  });

  it('are written before rules that read them are evaluated', async () => {
    const rules = [
      { alert: 'Down', expr: 'up == 0' },
      { alert: 'Reader', expr: 'ALERTS' },
    ];
    const world = new World([{ ...group, rules }], [{ ...source, remote_write_path: '/api/v1/write' }]);
    world.sources.set('up == 0', { labels: { job: 'api' } });
    const order: string[] = [];
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/write`, async () => {
      await new Promise<void>((resolve) => void world.time.after(100, resolve));
      order.push(`written after ${world.sources.requests.length} requests`);
      return { status: 204, body: '' };
    });
    await world.start();
    await world.time.pass(MINUTE);
    expect(order).toEqual(['written after 2 requests']);
    expect(world.sources.requests).toHaveLength(3);
  });

  it('are missing in a data source without remote write, so rules that read them cause a warning', async () => {
    const inhibitor = { alert: 'InfoInhibitor', expr: 'ALERTS{severity="info"} == 1' };
    const world = new World([{ ...group, rules: [...group.rules, inhibitor] }], [source]);
    await world.start();
    expect(JSON.stringify(world.log)).toContain(
      'InfoInhibitor: reads ALERTS, but the alerts of this scheduler are not written to the data source main; set its remote_write_path',
    );
  });

  it('are left to the data source with --rules.alerting-only, and so are recording rules', async () => {
    const inhibitor = { alert: 'InfoInhibitor', expr: 'ALERTS{severity="info"} == 1' };
    const recording = { record: 'a:b', expr: 'sum(up)' };
    const groups = [
      { ...group, rules: [recording, inhibitor] },
      { ...group, name: 'recordings', rules: [recording] },
    ];
    const world = new World(groups, [source]);
    await world.start({ isAlertingOnly: true });
    await world.time.pass(MINUTE);
    expect(world.sources.requests).toHaveLength(1);
    expect(world.log.at('warn')).toEqual([]);
  });
});
