/** Tests for all protocols that alertmanagers support, and for HTTP alone. */
import { noTracer } from '@tocsin/kernel';
import { relabelDefaults, relabelRule } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { Delivery } from '../delivery.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import { schedulerDefaults } from '../settings.ts';
import { countingRandom, NOON, RecordedMeter, settled, World } from '../testing/world.ts';
import { HttpAlertmanager } from './http-alertmanager.ts';
import type { HttpAlertmanagerConfig, PostAlerts } from './http-alertmanager.ts';

type Mode = 'accepts' | 'hangs' | 'unreachable';
interface Peer {
  readonly target: string;
  mode: Mode;
  /** `name vVERSION` of the accepted alerts, in order. */
  taken(): readonly string[];
  /** Rejects alerts with this name from now on. */
  refuse(name: string): void;
}

const alertOf = (
  name: string,
  version = 1,
  labels: Readonly<Record<string, string>> = {},
): OutgoingAlert => ({
  key: `${name}${JSON.stringify(labels)}`,
  expiresAt: undefined,
  wire: {
    labels: Object.entries({ alertname: name, ...labels }).map(([label, value]) => ({ name: label, value })),
    annotations: [],
    generatorUrl: String(version),
    startsAt: { seconds: NOON / 1000, nanos: 5_000_000 },
    traceparent: '',
  },
});

function deliver(
  world: World,
  currentAlerts: () => readonly OutgoingAlert[] = () => [],
): [Delivery, RecordedMeter] {
  const meter = new RecordedMeter();
  const settings = { ...schedulerDefaults, queueCapacity: 200_000 };
  const parts = { clock: world.time, timers: world.time, random: countingRandom(), logger: world.log };
  const deps = { ...parts, meter, tracer: noTracer, settings };
  return [new Delivery(world.parts().alertmanagers, currentAlerts, deps), meter];
}

function grpcPeer(world: World, target: string): Peer {
  const fake = world.alertmanager(target);
  const refused = new Set<string>();
  const nameOf = ({ labels }: (typeof fake.alerts)[number]): string =>
    labels.find(({ name }) => name === 'alertname')?.value ?? '';
  fake.rejections = ({ alerts }) =>
    alerts.flatMap((alert, index) => (refused.has(nameOf(alert)) ? [{ index, reason: 'bad' }] : []));
  return {
    target,
    get mode() {
      return fake.mode;
    },
    set mode(mode) {
      fake.mode = mode;
      if (mode === 'unreachable') fake.cut();
    },
    taken: () =>
      fake.alerts
        .filter((alert) => !refused.has(nameOf(alert)))
        .map((alert) => `${nameOf(alert)} v${alert.generatorUrl}`),
    refuse: (name) => void refused.add(name),
  };
}

interface Posted {
  readonly labels: Readonly<Record<string, string>>;
  readonly generatorURL: string;
}

/** Like Alertmanager, this accepts the valid alerts of a request, but answers 400 if one is invalid. */
class HttpPeer implements Peer {
  readonly target: string;
  mode: Mode = 'accepts';
  answersAfterMs = 0;
  readonly requests: Posted[][] = [];
  readonly #taken: Posted[] = [];
  readonly #refusals: ((alert: Posted) => boolean)[] = [];

