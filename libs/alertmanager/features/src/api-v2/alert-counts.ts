/**
 * `/api/v2/tocsin/alerts/counts`: how many alerts there are, by label values and by state. A page that
 * shows 100,000 alerts needs these numbers, not the alerts.
 */
import { COUNT_BUCKETS_MAX, type AlertCounts, type getAlertCounts } from '@tocsin/api';
import { unexpected } from '@tocsin/kernel';
import type { Alert } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import {
  mostFrequent,
  noCounts,
  type AlertTally,
  type StateCounts as Counts,
} from '../common/alert-tally.ts';
import type { Call } from '../http/handle.ts';
import type { LiveViews } from '../problems/index.ts';
import { queryAlerts } from '../common/alert-query.ts';
import { isSuppressed, type Status } from '../common/live-alerts.ts';
import { inSlices } from '../http/slices.ts';

/** Combinations of values that are counted separately. Alerts with further combinations are summed as others. */
const COMBINATIONS_MAX = 100_000;

interface Bucket extends Counts {
  readonly values: readonly string[];
}

export async function alertCounts(
  views: LiveViews,
  { input: { by: labels, facets, limit }, request, tenant }: Call<typeof getAlertCounts>,
): Promise<AlertCounts> {
  if (facets !== undefined) {
    if (labels.length > 0) throw unexpected('facets', 'nothing if `by` is given', facets);
    return facetCounts(facets, (await views.of(tenant, request)).tallyOfAll, limit);
  }
  const query = queryAlerts(tenant, request, tenant.parts.clock.wall());
  const total = noCounts();
  const uncounted = noCounts();
  const buckets = new Map<string, Bucket>();
  const bucketOf = (alert: Alert): Counts => {
    const values = labels.map((name) => alert.labels.get(name) ?? '');
    const id = values.length === 1 ? (values[0] ?? '') : JSON.stringify(values);
    const found = buckets.get(id);
    if (found !== undefined) return found;
    if (buckets.size >= COMBINATIONS_MAX) return uncounted;
    const fresh = { values, ...noCounts() };
    buckets.set(id, fresh);
    return fresh;
  };
  await inSlices(query.alerts, tenant.parts.timers, (alert) => {
    if (!query.isSelected(alert)) return;
    const status = query.statusOf(alert);
    add(total, status);
    if (labels.length > 0) add(bucketOf(alert), status);
  });
  const sorted = [...buckets.values()].sort(
    (left, right) => right.count - left.count || compareLists(left.values, right.values),
  );
  const others = sorted.slice(limit);
  const isPartial = others.length > 0 || uncounted.count > 0;
  return {
    by: labels,
    total,
    buckets: sorted.slice(0, limit).map(({ values, ...counts }) => ({
      labels: Object.fromEntries(labels.map((name, index) => [name, values[index] ?? ''])),
      ...counts,
    })),
    ...(isPartial
      ? { others: { buckets: others.length, isMore: uncounted.count > 0, ...sumOf([...others, uncounted]) } }
      : {}),
  };
}

/** Unlike `by`, `facets` counts each label on its own, so the counts can be kept up to date between requests. */
const facetCounts = (labels: readonly string[], tally: AlertTally, limit: number): AlertCounts => ({
  by: [],
  total: tally.total,
  buckets: [],
  facets: labels.map((label) => {
    const { more, values } = mostFrequent(tally.valuesOf(label), ({ count }) => count, limit);
    return { label, values: values.map(([value, counts]) => ({ value, ...counts })), more };
  }),
  labelNames: tally.labelNames.slice(0, COUNT_BUCKETS_MAX),
});

function add(counts: Counts, status: Status): void {
  counts.count++;
  if (isSuppressed(status)) counts.suppressed++;
  else counts.active++;
  if (status.silencedBy.length > 0) counts.silenced++;
  if (status.inhibitedBy.length > 0) counts.inhibited++;
}

function sumOf(parts: readonly Counts[]): Counts {
  const sum = noCounts();
  for (const each of parts) {
    sum.count += each.count;
    sum.active += each.active;
    sum.suppressed += each.suppressed;
    sum.silenced += each.silenced;
    sum.inhibited += each.inhibited;
  }
  return sum;
}

function compareLists(left: readonly string[], right: readonly string[]): number {
  for (const [index, value] of left.entries()) {
    const order = compareUtf8(value, right[index] ?? '');
    if (order !== 0) return order;
  }
  return 0;
}
