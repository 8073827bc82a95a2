/**
 * @module alertmanager-core/configuration/secret-files
 *
 * Reads secrets of receivers from files, such as `password_file` and `api_url_file`. This happens for each
 * notification, so that a new secret needs no reload. Receivers replicas get the content. They do not read
 * these files themselves, because they may run on another machine, and because anybody who can connect to
 * them could otherwise have any file sent to any address.
 */
import type { ReceiverConfig } from '@tocsin/alertmanager-config';
import { withFileContents, type FileSetting } from '@tocsin/config-files';
import { AppError, delay } from '@tocsin/kernel';
import type { IntegrationConfig } from '@tocsin/receivers';
import { settingsOf } from './integration-settings.ts';
import type { AlertmanagerParts } from '../parts.ts';
import type { IntegrationSettings } from '../notification/receivers-client.ts';

/** When a file is replaced, it may be missing for a moment. */
const MISSING_RETRY_MS = [250, 750];
/** If the disk of this replica hangs, other replicas can send. */
const READ_TIMEOUT_MS = 5_000;

type ReadSecret = AlertmanagerParts['readSecret'];
type Parts = Pick<AlertmanagerParts, 'readSecret' | 'timers'>;

/**
 * Reads a file only once at a time, and rejects with AppError `deadline` if that takes too long. A network
 * disk may never answer, and Node.js cannot read any other file while several reads hang.
 */
export function boundedReads({ readSecret, timers }: Parts): ReadSecret {
  const underWay = new Map<string, Promise<string>>();
  return (path) => {
    const read = underWay.get(path) ?? readSecret(path).finally(() => underWay.delete(path));
    underWay.set(path, read);
    return new Promise((resolve, reject) => {
      const cancel = timers.after(READ_TIMEOUT_MS, () =>
        reject(
          new AppError('deadline', `${path}: could not be read within ${READ_TIMEOUT_MS / 1000} seconds`),
        ),
      );
      read.then(resolve, reject).finally(cancel);
    });
  };
}

export class SettingsReader {
  readonly #parts: Parts;
  /** The last result. Hashing settings that contain templates takes longer than reading a file. */
  readonly #last = new WeakMap<
    IntegrationConfig,
    { readonly contents: readonly string[]; readonly settings: IntegrationSettings }
  >();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Returns the settings for a receivers replica. Rejects with AppError that names the setting and the
   * unreadable file.
   */
  async read(integration: IntegrationConfig): Promise<IntegrationSettings> {
    const { files, type } = integration;
    const contents = await Promise.all(files.map((each) => this.#contentOf(each)));
    const last = this.#last.get(integration);
    if (last?.contents.every((text, index) => text === contents[index]) === true) return last.settings;
    const settings = {
      isRestricted: integration.isRestricted === true,
      ...settingsOf({ type, settings: withFileContents(integration.settings, files, contents) }),
    };
    this.#last.set(integration, { contents, settings });
    return settings;
  }

  async #contentOf(setting: FileSetting): Promise<string> {
    const { readSecret, timers } = this.#parts;
    for (const pauseMs of MISSING_RETRY_MS) {
      try {
        return await contentOf(setting, readSecret);
      } catch (thrown) {
        if (!(thrown instanceof AppError) || thrown.code !== 'not-found') throw thrown;
        await delay(timers, pauseMs);
      }
    }
    return contentOf(setting, readSecret);
  }
}

async function contentOf({ file, path }: FileSetting, readSecret: ReadSecret): Promise<string> {
  try {
    return await readSecret(file);
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    throw new AppError(cause.code, `${path.join('.')}: ${cause.message}`, { cause });
  }
}

/** Returns one line for each setting whose file cannot be read at the moment. */
export async function unreadableFiles(
  receivers: readonly ReceiverConfig[],
  readSecret: ReadSecret,
): Promise<readonly string[]> {
  const settings = receivers.flatMap(({ name, integrations }) =>
    integrations.flatMap(({ files, place }) =>
      files.map((setting) => ({
        setting,
        owner: `receiver ${JSON.stringify(name)}: ${place[0]}[${place[1]}]`,
      })),
    ),
  );
  const lines = await Promise.all(
    settings.map(async ({ owner, setting }) => {
      try {
        await contentOf(setting, readSecret);
        return [];
      } catch (thrown) {
        if (!(thrown instanceof AppError)) throw thrown;
        return [`${owner}: ${thrown.message}`];
      }
    }),
  );
  return lines.flat();
}
