import { InvariantError } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { meterMetrics, prometheusMeter } from './prometheus-meter.ts';

const specs = {
  sent: {
    name: 'alertmanager_notifications_total',
    help: 'Attempted notifications.',
    type: 'counter',
    labels: ['integration'],
    initial: [{ integration: 'webhook' }],
  },
  members: { name: 'alertmanager_cluster_members', help: 'Members.', type: 'gauge', labels: [] },
  latency: {
    name: 'latency_seconds',
    help: 'Latency.',
    type: 'histogram',
    labels: [],
    buckets: [1, 5],
  },
  gc: { name: 'gc_seconds', help: 'Collections.', type: 'summary', labels: [] },
} as const;

const linesOf = async (meter: ReturnType<typeof prometheusMeter>, start: string): Promise<string[]> =>
  (await meter.render()).split('\n').filter((line) => line.startsWith(start));

describe('prometheusMeter', () => {
  it('prints the declared names, types and labels, with initial values of 0', async () => {
    const meter = prometheusMeter({ hasProcessMetrics: false });
    meter.declare(specs);
    meter.add(specs.sent, 2, { integration: 'sla"ck\n' });
    meter.set(specs.members, 3, {});
    meter.observe(specs.latency, 2, {});
    meter.observe(specs.gc, 0.5, {});
    meter.observe(specs.gc, 1, {});
    const text = await meter.render();
    expect(text).toContain(
      '# HELP alertmanager_notifications_total Attempted notifications.\n# TYPE alertmanager_notifications_total counter\n',
    );
    expect(text).toContain('alertmanager_notifications_total{integration="webhook"} 0\n');
    expect(text).toContain('alertmanager_notifications_total{integration="sla\\"ck\\n"} 2\n');
    expect(text).toContain('\nalertmanager_cluster_members 3\n');
    expect(text).toContain(
      'latency_seconds_bucket{le="1"} 0\nlatency_seconds_bucket{le="5"} 1\nlatency_seconds_bucket{le="+Inf"} 1\n',
    );
    expect(text).toContain('# TYPE gc_seconds summary\ngc_seconds_sum 1.5\ngc_seconds_count 2\n');
    expect(text).not.toMatch(/otel|target_info|quantile/);
    expect(meter.contentType).toBe('text/plain; version=0.0.4; charset=utf-8');
  });

  it('starts summaries with 0, and accepts sums of several values', async () => {
    const meter = prometheusMeter({ hasProcessMetrics: false });
    meter.declare(specs);
    expect(await linesOf(meter, 'gc_seconds')).toEqual(['gc_seconds_sum 0', 'gc_seconds_count 0']);
    meter.observe(specs.gc, 0.5, {});
    meter.tally(specs.gc, 2, 7, {});
    expect(await linesOf(meter, 'gc_seconds')).toEqual(['gc_seconds_sum 2.5', 'gc_seconds_count 8']);
  });

  it('counts each value in all higher buckets, separately for each label set', async () => {
    const meter = prometheusMeter({ hasProcessMetrics: false });
    const took = {
      name: 'took_seconds',
      help: 'T.',
      type: 'histogram',
      labels: ['by'],
      buckets: [0.5, 1],
    } as const;
    for (const seconds of [0.25, 0.5, 1, 7]) meter.observe(took, seconds, { by: 'mail' });
    expect(await linesOf(meter, 'took_seconds')).toEqual([
      'took_seconds_bucket{le="0.5",by="mail"} 2',
      'took_seconds_bucket{le="1",by="mail"} 3',
      'took_seconds_bucket{le="+Inf",by="mail"} 4',
      'took_seconds_sum{by="mail"} 8.75',
      'took_seconds_count{by="mail"} 4',
    ]);
    expect(() => meter.observe(took, NaN, { by: 'mail' })).toThrow(InvariantError);
  });

  it('removes a gauge, so that another one can take its place', async () => {
    const meter = prometheusMeter({ hasProcessMetrics: false, seriesMax: 1 });
    const kept = { name: 'kept', help: 'Kept.', type: 'gauge', labels: ['group'] } as const;
    meter.set(kept, 1, { group: 'a' });
    meter.remove(kept, { group: 'a' });
    meter.remove(kept, { group: 'never' });
    meter.set(kept, 2, { group: 'b' });
    expect(await linesOf(meter, 'kept')).toEqual(['kept{group="b"} 2']);
  });

  it('includes process metrics by default', async () => {
    expect(await prometheusMeter().render()).toContain('\nprocess_cpu_seconds_total ');
  });

  it('runs collectors before each scrape', async () => {
    const meter = prometheusMeter({ hasProcessMetrics: false });
    let value = 0;
    meter.onCollect(() => meter.set(specs.members, ++value, {}));
    expect(await linesOf(meter, 'alertmanager_cluster_members')).toEqual(['alertmanager_cluster_members 1']);
    expect(await linesOf(meter, 'alertmanager_cluster_members')).toEqual(['alertmanager_cluster_members 2']);
  });

  it('accepts the same metric twice, but not with different labels', async () => {
    const meter = prometheusMeter({ hasProcessMetrics: false });
    meter.add(specs.sent, 1, { integration: 'webhook' });
    meter.add({ ...specs.sent, help: 'Another text.' }, 1, { integration: 'webhook' });
    expect(await linesOf(meter, 'alertmanager_notifications_total{')).toEqual([
      'alertmanager_notifications_total{integration="webhook"} 2',
    ]);
    expect(() => meter.declare({ other: { ...specs.sent, labels: ['other'], initial: [] } })).toThrow(
      InvariantError,
    );
    expect(() => meter.add(specs.sent, -1, { integration: 'webhook' })).toThrow(InvariantError);
  });

  it('limits the number of series of a metric and counts dropped samples', async () => {
    const meter = prometheusMeter({ hasProcessMetrics: false, seriesMax: 3 });
    for (let index = 0; index < 10; index++) meter.add(specs.sent, 1, { integration: `x${index % 5}` });
    expect(await linesOf(meter, 'alertmanager_notifications_total{')).toHaveLength(3);
    expect(await linesOf(meter, `${meterMetrics.dropped.name}{`)).toEqual([
      'tocsin_metric_samples_dropped_total{metric="alertmanager_notifications_total"} 6',
    ]);
  });
});
