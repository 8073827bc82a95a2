/**
 * @module alertmanager-core/replication/replicated-records
 *
 * State of a tenant that Alertmanager has no place for, such as recurring silences. A record has a kind, a key, a
 * JSON value and an expiry. Records travel on a cluster channel of their own, so they are acknowledged, repaired
 * after a partition and covered by `barrier()` exactly like silences.
 *
 * Invariants
 *  - The newest version wins. A local change is newer than the version it replaces, whatever the clock says.
 *  - A version never expires before the one it replaces, and a deletion is a version, too. Otherwise a replica that
 *    was unreachable could bring the old value back.
 *  - Kinds and values that only a newer release understands are stored and passed on unchanged.
 */
import { recordsChannel, type ChannelEntry, type ClusterPort } from '@tocsin/cluster-core';
import { decodeRecordEntry, encodeRecordEntry, type ReplicatedRecord } from '@tocsin/contracts';
import {
  AppError,
  messageOf,
  withTimeout,
  type GroupCommitter,
  type Random,
  type Seams,
  type StateRow,
  type WallMs,
} from '@tocsin/kernel';
import { addMs, compareInstants, instantOf, laterOf, msOf, type Tenant } from '@tocsin/model';

/** A record must fit into one message of NATS, which allows a megabyte. */
const RECORD_BYTES_MAX = 1_000_000;
const STORE_WAIT_MS = 1_000;

/** Estimates the memory of records whose values have `chars` characters of JSON together. */
export const bytesOfRecords = (count: number, chars: number): number => 500 * count + 6 * chars;

/** The records of one kind. Expired and deleted ones are left out. */
export interface RecordTable<T> {
  /** This is a cheap upper bound: it includes deleted records, and expired ones until they are collected. */
  readonly size: number;
  /** The characters of JSON in the values of the records that `size` counts. */
  readonly chars: number;
  get(key: string): T | undefined;
  entries(): Iterable<readonly [key: string, value: T]>;
  /** Counts the deleted records that still need memory and had this `createdBy`. A restart forgets their authors. */
  deletedOf(author: string): number;
  /** Distinguishes a record that was deleted from one that has not arrived yet. */
  isDeleted(key: string): boolean;
  /**
   * Applies and broadcasts the change at once. Resolves when it is stored, after one second at the latest, and never
   * rejects. Throws AppError `limit` for a record of more than a megabyte.
   */
  put(key: string, value: T, expiresAt: WallMs): Promise<void>;
  /** Works like `put`. It has no effect if the key is unknown. */
  delete(key: string): Promise<void>;
  /** Calls the listener after each change by this replica or a peer, but not when a record expires. */
  onChange(listener: (key: string) => void): void;
}

interface Deps extends Pick<Seams, 'clock' | 'timers' | 'logger'> {
  readonly tenant: Tenant;
  readonly random: Random;
  readonly cluster: Pick<ClusterPort, 'seed' | 'broadcast'>;
  readonly committer: GroupCommitter;
  /** Called for each change that is sent to the cluster. */
  readonly onBroadcast?: (channel: string, entry: ChannelEntry) => void;
}

interface Version extends Pick<ReplicatedRecord, 'updatedAt' | 'expiresAt'> {
  /** The value is undefined if the record was deleted. */
  readonly value: unknown;
  readonly chars: number;
  /** The field `createdBy` that the value had before it was deleted. */
  formerAuthor?: unknown;
  /** The check of the value runs once, when it is first read. */
  isValid: boolean | undefined;
}

interface Kind {
  chars: number;
  readonly versions: Map<string, Version>;
  readonly listeners: ((key: string) => void)[];
}

