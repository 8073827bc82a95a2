/**
 * Goal: `tocsin doctor` finds exactly the mistake in each misconfigured cluster, and nothing in a healthy
 * one.
 *
 * Method: complete alertmanagers in the virtual world, with one change in each case. Like the command, the
 * test calls their API and examines them from another machine.
 */
import { outsider, type LinkSealing, type Resolver } from '@tocsin/cluster-core';
import { VirtualThread } from '@tocsin/cluster-core/testing';
import {
  checkNames,
  diagnose,
  type CheckName,
  type Diagnosis,
  type FreshReport,
  type Server,
} from '@tocsin/doctor';
import { AppError, withTimeout, type ByteStream, type HostPort } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { expect, it } from 'vitest';
import type { SetUp } from './world/alertmanager-process.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { Universe, type Topology } from './world/universe.ts';

const REPLICAS = 3;
const address = (index: number): HostPort => `10.0.0.${index + 1}:9094`;
const allAddresses = Array.from({ length: REPLICAS }, (_, index) => address(index));

interface Case {
  readonly expected: CheckName | undefined;
  /** Settings for each replica. */
  readonly setUps?: readonly SetUp[];
  readonly topology?: Partial<Topology>;
  /** Called before the start. */
  readonly prepare?: (universe: Universe) => void;
  /** Called after all replicas have settled. */
  readonly disturb?: (universe: Universe) => void;
  /** Replicas to query over HTTP; all if missing. */
  readonly asked?: readonly number[];
  readonly seen?: RegExp;
}

const names = (known: Readonly<Record<string, readonly string[]>>): Resolver => ({
  resolve: (host) => {
    const ips = known[host];
    return ips === undefined
      ? Promise.reject(new Error(`getaddrinfo ENOTFOUND ${host}`))
      : Promise.resolve(ips);
  },
});
const ips = allAddresses.map((each) => each.split(':')[0] ?? '');
const all = (setUp: SetUp): readonly SetUp[] => allAddresses.map(() => setUp);
const only = (index: number, setUp: SetUp): readonly SetUp[] =>
  allAddresses.map((_, each) => (each === index ? setUp : {}));

const AGO = new Date(1_795_300_000_000 - 3_600_000).toISOString();
const LATER = new Date(1_795_300_000_000 + 3_600_000).toISOString();
const alert = { labels: { alertname: 'DiskFull' }, startsAt: AGO, endsAt: LATER };
const OTHER_CONFIGURATION = 'route: {receiver: x}\nreceivers: [{name: x}]\n';
const withTenants = (files: Readonly<Record<string, string>>): SetUp => ({
  tenants: {
    folder: '/tenants',
    readTemplates: () => Promise.resolve([]),
    list: () =>
      Promise.resolve(
        Object.entries(files).map(([tenant, text]) => ({
          tenant,
          path: `${tenant}.yml`,
          read: () => Promise.resolve(text),
        })),
      ),
  },
});
/** Two clusters of two. The second one still lists an address that now belongs to the first. */
const twoClusters = (configuration: string | undefined): readonly SetUp[] => [
  ...[0, 1].map(() => ({ cluster: { peers: [0, 1].map(address) } })),
  ...[2, 3].map(() => ({
    cluster: { peers: [1, 2, 3].map(address) },
    ...(configuration && { configuration }),
  })),
];
/** A server that answers every connection with this text. */
const speaker =
  (at: HostPort, words: string | undefined) =>
  ({ world, network }: Universe): void => {
    const thread = new VirtualThread(world, at);
    network.streams(thread, at).onStream((stream) =>
      stream.on({
        onBytes: () => {
          if (words !== undefined) stream.write(encodeUtf8(words));
          stream.end();
        },
        onEnd: () => undefined,
      }),
    );
  };

