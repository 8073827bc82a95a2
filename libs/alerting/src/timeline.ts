/**
 * @module alerting/timeline
 *
 * Predicts when a group will notify about an alert, by simulating its next flushes. The decisions come from the
 * same code as in a real flush: `decide` says what is sent, and `suppressedAt` asks inhibition rules, time
 * intervals and silences.
 *
 * The prediction assumes that the alert fires until `resolvesAt`, that all other alerts stay as they are, that
 * every message is delivered at once, and that this replica is the first in turn.
 */
import type { WallMs } from '@tocsin/kernel';
import {
  addMs,
  instantOf,
  isAtOrBefore,
  msOf,
  type AlertHash,
  type NotificationReason,
  type ReceiverRef,
} from '@tocsin/model';
import type { RouteNode } from './configuration.ts';
import { decide } from './notification/dedup.ts';
import { nflogLifetimeMs } from './nflog.ts';
import { isListed, type NflogEntry } from './nflog-entry.ts';

/** Maximum number of items in a timeline. */
export const TIMELINE_ITEMS_MAX = 100;
/** Maximum number of simulated flushes. A month has too many when `group_interval` is a few seconds. */
export const TIMELINE_FLUSHES_MAX = 20_000;
/** How far ahead a timeline may look. */
export const TIMELINE_SPAN_MAX_MS: number = 30 * 24 * 3_600_000;

/**
 * Why a flush leaves the alert out. `isWholeGroup` is true for time intervals, which mute every alert of the
 * group.
 */
export interface TimelineSuppression {
  readonly isWholeGroup: boolean;
}

export interface TimelineIntegration {
  readonly receiver: ReceiverRef;
  readonly sendResolved: boolean;
  readonly sendResolvedWhenSuppressed?: true;
  /** The current entry of the notification log. */
  readonly entry: Pick<NflogEntry, 'at' | 'firing' | 'resolved' | 'expiresAt'> | undefined;
}

export interface TimelineQuestion<S extends TimelineSuppression> {
  readonly route: Pick<RouteNode, 'groupIntervalMs' | 'repeatIntervalMs'>;
  readonly alert: {
    readonly hash: AlertHash;
    /** The alert is resolved from this time on. Undefined when it keeps firing. */
    readonly resolvesAt: WallMs | undefined;
    /** If people were notified of the alert, its end is not sent before this time (`resolve_delay`). */
    readonly delayedUntil?: WallMs | undefined;
  };
  /** The other alerts of the group that are not suppressed now, and the firing ones that are. */
  readonly others: {
    readonly firing: readonly AlertHash[];
    readonly resolved: readonly AlertHash[];
    readonly suppressed?: readonly AlertHash[];
  };
  readonly integrations: readonly TimelineIntegration[];
  /** When the next flush of the group is due. */
  readonly firstFlushAt: WallMs;
  /** That flush repeats notifications that are older than this. */
  readonly remindSince?: WallMs | undefined;
  readonly suppressedAt: (at: WallMs) => S | undefined;
  /** With `notify_after_mute`: returns when a mute or silence is noticed to be over, if that is not after `before`. */
  readonly muteEnd?: (at: WallMs, before: WallMs) => WallMs | undefined;
  /** All alerts of the group are acknowledged until this time. */
  readonly acknowledgedUntil?: WallMs | undefined;
  /** Later flushes are not simulated. */
  readonly until: WallMs;
  readonly retentionMs: number;
  /** How long an expired log entry may still count until it is collected. */
  readonly collectedAfterMs: number;
  /** 1 to `TIMELINE_ITEMS_MAX`. */
  readonly itemsMax: number;
}

export type TimelineItem<S extends TimelineSuppression> =
  | {
      readonly kind: 'notification';
      readonly at: WallMs;
      readonly receiver: ReceiverRef;
      readonly reason: NotificationReason;
      /** Whether the message shows the alert as resolved. */
      readonly isResolved: boolean;
      /** Number of alerts in the message. */
      readonly alerts: number;
    }
  /** The alert is suppressed from this flush on, or no longer suppressed. */
  | { readonly kind: 'suppressed'; readonly at: WallMs; readonly by: S }
  | { readonly kind: 'unsuppressed'; readonly at: WallMs };

