export { SHARED_RECORD_MS } from './decision-history.ts';
export type { Ledger, TenantHistory } from './ledger.ts';
export { notificationPage } from './notifications-api.ts';
export type { Period } from './own-episodes.ts';
export type { readRecording } from './read-recording.ts';
export { isFirstArrival } from './read-story.ts';
export type { receiversHealth } from './receivers-health.ts';
export { repeatKey, type StoredDecision } from './repeats.ts';
