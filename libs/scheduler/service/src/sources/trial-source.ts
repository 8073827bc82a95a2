/**
 * Opens data sources for rule tests. Anyone can write the query of a test, which may be slow or change the
 * settings of its connection. Tests therefore have their own limits and connections, so that they cannot
 * affect real rules.
 */
import type { LoadedSource } from '../rules/rule-set.ts';
import type { DataSource } from './data-source.ts';
import { openDataSource } from './source-file.ts';
import type { SourceDeps } from './source-type.ts';

/** Far below the capacity of Prometheus or a database, because real rules query the same server. */
export const TRIAL_QUERIES_MAX = 4;
const TIMEOUT_MAX_MS = 30_000;

/** By the data source of the real rules. If a reload changes that, a new one is opened here, too. */
const opened = new WeakMap<DataSource, LoadedSource>();

export function trialSourceOf({ config, query }: LoadedSource, deps: SourceDeps): LoadedSource {
  const known = opened.get(query);
  if (known !== undefined) return known;
  const own = {
    ...config,
    timeoutMs: Math.min(config.timeoutMs || TIMEOUT_MAX_MS, TIMEOUT_MAX_MS),
    concurrentMax: Math.min(config.concurrentMax, TRIAL_QUERIES_MAX),
    isIsolated: true,
  };
  const source = { config: own, query: openDataSource(own, deps) };
  opened.set(query, source);
  return source;
}
