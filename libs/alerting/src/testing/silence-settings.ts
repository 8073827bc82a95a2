/** The settings of silences in tests. */
import type { SilenceSettings } from '../silence-change.ts';
import { HOUR, matcherOf } from './fixtures.ts';

export const settings: SilenceSettings = {
  retentionMs: 120 * HOUR,
  maxSilences: 0,
  maxSilenceSizeBytes: 0,
  mode: 'fallback',
  compile: ({ name, type, value }) => matcherOf(name, type, value),
};
