/**
 * @module kernel/access/audit-trail
 *
 * Writes audit records to the log and, if there is one, to a store. Nobody waits for the store, because people must be
 * able to silence alerts while the database is unreachable. The exception is `recordFirst`, for changes that can wait.
 */
import { findEntries, isWantedEntry, trimHourly } from '../append-only-store.ts';
import type { AppendOnlyStore, EntryQuery } from '../append-only-store.ts';
import { BackgroundWriter } from '../background-writer.ts';
import { AppError, messageOf } from '../errors.ts';
import type { Identity } from '../identity.ts';
import { uuidV4 } from '../random.ts';
import type { Cancel, Clock, Logger, Random, Timers } from '../seams.ts';
import { withTimeout } from '../within.ts';
import type { AuditPage, AuditRecord } from './audit.ts';
import { RepeatedRefusals } from './repeated-refusals.ts';

/** The part of a request that says where it comes from. */
interface AuditSource {
  readonly address?: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly identity?: Identity;
}

export type AuditEntry = Pick<
  AuditRecord,
  'tenant' | 'action' | 'object' | 'before' | 'after' | 'result' | 'reason'
>;
type Draft = Omit<AuditRecord, 'id' | 'at' | 'replica'>;

interface Deps {
  readonly replica: string;
  readonly store?: AppendOnlyStore<'audit'> | undefined;
  /** A service without a store may pass its records on to another one. */
  readonly forward?: (records: readonly AuditRecord[]) => Promise<void>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

const RECENT_MAX = 1_000;
const STORE_TIMEOUT_MS = 5_000;
const SETTLE_MS = 1_000;
const KEPT_MS = 400 * 24 * 3_600_000;

export class AuditTrail {
  readonly #deps: Deps;
  readonly #recent: AuditRecord[] = [];
  readonly #refusals: RepeatedRefusals<Draft>;
  readonly #writer: BackgroundWriter<AuditRecord>;
  readonly #append: Deps['forward'];
  readonly #cancelTrimming: Cancel | undefined;
  #sequence = 0;

