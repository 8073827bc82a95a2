/**
 * Metrics keep their names and labels with several tenants. Names of groups and data sources get the tenant in front,
 * as in `payments/rules.yml;api`. All other series describe the whole process: counters add up by themselves, and
 * gauges are combined here.
 */
import type { LabelsOf, Meter, MetricSpec } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { notifierMetrics, ownershipMetrics, reloadMetrics, tickMetrics } from '../metrics.ts';

const LARGEST: ReadonlySet<MetricSpec> = new Set<MetricSpec>([
  tickMetrics.behind,
  reloadMetrics.successTimestamp,
  notifierMetrics.discovered,
  // Alerts compare the length with the capacity, which each tenant has for itself.
  notifierMetrics.queueLength,
  notifierMetrics.queueCapacity,
  ownershipMetrics.replicas,
]);

interface Gauge {
  readonly spec: MetricSpec;
  readonly labels: LabelsOf<string>;
  readonly values: Map<Tenant, number>;
}

export class TenantMeters {
  readonly #meter: Meter;
  readonly #gauges = new Map<string, Gauge>();
  readonly #collectors = new Map<Tenant, (() => void)[]>();

  constructor(meter: Meter) {
    this.#meter = meter;
    meter.onCollect(() => this.#collect());
  }

  /** Replaces an earlier meter of the tenant. */
  of(tenant: Tenant): Meter {
    const meter = this.#meter;
    const collectors: (() => void)[] = [];
    this.#collectors.set(tenant, collectors);
    // The samples of a group follow one another, and a text that is known is faster to look up.
    let [lastName, lastPrefixed] = ['', `${tenant}/`];
    const named = <L extends string>(spec: MetricSpec<L>, labels: LabelsOf<L>): LabelsOf<L> => {
      const name = ownLabelOf(spec);
      if (name === undefined || tenant === '') return labels;
      if (labels[name] !== lastName) [lastName, lastPrefixed] = [labels[name], `${tenant}/${labels[name]}`];
      // Spreading the labels with a computed key is much slower in Node.js 20.
      const copy: Record<L, string> = Object.assign({}, labels);
      copy[name] = lastPrefixed;
      return copy;
    };
    return {
      add: (spec, value, labels) => meter.add(spec, value, named(spec, labels)),
      observe: (spec, value, labels) => meter.observe(spec, value, labels),
      tally: (spec, sum, count, labels) => meter.tally(spec, sum, count, labels),
      set: (spec, value, labels) =>
        ownLabelOf(spec) === undefined
          ? void this.#gauge(spec, labels).values.set(tenant, value)
          : meter.set(spec, value, named(spec, labels)),
      remove: (spec, labels) =>
        ownLabelOf(spec) === undefined
          ? void this.#gauge(spec, labels).values.delete(tenant)
          : meter.remove(spec, named(spec, labels)),
      declare: (specs) => meter.declare(specs),
      onCollect: (collect) => void collectors.push(collect),
    };
  }

  /** Returns the tenants that have set a gauge without labels to this value. */
  tenantsWith(spec: MetricSpec<never>, value: number): readonly Tenant[] {
    const values = this.#gauges.get(spec.name)?.values ?? [];
    return [...values].flatMap(([tenant, each]) => (each === value ? [tenant] : []));
  }

  forget(tenant: Tenant): void {
    this.#collectors.delete(tenant);
    for (const { values } of this.#gauges.values()) values.delete(tenant);
  }

  #gauge(spec: MetricSpec, labels: LabelsOf<string>): Gauge {
    const key = [spec.name, ...spec.labels.map((name) => labels[name])].join('\u0000');
    let gauge = this.#gauges.get(key);
    if (gauge === undefined) this.#gauges.set(key, (gauge = { spec, labels, values: new Map() }));
    return gauge;
  }

  #collect(): void {
    for (const collectors of this.#collectors.values()) for (const collect of collectors) collect();
    for (const [key, { labels, spec, values }] of this.#gauges) {
      if (values.size > 0) this.#meter.set(spec, [...values.values()].reduce(combinerOf(spec)), labels);
      else {
        this.#meter.remove(spec, labels);
        this.#gauges.delete(key);
      }
    }
  }
}

const ownLabelOf = <L extends string>({ labels: [first] }: MetricSpec<L>): L | undefined =>
  first === 'rule_group' || first === 'datasource' ? first : undefined;

function combinerOf(spec: MetricSpec): (a: number, b: number) => number {
  if (spec === reloadMetrics.successful) return (a, b) => Math.min(a, b);
  return LARGEST.has(spec) ? (a, b) => Math.max(a, b) : (a, b) => a + b;
}
