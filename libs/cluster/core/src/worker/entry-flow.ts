/**
 * @module cluster-core/worker/entry-flow
 *
 * Moves entries through the worker: from the main thread to the other members, and from members to the
 * worker's copy, the main thread and further members (tests/conformance/spec/gossip.md 3.4, 3.5).
 *
 * Invariants
 *  - An entry that is new in the worker's copy is posted to the main thread in the same turn, even if a later
 *    part of the message is invalid. Otherwise the main thread would never get it, since it would not be new
 *    the next time.
 *  - An entry of this replica is in the worker's copy before any peer can see it.
 *  - Entries are forwarded byte by byte, so that fields of newer peers survive.
 *  - An update that is older than the entry in the copy is answered with the newer entry. Its sender was
 *    disconnected and does not know, for example, that a silence has ended. Full states need no such answer,
 *    because their sender gets our state in return.
 */
import { joinDelimited } from '@tocsin/contracts';
import { AppError, orAppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { BlobBatch } from '../channel/envelope.ts';
import type { ThrottledWarnings } from '../memberlist/throttled-warnings.ts';
import { clusterMetrics } from '../metrics.ts';
import { answerComparison, exchangeDifferences } from '../peer/differences.ts';
import { isNewer } from '../peer/entry-rules.ts';
import { decodeFullState, decodePart, encodePart } from '../peer/part.ts';
import type { Part } from '../peer/part.ts';
import { Replicas } from '../peer/replicas.ts';
import type { ChannelCodec, ChannelEntry, ChannelName } from '../port.ts';
import type { EntriesReceipt, EntryBatch, GossipPort } from './messages.ts';
import type { WorkerMeter } from './worker-meter.ts';

interface EntryFlowDeps {
  readonly port: GossipPort;
  readonly meter: WorkerMeter;
  readonly complaints: ThrottledWarnings;
  readonly channels: readonly ChannelName[];
  now(): WallMs;
  codecFor(channel: ChannelName): ChannelCodec | undefined;
  /** Sends an entry of this replica to all Tocsin replicas until they acknowledge it. */
  sendDirectly(channel: ChannelName, entry: ChannelEntry): void;
  /** Sends an update to all members. `isSentDirectly`: it was also passed to `sendDirectly`. */
  broadcast(channel: ChannelName, part: Uint8Array, isSentDirectly: boolean): void;
  /** Forwards an update of another member that was new here. `from` is the sender, if it is known. */
  relay(part: Uint8Array, from?: string): void;
}

/** Half of a packet. Larger updates are not gossiped. */
export const MAX_GOSSIP_BYTES = 700;

const LARGE_STATE_BYTES = 256 * 1024;

/** Minimum time between two answers with the same entry. */
const ANSWER_PAUSE_MS = 60_000;

export class EntryFlow {
  readonly #deps: EntryFlowDeps;
  readonly #replicas: Replicas;
  readonly #answeredAt = new WeakMap<ChannelEntry, WallMs>();
  #exchangedBytes = 0;

  constructor(deps: EntryFlowDeps) {
    this.#deps = deps;
    this.#replicas = new Replicas(deps.channels);
  }

  // ---- from the main thread -------------------------------------------------------------------------

  /** Also passes on the entries that peers sent before the main thread used the channel. */
  seed(channel: ChannelName, entries: readonly ChannelEntry[]): void {
    const before = this.#replicas.use(channel);
    this.#merge(channel, entries);
    if (before.length > 0) this.#post([{ channel, entries: before }]);
  }

  broadcast(channel: ChannelName, entry: ChannelEntry): void {
    // The copy may have a newer entry that the main thread is about to get.
    const [kept] = this.#merge(channel, [entry]);
    if (kept === undefined) return;
    this.#deps.sendDirectly(channel, kept);
    this.#deps.broadcast(channel, partOf(channel, [kept]), true);
  }

  // ---- to members -----------------------------------------------------------------------------------

  /** Bytes of all states that were sent and received since the start. */
  get exchangedBytes(): number {
    return this.#exchangedBytes;
  }

  /** The user state of a push/pull. If the state in `request` asks for differences, it contains only these. */
  localState(request?: Uint8Array): Uint8Array {
    let answer: Uint8Array | undefined;
    if (request !== undefined)
      this.#use('full state', () => {
        answer = answerComparison(this.#replicas, request, this.#deps.now());
      });
    return this.#counted('Sent', answer ?? this.#replicas.fullState());
  }

  get isLarge(): boolean {
    return this.#replicas.bytes > LARGE_STATE_BYTES;
  }

  /** See `differences.ts`. `pushPull` must pass the answer to `onState` before it resolves with it. */
  exchangeDifferences(pushPull: (state: Uint8Array) => Promise<Uint8Array>): Promise<boolean> {
    return exchangeDifferences(this.#replicas, this.#deps.now, (state) =>
      pushPull(this.#counted('Sent', state)),
    );
  }

  // ---- from members ---------------------------------------------------------------------------------

  /** Handles an update that came by gossip or TCP. `bytes` is the whole part. */
  onUpdate({ key, data }: Part, bytes: Uint8Array): void {
    this.#deps.meter.countMessages('Received', 'update', [bytes]);
    this.#use('update', () => {
      const entries = this.#split(key, data);
      if (entries === undefined) return;
      const changed = this.#merge(key, entries);
      this.#answerOlder(key, entries);
      if (changed.length === 0) return;
      this.#post([{ channel: key, entries: changed }]);
      if (data.length <= MAX_GOSSIP_BYTES) this.#deps.relay(new Uint8Array(bytes));
    });
  }

  /** An invalid part stops the processing of later parts, but earlier ones are used. */
  onState(state: Uint8Array): void {
    this.#counted('Received', state);
    const batches: EntryBatch[] = [];
    this.#use('full state', () => {
      for (const { key, data } of decodeFullState(state)) {
        const entries = this.#split(key, data);
        if (entries === undefined) {
          this.#deps.complaints.warn('Skipped an unknown channel in the state of a peer', {
            key,
          });
          continue;
        }
        const changed = this.#merge(key, entries);
        if (changed.length === 0) continue;
        batches.push({ channel: key, entries: changed });
        if (data.length <= MAX_GOSSIP_BYTES) this.#deps.relay(encodePart({ key, data }));
      }
    });
    if (batches.length > 0) this.#post(batches);
  }

  /** Handles entries that a Tocsin replica sent directly. It sends them again unless it gets a receipt. */
  onDirect(receipt: EntriesReceipt, blobs: readonly BlobBatch[]): void {
    const batches: EntryBatch[] = [];
    const isWhole = this.#use('entries', () => {
      for (const { channel, blob } of blobs) {
        const entries = this.#split(channel, blob);
        if (entries === undefined) continue;
        const changed = this.#merge(channel, entries);
        this.#answerOlder(channel, entries);
        if (changed.length === 0) continue;
        batches.push({ channel, entries: changed });
        // Members that the sender does not reach get the entry from this replica.
        for (const entry of changed) this.#relayEntry(channel, entry, receipt.peer);
      }
    });
    // Posted even if nothing was new: the main thread may not have merged earlier copies of the entries yet.
    if (isWhole) this.#post(batches, receipt);
    else if (batches.length > 0) this.#post(batches);
  }

  /** Returns undefined for an invalid update, and counts it. */
  readPart(payload: Uint8Array): Part | undefined {
    let part: Part | undefined;
    this.#use('update', () => {
      part = decodePart(payload);
    });
    return part;
  }

  // ---- from time to time ----------------------------------------------------------------------------

  collectGarbage(): void {
    this.#replicas.collectGarbage(this.#deps.now());
  }

  // ---- inside ---------------------------------------------------------------------------------------

  #post(batches: readonly EntryBatch[], receipt?: EntriesReceipt): void {
    const { port } = this.#deps;
    port.post(receipt === undefined ? { type: 'entries', batches } : { type: 'entries', batches, receipt });
  }

  #counted(direction: 'Sent' | 'Received', state: Uint8Array): Uint8Array {
    this.#deps.meter.countMessages(direction, 'full_state', [state]);
    this.#exchangedBytes += state.length;
    return state;
  }

  #relayEntry(channel: ChannelName, entry: ChannelEntry, from: string): void {
    const part = partOf(channel, [entry]);
    if (part.length <= MAX_GOSSIP_BYTES) this.#deps.relay(part, from);
  }

  /** Returns undefined if the channel is unknown here. Throws AppError `invalid` if any entry is invalid. */
  #split(channel: ChannelName, blob: Uint8Array): readonly ChannelEntry[] | undefined {
    return this.#deps.codecFor(channel)?.split(blob);
  }

  #answerOlder(channel: ChannelName, entries: readonly ChannelEntry[]): void {
    const now = this.#deps.now();
    for (const entry of entries) {
      const known = this.#replicas.get(channel, entry.key);
      if (known === undefined || !isNewer(known, entry)) continue;
      // Older updates arrive many times, sometimes only because a newer one overtook them.
      if (now < (this.#answeredAt.get(known) ?? -Infinity) + ANSWER_PAUSE_MS) continue;
      this.#answeredAt.set(known, now);
      this.#deps.broadcast(channel, partOf(channel, [known]), false);
    }
  }

  /** Returns the entries that were new. */
  #merge(channel: ChannelName, entries: readonly ChannelEntry[]): readonly ChannelEntry[] {
    const { changed, refused } = this.#replicas.merge(channel, entries, this.#deps.now());
    if (refused > 0) {
      this.#deps.meter.add(clusterMetrics.droppedEntries, refused, { reason: 'full' });
      this.#deps.complaints.warn('Too many entries from peers; new ones are not replicated', {
        channel,
      });
    }
    return changed;
  }

  /** Returns false if the message was invalid. */
  #use(kind: string, use: () => void): boolean {
    const thrown = orAppError(use);
    if (!(thrown instanceof AppError)) return true;
    this.#deps.complaints.warn('Dropped an invalid cluster message; check the versions of all members', {
      kind,
      why: thrown.message,
    });
    return false;
  }
}

const partOf = (channel: ChannelName, entries: readonly ChannelEntry[]): Uint8Array =>
  encodePart({ key: channel, data: joinDelimited(entries.map(({ bytes }) => bytes)) });
