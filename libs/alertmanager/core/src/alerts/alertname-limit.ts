/**
 * @module alertmanager-core/alerts/alertname-limit
 *
 * Implements `--alerts.per-alertname-limit` (tests/conformance/spec/alertmanager.md 3.4), which limits the alerts with the
 * same name. When the limit is reached, a new alert replaces the one that ended first. If none has ended, the
 * new alert is dropped. Its sender gets no error. Dropped alerts are counted, and reported in the log and as
 * an event once a minute for each name. Alerts that are known already are always accepted.
 *
 * A replaced alert only stops counting here. It is deleted later by the garbage collection.
 */
import type { Logger, WallMs } from '@tocsin/kernel';
import { msOf, type Alert, type Fingerprint, type Tenant } from '@tocsin/model';
import type { Emit } from '../emit.ts';
import type { FeatureMeter } from '../metrics/feature-meter.ts';

const REPORT_INTERVAL_MS = 60_000;

interface Bucket {
  /** End times of the alerts that count towards the limit. */
  readonly ends: Map<Fingerprint, WallMs>;
  /** No alert ends before this time. It may be outdated, but only by being too early. */
  soonestEnd: WallMs;
  /** Alerts that had ended at the last check; the one that ended first is last. */
  ended: Fingerprint[];
  reportedAt: WallMs | undefined;
  droppedSinceReport: number;
}

interface Deps {
  readonly tenant: Tenant;
  /** 0 means no limit. */
  readonly limit: number;
  readonly logger: Logger;
  readonly figures: FeatureMeter;
  readonly emit: Emit;
}

export class AlertnameLimit {
  readonly #deps: Deps;
  readonly #buckets = new Map<string, Bucket>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether the alert may be stored. If so, it counts from now on. */
  admits(alert: Alert, isKnown: boolean, now: WallMs): boolean {
    if (this.#deps.limit === 0) return true;
    const bucket = this.#bucketOf(alert);
    const { fingerprint } = alert.labels;
    const isFull = bucket.ends.size >= this.#deps.limit;
    if (isFull && !isKnown && !bucket.ends.has(fingerprint) && !evictEnded(bucket, now)) {
      this.#drop(alert, bucket, now);
      return false;
    }
    const end = msOf(alert.endsAt);
    // A known alert that was replaced before does not count again while the limit is reached.
    if (bucket.ends.size < this.#deps.limit || bucket.ends.has(fingerprint)) {
      bucket.ends.set(fingerprint, end);
      bucket.soonestEnd = Math.min(bucket.soonestEnd, end);
    }
    return true;
  }

  /** To be called when the alert was deleted. */
  forget({ labels }: Alert): void {
    const name = nameOf(labels.get('alertname'));
    const bucket = this.#buckets.get(name);
    if (bucket === undefined) return;
    bucket.ends.delete(labels.fingerprint);
    if (bucket.ends.size === 0) this.#buckets.delete(name);
  }

  #bucketOf({ labels }: Alert): Bucket {
    const name = nameOf(labels.get('alertname'));
    let bucket = this.#buckets.get(name);
    if (bucket === undefined) {
      bucket = {
        ends: new Map(),
        soonestEnd: Infinity,
        ended: [],
        reportedAt: undefined,
        droppedSinceReport: 0,
      };
      this.#buckets.set(name, bucket);
    }
    return bucket;
  }

  #drop(alert: Alert, bucket: Bucket, now: WallMs): void {
    const { tenant, limit, logger, figures, emit } = this.#deps;
    const alertname = nameOf(alert.labels.get('alertname'));
    figures.alertLimited(alertname);
    bucket.droppedSinceReport++;
    if (bucket.reportedAt !== undefined && now - bucket.reportedAt < REPORT_INTERVAL_MS) return;
    logger.warn('Dropping new alerts of this name; --alerts.per-alertname-limit is reached', {
      alertname,
      limit,
      dropped: bucket.droppedSinceReport,
      alert: alert.labels.toString(),
    });
    emit(
      tenant,
      {
        type: 'dropped-at-limit',
        limit: 'alerts.per-alertname-limit',
        value: limit,
        what: alert.labels.toString(),
      },
      alert.traceparent,
    );
    bucket.reportedAt = now;
    bucket.droppedSinceReport = 0;
  }
}

const nameOf = (alertname: string | undefined): string => alertname ?? '';

/**
 * Returns true if an ended alert was replaced. Checks all alerts only if one may have ended since the last
 * check.
 */
function evictEnded(bucket: Bucket, now: WallMs): boolean {
  if (evictLast(bucket, now)) return true;
  if (bucket.soonestEnd > now) return false;
  const ended: [Fingerprint, WallMs][] = [];
  let soonest = Infinity;
  for (const [fingerprint, end] of bucket.ends) {
    if (end <= now) ended.push([fingerprint, end]);
    else soonest = Math.min(soonest, end);
  }
  bucket.ended = ended.sort(([, left], [, right]) => right - left).map(([fingerprint]) => fingerprint);
  bucket.soonestEnd = soonest;
  return evictLast(bucket, now);
}

/** Skips alerts that have fired again or were deleted since the last check. */
function evictLast({ ends, ended }: Bucket, now: WallMs): boolean {
  for (let fingerprint = ended.pop(); fingerprint !== undefined; fingerprint = ended.pop()) {
    if ((ends.get(fingerprint) ?? Infinity) <= now) return ends.delete(fingerprint);
  }
  return false;
}
