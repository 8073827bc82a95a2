/**
 * Caches configurations by the hash of their content. An alertmanager sends only the hash, and the whole
 * configuration once a replica answers that it does not know it. Nothing else is stored about a tenant.
 */
import { AppError, setNewest } from '@tocsin/kernel';
import { utf8Length } from '@tocsin/wire';
import type { IntegrationDefinition } from './define-integration.ts';
import type { Integration, ReadDeps } from './integration.ts';

/**
 * Above this number, the least recently used configuration is deleted. Its next request gets the answer
 * CONFIGURATION_UNKNOWN.
 */
export const CONFIGURATIONS_MAX = 10_000;
const SETTINGS_BYTES_MAX: number = 1024 * 1024;

interface ConfigurationsDeps extends ReadDeps {
  readonly integrations: ReadonlyMap<string, IntegrationDefinition>;
  readonly sha256Hex: (text: string) => string;
}

export class Configurations {
  readonly #deps: ConfigurationsDeps;
  /** Ordered by last use, oldest first. */
  readonly #cached = new Map<string, Integration>();

  constructor(deps: ConfigurationsDeps) {
    this.#deps = deps;
  }

  get(hash: string): Integration | undefined {
    const found = this.#cached.get(hash);
    if (found !== undefined) setNewest(this.#cached, hash, found, CONFIGURATIONS_MAX);
    return found;
  }

  /** Throws AppError `invalid` or `limit`. */
  add(integration: string, hash: string, settingsJson: string): void {
    const parsed = this.read(integration, settingsJson);
    const real = this.#deps.sha256Hex(`${integration}\n${settingsJson}`);
    if (real !== hash) {
      throw AppError.invalid(
        `configuration_hash ${JSON.stringify(hash)} is not the SHA-256 of integration, a line feed and settings_json, ${real}`,
      );
    }
    setNewest(this.#cached, hash, parsed, CONFIGURATIONS_MAX);
  }

  /** Parses a configuration without caching it. Throws like `add`. */
  read(integration: string, settingsJson: string): Integration {
    const definition = this.#deps.integrations.get(integration);
    if (definition === undefined) {
      const known = [...this.#deps.integrations.keys()].join(', ');
      throw AppError.invalid(
        `integration ${JSON.stringify(integration)} is not supported: expected one of ${known}`,
      );
    }
    const bytes = utf8Length(settingsJson);
    if (bytes > SETTINGS_BYTES_MAX) {
      throw new AppError(
        'limit',
        `settings_json of ${bytes} bytes: at most ${SETTINGS_BYTES_MAX} are allowed`,
      );
    }
    return definition.read(settingsJson, this.#deps);
  }
}
