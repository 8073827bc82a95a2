/** Sends the entries of this replica to one other, until its main thread has merged them. */
import { append, type Cancel, type Clock, type MonoMs, type Timers, type WallMs } from '@tocsin/kernel';
import { joinDelimited } from '@tocsin/wire';
import type { ChannelName } from '../port.ts';
import { MAX_MESSAGE_BYTES } from './connection.ts';
import type { BlobBatch } from './envelope.ts';
import { Outbox, type OutboxItem } from './outbox.ts';
import type { PeerLink } from './peer-link.ts';
import { MAX_PACKET_PART_BYTES, type PeerSender } from './peer-sender.ts';

/** From this attempt on, an entry is sent over TCP. */
const STREAM_ATTEMPT = 3;

export interface DeliveryDeps {
  readonly clock: Clock;
  readonly timers: Timers;
  /** The main thread of a replica has merged these entries, `tookMs` after they were first sent. */
  onAcknowledged(peer: string, items: readonly OutboxItem[], tookMs: number): void;
  onResent(): void;
  onEntriesDropped(entries: number): void;
}

type Deps = DeliveryDeps & {
  /** Whether this replica is short of CPU. */
  isSlow(): boolean;
  peer: string;
  link: PeerLink;
  sender: PeerSender;
  nextSeq(): number;
  expiryTime(): WallMs;
};

export class EntryDelivery {
  readonly outbox: Outbox;
  propagationMs: number | undefined;
  readonly #deps: Deps;
  #dueTimer: { readonly at: MonoMs; readonly cancel: Cancel } | undefined;
  #isStreaming = false;
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.outbox = new Outbox(deps.nextSeq);
  }

  add(item: OutboxItem): void {
    const dropped = this.outbox.add(item);
    if (dropped > 0) this.#deps.onEntriesDropped(dropped);
    this.arm();
  }

  onReceipt(seqs: readonly number[]): void {
    for (const seq of seqs) {
      const sentAt = this.outbox.sentAt(seq);
      const items = this.outbox.acknowledge(seq);
      if (sentAt === undefined || items.length === 0) continue;
      this.propagationMs = this.#deps.clock.mono() - sentAt;
      this.#deps.onAcknowledged(this.#deps.peer, items, this.propagationMs);
    }
    if (this.#deps.link.isOpen) this.arm();
  }

  resendAll(): void {
    this.outbox.resendAll(this.#deps.clock.mono());
    this.arm();
  }

  stop(): void {
    this.#isStopped = true;
    this.#dueTimer?.cancel();
  }

  /** The timer fires after the current turn, so that all entries of one flush share a packet. */
  arm(): void {
    const { clock, link, timers } = this.#deps;
    const now = clock.mono();
    if ((link.isOpen && link.capacity === 0) || this.#isStopped) return;
    const dueAt = link.isOpen
      ? this.outbox.nextBatchAt(now, this.#deps.isSlow())
      : this.outbox.nextDueAt(now, !this.#isStreaming);
    if (dueAt === undefined || (this.#dueTimer !== undefined && this.#dueTimer.at <= dueAt)) return;
    this.#dueTimer?.cancel();
    this.#dueTimer = { at: dueAt, cancel: timers.after(Math.max(0, dueAt - now), () => this.#sendDue()) };
  }

  #sendDue(): void {
    const { clock, expiryTime, link, sender } = this.#deps;
    this.#dueTimer = undefined;
    const { isOpen } = link;
    const due = isOpen
      ? this.outbox.takeBatches(clock.mono(), expiryTime(), link.capacity)
      : this.outbox.takeDue(clock.mono(), expiryTime(), !this.#isStreaming);
    const batches: Uint8Array[] = [];
    for (const { seq, items, attempt } of due) {
      if (attempt > 1) this.#deps.onResent();
      const part = sender.wrap({ type: 'entries', batches: batchesOf(items) }, seq);
      if (isOpen && part.length <= MAX_MESSAGE_BYTES) batches.push(part);
      else if (isOpen) void sender.stream(part);
      else if (part.length <= MAX_PACKET_PART_BYTES) sender.sendPart(part, attempt >= STREAM_ATTEMPT);
      else void this.#stream(part);
    }
    if (isOpen) link.sendBatches(batches);
    this.arm();
  }

  /** Only one stream to a replica at a time. If it hangs, others would pile up. */
  async #stream(part: Uint8Array): Promise<void> {
    this.#isStreaming = true;
    await this.#deps.sender.stream(part);
    this.#isStreaming = false;
    this.arm();
  }
}

function batchesOf(items: readonly OutboxItem[]): BlobBatch[] {
  const byChannel = new Map<ChannelName, Uint8Array[]>();
  for (const { channel, entry } of items) {
    append(byChannel, channel, entry.bytes);
  }
  return [...byChannel].map(([channel, entries]) => ({ channel, blob: joinDelimited(entries) }));
}
