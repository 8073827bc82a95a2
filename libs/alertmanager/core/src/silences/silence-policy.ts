/** The rule that operators set against silences that last too long. */
import type { Silence } from '@tocsin/contracts';
import { AppError, type WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import { formatDuration } from '@tocsin/settings';

export interface SilencePolicy {
  /** It counts from the start of a silence, or from now if the silence is active. 0 means no limit. */
  readonly maxDurationMs: number;
}

export const NO_SILENCE_POLICY: SilencePolicy = { maxDurationMs: 0 };

/** Clients compute the end with their own clock, which may be ahead. */
const CLOCK_TOLERANCE_MS = 5_000;

/** Throws AppError `invalid`. */
export function checkSilencePolicy(
  { startsAt, endsAt }: Pick<Silence, 'startsAt' | 'endsAt'>,
  { maxDurationMs }: SilencePolicy,
  now: WallMs,
): void {
  const durationMs = msOf(endsAt) - Math.max(msOf(startsAt), now);
  if (maxDurationMs > 0 && durationMs > maxDurationMs + CLOCK_TOLERANCE_MS)
    throw AppError.invalid(
      `the silence would last ${formatDuration(Math.ceil(durationMs / 60_000) * 60_000)}, but --silences.max-duration allows ${formatDuration(maxDurationMs)}; choose an earlier end time`,
    );
}
