/**
 * Reads the settings of a process from arguments, environment and settings file, and handles `--help` and
 * `--version`.
 */
import { AppError } from '@tocsin/kernel';
import { helpText, parseIni, resolveSettings, settingsRequest } from '@tocsin/settings';
import type { ProgramText, ResolvedSettings, SettingInputs, SettingsTable } from '@tocsin/settings';
import { readTextFileSync } from './files.ts';

interface Program extends ProgramText {
  /** The output of `--version`. */
  readonly versionText: string;
}

export interface SettingsHost {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly readFile: (path: string) => string;
}

/** With `exit`, the caller must print the texts and end the process with that code. */
type LoadedSettings<T extends SettingsTable> =
  | { readonly kind: 'run'; readonly settings: ResolvedSettings<T> }
  | { readonly kind: 'exit'; readonly code: 0 | 1; readonly stdout: string; readonly stderr: string };

/** Like `loadSettings`, but without side effects. */
export function readSettings<const T extends SettingsTable>(
  table: T,
  program: Program,
  host: SettingsHost,
  check?: SettingInputs<T>['check'],
): LoadedSettings<T> {
  const { requested, settingsFile } = settingsRequest(table, host.args, host.env);
  if (requested === 'help') return { kind: 'exit', code: 0, stdout: helpText(table, program), stderr: '' };
  if (requested === 'version')
    return { kind: 'exit', code: 0, stdout: `${program.versionText}\n`, stderr: '' };
  try {
    const ini =
      settingsFile === undefined ? {} : { ini: parseIni(host.readFile(settingsFile), settingsFile) };
    const inputs = {
      args: host.args,
      env: host.env,
      readFile: host.readFile,
      ...ini,
      ...(check === undefined ? {} : { check }),
    };
    return { kind: 'run', settings: resolveSettings(table, inputs) };
  } catch (thrown) {
    if (!(thrown instanceof AppError)) throw thrown;
    const lines = thrown.message.split('\n').map((line) => `${program.program}: error: ${line}\n`);
    return { kind: 'exit', code: 1, stdout: '', stderr: `${lines.join('')}${program.program}: try --help\n` };
  }
}

interface ProcessSettings<T extends SettingsTable> extends ResolvedSettings<T> {
  /**
   * Reads all values again, because files that contain settings, such as a mounted password, may have
   * changed. Throws AppError if a value is invalid.
   */
  readAgain(): ResolvedSettings<T>['values'];
}

/**
 * Returns the settings of this process. For `--help`, `--version` and invalid settings, it prints a text and
 * ends the process.
 */
export function loadSettings<const T extends SettingsTable>(
  table: T,
  program: Program,
  check?: SettingInputs<T>['check'],
): ProcessSettings<T> {
  const files = new Map<string, string>();
  const host: SettingsHost = {
    args: process.argv.slice(2),
    env: process.env,
    readFile(path) {
      const text = readTextFileSync(path);
      files.set(path, text);
      return text;
    },
  };
  const read = (): LoadedSettings<T> => readSettings(table, program, host, check);
  const loaded = read();
  if (loaded.kind === 'run') {
    let values: ResolvedSettings<T>['values'] | undefined = loaded.settings.values;
    const readAgain = (): ResolvedSettings<T>['values'] => {
      // This is called every few seconds, and only files can change.
      if (values !== undefined && [...files].every(hasText)) return values;
      values = undefined;
      files.clear();
      const again = read();
      if (again.kind === 'run') return (values = again.settings.values);
      throw AppError.invalid(again.stderr.trim());
    };
    return { ...loaded.settings, readAgain };
  }
  process.stdout.write(loaded.stdout);
  process.stderr.write(loaded.stderr);
  return process.exit(loaded.code);
}

function hasText([path, text]: readonly [string, string]): boolean {
  try {
    return readTextFileSync(path) === text;
  } catch {
    // Reading the settings again reports the error with the name of the setting.
    return false;
  }
}
