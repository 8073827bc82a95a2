/**
 * @module alerting/acks/ack
 *
 * An acknowledgement says that somebody is working on certain alerts. It lists them one by one, with their start.
 * Matchers, as in a silence, would also cover alerts that the person has never seen.
 *
 * Why: docs/adr/0082-acknowledgements.md
 */
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, msOf, type Alert, type Fingerprint } from '@tocsin/model';

export const ACK_DURATION_MAX_MS: number = 24 * 3_600_000;

/** Replicas exchange and store this as JSON. It never changes; a new acknowledgement replaces it. */
export interface Ack {
  readonly id: string;
  readonly createdBy: string;
  readonly onBehalfOf?: string;
  /** It was made with the link in a message, so the name may be unverified. */
  readonly isByLink: boolean;
  readonly note: string;
  readonly createdAt: WallMs;
  readonly until: WallMs;
  /** An alert that starts after its time here has ended and fired again, and is not covered. */
  readonly startedBy: Readonly<Record<Fingerprint, WallMs>>;
}

export function isAck(value: unknown): value is Ack {
  const { id, createdBy, note, createdAt, until, startedBy } = (value ?? {}) as Partial<Ack>;
  return (
    [id, createdBy, note].every((text) => typeof text === 'string') &&
    [createdAt, until].every(Number.isSafeInteger) &&
    startedBy instanceof Object
  );
}

/** Returns 0 for an alert that was posted with an end but no start, since its `startsAt` moves with that end. */
export const knownStartOf = ({ startsAt, endsAt }: Alert): WallMs =>
  compareInstants(startsAt, endsAt) < 0 ? msOf(startsAt) : 0;

/**
 * Returns the latest start that any replica may know for a firing alert. The start itself would not do: each of two
 * Prometheus servers sends its own, and so does each replica's clock if the sender gives none.
 */
export const latestStartOf = (alert: Alert, now: WallMs): WallMs =>
  Math.ceil(Math.max(now, knownStartOf(alert)));

/** Tells whether the acknowledgement was made for this occurrence of the alert, which may have ended since. */
export const isCoveredBy = ({ startedBy }: Ack, alert: Alert): boolean =>
  knownStartOf(alert) <= (startedBy[alert.labels.fingerprint] ?? -Infinity);
