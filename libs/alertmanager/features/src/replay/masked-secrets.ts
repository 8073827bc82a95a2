/**
 * @module alertmanager-features/replay/masked-secrets
 *
 * A server shows its configuration with masked secrets, so a replay cannot tell whether a changed file still has the
 * same destinations. The server must not give out hashes, because anybody could then guess a weak secret at leisure.
 *
 * Instead, the caller sends the hashes of the values in its own file, and the server says which of them each masked
 * setting has. It never confirms a short value, which could be a password. A setting that was written with a variable is
 * also recognised by that text, such as `${SLACK_URL}`.
 */
import type { Configuration } from '@tocsin/alertmanager-config';
import { SECRET_TOKEN } from '@tocsin/config-files';
import { append } from '@tocsin/kernel';
import { contentHash, type IntegrationConfig } from '@tocsin/receivers';
import type { JsonValue } from '@tocsin/settings';

const CONFIRMED_CHARS_MIN = 16;

interface SettingPlace {
  readonly receiver: string;
  /** Counts all integrations of the receiver, from 0. */
  readonly position: number;
  /** Like `http_config.basic_auth.password`. */
  readonly path: string;
}

/** Replaces each text in the settings. */
function mapTexts(value: JsonValue, change: (text: string, path: string) => string, path = ''): JsonValue {
  const inner = (each: JsonValue, name: string | number): JsonValue =>
    mapTexts(each, change, path === '' ? String(name) : `${path}.${name}`);
  if (typeof value === 'string') return change(value, path);
  if (value === null || typeof value !== 'object') return value;
  return Array.isArray(value)
    ? value.map(inner)
    : Object.fromEntries(Object.entries(value).map(([name, each]) => [name, inner(each, name)]));
}

function textsOf({ settings }: IntegrationConfig): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  mapTexts(settings, (text, path) => (texts.set(path, text), text));
  return texts;
}

const isMaskedText = (text: string): boolean => text.includes(SECRET_TOKEN) || text.includes(':xxxxx@');

const keyOf = ({ path, position, receiver }: SettingPlace): string =>
  JSON.stringify([receiver, position, path]);

/** Runs on the server. Returns, for each place, the index of the hash that its setting has, or null. */
export function matchingHashes(
  { receivers, writtenWithVariables }: Configuration,
  places: readonly SettingPlace[],
  hashes: readonly string[],
): readonly (number | null)[] {
  const indexes = new Map(hashes.map((hash, index) => [hash, index]));
  const wanted = new Set(places.map(keyOf));
  const found = new Map<string, number>();
  for (const { integrations, name: receiver } of receivers)
    for (const [position, integration] of integrations.entries())
      for (const [path, text] of textsOf(integration)) {
        const key = keyOf({ receiver, position, path });
        if (!wanted.has(key)) continue;
        // People can write contact points through the API, and could use them to guess the value of a variable.
        const written = integration.type.startsWith('grafana/') ? undefined : writtenWithVariables?.get(text);
        const index =
          (text.length < CONFIRMED_CHARS_MIN ? undefined : indexes.get(contentHash(text))) ??
          (written === undefined ? undefined : indexes.get(contentHash(written)));
        if (index !== undefined) found.set(key, index);
      }
  return places.map((place) => found.get(keyOf(place)) ?? null);
}

/** A setting of the changed file. */
interface Guess {
  readonly value: string;
  /** The value, with `${NAME}` for each variable that is not set. */
  readonly named: string;
}

interface SecretsQuestion {
  readonly places: readonly SettingPlace[];
  readonly hashes: readonly string[];
  /**
   * Takes the result of `matchingHashes`. Gives the masked configuration the values of the changed file where they are
   * equal, and a value of its own where they are known to differ. The others stay masked.
   */
  readonly unmasking: (matches: readonly (number | null)[]) => (masked: Configuration) => Configuration;
}

/** `files` has the contents of those files of `changed` that could be read. */
export function secretsQuestion(
  masked: Configuration,
  changed: Configuration,
  files: ReadonlyMap<string, string>,
  nameVariables: (text: string) => string,
): SecretsQuestion {
  const guessesByKind = new Map<string, Guess[]>();
  for (const integration of changed.receivers.flatMap(({ integrations }) => integrations))
    for (const [path, text] of textsOf(integration)) {
      const content = path.endsWith('_file') ? files.get(text)?.trim() : undefined;
      const kind = `${integration.type} ${content === undefined ? path : path.replace(/_file$/, '')}`;
      append(guessesByKind, kind, { value: content ?? text, named: content ?? nameVariables(text) });
    }
  const asked = masked.receivers.flatMap(({ integrations, name: receiver }) =>
    integrations.flatMap((integration, position) =>
      [...textsOf(integration)].flatMap(([path, text]) => {
        const guesses = guessesByKind.get(`${integration.type} ${path}`) ?? [];
        const isMasked = isMaskedText(text);
        const isWanted = isMasked || guesses.some(({ named, value }) => named !== value);
        return isWanted ? [{ place: { receiver, position, path }, guesses, isMasked }] : [];
      }),
    ),
  );
  const kinds = new Set(asked.map(({ guesses }) => guesses));
  const values = new Map([...kinds].flat().map(({ named, value }) => [named, value]));
  return {
    places: asked.map(({ place }) => place),
    hashes: [...values.keys()].map(contentHash),
    unmasking(matches) {
      const guessed = [...values.values()];
      const known = new Map(
        asked.map(({ guesses, isMasked, place }, index) => {
          const isKnownToDiffer =
            isMasked && guesses.every(({ value }) => value.length >= CONFIRMED_CHARS_MIN);
          const other = isKnownToDiffer ? `https://secret-${index}.invalid/` : undefined;
          return [keyOf(place), guessed[matches[index] ?? -1] ?? other];
        }),
      );
      return withValues(known);
    },
  };
}

const withValues =
  (values: ReadonlyMap<string, string | undefined>) =>
  (configuration: Configuration): Configuration => ({
    ...configuration,
    receivers: configuration.receivers.map((each) => ({
      ...each,
      integrations: each.integrations.map((integration, position) => ({
        ...integration,
        settings: mapTexts(
          integration.settings,
          (text, path) => values.get(keyOf({ receiver: each.name, position, path })) ?? text,
        ),
      })),
    })),
  });

const textsByPlace = ({ receivers }: Configuration): readonly (readonly [key: string, text: string])[] =>
  receivers.flatMap(({ integrations, name: receiver }) =>
    integrations.flatMap((integration, position) =>
      [...textsOf(integration)].map(([path, text]) => [keyOf({ receiver, position, path }), text] as const),
    ),
  );

/** A number for each setting of the receivers. It only says which settings are equal, and never that of short ones. */
export type SettingNumbers = ReadonlyMap<string, number>;

export function settingNumbersOf(configuration: Configuration): SettingNumbers {
  const byText = new Map<string, number>();
  return new Map(
    textsByPlace(configuration).map(([key, text], index) => {
      if (text.length >= CONFIRMED_CHARS_MIN && !byText.has(text)) byText.set(text, index);
      return [key, byText.get(text) ?? index];
    }),
  );
}

/**
 * Returns a function that puts a numbered value wherever `masked` has a secret. It also overwrites what a caller has
 * written there, so that a right guess and a wrong one have the same result.
 */
export function withNumberedSecrets(
  masked: Configuration,
  numbers: SettingNumbers,
): (configuration: Configuration) => Configuration {
  const secrets = textsByPlace(masked).filter(([, text]) => isMaskedText(text));
  return withValues(new Map(secrets.map(([key]) => [key, `https://secret-${numbers.get(key)}.invalid/`])));
}
