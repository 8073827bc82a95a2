/** What happened in a period, as far as one source knows it. Every source of `replay` and `noise` returns this. */
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet, Matcher } from '@tocsin/model';

/** One period in which an alert fired. */
export interface RecordedEpisode {
  readonly labels: LabelSet;
  readonly annotations?: LabelSet | undefined;
  readonly startsAt: WallMs;
  /** Absent if the alert still fires at the end of the recording. */
  readonly endsAt?: WallMs | undefined;
  /** When an alertmanager first received the alert. Absent means `startsAt`. */
  readonly receivedAt?: WallMs | undefined;
  /** When somebody first acknowledged the alert. */
  readonly acknowledgedAt?: WallMs | undefined;
}

export interface RecordedSilence {
  readonly id: string;
  /** An alert is silenced if it matches all matchers of one set. */
  readonly matcherSets: readonly (readonly Matcher[])[];
  readonly startsAt: WallMs;
  readonly endsAt: WallMs;
  readonly createdBy: string;
  readonly comment: string;
}

/** Figures that need a fact which the source lacks are shown as unknown, and never as zero. */
export type RecordedFact = 'annotations' | 'silences' | 'acknowledgements';

export interface Recording {
  /** Names the source in reports, without credentials. */
  readonly source: string;
  /** Reports count what happens from here until `to`. Episodes may begin earlier, so that they do not look new. */
  readonly from: WallMs;
  readonly to: WallMs;
  /** Sorted by `startsAt`. The episodes of one label set do not overlap. */
  readonly episodes: readonly RecordedEpisode[];
  readonly silences: readonly RecordedSilence[];
  readonly knows: readonly RecordedFact[];
  /** Sentences about what is missing or was cut. Every report shows them. */
  readonly warnings: readonly string[];
}
