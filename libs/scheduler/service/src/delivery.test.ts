import { AppError, noTracer } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { senderLimits } from './alertmanager-sender.ts';
import type { SenderDeps } from './alertmanager-sender.ts';
import { Delivery } from './delivery.ts';
import type { OutgoingAlert } from './outgoing-alert.ts';
import { schedulerDefaults } from './settings.ts';
import { countingRandom, labelsOf, RecordedMeter, settled, World } from './testing/world.ts';

const alertOf = (key: string, version = 1, expiresAt?: number): OutgoingAlert => ({
  key,
  expiresAt,
  wire: {
    labels: [{ name: 'alertname', value: key }],
    annotations: [],
    generatorUrl: String(version),
    traceparent: '',
  },
});
const many = (count: number): readonly OutgoingAlert[] =>
  Array.from({ length: count }, (_, index) => alertOf(`a${index}`));

interface Bench {
  readonly world: World;
  readonly delivery: Delivery;
  readonly meter: RecordedMeter;
  currentAlerts: readonly OutgoingAlert[];
}

function bench(queueCapacity = 1_000, world = new World([])): Bench {
  const meter = new RecordedMeter();
  const { alertmanagers } = world.parts();
  const deps: SenderDeps = {
    clock: world.time,
    timers: world.time,
    random: countingRandom(),
    logger: world.log,
    meter,
    tracer: noTracer,
    settings: { ...schedulerDefaults, queueCapacity },
  };
  const made: Bench = {
    world,
    meter,
    currentAlerts: [],
    delivery: new Delivery(alertmanagers, () => made.currentAlerts, deps),
  };
  return made;
}
const of = ({ meter }: Bench, name: string, alertmanager: string): number =>
  meter.value(`prometheus_notifications_${name}`, { alertmanager });
const sent = ({ world }: Bench, index: number): readonly string[] =>
  world.alertmanagers[index]?.alerts.map(
    ({ generatorUrl, labels }) => `${labels[0]?.value ?? ''} v${generatorUrl}`,
  ) ?? [];

