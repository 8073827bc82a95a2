/**
 * @module cluster-core/memberlist/packet-side
 *
 * The UDP packets of a member: what it sends, and how it answers. Every packet also carries waiting gossip if
 * there is space for it.
 */
import { AppError } from '@tocsin/kernel';
import type { HostPort, PacketLink } from '@tocsin/kernel';
import { NO_BYTES } from '@tocsin/wire';
import { hostPortOf } from './address.ts';
import type { AwaitedReplies } from './awaited-replies.ts';
import { PACKET_BYTES } from './limits.ts';
import { encodeMessage } from './messages.ts';
import type { IndirectPing, PacketMessage, Ping, StructMessage } from './messages.ts';
import type { NodeRecord } from './node-table.ts';
import {
  COMPOUND_HEADER_BYTES,
  COMPOUND_PART_BYTES,
  compressIfSmaller,
  joinMessages,
  openPacket,
  withCrc,
} from './packet.ts';
import { reasonOf } from './refusals.ts';
import type { OnRefused } from './refusals.ts';
import type { Roster } from './roster.ts';

interface PacketSideDeps {
  readonly link: PacketLink;
  readonly roster: Roster;
  readonly replies: AwaitedReplies;
  /** Bytes that label and encryption add to each packet. */
  readonly packetOverheadBytes: number;
  readonly gossipNodes: number;
  readonly probeTimeoutMs: number;
  onUserMessage(payload: Uint8Array, from: HostPort): void;
  takeBroadcasts(overhead: number, limit: number): readonly Uint8Array[];
  queuedBroadcasts(): number;
  readonly onBad: OnRefused;
}

/** A user message also needs one byte for its type. */
const USER_OVERHEAD_BYTES = COMPOUND_PART_BYTES + 1;
const CRC_PROTOCOL = 5;
/** Smaller packets are not compressed, because that would save too little. */
const MIN_COMPRESSED_BYTES = 256;

export class PacketSide {
  readonly #deps: PacketSideDeps;
  #isStopped = false;

  constructor(deps: PacketSideDeps) {
    this.#deps = deps;
  }

  listen(): void {
    this.#deps.link.onPacket((packet, from) => this.#onPacket(packet, from));
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** The sender fields of our pings. */
  source(): Pick<Ping, 'sourceAddr' | 'sourcePort' | 'sourceNode'> {
    const { addr, port, name } = this.#deps.roster.self;
    return { sourceAddr: addr, sourcePort: port, sourceNode: name };
  }

  ping(target: NodeRecord, seqNo: number): void {
    const ping = encodeMessage({ type: 'ping', node: target.name, seqNo, ...this.source() });
    if (target.state === 'alive') return this.#sendWithGossip(target.hostPort, ping);
    const { name, incarnation } = target;
    // The suspicion is included in the packet, so that the target can refute it.
    const suspect = encodeMessage({
      type: 'suspect',
      node: name,
      incarnation,
      from: this.#deps.roster.self.name,
    });
    this.#sendPacket(target.hostPort, [ping, suspect], target);
  }

  pingThrough(helper: NodeRecord, target: NodeRecord, seqNo: number, wantsNack: boolean): void {
    const message: IndirectPing = {
      type: 'indirect-ping',
      nack: wantsNack,
      node: target.name,
      port: target.port,
      target: target.addr,
      seqNo,
      ...this.source(),
    };
    this.#sendWithGossip(helper.hostPort, encodeMessage(message));
  }

  get hasBroadcasts(): boolean {
    return this.#deps.roster.queue.size > 0 || this.#deps.queuedBroadcasts() > 0;
  }

  /** Sends waiting messages to a few random nodes. */
  gossip(): void {
    const targets = this.#deps.roster.sampleForGossip(this.#deps.gossipNodes);
    for (const target of targets) {
      const freeBytes = PACKET_BYTES - COMPOUND_HEADER_BYTES - this.#deps.packetOverheadBytes;
      const messages = this.#takeBroadcasts(freeBytes);
      if (messages.length === 0) return;
      this.#sendPacket(target.hostPort, messages, target);
    }
  }

  /** Sends a message together with gossip that fits into the same packet. */
  #sendWithGossip(to: HostPort, message: Uint8Array): void {
    const freeBytes = PACKET_BYTES - message.length - COMPOUND_HEADER_BYTES - this.#deps.packetOverheadBytes;
    this.#sendPacket(to, [message, ...this.#takeBroadcasts(freeBytes)], undefined);
  }

