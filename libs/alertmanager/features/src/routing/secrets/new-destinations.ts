/**
 * @module alertmanager-features/routing/secrets/new-destinations
 *
 * Somebody who cannot read a secret could still have it delivered to a server of their own: by keeping its mask and
 * changing the URL, by inheriting it from the global section, or by naming a file or a variable. Amazon SNS even signs
 * with the identity of the machine if it has no keys.
 *
 * So each value that the author did not supply must go where it already goes in a known configuration. This compares
 * integrations as they are loaded, so that it needs no rules of its own for what they inherit. A value counts as not
 * supplied if it changes when the masks are left in place, or when the variables have other values. Whether it equals a
 * stored secret plays no part, because the answer would then confirm guesses.
 */
import {
  readReceiver,
  withVariables,
  encodePath,
  isDestination,
  leavesOf,
  type Environment,
} from '@tocsin/alertmanager-config';
import { readItems, filesIn, SECRET_TOKEN, toJson, type ReadingContext } from '@tocsin/config-files';
import {
  readGlobal,
  grafanaSchemas,
  integrationSchemas,
  integrationType,
  readContactPointSettings,
  readIntegration,
  type IntegrationConfig,
} from '@tocsin/receivers';
import { DocumentErrors, documentOf, Field, type DocNode, type JsonValue } from '@tocsin/settings';
import { blocksIn, placeOf } from './written-settings.ts';

export interface ChangedConfiguration {
  readonly next: DocNode;
  /** `next` with masks for the secrets that its author did not supply. */
  readonly given: DocNode;
  /** Configurations whose destinations are accepted. */
  readonly known: readonly DocNode[];
}

export interface NewDestination {
  readonly source: keyof typeof SOURCES;
  /** Names the integration and the setting, but no value. */
  readonly message: string;
}

const SOURCES = {
  secret: 'a stored secret',
  file: 'a file of this machine',
  variable: 'an environment variable',
  identity: 'the AWS identity of this machine',
} as const;

/** Returns what the change would send to a new destination. The documents need not be valid. */
export function newDestinations(
  { given, known, next }: ChangedConfiguration,
  environment: Environment | undefined,
): readonly NewDestination[] {
  const variables = variablesIn(next);
  const knownVariables = new Set(known.flatMap((each) => [...variablesIn(each).keys()]));
  // The status page and error messages show most settings, so a variable must also stay in its setting.
  const moved = [...variables].flatMap(([key, where]) =>
    knownVariables.has(key) ? [] : found('variable', where, 'is not used in a new setting'),
  );

  const before = known.flatMap((each) => [...integrationsIn(each, environment).values()]);
  const byPlace = new Map(before.toReversed().map((each) => [each.place, each]));
  /** The known settings with their values, by the destination that gets them. */
  const accepted = new Map<string, Set<string>>();
  for (const integration of before)
    for (const [path, value] of integration.values) {
      const destination = destinationOf(integration, path);
      const values = accepted.get(destination) ?? new Set<string>();
      accepted.set(destination, values.add(JSON.stringify([path, value])));
    }
  const masked = integrationsIn(given, environment);
  const unset = variables.size === 0 ? undefined : integrationsIn(next, undefined);
  const redirected = [...integrationsIn(next, environment)].flatMap(([key, integration]) => {
    const sourceOf = (path: string, value: JsonValue): NewDestination['source'] | undefined => {
      if (path === IDENTITY) return 'identity';
      if (masked.get(key)?.values.get(path) !== value) return 'secret';
      if (integration.files.has(path.replace(/\.\d+$/, ''))) return 'file';
      return unset !== undefined && unset.get(key)?.values.get(path) !== value ? 'variable' : undefined;
    };
    return [...integration.values].flatMap(([path, value]) => {
      const source = sourceOf(path, value);
      if (source === undefined) return [];
      if (accepted.get(destinationOf(integration, path))?.has(JSON.stringify([path, value]))) return [];
      const why = whatHasChanged(integration, byPlace.get(key));
      return found(source, `${integration.place}: ${path}`, `is not sent to a new destination${why}`);
    });
  });
  return [...moved, ...redirected];
}

const found = (source: NewDestination['source'], where: string, rule: string): NewDestination => ({
  source,
  message: `${where}: expected a value of your own, because ${SOURCES[source]} ${rule}`,
});

