import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const status = {
  cluster: {
    status: 'ready',
    name: 'am-0',
    peers: [
      { name: 'am-1', address: '10.0.0.2:9094' },
      { name: 'am-0', address: '10.0.0.1:9094' },
    ],
  },
  config: { original: 'route: {}\n' },
  uptime: '2026-11-22T00:00:00.000Z',
  versionInfo: { version: '1' },
};
const foreign = {
  get: (path: string): Promise<unknown> =>
    path === 'status'
      ? Promise.resolve(status)
      : Promise.reject(new AppError('not-found', '404', { facts: { isAnswer: true } })),
};
const member = { isSelf: false, isTocsin: true, isAbsent: false };
const own = {
  name: 'am-0',
  status: 'ready',
  position: 0,
  members: [
    { ...member, name: 'am-0', address: '10.0.0.1:9094', isSelf: true, waitMs: 0 },
    {
      ...member,
      name: 'am-1',
      address: '10.0.0.2:9094',
      waitMs: 15_000,
      roundTripMs: 0.42,
      propagationMs: 12.3,
      clockSkewMs: -1520,
      configurationHash: 'beefbeefbeef',
    },
    { ...member, name: '01J', address: '[fd00::3]:9094', isTocsin: false, waitMs: 30_000 },
  ],
  version: '1',
  configurationHash: 'cafecafecafe',
  alerts: { count: 240, hash: '00000000000000ff' },
  findings: [{ check: 'clock-skew', severity: 'error', seen: ['x'], fix: 'y' }],
};
const client = {
  get: (path: string): Promise<unknown> => Promise.resolve(path === 'status' ? status : own),
};

it('cluster show lists the members of a Prometheus Alertmanager, as amtool does with -o extended', async () => {
  for (const output of ['simple', 'extended'])
    expect((await ran(['cluster', 'show', '-o', output], { client: foreign })).printed).toEqual([
      'Cluster Status:  ready',
      'Node Name:       am-0',
      '',
      'Address        Name',
      '10.0.0.1:9094  am-0  ',
      '10.0.0.2:9094  am-1  ',
    ]);
  expect(JSON.parse((await ran(['cluster', '-ojson'], { client: foreign })).printed[0] ?? '')).toEqual(
    status.cluster,
  );
});

it('cluster show adds waits, round trips, clocks and hashes for Tocsin replicas, sorted by position', async () => {
  const { printed } = await ran(['cluster'], { client });
  expect(printed).toEqual([
    'Cluster Status:  ready',
    'Node Name:       am-0',
    '',
    '#  Member  At              Kind     Waits  Trip   News  Clock  Config',
    '0  am-0    10.0.0.1:9094   self     0ms    -      -     -      cafeca',
    '1  am-1    10.0.0.2:9094   tocsin   15s    0.4ms  12ms  -1.5s  beefbe',
    '2  01J     [fd00::3]:9094  foreign  30s    -      -     -      -',
    '',
    'Alerts firing for a minute: 240 (hash 00000000000000ff)',
    'Problems: clock-skew; run tocsin doctor for details',
  ]);
  expect(JSON.parse((await ran(['cluster', '-ojson'], { client })).printed[0] ?? '')).toEqual({
    ...status.cluster,
    tocsin: own,
  });
});

it('config show prints the configuration, and the version with -o extended', async () => {
  expect((await ran(['config'], { client })).printed).toEqual(['route: {}\n']);
  expect((await ran(['config', 'show', '-oextended'], { client })).printed).toEqual([
    'route: {}\n',
    'version 1',
    'uptime 2026-11-22T00:00:00.000Z',
  ]);
  expect(JSON.parse((await ran(['config', '-ojson'], { client })).printed[0] ?? '')).toEqual(status);
});
