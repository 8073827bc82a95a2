/** Selects what one watcher wants to see, and prints it as server-sent events. */
import { matchRoutes, matchesAll } from '@tocsin/alertmanager-config';
import type { AlertmanagerParts, Group, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { getWatch, Input, WatchKind } from '@tocsin/api';
import type { Silence } from '@tocsin/contracts';
import { AppError, type Clock, type LabelScope, type WallMs } from '@tocsin/kernel';
import {
  compareInstants,
  formatMillis,
  instantOf,
  iso,
  type Alert,
  type Decision,
  type DecisionEvent,
  type Fingerprint,
  type Instant,
  type LabelSet,
  type Matcher,
} from '@tocsin/model';
import { silenceJson } from '../common/shown-silences.ts';
import { isGroupVisible, visibleAlert, visibleSilence } from '../common/visible.ts';
import { alertJson } from '../common/alert-json.ts';
import { statusOf } from '../common/live-alerts.ts';
import { parseFilter } from '../http/query.ts';

/** Clients get `problem` only if they ask for it. */
const DEFAULT_KINDS: readonly WatchKind[] = ['alert', 'silence', 'notification', 'configuration'];

/** A change that happens only because time passes. */
export type Change =
  | { readonly kind: 'alert'; readonly alert: Alert }
  | { readonly kind: 'silence'; readonly silence: Silence; readonly change: 'started' | 'ended' };

/** Alerts and silences that ended or began between `since` and `now` without an event. */
export function changesByTime(tenant: TenantAlertmanager, since: WallMs, now: WallMs): readonly Change[] {
  const from = instantOf(since);
  const to = instantOf(now);
  const isBetween = (instant: Instant): boolean =>
    compareInstants(instant, from) > 0 && compareInstants(instant, to) <= 0;
  const changes: Change[] = [];
  for (const alert of tenant.alerts.alerts()) {
    // If the sender reported the end, there already is an event.
    if (isBetween(alert.endsAt) && compareInstants(alert.endsAt, alert.updatedAt) > 0)
      changes.push({ kind: 'alert', alert });
  }
  for (const silence of tenant.log.silences.entries()) {
    const hasEvent = (instant: Instant): boolean => compareInstants(instant, silence.updatedAt) <= 0;
    if (isBetween(silence.endsAt) && !hasEvent(silence.endsAt))
      changes.push({ kind: 'silence', silence, change: 'ended' });
    else if (isBetween(silence.startsAt) && !hasEvent(silence.startsAt))
      changes.push({ kind: 'silence', silence, change: 'started' });
  }
  return changes;
}

export class WatchView {
  readonly #kinds: ReadonlySet<WatchKind>;
  readonly #matchers: readonly Matcher[];
  readonly #scope: LabelScope;
  readonly #clock: Clock;
  readonly #replica: string;

  /** Throws AppError `invalid` for an invalid filter. */
  constructor(
    { filter, kind }: Input<typeof getWatch>,
    scope: LabelScope,
    deps: Pick<AlertmanagerParts, 'clock' | 'settings'>,
  ) {
    this.#kinds = new Set(kind.length === 0 ? DEFAULT_KINDS : kind);
    this.#matchers = parseFilter(filter, deps.settings.matcherMode);
    this.#scope = scope;
    this.#clock = deps.clock;
    this.#replica = deps.settings.replica;
  }

  get wantsProblems(): boolean {
    return this.#kinds.has('problem');
  }

  /** Problems are the only kind that does not come from the log of events. */
  get wantsEvents(): boolean {
    return this.#kinds.size > 1 || !this.wantsProblems;
  }

  hello(id: string): string {
    return sse('hello', { replica: this.#replica, kinds: [...this.#kinds] }, id);
  }

  gap(id: string): string {
    return sse('gap', { message: 'changes were missed: read the lists again' }, id);
  }

  /** Returns '' if the watcher does not want this event. */
  ofEvent(tenant: TenantAlertmanager, { id, at, decision }: DecisionEvent): string {
    const time = iso(at);
    switch (decision.type) {
      case 'alert-received':
        return this.#ofAlert(tenant, decision.fingerprint, decision.change, time, id);
      case 'silence-changed':
        return this.#ofSilence(tenant, decision.silence, decision.change, time, id);
      case 'delivered':
      case 'gave-up':
        return this.#ofNotification(tenant, decision, time, id);
      case 'configuration-loaded':
        return this.#ofConfiguration({ change: 'loaded', at: time, hash: decision.hash }, id);
      case 'configuration-refused':
        return this.#ofConfiguration({ change: 'refused', at: time, error: decision.error }, id);
      default:
        return '';
    }
  }

  /** This event has no id, because it is not in the log. A client that reconnects does not get it again. */
  ofChange(tenant: TenantAlertmanager, change: Change): string {
    if (change.kind === 'alert') {
      const { fingerprint } = change.alert.labels;
      return this.#ofAlert(tenant, fingerprint, 'ended', formatMillis(change.alert.endsAt));
    }
    const { startsAt, endsAt, id } = change.silence;
    const at = formatMillis(change.change === 'ended' ? endsAt : startsAt);
    return this.#ofSilence(tenant, id, change.change, at);
  }

  #ofAlert(
    tenant: TenantAlertmanager,
    fingerprint: Fingerprint,
    change: string,
    at: string,
    id?: string,
  ): string {
    if (!this.#kinds.has('alert')) return '';
    const alert = visibleAlert(tenant, this.#scope, fingerprint);
    if (alert === undefined) return this.#scope ? '' : sse('alert', { change, at, fingerprint }, id);
    if (!this.#isWatched(alert.labels)) return '';
    const receivers = matchRoutes(tenant.configuration.route, alert.labels).map(({ receiver }) => receiver);
    const shown = alertJson(alert, statusOf(tenant, alert, [], this.#clock.wall()), receivers);
    return framed(
      'alert',
      `{"change":"${change}","at":"${at}","fingerprint":"${fingerprint}","alert":${shown}}`,
      id,
    );
  }

  #ofSilence(tenant: TenantAlertmanager, silenceId: string, change: string, at: string, id?: string): string {
    if (!this.#kinds.has('silence')) return '';
    const silence = visibleSilence(tenant, this.#scope, silenceId);
    const head = `"change":"${change}","at":"${at}","id":${JSON.stringify(silenceId)}`;
    if (silence === undefined) return this.#scope ? '' : framed('silence', `{${head}}`, id);
    return framed('silence', `{${head},"silence":${silenceJson(silence, this.#clock.wall())}}`, id);
  }

  #ofNotification(
    tenant: TenantAlertmanager,
    decision: Extract<Decision, { type: 'delivered' | 'gave-up' }>,
    at: string,
    id: string,
  ): string {
    if (!this.#kinds.has('notification')) return '';
    const { groupKey, receiver, notificationId, reason, attempts } = decision;
    const group = tenant.dispatcher.findGroup(decision.routeId, groupKey);
    if (!isGroupVisible(this.#scope, group)) return '';
    if (this.#matchers.length > 0 && !this.#hasGroup(group)) return '';
    return sse(
      'notification',
      {
        change:
          decision.type === 'delivered' && decision.isUnconfirmed === true ? 'unconfirmed' : decision.type,
        at,
        groupKey,
        receiver: receiver.groupName,
        integration: receiver.integration,
        index: receiver.index,
        notificationId,
        reason,
        attempts,
        ...(decision.type === 'gave-up' ? { failure: decision.failure, error: decision.error } : {}),
      },
      id,
    );
  }

  /**
   * A group disappears with its last alert. Nobody can say any more whether it matched, so the event is sent.
   */
  #hasGroup(group: Group | undefined): boolean {
    if (group === undefined) return true;
    for (const { labels } of group.alerts.values()) if (this.#isWatched(labels)) return true;
    return false;
  }

  // This runs in a timer, where nobody would see an error. An event that is too expensive to filter is sent
  // instead.
  #isWatched(labels: LabelSet): boolean {
    try {
      return matchesAll(this.#matchers, labels);
    } catch (error) {
      if (error instanceof AppError && error.code === 'limit') return true;
      throw error;
    }
  }

  #ofConfiguration(data: object, id: string): string {
    return this.#kinds.has('configuration') ? sse('configuration', data, id) : '';
  }
}

const sse = (event: string, data: object, id?: string): string => framed(event, JSON.stringify(data), id);
/** `json` is always one line, because JSON escapes line breaks. */
const framed = (event: string, json: string, id?: string): string =>
  `${id === undefined || id === '' ? '' : `id: ${id}\n`}event: ${event}\ndata: ${json}\n\n`;