export class ReplicatedRecords {
  readonly #deps: Deps;
  readonly #channel: string;
  readonly #kinds = new Map<string, Kind>();

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#channel = recordsChannel(deps.tenant);
  }

  /** `kind` must not contain a slash. Values that `isValue` refuses are treated as absent. */
  table<T>(kind: string, isValue: (value: unknown) => value is T): RecordTable<T> {
    const ofKind = this.#kind(kind);
    const { versions, listeners } = ofKind;
    const get = (key: string): T | undefined => {
      const kept = versions.get(key);
      if (kept?.value === undefined || this.#isExpired(kept)) return undefined;
      kept.isValid ??= isValue(kept.value);
      return kept.isValid ? (kept.value as T) : undefined;
    };
    return {
      get size(): number {
        return versions.size;
      },
      get chars(): number {
        return ofKind.chars;
      },
      get,
      *entries(): Generator<readonly [string, T]> {
        for (const key of versions.keys()) {
          const value = get(key);
          if (value !== undefined) yield [key, value];
        }
      },
      deletedOf: (author) =>
        [...versions.values()].filter(({ formerAuthor }) => formerAuthor === author).length,
      isDeleted: (key) => versions.has(key) && versions.get(key)?.value === undefined,
      put: (key, value, expiresAt) => this.#write(kind, key, JSON.stringify(value), expiresAt),
      delete: (key) => (versions.has(key) ? this.#write(kind, key, '', 0) : Promise.resolve()),
      onChange: (listener) => void listeners.push(listener),
    };
  }

  /** Adds rows from the store. Peers get them with the next exchange of the full state. */
  restore(rows: readonly StateRow[]): void {
    const entries = rows.map(({ key, seconds, nanos, bytes, expiresAtMs }) => {
      const expiry = instantOf(expiresAtMs);
      return { key, seconds, nanos, bytes, expirySeconds: expiry.seconds, expiryNanos: expiry.nanos };
    });
    this.#deps.cluster.seed(
      this.#channel,
      entries.filter((entry) => this.#merge(entry)),
    );
  }

  /** Merges entries from peers. Returns false if they belong to another channel. */
  onEntries(channel: string, entries: readonly ChannelEntry[]): boolean {
    if (channel !== this.#channel) return false;
    for (const entry of entries) if (this.#merge(entry)) void this.#store(entry);
    return true;
  }

  /** Removes expired records from memory. */
  collectGarbage(): void {
    for (const kind of this.#kinds.values())
      for (const [key, kept] of kind.versions) {
        if (!this.#isExpired(kept)) continue;
        kind.versions.delete(key);
        kind.chars -= kept.chars;
      }
  }

  #write(kind: string, key: string, json: string, expiresAtMs: WallMs): Promise<void> {
    const { clock, cluster, random, timers } = this.#deps;
    const kept = this.#kind(kind).versions.get(key);
    // Random nanoseconds decide between replicas that write in the same millisecond.
    const updatedAt = addMs(
      laterOf(instantOf(clock.wall()), kept?.updatedAt),
      (1 + random.below(999_999)) / 1e6,
    );
    const expiresAt = laterOf(instantOf(Math.ceil(expiresAtMs)), kept?.expiresAt);
    const entry = encodeRecordEntry({ kind, key, json, updatedAt, expiresAt });
    if (entry.bytes.length > RECORD_BYTES_MAX)
      throw new AppError(
        'limit',
        `${kind}: ${entry.bytes.length} bytes, at most ${RECORD_BYTES_MAX} are allowed`,
      );
    cluster.broadcast(this.#channel, entry);
    this.#deps.onBroadcast?.(this.#channel, entry);
    const stored = this.#store(entry);
    this.#merge(entry);
    return withTimeout(timers, STORE_WAIT_MS, 'the store', stored).catch(() => undefined);
  }

  /** Returns whether the entry was new. */
  #merge(entry: ChannelEntry): boolean {
    const read = this.#read(entry);
    if (read === undefined) return false;
    const [{ kind, key }, version] = read;
    const { versions, listeners } = this.#kind(kind);
    const kept = versions.get(key);
    if (kept !== undefined && compareInstants(version.updatedAt, kept.updatedAt) <= 0) return false;
    if (version.value === undefined)
      version.formerAuthor =
        (kept?.value as { createdBy?: unknown } | undefined)?.createdBy ?? kept?.formerAuthor;
    versions.set(key, version);
    this.#kind(kind).chars += version.chars - (kept?.chars ?? 0);
    for (const listener of listeners) listener(key);
    return true;
  }

  #read({ key, bytes }: ChannelEntry): readonly [ReplicatedRecord, Version] | undefined {
    try {
      const record = decodeRecordEntry(bytes);
      const { json, updatedAt, expiresAt } = record;
      const value: unknown = json === '' ? undefined : JSON.parse(json);
      return [record, { value, chars: json.length, updatedAt, expiresAt, isValid: undefined }];
    } catch (error) {
      this.#deps.logger.error('Cannot read a record; ignoring it', { key, err: messageOf(error) });
      return undefined;
    }
  }

  #store({ key, seconds, nanos, bytes, expirySeconds, expiryNanos }: ChannelEntry): Promise<void> {
    const { committer, logger, tenant } = this.#deps;
    const expiresAtMs = expirySeconds * 1000 + Math.ceil(expiryNanos / 1e6);
    return committer
      .write('record', { tenant, key, seconds, nanos, expiresAtMs, bytes })
      .catch((error: unknown) =>
        logger.error('Cannot store a record; peers still have it. Check the database or the disk', {
          key,
          err: messageOf(error),
        }),
      );
  }

  #kind(name: string): Kind {
    let kind = this.#kinds.get(name);
    if (kind === undefined) this.#kinds.set(name, (kind = { chars: 0, versions: new Map(), listeners: [] }));
    return kind;
  }

  #isExpired({ expiresAt }: Version): boolean {
    return msOf(expiresAt) <= this.#deps.clock.wall();
  }
}
