/** Names for the parts of the reports, which `libs/shared/api` declares. */
import type { ShownNoise, ShownReplay } from '@tocsin/api';

/** The kinds of differences, the worst first. */
export const DIFFERENCES = ['lost', 'moved', 'later', 'earlier', 'messages', 'unchecked'] as const;

export type ReplayReport = ShownReplay;
export type LostAlerts = ReplayReport['lost'][number];
export type MovedAlerts = ReplayReport['moved'][number];
export type ShiftedAlerts = ReplayReport['later'][number];
export type ChangedAlerts = Omit<LostAlerts, 'before' | 'reason'>;
export type ReceiverMessages = ReplayReport['receivers'][number];
export type MessageCounts = ReceiverMessages['before'];
export type UnreachedRoute = ReplayReport['unreachedRoutes'][number];
export type Unchecked = ReplayReport['unchecked'][number];
export type Trust = NonNullable<ReplayReport['trust']>;
export type TrustCounts = Pick<Trust, 'sent' | 'replayed' | 'matched'>;

export type NoiseReport = ShownNoise;
export type NoiseFigures = NoiseReport['total'];
export type AcknowledgementTimes = NonNullable<NoiseFigures['acknowledgements']>;
export type UnnotifiedAlerts = NoiseReport['unnotified'][number];
export type UnusedSilence = NonNullable<NoiseReport['unusedSilences']>[number];
export type UnusedInhibitionRule = NonNullable<NoiseReport['unusedInhibitionRules']>[number];
export type Remedy = NoiseReport['remedies'][number];
