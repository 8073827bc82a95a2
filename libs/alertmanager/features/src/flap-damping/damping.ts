/** Finds the ends of one tenant that have to wait, and keeps their groups and log entries ready for them. */
import {
  delayedEndsOf,
  entryKeptUntil,
  isEndedBySender,
  knownStartOf,
  longestDelayMs,
  entriesOf,
  refsOf,
  type DelayedEnds,
  type Group,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import {
  isHeartbeat,
  isResolvedAt,
  isSameReceiver,
  msOf,
  type Alert,
  type Fingerprint,
  type LabelSet,
} from '@tocsin/model';
import type { DeadLetters } from '../dead-letters/index.ts';

export const isDamped = ({ route }: Pick<Group, 'route'>): boolean => route.resolveDelayMs !== undefined;

export class Damping {
  readonly #tenant: TenantAlertmanager;
  readonly #openLettersOf: DeadLetters['openOf'];
  /**
   * Some senders report "ended now" after each check, so the end keeps moving. The delay counts from the first of these
   * reports. All versions of an alert share their labels.
   */
  readonly #firstEnds = new WeakMap<LabelSet, WallMs>();

  constructor(tenant: TenantAlertmanager, openLettersOf: DeadLetters['openOf']) {
    this.#tenant = tenant;
    this.#openLettersOf = openLettersOf;
  }

  delayedEnds(group: Group, alerts: Iterable<Alert>, now: WallMs): DelayedEnds {
    const { watchdogs } = this.#tenant.configuration;
    const entries = this.entriesOf(group);
    const ends: (readonly [Fingerprint, WallMs])[] = [];
    for (const alert of alerts) {
      const { labels } = alert;
      if (!isResolvedAt(alert, now) || isHeartbeat(labels, watchdogs)) continue;
      if (entries.some(({ firing }) => isListed(firing, labels.hash)))
        ends.push([labels.fingerprint, this.#endOf(alert)]);
    }
    return delayedEndsOf(ends, group.route, now);
  }

  /** Returns the log entries of the receiver and of its fallbacks. */
  entriesOf({ key, route }: Pick<Group, 'key' | 'route'>): readonly NflogEntry[] {
    const { log, running } = this.#tenant;
    return entriesOf(log.nflog, key, running.fallbackChainOf(route.receiver).flatMap(refsOf));
  }

  onGrouped(alert: Alert): void {
    const { clock } = this.#tenant.parts;
    const { labels } = alert;
    if (isEndedBySender(alert) || isResolvedAt(alert, clock.wall()))
      this.#firstEnds.set(labels, this.#endOf(alert));
    else this.#firstEnds.delete(labels);
  }

  onFlushed(group: Group): void {
    const { clock, emit, tenant } = this.#tenant.parts;
    const now = clock.wall();
    // Without the delay, the group would be gone now, and its next alert would only wait for `group_wait`.
    if ([...group.alerts.values()].every((alert) => this.#wasOver(alert, group, now)))
      this.#tenant.dispatcher.expectEnd(group);
    const delayed = this.delayedEnds(group, group.alerts.values(), now);
    if (delayed.size === 0) return;
    this.#keepEntries(group, now);
    emit(tenant, {
      type: 'resolve-delayed',
      groupKey: group.key,
      routeId: group.route.id,
      delayMs: group.route.resolveDelayMs ?? 0,
      firing: [],
      resolved: [...delayed.keys()].flatMap(
        (fingerprint) => group.alerts.get(fingerprint)?.labels.hash ?? [],
      ),
    });
  }

  /** The stored timer of a group may be from before the alert that should have started its schedule anew. */
  onRegrouped(group: Group): void {
    // An alert that has flapped since has a later start, but its group would not have ended without the delay either.
    if (group.wasFiring === true) return;
    const { dispatcher, parts } = this.#tenant;
    const { lastFlushAt = Infinity, nextFlushAt, route } = group;
    const now = parts.clock.wall();
    const others = [...group.alerts.values()].filter((alert) => !this.#wasOver(alert, group, now));
    if (others.some(({ startsAt }) => msOf(startsAt) <= lastFlushAt)) return;
    if (others.length > 0 && nextFlushAt <= now + route.groupWaitMs) return;
    dispatcher.expectEnd(group);
    for (const alert of others) dispatcher.insert(alert);
  }

  /** Whether the alert had ended when the group was last flushed. */
  #wasOver(alert: Alert, { lastFlushAt = -Infinity }: Group, now: WallMs): boolean {
    return isResolvedAt(alert, now) && this.#endOf(alert) <= lastFlushAt;
  }

  #endOf(alert: Alert): WallMs {
    const [first, end] = [this.#firstEnds.get(alert.labels), msOf(alert.endsAt)];
    // A replica may get a later period of an alert only when that has ended, too.
    return first === undefined || knownStartOf(alert) > first ? end : Math.min(first, end);
  }

  /** No repeat replaces the entries meanwhile, and no end is sent without an entry. */
  #keepEntries(group: Group, now: WallMs): void {
    const letters = this.#openLettersOf(group.key);
    for (const entry of this.entriesOf(group)) {
      // A newer entry would make an undelivered notification look delivered.
      if (letters.some(({ receiver }) => isSameReceiver(receiver, entry.receiver))) continue;
      const renewed = entryKeptUntil(entry, now + longestDelayMs(group.route), group.route, now);
      if (renewed !== undefined && entry.firing.length > 0) this.#tenant.log.renew(renewed);
    }
  }
}