  constructor(world: World, target: string, config: Partial<HttpAlertmanagerConfig> = {}) {
    this.target = target;
    const post: PostAlerts = async ({ body, timeoutMs }) => {
      const wait = (ms: number): Promise<void> => new Promise((run) => void world.time.after(ms, run));
      if (this.mode === 'unreachable') return { statusCode: 503, error: 'unreachable' };
      if (this.mode === 'hangs') {
        await wait(timeoutMs);
        return { statusCode: 0, error: 'deadline' };
      }
      if (this.answersAfterMs > 0) await wait(this.answersAfterMs);
      const alerts = JSON.parse(body) as Posted[];
      this.requests.push(alerts);
      const good = alerts.filter((alert) => !this.#refusals.some((refuses) => refuses(alert)));
      this.#taken.push(...good);
      return good.length === alerts.length ? { statusCode: 200 } : { statusCode: 400, error: 'bad' };
    };
    const full = { url: target, timeoutMs: 10_000, alertRelabelRules: [], ...config };
    world.externals = [...world.externals, new HttpAlertmanager(full, post)];
    world.alertmanagersChanged();
  }
  taken(): readonly string[] {
    return this.#taken.map(({ generatorURL, labels }) => `${labels['alertname'] ?? ''} v${generatorURL}`);
  }
  refuse(name: string): void {
    this.refuseIf(({ labels }) => labels['alertname'] === name);
  }
  refuseIf(refuses: (alert: Posted) => boolean): void {
    this.#refusals.push(refuses);
  }
}

const ways: readonly (readonly [string, (world: World, target: string) => Peer])[] = [
  ['gRPC', grpcPeer],
  ['HTTP', (world, target) => new HttpPeer(world, target)],
];

describe.each(ways)('an alertmanager over %s', (_, peerOf) => {
  it('gets every alert without delay while another alertmanager hangs', async () => {
    const world = new World([]);
    const [hanging, good] = [peerOf(world, 'bad'), peerOf(world, 'good')];
    hanging.mode = 'hangs';
    const [delivery] = deliver(world);
    const names = Array.from({ length: 600 }, (__, index) => `a${index}`);
    delivery.push(names.map((name) => alertOf(name)));
    await world.time.pass(1_000);
    expect(good.taken()).toEqual(names.map((name) => `${name} v1`));
    expect(hanging.taken()).toEqual([]);
    delivery.push([alertOf('a0', 2)]);
    hanging.mode = 'accepts';
    await world.time.pass(30_000);
    expect(hanging.taken().filter((each) => each.startsWith('a0 '))).toEqual(['a0 v2']);
    expect(new Set(hanging.taken()).size).toBe(600);
  });

  it('gets all current alerts after it was unreachable, because it may have lost them', async () => {
    const world = new World([]);
    const peer = peerOf(world, 'am');
    const [delivery] = deliver(world, () => [alertOf('old', 7)]);
    await world.time.pass(1_000);
    expect(peer.taken()).toEqual(['old v7']);
    peer.mode = 'unreachable';
    delivery.push([alertOf('new')]);
    await world.time.pass(60_000);
    peer.mode = 'accepts';
    await world.time.pass(15_000);
    expect(peer.taken()).toEqual(['old v7', 'new v1', 'old v7']);
  });

  it('gets all other alerts if it rejects some, which are counted and not sent again', async () => {
    const world = new World([]);
    const peer = peerOf(world, 'am');
    peer.refuse('bad');
    peer.refuse('worse');
    const [delivery, meter] = deliver(world);
    delivery.push(['a', 'bad', 'b', 'c', 'worse', 'd'].map((name) => alertOf(name)));
    await world.time.pass(60_000);
    expect(new Set(peer.taken())).toEqual(new Set(['a v1', 'b v1', 'c v1', 'd v1']));
    const labels = { alertmanager: 'am' };
    expect(meter.value('tocsin_scheduler_notifications_rejected_total', labels)).toBe(2);
    expect(meter.value('prometheus_notifications_sent_total', labels)).toBe(6);
    expect(meter.value('prometheus_notifications_queue_length', labels)).toBe(0);
    expect(
      world.log.lines.filter(({ facts }) => facts['reason'] === 'bad').map(({ facts }) => facts['alert']),
    ).toEqual(['bad', 'worse']);
  });

  it('gets a backlog of 100,000 alerts, each once and in its newest state', async () => {
    const world = new World([]);
    const peer = peerOf(world, 'am');
    peer.mode = 'unreachable';
    const [delivery] = deliver(world);
    for (const version of [1, 2])
      delivery.push(Array.from({ length: 100_000 }, (__, index) => alertOf(`a${index}`, version)));
    await world.time.pass(30_000);
    peer.mode = 'accepts';
    await world.time.pass(15_000);
    for (let turn = 0; turn < 100; turn++) await settled();
    const taken = peer.taken();
    expect(taken).toHaveLength(100_000);
    expect(new Set(taken).size).toBe(100_000);
    expect(taken.every((each) => each.endsWith(' v2'))).toBe(true);
  });
});

describe('an alertmanager over HTTP', () => {
  it('gets the same requests as from Prometheus', async () => {
    const world = new World([]);
    const peer = new HttpPeer(world, 'am');
    deliver(world)[0].push([alertOf('x', 1, { job: 'j' })]);
    await settled();
    expect(peer.requests).toEqual([
      [
        {
          labels: { alertname: 'x', job: 'j' },
          annotations: {},
          startsAt: '2026-11-22T10:00:00.005Z',
          generatorURL: '1',
        },
      ],
    ]);
  });

  it('gets states in order, and skips outdated ones if it is slow', async () => {
    const world = new World([]);
    const peer = new HttpPeer(world, 'am');
    peer.answersAfterMs = 5_000;
    const [delivery] = deliver(world);
    for (const version of [1, 2, 3, 4]) {
      delivery.push([alertOf('x', version)]);
      await world.time.pass(1_000);
    }
    await world.time.pass(20_000);
    expect(peer.taken()).toEqual(['x v1', 'x v4']);
  });

  it('gets waiting alerts after its configuration changed', async () => {
    const world = new World([]);
    new HttpPeer(world, 'am').mode = 'hangs';
    const [delivery] = deliver(world);
    delivery.push([alertOf('under way')]);
    await settled();
    delivery.push([alertOf('waiting')]);
    world.externals = [];
    const peer = new HttpPeer(world, 'am', { timeoutMs: 1_000 });
    await settled();
    expect(peer.taken()).toEqual(['under way v1', 'waiting v1']);
  });

  it('gets alerts relabelled by its own rules, without dropped ones', async () => {
    const world = new World([]);
    const rules = [
      { ...relabelDefaults, action: 'drop', sourceLabels: ['team'], regex: 'dev' } as const,
      { ...relabelDefaults, action: 'labeldrop', regex: 'replica' } as const,
    ].map(relabelRule);
    const peer = new HttpPeer(world, 'am', { alertRelabelRules: rules });
    const [delivery] = deliver(world);
    delivery.push([alertOf('x', 1, { replica: 'a' }), alertOf('y', 1, { team: 'dev' })]);
    await settled();
    delivery.push([alertOf('z', 1, { team: 'dev' })]);
    await settled();
    expect(peer.requests.map((alerts) => alerts.map(({ labels }) => labels))).toEqual([[{ alertname: 'x' }]]);
  });

  it('gets classic label names after it has rejected others, like an old Alertmanager', async () => {
    const world = new World([]);
    const peer = new HttpPeer(world, 'am');
    peer.refuseIf(({ labels }) => !Object.keys(labels).every((name) => /^[a-z_]\w*$/i.test(name)));
    const [delivery, meter] = deliver(world);
    delivery.push([alertOf('x', 1, { 'k8s.pod name': 'p', 'k8s/podname': 'q', größe: '1' })]);
    await settled();
    delivery.push([alertOf('y', 1, { 'a-b': '1' })]);
    await settled();
    expect(peer.requests.slice(1).map(([alert]) => alert?.labels)).toEqual([
      { alertname: 'x', k8s_podname: 'p', k8s_podname_2bb0d1: 'q', gr0xf60xdfe: '1' },
      { alertname: 'y', a_b: '1' },
    ]);
    expect(meter.value('tocsin_scheduler_notifications_rejected_total', { alertmanager: 'am' })).toBe(0);
  });
});

describe('delivery', () => {
  it('relabels alerts before they are sent to any alertmanager, so that replicas send equal alerts', async () => {
    const world = new World([]);
    world.alertRelabelRules = [relabelRule({ ...relabelDefaults, action: 'labeldrop', regex: 'replica' })];
    const own = world.alertmanager('own');
    const [delivery] = deliver(world);
    delivery.push([alertOf('x', 1, { replica: 'a' }), alertOf('x', 2, { replica: 'b' })]);
    await settled();
    expect(own.alerts.map(({ generatorUrl, labels }) => [generatorUrl, labels])).toEqual([
      ['2', [{ name: 'alertname', value: 'x' }]],
    ]);
  });

  it.each([
    ['all', ['own', 'foreign'], ['own']],
    ['internal', ['own'], ['own']],
    ['external', ['foreign'], ['own']],
  ] as const)('sends to %s', (alertmanagersChoice, both, without) => {
    const world = new World([]);
    world.alertmanager('own');
    const parts = world.parts({ alertmanagersChoice });
    const delivery = new Delivery(parts.alertmanagers, () => [], parts);
    const targets = (): readonly string[] => delivery.alertmanagers.active.map(({ target }) => target);
    expect(targets()).toEqual(without);
    new HttpPeer(world, 'foreign');
    expect(targets()).toEqual(both);
  });
});
