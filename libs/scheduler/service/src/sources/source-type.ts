/**
 * The interface for types of data sources: their settings, and how to open one.
 *
 * Why: docs/design/rules.md
 */
import type { OutboundSql } from '@tocsin/kernel';
import type { DataSource } from './data-source.ts';
import type { HttpDeps } from './source-http.ts';
import type { SettingValues, SourceSettings } from './source-settings.ts';

export interface SourceDeps extends HttpDeps {
  readonly sql: OutboundSql;
}

/** Limits of a data source, for all types. */
export interface SourceLimits {
  readonly name: string;
  /** Maximum number of simultaneous queries. More have to wait. */
  readonly concurrentMax: number;
  /** Maximum number of samples, series or rows in an answer. With more, the query fails. */
  readonly samplesMax: number;
  /** Whether each query gets its own connection, which no other query uses before or after it. */
  readonly isIsolated?: boolean;
}

export interface SourceType {
  readonly doc: string;
  readonly settings: SourceSettings;
  /** `values` is the result of `readSettings` for `settings`. */
  readonly open: (
    values: Readonly<Record<string, unknown>>,
    limits: SourceLimits,
    deps: SourceDeps,
  ) => DataSource;
}

/** Derives the type of the values that `open` gets from the table of settings. */
export const sourceType = <const T extends SourceSettings>(type: {
  readonly doc: string;
  readonly settings: T;
  readonly open: (values: SettingValues<T>, limits: SourceLimits, deps: SourceDeps) => DataSource;
}): SourceType => ({
  ...type,
  open: (values, limits, deps) => type.open(values as SettingValues<T>, limits, deps),
});
