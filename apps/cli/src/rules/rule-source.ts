/** Data sources and rule files for the `rules` commands. */
import { AppError, seededRandom } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import {
  decodeDataSources,
  loadFileFor,
  openDataSource,
  schedulerDefaults,
  type FileDeps,
  type LoadedFile,
  type LoadedSource,
  type ReplayDeps,
} from '@tocsin/scheduler-service';
import type { Arguments, FlagSpec } from '../arguments.ts';
import type { CommandDeps } from '../command.ts';
import type { AnswerRead, OwnPrometheus } from './own-prometheus.ts';

export const prometheusBin: FlagSpec = {
  type: 'string',
  default: '',
  doc: 'Prometheus program to use; default: the one on the PATH',
};

export const ruleFileDeps = ({ sources }: CommandDeps): FileDeps => ({
  readDocument: readYaml,
  settings: schedulerDefaults,
  variables: sources.variables,
});

export const replayDeps = ({ sources }: CommandDeps): ReplayDeps => ({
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

/** Runs `work` with a new Prometheus, or without one if it is not installed and `--prometheus-bin` is not set. */
export async function withPrometheus<T>(
  args: Arguments,
  deps: CommandDeps,
  work: (prometheus: OwnPrometheus | undefined) => Promise<T>,
  answerRead?: AnswerRead,
): Promise<T> {
  const named = args.text('prometheus-bin');
  const prometheus = await deps.startPrometheus(named === '' ? 'prometheus' : named, answerRead);
  if (prometheus === undefined && named !== '')
    throw new AppError('not-found', `--prometheus-bin ${named}: program not found`);
  try {
    return await work(prometheus);
  } finally {
    await prometheus?.stop();
  }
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
      const text = await files.readText(file).catch((cause: unknown) => {
        if (!(cause instanceof AppError)) throw cause;
        return { problem: cause.message };
      });
      return loadFileFor(source, { file, text }, fileDeps);
    }),
  );
}