  #takeBroadcasts(freeBytes: number): Uint8Array[] {
    const n = this.#deps.roster.size;
    const messages = this.#deps.roster.queue.take(COMPOUND_PART_BYTES, freeBytes, n);
    const used = messages.reduce((sum, message) => sum + message.length + COMPOUND_PART_BYTES, 0);
    const left = freeBytes - used;
    if (left > USER_OVERHEAD_BYTES) {
      for (const payload of this.#deps.takeBroadcasts(USER_OVERHEAD_BYTES, left))
        messages.push(encodeMessage({ type: 'user', payload }));
    }
    return messages;
  }

  /** Sends a user message alone in a packet. */
  sendUser(node: NodeRecord, payload: Uint8Array): void {
    this.#sendPacket(node.hostPort, [encodeMessage({ type: 'user', payload })], node);
  }

  /** Adds a checksum if `node` is known to support it. */
  #sendPacket(to: HostPort, messages: readonly Uint8Array[], node: NodeRecord | undefined): void {
    for (const joined of joinMessages(messages)) {
      const packet = joined.length < MIN_COMPRESSED_BYTES ? joined : compressIfSmaller(joined);
      this.#deps.link.send(to, (node?.protocolMax ?? 0) >= CRC_PROTOCOL ? withCrc(packet) : packet);
    }
  }

  // ---- packets in -----------------------------------------------------------------------------------

  #onPacket(packet: Uint8Array, from: HostPort): void {
    if (this.#isStopped || packet.length === 0) return;
    try {
      const { messages, badParts } = openPacket(packet);
      if (badParts > 0) this.#deps.onBad('invalid', from, `${badParts} of its parts are invalid`);
      for (const message of messages) this.#onMessage(message, from);
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      this.#deps.onBad(reasonOf(thrown), from, thrown.message);
    }
  }

  #onMessage(message: PacketMessage, from: HostPort): void {
    switch (message.type) {
      case 'ping':
        return this.#onPing(message, from);
      case 'indirect-ping':
        return this.#onIndirectPing(message, from);
      case 'ack':
        return this.#deps.replies.ack(message.seqNo);
      case 'nack':
        return this.#deps.replies.nack(message.seqNo);
      case 'alive':
        return this.#deps.roster.onAlive(message);
      case 'suspect':
        return this.#deps.roster.onSuspect(message);
      case 'dead':
        return this.#deps.roster.onDead(message);
      case 'user':
        return this.#deps.onUserMessage(message.payload, from);
    }
  }

  #onPing(ping: Ping, from: HostPort): void {
    if (ping.node !== '' && ping.node !== this.#deps.roster.self.name) return;
    const ack = encodeMessage({ type: 'ack', seqNo: ping.seqNo, payload: NO_BYTES });
    this.#sendWithGossip(sourceOf(ping, from), ack);
  }

  #onIndirectPing(request: IndirectPing, from: HostPort): void {
    const target = hostPortOf(request.target, request.port);
    if (target === undefined || request.port === 0) return;
    const asker = sourceOf(request, from);
    const reply = (message: StructMessage): void => this.#sendWithGossip(asker, encodeMessage(message));
    const seqNo = this.#deps.replies.await(this.#deps.probeTimeoutMs, {
      onAck: () => reply({ type: 'ack', seqNo: request.seqNo, payload: undefined }),
      onTimeout: () => {
        if (request.nack) reply({ type: 'nack', seqNo: request.seqNo });
      },
    });
    if (seqNo === undefined) return;
    this.#sendWithGossip(
      target,
      encodeMessage({ type: 'ping', node: request.node, seqNo, ...this.source() }),
    );
  }
}

function sourceOf(ping: Ping | IndirectPing, from: HostPort): HostPort {
  if (ping.sourcePort === 0) return from;
  return hostPortOf(ping.sourceAddr, ping.sourcePort) ?? from;
}