function whatHasChanged({ destination }: Integration, before: Integration | undefined): string {
  const old = before?.destination ?? destination;
  const paths = [...new Set([...old.keys(), ...destination.keys()])];
  const changed = paths.filter((path) => old.get(path) !== destination.get(path));
  return changed.length === 0 ? '' : `, and ${changed.join(', ')} has changed`;
}

/** Returns the places of the settings with variables, by their kind, path and text. */
function variablesIn(document: DocNode): ReadonlyMap<string, string> {
  const expanded = blocksIn(withVariables(document, () => SECRET_TOKEN, new DocumentErrors()));
  return new Map(
    blocksIn(document).flatMap(({ kind, place, values }, block) =>
      values
        .filter(
          ({ node: { text } }, index) =>
            /(?<!\$)\$\{\w+\}/.test(text) && text !== expanded[block]?.values[index]?.node.text,
        )
        .map(({ node, path }) => [JSON.stringify([kind, path, node.text]), `${place}: ${path}`] as const),
    ),
  );
}

interface Integration {
  readonly place: string;
  /** All settings by their paths. */
  readonly values: ReadonlyMap<string, JsonValue>;
  /** The paths of those that name files. */
  readonly files: ReadonlySet<string>;
  /** Those that decide who receives a request. */
  readonly destination: ReadonlyMap<string, JsonValue>;
  /** The same as one text, with the type. */
  readonly destinationKey: string;
}

/** The path of a made-up setting, which an integration has if it signs as this machine. */
const IDENTITY = 'sigv4';
/** Other nested settings are parts of the message, such as the `url` of a button. */
const CONNECTION = /^([^.]+$|(http_config|tls_config|tlsConfig|sigv4)\.)/;

function integrationOf(
  place: string,
  { files, settings, type }: Pick<IntegrationConfig, 'files' | 'settings' | 'type'>,
): Integration {
  const values = new Map(leavesOf(settings));
  const isLink = (path: string): boolean => type === 'pushover' && path === 'url';
  const destination = new Map(
    [...values].filter(([path]) => CONNECTION.test(path) && isDestination(path) && !isLink(path)),
  );
  return {
    place,
    values,
    files: new Set(files.map(({ path }) => encodePath(path))),
    destination,
    destinationKey: JSON.stringify([type, ...destination]),
  };
}

/** A proxy keeps its login to itself, and certificates of authorities are sent nowhere. */
function destinationOf({ destinationKey, values }: Integration, path: string): string {
  const [, owner] = /^(http_config\.(?:oauth2\.)?(?:proxy_config\.)?)(?:no_proxy|proxy_)/.exec(path) ?? [];
  if (owner !== undefined) return JSON.stringify(values.get(`${owner}proxy_url`) ?? 'from the environment');
  return path.endsWith('tls_config.ca_file') ? '' : destinationKey;
}

/**
 * Returns the integrations by their places. An empty one of each type stands for the global section. So receivers can
 * be added that inherit everything, and the section cannot be redirected while no receiver uses it.
 */
function integrationsIn(
  document: DocNode,
  environment: Environment | undefined,
): ReadonlyMap<string, Integration> {
  const errors = new DocumentErrors();
  const root = Field.root(withVariables(document, environment ?? (() => SECRET_TOKEN), errors), errors);
  const sections = new Map(root.entries()?.map(([key, field]) => [key, field]));
  const context: ReadingContext = { mode: 'fallback', folder: '', warnings: [] };
  const global = readGlobal(sections.get('global'), context);
  const written = readItems(sections.get('receivers')).flatMap((field) => {
    const { integrations, name } = readReceiver(field, global, context).receiver;
    return integrations.map((each) => {
      const integration = integrationOf(placeOf(name, ...each.place), each);
      const isMachine = each.integration === 'sns' && !integration.values.has('sigv4.access_key');
      return isMachine
        ? { ...integration, values: new Map([...integration.values, [IDENTITY, true]]) }
        : integration;
    });
  });
  const empty = [...integrationSchemas.values(), ...grafanaSchemas.values()].map((schema) => {
    const read = schema.dialect === 'grafana' ? readContactPointSettings : readIntegration;
    const { settings } = read(schema, Field.root(documentOf({}), errors), global, context);
    const type = integrationType(schema);
    return integrationOf(`global, for ${type}`, {
      type,
      settings: toJson(settings),
      files: filesIn(settings),
    });
  });
  return new Map([...written, ...empty].map((each) => [each.place, each]));
}
