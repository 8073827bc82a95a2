/**
 * Reads `grafana_managed_receiver_configs` (docs/spec/integrations.md 2.2), the integrations of a contact point of
 * Grafana. An entry with a version like `v0mimir1` has the settings of Alertmanager instead of those of Grafana.
 */
import { fieldAt } from '@tocsin/evaluation';
import { goQuote } from '@tocsin/model';
import type { DocNode, Field, Position } from '@tocsin/settings';
import { placeOf, withSecureSettings } from '../integrations/grafana/as-grafana-reads.ts';
import {
  grafanaSchemas,
  integrationSchemas,
  integrationType,
  type IntegrationSchema,
} from '../integrations/index.ts';
import { readContactPointSettings, readIntegration } from '../integrations/read-integration.ts';
import type { IntegrationConfig } from '../configuration.ts';
import type { GlobalConfig } from './global.ts';
import { readBoolean, readText, setField, type ReadingContext } from './reading.ts';
import { filesIn, REDACTED, settingMap, toJson, type SettingMap } from './setting.ts';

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
  for (const [position, entry] of (setField(list)?.items() ?? []).entries()) {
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

const KEYS = ['uid', 'name', 'type', 'version', 'disableResolveMessage', 'settings', 'secureSettings'];

/** Finds keys such as `secure_settings`. */
function misspeltKeys({ node }: Field): readonly { readonly at: Position; readonly message: string }[] {
  if (node.kind !== 'map') return [];
  return node.entries.flatMap((at) => {
    const meant = KEYS.find((key) => key.toLowerCase() === at.key.replace(/[_-]/g, '').toLowerCase());
    const isMisspelt = meant !== undefined && /[_-]/.test(at.key);
    return isMisspelt ? [{ at, message: `${at.key} is unknown; write ${meant}` }] : [];
  });
}

/** Returns the names of the settings whose secret an export has masked, such as `hmacConfig.secret`. */
const maskedIn = (node: DocNode, path: readonly string[] = []): readonly string[] => {
  if (node.kind === 'map') return node.entries.flatMap(({ key, value }) => maskedIn(value, [...path, key]));
  return node.kind === 'scalar' && node.text === REDACTED ? [path.join('.')] : [];
};

function readEntry(
  entry: Field,
  global: GlobalConfig,
  context: ReadingContext,
):
  | { readonly integration: Omit<IntegrationConfig, 'index' | 'place'>; readonly rendered: SettingMap }
  | undefined {
  const text = (name: string): string => readText(fieldAt(entry, name)) ?? '';
  const [type, version] = [text('type'), text('version')];
  const schema = contactPointSchema(type, version);
  if (schema === undefined)
    return entry.fail(
      `type ${goQuote(type)} is not supported; expected one of ${[...grafanaSchemas.keys()].join(', ')}`,
    );
  const settings = fieldAt(entry, 'settings');
  if (settings === undefined) return entry.fail('missing settings');
  const isSilentOnResolve = readBoolean(fieldAt(entry, 'disableResolveMessage')) ?? false;
  const given = withSecureSettings(settings, fieldAt(entry, 'secureSettings'));
  const masked = maskedIn(given.node);
  if (masked.length > 0)
    return settings.fail(
      `${masked.join(', ')}: ${REDACTED} is not the secret; fill it in, or export the contact point from Grafana with decrypt=true`,
    );
  const reading = schema.dialect === 'grafana' ? readContactPointSettings : readIntegration;
  const misspelt = misspeltKeys(entry);
  const known = entry.errors.list.length;
  const read = reading(schema, given, global, context);
  // Grafana ignores unknown keys, so they are errors only if settings are missing without them.
  if (misspelt.length > 0 && entry.errors.list.length > known) {
    entry.errors.list.splice(known);
    for (const { at, message } of misspelt) entry.errors.add(at, entry.path, message);
  } else
    context.warnings.push(...misspelt.map(({ at, message }) => `${placeOf(at)}${entry.path}: ${message}`));
  return {
    integration: {
      type: integrationType(schema),
      integration: schema.name,
      sendResolved: !isSilentOnResolve && (schema.dialect === 'grafana' || read.sendResolved),
      settings: toJson(read.settings),
      files: filesIn(read.settings),
    },
    rendered: settingMap([
      ['uid', text('uid') || undefined],
      ['name', text('name') || undefined],
      ['type', type],
      ['version', version || undefined],
      ['disableResolveMessage', isSilentOnResolve],
      ['settings', read.rendered],
    ]),
  };
}