/** A fake for shared keys: each message begins with the key, and others are rejected. */
const keyed = (key: number): LinkSealing => {
  const sealed = (bytes: Uint8Array): Uint8Array => Uint8Array.of(key, ...bytes);
  return {
    overheadBytes: 1,
    packets: (link) => ({
      ...link,
      send: (to, packet) => link.send(to, sealed(packet)),
      onPacket: (receive) =>
        link.onPacket((packet, from) => {
          if (packet[0] === key) receive(packet.subarray(1), from);
        }),
    }),
    streams: (link) => ({
      ...link,
      dial: async (to, timeoutMs) => keyedStream(await link.dial(to, timeoutMs), key),
      onStream: (accept) => link.onStream((stream) => accept(keyedStream(stream, key))),
    }),
  };
};
const keyedStream = (stream: ByteStream, key: number): ByteStream => {
  let isOpen = false;
  return {
    remote: stream.remote,
    write: (bytes) => stream.write(Uint8Array.of(key, ...bytes)),
    end: () => stream.end(),
    destroy: () => stream.destroy(),
    on: ({ onBytes, onEnd }) =>
      stream.on({
        onBytes: (bytes) => {
          if (!isOpen && bytes[0] !== key) return stream.destroy();
          onBytes(isOpen ? bytes : bytes.subarray(1));
          isOpen = true;
        },
        onEnd,
      }),
  };
};

/** Pauses a replica again and again, and lets it run for `runMs` in between. */
function starve({ alertmanagers, world }: Universe, index: number, pauseMs: number, runMs: number): void {
  const pause = (): void => {
    alertmanagers[index]?.pause();
    world.timers.after(pauseMs, () => {
      alertmanagers[index]?.resume();
      world.timers.after(runMs, pause);
    });
  };
  pause();
}

