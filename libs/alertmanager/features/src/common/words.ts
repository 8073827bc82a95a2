/** Phrases that several features use in sentences for people. */
import { formatDuration } from '@tocsin/settings';

export const duration = (ms: number): string => formatDuration(ms);
/** Nobody needs the milliseconds of a measured time above a second. */
export const roughDuration = (ms: number): string =>
  duration(ms < 1_000 ? Math.round(ms) : Math.round(ms / 1_000) * 1_000);

export const list = (names: readonly string[]): string => names.join(', ');
