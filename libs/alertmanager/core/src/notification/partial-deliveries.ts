/** Stores and replicates which targets have a message that others lack (`partial-delivery.ts`). */
import type { LeaseKey } from '@tocsin/cluster-core';
import type { NflogEntry, NotifyOutcome } from '@tocsin/contracts';
import type { Clock } from '@tocsin/kernel';
import { withPartialMessage, type PartialMessage } from './partial-delivery.ts';
import type { RecordTable, ReplicatedRecords } from '../replication/replicated-records.ts';

interface Stored {
  /** Identifies the log entry that the messages follow. A later one from any member makes them obsolete. */
  readonly after: string;
  readonly messages: readonly PartialMessage[];
}

const isMessage = (value: Partial<PartialMessage> | null): boolean =>
  [value?.firing, value?.resolved, value?.reached].every(Array.isArray) &&
  [value?.at, value?.round, value?.startedAt].every(Number.isFinite);

function isStored(value: unknown): value is Stored {
  const { messages } = (value ?? {}) as Partial<Stored>;
  return Array.isArray(messages) && messages.every(isMessage);
}

const stampOf = (entry: NflogEntry | undefined): string =>
  `${entry?.at.seconds ?? 0}.${entry?.at.nanos ?? 0}`;
const NONE: readonly PartialMessage[] = [];

export class PartialDeliveries {
  readonly #table: RecordTable<Stored>;
  readonly #clock: Clock;
  readonly #retentionMs: number;

  constructor(records: ReplicatedRecords, clock: Clock, retentionMs: number) {
    this.#clock = clock;
    this.#table = records.table('partial-delivery', isStored);
    this.#retentionMs = retentionMs;
  }

  get isEmpty(): boolean {
    return this.#table.size === 0;
  }

  /** Returns the messages since `entry`, newest first. */
  since(key: LeaseKey, entry: NflogEntry | undefined): readonly PartialMessage[] {
    const stored = this.#table.get(key);
    return stored !== undefined && stored.after === stampOf(entry) ? stored.messages : NONE;
  }

  /** Must be called before the lease is released, so that the next replica leaves out the same targets. */
  record(
    key: LeaseKey,
    entry: NflogEntry | undefined,
    sent: PartialMessage,
    { reached = [] }: Pick<NotifyOutcome, 'reached'>,
  ): void {
    if (reached.every((target) => sent.reached.includes(target))) return;
    const messages = withPartialMessage(this.since(key, entry), { ...sent, reached });
    void this.#table.put(key, { after: stampOf(entry), messages }, this.#clock.wall() + this.#retentionMs);
  }

  /** To be called when a log entry is written. Otherwise the messages would count again after it has expired. */
  forget(key: LeaseKey): void {
    if (this.#table.get(key) !== undefined) void this.#table.delete(key);
  }
}
