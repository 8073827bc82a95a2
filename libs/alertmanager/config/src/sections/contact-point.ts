/**
 * Reads `grafana_managed_receiver_configs` (tests/conformance/spec/integrations.md 2.2), the integrations of a contact point of
 * Grafana. An entry with a version like `v0mimir1` has the settings of Alertmanager instead of those of Grafana.
 */
import {
  fieldAt,
  HARMLESS_FIELDS,
  readBoolean,
  readItems,
  readText,
  filesIn,
  REDACTED,
  Secret,
  settingMap,
  toJson,
  type ReadingContext,
  type SettingMap,
} from '@tocsin/config-files';
import { goQuote } from '@tocsin/model';
import {
  placeOf,
  unquoted,
  withSecureSettings,
  grafanaSchemas,
  integrationSchemas,
  integrationType,
  readContactPointSettings,
  readIntegration,
  type IntegrationSchema,
  type GlobalConfig,
  type IntegrationConfig,
} from '@tocsin/receivers';
import { Field, type DocNode } from '@tocsin/settings';
import { hasLogin, isDestination } from '../grafana/changed-destination.ts';

export const CONTACT_POINT_KEY = 'grafana_managed_receiver_configs';

interface ReadContactPoint {
  readonly integrations: readonly IntegrationConfig[];
  readonly rendered: readonly SettingMap[];
}

/** Integrations of Alertmanager with another name in Grafana. All others have the version `v0mimir1`. */
const TEAMS: ReadonlyMap<string, string> = new Map([
  ['v0mimir1', 'msteams'],
  ['v0mimir2', 'msteamsv2'],
]);

/** Undefined for types that are not supported here. */
export function contactPointSchema(type: string, version: string): IntegrationSchema | undefined {
  if (!version.startsWith('v0mimir')) return grafanaSchemas.get(type.trim().toLowerCase());
  return integrationSchemas.get(type === 'teams' ? (TEAMS.get(version) ?? '') : type);
}

/** The type and version of an integration of Alertmanager in a contact point. */
export function contactPointType(integration: string): { readonly type: string; readonly version: string } {
  const [version] = [...TEAMS].find(([, name]) => name === integration) ?? [];
  return version === undefined ? { type: integration, version: 'v0mimir1' } : { type: 'teams', version };
}

export function readContactPoint(
  list: Field | undefined,
  global: GlobalConfig,
  context: ReadingContext,
): ReadContactPoint {
  const integrations: IntegrationConfig[] = [];
  const rendered: SettingMap[] = [];
  for (const [position, entry] of readItems(list).entries()) {
    const read = readEntry(entry, global, context);
    if (read === undefined) continue;
    // Like Grafana, we count each type separately.
    const index = integrations.filter(
      ({ integration }) => integration === read.integration.integration,
    ).length;
    integrations.push({ ...read.integration, index, place: [CONTACT_POINT_KEY, position] });
    rendered.push(read.rendered);
  }
  return { integrations, rendered };
}

/** Returns the names of the settings whose secret an export has masked, such as `hmacConfig.secret`. */
const maskedIn = (node: DocNode, path: readonly string[] = []): readonly string[] => {
  if (node.kind === 'map') return node.entries.flatMap(({ key, value }) => maskedIn(value, [...path, key]));
  return node.kind === 'scalar' && node.text === REDACTED ? [path.join('.')] : [];
};

/** An address that is no secret by itself may still contain a password. */
const withMaskedLogins = (settings: SettingMap): SettingMap =>
  settingMap(
    [...settings].map(([name, value]) => {
      if (value instanceof Map) return [name, withMaskedLogins(value as SettingMap)];
      return [
        name,
        typeof value === 'string' && isDestination(name) && hasLogin(value) ? new Secret(value) : value,
      ];
    }),
  );

function readEntry(
  entry: Field,
  global: GlobalConfig,
  context: ReadingContext,
):
  | { readonly integration: Omit<IntegrationConfig, 'index' | 'place'>; readonly rendered: SettingMap }
  | undefined {
  const text = (name: string): string => readText(fieldAt(entry, name)) ?? '';
  const [type, version, uid, name] = [text('type'), text('version'), text('uid'), text('name')];
  const schema = contactPointSchema(type, version);
  if (schema === undefined)
    return entry.fail(
      `type ${goQuote(type)} is not supported; expected one of ${[...grafanaSchemas.keys()].join(', ')}`,
    );
  const settings = fieldAt(entry, 'settings');
  if (settings === undefined) return entry.fail('missing settings');
  const flag = fieldAt(entry, 'disableResolveMessage');
  const isSilentOnResolve =
    readBoolean(flag && new Field(unquoted(flag.node), flag.path, flag.errors)) ?? false;
  const given = withSecureSettings(settings, fieldAt(entry, 'secureSettings'));
  const masked = maskedIn(given.node);
  if (masked.length > 0)
    return settings.fail(
      `${masked.join(', ')}: ${REDACTED} is not the secret; fill it in, or export the contact point from Grafana with decrypt=true`,
    );
  const reading = schema.dialect === 'grafana' ? readContactPointSettings : readIntegration;
  const unread = entry.unread(HARMLESS_FIELDS.integration);
  const misspelt = unread.filter(({ isMisspelt }) => isMisspelt);
  const known = entry.errors.list.length;
  const read = reading(schema, given, global, context);
  // Grafana ignores unknown keys, so they are errors only if settings are missing without them.
  if (misspelt.length > 0 && entry.errors.list.length > known) {
    entry.errors.list.splice(known);
    for (const at of misspelt) entry.errors.add(at, at.path, at.message);
  } else
    context.warnings.push(...unread.map((at) => ({ message: `${placeOf(at)}${at.path}: ${at.message}` })));
  return {
    integration: {
      type: integrationType(schema),
      integration: schema.name,
      sendResolved: !isSilentOnResolve && (schema.dialect === 'grafana' || read.sendResolved),
      settings: toJson(read.settings),
      files: filesIn(read.settings),
    },
    rendered: settingMap([
      ['uid', uid || undefined],
      ['name', name || undefined],
      ['type', type],
      ['version', version || undefined],
      ['disableResolveMessage', isSilentOnResolve],
      ['settings', withMaskedLogins(read.rendered)],
    ]),
  };
}
