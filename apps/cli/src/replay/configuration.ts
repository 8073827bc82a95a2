import { dirname, isAbsolute, join } from 'node:path';
import { loadForReplay, type ReplayConfiguration, type ReplayInput } from '@tocsin/alertmanager-features';
import { AppError } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import type { Arguments, FlagSpecs } from '../arguments.ts';
import { CommandFailure, matcherModeOf, type CommandDeps } from '../command.ts';
import { errorsOf, errorText } from '../configuration-check.ts';
import { printable } from '../output/table.ts';

export const configurationFlags: FlagSpecs = {
  'notifications.once': { type: 'boolean', doc: 'replay as a server with this flag' },
};

export const loadingOf = (
  args: Arguments,
): Pick<ReplayInput, 'matcherMode' | 'isNotifyingOnce' | 'readDocument'> => ({
  matcherMode: matcherModeOf(args),
  isNotifyingOnce: args.is('notifications.once'),
  readDocument: readYaml,
});

/** Loads a file. Its secrets may be absent. An error in it gives exit code 1. */
export async function readForReplay(
  file: string,
  args: Arguments,
  deps: CommandDeps,
): Promise<ReplayConfiguration> {
  const { readTemplates, readText } = deps.files;
  const loading = loadingOf(args);
  const folder = dirname(file);
  try {
    return await loadForReplay({
      name: file,
      written: await readText(file),
      ...loading,
      environment: deps.sources.variables.env,
      readTemplates: (globs) => readTemplates(globs, folder),
      readSecret: (path) =>
        isAbsolute(path) ? readText(path) : readText(join(folder, path)).catch(() => readText(path)),
    });
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    throw new CommandFailure(
      errorsOf(cause, file)
        .map((each) => printable(errorText(each)))
        .join('\n'),
      { cause },
    );
  }
}
