/**
 * @module alertmanager-config/grafana/edited-contact-points
 *
 * Contact points that people edit through the provisioning API of Grafana: masks their secrets, and checks their
 * addresses.
 */
import { REDACTED, entryOf, itemsOf, textOf } from '@tocsin/config-files';
import { AppError } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { settingName, type SettingRows } from '@tocsin/receivers';
import type { DocNode, JsonValue } from '@tocsin/settings';
import type { Configuration } from '../configuration.ts';
import { contactPointSchema } from '../sections/contact-point.ts';
import { changedSettings, hasLogin, isDestination } from './changed-destination.ts';

export interface ContactPointSettings {
  readonly [name: string]: JsonValue;
}

/** One integration. Integrations with the same name form one receiver. */
export interface ContactPoint {
  readonly uid: string;
  readonly name: string;
  readonly type: string;
  readonly disableResolveMessage: boolean;
  readonly settings: ContactPointSettings;
  /** Set if it was written with `X-Disable-Provenance`. Terraform reads this back. */
  readonly provenance?: '';
}

/** URLs that this API returns to those who may read secrets. Terraform compares them with its own values. */
const SHOWN: ReadonlySet<string> = new Set(['webhook url', 'oncall url']);

/** Any other address is a secret if it contains a login. */
const ADDRESS_WITH_LOGIN = 'address with login';

const isShown = (type: string, name: string): boolean =>
  name === ADDRESS_WITH_LOGIN || SHOWN.has(`${type} ${name}`);

export const maskedSettings = (
  { settings, type }: ContactPoint,
  { areUrlsShown = true }: { readonly areUrlsShown?: boolean } = {},
): ContactPointSettings =>
  mapSecrets(type, settings, {}, (value, _, name) =>
    value === '' || typeof value === 'boolean' || (areUrlsShown && isShown(type, name)) ? value : REDACTED,
  );

/** Replaces masks in the given settings with the secrets of `stored`. Throws AppError `invalid` if they are missing or would go elsewhere. */
export function withKeptSecrets(
  { settings, type }: ContactPoint,
  stored: ContactPoint | undefined,
): ContactPointSettings {
  const before = stored?.type === type ? stored.settings : {};
  const filled = mapSecrets(type, settings, before, (value, kept, name) => {
    if (value !== REDACTED) return value;
    if (kept !== undefined) return kept;
    throw AppError.invalid(
      `${name}: expected the secret itself, found ${REDACTED}; none is stored for this contact point`,
    );
  });
  const emptied = mapSecrets(type, settings, {}, (value) => (value === REDACTED ? '' : value));
  const [kept, moved] = [
    changedSettings(emptied, filled),
    changedSettings(before, filled).filter(isDestination),
  ];
  if (kept.length === 0 || moved.length === 0) return filled;
  throw AppError.invalid(
    `${kept.join(', ')}: expected the secret itself, found ${REDACTED}; enter it again, because ${moved.join(', ')} has changed and a stored secret is not sent to a new destination`,
  );
}

type Change = (value: JsonValue, stored: JsonValue | undefined, name: string) => JsonValue;

const mapSecrets = (
  type: string,
  settings: ContactPointSettings,
  stored: ContactPointSettings,
  change: Change,
): ContactPointSettings =>
  mapSecretsIn(contactPointSchema(type, '')?.settings ?? {}, settings, stored, change);

/** Unknown settings are treated as secrets, since they may be misspelt ones. */
function mapSecretsIn(
  rows: SettingRows,
  settings: ContactPointSettings,
  stored: ContactPointSettings,
  change: Change,
): ContactPointSettings {
  const entries = Object.entries(settings).map(([name, value]) => {
    const known = settingName(rows, name);
    const row = known === undefined ? undefined : rows[known];
    const before = stored[name];
    if (row === undefined || 'isSecret' in row) return [name, change(value, before, known ?? name)];
    if (isDestination(name) && typeof value === 'string' && (value === REDACTED || hasLogin(value)))
      return [name, change(value, before, ADDRESS_WITH_LOGIN)];
    if (row.type === 'tls' && isObject(value) && value['key'] !== undefined) {
      const key = isObject(before) ? before['key'] : undefined;
      return [name, { ...value, key: change(value['key'], key, 'key') }];
    }
    if (row.type === 'object' && isObject(value))
      return [name, mapSecretsIn(row.fields, value, isObject(before) ? before : {}, change)];
    if (row.type !== 'objects' || !Array.isArray(value)) return [name, value];
    const items = (value as readonly JsonValue[]).map((item, index) => {
      const itemBefore: unknown = Array.isArray(before) ? before[index] : undefined;
      return isObject(item)
        ? mapSecretsIn(row.fields, item, isObject(itemBefore) ? itemBefore : {}, change)
        : item;
    });
    return [name, items];
  });
  return Object.fromEntries(entries) as ContactPointSettings;
}

const isObject = (value: unknown): value is ContactPointSettings =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The settings that say where a contact point sends its notifications. */
const ADDRESSES = ['url', 'api_url', 'apiUrl', 'endpointUrl'];

/**
 * Returns a line for each URL of a contact point that is no address. Grafana loads these, so only the APIs refuse new
 * ones. Most URLs are secrets, so nobody could see the typing error later, and the line leaves out the path.
 */
export const addressErrors = ({ receivers }: Pick<Configuration, 'receivers'>): readonly string[] =>
  receivers.flatMap(({ integrations, name }) =>
    integrations.flatMap(({ settings, type }) =>
      ADDRESSES.flatMap((setting) => {
        const url = type.startsWith('grafana/') && isObject(settings) ? settings[setting] : undefined;
        if (typeof url !== 'string' || /^$|^\s*(?:https?:\/\/[^\s/]|grafana:\/\/noop)|\{\{/i.test(url))
          return [];
        const start = /^(?:\w*:\/*)?[^/?]{0,20}/.exec(url)?.[0] ?? '';
        const found = goQuote(start === url ? url : `${start}…`);
        return `contact point ${goQuote(name)}: ${setting}: expected an address such as https://example.com/alerts, found ${found}`;
      }),
    ),
  );

/** Names of all receivers that the routes of a document use. */
export function routedReceivers(document: DocNode): ReadonlySet<string> {
  const ofRoute = (route: DocNode | undefined): readonly string[] => [
    textOf(entryOf(route, 'receiver')),
    ...itemsOf(entryOf(route, 'routes')).flatMap(ofRoute),
  ];
  return new Set(ofRoute(entryOf(document, 'route')).filter((name) => name !== ''));
}
