/**
 * @module alertmanager-features/routing/restricted-receivers
 *
 * Anyone who writes the settings of a receiver makes this machine send requests. So what a tenant other than the default
 * one writes through the API is *restricted*: it passes a firewall, and gets no file, variable or credentials of this
 * machine. The receivers service enforces the firewall for each connection. This module decides which integrations
 * are restricted, and refuses those that could never deliver, so that their author learns it now and not at night.
 *
 * The integrations of the operator's file are exempt as long as their settings do not change. Each edit compares the
 * settings and stores the *places* of the exempt ones. A hash of the settings would change with a new default, and a
 * receiver would stop delivering.
 */
import { loadConfiguration, type Configuration, type LoadOptions } from '@tocsin/alertmanager-config';
import type { AlertmanagerParts, AlertmanagerSettings } from '@tocsin/alertmanager-core';
import { entryOf } from '@tocsin/config-files';
import { AppError, orAppError, withTimeout } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { jsonOf, type JsonValue, type DocNode } from '@tocsin/settings';

/** The places of the integrations that are not restricted. */
export type Exemptions = readonly string[];

export const isRestrictedTenant = (tenant: Tenant, { trustedTenants = [] }: AlertmanagerSettings): boolean =>
  tenant !== '' && !trustedTenants.includes(tenant) && !trustedTenants.includes('*');

const placeOf = (receiver: string, { place }: IntegrationConfig): string =>
  `receiver ${JSON.stringify(receiver)}: ${place[0]}[${place[1]}]`;

export function withRestrictions(configuration: Configuration, exemptions: Exemptions = []): Configuration {
  const exempt = new Set(exemptions);
  const marked = (place: string, each: IntegrationConfig): IntegrationConfig =>
    exempt.has(place) ? each : { ...each, isRestricted: true };
  const receivers = configuration.receivers.map((receiver) => ({
    ...receiver,
    integrations: receiver.integrations.map((each) => marked(placeOf(receiver.name, each), each)),
  }));
  return { ...configuration, receivers };
}

interface Edit {
  readonly next: DocNode;
  /** Absent if nothing is stored yet. */
  readonly stored: { readonly document: DocNode; readonly exemptions: Exemptions | undefined } | undefined;
  /** The operator's file. Absent if it cannot be read. */
  readonly file: DocNode | undefined;
}

/** Returns the exemptions of the next routing. Rejects with AppError `invalid` for what the tenant may not write. */
export async function exemptionsAfter(
  tenant: Tenant,
  { file, next, stored }: Edit,
  parts: AlertmanagerParts,
): Promise<Exemptions> {
  const before = integrationsIn(stored?.document, parts);
  const known = new Set(before.map(({ key }) => key));
  const ofFile = new Set([
    ...before.filter(({ place }) => stored?.exemptions?.includes(place)).map(({ key }) => key),
    ...integrationsIn(file, parts).map(({ key }) => key),
  ]);
  const isRestricted = isRestrictedTenant(tenant, parts.settings);
  const all = integrationsIn(next, parts, (error) => {
    if (isRestricted) throw error;
  });
  if (isRestricted) {
    const accepted = new Set([file, stored?.document].flatMap(globalVariables));
    const variable = globalVariables(next).find((each) => !accepted.has(each));
    if (variable !== undefined) throw refusal([`global: ${variable}: ${NO_VARIABLES}`]);
    await requireRestricted(
      all.filter(({ key }) => !known.has(key) && !ofFile.has(key)),
      parts,
    );
  }
  return all.filter(({ key }) => ofFile.has(key)).map(({ place }) => place);
}

/** Restricts the receivers that a request for a test contains. Rejects like `exemptionsAfter`. */
export async function restrictedForTest(
  configuration: Configuration,
  parts: AlertmanagerParts,
): Promise<Configuration> {
  await requireRestricted(placed(configuration), parts);
  return withRestrictions(configuration);
}

interface Placed {
  readonly place: string;
  readonly integration: IntegrationConfig;
  readonly usesVariables?: boolean;
}

const placed = (configuration: Configuration | undefined): readonly Placed[] =>
  (configuration?.receivers ?? []).flatMap(({ integrations, name }) =>
    integrations.map((integration) => ({ place: placeOf(name, integration), integration })),
  );

/**
 * Equal settings have equal keys. An invalid document has no integrations, so none of them could be checked. `onError`
 * then gets its error, which never quotes the value of a variable.
 */