export interface Timeline<S extends TimelineSuppression> {
  readonly items: readonly TimelineItem<S>[];
  /**
   * `resolved`: the group has forgotten the alert. `until`: the requested time is over. `limit`: there are more
   * items; the timeline is complete up to `reachedAt`.
   */
  readonly end: 'resolved' | 'until' | 'limit';
  readonly reachedAt: WallMs;
}

// `decide` only checks whether the log contains all hashes of a set, so one token can stand for each set.
const ALERT = 'alert';
const OTHERS = 'others';
const ENDED = 'others that ended';
const FORMER = 'former';

interface IntegrationState {
  readonly integration: TimelineIntegration;
  /** Another alert is suppressed and keeps the incident open. */
  readonly isIncidentOpen: boolean;
  entry: TimelineIntegration['entry'];
}

export function timeline<S extends TimelineSuppression>(question: TimelineQuestion<S>): Timeline<S> {
  const { route, alert, until, itemsMax } = question;
  const items: TimelineItem<S>[] = [];
  const states = question.integrations.map((integration): IntegrationState => ({
    integration,
    isIncidentOpen:
      integration.sendResolvedWhenSuppressed === true &&
      question.others.suppressed?.some((hash) => isListed(integration.entry?.firing ?? [], hash)) === true,
    entry: tokenEntry(integration.entry, question),
  }));
  let areOthersEnded = question.others.resolved.length > 0;
  let wasSuppressed = false;
  let { remindSince } = question;
  let at = question.firstFlushAt;
  for (let flushes = 0; ; flushes++, at = remindSince ?? at + route.groupIntervalMs) {
    if (at > until) return { items, end: 'until', reachedAt: until };
    if (flushes >= TIMELINE_FLUSHES_MAX || items.length >= itemsMax)
      return { items: items.slice(0, itemsMax), end: 'limit', reachedAt: at - 1 };
    const by = question.suppressedAt(at);
    if (by !== undefined && !wasSuppressed) items.push({ kind: 'suppressed', at, by });
    if (by === undefined && wasSuppressed) items.push({ kind: 'unsuppressed', at });
    wasSuppressed = by !== undefined;
    const isResolved = alert.resolvesAt !== undefined && alert.resolvesAt <= at;
    const isDelayed = isResolved && at < (alert.delayedUntil ?? 0);
    if (isDelayed && states.some(({ entry }) => entry?.firing.includes(ALERT) === true)) {
      // An entry does not expire while an end waits.
      for (const each of states) each.entry &&= { ...each.entry, expiresAt: instantOf(until) };
      remindSince = undefined;
      continue;
    }
    const batch = batchOf(question, by, isResolved, areOthersEnded);
    for (const each of states) {
      const own = by === undefined ? batch : withHeldBack(question, each, batch, isResolved);
      const sentAt = isResolved ? at : (releasedAt(question, each, at) ?? at);
      const item = flushOne(question, each, own, sentAt, remindSince);
      if (item !== undefined) items.push({ kind: 'notification', at: sentAt, isResolved, ...item });
    }
    areOthersEnded = false;
    remindSince = question.muteEnd?.(at, at + route.groupIntervalMs);
    if (isResolved) return { items: items.slice(0, itemsMax), end: 'resolved', reachedAt: at };
  }
}

/** Returns the end of the acknowledgement if it sends an overdue repeat between the previous flush and this one. */
function releasedAt<S extends TimelineSuppression>(
  { acknowledgedUntil: end, route }: TimelineQuestion<S>,
  { entry }: IntegrationState,
  at: WallMs,
): WallMs | undefined {
  if (end === undefined || entry === undefined || end > at || end <= at - route.groupIntervalMs)
    return undefined;
  return msOf(entry.at) < end - route.repeatIntervalMs ? end : undefined;
}

interface Batch {
  readonly firing: ReadonlySet<AlertHash>;
  readonly resolved: ReadonlySet<AlertHash>;
}

function batchOf<S extends TimelineSuppression>(
  { others }: TimelineQuestion<S>,
  by: S | undefined,
  isResolved: boolean,
  areOthersEnded: boolean,
): Batch {
  const firing = new Set<AlertHash>();
  const resolved = new Set<AlertHash>();
  if (by?.isWholeGroup === true) return { firing, resolved };
  if (others.firing.length > 0) firing.add(OTHERS);
  if (areOthersEnded) resolved.add(ENDED);
  if (by === undefined) (isResolved ? resolved : firing).add(ALERT);
  return { firing, resolved };
}

