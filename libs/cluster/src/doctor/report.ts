/**
 * @module cluster/doctor/report
 *
 * Observations of a cluster and findings about it, as plain values. The field names are part of the API:
 * `GET /api/v2/tocsin/cluster`.
 */
import type { HostPort, WallMs } from '@tocsin/kernel';
import type { ClusterView, Member } from '../port.ts';
import type { CheckName } from './checks.ts';

/** One `--cluster.peer` and its addresses. */
export interface PeerLookup {
  /** `host:port`, as configured. */
  readonly peer: string;
  /** Contains a literal address itself. Empty if the name has no address or could not be looked up. */
  readonly addresses: readonly HostPort[];
  /** Why the lookup failed. */
  readonly error?: string;
}

/** The result of a connection: the answer of a member, or what came instead. */
export type TcpOutcome =
  | 'answered'
  | 'refused'
  /** No connection, or no answer. */
  | 'silent'
  /** Closed without an answer. Members do this to strangers, so label, key or TLS may differ. */
  | 'closed'
  /** A member that does not use our label or encryption. */
  | 'plain'
  | 'encrypted'
  | 'tls'
  /** We use TLS, and the peer does not, or does not trust our certificate. */
  | 'no-tls'
  | 'http'
  | 'other';

export interface PeerProbe {
  readonly address: HostPort;
  readonly tcp: TcpOutcome;
  /** Round trip of a small packet in milliseconds. Absent if none of several packets was answered. */
  readonly packetMs?: number;
  /** Whether packets of the full gossip size are answered. Absent if this was not tried. */
  readonly carriesLarge?: boolean;
  /** The address belongs to the member that examined it. */
  readonly isSelf?: boolean;
  /** Members that it considers alive, including itself. Known members are not asked for this. */
  readonly told?: readonly ListedMember[];
}

export interface ListedMember {
  readonly name: string;
  readonly address: HostPort;
}

/** What the peers look like from one place in the network. */
export interface Examination {
  readonly at: WallMs;
  /** The address that peers know; '' if a non-member examined them. */
  readonly address: HostPort;
  readonly label: string;
  /** Whether gossip is encrypted with shared keys. */
  readonly isEncrypted: boolean;
  readonly lookups: readonly PeerLookup[];
  readonly probes: readonly PeerProbe[];
}

/**
 * A member, with the values that this replica has measured. Absent ones are unknown, as for foreign peers.
 */
export interface MemberReport extends Member {
  /** How long it waits for the members before it: its position times the peer timeout. */
  readonly waitMs?: number;
  readonly roundTripMs?: number;
  /** Time until an entry that changes there is known here. */
  readonly propagationMs?: number;
  /** Its clock minus ours. */
  readonly clockSkewMs?: number;
  readonly configurationHash?: string;
  /** Number of alerts that it has. */
  readonly alerts?: number;
}

/** A former member that has neither returned nor been replaced or dismissed. */
export interface MissingMember {
  readonly name: string;
  readonly address: HostPort;
  readonly since: WallMs;
}

/** Another replica that writes to the same database. */
export interface DatabaseReplica {
  readonly replica: string;
  readonly name: string;
  readonly address: HostPort;
  /** It still writes, but has not been a member since then. */
  readonly isUnseen: boolean;
}

/** The gRPC connections between an alertmanager and the other Tocsin services. */
export interface ServiceLinks {
  /** `--grpc.insecure` is set. */
  readonly isInsecure: boolean;
  /** Why services could not connect during the last minute, one line for each address. */
  readonly problems: readonly string[];
}

/** The report of one replica about its cluster. */
export interface ClusterReport extends ClusterView {
  readonly members: readonly MemberReport[];
  /** Absent if none is missing. */
  readonly missingMembers?: readonly MissingMember[];
  /** Own name in the cluster, or in the database when clustering is disabled. */
  readonly name: string;
  /** Its clock. Absent if it does not report it. */
  readonly now?: WallMs;
  readonly version: string;
  readonly configurationHash: string;
  /**
   * Alerts that have been firing for a minute, which all replicas should have. `hash` covers their
   * fingerprints.
   */
  readonly alerts: { readonly count: number; readonly hash: string };
  readonly examination?: Examination;
  readonly database?: readonly DatabaseReplica[];
  /** Silences without effect, because their patterns would take too long to evaluate: one line each. */
  readonly unappliedSilences?: readonly string[];
  /** Secret files of receivers that this replica cannot read: one line each. */
  readonly unreadableFiles?: readonly string[];
  /** Why the database accepts no writes. Absent if it does, or if there is none. */
  readonly databaseTrouble?: string;
  readonly serviceLinks?: ServiceLinks;
}

export interface Observations {
  readonly replicas: readonly ObservedReplica[];
  /** Alertmanagers that did not answer over HTTP. */
  readonly unanswered: readonly { readonly url: string; readonly error: string }[];
  /** The examination by the machine that runs `tocsin doctor`, if there was one. */
  readonly own?: Examination;
}

export interface ObservedReplica extends ClusterReport {
  /** Its clock minus that of the machine that asked, with an error of at most `uncertaintyMs`. */
  readonly clock?: { readonly offsetMs: number; readonly uncertaintyMs: number };
}

export type Severity = 'error' | 'warning' | 'notice';

export interface Finding {
  readonly check: CheckName;
  readonly severity: Severity;
  /** One line for each place where the problem was seen, with names, addresses and values. */
  readonly seen: readonly string[];
  /** What to do. */
  readonly fix: string;
}
