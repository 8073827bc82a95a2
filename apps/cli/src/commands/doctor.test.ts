import type { Examination, PeerProbe } from '@tocsin/cluster-core';
import type { ClusterReport, Diagnosis } from '@tocsin/doctor';
import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import type { AlertmanagerClient } from '../alertmanager-client.ts';
import { ran } from '../testing/run-command.ts';

const NOW = Date.UTC(2026, 10, 22);
const never = (): Promise<never> => Promise.reject(new Error('not expected'));
const served = (get: AlertmanagerClient['get']): AlertmanagerClient => ({ get, post: never, delete: never });

const seen =
  (probes: readonly PeerProbe[]) =>
  (peers: readonly string[], members: readonly string[], label: string): Promise<Examination> =>
    Promise.resolve({
      at: NOW,
      address: '',
      label,
      isEncrypted: false,
      lookups: peers.map((peer) => ({ peer, addresses: [peer] })),
      probes: probes.filter(({ address }) => peers.includes(address) || members.includes(address)),
    });
const there = (address: string): PeerProbe => ({ address, tcp: 'answered', packetMs: 1 });

/** A Prometheus Alertmanager with alerts that have been firing for an hour. */
const other = (name: string, fingerprints: readonly string[]): AlertmanagerClient =>
  served((path) => {
    if (path === '/api/v2/status')
      return Promise.resolve({
        cluster: {
          name,
          status: 'ready',
          peers: [
            { name: 'b', address: '10.0.0.2:9094' },
            { name: 'a', address: '10.0.0.1:9094' },
          ],
        },
        versionInfo: { version: '0.28.0' },
      });
    if (path !== '/api/v2/alerts') return Promise.reject(new AppError('not-found', '404'));
    const [startsAt, endsAt] = [NOW - 3_600_000, NOW + 60_000].map((ms) => new Date(ms).toISOString());
    return Promise.resolve(fingerprints.map((fingerprint) => ({ fingerprint, startsAt, endsAt })));
  });
const both = [there('10.0.0.1:9094'), there('10.0.0.2:9094')];

it('doctor compares Prometheus Alertmanagers regardless of the order of their alerts', async () => {
  const [one, two] = ['00000000000000aa', '0123456789abcdef'];
  const clientAt = (url: string): AlertmanagerClient =>
    url.endsWith('a') ? other('a', [one, two]) : other('b', [two, one]);
  const { code, printed } = await ran(['doctor', '--url=http://a', '--url=http://b'], {
    clientAt,
    examine: seen(both),
  });
  expect(printed.join('\n')).toContain(
    'NOT CHECKED\n  - configuration and notifications of a, b: Prometheus',
  );
  expect(printed.at(-1)).toBe(
    'checked 2 alertmanagers and 2 cluster ports: no problem found, but not everything was checked',
  );
  expect(code).toBe(0);
});

it('doctor exits with 1 and prints what is wrong and what to do, wrapped for a terminal', async () => {
  const clientAt = (url: string): AlertmanagerClient =>
    url.endsWith('a') ? other('a', ['00000000000000aa']) : other('b', []);
  const world = { clientAt, examine: seen(both) };
  const { code, printed, errors } = await ran(['doctor', '--url=http://a', '--url=http://b'], world);
  expect(printed.join('\n')).toContain(
    [
      'ERROR alerts',
      '  - a: 1 alert (hash 00000000000000aa)',
      '  - b: 0 alerts (hash 0000000000000000)',
      '  Fix: Let every Prometheus send to every replica, or encrypt gossip so that replicas exchange',
      '       alerts.',
    ].join('\n'),
  );
  expect(Math.max(...printed.map(({ length }) => length))).toBeLessThanOrEqual(100);
  expect([code, errors]).toEqual([1, []]);
});

