/** What wakes people, as plain data. The field names are part of `tocsin noise -o json`. `null` means unknown. */
import type { RecordedFact } from '@tocsin/alerting';
import type { ChangedAlerts, MessageCounts, Trust } from '../report.ts';

export interface AcknowledgementTimes {
  /** The episodes that were in a message or were acknowledged. */
  readonly episodes: number;
  readonly never: number;
  /** Both count from the start of the episode. They are absent if none was acknowledged. */
  readonly medianMs?: number;
  readonly p90Ms?: number;
}

/** An interruption is a message with a firing alert. A message counts for each rule and team that it names. */
export interface NoiseFigures extends MessageCounts {
  /** The rule, receiver or team. It is empty for alerts without that label, and for the total. */
  readonly name: string;
  /** Monday to Friday, 08:00 to 18:00. */
  readonly workingInterruptions: number;
  /** Evenings, and weekends by day. */
  readonly betweenInterruptions: number;
  readonly episodes: number;
  /** Episodes that began at most one hour after the same alert had ended. */
  readonly flaps: number;
  /** Episodes that ended within 5 minutes without an acknowledgement. */
  readonly shortEpisodes: number;
  readonly acknowledgements: AcknowledgementTimes | null;
}

export interface UnnotifiedAlerts extends ChangedAlerts {
  readonly reason: string;
}

export interface UnusedSilence {
  readonly id: string;
  readonly matchers: string;
  readonly createdBy: string;
  readonly comment: string;
}

export interface UnusedInhibitionRule {
  readonly name: string;
  readonly rule: string;
  readonly reason: string;
}

/** One change, measured against the unchanged configuration. Its figures cover all alerts, whatever the filter. */
export interface Remedy {
  /** It is empty if the remedy is for all alerts of the receiver. */
  readonly rule: string;
  readonly receiver: string;
  readonly setting: 'resolve_delay' | 'group_wait' | 'group_by' | 'repeat_interval' | 'storm_digest';
  /** These sentences say what it saves, what it costs, and where the YAML belongs. */
  readonly summary: string;
  readonly price: string;
  readonly instruction: string;
  readonly yaml: string;
  readonly savedMessages: number;
  readonly savedNightInterruptions: number;
  /** The savings include escalations, but the source does not say which alerts were acknowledged in time. */
  readonly isUnknown: boolean;
  /** Episodes of which nobody would be notified any more. */
  readonly lost: number;
  /** Episodes that would reach fewer destinations, but still some. */
  readonly narrowed: number;
  /** Episodes whose first message would come later, and the longest of these delays. */
  readonly later: number;
  readonly laterMaxMs: number;
}

export interface NoiseReport {
  /** The name of the configuration. All messages are replayed with it; none is taken from a ledger. */
  readonly configuration: string;
  readonly source: string;
  readonly from: string;
  readonly to: string;
  readonly timeZone: string;
  readonly teamLabel: string;
  /** What the source does not know. */
  readonly unknown: readonly RecordedFact[];
  readonly total: NoiseFigures;
  /** These have the noisiest first. `teams` is empty if no alert has the label. */
  readonly rules: readonly NoiseFigures[];
  readonly receivers: readonly NoiseFigures[];
  readonly teams: readonly NoiseFigures[];
  readonly remedies: readonly Remedy[];
  readonly unnotified: readonly UnnotifiedAlerts[];
  /** Both are also unknown with a filter, because they would tell about the other alerts. */
  readonly unusedSilences: readonly UnusedSilence[] | null;
  readonly unusedInhibitionRules: readonly UnusedInhibitionRule[] | null;
  /** The names of the heartbeats, which are left out of all figures. */
  readonly heartbeats: readonly string[];
  /** Only for the running configuration on its own history. */
  readonly trust?: Trust;
  readonly warnings: readonly string[];
}