const cases: Readonly<Record<string, Case>> = {
  'a healthy cluster': { expected: undefined },
  'a healthy cluster with one name for all, and a label': {
    expected: undefined,
    setUps: all({ cluster: { peers: ['am:9094'], label: 'prod' }, resolver: names({ am: ips }) }),
  },
  'a healthy cluster whose peers are SRV records': {
    expected: undefined,
    setUps: all({
      cluster: { peers: ['_cluster._tcp.am'] },
      resolver: { ...names({}), resolveService: () => Promise.resolve(allAddresses) },
    }),
  },
  'a healthy cluster with one database': {
    expected: undefined,
    topology: { isStoreShared: true },
  },
  'a peer whose name does not resolve': {
    expected: 'peer-unreachable',
    setUps: only(1, { cluster: { peers: [address(0), 'alertmanger:9094'] }, resolver: names({}) }),
    seen: /am-1: alertmanger:9094 has no address \(getaddrinfo ENOTFOUND alertmanger\)/,
  },
  'a name that resolves only to the own address of each replica': {
    expected: 'split',
    setUps: ips.map((ip) => ({ cluster: { peers: ['am:9094'] }, resolver: names({ am: [ip] }) })),
    seen: /^am-0 is the only member; --cluster.peer leads to 10.0.0.1:9094$/m,
  },
  'a name that still resolves to the address of a removed replica': {
    expected: 'peer-unreachable',
    setUps: all({ cluster: { peers: ['am:9094'] }, resolver: names({ am: [...ips, '10.0.0.77'] }) }),
    seen: /am-0: (?:nothing listens on|no connection to) 10.0.0.77:9094/,
  },
  'a replica that does not run': {
    expected: 'peer-unreachable',
    disturb: ({ alertmanagers }) => alertmanagers[2]?.crash(),
    asked: [0, 1],
    seen: /am-0: nothing listens on 10.0.0.3:9094/,
  },
  'a firewall that blocks one replica': {
    expected: 'peer-unreachable',
    prepare: ({ network }) => network.partition([address(2)], [address(0), address(1)]),
    seen: /am-0: no connection to am-2 \(10.0.0.3:9094\)/,
  },
  'a replica that is paused': {
    expected: 'replica-paused',
    disturb: ({ alertmanagers }) => alertmanagers[2]?.pause(),
    asked: [0, 1],
    seen: /^10.0.0.3:9094 accepts connections but does not answer$/,
  },
  'a replica that is short of CPU': {
    expected: 'replica-paused',
    disturb: (universe) => starve(universe, 2, 2_700, 20),
    asked: [0],
    seen: /^am-2 is short of CPU: it pauses again and again, for up to [23].\d s$/,
  },
  'a replica that has paused once': {
    expected: undefined,
    disturb: ({ alertmanagers, world }) => {
      world.timers.after(25_000, () => alertmanagers[2]?.pause());
      world.timers.after(28_000, () => alertmanagers[2]?.resume());
    },
  },
  'the web port given as the cluster port': {
    expected: 'peer-unreachable',
    setUps: only(0, { cluster: { peers: [address(1), address(2), '10.0.0.2:9093'] } }),
    prepare: speaker('10.0.0.2:9093', 'HTTP/1.1 400 Bad Request\r\n\r\n'),
    seen: /am-0: a web server answers on 10.0.0.2:9093/,
  },
  'a missing label on one replica': {
    expected: 'peer-settings',
    setUps: allAddresses.map((_, index) => ({ cluster: { label: index === 1 ? '' : 'prod' } })),
    seen: /am-0, am-2: --cluster.label="prod"\nam-1: --cluster.label=""/,
  },
  'a healthy cluster with shared keys': { expected: undefined, setUps: all({ sealing: keyed(200) }) },
  'a replica without the key of the others': {
    expected: 'peer-settings',
    setUps: allAddresses.map((_, index) => (index === 1 ? {} : { sealing: keyed(200) })),
    seen: /am-0, am-2: with encryption\nam-1: without encryption/,
  },
  'a replica with another key': {
    expected: 'peer-settings',
    setUps: allAddresses.map((_, index) => ({ sealing: keyed(index === 1 ? 201 : 200) })),
    seen: /am-0: connections are closed without an answer by am-1 \(10.0.0.2:9094\)/,
  },
  'a member that rejects connections and whose API is not queried': {
    expected: 'peer-settings',
    setUps: only(2, { cluster: { label: 'prod' } }),
    asked: [0, 1],
    seen: /am-0: connections are closed without an answer by 10.0.0.3:9094/,
  },
  'a replica that advertises 127.0.0.1': {
    expected: 'advertise-address',
    setUps: only(1, { cluster: { advertiseAddress: '127.0.0.1:9094' } }),
    seen: /am-1 advertises 127.0.0.1:9094/,
  },
  'a replica that advertises the address of its container': {
    expected: 'advertise-address',
    setUps: only(1, { cluster: { advertiseAddress: '172.17.0.2:9094' } }),
    seen: /(?:advertises|cannot reach) am-1 \(172.17.0.2:9094\)/,
  },
  'UDP blocked in one direction': {
    expected: 'udp-blocked',
    prepare: ({ network }) => network.dropPackets(address(0), address(1)),
    seen: /^packets \(UDP\) do not pass between am-0 and am-1 \(10.0.0.2:9094\); connections \(TCP\) do$/,
  },
  'a clock that is five seconds ahead': {
    expected: 'clock-skew',
    prepare: ({ alertmanagers }) => {
      const [, , last] = alertmanagers;
      if (last !== undefined) last.skewMs = 5000;
    },
    seen: /^the clock of am-2 is 5.0 s ahead of that of am-\d$/,
  },
  'a replica with another configuration': {
    expected: 'configuration',
    setUps: only(1, { configuration: OTHER_CONFIGURATION }),
    seen: /am-0, am-2: configuration \w+\nam-1: configuration \w+/,
  },
  'a Prometheus that sends to one replica only': {
    expected: undefined,
    disturb: ({ alertmanagers }) => void alertmanagers[0]?.post('/api/v2/alerts', [alert]),
  },
  'one of two Prometheus servers without a heartbeat': {
    expected: 'heartbeat',
    disturb: ({ alertmanagers }) =>
      void alertmanagers[0]?.post('/api/v2/alerts', [
        { labels: { alertname: 'Watchdog' }, generatorURL: 'http://a:9090/graph' },
        { labels: { alertname: 'DiskFull' }, generatorURL: 'http://b:9090/graph' },
      ]),
    seen: /^[^:]*: no heartbeat comes from http:\/\/b:9090$/,
  },
  'a login for the API, but unencrypted gossip': {
    expected: 'alert-exchange',
    setUps: all({ cluster: { exchangesAlerts: false } }),
    seen: /^am-0 does not exchange alerts .*\nam-1 .*\nam-2 /,
  },
  'a Prometheus that sends to one of several replicas that do not exchange alerts': {
    expected: 'alerts',
    setUps: all({ cluster: { exchangesAlerts: false } }),
    disturb: ({ alertmanagers }) => void alertmanagers[0]?.post('/api/v2/alerts', [alert]),
    seen: /am-0: 1 alert .*\nam-1, am-2: 0 alerts/,
  },
  'two replicas that share a database and cannot reach each other': {
    expected: 'split',
    topology: { isStoreShared: true },
    setUps: all({ cluster: { peers: [] } }),
    prepare: ({ network }) => network.partition([address(0)], [address(1), address(2)]),
    asked: [0],
    seen: /am-0 does not see am-1 \(10.0.0.2:9094\), which uses the same database/,
  },
  'a database that rejects rows': {
    expected: 'database',
    topology: { isStoreShared: true },
    disturb: ({ database }) => void (database.mode = 'refuses'),
    seen: /^am-0 cannot use its database: .+\nam-1 /,
  },
  'a healthy cluster with receivers and tenants, asked through one replica': {
    expected: undefined,
    topology: { receivers: 2 },
    setUps: all(withTenants({ shop: OTHER_CONFIGURATION })),
    asked: [1],
  },
  'a receivers replica that was never used and does not run': {
    expected: 'receivers-unreachable',
    topology: { receivers: 2 },
    disturb: ({ receivers }) => receivers[1]?.crash(),
    seen: /^am-0, am-1, am-2: cannot reach 10.0.1.2:9098: /,
  },
  'a name for the receivers that has no address': {
    expected: 'receivers-unreachable',
    setUps: all({ resolveReceivers: () => Promise.resolve([]) }),
    seen: /no receivers replica was found in DNS$/,
  },
  'a rate limit that holds notifications back': {
    expected: 'notifications-waiting',
    setUps: all({
      configuration: `route: {receiver: x, group_by: [alertname], group_wait: 1s, group_interval: 2h}
receivers: [{name: x, rate_limit: 1/1h, webhook_configs: [{url: 'http://sink/notes'}]}]`,
    }),
    disturb: ({ alertmanagers }) =>
      void alertmanagers[0]?.post(
        '/api/v2/alerts',
        ['a', 'b', 'c', 'd', 'e'].map((alertname) => ({ labels: { alertname } })),
      ),
    seen: /am-0.*: x\/webhook\[0\] has \d notifications in its queue/,
  },
  'a tenant whose file is missing on a replica that is not asked': {
    expected: 'configuration',
    setUps: [0, 1, 2].map((index) => withTenants(index === 2 ? {} : { shop: OTHER_CONFIGURATION })),
    asked: [0],
    seen: /^tenant shop on am-0, am-1: configuration \w+\ntenant shop on am-2: does not exist$/,
  },
  'a tenant with an invalid file': {
    expected: 'configuration-invalid',
    setUps: all(withTenants({ shop: 'route: {}' })),
    seen: /^am-0, am-1, am-2: tenant shop: /,
  },
  'alerts whose routes lead to no integration': {
    expected: 'no-integrations',
    setUps: all({ configuration: OTHER_CONFIGURATION }),
    disturb: ({ alertmanagers }) => void alertmanagers[0]?.post('/api/v2/alerts', [alert]),
    seen: /^am-0, am-1, am-2: alerts are firing/,
  },
  'containers with the same address behind the published ports of two hosts': {
    expected: 'advertise-address',
    topology: { alertmanagers: 2 },
    setUps: all({ cluster: { advertiseAddress: '172.17.0.2:9094' } }),
    asked: [0],
    seen: /^am-0 and am-1 advertise 172.17.0.2:9094$/,
  },
  'two clusters that have merged': {
    expected: 'two-clusters',
    topology: { alertmanagers: 4 },
    setUps: twoClusters(OTHER_CONFIGURATION),
    asked: [0],
    seen: /^am-0, am-1 list the same peers .*\nam-2, am-3 list the same peers /,
  },
  'a healthy cluster whose replicas list only some of their peers': {
    expected: undefined,
    topology: { alertmanagers: 4 },
    setUps: twoClusters(undefined),
  },
  'new replicas with another configuration that the old ones do not list yet': {
    expected: 'configuration',
    topology: { alertmanagers: 4 },
    setUps: twoClusters(undefined).map((each, index) =>
      index < 2 ? each : { configuration: OTHER_CONFIGURATION },
    ),
  },
  'a healthy cluster on Redis': { expected: undefined, topology: { onBus: true } },
  'a Redis that does not run': {
    expected: 'bus-unreachable',
    topology: { onBus: true },
    disturb: ({ bus }) => bus?.become('away'),
    seen: /^am-0, am-1, am-2: cannot use Redis: /,
  },
  'replicas that are not configured as peers': {
    expected: 'split',
    setUps: only(0, { cluster: { peers: [] } }).map((each, index) =>
      index === 0 ? each : { cluster: { peers: [address(3 - index)] } },
    ),
    seen: /separate cluster: am-0\nseparate cluster: am-1, am-2/,
  },
};

