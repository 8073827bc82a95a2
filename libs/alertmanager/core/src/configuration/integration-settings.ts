/** The settings of an integration as receivers replicas get them, and a check of these settings. */
import type { Configuration } from '@tocsin/alertmanager-config';
import { withFileContents, type FileSetting } from '@tocsin/config-files';
import { settingsHash, type IntegrationConfig } from '@tocsin/receivers';
import type { JsonValue } from '@tocsin/settings';
import { watchTemplateWork } from '@tocsin/templates';
import { compareUtf8 } from '@tocsin/wire';
import type { IntegrationSettings } from '../notification/receivers-client.ts';
import type { AlertmanagerParts } from '../parts.ts';
import type { TemplateFile } from './written-configuration.ts';

export function settingsOf({
  type,
  settings,
}: Pick<IntegrationConfig, 'type' | 'settings'>): IntegrationSettings {
  const json = canonicalJson(settings);
  return { integration: type, json, hash: settingsHash(type, json) };
}

/** Returns JSON with sorted keys, so that equal settings have equal hashes on all replicas. */
function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const entries = Object.entries(value as Record<string, unknown>)
    .filter(([, each]) => each !== undefined)
    .sort(([a], [b]) => compareUtf8(a, b));
  return `{${entries.map(([key, each]) => `${JSON.stringify(key)}:${canonicalJson(each)}`).join(',')}}`;
}

/**
 * Adds the templates to the settings of each integration that uses any, so that receivers need no template
 * files.
 */
export function withTemplates(
  configuration: Configuration,
  templates: readonly TemplateFile[],
): Configuration {
  if (templates.length === 0) return configuration;
  const carried = templates.map(({ name, text }): JsonValue => ({ name, text }));
  const carry = (integration: IntegrationConfig): IntegrationConfig => {
    const { settings } = integration;
    const isRendering = JSON.stringify(settings).includes('{{');
    if (!isRendering || typeof settings !== 'object' || settings === null) return integration;
    return { ...integration, settings: { ...settings, templates: carried } };
  };
  const receivers = configuration.receivers.map((receiver) => ({
    ...receiver,
    integrations: receiver.integrations.map(carry),
  }));
  return { ...configuration, receivers };
}

/**
 * An invalid setting, with which every notification would fail. It must be found when the configuration is
 * loaded.
 */
export interface IntegrationError {
  /** Index of the receiver in the configuration. */
  readonly receiverIndex: number;
  readonly place: IntegrationConfig['place'];
  /** Contains the names of receiver and integration. */
  readonly message: string;
}

/** The templates of a configuration are tried until they have spent this much. A usual integration needs 3,000. */
const TRIAL_STEPS = 1_500_000;
const NOT_TRIED = 'not tried with sample alerts, because the templates before it need too much work';

/**
 * Problems that Alertmanager only notices when it notifies. One that several integrations have is reported once,
 * because it often comes from a template that all of them use.
 */
export async function integrationWarnings(
  configuration: Configuration,
  settingsWarnings: NonNullable<AlertmanagerParts['settingsWarnings']>,
): Promise<readonly IntegrationError[]> {
  const found = new Map<string, { readonly first: IntegrationError; others: number }>();
  const isSpent = watchTemplateWork(TRIAL_STEPS);
  for (const [receiverIndex, { name, integrations }] of configuration.receivers.entries()) {
    for (const integration of integrations) {
      const { type, place, sendResolved } = integration;
      const warnings = isSpent()
        ? [NOT_TRIED]
        : await settingsWarnings(type, sampleSettings(integration), sendResolved);
      for (const warning of warnings) {
        const known = found.get(warning);
        const message = `receiver ${JSON.stringify(name)}: ${place[0]}[${place[1]}]: ${warning}`;
        if (known === undefined) found.set(warning, { first: { receiverIndex, place, message }, others: 0 });
        else known.others++;
      }
    }
  }
  return [...found.values()].map(({ first, others }) =>
    others === 0 ? first : { ...first, message: `${first.message} (and ${others} more)` },
  );
}

/** Returns the settings as JSON, with samples instead of the contents of files. */
export const sampleSettings = ({ files, settings }: IntegrationConfig): string =>
  canonicalJson(withFileContents(settings, files, files.map(sampleContent)));

/** Stands for the content of a file, which may only exist where the alertmanager runs. */
function sampleContent({ path }: FileSetting): string {
  const name = path.at(-1) ?? '';
  return name.endsWith('url_file') ? 'https://example.com/' : name.endsWith('id_file') ? '1' : 'sample';
}

export function integrationErrors(
  configuration: Configuration,
  settingsError: AlertmanagerParts['settingsError'],
): readonly IntegrationError[] {
  return configuration.receivers.flatMap(({ name, integrations }, receiverIndex) =>
    integrations.flatMap((integration) => {
      const error = settingsError(integration.type, canonicalJson(integration.settings));
      if (error === undefined) return [];
      const { place } = integration;
      const message = `receiver ${JSON.stringify(name)}: ${place[0]}[${place[1]}]: ${error}`;
      return [{ receiverIndex, place, message }];
    }),
  );
}
