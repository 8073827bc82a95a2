/**
 * @module alertmanager-features/routing/stored-routing
 *
 * The routing of tenants that the API owns. It is one Alertmanager configuration with its templates, encrypted in
 * the database, or in a folder if there is none. The console, Terraform, mimirtool and Grafana all edit this one text.
 *
 * This class stands between the files and the code that loads configurations. For a tenant with a stored routing it
 * returns that, and otherwise the file. So the file is in effect until it has been imported, and on a new replica
 * that can reach no database.
 *
 * Invariants
 *  - A routing is stored only if it can be loaded, and only if it is based on the newest one.
 *  - A change is refused if another replica would not get it.
 *  - A change affects no other tenant, and makes no replica read the files of another tenant.
 *
 * Why: docs/design/decisions/14-routing-has-one-owner.md
 */
import {
  muteTimingsIn,
  receiversIn,
  templateGlobsIn,
  withoutLocalParts,
  type ContactPoint,
} from '@tocsin/alertmanager-config';
import {
  checkApiLimits,
  writtenText,
  type AlertmanagerParts,
  type TemplateFile,
  type TenantFile,
  type WrittenConfiguration,
} from '@tocsin/alertmanager-core';
import type { ClusterView } from '@tocsin/cluster-core';
import {
  editDeadline,
  EditedTexts,
  IMPORTED_BY,
  inBackground,
  messageOf,
  requireOnlyReplica,
  type HttpRequest,
  type LocalCopy,
  type RuleStore,
  type SecretBox,
  type SharedEdits,
} from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { DocNode } from '@tocsin/settings';
import { compareUtf8 } from '@tocsin/wire';
import { requireNamesOfRules, type RoutingNames } from './named-by-rules.ts';
import { exemptionsAfter, isRestrictedTenant, withRestrictions } from './restricted-receivers.ts';
import { RoutingBook } from './routing-book.ts';
import { checkRouting, routingDocument, routingText, writtenRouting, type Routing } from './routing.ts';

export interface RoutingStorage {
  readonly store: RuleStore;
  readonly box: SecretBox;
  readonly copy?: LocalCopy;
  /** Set if other replicas cannot read `store`. `hasPeers` says whether the settings name any. */
  readonly unshared?: { readonly hasPeers: boolean };
  readonly isApiOwned: (tenant: Tenant) => boolean;
}

/** The running alertmanager. */
interface Follower {
  /** Loads the tenants that `takeChanged` returns. Never rejects. */
  readonly reloadChanged: () => Promise<void>;
  readonly runningTenants: () => readonly Tenant[];
  /** Throws AppError `limit` if the tenant could not run with a configuration of this text. */
  readonly checkLimits: (tenant: Tenant, text: string) => void;
}

/** Routings share the tables of edited rules. No tenant can have this name, because it contains a slash. */
export const ROUTING_STORE_TENANT = 'routing/';
const CANNOT_SHARE =
  'The routing cannot be edited, because this replica has peers and no database. Start all replicas with --database.url, or let files own the routing';
/** A tenant without a file starts like a new organisation of Grafana. */
const NEW_ROUTING: Routing = {
  config: 'route:\n  receiver: empty\n  group_by: [grafana_folder, alertname]\nreceivers:\n- name: empty\n',
  templates: [],
  withoutProvenance: [],
};

export class StoredRouting {
  readonly isApiOwned: (tenant: Tenant) => boolean;
  readonly #parts: AlertmanagerParts;
  readonly #edited: EditedTexts<RoutingBook>;
  readonly #store: RuleStore;
  readonly #box: SecretBox;
  readonly #isShared: boolean;
  /** It stays true when the peers are gone, because they may only be restarting. */
  #hasPeers: boolean;
  #follower: Follower | undefined;
  /** The files of tenants, as of the last reload. */
  #files: ReadonlyMap<Tenant, TenantFile> = new Map();
  /** `--config.file` as of the last load. */
  #defaultFile: { readonly text: string; readonly document: DocNode | undefined } | undefined;
  /** The last edit. Edits run one after the other, so that they do not overtake each other. */
  #lastEdit: Promise<unknown> = Promise.resolve();

