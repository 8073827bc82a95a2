/**
 * @module alertmanager-core/notification/notified-ends
 *
 * After a pause, a replica reads requests that say "firing" although people were notified of the end meanwhile. They
 * must not be notified again, unless the alert has really fired again. The list of resolved alerts in the log cannot
 * tell these apart, and the replica may have missed all entries but the last. So each entry also says when its alerts
 * ended, and for how long their senders had made them valid, which shows when a request was sent.
 *
 * The text names each alert, so it stays true if a Prometheus Alertmanager copies it into a later
 * entry. An end that is missing can cause a duplicate, but no loss.
 *
 * Why: docs/adr/0112-late-requests-and-lacking-peers.md
 */
import { ENDS_KEY, isListed, type FlushAlert, type NflogEntry, type ReceiverData } from '@tocsin/alerting';
import type { WallMs } from '@tocsin/kernel';
import { msOf, type AlertHash, type Fingerprint } from '@tocsin/model';

/** Each end takes about 40 bytes of an entry. */
const ENDS_MAX = 1_000;
/** Later entries of the group repeat an end for this long. */
const INHERITED_MS = 5 * 60_000;

interface NotifiedEnd {
  readonly at: WallMs;
  readonly validMs: number;
}

/** Skips what it cannot read. */
export function endsOf({ receiverData }: NflogEntry): ReadonlyMap<AlertHash, NotifiedEnd> {
  const found = String(receiverData.get(ENDS_KEY) ?? '').matchAll(/\b([\da-f]{16}):(\d{1,15}):(\d{1,15})\b/g);
  return new Map([...found].map(([, hash = '', at, ms]) => [hash, { at: Number(at), validMs: Number(ms) }]));
}

interface Notified {
  readonly alerts: readonly FlushAlert[];
  readonly firing: readonly AlertHash[];
  readonly replaces: NflogEntry | undefined;
  readonly now: WallMs;
}

/** Returns the data for a new entry, with the ends among `alerts` and the recent ends of the entry that it replaces. */
export function withEnds(
  data: ReceiverData,
  { alerts, firing, now, replaces }: Notified,
  validMsOf: (fingerprint: Fingerprint) => number,
): ReceiverData {
  const ends = new Map<AlertHash, NotifiedEnd>();
  for (const { alert, isResolved } of alerts) {
    if (!isResolved || ends.size === ENDS_MAX) continue;
    const { fingerprint, hash } = alert.labels;
    ends.set(hash, { at: Math.floor(msOf(alert.endsAt)), validMs: validMsOf(fingerprint) });
  }
  for (const [hash, end] of replaces === undefined ? [] : endsOf(replaces)) {
    const own = ends.get(hash);
    // A replica that has only got the end does not know the validity.
    if (own !== undefined) ends.set(hash, { at: own.at, validMs: own.validMs || end.validMs });
    else if (ends.size < ENDS_MAX && end.at > now - INHERITED_MS && !isListed(firing, hash))
      ends.set(hash, end);
  }
  if (ends.size === 0) return data;
  return new Map(data).set(
    ENDS_KEY,
    [...ends].map(([hash, end]) => `${hash}:${end.at}:${end.validMs}`).join(),
  );
}
