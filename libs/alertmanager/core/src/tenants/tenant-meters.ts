/**
 * Metrics of Alertmanager describe the whole process. Counters of several tenants add up by themselves.
 * Gauges are added up here.
 */
import type { LabelsOf, Meter, MetricSpec } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

interface Gauge {
  readonly shares: Map<Tenant, number>;
  total: number;
  readonly show: (total: number) => void;
  readonly remove: () => void;
}

export class TenantMeters {
  readonly #meter: Meter;
  readonly #gauges = new Map<string, Gauge>();
  readonly #collectors = new Map<Tenant, (() => void)[]>();

  constructor(meter: Meter) {
    this.#meter = meter;
    meter.onCollect(() => {
      for (const collectors of this.#collectors.values()) for (const collect of collectors) collect();
    });
  }

  of(tenant: Tenant): Meter {
    const collectors: (() => void)[] = [];
    this.#collectors.set(tenant, collectors);
    return {
      add: (spec, value, labels) => this.#meter.add(spec, value, labels),
      observe: (spec, value, labels) => this.#meter.observe(spec, value, labels),
      tally: (spec, sum, count, labels) => this.#meter.tally(spec, sum, count, labels),
      set: (spec, value, labels) => share(this.#gauge(spec, labels), tenant, value),
      remove: (spec, labels) => share(this.#gauge(spec, labels), tenant, undefined),
      declare: (specs) => this.#meter.declare(specs),
      onCollect: (collect) => void collectors.push(collect),
    };
  }

  /** Removes a deleted tenant from gauges. Counters keep its values. */
  forget(tenant: Tenant): void {
    for (const collect of this.#collectors.get(tenant) ?? []) collect();
    this.#collectors.delete(tenant);
    for (const gauge of this.#gauges.values()) share(gauge, tenant, undefined);
  }

  #gauge<L extends string>(spec: MetricSpec<L>, labels: LabelsOf<L>): Gauge {
    const key = `${spec.name}\u0000${spec.labels.map((name) => labels[name]).join('\u0000')}`;
    let gauge = this.#gauges.get(key);
    if (gauge === undefined) {
      gauge = {
        shares: new Map(),
        total: 0,
        show: (total) => this.#meter.set(spec, total, labels),
        remove: () => this.#meter.remove(spec, labels),
      };
      this.#gauges.set(key, gauge);
    }
    return gauge;
  }
}

function share(gauge: Gauge, tenant: Tenant, value: number | undefined): void {
  gauge.total += (value ?? 0) - (gauge.shares.get(tenant) ?? 0);
  if (value === undefined) gauge.shares.delete(tenant);
  else gauge.shares.set(tenant, value);
  if (gauge.shares.size > 0) gauge.show(gauge.total);
  else gauge.remove();
}