  constructor(parts: AlertmanagerParts, { box, isApiOwned, unshared, ...storage }: RoutingStorage) {
    this.isApiOwned = isApiOwned;
    this.#parts = parts;
    this.#store = storage.store;
    this.#box = box;
    this.#isShared = unshared === undefined;
    this.#hasPeers = unshared?.hasPeers === true;
    const book = new RoutingBook(box, isApiOwned);
    this.#edited = new EditedTexts({
      ...parts,
      ...storage,
      what: 'routing',
      book,
      tenant: ROUTING_STORE_TENANT,
    });
  }

  get edits(): SharedEdits & { readLatest(): Promise<void> } {
    return this.#edited;
  }

  /** Why the newest version could not be decrypted, by tenant. */
  get unreadable(): ReadonlyMap<Tenant, string> {
    return this.#edited.book.unreadable;
  }

  /** Whether other replicas exist that would not get an edit. */
  get #isCutOff(): boolean {
    return !this.#isShared && this.#hasPeers;
  }

  onView({ members }: ClusterView): void {
    if (members.length < 2 || this.#hasPeers) return;
    this.#hasPeers = true;
    if (this.#isCutOff) this.#parts.logger.warn(CANNOT_SHARE);
  }

  /** Throws AppError `conflict` if other replicas would not get an edit. */
  requireShared(request: HttpRequest): void {
    if (!this.#isShared) requireOnlyReplica('routing', this.#hasPeers, request);
  }

  /** Whether the routing of the tenant has been imported or written. Until then, its file is in effect. */
  has(tenant: Tenant): boolean {
    return this.#edited.book.of(tenant) !== undefined;
  }

  /** It also changes with a secret. Viewers see it, so a plain hash would let them guess short passwords. */
  versionOf(point: ContactPoint): string {
    return this.#box.digest(JSON.stringify(point));
  }

  /** Rejects with AppError `precondition` if a routing cannot be decrypted. Does not wait for an unreachable store. */
  async start(): Promise<void> {
    await this.#edited.start();
    this.#edited.book.checkReadable();
    this.takeChanged();
    if (this.#isCutOff) this.#parts.logger.warn(CANNOT_SHARE);
    if (!this.#edited.hasTexts)
      this.#parts.logger.warn(
        'Cannot read the stored routing, and there is no local copy; using the files until it can be read',
      );
  }

  stop(): Promise<void> {
    return this.#edited.stop();
  }

  /** Resolves when what has changed during the start is in effect. The start does not wait for the import. */
  follow(follower: Follower): Promise<void> {
    this.#follower = follower;
    this.#edited.onChange = async () => {
      await follower.reloadChanged();
      inBackground(this.#parts.timers, () => this.importFiles());
    };
    return this.#edited.onChange();
  }

  takeChanged(): readonly Tenant[] {
    return this.#edited.book.takeChanged();
  }

  /** Replacements for the parts that read configurations. */
  get sources(): Pick<AlertmanagerParts, 'readConfiguration' | 'tenants'> {
    const { readConfiguration, readDocument, tenants } = this.#parts;
    const list = async (): Promise<readonly TenantFile[]> => {
      const files = (await tenants?.list()) ?? [];
      this.#files = new Map(files.map((file) => [file.tenant, file]));
      const stored = new Set(this.#edited.book.tenants.filter((tenant) => tenant !== ''));
      return [
        ...files.filter(({ tenant }) => !stored.has(tenant)),
        ...[...stored].flatMap((tenant) => this.sourceOf(tenant) ?? []),
      ].sort((a, b) => compareUtf8(a.tenant, b.tenant));
    };
    return {
      readConfiguration: async () => {
        const routing = this.#edited.book.of('');
        if (routing !== undefined)
          return writtenRouting(routing, readDocument, await this.#readIgnoredFile());
        const written = await readConfiguration();
        this.#defaultFile = { text: writtenText(written), document: this.#defaultFile?.document };
        return written;
      },
      ...(tenants && { tenants: { ...tenants, list } }),
    };
  }

  /** Only the sections of the process still come from `--config.file`, so a broken file must not block a change. */
  async #readIgnoredFile(): Promise<DocNode | undefined> {
    const { logger, readConfiguration, readDocument } = this.#parts;
    try {
      const text = writtenText(await readConfiguration());
      if (text !== (this.#defaultFile?.text ?? text))
        logger.warn(
          'The configuration file has changed, but the API owns the routing; upload the file with "mimirtool alertmanager load". Only tracing and event_recorder are read from it',
        );
      this.#defaultFile = { text, document: routingDocument({ config: text }, readDocument) };
    } catch (error) {
      logger.warn('Cannot read the configuration file; the stored routing is not affected', {
        err: messageOf(error),
      });
    }
    return this.#defaultFile?.document;
  }

  /** Where the configuration of a tenant other than the default one comes from. Undefined if it has none. */
  sourceOf(tenant: Tenant): TenantFile | undefined {
    const routing = this.#edited.book.of(tenant);
    if (routing === undefined) return this.#files.get(tenant);
    const read = (): Promise<WrittenConfiguration> =>
      Promise.resolve().then(() => ({
        ...writtenRouting(routing, this.#parts.readDocument),
        ...(isRestrictedTenant(tenant, this.#parts.settings) && {
          restrict: (loaded) => withRestrictions(loaded, routing.exemptions),
        }),
      }));
    return { tenant, path: 'the stored routing', read };
  }

  /** The stored routing, or else what would be imported. */
  async current(tenant: Tenant): Promise<Routing> {
    return this.#edited.book.of(tenant) ?? this.original(tenant);
  }

  /** The file of the tenant with its templates. Rejects with AppError if they cannot be read. */
  async original(tenant: Tenant): Promise<Routing> {
    const { readConfiguration, readDocument, readTemplates, tenants } = this.#parts;
    const written = await (tenant === '' ? readConfiguration() : this.#files.get(tenant)?.read());
    if (written === undefined) return NEW_ROUTING;
    const config = writtenText(written);
    const document = routingDocument({ config }, readDocument);
    const read = tenant === '' || tenants === undefined ? readTemplates : tenants.readTemplates;
    const templates = withShortNames(await read(templateGlobsIn(document)));
    return { config, templates, withoutProvenance: [] };
  }

  /** Stores the files of running tenants that the API owns and that have no routing yet. Never rejects. */
  async importFiles(): Promise<void> {
    const { hasTexts } = this.#edited;
    const isMissing = (tenant: Tenant): boolean => this.isApiOwned(tenant) && !this.has(tenant);
    if (!hasTexts || this.#isCutOff || !this.#follower?.runningTenants().some(isMissing)) return;
    await this.#inTurn(async () => {
      for (const tenant of this.#follower?.runningTenants() ?? []) {
        if (!isMissing(tenant) || (tenant !== '' && !this.#files.has(tenant))) continue;
        try {
          await this.#edit(tenant, IMPORTED_BY, (current) => current);
          this.#parts.logger.info(
            'Imported the configuration file; from now on, only the API changes the routing',
            { tenant },
          );
        } catch (error) {
          this.#parts.logger.warn(
            'Cannot import the configuration file; using it until the next reload or change',
            {
              tenant,
              err: messageOf(error),
            },
          );
        }
      }
    });
  }

  /**
   * Stores what `plan` makes of the current routing, and resolves when this replica has tried to load it. `plan`
   * runs again if another replica was faster. Rejects with the AppError of `plan`, or `invalid`, `conflict`, `limit`
   * or `unavailable`.
   */
  edit(
    tenant: Tenant,
    by: string,
    plan: (current: Routing) => Routing | undefined | Promise<Routing>,
  ): Promise<void> {
    const checkDeadline = editDeadline(this.#parts.clock, 'routing');
    return this.#inTurn(() => this.#edit(tenant, by, plan, checkDeadline));
  }

  /** Throws AppError `limit`. */
  checkLimits(tenant: Tenant, text: string): void {
    this.#follower?.checkLimits(tenant, text);
  }

  /** Goes back to the file. A tenant without one is removed. Rejects like `edit`. */
  reset(tenant: Tenant, by: string): Promise<void> {
    const hasFile = tenant === '' || this.#files.has(tenant);
    return this.edit(tenant, by, () => (hasFile ? this.original(tenant) : undefined));
  }

  #inTurn(run: () => Promise<void>): Promise<void> {
    const turn = this.#lastEdit.then(run);
    this.#lastEdit = turn.catch(() => undefined);
    return turn;
  }

  async #edit(
    tenant: Tenant,
    by: string,
    plan: (current: Routing) => Routing | undefined | Promise<Routing>,
    checkDeadline = editDeadline(this.#parts.clock, 'routing'),
  ): Promise<void> {
    const { book } = this.#edited;
    for (;;) {
      checkDeadline();
      await this.#edited.refresh();
      book.checkReadable(tenant);
      const stored = book.of(tenant);
      const current = stored ?? (await this.original(tenant));
      const planned = await plan(current);
      const next = planned && (await this.#withExemptions(tenant, planned, stored));
      const isSame = JSON.stringify(next) === JSON.stringify(stored);
      if (isSame && !book.hasPreviousKey(tenant)) return this.#edited.catchUp();
      if (next !== undefined) await this.#check(tenant, next, current);
      const { changes } = await this.#edited.edit(by, () => ({
        changes: book.of(tenant) === stored ? [book.changeOf(tenant, next)] : [],
      }));
      if (changes.length > 0) return;
    }
  }

  /** Rejects with AppError `invalid` or `limit`. */
  async #withExemptions(tenant: Tenant, next: Routing, stored: Routing | undefined): Promise<Routing> {
    if (tenant === '') return next;
    if (next.config === stored?.config) return { ...next, exemptions: stored.exemptions };
    const documentOf = (routing: Routing): DocNode =>
      withoutLocalParts(routingDocument(routing, this.#parts.readDocument), undefined);
    this.checkLimits(tenant, routingText(next));
    const document = documentOf(next);
    checkApiLimits(document, next.templates);
    const edit = {
      next: document,
      stored: stored && { document: documentOf(stored), exemptions: stored.exemptions },
      file: await this.original(tenant).then(documentOf, () => undefined),
    };
    return { ...next, exemptions: await exemptionsAfter(tenant, edit, this.#parts) };
  }

  async #check(tenant: Tenant, next: Routing, current: Routing): Promise<void> {
    const { settings, tenants } = this.#parts;
    this.checkLimits(tenant, routingText(next));
    const folder = tenant === '' || tenants === undefined ? settings.configurationFolder : tenants.folder;
    const trusted = async (): Promise<readonly Routing[]> => [
      current,
      await this.original(tenant).catch(() => current),
    ];
    await checkRouting(next, trusted, folder, this.#parts);
    if (next !== current)
      await requireNamesOfRules(this.#store, tenant, this.#namesIn(current), this.#namesIn(next));
  }

  #namesIn(routing: Routing): RoutingNames {
    const document = routingDocument(routing, this.#parts.readDocument);
    return {
      receivers: [...receiversIn(document).keys()],
      timeIntervals: muteTimingsIn(document).map(({ name }) => name),
    };
  }
}

/** Mimir's API names templates without a folder. */
function withShortNames(files: readonly TemplateFile[]): readonly TemplateFile[] {
  const templates = new Map<string, string>();
  for (const { name, text } of files) {
    const short = name.slice(name.lastIndexOf('/') + 1);
    templates.set(templates.has(short) ? name.replaceAll('/', '_') : short, text);
  }
  return [...templates].map(([name, text]) => ({ name, text }));
}
