/**
 * @module cluster/doctor/report
 *
 * Observations of a cluster and findings about it, as plain values. The field names are part of the API:
 * `GET /api/v2/tocsin/cluster`.
 */
import type { HostPort, WallMs } from '@tocsin/kernel';
import type { ClusterView, Member } from '../port.ts';
import type { CheckName } from './check-name.ts';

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
  /** No connection was made in time. */
  | 'silent'
  /** The connection was accepted, but no answer came. The kernel accepts connections for a paused process, too. */
  | 'unanswered'
  /** No member answered, but that proves nothing, because the process that asked was paused meanwhile. */
  | 'interrupted'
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
  /** Whether packets of the full gossip size are answered. Absent if this is unknown. */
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
  /** Set if the replica meets its peers on a Redis or NATS server. It has no lookups and probes then. */
  readonly bus?: BusState;
}

interface BusState {
  readonly kind: 'redis' | 'nats';
  /** Why the replica cannot use the server. Absent if it can. */
  readonly error?: string;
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
  /** Its longest pause of the last minute. Absent unless it pauses again and again. */
  readonly pausedMs?: number;
  readonly configurationHash?: string;
  /** Number of alerts that it has. */
  readonly alerts?: number;
  /** Its alerts have differed from those of this replica for minutes. */
  readonly hasOtherAlerts?: true;
  /** These two have the same meaning as in `ClusterReport`. */
  readonly tenantsHash?: string;
  readonly peersHash?: string;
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

/** A service that a process depends on. */
export interface Dependency {
  readonly address: string;
  /** Why it cannot be used. Absent if it can. */
  readonly error?: string;
}

/** The state of one tenant on one replica. Lists have one line for each problem, and are absent if empty. */
export interface TenantReport {
  /** '' for the default tenant. */
  readonly name: string;
  /** Hash of the configuration in effect. */
  readonly configurationHash: string;
  /** Why the last reload has failed. */
  readonly reloadError?: string;
  /** Integrations whose last attempt has failed. */
  readonly failing?: readonly string[];
  /** Integrations whose last message may not have arrived. */
  readonly unconfirmed?: readonly string[];
  /** Integrations with notifications that are overdue. */
  readonly waiting?: readonly string[];
  readonly deadLetters?: readonly string[];
  /** Alerts are firing, but no route leads to an integration. */
  readonly hasNoIntegrations?: true;
  /** Labels in which otherwise equal alerts differ, because they name the server that has sent the alert. */
  readonly replicaLabels?: readonly string[];
  /** Senders of alerts whose clock differs from that of the replica. */
  readonly senderClocks?: readonly string[];
  /** Integrations that were stored through the API before such receivers were restricted. */
  readonly unrestricted?: readonly string[];
}

/** What a replica needs for notifying people, apart from its peers. */
export interface ReplicaHealth {
  readonly hasDatabase: boolean;
  /** Absent if the replica sends notifications itself. */
  readonly receivers?: readonly Dependency[];
  /** Names of the schedulers that have sent alerts in the last minutes. */
  readonly schedulers: readonly string[];
  /** If there are hundreds of tenants, only those with problems are listed. */
  readonly tenants: readonly TenantReport[];
  readonly tenantCount: number;
  /** Why problems may be missing: the caller may not see all tenants, or too many have problems. */
  readonly omitted?: 'rights' | 'limit';
  /** Why the dead letters could not be read. */
  readonly deadLettersError?: string;
  /** The features that have had an unexpected error in the last 15 minutes. */
  readonly failedFeatures?: readonly string[];
}

/** The answer of a scheduler to `GET /api/v1/tocsin/status`. */
export interface SchedulerReport {
  readonly name: string;
  readonly isReady: boolean;
  /** Number of rules that the caller may see. */
  readonly rules: number;
  /** False if evaluation is switched off. */
  readonly isEvaluating?: boolean;
  /** Equal on schedulers with the same rules. */
  readonly rulesHash?: string;
  /** Rules that name a contact point, policy or time interval that no longer exists, one line each. */
  readonly unknownRouting?: readonly string[];
  /** Data sources whose user may write, or whose rights could not be checked, one line each. */
  readonly writableSources?: readonly string[];
  /** Errors in rule files, and why the last reload has failed. */
  readonly invalidFiles: readonly string[];
  /** Rules whose last evaluation has failed, one line each. */
  readonly failingRules: readonly string[];
  /** `isUntried` means that the protocol has no probe, and no alert was sent yet. */
  readonly alertmanagers: readonly (Dependency & { readonly isUntried?: true })[];
  /** Why the database accepts no writes. Absent if it does, or if there is none. */
  readonly databaseTrouble?: string;
  /** The caller may see only some rules. */
  readonly isLimited?: true;
}

/** What a replica with `--cell.name` knows of the cells. The lists have one line for each tenant. */
export interface CellReport {
  readonly name: string;
  readonly first: string;
  /** The revision of its table of cells. */
  readonly revision: number;
  readonly tenants: number;
  /** `error` says why no replica of a cell has answered. */
  readonly others: readonly { readonly name: string; readonly tenants: number; readonly error?: string }[];
  readonly moves: readonly string[];
  /** The tenants of other cells whose alerts it notifies. */
  readonly standIns: readonly string[];
  /** The moving tenants of which it has no current copy from the other cell. */
  readonly cutOff?: readonly string[];
}

/** The report of one replica about its cluster. */
export interface ClusterReport extends ClusterView {
  readonly members: readonly MemberReport[];
  /** Absent if none is missing. */
  readonly missingMembers?: readonly MissingMember[];
  /** Own name in the cluster, or in the database when clustering is disabled. */
  readonly name: string;
  /** The names that people read, by the IDs in this report. Absent if the report has names instead of IDs. */
  readonly names?: Readonly<Record<string, string>>;
  /** Its clock. Absent if it does not report it. */
  readonly now?: WallMs;
  readonly version: string;
  readonly configurationHash: string;
  /**
   * Alerts that have been firing for a minute, which all replicas should have. `hash` covers their
   * fingerprints. `isProvisional` means that some were restored after a restart and may have ended meanwhile.
   */
  readonly alerts: { readonly count: number; readonly hash: string; readonly isProvisional?: true };
  /** The replicas whose alerts it has not fetched completely since its start. Absent if there are none. */
  readonly awaitedPeers?: readonly string[];
  /** Whether the alerts were counted for this report. Otherwise they cannot be compared with others. */
  readonly isFresh?: boolean;
  /** Hash of the names and configurations of all tenants except the default one. */
  readonly tenantsHash?: string;
  /**
   * Hash of the members that its own settings lead to, including itself. It is '' if they lead to all members or to no
   * other one.
   */
  readonly peersHash?: string;
  /** Absent for Prometheus Alertmanagers and older releases, and in the first seconds after the start. */
  readonly health?: ReplicaHealth;
  readonly examination?: Examination;
  readonly database?: readonly DatabaseReplica[];
  /** Silences without effect, because their patterns would take too long to evaluate: one line each. */
  readonly unappliedSilences?: readonly string[];
  /** Secret files of receivers that this replica cannot read: one line each. */
  readonly unreadableFiles?: readonly string[];
  /** Why the database accepts no writes. Absent if it does, or if there is none. */
  readonly databaseTrouble?: string;
  readonly serviceLinks?: ServiceLinks;
  readonly cell?: CellReport;
}

/** A server that gave no report. */
export interface Unanswered {
  readonly kind: 'alertmanager' | 'scheduler';
  /** Without user and password. */
  readonly url: string;
  /** `refused`: the caller lacks a login or a right. `unsupported`: the server runs an older release. */
  readonly reason: 'failed' | 'refused' | 'unsupported';
  readonly error: string;
}

export interface Observations {
  readonly replicas: readonly ObservedReplica[];
  readonly schedulers?: readonly SchedulerReport[];
  readonly unanswered: readonly Unanswered[];
  /** The examination by the machine that runs `tocsin doctor`, if there was one. */
  readonly own?: Examination;
  /** With several cells, this takes the place of `own`, because each cell has its own label. */
  readonly ownByCell?: Readonly<Record<string, Examination | undefined>>;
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
