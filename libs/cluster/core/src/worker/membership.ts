/**
 * @module cluster-core/worker/membership
 *
 * A way to form a cluster: who its members are, and how messages reach them. Memberlist is the default, a
 * message bus the alternative. The worker core is the same for both.
 */
import type { ByteStream, HostPort } from '@tocsin/kernel';
import type { TcpPing } from '../channel/peer-presence.ts';
import type { Examination } from '../probes/examination.ts';
import type { ConnectionPing } from '../memberlist/prober.ts';
import type { FirstJoin } from '../peer/readiness-gate.ts';
import type { ChannelName } from '../port.ts';
import type { WorkerParts } from './seams.ts';

export interface Peer {
  readonly name: string;
  readonly address: HostPort;
}

/** Members are identified by name. Messages to unknown names are dropped without an error. */
export interface Membership {
  /** Address of this replica as others see it. */
  readonly address: HostPort;
  /** Starts with this replica as the only member. */
  start(): void;
  /** Starts to look for other members. `onFirstJoin` reports how the first search ended. */
  join(): void;
  /** See `ClusterPort`. Absent if members have no addresses. */
  setDatabasePeers?(addresses: readonly HostPort[]): void;
  /** Includes this replica; in no particular order. */
  members(): readonly Peer[];
  /** The message may be lost. It has at most `MAX_PACKET_PART_BYTES`. */
  send(peer: string, payload: Uint8Array): void;
  /**
   * Messages of any size. Rejects with an AppError if delivery failed; `facts.refused` is true if nothing
   * listens there.
   */
  sendReliably(peer: string, payload: Uint8Array): Promise<void>;
  /** Dials a lasting connection to a Tocsin replica. Rejects with an AppError. Absent on a message bus. */
  connect?(peer: string): Promise<ByteStream>;
  /** Whether the member still answers connections. Never rejects. */
  pingOverTcp(peer: string): Promise<TcpPing>;
  /** This replica uses the channel from now on. */
  follow(channel: ChannelName): void;
  /** Sends an update of this replica to every member. */
  broadcast(channel: ChannelName, part: Uint8Array): void;
  /** Forwards an update that was new here to members that may not have it. */
  relay(part: Uint8Array): void;
  /** Whether all updates were sent. */
  readonly isDrained: boolean;
  /** This replica cannot receive anything at the moment, so the silence of others proves nothing. */
  readonly isCutOff: boolean;
  /**
   * Exchanges the state with a living member, if there is one. Rejects with an AppError if none answered.
   */
  exchange(): Promise<void>;
  /** Starts an exchange with this member. A failure is ignored. Absent on a message bus. */
  exchangeWith?(peer: string): void;
  /** Examines configured peers and members, or the bus, for the cluster checks. Never rejects. */
  examine(): Promise<Examination>;
  /** Updates the gauges. Called once a second. */
  measure(): void;
  /** To be called shortly before `leave`: stops looking for members and sends waiting updates quickly. */
  prepareToLeave(): void;
  /** Says goodbye. Resolves when that was sent, or after `timeoutMs`. */
  leave(timeoutMs: number): Promise<void>;
  /** Stops at once, without saying goodbye, and closes its connections. */
  stop(): Promise<void>;
}

/** What the worker core provides. All calls are synchronous and accept invalid bytes without throwing. */
export interface MembershipContext extends WorkerParts {
  /** The entries of this replica as an encoded `FullState`. `request` is the state that it answers. */
  localState(request?: Uint8Array): Uint8Array;
  onState(state: Uint8Array): void;
  /** See `MemberlistDelegate`. Rejects with an AppError. */
  exchangeDifferences(
    peer: string | undefined,
    pushPull: (state: Uint8Array) => Promise<Uint8Array>,
  ): Promise<boolean>;
  /** Whether the member gets the updates of this replica over a lasting connection. */
  isConnected(peer: string): boolean;
  /** Returns undefined if there is no lasting connection to the member. */
  pingByConnection(peer: string): ConnectionPing | undefined;
  /** Another replica has dialled a lasting connection. */
  onConnection(stream: ByteStream): void;
  /** To be called for each packet, even an invalid one. */
  onPacket(): void;
  /** Handles a `Part`: an update, or a message between Tocsin replicas. */
  onMessage(part: Uint8Array): void;
  /** Also called for this replica. */
  onJoin(peer: Peer): void;
  onLeave(peer: Peer, state: string): void;
  /** Follows `onLeave` if the member has left by itself. */
  onGoodbye(peer: string): void;
  /** The address of this replica has changed. */
  onMove(): void;
  /** Another running process uses the name of this replica. Returns the name to use from now on. */
  rename(): string;
  onFirstJoin(outcome: FirstJoin): void;
  /** A member has answered a probe. */
  onRoundTrip(peer: string, rttMs: number): void;
}
