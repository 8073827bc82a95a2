import { expect, it } from 'vitest';
import { World } from '../testing/world.ts';

it('warns once about invalid PromQL for a Prometheus data source, and still loads the rules', async () => {
  const sources = ['prometheus', 'loki'].map((type) => ({ name: type, type, url: `http://${type}` }));
  const world = new World([], sources);
  const rules = Array.from({ length: 30 }, (_, index) => ({ alert: `A${index}`, expr: 'rate(up) > 1' }));
  const text = JSON.stringify({ groups: [{ name: 'g', rules }] });
  world.setRules(
    { file: 'a.yml', dataSource: 'prometheus', text },
    { file: 'b.yml', dataSource: 'loki', text },
  );
  await world.start();
  await world.time.pass(100);
  const lines = world.log.lines;
  expect(lines.filter(({ level }) => level === 'error')).toEqual([]);
  expect(lines.filter(({ message }) => message === 'Loaded the rules')).toMatchObject([
    { facts: { groups: 2 } },
  ]);
  expect(lines.filter(({ message }) => message.includes('not valid PromQL'))).toMatchObject([
    {
      level: 'warn',
      facts: { queries: 30, first: expect.stringContaining('group "g": A0: invalid PromQL') as string },
    },
  ]);
});

it('warns about a range query that is not reduced and an invalid template, and still loads the rule', async () => {
  const world = new World([], [{ name: 'main', type: 'prometheus', url: 'http://main' }]);
  const data = [
    { refId: 'A', datasourceUid: 'main', relativeTimeRange: { from: 60, to: 0 }, model: { expr: 'up' } },
  ];
  const rules = [{ uid: 'r', title: 'R', condition: 'A', data, annotations: { summary: '{{ .Value' } }];
  const text = JSON.stringify({ apiVersion: 1, groups: [{ name: 'g', folder: 'F', rules }] });
  world.files = { ...world.files, provisioning: [{ file: 'a.json', text }] };
  await world.start();
  await world.time.pass(100);
  expect(world.log.lines.filter(({ message }) => /Loaded the rules|cannot work/.test(message))).toMatchObject(
    [
      { facts: { groups: 1 } },
      {
        level: 'warn',
        facts: { faults: 2, first: expect.stringMatching(/range query.*annotation summary/) as string },
      },
    ],
  );
});
