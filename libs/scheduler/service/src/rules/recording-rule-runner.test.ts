import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { encodeWriteRequest } from '../sources/remote-write.ts';
import { SOURCE_URL, World } from '../testing/world.ts';

const MINUTE = 60_000;
const source = { name: 'main', type: 'prometheus', url: SOURCE_URL, remote_write_path: '/api/v1/write' };
const perJob = { record: 'job:errors:sum', expr: 'sum by (job) (errors)', labels: { team: 'web' } };
const provisioned = {
  uid: 'errors',
  title: 'Errors',
  data: [
    {
      refId: 'A',
      datasourceUid: 'main',
      relativeTimeRange: { from: 600, to: 0 },
      model: { expr: 'errors', instant: true },
    },
    { refId: 'B', datasourceUid: '__expr__', model: { type: 'math', expression: '$A * 100' } },
  ],
  labels: { team: 'web' },
  record: { metric: 'errors:percent', from: 'B' },
};

/** The readable strings in each write request, which is not compressed. */
const written = (world: World): readonly (readonly string[])[] =>
  world.sources.requests
    .filter(({ url }) => url.endsWith('/api/v1/write'))
    .map(({ body }) => body.match(/[a-z_:]{3,}/g) ?? []);

describe('a recording rule', () => {
  it('of Prometheus writes to its data source, and marks the end of series', async () => {
    const world = new World([{ name: 'g', interval: '1m', rules: [perJob] }], [source]);
    world.sources.set(perJob.expr, { labels: { job: 'api' } }, { labels: { job: 'shop' } });
    await world.start();
    await world.time.pass(MINUTE);
    world.sources.set(perJob.expr, { labels: { job: 'api' } });
    await world.time.pass(2 * MINUTE);
    const series = (job: string): readonly string[] => [
      '__name__',
      'job:errors:sum',
      'job',
      job,
      'team',
      'web',
    ];
    expect(written(world)).toEqual([
      [...series('api'), ...series('shop')],
      [...series('api'), ...series('shop')],
      series('api'),
    ]);
  });

  it('of Grafana writes the result of its expressions', async () => {
    const world = new World([], [source]);
    const groups = [{ orgId: 1, name: 'web', folder: 'Infra', interval: '1m', rules: [provisioned] }];
    const text = JSON.stringify({ apiVersion: 1, groups });
    world.files = { ...world.files, provisioning: [{ file: 'errors.yml', text }] };
    world.sources.set('errors', { labels: { job: 'api' }, value: '0.5' });
    await world.start();
    await world.time.pass(MINUTE);
    expect(written(world)).toEqual([['__name__', 'errors:percent', 'job', 'api', 'team', 'web']]);
  });
});

it('samples are encoded exactly as a recorded request that Prometheus 2.42 accepted', () => {
  const labels = LabelSet.fromObject({ __name__: 'a', b: 'c' });
  expect(Buffer.from(encodeWriteRequest([{ labels, value: 1 }], 1000)).toString('hex')).toBe(
    '27f426000a250a0d0a085f5f6e616d655f5f1201610a060a0162120163120c09000000000000f03f10e807',
  );
});