/**
 * What `suppressed-ends.ts` does for an alert that is suppressed: its end is sent, and until then the log entry is
 * renewed.
 */
function withHeldBack<S extends TimelineSuppression>(
  { others, retentionMs, route }: TimelineQuestion<S>,
  state: IntegrationState,
  batch: Batch,
  isResolved: boolean,
): Batch {
  const { entry, integration } = state;
  const isHeldBack = entry?.firing.includes(ALERT) === true && batch.firing.size === 0;
  if (integration.sendResolvedWhenSuppressed !== true || !isHeldBack) return batch;
  const isOtherFiring = others.firing.length > 0 && entry.firing.includes(OTHERS);
  if (isResolved && !isOtherFiring) return { ...batch, resolved: new Set([...batch.resolved, ALERT]) };
  const lifetimeMs = nflogLifetimeMs(route.repeatIntervalMs, retentionMs);
  state.entry = { ...entry, expiresAt: addMs(entry.expiresAt, lifetimeMs) };
  return batch;
}

/** Simulates one flush for one integration. Returns the message if it is about the alert. */
function flushOne<S extends TimelineSuppression>(
  { route, retentionMs, collectedAfterMs, others, acknowledgedUntil = -Infinity }: TimelineQuestion<S>,
  state: IntegrationState,
  { firing, resolved }: Batch,
  at: WallMs,
  remindSince: WallMs | undefined,
):
  | { readonly receiver: ReceiverRef; readonly reason: NotificationReason; readonly alerts: number }
  | undefined {
  if (firing.size + resolved.size === 0) return undefined;
  const { receiver, sendResolved, sendResolvedWhenSuppressed } = state.integration;
  // The log entry is renewed while the acknowledgement lasts.
  const isKept = at < acknowledgedUntil + route.groupIntervalMs;
  if (!isKept && state.entry !== undefined && isAtOrBefore(state.entry.expiresAt, at - collectedAfterMs))
    state.entry = undefined;
  const { send, reason } = decide({
    entry: state.entry,
    firing,
    resolved,
    sendResolved,
    isIncidentOpen: state.isIncidentOpen,
    repeatIntervalMs: route.repeatIntervalMs,
    remindSince,
    isAcknowledged: at < acknowledgedUntil,
    nowMs: at,
  });
  if (!send) return undefined;
  const isInIncident =
    sendResolvedWhenSuppressed === true &&
    !resolved.has(ALERT) &&
    state.entry?.firing.includes(ALERT) === true;
  state.entry = {
    at: instantOf(at),
    firing: isInIncident ? [...firing, ALERT] : [...firing],
    resolved: [...resolved],
    expiresAt: instantOf(at + nflogLifetimeMs(route.repeatIntervalMs, retentionMs)),
  };
  const isAbout = firing.has(ALERT) || (sendResolved && resolved.has(ALERT));
  if (!isAbout) return undefined;
  const sizes = new Map([
    [ALERT, 1],
    [OTHERS, others.firing.length],
    [ENDED, others.resolved.length],
  ]);
  const shown = sendResolved ? [...firing, ...resolved] : [...firing];
  return { receiver, reason, alerts: shown.reduce((sum, token) => sum + (sizes.get(token) ?? 0), 0) };
}

function tokenEntry<S extends TimelineSuppression>(
  entry: TimelineIntegration['entry'],
  { alert, others }: TimelineQuestion<S>,
): TimelineIntegration['entry'] {
  if (entry === undefined) return undefined;
  return {
    at: entry.at,
    expiresAt: entry.expiresAt,
    firing: tokensOf(entry.firing, alert.hash, others.firing, OTHERS),
    resolved: tokensOf(entry.resolved, alert.hash, others.resolved, ENDED),
  };
}

function tokensOf(
  known: readonly AlertHash[],
  hash: AlertHash,
  others: readonly AlertHash[],
  token: AlertHash,
): readonly AlertHash[] {
  const all = new Set(known);
  const tokens: AlertHash[] = [];
  if (all.has(hash)) tokens.push(ALERT);
  if (others.length > 0 && others.every((other) => all.has(other))) tokens.push(token);
  // A previous notification counts even if none of its alerts is left in the group.
  if (tokens.length === 0 && known.length > 0) tokens.push(FORMER);
  return tokens;
}
