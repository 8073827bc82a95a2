/** How an alert is saved in the store, and which changes must be saved (docs/design/storage.md). */
import { AppError, type StateRow, type WallMs } from '@tocsin/kernel';
import {
  LabelSet,
  addMs,
  compareInstants,
  instantOf,
  isResolvedAt,
  msOf,
  sharedText,
  type Alert,
  type Instant,
} from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { CLOCK_TOLERANCE_MS } from './alert-set.ts';

interface Stored {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: Instant;
  readonly endsAt: Instant;
  readonly isTimeout: boolean;
  readonly updatedAt: Instant;
  readonly generatorUrl: string;
  readonly traceparent: string;
  /** Time between the last two times that it was sent, in milliseconds; 0 if it was sent once. */
  readonly resendMs: number;
  /** The alert had ended when the row was written. */
  readonly isOver: boolean;
  /** As in `ReplicatedAlert`. */
  readonly changedAt: number;
}

/** Rows are kept this long after the end of the alert, in case its end was not notified before a crash. */
const KEPT_AFTER_END_MS = 24 * 3_600_000;

/**
 * The row of an alert. Its bytes are created on demand and not kept. A store that keeps its rows in memory
 * therefore only refers to the alert, which is there anyway.
 */
export class AlertRow implements StateRow, RestoredAlert {
  readonly tenant: string;
  readonly alert: Alert;
  readonly resendMs: number;
  readonly isOver: boolean;
  readonly changedAt: number;

  constructor(tenant: string, alert: Alert, resendMs: number, isOver: boolean, changedAt: number) {
    this.tenant = tenant;
    this.alert = alert;
    this.resendMs = resendMs;
    this.isOver = isOver;
    this.changedAt = changedAt;
  }

  get key(): string {
    return this.alert.labels.fingerprint;
  }

  get seconds(): number {
    return this.#version.seconds;
  }

  get nanos(): number {
    return this.#version.nanos;
  }

  get #version(): Instant {
    return this.isOver ? versionWhenOver(this.alert) : this.alert.updatedAt;
  }

  get expiresAtMs(): number {
    const { endsAt, updatedAt } = this.alert;
    return Math.max(msOf(endsAt), msOf(updatedAt)) + KEPT_AFTER_END_MS;
  }

  get bytes(): Uint8Array {
    return encodeUtf8(this.text);
  }

  get text(): string {
    const alert = this.alert;
    return (
      `{"labels":${alert.labels.toJsonText()},"annotations":${alert.annotations.toJsonText()},` +
      `${sharedFieldsOf(alert)},"resendMs":${this.resendMs},"isOver":${this.isOver},"changedAt":${this.changedAt}}`
    );
  }
}

/** Returns when the alert of a row ends, without reading its bytes. */
export const endOfRow = ({ expiresAtMs }: StateRow): WallMs => expiresAtMs - KEPT_AFTER_END_MS;

/** An alert that timed out has no later update, but its row must replace the one that says it is firing. */
export const versionWhenOver = ({ endsAt, updatedAt }: Alert): Instant =>
  compareInstants(endsAt, updatedAt) > 0 ? endsAt : updatedAt;

/**
 * Returns a firing alert with times that let its row replace that of the ended episode before it. The store would
 * refuse an older row, as that of a peer's copy or of a postponed alert can be.
 */
export function afterEndedRow(ended: Alert, alert: Alert): Alert {
  const updatedAt = addMs(versionWhenOver(ended), 1e-6);
  if (compareInstants(alert.updatedAt, updatedAt) >= 0) return alert;
  if (msOf(alert.endsAt) > msOf(updatedAt) + CLOCK_TOLERANCE_MS) return { ...alert, updatedAt };
  // It must not look like an end that its sender has reported.
  const endsAt = instantOf(Math.max(msOf(alert.endsAt), msOf(updatedAt) + 1));
  return { ...alert, updatedAt, endsAt, isTimeout: true };
}

/**
 * Returns an ended alert with times that let its row replace the one that says it is firing. That row is newer than the
 * end if its request has waited in a socket, while a peer received the end.
 */
export function afterFiringRow(firing: Alert, alert: Alert): Alert {
  if (compareInstants(versionWhenOver(alert), firing.updatedAt) > 0) return alert;
  return { ...alert, updatedAt: addMs(firing.updatedAt, 1e-6) };
}

const SHARED_FIELDS = [
  'startsAt',
  'endsAt',
  'isTimeout',
  'updatedAt',
  'generatorUrl',
  'traceparent',
] as const;
type SharedFields = Pick<Alert, (typeof SHARED_FIELDS)[number]>;
let lastShared: { readonly fields: SharedFields; readonly text: string } | undefined;

