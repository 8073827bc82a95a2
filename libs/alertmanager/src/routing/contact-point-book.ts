import type { ContactPoint } from '@tocsin/alerting';
import { AppError, messageOf, type Book, type Logger, type SecretBox, type StoredRule } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';

/**
 * The settings are encrypted as a whole, since nearly all of them contain a secret and none is searched for.
 */
type StoredPoint = Omit<ContactPoint, 'uid' | 'settings'> & { readonly settings: string };

/** All contact points, as of a certain revision. */
export class ContactPointBook implements Book {
  readonly #box: SecretBox;
  readonly #points = new Map<string, ContactPoint>();
  readonly #unreadable = new Map<string, string>();
  #revision = 0;

  constructor(box: SecretBox) {
    this.#box = box;
  }

  get revision(): number {
    return this.#revision;
  }

  /**
   * The order is the same on all replicas, because the notification log numbers the integrations of a
   * receiver.
   */
  get points(): readonly ContactPoint[] {
    return [...this.#points.values()].sort((a, b) => compareUtf8(a.uid, b.uid));
  }

  /** Why the newest version could not be decrypted, by uid. */
  get unreadable(): ReadonlyMap<string, string> {
    return this.#unreadable;
  }

  /** Returns the text for the store. */
  textOf({ uid, settings, ...point }: ContactPoint): string {
    const stored: StoredPoint = { ...point, settings: this.#box.seal(JSON.stringify(settings), uid) };
    return JSON.stringify(stored);
  }

  /** Applies changes from the store. If a contact point cannot be decrypted, its previous version is kept. */
  take(rows: readonly StoredRule[], revision: number, logger: Logger): void {
    this.#revision = revision;
    for (const { isDeleted, key: uid, revision: written, text } of rows) {
      this.#revision = Math.max(this.#revision, written);
      this.#unreadable.delete(uid);
      if (isDeleted) {
        this.#points.delete(uid);
        continue;
      }
      try {
        const { settings, ...point } = JSON.parse(text) as StoredPoint;
        const opened = JSON.parse(this.#box.open(settings, uid)) as ContactPoint['settings'];
        this.#points.set(uid, { uid, ...point, settings: opened });
      } catch (cause) {
        this.#unreadable.set(uid, messageOf(cause));
        logger.error('Cannot decrypt a contact point; use the same key on all replicas', {
          contact_point: uid,
          err: messageOf(cause),
        });
      }
    }
  }

  /** Throws AppError `precondition` with the names of contact points that could not be decrypted. */
  checkReadable(): void {
    if (this.#unreadable.size === 0) return;
    const lines = [...this.#unreadable].map(([uid, why]) => `contact point ${uid}: ${why}`);
    throw new AppError('precondition', `cannot decrypt contact points\n${lines.join('\n')}`);
  }
}
