import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { SOURCE_URL, World } from '../testing/world.ts';

it('names rules over metrics that their data source does not have when they are loaded', async () => {
  const rules = [
    { alert: 'Down', expr: 'up == 0' },
    { alert: 'Typo', expr: 'rate(requets_total[5m]) > 1' },
    { alert: 'Gone', expr: 'absent(heartbeat)' },
  ];
  const world = new World([{ name: 'g', interval: '1m', rules }]);
  const body = '{"status":"success","data":["requests_total","up"]}';
  world.sources.overrides.set(`${SOURCE_URL}/api/v1/label/__name__/values`, () =>
    Promise.resolve({ status: 200, body }),
  );
  await world.start({}, { isCheckingMetrics: true });
  expect(world.log.lines.filter(({ level }) => level === 'warn')).toMatchObject([
    {
      message: expect.stringContaining('cannot fire') as string,
      facts: { rules: 1, metrics: 'requets_total' },
    },
  ]);
});

const METRIC_NAMES = '/api/v1/label/__name__/values';
const unreachable = (): Promise<never> => Promise.reject(new AppError('unavailable', 'connection refused'));

it('does not ask an unreachable data source about groups that only have absent() rules', async () => {
  const world = new World([{ name: 'g', rules: [{ alert: 'Gone', expr: 'absent(heartbeat)' }] }]);
  world.sources.overrides.set(SOURCE_URL + METRIC_NAMES, unreachable);
  await world.start({}, { isCheckingMetrics: true });
  // An answer that nobody waits for would be an unhandled rejection, which ends the process.
  expect(world.sources.requests).toEqual([]);
});

it('names missing metrics of a data source even if another one is unreachable', async () => {
  const sources = ['down', 'up'].map((name) => ({ name, type: 'prometheus', url: `http://${name}` }));
  const world = new World([], sources);
  const rules = [{ alert: 'Typo', expr: 'requets_total > 1' }];
  const text = JSON.stringify({ groups: [{ name: 'g', rules }] });
  world.setRules({ file: 'a.yml', dataSource: 'down', text }, { file: 'b.yml', dataSource: 'up', text });
  world.sources.overrides.set(`http://down${METRIC_NAMES}`, unreachable);
  world.sources.overrides.set(`http://up${METRIC_NAMES}`, () =>
    Promise.resolve({ status: 200, body: '{"status":"success","data":["up"]}' }),
  );
  await world.start({}, { isCheckingMetrics: true });
  expect(world.log.lines.filter(({ level }) => level === 'warn')).toMatchObject([
    { facts: { rules: 1, metrics: 'requets_total' } },
  ]);
});
