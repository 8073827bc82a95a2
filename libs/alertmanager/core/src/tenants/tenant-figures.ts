/**
 * Counts notifications of a tenant separately and in the total, so that one tenant's failures are visible.
 */
import type { Meter } from '@tocsin/kernel';
import type { ReceiverRef, Tenant } from '@tocsin/model';
import { FeatureMeter, type MetricFeature } from '../metrics/feature-meter.ts';
import { tenantMetrics as metrics } from './tenant-metrics.ts';

export class TenantFigures extends FeatureMeter {
  readonly #tenant: Tenant;
  readonly #meter: Meter;

  constructor(tenant: Tenant, meter: Meter, features: ReadonlySet<MetricFeature> | undefined) {
    super(meter, features);
    this.#tenant = tenant;
    this.#meter = meter;
    meter.add(metrics.notifications, 0, { tenant });
    meter.add(metrics.notificationsFailed, 0, { tenant });
  }

  override notification(receiver: ReceiverRef): void {
    super.notification(receiver);
    this.#meter.add(metrics.notifications, 1, { tenant: this.#tenant });
  }

  override notificationFailed(receiver: ReceiverRef, reason: string): void {
    super.notificationFailed(receiver, reason);
    this.#meter.add(metrics.notificationsFailed, 1, { tenant: this.#tenant });
  }
}
