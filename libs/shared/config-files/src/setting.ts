/**
 * A part of the configuration in its original order, with secrets marked. Receivers get the secrets, while users
 * see a text in which they are masked.
 */
import { formatYaml, type YamlValue, type JsonValue } from '@tocsin/settings';

/** Replaces every secret in rendered text, and is accepted as a secret when that text is loaded again. */
export const SECRET_TOKEN = '<secret>';
/** Grafana shows this text instead of a secret. A client that sends it back keeps the stored secret. */
export const REDACTED = '[REDACTED]';

export class Secret {
  readonly clear: string;
  /** The text that is shown instead. */
  readonly masked: string;

  constructor(clear: string, masked: string = SECRET_TOKEN) {
    this.clear = clear;
    this.masked = masked;
  }
}

/**
 * Name of a file that contains the value of a setting. It is shown as written; in `clear` it is an absolute path
 * if the folder is known.
 */
export class FileName extends Secret {}

export type Setting = string | number | boolean | null | Secret | readonly Setting[] | SettingMap;
/** In the order in which the settings are rendered. */
export type SettingMap = ReadonlyMap<string, Setting>;

/** Both return an empty collection for a setting that is missing or has another type. */
export const asMap = (setting: Setting | undefined): SettingMap =>
  setting instanceof Map ? (setting as SettingMap) : new Map<string, Setting>();
export const asList = (setting: Setting | undefined): readonly Setting[] =>
  Array.isArray(setting) ? (setting as readonly Setting[]) : [];

/** Skips undefined values. */
export function settingMap(
  entries: readonly (readonly [key: string, value: Setting | undefined])[],
): SettingMap {
  const map = new Map<string, Setting>();
  for (const [key, value] of entries) if (value !== undefined) map.set(key, value);
  return map;
}

const isList = (setting: Setting): setting is readonly Setting[] => Array.isArray(setting);

/** The result contains the secrets. */
export function toJson(setting: Setting): JsonValue {
  if (setting instanceof Secret) return setting.clear;
  if (isList(setting)) return setting.map(toJson);
  if (setting === null || typeof setting !== 'object') return setting;
  // Object.fromEntries turns every key into an own property, even `__proto__`.
  return Object.fromEntries([...setting].map(([key, value]) => [key, toJson(value)] as const));
}

/** The result contains masked secrets. */
export const toYaml = (settings: SettingMap): string => formatYaml(mask(settings));

function mask(setting: Setting): YamlValue {
  if (setting instanceof Secret) return setting.masked;
  if (isList(setting)) return setting.map(mask);
  if (setting === null || typeof setting !== 'object') return setting;
  return new Map([...setting].map(([key, value]) => [key, withoutLogin(key, mask(value))] as const));
}

const withoutLogin = (key: string, value: YamlValue): YamlValue =>
  (typeof value === 'string' ? maskLogin(key, value) : undefined) ?? value;

const LOGIN = /^(\w+:\/\/)([^/?#@:]*:)?[^/?#]*@/;

/**
 * An address that is no secret by itself may still contain a password, or a token in place of the user. Returns
 * undefined if the setting is no address, or has no login.
 */
export const maskLogin = (key: string, text: string): string | undefined =>
  /url$/i.test(key) && LOGIN.test(text) ? text.replace(LOGIN, '$1$2xxxxx@') : undefined;

export function filesIn(setting: Setting, path: readonly string[] = []): readonly FileSetting[] {
  if (setting instanceof FileName) return [{ path, file: setting.clear }];
  if (isList(setting)) return setting.flatMap((item) => filesIn(item, path));
  if (!(setting instanceof Map)) return [];
  return [...(setting as SettingMap)].flatMap(([name, value]) => filesIn(value, [...path, name]));
}

/**
 * Replaces settings that name files with the content of the files: `password_file` becomes `password`. `contents`
 * has one text for each entry of `files`. The `files` of a header are added to its `secrets`.
 */
export function withFileContents(
  settings: JsonValue,
  files: readonly FileSetting[],
  contents: readonly string[],
): JsonValue {
  if (files.length === 0) return settings;
  const copy = JSON.parse(JSON.stringify(settings)) as JsonObject;
  for (const [index, { path }] of files.entries()) {
    const name = path.at(-1) ?? '';
    const owner = path.slice(0, -1).reduce((object, key) => object[key] as JsonObject, copy);
    const content = contents[index]?.trim() ?? '';
    delete owner[name];
    if (name === 'files') owner['secrets'] = [...((owner['secrets'] ?? []) as readonly string[]), content];
    else owner[name.replace(/_file$/, '')] = content;
  }
  return copy;
}

type JsonObject = Record<string, JsonValue>;

/** A setting that names a file. */
export interface FileSetting {
  /** `['http_config', 'basic_auth', 'password_file']` */
  readonly path: readonly string[];
  readonly file: string;
}