it.each(Object.entries(cases))('%s', async (_, each) => {
  const { findings, verdict } = await withoutRealWorld(() => diagnosisOf(each));
  expect(findings.map(({ check }) => check)).toEqual(each.expected === undefined ? [] : [each.expected]);
  if (each.seen !== undefined) expect(findings[0]?.seen.join('\n')).toMatch(each.seen);
  expect(verdict).toBe(findings.every(({ severity }) => severity === 'notice') ? 'healthy' : 'unhealthy');
});

it('a running replica reports the problem in its log and its metrics until it is fixed', () =>
  withoutRealWorld(async () => {
    const universe = universeOf({});
    const { world, network, trace, alertmanagers } = universe;
    const found = (check: CheckName): readonly unknown[] =>
      alertmanagers.map(({ meter }) => meter.value({ name: 'tocsin_cluster_findings' }, { check }));
    network.dropPackets(address(0), address(1));
    universe.start();
    await world.run(60_000);
    expect(found('udp-blocked')).toEqual([1, 1, 0]);
    const warnings = trace.lines.filter(({ text }) => text.includes('Cluster check found a problem'));
    expect(warnings.map(({ node }) => node).sort()).toEqual(['am-0', 'am-1']);
    expect(warnings[0]?.text).toMatch(/^WARN .*"check":"udp-blocked".*"fix":"Allow UDP as well as TCP/);
    network.heal();
    await world.run(60_000);
    expect(found('udp-blocked')).toEqual([0, 0, 0]);
  }));

/** The checks that are above 0 in `tocsin_cluster_findings` of any running replica. */
const reportedBy = ({ alertmanagers }: Universe): readonly CheckName[] =>
  checkNames.filter((check) =>
    alertmanagers.some(
      ({ meter, state }) =>
        state === 'up' && (meter.value({ name: 'tocsin_cluster_findings' }, { check }) ?? 0) > 0,
    ),
  );

it.each([
  'a Prometheus that sends to one of several replicas that do not exchange alerts',
  'a receivers replica that was never used and does not run',
  'a tenant whose file is missing on a replica that is not asked',
  'containers with the same address behind the published ports of two hosts',
  'two clusters that have merged',
  'a Redis that does not run',
])('a running replica finds by itself: %s', (name) =>
  withoutRealWorld(async () => {
    const each = cases[name];
    const universe = await disturbed(each ?? {});
    await universe.world.run(each?.expected === 'alerts' ? 200_000 : 15_000);
    expect(reportedBy(universe)).toEqual([each?.expected]);
    const page = await universe.alertmanagers[0]?.get('/api/v2/tocsin/cluster');
    expect(page?.body).toContain(`"check":"${each?.expected}"`);
  }),
);

it.each([
  { starved: [2], pauseMs: 2_700, runMs: 3 },
  { starved: [0], pauseMs: 4_100, runMs: 150 },
  { starved: [1], pauseMs: 12_000, runMs: 5 },
  { starved: [0, 1, 2], pauseMs: 2_300, runMs: 40 },
])('blames neither network nor clocks while replicas $starved pause for $pauseMs ms at a time', (rhythm) =>
  withoutRealWorld(async () => {
    const universe = await disturbed({});
    const found = new Set<CheckName>();
    for (const index of rhythm.starved) starve(universe, index, rhythm.pauseMs + 170 * index, rhythm.runMs);
    for (let round = 0; round < 60; round++) {
      await universe.world.run(3_000);
      // The console shows a finding at once, whereas logs and metrics wait until it lasts.
      for (const replica of universe.alertmanagers)
        void replica.get('/api/v2/tocsin/cluster?replicas=all').then((page) => {
          for (const check of checkNames)
            if (typeof page?.body === 'string' && page.body.includes(`"check":"${check}"`)) found.add(check);
        });
    }
    expect([...found].filter((check) => check !== 'replica-paused')).toEqual([]);
    expect(reportedBy(universe)).toContain('replica-paused');
  }),
);

it('reports nothing while alerts come and go and the replicas restart one after the other', () =>
  withoutRealWorld(async () => {
    const universe = await disturbed({ topology: { isStoreShared: true, receivers: 2 } });
    const { alertmanagers, receivers, world } = universe;
    let second = 0;
    const run = async (seconds: number): Promise<void> => {
      for (const end = second + seconds; second < end; second++) {
        const endsAt = new Date(world.clock.wall() + 20_500).toISOString();
        const posted = [{ labels: { alertname: 'Busy', number: `${second}` }, startsAt: AGO, endsAt }];
        for (const each of alertmanagers) void each.post('/api/v2/alerts', posted);
        await world.run(1_000);
        expect(reportedBy(universe)).toEqual([]);
      }
    };
    await run(200);
    const diagnoses: Promise<Diagnosis>[] = [];
    for (const process of [...alertmanagers, ...receivers]) {
      process.crash();
      diagnoses.push(diagnoseFrom(universe, [0, 1, 2]));
      await run(7);
      process.start();
    }
    await run(30);
    for (const { findings } of await Promise.all(diagnoses)) expect(findings).toEqual([]);
    await run(300);
    const last = diagnoseFrom(universe, [0]);
    await run(2);
    const { unchecked, verdict } = await last;
    expect([verdict, unchecked]).toEqual(['healthy', []]);
  }));

it('does not call a cluster healthy if a member gave no report', async () => {
  const { unchecked, verdict } = await withoutRealWorld(() =>
    diagnosisOf({ setUps: all({ cluster: { exchangesAlerts: false } }), asked: [0] }),
  );
  expect(verdict).toBe('incomplete');
  expect(unchecked).toEqual([{ what: 'member am-1, am-2', why: expect.stringContaining('--url') }]);
});

const FIVE = [0, 1, 2, 3, 4];
const ipOf = (index: number): string => `10.0.0.${index + 1}`;

/** The ways in which five replicas find each other. `isListed` says whether DNS still has a replica. */
const discoveries: Readonly<
  Record<
    string,
    (isListed: (index: number) => boolean) => Pick<Case, 'topology'> & { readonly setUp?: SetUp }
  >
> = {
  'a list of addresses': () => ({}),
  'a list of names': (isListed) => ({
    setUp: {
      cluster: { peers: FIVE.map((index) => `am-${index}:9094`) },
      resolver: {
        resolve: (host) =>
          names(
            Object.fromEntries(FIVE.filter(isListed).map((index) => [`am-${index}`, [ipOf(index)]])),
          ).resolve(host),
      },
    },
  }),
  'one name for all': (isListed) => ({
    setUp: {
      cluster: { peers: ['am:9094'] },
      resolver: { resolve: () => Promise.resolve(FIVE.filter(isListed).map(ipOf)) },
    },
  }),
  'the database': () => ({ topology: { isStoreShared: true }, setUp: { cluster: { peers: [] } } }),
  'a message bus': () => ({ topology: { onBus: true } }),
};

it.each(Object.entries(discoveries))(
  'forgets replicas that were shut down, but not one that has crashed, if they are found through %s',
  (_, discovery) =>
    withoutRealWorld(async () => {
      const removed = new Set<number>();
      const { setUp, topology } = discovery((index) => !removed.has(index));
      const universe = universeOf({ topology: { alertmanagers: 5, ...topology } });
      const { alertmanagers, world } = universe;
      let starts = 0;
      /** Without `--cluster.peer-name`, a replica has a new name in the cluster after each start. */
      const start = (index: number): void => {
        const replica = alertmanagers[index];
        if (replica === undefined) return;
        replica.setUp = {
          ...setUp,
          cluster: { ...setUp?.cluster, name: `start-${starts++}` },
          settings: { replica: `disk-${index}`, displayName: `host-${index}` },
        };
        replica.start();
      };
      const diagnosis = async (): Promise<Diagnosis> => {
        await world.run(90_000);
        const result = diagnoseFrom(universe, [0]);
        await world.run(20_000);
        return result;
      };
      for (const index of FIVE) start(index);
      await world.run(30_000);

      for (const index of [3, 4]) alertmanagers[index]?.stop(() => removed.add(index));
      expect(await diagnosis()).toMatchObject({ verdict: 'healthy' });

      alertmanagers[0]?.stop(() => start(0));
      await world.run(30_000);
      alertmanagers[1]?.crash();
      start(1);
      expect(await diagnosis()).toMatchObject({ verdict: 'healthy' });

      alertmanagers[2]?.crash();
      await world.run(90_000);
      alertmanagers[1]?.crash();
      start(1);
      expect((await diagnosis()).unchecked).toMatchObject([{ what: 'missing member start-2' }]);
    }),
);

it('reports a configured peer that was shut down only after it has returned and crashed', () =>
  withoutRealWorld(async () => {
    const universe = await disturbed({ disturb: ({ alertmanagers }) => alertmanagers[2]?.stop() });
    expect(reportedBy(universe)).toEqual([]);
    universe.alertmanagers[2]?.start();
    await universe.world.run(3_000);
    universe.alertmanagers[2]?.crash();
    await universe.world.run(60_000);
    expect(reportedBy(universe)).toEqual(['peer-unreachable']);
  }));

it('reports a replica that has left because its main thread hung', async () => {
  const { unchecked } = await withoutRealWorld(async () => {
    const universe = await disturbed({});
    for (const replica of universe.alertmanagers.slice(2)) {
      // No supervisor starts it again.
      replica.start = () => undefined;
      replica.stall('main', 600_000);
    }
    await universe.world.run(60_000);
    const diagnosis = diagnoseFrom(universe, [0]);
    await universe.world.run(20_000);
    return diagnosis;
  });
  expect(unchecked).toMatchObject([{ what: 'missing member am-2' }]);
});

function universeOf(each: Pick<Case, 'topology' | 'setUps'>): Universe {
  const topology = {
    alertmanagers: REPLICAS,
    receivers: 0,
    schedulers: 0,
    isStoreShared: false,
    withCodecs: false,
    ...each.topology,
  };
  const universe = new Universe({ seed: 1, topology, troubles: [] });
  each.setUps?.forEach((setUp, index) => {
    const replica = universe.alertmanagers[index];
    if (replica !== undefined) replica.setUp = setUp;
  });
  return universe;
}

async function disturbed(each: Omit<Case, 'expected'>): Promise<Universe> {
  const universe = universeOf(each);
  const { world } = universe;
  each.prepare?.(universe);
  universe.start();
  await world.run(60_000);
  each.disturb?.(universe);
  await world.run(30_000);
  return universe;
}

async function diagnosisOf(each: Omit<Case, 'expected'>): Promise<Diagnosis> {
  const universe = await disturbed(each);
  const { world } = universe;
  let diagnosis: Diagnosis | undefined;
  void diagnoseFrom(universe, each.asked ?? [0, 1, 2]).then((result) => (diagnosis = result));
  await world.runUntil(() => diagnosis !== undefined, 60_000);
  if (diagnosis === undefined) throw new Error('the diagnosis did not end');
  return diagnosis;
}

function diagnoseFrom(
  { world, network, alertmanagers }: Universe,
  asked: readonly number[],
): Promise<Diagnosis> {
  const thread = new VirtualThread(world, 'doctor');
  const { clock, timers } = thread;
  const here = `10.0.9.9:${40_000 + (Math.floor(world.now / 1000) % 10_000)}`;
  const links = { packets: network.packets(thread, here), streams: network.streams(thread, here) };
  const server = (index: number): Server<FreshReport> => ({
    url: `http://10.0.0.${index + 1}:9093`,
    ask: async () => {
      // A replica that crashes never answers.
      const request = alertmanagers[index]?.get('/api/v2/tocsin/cluster?fresh=true&replicas=all');
      const answer = await withTimeout(timers, 15_000, 'the replica', Promise.resolve(request));
      if (typeof answer?.body !== 'string') throw new AppError('unavailable', 'connection refused');
      return JSON.parse(answer.body) as FreshReport;
    },
  });
  return diagnose(
    {
      servers: () => Promise.resolve({ alertmanagers: asked.map(server), schedulers: [] }),
      examine: outsider({ clock, timers, resolver: names({}), ...links }),
      wait: (ms) => new Promise((resolve) => void timers.after(ms, resolve)),
      wall: () => clock.wall(),
    },
    { peers: [], label: undefined, waitMs: 10_000, expectsSchedulers: false },
  );
}
