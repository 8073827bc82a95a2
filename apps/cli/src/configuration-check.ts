/**
 * Loads a configuration file with the code of the server (`checkedConfiguration`) and reports every error as
 * `file:line:column: message`, which editors and CI understand.
 */
import { dirname } from 'node:path';
import { loadConfiguration, warningsOf, type Configuration } from '@tocsin/alertmanager-config';
import { checkedConfiguration } from '@tocsin/alertmanager-core';
import { outputSettings } from '@tocsin/alertmanager-features';
import { AppError } from '@tocsin/kernel';
import { settingsError, settingsWarnings } from '@tocsin/receivers';
import { readYaml } from '@tocsin/runtime';
import type { DocumentError } from '@tocsin/settings';
import { compareUtf8 } from '@tocsin/wire';
import type { CommandDeps, ServerFeatures } from './command.ts';

export interface PlacedError {
  readonly file: string;
  /** 0 if it concerns the whole file. */
  readonly line: number;
  readonly column: number;
  /** The path of the setting, or ''. */
  readonly path: string;
  readonly message: string;
  readonly isTemplate: boolean;
}

export interface CheckedFile {
  /** Undefined if the file itself has errors. */
  readonly configuration: Configuration | undefined;
  readonly errors: readonly PlacedError[];
}

export type CheckDeps = Pick<CommandDeps, 'files' | 'sources'>;

/** `text` is the content of the file. Templates are read relative to its folder. */
export async function checkText(
  file: string,
  text: string,
  { mode, isRecording }: ServerFeatures,
  deps: CheckDeps,
): Promise<CheckedFile> {
  const folder = dirname(file);
  const options = { mode, folder };
  const readDeps = { readDocument: readYaml, environment: deps.sources.variables.env };
  try {
    const configuration = await checkedConfiguration(text, options, {
      readDocument: readYaml,
      readTemplates: (globs) => deps.files.readTemplates(globs, folder),
      readSecret: (path) => deps.files.readText(path),
      settingsError: (integration, settings) => settingsError(integration, settings, readDeps),
      settingsWarnings: settingsWarnings(readDeps),
      ...(isRecording ? { checkEventRecorder: (section) => void outputSettings(section) } : {}),
    });
    const warnings = [...configuration.warningDetails];
    for (const glob of configuration.templates)
      if ((await deps.files.readTemplates([glob], folder)).length === 0)
        warnings.push({ message: `templates: no file matches ${glob}, so these templates were not checked` });
    return { configuration: { ...configuration, ...warningsOf(warnings) }, errors: [] };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const errors = errorsOf(error, file);
    const isSound = errors.every(({ isTemplate }) => isTemplate);
    return {
      configuration: isSound
        ? loadConfiguration(readYaml(text, { areMergesInOrder: true }), text, options)
        : undefined,
      errors,
    };
  }
}

/** The errors in an AppError, with their positions. */
export function errorsOf(error: AppError, file: string): readonly PlacedError[] {
  const errors = error.facts['errors'];
  if (!Array.isArray(errors))
    return [{ file, line: 0, column: 0, path: '', message: error.message, isTemplate: false }];
  return (errors as readonly DocumentError[])
    .map((each) => ({ ...each, file: each.file ?? file, isTemplate: each.file !== undefined }))
    .sort((a, b) => Number(a.isTemplate) - Number(b.isTemplate) || compareUtf8(a.file, b.file));
}

export function errorText({ file, line, column, path, message }: PlacedError): string {
  const place = line === 0 ? file : `${file}:${line}:${column}`;
  // The message already contains the name of the file if it cannot be read.
  if (line === 0 && message.startsWith(`${file}: `)) return message;
  return `${place}: ${path === '' ? '' : `${path}: `}${message}`;
}