  constructor(deps: Deps) {
    const { forward, store } = deps;
    this.#deps = deps;
    this.#append = store === undefined ? forward : (records) => store.append('audit', records);
    this.#cancelTrimming = store && trimHourly(deps, store, [['audit', KEPT_MS]]);
    this.#refusals = new RepeatedRefusals(deps.timers, (draft, count) =>
      this.#keep(this.#log(count === undefined ? draft : { ...draft, count })),
    );
    this.#writer = new BackgroundWriter(deps, {
      target: 'the audit trail',
      append: async (batch) => this.#append?.(batch),
      waitingMax: 10_000,
      batchMax: 200,
      // The log has these records, and the writer reports the loss there.
      onLost: () => undefined,
    });
  }

  get hasStore(): boolean {
    return this.#deps.store !== undefined;
  }

  /** Never waits and never throws. */
  record(source: AuditSource, entry: AuditEntry): void {
    const draft = draftOf(source, entry);
    if (entry.result === 'refused') this.#refusals.add(keyOf(source), draft);
    else this.#keep(this.#log(draft));
  }

  /** Resolves when the store has the record, or at once without a store. Rejects with AppError `unavailable`. */
  async recordFirst(source: AuditSource, entry: AuditEntry): Promise<void> {
    if (this.#append === undefined) return;
    try {
      const stored = this.#append([this.#log(draftOf(source, entry))]);
      await withTimeout(this.#deps.timers, STORE_TIMEOUT_MS, 'database', stored);
    } catch (cause) {
      const message = `nothing was changed, because the audit record cannot be written: ${messageOf(cause)}`;
      throw new AppError('unavailable', message, { cause });
    }
  }

  /** Stores records that another service has written to its own log. */
  adopt(records: readonly AuditRecord[]): void {
    for (const record of records) if (!this.#recent.some(({ id }) => id === record.id)) this.#keep(record);
  }

  /** Tells whether a caller was refused so often that further refusals should be slowed down. */
  isRefusedOften(source: AuditSource): boolean {
    return this.#refusals.isRepeating(keyOf(source));
  }

  async query(query: EntryQuery<'audit'>): Promise<AuditPage> {
    const stored = await this.#stored({ ...query, limit: query.limit + 1 });
    const found = stored ?? this.#recent.filter((record) => isWantedEntry(record, query)).sort(newestFirst);
    const records = found.slice(0, query.limit);
    const next = found.length > records.length ? records.at(-1)?.id : undefined;
    return { records, next: next ?? null, isComplete: stored !== undefined };
  }

  /** Writes what is waiting, for at most a second. Never rejects. */
  stop(): Promise<void> {
    this.#cancelTrimming?.();
    this.#refusals.flush();
    return this.#writer.stop(SETTLE_MS);
  }

  async #stored(query: EntryQuery<'audit'>): Promise<readonly AuditRecord[] | undefined> {
    const { logger, store, timers } = this.#deps;
    if (store === undefined) return undefined;
    await this.#writer.settled(SETTLE_MS);
    const found = findEntries(store, 'audit', query);
    return withTimeout(timers, STORE_TIMEOUT_MS, 'database', found).catch((cause: unknown) => {
      logger.warn('Cannot read the audit trail; check the database', { err: messageOf(cause) });
      return undefined;
    });
  }

  #keep(record: AuditRecord): void {
    if (this.#recent.push(record) > RECENT_MAX) this.#recent.shift();
    if (this.#append !== undefined) this.#writer.add(record);
  }

  #log(draft: Draft): AuditRecord {
    const { clock, logger, random, replica } = this.#deps;
    const now = Math.floor(clock.wall());
    const id = `${sortable(now)}-${sortable(this.#sequence++)}-${uuidV4(random).slice(0, 8)}`;
    const record = { id, at: new Date(now).toISOString(), replica, ...draft };
    logger.info('Audit record', { audit: true, id, replica, ...draft });
    return record;
  }
}

const newestFirst = (left: AuditRecord, right: AuditRecord): number => (left.id < right.id ? 1 : -1);

const sortable = (value: number): string => value.toString(36).padStart(9, '0');

/** People behind one proxy share its address, so each name is counted separately. */
const keyOf = ({ address = '', identity }: AuditSource): string => `${address} ${identity?.name ?? ''}`;

/** Callers choose some of the texts of a record. */
const TEXT_MAX = 500;
const VALUE_CHARS_MAX = 64 * 1024;

function draftOf({ address = '', headers, identity }: AuditSource, entry: AuditEntry): Draft {
  const { action, after, before, object, reason, result, tenant } = entry;
  return {
    caller: identity?.name.slice(0, TEXT_MAX) ?? '',
    method: identity?.method ?? 'anonymous',
    address,
    tenant,
    action,
    // The path of a signed link is a credential.
    object: object.replace(/(?<= \/ack\/).+/s, '<secret>').slice(0, TEXT_MAX),
    ...(before === undefined ? {} : { before: masked(before) }),
    ...(after === undefined ? {} : { after: masked(after) }),
    result,
    ...(reason === undefined ? {} : { reason: reason.slice(0, TEXT_MAX) }),
    traceId: /^\w\w-([\da-f]{32})-/.exec(headers['traceparent'] ?? '')?.[1] ?? '',
  };
}

const SECRET_NAME = /passw|secret|token|authorization|api[-_]?key|credential/i;

/** Handlers mask the secrets that they know. This is a safety net, because records cannot be corrected. */
function masked(value: unknown): unknown {
  const text = JSON.stringify(value, (name, each: unknown) => {
    if (typeof each !== 'string') return each;
    return SECRET_NAME.test(name) ? '<secret>' : each.replaceAll(/:\/\/[^\s/?#@]*@/g, '://<secret>@');
  });
  return text.length > VALUE_CHARS_MAX ? `left out: ${text.length} characters` : JSON.parse(text);
}