describe('delivery', () => {
  it('continues while one alertmanager hangs, which later gets the latest state', async () => {
    const on = bench();
    const [hanging] = [on.world.alertmanager('bad'), on.world.alertmanager('good')];
    hanging.mode = 'hangs';
    on.delivery.push([alertOf('x', 1)]);
    await on.world.time.pass(1_000);
    on.delivery.push([alertOf('x', 2)]);
    await on.world.time.pass(60_000);
    on.delivery.push([alertOf('x', 3)]);
    await settled();
    expect(sent(on, 1)).toEqual(['x v1', 'x v2', 'x v3']);
    expect(sent(on, 0)).toEqual([]);
    hanging.mode = 'accepts';
    await on.world.time.pass(30_000);
    expect(sent(on, 0)).toEqual(['x v3']);
    expect(of(on, 'sent_total', 'bad')).toBe(1);
    expect(of(on, 'errors_total', 'bad')).toBeGreaterThan(0);
    expect(of(on, 'errors_total', 'good')).toBe(0);
  });

  it('retries an unreachable alertmanager with increasing delays, and logs this once', async () => {
    const on = bench();
    const dead = on.world.alertmanager('dead');
    dead.mode = 'unreachable';
    on.delivery.push([alertOf('x')]);
    await on.world.time.pass(1_000);
    const early = dead.opened;
    await on.world.time.pass(59_000);
    expect(early).toBeGreaterThanOrEqual(3);
    expect(dead.opened - early).toBeLessThan(20);
    expect(on.world.log.at('warn')).toHaveLength(1);
    dead.mode = 'accepts';
    await on.world.time.pass(10_000);
    expect(sent(on, 0)).toEqual(['x v1']);
    expect(of(on, 'queue_length', 'dead')).toBe(0);
  });

  it('sends numbered batches of at most 256 alerts, and repeats unacknowledged ones after a disconnect', async () => {
    const on = bench(10_000);
    const alertmanager = on.world.alertmanager('am');
    on.delivery.push(many(600));
    await settled();
    expect(alertmanager.batches.map(({ alerts, number }) => [number, alerts.length])).toEqual([
      [1, 256],
      [2, 256],
      [3, 88],
    ]);
    alertmanager.mode = 'hangs';
    on.delivery.push(many(10_000));
    await settled();
    expect(of(on, 'queue_length', 'am')).toBe(10_000);
    alertmanager.mode = 'accepts';
    alertmanager.cut();
    await on.world.time.pass(60_000);
    expect(alertmanager.batches.slice(3).map(({ number }) => number)).toEqual(
      Array.from({ length: 40 }, (_, index) => index + 1),
    );
    expect(new Set(sent(on, 0)).size).toBe(10_000);
    expect(of(on, 'sent_total', 'am')).toBe(10_600);
    expect(of(on, 'dropped_total', 'am')).toBe(0);
  });

  it('has no more unacknowledged batches than its window allows', async () => {
    const on = bench(10_000);
    on.world.alertmanager('am').mode = 'hangs';
    on.delivery.push(many(10_000));
    // If the stream is closed, all batches in the window count as failed.
    await on.world.time.pass(senderLimits.receiptTimeoutMs);
    expect(of(on, 'errors_total', 'am')).toBe(senderLimits.windowBatches * senderLimits.alertsPerBatchMax);
    expect(of(on, 'queue_length', 'am')).toBe(10_000);
  });

  it('counts and logs rejected alerts, and treats the others as delivered', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    alertmanager.rejections = () => [{ index: 1, reason: 'label name is empty' }];
    on.delivery.push([alertOf('good'), alertOf('bad')]);
    await settled();
    expect(on.meter.value('tocsin_scheduler_notifications_rejected_total', { alertmanager: 'am' })).toBe(1);
    expect(on.world.log.lines.find(({ level }) => level === 'warn')?.facts).toMatchObject({
      alertmanager: 'am',
      reason: 'label name is empty',
      alert: 'bad',
    });
    await on.world.time.pass(60_000);
    expect(alertmanager.batches).toHaveLength(1);
  });

  it('drops the oldest alerts if the queue is full, and sends all current alerts once the alertmanager is reachable', async () => {
    const on = bench(10);
    const alertmanager = on.world.alertmanager('am');
    alertmanager.mode = 'unreachable';
    on.delivery.push(many(15));
    await settled();
    expect(of(on, 'dropped_total', 'am')).toBe(5);
    on.currentAlerts = many(8);
    alertmanager.mode = 'accepts';
    await on.world.time.pass(60_000);
    expect(new Set(sent(on, 0))).toEqual(new Set(many(15).map(({ key }) => `${key} v1`)));
    expect(alertmanager.alerts).toHaveLength(18);
  });

  it('does not send a firing alert that ended while it was waiting, because it would look resolved', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    alertmanager.mode = 'unreachable';
    on.delivery.push([alertOf('old', 1, on.world.time.wall() + 30_000), alertOf('resolved')]);
    await on.world.time.pass(60_000);
    alertmanager.mode = 'accepts';
    await on.world.time.pass(10_000);
    expect(sent(on, 0)).toEqual(['resolved v1']);
    expect(of(on, 'dropped_total', 'am')).toBe(1);
  });

  it('says that it is behind while its queue is backed up', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    alertmanager.mode = 'hangs';
    on.delivery.push([alertOf('waits')]);
    await on.world.time.pass(15_000);
    alertmanager.mode = 'accepts';
    await on.world.time.pass(15_000);
    on.delivery.push([alertOf('in time')]);
    await settled();
    expect(alertmanager.batches.map(({ isBehind }) => isBehind)).toEqual([true, false]);
  });

  it('sends all current alerts to a new alertmanager at once, and forgets a removed one', async () => {
    const on = bench();
    on.currentAlerts = [alertOf('x', 7)];
    on.world.alertmanager('am1');
    await settled();
    expect(sent(on, 0)).toEqual(['x v7']);
    const second = on.world.alertmanager('am2');
    expect(on.delivery.alertmanagers.active.map(({ target }) => target)).toEqual(['am1', 'am2']);
    on.world.removeAlertmanager('am2');
    expect(on.delivery.alertmanagers.active.map(({ target }) => target)).toEqual(['am1']);
    on.delivery.push([alertOf('y')]);
    await settled();
    expect(sent(on, 0)).toEqual(['x v7', 'y v1']);
    expect(second.alerts).toEqual([]);
    expect(on.meter.value('prometheus_notifications_alertmanagers_discovered')).toBe(1);
  });

  it('sends all current alerts to an alertmanager that closed the stream, because it may have restarted', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    on.currentAlerts = [alertOf('old')];
    on.delivery.push([alertOf('x')]);
    await settled();
    alertmanager.mode = 'unreachable';
    alertmanager.cut('in good order');
    await on.world.time.pass(5_000);
    alertmanager.mode = 'accepts';
    await on.world.time.pass(10_000);
    expect(sent(on, 0)).toEqual(['x v1', 'old v1']);
  });

  it('does not flood an alertmanager whose stream breaks after each batch', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    alertmanager.rejections = () => {
      on.world.time.after(1, () => alertmanager.cut());
      return [];
    };
    on.currentAlerts = many(500);
    on.delivery.push([alertOf('x')]);
    await on.world.time.pass(5 * 60_000);
    expect(new Set(sent(on, 0)).size).toBe(501);
    expect(alertmanager.alerts.length).toBeLessThan(7 * 501);
  });

  it('survives a link that fails synchronously when it is opened or written to', async () => {
    const on = bench();
    const failures: ('throws' | 'ends at open' | 'ends at send')[] = [
      'throws',
      'ends at open',
      'ends at send',
    ];
    const alertmanager = on.world.alertmanager('am');
    const { openStream } = alertmanager.link;
    alertmanager.link.openStream = (method, handlers) => {
      const failure = failures.shift();
      const cause = new AppError('unavailable', failure ?? 'none');
      if (failure === undefined) return openStream(method, handlers);
      if (failure === 'throws') throw cause;
      if (failure === 'ends at open') handlers.onEnd(cause);
      return { send: () => (handlers.onEnd(cause), false), end: () => undefined, cancel: () => undefined };
    };
    on.delivery.push([alertOf('x')]);
    await on.world.time.pass(10_000);
    expect(failures).toEqual([]);
    expect(sent(on, 0)).toEqual(['x v1']);
    expect(of(on, 'errors_total', 'am')).toBe(3);
  });

  it('stops sending while the stream is full, and continues when it has drained', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    const { openStream } = alertmanager.link;
    let drain: (() => void) | undefined;
    alertmanager.link.openStream = (method, handlers) => {
      drain = () => handlers.onDrain?.();
      const stream = openStream(method, handlers);
      return { ...stream, send: (message) => (stream.send(message), false) };
    };
    on.delivery.push([alertOf('x')]);
    await settled();
    on.delivery.push([alertOf('y')]);
    await settled();
    expect(sent(on, 0)).toEqual(['x v1']);
    drain?.();
    await settled();
    expect(sent(on, 0)).toEqual(['x v1', 'y v1']);
  });

  it('does not send an older version again if a later batch was acknowledged first', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    const { openStream } = alertmanager.link;
    const delayed: (() => void)[] = [];
    alertmanager.link.openStream = (method, handlers) =>
      openStream(method, {
        ...handlers,
        onMessage: (ack) => {
          if ((ack as { readonly number: number }).number === 1) delayed.push(() => handlers.onMessage(ack));
          else handlers.onMessage(ack);
        },
      });
    on.delivery.push([alertOf('x', 1), alertOf('y', 1)]);
    await settled();
    on.delivery.push([alertOf('x', 2)]);
    await settled();
    alertmanager.cut();
    await on.world.time.pass(1_000);
    expect(sent(on, 0)).toEqual(['x v1', 'y v1', 'x v2', 'y v1']);
    expect(delayed.length).toBeGreaterThan(0);
  });

  it('retries at once when it is stopped', async () => {
    const on = bench();
    const alertmanager = on.world.alertmanager('am');
    alertmanager.mode = 'unreachable';
    on.delivery.push([alertOf('x')]);
    await on.world.time.pass(60_000);
    alertmanager.mode = 'accepts';
    const stop = on.delivery.stop(5_000);
    await settled();
    await stop;
    expect(sent(on, 0)).toEqual(['x v1']);
    expect(on.world.time.armed).toBe(0);
  });
});

it('uses new external labels of the file at once, also in templates, and prefers those of flags', async () => {
  const rule = { alert: 'A', expr: 'a > 0', annotations: { site: '{{ $externalLabels.site }}' } };
  const world = new World([{ name: 'g', rules: [rule] }]);
  const alertmanager = world.alertmanager('am');
  world.sources.set('a > 0', { labels: {} });
  await world.start({ externalLabels: LabelSet.fromObject({ team: 'flag' }) });
  for (const site of ['eu', 'us']) {
    world.externalLabels = LabelSet.fromObject({ site, team: 'file' });
    await world.time.pass(180_000);
    const alert = alertmanager.alerts.at(-1);
    expect(labelsOf(alert)).toEqual({ alertname: 'A', site, team: 'flag' });
    expect(alert?.annotations).toEqual([{ name: 'site', value: site }]);
  }
});
