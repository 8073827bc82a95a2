/**
 * Functions that read the values of every section. As in Alertmanager, null always means "not set". An error
 * never stops the reading, so that all of them are reported at once.
 */
import type { MatcherMode } from '@tocsin/model';
import { formatDuration, parseDuration } from '@tocsin/settings';
import type { Field } from '@tocsin/settings';
import { FileName, Secret, SECRET_TOKEN, type Setting } from './setting.ts';
import { checkHttpUrl, maskPassword, parseUrl } from './url.ts';

/** What the readers share in addition to the document. */
export interface ReadingContext {
  readonly mode: MatcherMode;
  /**
   * Folder of the configuration file, or empty for the working directory. Files in `http_config` are relative to
   * it.
   */
  readonly folder: string;
  readonly warnings: ConfigurationWarning[];
}

export const setField = (field: Field | undefined): Field | undefined =>
  field?.isNull === true ? undefined : field;

/** Undefined when not set. */
export const readString = (field: Field | undefined): string | undefined => setField(field)?.string();
/** Undefined when not set or empty, which most settings treat in the same way. */
export const readText = (field: Field | undefined): string | undefined => readString(field) || undefined;
export const readBoolean = (field: Field | undefined): boolean | undefined => setField(field)?.boolean();

/** Milliseconds. */
export const readDuration = (field: Field | undefined): number | undefined =>
  setField(field)?.parsed(parseDuration);
/** In canonical text, which is used for rendering and for receivers. */
export const readDurationText = (field: Field | undefined): string | undefined =>
  durationText(readDuration(field));

export const durationText = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : formatDuration(ms);

/** Reads a whole number and checks its limits. */
export function readCount(
  field: Field | undefined,
  min: number,
  max: number = Number.MAX_SAFE_INTEGER,
): number | undefined {
  const set = setField(field);
  const value = set?.integer();
  if (set === undefined || value === undefined) return undefined;
  if (value < min || value > max)
    return set.fail(`expected a whole number from ${min} to ${max}, found ${value}`);
  return value;
}

/** Undefined when not set. An empty list counts as set. */
export function readStrings(field: Field | undefined): readonly string[] | undefined {
  return setField(field)
    ?.items()
    ?.flatMap((item) => item.string() ?? []);
}

/** Reads a map of strings. Undefined when not set. */
export function readStringMap(field: Field | undefined): ReadonlyMap<string, string> | undefined {
  const entries = setField(field)?.entries();
  if (entries === undefined) return undefined;
  return new Map(
    entries.flatMap(([key, value]) => {
      const text = value.string();
      return text === undefined ? [] : [[key, text] as const];
    }),
  );
}

export function readSecret(field: Field | undefined): Secret | undefined {
  const text = readText(field);
  return text === undefined ? undefined : new Secret(text);
}

/** Reads an HTTP or HTTPS URL with a host, and returns it as written. */
export const readUrl = (field: Field | undefined): string | undefined =>
  setField(field)?.parsed((url) => checkHttpUrl(url));

/** Like `readUrl`, for URLs that are secrets. Also accepts the token that replaces a masked secret. */
export function readSecretUrl(field: Field | undefined): Secret | undefined {
  const text = setField(field)?.parsed((url) => (url === SECRET_TOKEN ? url : checkHttpUrl(url, true)));
  return text === undefined ? undefined : new Secret(text);
}

/**
 * Rendered with a masked password. As in Alertmanager, a URL without scheme or host is accepted. The check of the
 * integration warns about it.
 */
export function readProxyUrl(field: Field | undefined): Secret | undefined {
  if (readText(field) === undefined) return undefined;
  const text = field?.parsed((url) => {
    parseUrl(url, true);
    return url;
  });
  return text === undefined ? undefined : new Secret(text, maskPassword(text));
}

/** Reads the name of a file. It is rendered as written, but used relative to the folder of the configuration. */
export function readFile(field: Field | undefined, context: ReadingContext): Setting | undefined {
  const path = readText(field);
  if (path === undefined) return undefined;
  const isRelative = context.folder !== '' && !path.startsWith('/');
  return new FileName(isRelative ? `${context.folder.replace(/\/+$/, '')}/${path}` : path, path);
}

/** Reads one of a fixed set of words. */
export function readWord<const W extends string>(
  field: Field | undefined,
  words: readonly W[],
): W | undefined {
  const set = setField(field);
  const text = set?.string();
  if (set === undefined || text === undefined) return undefined;
  const found = words.find((word) => word === text);
  return found ?? set.fail(`expected one of ${words.join(', ')}, found ${JSON.stringify(text)}`);
}

/** Reports settings that exclude each other. `names` is how Alertmanager calls them in its error text. */
export function checkAtMostOne(field: Field, names: string, settings: readonly unknown[]): void {
  if (settings.filter((setting) => setting !== undefined).length > 1) {
    field.fail(`at most one of ${names} must be configured`);
  }
}

/** An absent list is empty. */
export const readItems = (field: Field | undefined): readonly Field[] => setField(field)?.items() ?? [];

export interface ConfigurationWarning {
  readonly message: string;
  /** The position in the configuration file. */
  readonly at?: { readonly line: number; readonly column: number };
  /** The setting works as it should, but has a successor. */
  readonly isDeprecation?: true;
}
