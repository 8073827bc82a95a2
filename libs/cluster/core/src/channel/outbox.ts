/**
 * @module cluster-core/channel/outbox
 *
 * Entries of this replica that one other Tocsin replica has not acknowledged yet. They are packed into
 * envelopes and sent until the main thread of that replica has merged them. There are no timers here: the
 * channel passes `now` and asks what is due.
 *
 * A lasting connection takes large batches, and loses them only when it breaks. Without one, envelopes have
 * the size of a packet, and are sent again after 200 ms, then at growing intervals of up to 2 s.
 *
 * Invariants
 *  - At most `MAX_UNACKNOWLEDGED` entries are kept. The oldest are dropped first; push/pull still delivers
 *    them.
 *  - Only the newest version of an entry is sent again.
 */
import { backOffMs, type MonoMs, type WallMs } from '@tocsin/kernel';
import { delimitedLength } from '../peer/part.ts';
import { isExpired, isNewer } from '../peer/entry-rules.ts';
import type { ChannelEntry, ChannelName } from '../port.ts';

export const MAX_UNACKNOWLEDGED = 4096;
const FIRST_RESEND_MS = 200;
const MAX_RESEND_MS = 2000;
/**
 * Size of the entries in an envelope that is sent as one packet. With all headers it stays below 700 bytes.
 */
const SMALL_BYTES = 520;
/** Larger entries share an envelope that is sent over TCP. */
const LARGE_BYTES = 256 * 1024;

const BATCH_BYTES = 64 * 1024;
/** While this many batches are unacknowledged, new entries wait for `BATCH_GAP_MS` to share a batch. */
const EAGER_BATCHES = 2;
const BATCH_GAP_MS = 100;
/** A replica that is short of CPU always leaves this gap, since each batch costs both sides more than its entries. */
const SLOW_BATCH_GAP_MS = 500;
/** A batch can arrive and still be ignored, by a replica that does not count this one as a member. */
const FIRST_BATCH_RESEND_MS = 5000;
const MAX_BATCH_RESEND_MS = 30_000;

export interface OutboxItem {
  readonly channel: ChannelName;
  readonly entry: ChannelEntry;
}

interface OutgoingEntries {
  readonly seq: number;
  readonly items: readonly OutboxItem[];
  /** 1 for the first transmission. */
  readonly attempt: number;
}

interface Pending {
  readonly seq: number;
  items: OutboxItem[];
  readonly isLarge: boolean;
  readonly sentAt: MonoMs;
  dueAt: MonoMs;
  /** How often it was sent since the connection last opened or closed. */
  unanswered: number;
  attempts: number;
}

export class Outbox {
  readonly #nextSeq: () => number;
  /** Sorted by sequence number, which is also the order of age. */
  readonly #pending = new Map<number, Pending>();
  readonly #newest = new Map<string, ChannelEntry>();
  #fresh: OutboxItem[] = [];
  #size = 0;
  #batchedAt: MonoMs = -Infinity;

  constructor(nextSeq: () => number) {
    this.#nextSeq = nextSeq;
  }

  /** Number of entries that are not acknowledged. */
  get size(): number {
    return this.#size;
  }

