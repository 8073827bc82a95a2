/**
 * @module cluster-core/memberlist/roster
 *
 * The known nodes and their states. It applies the decisions of `membership.ts`, runs the timers of
 * suspicions, and queues messages about changes for gossip.
 */
import { AppError, type Seams } from '@tocsin/kernel';
import type { HostPort, Random } from '@tocsin/kernel';
import { NO_BYTES, parseIp } from '@tocsin/wire';
import { hostPortOf, parseHostPort, sameBytes } from './address.ts';
import { BroadcastQueue } from './broadcast-queue.ts';
import type { ThrottledWarnings } from './throttled-warnings.ts';
import { suspicionBounds, suspicionTimeout } from './formulas.ts';
import { MAX_KNOWN_NODES } from './limits.ts';
import {
  asGossip,
  incompatibleNode,
  judgeAlive,
  judgeDead,
  judgeSuspect,
  PROTOCOL_VERSIONS,
  refutingIncarnation,
} from './membership.ts';
import { encodeMessage } from './messages.ts';
import type { Alive, Dead, PushNode, StructMessage, Suspect } from './messages.ts';
import { GOSSIP_TO_THE_DEAD_MS, NodeRecord, NodeTable } from './node-table.ts';
import { LATE_MS } from './prober.ts';

interface RosterDeps extends Pick<Seams, 'clock' | 'timers' | 'logger'> {
  readonly random: Random;
  readonly complaints: ThrottledWarnings;
  readonly name: string;
  /** Literal `ip:port`. */
  readonly advertiseAddress: HostPort;
  readonly probeIntervalMs: number;
  readonly events: RosterEvents;
  /** Others suspected this member, which is a sign of bad health. */
  onRefuted(): void;
  /** According to gossip, a member with our name has another address. */
  onDuplicateName(address: HostPort): void;
  /** A member with an unknown name has joined. */
  onNewName(node: NodeRecord): void;
  /** A new message waits to be gossiped. */
  onQueued(): void;
}

export interface RosterEvents {
  onJoin(node: NodeRecord): void;
  onLeave(node: NodeRecord): void;
  onUpdate(node: NodeRecord): void;
  onConflict(node: NodeRecord): void;
  /** An alive message arrived, even if it is ignored. */
  onAlive(name: string): void;
}

const RETRANSMIT_MULT = 4;
/** One message for each node can wait, so this is also the highest number of nodes. */
const MAX_QUEUED = MAX_KNOWN_NODES;

export class Roster {
  readonly self: NodeRecord;
  /** Messages about nodes that wait to be gossiped. */
  readonly queue: BroadcastQueue = new BroadcastQueue({
    retransmitMultiplier: RETRANSMIT_MULT,
    maxQueued: MAX_QUEUED,
  });
  readonly #deps: RosterDeps;
  readonly #table: NodeTable;
  readonly #me: { name: string; isLeaving: boolean };
  #isTakingOver = false;
  #onGoodbyeSent: (() => void) | undefined;

  /** Throws AppError `invalid` if the advertised address is not a literal one. */
  constructor(deps: RosterDeps) {
    this.#deps = deps;
    this.#table = new NodeTable(deps.random);
    this.#me = { name: deps.name, isLeaving: false };
    this.self = newSelf(deps);
  }

  get size(): number {
    return this.#table.size;
  }

  get(name: string): NodeRecord | undefined {
    return this.#table.get(name);
  }

  all(): readonly NodeRecord[] {
    return this.#table.all();
  }

  /** Alive and suspect nodes, including this one. */
  members(): readonly NodeRecord[] {
    return this.#table.all().filter((node) => node.isMember);
  }

  nextToProbe(): NodeRecord | undefined {
    return this.#table.nextToProbe(this.#me.name, this.#deps.clock.mono());
  }

