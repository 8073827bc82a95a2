/** Data sources and rule files for the `rules` commands. */
import { AppError, onAppError, seededRandom } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import {
  decodeDataSources,
  loadFileFor,
  missingMetrics,
  openDataSource,
  schedulerDefaults,
  type FileDeps,
  type LoadedFile,
  type LoadedGroup,
  type LoadedSource,
  type DryRunDeps,
} from '@tocsin/scheduler-service';
import type { CommandDeps } from '../command.ts';

export const ruleFileDeps = ({ sources }: CommandDeps): FileDeps => ({
  readDocument: readYaml,
  settings: schedulerDefaults,
  variables: sources.variables,
});

export const dryRunDeps = ({ sources }: CommandDeps): DryRunDeps => ({
  timers: sources.timers,
  random: seededRandom('rules'),
  settings: schedulerDefaults,
});

/** Range queries over the whole time of a test or backtest have long answers. */
const ANSWER_BYTES_MAX = 256 * 1024 * 1024;

/** Uses the Prometheus at this URL as a data source. */
export function sourceAt(url: string, { sources }: CommandDeps): LoadedSource {
  const text = JSON.stringify({
    datasources: [{ name: 'prometheus', type: 'prometheus', url, max_answer_bytes: ANSWER_BYTES_MAX }],
  });
  const { dataSources, errors } = decodeDataSources(readYaml(text), sources.variables);
  const [config] = dataSources;
  if (config === undefined || errors.length > 0)
    throw AppError.invalid(`${url}: ${errors[0]?.message ?? ''}`);
  return { config, query: openDataSource(config, sources) };
}

/** `patterns` are paths or globs. A file that cannot be read is a problem of its own and does not stop the others. */
export async function loadRuleFiles(
  patterns: readonly string[],
  source: LoadedSource,
  fileDeps: FileDeps,
  { files }: CommandDeps,
): Promise<readonly LoadedFile[]> {
  const found = await Promise.all(
    patterns.map(async (pattern) => {
      const paths = await files.find(pattern);
      return paths.length === 0 ? [pattern] : paths;
    }),
  );
  return Promise.all(
    [...new Set(found.flat())].map(async (file) => {
      const text = await files.readText(file).catch(onAppError(({ message }) => ({ error: message })));
      return loadFileFor(source, { file, text }, fileDeps);
    }),
  );
}

/** Asks the data sources which metrics exist. Rejects with AppError if one is unreachable. */
export async function missingMetricWarnings(groups: readonly LoadedGroup[]): Promise<readonly string[]> {
  const missing = await missingMetrics(groups, { timeoutMs: 30_000, traceparent: '' });
  return missing.map(
    ({ file, group, metric, rule }) =>
      `${file}: group ${JSON.stringify(group)}: ${rule}: there is no metric ${metric}, so this part of the expression finds nothing; check its name and whether it is scraped`,
  );
}