it('doctor lists the cluster ports as not checked if nobody could examine them', async () => {
  const { code, printed } = await ran(['doctor', '--url=http://a', '--url=http://b'], {
    clientAt: (url) => other(url.slice(-1), []),
    examine: seen(both.map(({ address }) => ({ address, tcp: 'silent' }))),
  });
  expect(printed.join('\n')).toContain('- cluster ports of a, b: This machine cannot reach them.');
  expect(code).toBe(0);
});

it('doctor queries no alertmanager with --cluster.peer only, and prints everything as JSON', async () => {
  const { code, printed, asked } = await ran(
    ['doctor', '--cluster.peer=10.0.0.1:9094', '--cluster.peer=10.0.0.7:9094', '--cluster.label=x', '-ojson'],
    { examine: seen([there('10.0.0.1:9094'), { address: '10.0.0.7:9094', tcp: 'refused' }]) },
  );
  expect(JSON.parse(printed[0] ?? '')).toMatchObject({
    own: { label: 'x' },
    findings: [{ check: 'peer-unreachable', severity: 'error' }],
  });
  expect([code, asked]).toEqual([1, []]);
});

it('doctor checks no ports of replicas that use Redis or NATS', async () => {
  const member = { address: '', isTocsin: true, isAbsent: false };
  const reportOf = (name: string): unknown => ({
    name,
    status: 'ready',
    position: 0,
    members: ['a', 'b'].map((each) => ({ ...member, name: each, isSelf: each === name })),
    now: NOW,
    version: '1',
    configurationHash: 'cafe',
    alerts: { count: 0, hash: '0' },
    health: { hasDatabase: false, schedulers: [], tenants: [], tenantCount: 1 },
    findings: [],
  });
  const { code, printed } = await ran(['doctor', '--no-schedulers', '--url=http://a', '--url=http://b'], {
    clientAt: (url) => served(() => Promise.resolve(reportOf(url.slice(-1)))),
  });
  expect(printed.at(-1)).toBe('checked 2 alertmanagers and 0 cluster ports: the cluster is healthy');
  expect(code).toBe(0);
});

it('doctor reports services with another secret', async () => {
  const line = '10.0.0.9:9098: the other side does not know this cluster secret';
  const report: ClusterReport = {
    name: 'a',
    status: 'disabled',
    members: [],
    position: 0,
    version: '1',
    configurationHash: '',
    alerts: { count: 0, hash: '' },
    linkErrors: [line],
  };
  const client = served(() => Promise.resolve({ ...report, findings: [] }));
  const { code, printed } = await ran(['doctor', '--url=http://a'], { client, examine: seen([]) });
  expect(printed).toEqual(expect.arrayContaining(['ERROR service-links', `  - a: ${line}`]));
  expect(code).toBe(1);
});

const BARE_REPORT = {
  position: 0,
  findings: [],
  name: 'a',
  status: 'disabled',
  members: [],
  version: '1',
  configurationHash: 'cafe',
  alerts: { count: 0, hash: '' },
};
const answering = (answers: Readonly<Record<string, unknown>>): AlertmanagerClient =>
  served((path) => {
    const answer = answers[path.replace(/\?.*/, '')];
    return answer === undefined ? Promise.reject(new AppError('not-found', '404')) : Promise.resolve(answer);
  });

it('doctor lists what a replica has not reported, and fails for that only with --strict', async () => {
  const client = answering({ '/api/v2/tocsin/cluster': BARE_REPORT });
  const args = ['doctor', '--url=http://a', '--no-schedulers', '-ojson'];
  const { code, printed } = await ran(args, { client });
  expect(JSON.parse(printed[0] ?? '')).toMatchObject({
    verdict: 'incomplete',
    unchecked: [{ what: 'tenants, receivers and notifications of a' }],
  });
  expect([code, (await ran([...args, '--strict'], { client })).code]).toEqual([0, 1]);
});

