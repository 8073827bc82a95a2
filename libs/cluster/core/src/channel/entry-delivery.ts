/** Sends the entries of this replica to one other, until its main thread has merged them. */
import { joinDelimited } from '@tocsin/contracts';
import { append, type Cancel, type MonoMs, type WallMs } from '@tocsin/kernel';
import { clusterMetrics } from '../metrics.ts';
import type { ChannelName } from '../port.ts';
import type { WorkerParts } from '../worker/seams.ts';
import { MAX_MESSAGE_BYTES } from './connection.ts';
import type { BlobBatch } from './envelope.ts';
import { Outbox, type OutboxItem } from './outbox.ts';
import type { PeerLink } from './peer-link.ts';
import { MAX_PACKET_PART_BYTES, type PeerSender } from './peer-sender.ts';

/** From this attempt on, an entry is sent over TCP. */
const STREAM_ATTEMPT = 3;

type Deps = WorkerParts & {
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
    if (dropped > 0) {
      this.#deps.meter.add(clusterMetrics.droppedEntries, dropped, { reason: 'unacknowledged' });
      this.#deps.complaints.warn(
        'Replica does not acknowledge entries; the oldest are no longer sent again, only by push/pull. Check whether it is overloaded',
        { entries: dropped },
      );
    }
    this.arm();
  }

  onReceipt(seqs: readonly number[]): void {
    const { clock, link, meter, peer, port } = this.#deps;
    for (const seq of seqs) {
      const sentAt = this.outbox.sentAt(seq);
      const items = this.outbox.acknowledge(seq);
      if (sentAt === undefined || items.length === 0) continue;
      this.propagationMs = clock.mono() - sentAt;
      meter.observe(clusterMetrics.propagation, this.propagationMs / 1000, { peer });
      const entries = items.map(({ channel, entry: { key, seconds, nanos } }) => ({
        channel,
        key,
        seconds,
        nanos,
      }));
      port.post({ type: 'acknowledged', peer, entries });
    }
    if (link.isOpen) this.arm();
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
  for (const { channel, entry } of items) append(byChannel, channel, entry.bytes);
  return [...byChannel].map(([channel, entries]) => ({ channel, blob: joinDelimited(entries) }));
}