  /** Returns how many old entries were dropped to stay within the limit. */
  add(item: OutboxItem): number {
    const id = idOf(item);
    const kept = this.#newest.get(id);
    if (kept !== undefined && !isNewer(item.entry, kept)) return 0;
    this.#newest.set(id, item.entry);
    this.#fresh.push(item);
    this.#size++;
    let dropped = 0;
    while (this.#size > MAX_UNACKNOWLEDGED) dropped += this.#dropOldest();
    return dropped;
  }

  /**
   * When something has to be sent. Undefined if nothing is waiting, or only entries that need the busy
   * stream.
   */
  nextDueAt(now: MonoMs, mayStream: boolean): MonoMs | undefined {
    if (this.#fresh.length > 0) return now;
    let next: MonoMs | undefined;
    for (const { dueAt, isLarge } of this.#pending.values())
      if ((mayStream || !isLarge) && (next === undefined || dueAt < next)) next = dueAt;
    return next;
  }

  /** Returns what has to be sent now. `mayStream` allows one envelope that needs TCP. */
  takeDue(now: MonoMs, wall: WallMs, mayStream: boolean): OutgoingEntries[] {
    this.#pack(now);
    const due: OutgoingEntries[] = [];
    let canStream = mayStream;
    for (const pending of this.#pending.values()) {
      if (pending.dueAt > now || (pending.isLarge && !canStream)) continue;
      this.#keepWorthwhile(pending, wall);
      if (pending.items.length === 0) continue;
      due.push({ seq: pending.seq, items: pending.items, attempt: ++pending.attempts });
      pending.dueAt = now + backOffMs(pending.unanswered++, FIRST_RESEND_MS, MAX_RESEND_MS);
      if (pending.isLarge) canStream = false;
    }
    return due;
  }

  /** Like `nextDueAt`, for a lasting connection. */
  nextBatchAt(now: MonoMs, isSlow = false): MonoMs | undefined {
    if (this.#fresh.length === 0) return this.nextDueAt(now, true);
    if (isSlow) return this.#batchedAt + SLOW_BATCH_GAP_MS;
    return this.#pending.size < EAGER_BATCHES ? now : this.#batchedAt + BATCH_GAP_MS;
  }

  /** Like `takeDue`, for a lasting connection. The last batch may exceed `limitBytes`. */
  takeBatches(now: MonoMs, wall: WallMs, limitBytes: number): OutgoingEntries[] {
    this.#batchedAt = now;
    for (const items of packed(this.#fresh.splice(0), BATCH_BYTES))
      this.#addPending(items, bytesOf(items) > SMALL_BYTES, now);
    const due: OutgoingEntries[] = [];
    let freeBytes = limitBytes;
    for (const pending of this.#pending.values()) {
      if (freeBytes <= 0) break;
      if (pending.dueAt > now) continue;
      this.#keepWorthwhile(pending, wall);
      if (pending.items.length === 0) continue;
      due.push({ seq: pending.seq, items: pending.items, attempt: ++pending.attempts });
      pending.dueAt = now + backOffMs(pending.unanswered++, FIRST_BATCH_RESEND_MS, MAX_BATCH_RESEND_MS);
      freeBytes -= bytesOf(pending.items);
    }
    return due;
  }

  /** Makes everything due, because it may have been lost. */
  resendAll(now: MonoMs): void {
    for (const pending of this.#pending.values()) {
      pending.dueAt = now;
      pending.unanswered = 0;
    }
  }

  /** When the envelope was first sent; undefined if it is not waiting for a receipt. */
  sentAt(seq: number): MonoMs | undefined {
    return this.#pending.get(seq)?.sentAt;
  }

  /** Returns the entries of the envelope; none if it was acknowledged before. */
  acknowledge(seq: number): readonly OutboxItem[] {
    const pending = this.#pending.get(seq);
    if (pending === undefined) return [];
    this.#pending.delete(seq);
    for (const item of pending.items) this.#release(item);
    return pending.items;
  }

  #pack(now: MonoMs): void {
    const fresh = this.#fresh;
    this.#fresh = [];
    const isLarge = ({ entry }: OutboxItem): boolean => delimitedLength(entry.bytes.length) > SMALL_BYTES;
    for (const items of packed(
      fresh.filter((item) => !isLarge(item)),
      SMALL_BYTES,
    ))
      this.#addPending(items, false, now);
    for (const items of packed(fresh.filter(isLarge), LARGE_BYTES)) this.#addPending(items, true, now);
  }

  #addPending(items: OutboxItem[], isLarge: boolean, now: MonoMs): void {
    const seq = this.#nextSeq();
    const times = { sentAt: now, dueAt: now, unanswered: 0, attempts: 0 };
    this.#pending.set(seq, { seq, items, isLarge, ...times });
  }

  /** Drops entries that have expired or been replaced by a newer version. */
  #keepWorthwhile(pending: Pending, wall: WallMs): void {
    const isWorthwhile = (item: OutboxItem): boolean =>
      !isExpired(item.entry, wall) && this.#newest.get(idOf(item)) === item.entry;
    for (const item of pending.items) if (!isWorthwhile(item)) this.#release(item);
    pending.items = pending.items.filter(isWorthwhile);
    if (pending.items.length === 0) this.#pending.delete(pending.seq);
  }

  #dropOldest(): number {
    const [oldest] = this.#pending.values();
    const first = (oldest?.items ?? this.#fresh).shift();
    if (oldest?.items.length === 0) this.#pending.delete(oldest.seq);
    if (first === undefined) return 0;
    this.#release(first);
    return 1;
  }

  #release(item: OutboxItem): void {
    this.#size--;
    if (this.#newest.get(idOf(item)) === item.entry) this.#newest.delete(idOf(item));
  }
}

const idOf = ({ channel, entry }: OutboxItem): string => `${channel}\0${entry.key}`;

/** Only the first entry of a channel needs a header. Counting one for each is simpler and safe. */
const lengthOf = ({ channel, entry }: OutboxItem): number =>
  delimitedLength(entry.bytes.length) + channel.length + 8;

const bytesOf = (items: readonly OutboxItem[]): number =>
  items.reduce((sum, item) => sum + lengthOf(item), 0);

function* packed(items: readonly OutboxItem[], limit: number): Generator<OutboxItem[]> {
  let pack: OutboxItem[] = [];
  let size = 0;
  for (const item of items) {
    const length = lengthOf(item);
    if (pack.length > 0 && size + length > limit) {
      yield pack;
      pack = [];
      size = 0;
    }
    pack.push(item);
    size += length;
  }
  if (pack.length > 0) yield pack;
}
