/** The settings of silences in tests. */
import { HOUR, matcherOf } from '@tocsin/contracts/testing';
import type { SilenceSettings } from '../silences/silence-change.ts';

export const settings: SilenceSettings = {
  retentionMs: 120 * HOUR,
  maxSilences: 0,
  maxSilenceSizeBytes: 0,
  mode: 'fallback',
  compile: ({ name, type, value }) => matcherOf(name, type, value),
};
