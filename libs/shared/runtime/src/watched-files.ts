/**
 * Reloads the configuration when its files change, without a signal. In Kubernetes, files of a ConfigMap
 * change without any notice to the process.
 */
import { messageOf } from '@tocsin/kernel';
import type { Cancel, Logger, Timers } from '@tocsin/kernel';
import { sha256Hex } from './chance.ts';

interface Read {
  readonly again: () => Promise<unknown>;
  /** The hash of the last content. */
  readonly hash: string;
}

/** Remembers the files of the last reload and detects when their content changes. */
export class WatchedFiles {
  readonly #reads = new Map<string, Read>();

  /**
   * Calls `read` and remembers its result under a name that must be unique within one reload. Rejects like
   * `read`.
   */
  async read<T>(name: string, read: () => Promise<T>): Promise<T> {
    const value = await read();
    this.#reads.set(name, { again: read, hash: hashOf(value) });
    return value;
  }

  /** Files that have become unreadable count as changed, so that a reload reports the problem. */
  async isChanged(): Promise<boolean> {
    for (const { again, hash } of this.#reads.values()) {
      const now = await again().then(hashOf, () => undefined);
      if (now !== hash) return true;
    }
    return false;
  }

  /**
   * Checks for changes every `everyMs` (never if 0) and reloads. A failed reload is logged and repeated after
   * the next change.
   */
  watch(options: {
    readonly everyMs: number;
    readonly reload: () => Promise<void>;
    readonly timers: Timers;
    readonly logger: Logger;
  }): Cancel {
    const { everyMs, reload, timers, logger } = options;
    if (everyMs === 0) return () => undefined;
    let isOver = false;
    let cancel: Cancel = () => undefined;
    const check = async (): Promise<void> => {
      try {
        if (await this.isChanged()) {
          logger.info('Configuration files have changed; reloading');
          await reload();
        }
      } catch (error) {
        logger.error('Reload failed; keeping the old configuration', { err: messageOf(error) });
      }
      if (!isOver) again();
    };
    const again = (): void => {
      cancel = timers.after(everyMs, () => void check());
    };
    again();
    return () => {
      isOver = true;
      cancel();
    };
  }
}

const hashOf = (value: unknown): string => sha256Hex(JSON.stringify(value));
