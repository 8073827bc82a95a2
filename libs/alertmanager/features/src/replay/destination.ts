/**
 * @module alertmanager-features/replay/destination
 *
 * Whether two integrations reach the same people. The names of receivers say nothing about that, and neither do the
 * texts of messages. So only the settings that address a message are compared: URLs, keys, channels and recipients.
 *
 * A secret is compared by its hash. If it is absent, it is compared by the name of its file or variable. If one side has
 * only the name and the other one only the value, or if a secret is masked, the answer is `unknown`.
 */
import type { Configuration } from '@tocsin/alertmanager-config';
import { SECRET_TOKEN } from '@tocsin/config-files';
import {
  contentHash,
  choosesDestination,
  isWithin,
  leavesOf,
  schemaOfType,
  type IntegrationConfig,
} from '@tocsin/receivers';
import type { JsonValue } from '@tocsin/settings';
import { compareUtf8 } from '@tocsin/wire';
import { withVariableNames } from './missing-variables.ts';

/** A masked secret has neither field. */
interface Compared {
  readonly hash?: string | undefined;
  /** The file, the text with its missing variables, or the template that could not be rendered. */
  readonly name?: string | undefined;
}

export interface ReplayDestination {
  readonly type: string;
  /** For people: `slack #ops`. It contains no secret. */
  readonly text: string;
  /** Equal for destinations of one configuration that have the same address. */
  readonly key: string;
  readonly address: ReadonlyMap<string, Compared>;
  readonly otherSettings: ReadonlyMap<string, Compared>;
  /** The address depends on the alerts. */
  readonly isTemplate: boolean;
}

export interface KnownSecrets {
  /** The contents of the files that could be read. */
  readonly files: ReadonlyMap<string, string>;
  /** See `missingVariables`. */
  readonly substitutes: ReadonlyMap<string, string>;
}

/** Many services choose the account or the team by the credentials. */
const CREDENTIALS = [
  'authorization.credentials',
  'bearer_token',
  'basic_auth',
  'oauth2.client_id',
  'http_headers',
].map((path) => `http_config.${path}`);

function isAddress(type: string, path: string): boolean {
  // The login at a mail server does not change who gets the mail.
  if (path.startsWith('auth_')) return false;
  const schema = schemaOfType(type);
  return (
    (schema !== undefined && choosesDestination(schema, path)) ||
    isWithin(CREDENTIALS, path) ||
    isSecret(type, path)
  );
}

const isRecipient = (type: string, path: string): boolean =>
  isWithin(schemaOfType(type)?.destination.recipients ?? [], path);

const isSecret = (type: string, path: string): boolean =>
  'isSecret' in (schemaOfType(type)?.settings[path.split('.')[0] ?? ''] ?? {});

/** Loading fills in most defaults, but not these. */
const DEFAULTS =
  /^(.*\.insecure_skip_verify=false|threading\.enabled=false|timeout=0s|headers\.subject=\{\{ template "email\.default\.subject" \. \}\})$/;

/** The order of mail addresses, and the spaces between them, do not change who gets the mail. */
const comparable = (type: string, path: string, value: string): string =>
  type === 'email' && isRecipient(type, path)
    ? value
        .trim()
        .split(/\s*,\s*/)
        .sort(compareUtf8)
        .join()
    : value;

/** `render` returns undefined for a template whose result is not known. */
export function destinationOf(
  { files, integration, settings, type }: IntegrationConfig,
  secrets: KnownSecrets,
  render: (template: string) => string | undefined = () => undefined,
  wantsOtherSettings = true,
): ReplayDestination {
  const [address, otherSettings] = [new Map<string, Compared>(), new Map<string, Compared>()];
  const shown: string[] = [];
  let isTemplate = false;
  for (const [written, text] of leavesOf(settings)) {
    const isFile = files.some(({ file, path }) => file === text && written.startsWith(path.join('.')));
    const own = isFile ? written.replace(/_file$/, '') : written;
    const path = type === 'email' ? own.toLowerCase() : own;
    // Each integration carries all template files, whether it uses them or not.
    if (path.startsWith('templates.') || DEFAULTS.test(`${path}=${text}`)) continue;
    const isWanted = isAddress(type, path);
    if (!isWanted && !wantsOtherSettings) continue;
    const named = withVariableNames(text, secrets.substitutes);
    let value = isFile ? secrets.files.get(text)?.trim() : named === text ? text : undefined;
    let name = isFile || named !== text ? named : undefined;
    if (isWanted && value?.includes('{{') === true) {
      isTemplate = true;
      name ??= value;
      value = render(value);
    }
    const isMasked = value !== undefined && (value.includes(SECRET_TOKEN) || value.includes(':xxxxx@'));
    const hash = value === undefined || isMasked ? undefined : contentHash(comparable(type, path, value));
    (isWanted ? address : otherSettings).set(path, { hash, name });
    if (!isWanted) continue;
    if (isFile) shown.push(named);
    else if (isRecipient(type, path) && !isSecret(type, path)) shown.push(value ?? named);
    else shown.push(...(named.match(/\$\{\w+\}/g) ?? []));
  }
  const key = JSON.stringify([type, ...address]);
  return { type, text: [integration, ...shown].join(' ').trim(), key, address, otherSettings, isTemplate };
}

/** Gives each integration its own stand-in for masked secrets, so that no two of them look like one destination. */
export function withDistinctSecrets(configuration: Configuration): Configuration {
  let count = 0;
  const receivers = configuration.receivers.map((receiver) => ({
    ...receiver,
    integrations: receiver.integrations.map((integration) => {
      const standIn = `masked-${count++}`;
      const text = JSON.stringify(integration.settings)
        .replaceAll(SECRET_TOKEN, standIn)
        .replaceAll(':xxxxx@', `:${standIn}@`);
      return { ...integration, settings: JSON.parse(text) as JsonValue };
    }),
  }));
  return { ...configuration, receivers };
}

export type Sameness = 'same' | 'different' | 'unknown';

function compareSetting(left: Compared | undefined, right: Compared | undefined): Sameness {
  if (left === undefined || right === undefined) return 'different';
  if (left.hash !== undefined && right.hash !== undefined)
    return left.hash === right.hash ? 'same' : 'different';
  if (left.name === undefined || right.name === undefined) return 'unknown';
  if (left.name === right.name) return 'same';
  const isOnlyNamed = ({ hash, name = '' }: Compared): boolean => hash === undefined && !name.includes('{{');
  return isOnlyNamed(left) && isOnlyNamed(right) ? 'different' : 'unknown';
}

/** Returns the paths of the settings whose comparison has this result. */
export const settingsThatAre = (
  result: Sameness,
  left: ReadonlyMap<string, Compared>,
  right: ReadonlyMap<string, Compared>,
): readonly string[] =>
  [...new Set([...left.keys(), ...right.keys()])].filter(
    (path) => compareSetting(left.get(path), right.get(path)) === result,
  );

export function compareDestinations(left: ReplayDestination, right: ReplayDestination): Sameness {
  if (left.type !== right.type || settingsThatAre('different', left.address, right.address).length > 0)
    return 'different';
  return settingsThatAre('unknown', left.address, right.address).length > 0 ? 'unknown' : 'same';
}
