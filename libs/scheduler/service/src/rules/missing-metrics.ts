/**
 * Finds rules that can never fire because of a typing error or a missing exporter: their data source has never seen the
 * metric. Prometheus says nothing about such rules, as an expression without series is valid.
 */
import { ALERT_METRICS, metricNamesIn } from '@tocsin/scheduler-evaluation';
import type { QueryOptions } from '../sources/data-source.ts';
import type { LoadedGroup, LoadedSource } from './rule-set.ts';

interface MissingMetric {
  readonly file: string;
  readonly group: string;
  readonly rule: string;
  readonly metric: string;
  readonly dataSource: string;
}

/**
 * Only for Prometheus rules. Rejects with AppError if a data source cannot be asked. `isSkippingUnreachable` leaves its
 * rules out instead, and also those of a data source without any metric, which may just have started.
 */
export async function missingMetrics(
  groups: readonly LoadedGroup[],
  options: QueryOptions,
  { isSkippingUnreachable = false }: { readonly isSkippingUnreachable?: boolean } = {},
): Promise<readonly MissingMetric[]> {
  const known = new Map<LoadedSource['query'], ReadonlySet<string>>();
  const recorded = new Set<string>(ALERT_METRICS);
  for (const { group } of groups)
    for (const rule of group.rules) if (rule.kind === 'recording') recorded.add(rule.name);
  const missing: MissingMetric[] = [];
  for (const loaded of groups) {
    if (loaded.kind !== 'prometheus' || loaded.source.query.metricNames === undefined) continue;
    const { group, source } = loaded;
    // Rules with absent() are about series that should not be missing.
    const rules = group.rules.filter(({ expr }) => !/\babsent(_over_time)?\s*\(/.test(expr));
    if (rules.length === 0) continue;
    let existing = known.get(source.query);
    if (existing === undefined) {
      existing = await loaded.source.query.metricNames(options).catch((cause: unknown) => {
        if (isSkippingUnreachable) return new Set<string>();
        throw cause;
      });
      known.set(source.query, existing);
    }
    if (existing.size === 0 && isSkippingUnreachable) continue;
    for (const { expr, name } of rules) {
      for (const metric of metricNamesIn(expr)) {
        if (recorded.has(metric) || existing.has(metric)) continue;
        missing.push({
          file: group.file,
          group: group.name,
          rule: name,
          metric,
          dataSource: source.config.name,
        });
      }
    }
  }
  return missing;
}
