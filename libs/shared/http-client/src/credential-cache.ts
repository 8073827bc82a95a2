/** Caches temporary credentials, such as access tokens, until shortly before they expire. */
import type { Clock, MonoMs } from '@tocsin/kernel';

/** Credentials are renewed when they have less time left than this. */
const RENEW_BEFORE_MS = 300_000;

/**
 * Belongs to one configuration. It holds a single entry, because normally all notifications of a
 * configuration use the same credentials. Only templates in settings could change that.
 */
export class CredentialCache {
  #cached: { readonly key: string; readonly value: unknown; readonly until: MonoMs } | undefined;

  /** `key` identifies the account. `ask` fetches new credentials and returns their lifetime. */
  async get<T>(
    key: string,
    clock: Clock,
    ask: () => Promise<{ readonly value: T; readonly lifetimeMs: number }>,
  ): Promise<T> {
    const cached = this.#cached;
    if (cached?.key === key && cached.until > clock.mono()) return cached.value as T;
    const { value, lifetimeMs } = await ask();
    this.#cached = { key, value, until: clock.mono() + lifetimeMs - RENEW_BEFORE_MS };
    return value;
  }

  /** Call this when the service rejects the credentials. */
  clear(): void {
    this.#cached = undefined;
  }
}