/** Alerts that arrived together have the same times and URL, so that part of their JSON is made once. */
function sharedFieldsOf(alert: Alert): string {
  const last = lastShared;
  if (last !== undefined && SHARED_FIELDS.every((name) => last.fields[name] === alert[name]))
    return last.text;
  const { endsAt, generatorUrl, isTimeout, startsAt, traceparent, updatedAt } = alert;
  const fields = { startsAt, endsAt, isTimeout, updatedAt, generatorUrl, traceparent };
  lastShared = { fields, text: JSON.stringify(fields).slice(1, -1) };
  return lastShared.text;
}

/** Alerts that arrived together share their times, and are stored one after the other. They share them again. */
function sharingInstants(): (instant: Instant) => Instant {
  let last: Instant | undefined;
  return (instant) =>
    last !== undefined && compareInstants(last, instant) === 0 && last.offsetMinutes === instant.offsetMinutes
      ? last
      : (last = instant);
}
const sharedStart = sharingInstants();
const sharedEnd = sharingInstants();
const sharedUpdate = sharingInstants();

/** Builds a decoded alert, so that it needs no more memory than one that came from its sender. */
export const withSharedFields = (labels: LabelSet, annotations: LabelSet, fields: SharedFields): Alert => ({
  labels,
  annotations,
  startsAt: sharedStart(fields.startsAt),
  endsAt: sharedEnd(fields.endsAt),
  isTimeout: fields.isTimeout,
  updatedAt: sharedUpdate(fields.updatedAt),
  generatorUrl: sharedText(fields.generatorUrl),
  traceparent: fields.traceparent,
});

export interface RestoredAlert {
  readonly alert: Alert;
  readonly resendMs: number;
  /** The alert had ended before the restart. If nobody was notified of the end, that still happens. */
  readonly isOver: boolean;
  readonly changedAt: number;
}

/** Throws AppError `invalid` if the row is not an alert. */
export function alertOfRow(row: StateRow): RestoredAlert {
  if (row instanceof AlertRow) return row;
  try {
    const stored = JSON.parse(decodeUtf8(row.bytes)) as Stored;
    const { resendMs, labels, annotations, isOver, changedAt } = stored;
    return {
      alert: withSharedFields(
        LabelSet.fromObject(labels).share(),
        LabelSet.fromObject(annotations).compact(),
        stored,
      ),
      resendMs,
      isOver,
      changedAt,
    };
  } catch (cause) {
    throw new AppError('invalid', `cannot read the stored alert ${row.key}`, { cause });
  }
}

/**
 * Returns a restored alert with the end that it has until it is sent again.
 *  - If it ended while this replica was down, it stays firing for max(resolve_timeout, 4 times its re-send
 *    interval). Otherwise every planned restart would send false "resolved" notifications.
 *  - If it ends soon, it gets as much time as its sender last gave it, within the same limit. The sender may
 *    need some time to find this replica again.
 *  - If it had ended before, nothing changes.
 */
export function afterDowntime(
  { alert, resendMs, isOver }: Pick<RestoredAlert, 'alert' | 'resendMs' | 'isOver'>,
  resolveTimeoutMs: number,
  now: WallMs,
): Alert {
  if (isOver) return alert;
  const longestMs = Math.max(resolveTimeoutMs, 4 * resendMs);
  const givenMs = msOf(alert.endsAt) - msOf(alert.updatedAt);
  const leadMs = isResolvedAt(alert, now) ? longestMs : Math.min(longestMs, givenMs);
  const endsAt = addMs(instantOf(now), leadMs);
  // Marked as a time-out, so that anything that its sender says next takes precedence.
  return compareInstants(endsAt, alert.endsAt) > 0 ? { ...alert, endsAt, isTimeout: true } : alert;
}

/**
 * Decides when to save `next`, if `stored` is the saved version. The result is `soon` if the alert was
 * resolved or timed out, or if anything but its end has changed. It is `sometime` if half of the time until
 * the saved end has passed. Otherwise, 100,000 alerts that are sent again every minute would cause 100,000
 * writes each time.
 */
export function worthStoring(
  stored: Alert | undefined,
  wasOver: boolean,
  next: Alert,
  now: WallMs,
): 'soon' | 'sometime' | undefined {
  if (stored === undefined) return 'soon';
  const isOver = isResolvedAt(next, now);
  if (isOver && wasOver) return compareInstants(stored.endsAt, next.endsAt) === 0 ? undefined : 'soon';
  if (
    isOver !== wasOver ||
    compareInstants(stored.startsAt, next.startsAt) !== 0 ||
    stored.isTimeout !== next.isTimeout ||
    stored.generatorUrl !== next.generatorUrl ||
    !stored.annotations.equals(next.annotations)
  ) {
    return 'soon';
  }
  const leadMs = msOf(stored.endsAt) - msOf(stored.updatedAt);
  return msOf(stored.endsAt) - now <= leadMs / 2 ? 'sometime' : undefined;
}