it.each([
  [[], [], 1, ['schedulers and their rules']],
  [[], ['--no-schedulers'], 0, []],
  [['s-0'], ['--no-schedulers'], 1, ['scheduler s-0']],
])(
  'doctor --strict passes without an answer of a scheduler only if there are none: alerts from %j, flags %j',
  async (schedulers, flags, expectedCode, unchecked) => {
    const health = { hasDatabase: false, schedulers, tenants: [], tenantCount: 1 };
    const client = answering({ '/api/v2/tocsin/cluster': { ...BARE_REPORT, health } });
    const { code, printed } = await ran(['doctor', '--strict', '--url=http://a', '-ojson', ...flags], {
      client,
    });
    expect(JSON.parse(printed[0] ?? '')).toMatchObject({ unchecked: unchecked.map((what) => ({ what })) });
    expect(code).toBe(expectedCode);
  },
);

it.each([
  ['--url', 'alertmanager', { '/api/v2/tocsin/cluster': {} }],
  ['--url', 'alertmanager', { '/api/v2/status': {}, '/api/v2/alerts': {} }],
  ['--scheduler.url', 'scheduler', {}],
])('doctor fails if %s leads to another program', async (flag, kind, answers) => {
  const { code, printed } = await ran(['doctor', `${flag}=http://user:secret@a`], {
    client: answering(answers),
  });
  expect(printed.join('\n')).toContain(`ERROR api-silent\n  - ${kind} http://a: `);
  expect(code).toBe(1);
});

it('doctor reports a rule whose contact point no longer exists', async () => {
  const line = 'rule "Disk": receiver "gone" does not exist';
  const lists = { invalidFiles: [], failingRules: [], alertmanagers: [], unknownRouting: [line] };
  const client = answering({
    '/api/v2/tocsin/cluster': BARE_REPORT,
    '/api/v1/tocsin/status': {
      name: 's',
      isReady: true,
      isEvaluating: true,
      rules: 1,
      rulesHash: '',
      writableSources: [],
      ...lists,
    },
  });
  const args = ['doctor', '--url=http://a', '--scheduler.url=http://s', '--wait=0s'];
  expect((await ran(args, { client })).printed).toEqual(
    expect.arrayContaining(['WARNING rule-routing', expect.stringContaining(line)]),
  );
});

const SCHEDULER = {
  isEvaluating: true,
  unknownRouting: [],
  writableSources: [],
  isReady: true,
  rules: 1,
  rulesHash: 'cafe',
  invalidFiles: [],
  failingRules: [],
  alertmanagers: [{ address: 'a:1' }],
};
async function diagnosisOf(...schedulers: readonly object[]): Promise<Diagnosis> {
  const urls = schedulers.map((_, index) => `--scheduler.url=http://s${index}`);
  const { printed } = await ran(['doctor', '--wait=0s', '-ojson', ...urls], {
    clientAt: (url) =>
      answering({
        '/api/v1/tocsin/status': { ...SCHEDULER, name: url.slice(-2), ...schedulers[Number(url.at(-1))] },
      }),
  });
  return JSON.parse(printed[0] ?? '') as Diagnosis;
}

it('doctor names the tenants of schedulers that have problems', async () => {
  const tenants = [
    { ...SCHEDULER, name: 'b', invalidFiles: ['bad.yml'] },
    { ...SCHEDULER, name: 'c', failingRules: ['y/Bad'] },
    { ...SCHEDULER, name: 'g', alertmanagers: [{ address: 'a:1', error: 'refused' }] },
  ];
  const { checked, findings } = await diagnosisOf({ tenants }, { tenants: tenants.slice(1) });
  expect(Object.fromEntries(findings.map((each) => [each.check, each.seen]))).toEqual({
    'scheduler-delivery': ['s0, s1: tenant g: cannot send alerts to a:1: refused'],
    configuration: ['s0: tenant b: rules cafe', 's1: tenant b: not loaded'],
    'configuration-invalid': ['s0: tenant b: bad.yml'],
    'rules-failing': ['s0, s1: tenant c: y/Bad'],
  });
  expect(checked[0]?.what).toContain('4 rules, delivery of alerts, in 4 tenants');
});

