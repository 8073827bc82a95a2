import { AppError } from '@tocsin/kernel';
import type { GrafanaQuery, QueryModel, Value } from '@tocsin/scheduler-evaluation';
import type { DocNode } from '@tocsin/settings';
import type { DataSource } from '../sources/data-source.ts';
import { decodeDataSources, openDataSource } from '../sources/source-file.ts';
import type { SourceDeps } from '../sources/source-type.ts';
import { NOON, VirtualTime } from './world.ts';

const time = new VirtualTime();

/** Opens the only data source of a file. */
export function openSource(
  file: DocNode,
  deps: Partial<SourceDeps>,
  env: Readonly<Record<string, string>> = {},
): DataSource {
  const variables = { env: (name: string) => env[name], file: () => '' };
  const { dataSources, errors } = decodeDataSources(file, variables);
  const [config] = dataSources;
  if (config === undefined || errors.length > 0) throw new Error(JSON.stringify(errors));
  return openDataSource(config, {
    clock: time,
    timers: time,
    variables,
    sql: { read: () => Promise.reject(new AppError('unavailable', 'no database')) },
    http: { send: () => Promise.reject(new AppError('unavailable', 'no HTTP')) },
    ...deps,
  });
}

/** A query for the last 4 minutes. */
export const grafanaQuery = (model: QueryModel): GrafanaQuery => ({
  refId: 'A',
  queryType: '',
  range: { fromMs: 240_000, toMs: 0 },
  dataSourceUid: 'main',
  model,
});

/** Formats labels and values. The times of points are in minutes before noon. */
export const shown = (values: readonly Value[]): readonly unknown[] =>
  values.map((value) => {
    if (value.kind === 'series')
      return [
        value.labels.toJsonText(),
        value.points.map((point) => [(NOON - point.at) / 60_000, point.value]),
      ];
    return value.kind === 'number' ? [value.labels.toJsonText(), value.value] : value.kind;
  });
