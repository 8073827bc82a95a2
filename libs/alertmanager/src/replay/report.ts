/** The comparison of two replays as plain data. The field names are part of `tocsin replay -o json`. */
import type { RecordedFact } from '@tocsin/alerting';

/** The kinds of differences, the worst first. */
export const DIFFERENCES = ['lost', 'moved', 'later', 'earlier', 'messages', 'unchecked'] as const;
type Difference = (typeof DIFFERENCES)[number];

/** The episodes of one rule that have changed in the same way. */
export interface ChangedAlerts {
  readonly alertname: string;
  readonly severity: string;
  readonly episodes: number;
  /** The first of them, or the one with the longest delay. */
  readonly example: { readonly labels: Readonly<Record<string, string>>; readonly startsAt: string };
}

export interface LostAlerts extends ChangedAlerts {
  /** Destinations, each as `receiver (integration address)`. */
  readonly before: readonly string[];
  readonly reason: string;
}

export interface MovedAlerts extends ChangedAlerts {
  readonly removed: readonly string[];
  readonly added: readonly string[];
  readonly kept: readonly string[];
  /** If an integration was replaced by one of the same type, these are the settings that differ. */
  readonly settings: readonly string[];
}

export interface ShiftedAlerts extends ChangedAlerts {
  readonly medianMs: number;
  readonly maxMs: number;
  /** Some had not arrived at the end of the period, so the delays are at least this long. */
  readonly isOpenEnded: boolean;
}

export interface MessageCounts {
  readonly messages: number;
  /** Messages with a firing alert between 22:00 and 08:00. */
  readonly nightInterruptions: number;
  /** The counts include escalations, but the source does not say which alerts were acknowledged in time. */
  readonly isUnknown: boolean;
}

export interface ReceiverMessages {
  readonly receiver: string;
  /** The former name, if the same destinations have got a new one. */
  readonly renamedFrom?: string;
  readonly before: MessageCounts;
  readonly after: MessageCounts;
}

export interface UnreachedRoute {
  readonly route: string;
  readonly receiver: string;
}

export interface Unchecked {
  readonly kind: 'destination' | 'route' | 'rule' | 'inhibition-rule' | 'template' | 'setting' | 'error';
  readonly subject: string;
  readonly reason: string;
}

export interface TrustCounts {
  /** The messages that were delivered according to the ledger. */
  readonly sent: number;
  readonly replayed: number;
  /** Those that are in both. */
  readonly matched: number;
}

/** How well the replay of the running configuration matches the ledger. It covers all alerts, whatever the filter. */
export interface Trust extends TrustCounts {
  /** This is later than the start of the period if that has too many messages. */
  readonly from: string;
  /** Only those with a message that does not match, the worst first. */
  readonly receivers: readonly (TrustCounts & { readonly receiver: string })[];
  /** Their messages are not in `sent`. */
  readonly missingReplicas: readonly string[];
}

export interface ReplayReport {
  /** The names of the configurations. */
  readonly before: string;
  readonly after: string;
  readonly source: string;
  readonly from: string;
  readonly to: string;
  readonly timeZone: string;
  /** The episodes of the period that the report is about. */
  readonly episodes: number;
  /** What the source does not know. */
  readonly unknown: readonly RecordedFact[];
  /** Empty if the replay has found no difference and has left no change unchecked. */
  readonly differences: readonly Difference[];
  readonly lost: readonly LostAlerts[];
  readonly moved: readonly MovedAlerts[];
  readonly later: readonly ShiftedAlerts[];
  readonly earlier: readonly ShiftedAlerts[];
  readonly receivers: readonly ReceiverMessages[];
  /** Only for the running configuration on its own history. */
  readonly trust?: Trust;
  readonly unreachedRoutes: readonly UnreachedRoute[];
  readonly unchecked: readonly Unchecked[];
  readonly warnings: readonly string[];
}
