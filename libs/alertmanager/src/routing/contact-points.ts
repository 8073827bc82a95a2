/**
 * @module alertmanager/routing/contact-points
 *
 * Contact points that people edit through Grafana's provisioning API. They are encrypted in the store that
 * all replicas share, and are added to the receivers of the configuration file whenever it is loaded. The
 * routes are in the file, and its receivers take precedence over edited ones with the same name. If the API owns
 * the routing, contact points are part of that instead (`routing/stored-routing.ts`).
 *
 * Invariants
 *  - An invalid contact point affects only itself. Routes to it and all other contact points are kept.
 *  - A contact point is saved only after it was checked as part of the whole configuration.
 */
import {
  loadConfiguration,
  routedReceivers,
  withContactPoints,
  type Configuration,
  type ContactPoint,
} from '@tocsin/alerting';
import {
  integrationErrors,
  writtenText,
  type AlertmanagerParts,
  type WrittenConfiguration,
} from '@tocsin/alertmanager-core';
import {
  AppError,
  EditedTexts,
  orAppError,
  type LocalCopy,
  type SharedEdits,
  type RuleChange,
  type RuleStore,
  type SecretBox,
} from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { documentOf, type DocumentError } from '@tocsin/settings';
import { ContactPointBook } from './contact-point-book.ts';

export interface EncryptedStorage {
  readonly store: RuleStore;
  readonly box: SecretBox;
  readonly copy?: LocalCopy;
}

/**
 * Contact points share the tables of edited rules. No tenant can have this name, because it contains a slash.
 */
const TENANT = 'contact-points/';

type Parts = Pick<
  AlertmanagerParts,
  'clock' | 'timers' | 'logger' | 'settings' | 'settingsError' | 'readDocument'
>;

export class ContactPoints {
  readonly #parts: Parts;
  readonly #box: SecretBox;
  readonly #edited: EditedTexts<ContactPointBook>;
  /** Results of earlier checks, since each takes half a millisecond. */
  readonly #errors = new WeakMap<ContactPoint, string | undefined>();

  constructor(parts: Parts, { box, copy, store }: EncryptedStorage) {
    this.#parts = parts;
    this.#box = box;
    const book = new ContactPointBook(box);
    this.#edited = new EditedTexts({ ...parts, what: 'contact points', book, tenant: TENANT, store, copy });
  }

  get edits(): SharedEdits & { readLatest(): Promise<void> } {
    return this.#edited;
  }

  get all(): readonly ContactPoint[] {
    return this.#edited.book.points;
  }

  /** Why the newest version could not be decrypted, by uid. */
  get unreadable(): ReadonlyMap<string, string> {
    return this.#edited.book.unreadable;
  }

  /** Whether the configuration was loaded again since the last change. */
  get isApplied(): boolean {
    return this.#edited.appliedRevision === this.#edited.book.revision;
  }

  /** It also changes with a secret. Viewers see it, so a plain hash would let them guess short passwords. */
  versionOf(point: ContactPoint): string {
    return this.#box.digest(JSON.stringify(point));
  }

  get valid(): readonly ContactPoint[] {
    return this.all.filter((point) => this.errorOf(point) === undefined);
  }

  /**
   * Rejects with AppError `precondition` if a contact point cannot be decrypted. Does not wait for an
   * unreachable store.
   */
  async start(): Promise<void> {
    await this.#edited.start();
    this.#edited.book.checkReadable();
  }

  /** Calls `reload` whenever contact points have changed. */
  follow(reload: () => Promise<void>): void {
    // The code that loads the configuration reports errors.
    this.#edited.onChange = () => reload().catch(() => undefined);
  }

  stop(): Promise<void> {
    return this.#edited.stop();
  }

  /** Returns the configuration with all valid contact points. */
  joined(written: WrittenConfiguration, points: readonly ContactPoint[] = this.all): WrittenConfiguration {
    const composed = typeof written === 'string' ? undefined : written;
    if (composed?.isComplete === true || (points.length === 0 && this.#edited.hasTexts)) return written;
    const document = composed?.document ?? this.#parts.readDocument(writtenText(written));
    const bad = points.flatMap((point) => {
      const error = this.errorOf(point);
      return error === undefined ? [] : [{ point, error }];
    });
    const isBad = new Set(bad.map(({ point }) => point));
    // While the store is unreachable, it may contain any receiver that a route names.
    const standIns = this.#edited.hasTexts
      ? bad.map(({ point }) => point.name)
      : [
          ...routedReceivers(document),
          ...(composed?.provisioned?.rules ?? []).flatMap(({ settings }) => settings.receiver || []),
        ];
    const good = points.filter((point) => !isBad.has(point));
    return {
      ...composed,
      text: `${writtenText(written)}\n${JSON.stringify(points)}`,
      document: withContactPoints(document, good, standIns),
      templates: composed?.templates ?? [],
      warnings: composed?.warnings ?? [],
      problems: [
        ...(composed?.problems ?? []),
        ...bad.map(
          ({ error, point }) =>
            `contact point ${goQuote(point.name)} (${point.uid}) is invalid and is ignored: ${error}`,
        ),
      ],
    };
  }

  /**
   * Returns why the contact point is invalid, checked alone and without the templates of the configuration.
   */
  errorOf(point: ContactPoint): string | undefined {
    if (!this.#errors.has(point)) this.#errors.set(point, this.#judge(point));
    return this.#errors.get(point);
  }

  /** Returns the settings that have no effect. Empty if the contact point is invalid. */
  warningsOf(point: ContactPoint): readonly string[] {
    const loaded = orAppError(() => this.#loadAlone(point));
    if (loaded instanceof AppError) return [];
    return loaded.warnings.map((line) => line.replace(/^.*?_configs\[0\](?:\.|: )?/, ''));
  }

  #loadAlone(point: ContactPoint): Configuration {
    const alone = documentOf({ route: { receiver: point.name }, receivers: [] });
    return loadConfiguration(withContactPoints(alone, [point]), '', {
      mode: this.#parts.settings.matcherMode,
    });
  }

  #judge(point: ContactPoint): string | undefined {
    try {
      return integrationErrors(this.#loadAlone(point), this.#parts.settingsError)[0]?.message;
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      const errors = (thrown.facts['errors'] ?? []) as readonly DocumentError[];
      return errors
        .map(({ message, path }) => [path.replace(/^.*_configs\[0\]\.?/, ''), message])
        .map(([path, message]) => (path === '' ? message : `${path}: ${message}`))
        .join('; ');
    }
  }

  /**
   * Saves the change that `plan` returns, unless `check` rejects the contact points with this change. If
   * someone else has changed them in the meantime, `plan` is called again. Rejects with the AppError of
   * either, or `unavailable`.
   */
  async edit(
    by: string,
    plan: (points: readonly ContactPoint[]) => ContactPointChange,
    check: (points: readonly ContactPoint[]) => Promise<void>,
  ): Promise<void> {
    const { book } = this.#edited;
    await this.#edited.refresh();
    const { point, uid } = plan(book.points);
    await check([...book.points.filter((each) => each.uid !== uid), ...(point === undefined ? [] : [point])]);
    await this.#edited.edit(by, ({ points }): { readonly changes: readonly RuleChange[] } => {
      const change = plan(points);
      return { changes: [{ key: uid, text: change.point && book.textOf(change.point) }] };
    });
  }
}

export interface ContactPointChange {
  readonly uid: string;
  /** Undefined if the contact point is deleted. */
  readonly point: ContactPoint | undefined;
}