  /** Returns up to `count` random living nodes, without this one. */
  sampleAlive(count: number, isWanted: (node: NodeRecord) => boolean = (): boolean => true): NodeRecord[] {
    return this.#table.sample(
      count,
      (node) => node.state === 'alive' && node !== this.self && isWanted(node),
    );
  }

  /**
   * Returns up to `count` random nodes to gossip to. This includes nodes that died recently, which may
   * refute.
   */
  sampleForGossip(count: number): NodeRecord[] {
    const now = this.#deps.clock.mono();
    const diedLately = (node: NodeRecord): boolean =>
      node.state === 'dead' && now - node.stateChangedAt <= GOSSIP_TO_THE_DEAD_MS;
    return this.#table.sample(count, (node) => node !== this.self && (node.isMember || diedLately(node)));
  }

  /** Adds this member as alive. */
  start(): void {
    this.#table.add(this.self);
    const { name, addr, port } = this.self;
    const incarnation = this.self.incarnation + 1;
    this.onAlive(
      { type: 'alive', node: name, addr, port, incarnation, meta: NO_BYTES, vsn: PROTOCOL_VERSIONS },
      true,
    );
  }

  /** Says goodbye. Calls `onSent`, possibly twice, when that was gossiped or no other member is left. */
  leave(onSent: () => void): void {
    if (this.#me.isLeaving) return onSent();
    this.#me.isLeaving = true;
    this.#onGoodbyeSent = onSent;
    const { name, incarnation } = this.self;
    this.onDead({ type: 'dead', node: name, from: name, incarnation }, onSent);
    this.#endGoodbyeWhenAlone();
  }

  // If all members leave at the same time, the last ones must not wait for others.
  #endGoodbyeWhenAlone(): void {
    if (this.#onGoodbyeSent === undefined || this.members().some((node) => node !== this.self)) return;
    this.#onGoodbyeSent();
    this.#onGoodbyeSent = undefined;
  }

  stop(): void {
    for (const node of this.#table.all()) node.suspicion?.cancel();
  }

  /**
   * Merges the node list of a peer. Returns false, and merges nothing, if protocol versions are incompatible.
   */
  merge(nodes: readonly PushNode[]): boolean {
    const misfit = incompatibleNode(nodes, this.#table.all());
    if (misfit !== undefined) {
      this.#deps.complaints.warn('Member has an incompatible protocol version; its state was ignored', {
        peer: misfit,
      });
      return false;
    }
    for (const node of nodes) {
      const message = asGossip(node, this.#me);
      if (message.type === 'alive') this.onAlive(message);
      else if (message.type === 'suspect') this.onSuspect(message);
      else this.onDead(message);
    }
    return true;
  }

  onAlive(alive: Alive, isBootstrap = false): void {
    const known = this.#table.get(alive.node);
    this.#deps.events.onAlive(alive.node);
    const verdict = judgeAlive(known, alive, this.#me, isBootstrap);
    if (verdict === 'conflict' && known === this.self) return this.#onDuplicateName(alive);
    if (verdict === 'conflict' && known !== undefined)
      return this.onConflict(known, hostPortOf(alive.addr, alive.port));
    if (verdict === 'refute') return this.#refute(alive.incarnation);
    if (verdict !== 'accept') return;
    const now = this.#deps.clock.mono();
    const node = known ?? this.#newNode(alive);
    if (node === undefined) return;
    this.#endSuspicion(node);
    this.#broadcast(node.name, alive);
    const wasMember = node.isMember;
    const isUpdate = wasMember && !sameBytes(node.meta, alive.meta ?? NO_BYTES);
    node.moveTo(alive.addr, alive.port);
    node.incarnation = alive.incarnation;
    node.meta = alive.meta ?? NO_BYTES;
    node.vsn = alive.vsn ?? NO_BYTES;
    node.change('alive', now);
    if (!wasMember) this.#deps.events.onJoin(node);
    else if (isUpdate) this.#deps.events.onUpdate(node);
    if (known === undefined) this.#deps.onNewName(node);
  }

  #newNode(alive: Alive): NodeRecord | undefined {
    if (this.#table.size >= MAX_KNOWN_NODES) {
      this.#deps.complaints.warn('Cluster has too many nodes; ignoring new ones. Check what joins it', {
        limit: MAX_KNOWN_NODES,
      });
      return undefined;
    }
    const node = new NodeRecord(alive.node, alive.addr, alive.port, this.#deps.clock.mono());
    this.#table.add(node);
    return node;
  }

  #onDuplicateName({ addr, port }: Alive): void {
    const address = hostPortOf(addr, port);
    if (address !== undefined) this.#deps.onDuplicateName(address);
  }

  onConflict(known: NodeRecord, claimed: HostPort | undefined): void {
    this.#deps.events.onConflict(known);
    this.#deps.complaints.warn(
      'Two members use the same name; the new one is ignored until the other has left. Set a different --cluster.peer-name on each',
      { peer: known.name, known: known.hostPort, claimed },
    );
  }

  onSuspect(suspect: Suspect): void {
    const node = this.#table.get(suspect.node);
    const verdict = judgeSuspect(node, suspect, this.#me);
    if (node === undefined || verdict === 'ignore') return;
    if (verdict === 'confirm') return this.#confirm(node, suspect);
    if (verdict === 'refute') return this.#refute(suspect.incarnation);
    this.#broadcast(node.name, suspect);
    node.incarnation = suspect.incarnation;
    node.change('suspect', this.#deps.clock.mono());
    this.#startSuspicion(node, suspect.from);
  }

  #startSuspicion(node: NodeRecord, from: string): void {
    const startedAt = this.#deps.clock.mono();
    const bounds = suspicionBounds(this.#table.size, this.#deps.probeIntervalMs);
    const dueAt = startedAt + suspicionTimeout(bounds, 0);
    node.suspicion = { startedAt, bounds, accusers: new Set([from]), dueAt, cancel: () => undefined };
    this.#armSuspicion(node);
  }

  #armSuspicion(node: NodeRecord): void {
    const { suspicion } = node;
    if (suspicion === undefined) return;
    suspicion.cancel();
    const delayMs = Math.max(0, suspicion.dueAt - this.#deps.clock.mono());
    suspicion.cancel = this.#deps.timers.after(delayMs, () => this.#onSuspicionDue(node));
  }

  #onSuspicionDue(node: NodeRecord): void {
    const { suspicion } = node;
    if (suspicion === undefined || node.state !== 'suspect') return;
    const now = this.#deps.clock.mono();
    if (now - suspicion.dueAt > LATE_MS) {
      // This thread had stalled, so a refutation may still be unread in the socket.
      suspicion.dueAt = now + this.#deps.probeIntervalMs;
      return this.#armSuspicion(node);
    }
    this.#deps.logger.info('Member is considered dead', { peer: node.name, address: node.hostPort });
    const { name, incarnation } = node;
    this.onDead({ type: 'dead', node: name, incarnation, from: this.#me.name });
  }

  #confirm(node: NodeRecord, suspect: Suspect): void {
    const { suspicion } = node;
    if (suspicion === undefined || suspicion.accusers.has(suspect.from)) return;
    const confirmed = suspicion.accusers.size;
    if (confirmed > suspicion.bounds.confirmations) return;
    suspicion.accusers.add(suspect.from);
    this.#broadcast(node.name, suspect);
    suspicion.dueAt = suspicion.startedAt + suspicionTimeout(suspicion.bounds, confirmed);
    this.#armSuspicion(node);
  }

  #endSuspicion(node: NodeRecord): void {
    node.suspicion?.cancel();
    node.suspicion = undefined;
  }

  onDead(dead: Dead, onSent?: () => void): void {
    const node = this.#table.get(dead.node);
    const verdict = judgeDead(node, dead, this.#me);
    if (node === undefined || verdict === 'ignore') return onSent?.();
    if (verdict === 'refute') {
      if (this.#isTakingOver && dead.from === dead.node) return;
      this.#endSuspicion(node);
      return this.#refute(dead.incarnation);
    }
    this.#endSuspicion(node);
    this.#broadcast(node.name, dead, onSent);
    node.incarnation = dead.incarnation;
    node.change(verdict, this.#deps.clock.mono());
    this.#deps.events.onLeave(node);
    this.#endGoodbyeWhenAlone();
  }

  #refute(accused: number): void {
    this.#deps.onRefuted();
    this.#introduce(accused);
    this.#deps.logger.info(
      'Other members considered this one dead or suspect; informing them that it is alive',
      {
        incarnation: this.self.incarnation,
      },
    );
  }

  #introduce(accused: number): void {
    const node = this.self;
    node.incarnation = refutingIncarnation(node.incarnation, accused);
    // A goodbye is waiting and must not be replaced. This message follows when the goodbye was sent.
    if (this.#isTakingOver) return;
    const { name, addr, port, incarnation, meta, vsn } = node;
    this.#broadcast(name, { type: 'alive', node: name, addr, port, incarnation, meta, vsn });
  }

  /** Continues under another name. There is no goodbye, because the old name belongs to a running member. */
  rename(name: string): void {
    this.#table.rename(this.self, name);
    this.#me.name = name;
    this.#introduce(this.self.incarnation);
  }

  /** Throws AppError `invalid` if `address` is not a literal one. */
  moveTo(address: HostPort): void {
    const { addr, port } = literal(address);
    this.self.moveTo(addr, port);
    this.takeOver(this.self.incarnation);
  }

  /**
   * Replaces an old address that other members know. They accept a new address only after the old one has
   * left. So this says goodbye for the old address and, when that was gossiped, announces the new one.
   */
  takeOver(believed: number): void {
    if (this.#me.isLeaving || this.#isTakingOver) return;
    this.#isTakingOver = true;
    const { name } = this.self;
    const incarnation = Math.max(this.self.incarnation, believed);
    const dead: Dead = { type: 'dead', node: name, from: name, incarnation };
    this.#broadcast(name, dead, () => {
      this.#isTakingOver = false;
      if (!this.#me.isLeaving) this.#introduce(incarnation);
    });
  }

  #broadcast(key: string, message: StructMessage, onDone?: () => void): void {
    this.queue.add(encodeMessage(message), onDone === undefined ? { key } : { key, onDone });
    this.#deps.onQueued();
  }
}

function newSelf({ name, advertiseAddress, clock }: RosterDeps): NodeRecord {
  const { addr, port } = literal(advertiseAddress);
  return new NodeRecord(name, addr, port, clock.mono());
}

function literal(advertiseAddress: HostPort): { readonly addr: Uint8Array; readonly port: number } {
  const { host, port } = parseHostPort(advertiseAddress, 'cluster advertise address');
  const addr = parseIp(host);
  if (addr === undefined || port === 0)
    throw AppError.invalid(
      `cluster advertise address: "${advertiseAddress}" must be a literal IP address and a port`,
    );
  return { addr, port };
}