it('doctor keeps its findings short if 1,000 tenants have problems', async () => {
  const failing = { failingRules: ['y/Bad'], alertmanagers: [{ address: 'a:1', error: 'refused' }] };
  const tenants = Array.from({ length: 1000 }, (_, index) => ({
    ...SCHEDULER,
    ...failing,
    name: `t${index}`,
  }));
  const { findings } = await diagnosisOf({ ...failing, tenants });
  expect(findings.map((each) => each.seen.at(-1))).toEqual([
    's0: cannot send alerts to a:1: refused',
    'and 982 more',
  ]);
});

it.each([
  [{ omittedTenants: 'rights' }, /other tenants of s0: Your login/],
  [{ omittedTenants: 'selection' }, /other tenants of s0: .*without --tenant/],
  [{ tenants: [{ ...SCHEDULER, name: 'c', isUnprobed: true }] }, /of tenant c: .*--tenant/],
  [{ tenants: [{ ...SCHEDULER, name: 'c', isReady: false }] }, /rules of tenant c: It is starting/],
])('doctor lists the tenants of a scheduler that it has not checked: %#', async (report, line) => {
  const { unchecked } = await diagnosisOf(report);
  expect(unchecked.map(({ what, why }) => `${what}: ${why}`).join('\n')).toMatch(line);
});

it.each([
  ['Add one with another --url', [], {}, {}],
  ['without --tenant', ['--tenant=c'], {}, {}],
  ['Your login is limited', [], { omitted: 'rights' }, {}],
  ['cannot reach it', [], {}, { error: 'connection refused' }],
])('doctor says why it has not checked a cell: %s', async (why, flags, ofHealth, ofCell) => {
  const health = { hasDatabase: false, schedulers: [], tenants: [], tenantCount: 1, ...ofHealth };
  const others = [{ name: 'two', tenants: 3, ...ofCell }];
  const cell = { name: 'one', revision: 1, tenants: 1, others, stranded: [] };
  const client = answering({ '/api/v2/tocsin/cluster': { ...BARE_REPORT, cell, health } });
  const { printed } = await ran(['doctor', '--wait=0s', '-ojson', ...flags], { client });
  const { unchecked } = JSON.parse(printed[0] ?? '') as Diagnosis;
  expect(unchecked.find(({ what }) => what.endsWith('cell two'))?.why).toContain(why);
});

it('doctor refuses an invalid --wait', async () => {
  const { code, errors } = await ran(['doctor', '--wait=soon']);
  expect([code, errors[0]]).toEqual([2, expect.stringContaining('--wait soon: expected a duration')]);
});

it('doctor prints names instead of IDs, with a suffix if separate replicas report the same name', async () => {
  const reportOf = (id: string, name: string): ClusterReport => ({
    name: id,
    names: { [id]: name },
    status: 'disabled',
    position: 0,
    members: [],
    version: '1',
    configurationHash: 'cafe',
    alerts: { count: 0, hash: '' },
  });
  const reports: Readonly<Record<string, ClusterReport>> = {
    a: reportOf('01JD00ZQ8W5T3N7R9V2XAAAAAA', 'ash'),
    b: reportOf('01JD10ZQ8W5T3N7R9V2XBBBBBB', 'ash'),
    c: reportOf('5854d5eb-f13b-4c6e-9a51-0d2f7c3b8e44', 'cedar'),
  };
  const { printed } = await ran(
    ['doctor', '--wait=0s', '--url=http://a', '--url=http://b', '--url=http://c'],
    {
      clientAt: (url) => served(() => Promise.resolve({ ...reports[url.slice(-1)], findings: [] })),
    },
  );
  expect(printed.join('\n')).toContain('ash-aaaaaa, ash-bbbbbb, cedar');
  expect(printed.join('\n')).not.toMatch(/01JD|f13b/);
});
