import {
  AppError,
  messageOf,
  type Book,
  type Logger,
  type RuleChange,
  type SecretBox,
  type StoredRule,
} from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { Routing } from './routing.ts';

/** The key of a row is this prefix and the name of the tenant. */
const PREFIX = 'routing/';

/** The routing of all tenants, as of a certain revision. Each is encrypted as a whole. */
export class RoutingBook implements Book {
  readonly #box: SecretBox;
  readonly #isApiOwned: (tenant: Tenant) => boolean;
  readonly #routings = new Map<Tenant, Routing>();
  readonly #unreadable = new Map<Tenant, string>();
  readonly #changed = new Set<Tenant>();
  readonly #withPreviousKey = new Set<Tenant>();
  #revision = 0;

  constructor(box: SecretBox, isApiOwned: (tenant: Tenant) => boolean) {
    this.#box = box;
    this.#isApiOwned = isApiOwned;
  }

  get revision(): number {
    return this.#revision;
  }

  get tenants(): readonly Tenant[] {
    return [...this.#routings.keys()];
  }

  /** Why the newest version could not be decrypted, by tenant. */
  get unreadable(): ReadonlyMap<Tenant, string> {
    return this.#unreadable;
  }

  /** Returns the same object until the routing changes. */
  of(tenant: Tenant): Routing | undefined {
    return this.#routings.get(tenant);
  }

  /** Whether the stored routing still needs a key of `--security.secret-key-previous`. */
  hasPreviousKey(tenant: Tenant): boolean {
    return this.#withPreviousKey.has(tenant);
  }

  /** Undefined deletes the routing. */
  changeOf(tenant: Tenant, routing: Routing | undefined): RuleChange {
    const key = PREFIX + tenant;
    return { key, text: routing && this.#box.seal(JSON.stringify(routing), key) };
  }

  /** Returns the tenants that have changed since the last call. */
  takeChanged(): readonly Tenant[] {
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  /** If a routing cannot be decrypted, its previous version is kept. */
  take(rows: readonly StoredRule[], revision: number, logger: Logger): void {
    this.#revision = revision;
    for (const { isDeleted, key, revision: written, text } of rows) {
      this.#revision = Math.max(this.#revision, written);
      const tenant = key.slice(PREFIX.length);
      if (!key.startsWith(PREFIX) || !this.#isApiOwned(tenant)) continue;
      try {
        if (isDeleted) this.#routings.delete(tenant);
        else this.#routings.set(tenant, JSON.parse(this.#box.open(text, key)) as Routing);
        if (isDeleted || this.#box.hasCurrentKey(text)) this.#withPreviousKey.delete(tenant);
        else this.#withPreviousKey.add(tenant);
        this.#unreadable.delete(tenant);
        this.#changed.add(tenant);
      } catch (cause) {
        this.#unreadable.set(tenant, messageOf(cause));
        logger.error('Cannot decrypt the routing; use the same --security.secret-key on all replicas', {
          tenant,
          err: messageOf(cause),
        });
      }
    }
  }

  /** Throws AppError `precondition` if the newest routing of the tenant, or of any tenant, could not be decrypted. */
  checkReadable(only?: Tenant): void {
    for (const [tenant, why] of this.#unreadable)
      if (only === undefined || tenant === only)
        throw new AppError('precondition', `cannot decrypt the routing of ${tenantWords(tenant)}: ${why}`);
  }
}

const tenantWords = (tenant: Tenant): string => (tenant === '' ? 'the default tenant' : `tenant ${tenant}`);