function integrationsIn(
  document: DocNode | undefined,
  { environment, settings }: AlertmanagerParts,
  onError?: (error: AppError) => void,
): readonly (Placed & { readonly key: string })[] {
  if (document === undefined) return [];
  const load = (options: Partial<LoadOptions>): readonly Placed[] | AppError =>
    orAppError(() => placed(loadConfiguration(document, '', { mode: settings.matcherMode, ...options })));
  const variables: string[] = [];
  const expanded = load({
    environment: (name) => {
      variables.push(name);
      return environment?.(name);
    },
  });
  // Without an environment, each variable becomes a mask.
  const masked = variables.length === 0 ? expanded : load({});
  if (expanded instanceof AppError) {
    onError?.(masked instanceof AppError ? masked : refusal([NO_VARIABLES]));
    return [];
  }
  const textOf = (each: Placed | undefined): string =>
    JSON.stringify([each?.integration.type, each?.integration.settings]);
  return expanded.map((each, index) => ({
    key: textOf(each),
    usesVariables: masked instanceof AppError || textOf(masked[index]) !== textOf(each),
    ...each,
  }));
}

/** The status page shows most settings of `global`, even if no integration uses them. */
function globalVariables(document: DocNode | undefined): readonly string[] {
  const section = entryOf(document, 'global');
  return [...textsIn(section === undefined ? null : jsonOf(section))]
    .filter(([, text]) => typeof text === 'string' && /(?<!\$)\$\{\w+\}/.test(text))
    .map(([path, text]) => `${path}: ${JSON.stringify(text)}`);
}

function* textsIn(value: unknown, path = ''): Generator<readonly [path: string, value: JsonValue]> {
  if (typeof value !== 'object' || value === null) yield [path, value as JsonValue];
  else
    for (const [key, each] of Object.entries(value))
      yield* textsIn(each, path === '' ? key : `${path}.${key}`);
}

const NO_VARIABLES = 'environment variables of this machine cannot be used; expected the value itself';
/** DNS must not hold up the edits of all tenants. The firewall checks each connection anyway. */
const LOOKUPS_MAX = 50;
const LOOKUPS_MS = 2_000;

async function requireRestricted(added: readonly Placed[], parts: AlertmanagerParts): Promise<void> {
  const errors = added.flatMap((each) =>
    needsOfMachine(each, parts.settings).map((need) => `${each.place}: ${need}`),
  );
  if (errors.length > 0) throw refusal(errors);
  const { isBlockedForTenants, timers } = parts;
  const hosts = new Map(
    added.flatMap(({ integration, place }) =>
      hostsOf(integration).map(([path, host]) => [host, `${place}: ${path}`] as const),
    ),
  );
  const deadline = parts.clock.mono() + LOOKUPS_MS;
  for (const [host, where] of [...hosts].slice(0, LOOKUPS_MAX)) {
    const leftMs = deadline - parts.clock.mono();
    if (isBlockedForTenants === undefined || leftMs <= 0) break;
    if (await withTimeout(timers, leftMs, 'DNS', isBlockedForTenants(host)).catch(() => false))
      errors.push(`${where}: the firewall blocks ${host}; expected a public address`);
  }
  if (errors.length > 0) throw refusal(errors);
}

function needsOfMachine(
  { integration, usesVariables }: Placed,
  { isSmtpForTenants = false }: AlertmanagerSettings,
): readonly string[] {
  const values = new Map(textsIn(integration.settings));
  const lacksKeys = integration.integration === 'sns' && !values.get('sigv4.access_key');
  return [
    ...integration.files.map(
      ({ path }) => `${path.join('.')}: files of this machine cannot be used; expected the value itself`,
    ),
    ...(usesVariables === true ? [NO_VARIABLES] : []),
    ...[...values]
      .filter(([path, value]) => path.endsWith('.proxy_from_environment') && value === true)
      .map(([path]) => `${path}: the proxy of this machine cannot be used`),
    ...(lacksKeys
      ? ['sigv4: the AWS credentials of this machine cannot be used; expected access_key and secret_key']
      : []),
    ...(integration.type === 'grafana/email' && !values.get('smarthost') && !isSmtpForTenants
      ? [
          'the mail server of this machine cannot be used without --tenants.allow-smtp; expected smarthost, or smtp_smarthost in the global section',
        ]
      : []),
    ...(integration.type === 'grpc' ? ['gRPC cannot be used, because it would bypass the firewall'] : []),
  ];
}

/** These settings name a server to connect to. Other URLs are links in messages. */
const SERVER =
  /^(url|api_?url|app_url|webhook_url|endpointUrl|brokerUrl|kafkaRestProxy|smarthost)$|\.(proxy|token)_url$/i;

function hostsOf({
  integration,
  settings,
}: IntegrationConfig): readonly (readonly [path: string, host: string])[] {
  return [...textsIn(settings)].flatMap(([path, value]) => {
    if (typeof value !== 'string' || !SERVER.test(path) || (integration === 'pushover' && path === 'url'))
      return [];
    const [, host] = /^(?:\w+:\/\/)?(?:[^/@]*@)?(\[[^\]]+\]|[\w.-]+)(?::\d+)?(?:[/?#]|$)/.exec(value) ?? [];
    return host === undefined ? [] : [[path, host] as const];
  });
}

const refusal = (errors: readonly string[]): AppError =>
  AppError.invalid(
    [
      ...errors,
      'receivers that tenants write through the API are restricted; the operator can lift this with --tenants.trusted',
    ].join('\n'),
  );
