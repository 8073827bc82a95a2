/**
 * @module alertmanager-core/hooks
 *
 * How a feature takes part in the work of a tenant. The core reports what has happened, and asks a few questions
 * before it sends. It knows no feature by name.
 *
 * Invariants
 *  - Hooks that take part in a decision are synchronous, so that nothing is awaited between barrier and send.
 *  - A feature that throws loses its own effect. The core goes on as if that hook did not exist.
 *
 * Why: docs/design/decisions/07-a-small-core.md
 */
import type { Configuration, ReceiverConfig, RouteNode } from '@tocsin/alertmanager-config';
import type { NflogEntry, Silence, NotifyRequest } from '@tocsin/contracts';
import { AppError, type Span, type StateKind, type StateRow, type WallMs } from '@tocsin/kernel';
import type { Alert, AlertHash, Decision, LabelSet, NotificationReason, ReceiverRef } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import type { Batch } from './notification/suppressed-ends.ts';
import type { DelayedEnds } from './notification/delayed-ends.ts';
import type { FlushAlert } from './groups/group-rules.ts';
import type { Group } from './groups/group.ts';
import type { SilenceUsage } from './memory/silence-memory.ts';
import type { CoveredUntil, FlushContext } from './notification/flush-context.ts';
import type { ClientOutcome } from './notification/receivers-client.ts';
import { Subscribers, type Listeners, type OnFeatureError } from './subscribers.ts';

type DecisionOf<Type extends Decision['type']> = Extract<Decision, { type: Type }>;

/** What a flush wants to send to one integration. */
export interface DraftedNotification {
  readonly id: string;
  /** The log entry on which the decision was based. */
  readonly entry: NflogEntry | undefined;
  readonly alerts: readonly FlushAlert[];
  /** This lacks the resolved alerts if the integration does not want them. */
  readonly alertsToSend: readonly FlushAlert[];
  readonly firing: readonly AlertHash[];
  readonly resolved: readonly AlertHash[];
  readonly answer: { readonly reason: NotificationReason };
  readonly pending: {
    readonly context: FlushContext;
    readonly integration: IntegrationConfig;
    readonly receiver: ReceiverRef;
    /** The log uses this name for the integration. */
    readonly loggedAs: ReceiverRef;
  };
}

/** One request to a destination, with its outcome. */
export interface Attempt {
  readonly id: string;
  readonly integration: IntegrationConfig;
  readonly receiver: ReceiverRef;
  readonly groupKey: string;
  readonly groupLabels: LabelSet;
  readonly reason: string;
  readonly alerts: readonly LabelSet[];
  /** How many of the alerts are firing. */
  readonly firing: number;
  readonly outcome: ClientOutcome;
  /** The first attempt is 1. */
  readonly attempt: number;
  readonly latencyMs: number;
  readonly span?: Span | undefined;
  /** The number of notifications that the message covers, if it is a digest. */
  readonly digestOf?: number | undefined;
  /** Absent if the message is not part of a flush. */
  readonly notification?: DraftedNotification;
}

/** The parts of a request that describe the group and its alerts. */
export type MessageContent = Pick<
  NotifyRequest,
  'groupLabels' | 'routeLabels' | 'reason' | 'alerts' | 'omitted'
>;

/** Each of these is reported once. Decisions without live objects are events (`emit.ts`). */
interface TenantReports {
  /** A configuration has taken effect. Its groups have no alerts yet. */
  readonly configured: { readonly configuration: Configuration };
  /** The groups have all their alerts again, after a start or a reload. Those that are missing now are gone. */
  readonly regrouped: { readonly groups: readonly Group[] };
  readonly 'alert-received': {
    readonly alert: Alert;
    readonly change: DecisionOf<'alert-received'>['change'];
  };
  /** An alert was received again. Its groups get the new version afterwards. */
  readonly 'alert-replaced': { readonly before: Alert; readonly after: Alert; readonly now: WallMs };
  readonly 'alert-routed': {
    readonly alert: Alert;
    readonly root: RouteNode;
    readonly routes: DecisionOf<'alert-routed'>['routes'];
    /** Alerts that are in the same groups have the same object here. */
    readonly groups: object;
  };
  /** A group has got a new alert, or a new version of one. */
  readonly 'alert-grouped': { readonly alert: Alert; readonly group: Group };
  /** An alert has left a group, after a flush that covered its end. */
  readonly 'alert-ungrouped': { readonly alert: Alert; readonly group: Group };
  /** Ended alerts are about to be deleted from the store. This is reported at each clean-up. */
  readonly 'alerts-deleted': { readonly alerts: readonly Alert[]; readonly now: WallMs };
  /** A caller of this replica has changed a silence. */
  readonly 'silence-changed': {
    readonly silence: Silence;
    readonly change: DecisionOf<'silence-changed'>['change'];
    readonly isNew: boolean;
  };
  readonly attempted: Attempt;
  /** A flush has given up a notification, or its alerts have ended while it waited for the destination. */
  readonly undelivered: {
    readonly notification: DraftedNotification;
    readonly outcome: ClientOutcome;
    readonly contentOf: (alertsMax: number) => MessageContent;
  };
  /** A flush has sent what it could. The episodes of the `ended` alerts are over. */
  readonly notified: { readonly context: FlushContext; readonly ended: readonly Alert[] };
  /** A flush is over, and ended alerts have left the group. It may be gone. */
  readonly flushed: { readonly group: Group };
}

export type Report = Subscribers<TenantReports>['report'];

/** Sends with turn, lease and log. Both functions reject when the flush is cancelled. */
export interface Notifier {
  readonly configuration: Configuration;
  readonly notify: (
    context: FlushContext,
    receiver: ReceiverConfig,
    integration: IntegrationConfig,
  ) => Promise<CoveredUntil>;
  /** Notifies each integration, and the fallback of the receiver if one cannot be reached. */
  readonly notifyOrFallBack: (
    context: FlushContext,
    receiver: ReceiverConfig,
    integrations: readonly IntegrationConfig[],
  ) => readonly Promise<CoveredUntil>[];
}

interface Flush {
  readonly context: FlushContext;
  /** The alerts when the flush began. */
  readonly batch: Batch;
  readonly notifier: Notifier;
}

/** The reason why a repeat is not sent before `until`. */
export type Hold = NonNullable<DecisionOf<'deduplicated'>['acknowledgedBy']>;

/** The fields of a request that only features set. */
type RequestExtras = Pick<NotifyRequest, 'ackUrl' | 'wantsMessage'>;

export interface Hooks {
  readonly on?: Listeners<TenantReports>;
  /** Reads the rows of the tenant, before any notification is sent. */
  readonly restore?: (load: (kind: StateKind) => Promise<readonly StateRow[]>) => Promise<void>;
  /** Runs regularly, after the clean-up of the core. */
  readonly collectGarbage?: () => Promise<void>;
  /** Returns the estimated bytes that count against the memory for silences. */
  readonly memoryUsage?: () => Partial<SilenceUsage>;
  /**
   * Whether the feature may do something in a flush of the group in which nothing is new. Otherwise that flush is
   * skipped. It defaults to true for a feature that takes part in flushes.
   */
  readonly mayAct?: (group: Group) => boolean;
  /** Returns a hold if nobody needs to be reminded of these alerts. Changes are still sent. */
  readonly holdsRepeat?: (alerts: readonly Pick<FlushAlert, 'alert' | 'isResolved'>[]) => Hold | undefined;
  /** Whether one of the alerts has ended since that time and fires again, which the log does not show. */
  readonly hasNewEpisode?: (alerts: readonly FlushAlert[], since: WallMs) => boolean;
  /** Returns those of the alerts whose end has to wait. It is only asked about routes with `resolve_delay`. */
  readonly delayedEnds?: (group: Group, alerts: Iterable<Alert>, now: WallMs) => DelayedEnds;
  /** Returns further log entries of a group. An alert that they list as firing gets a group even if it has ended. */
  readonly entriesOf?: (group: Pick<Group, 'key' | 'route'>) => readonly NflogEntry[];
  /** `notification` is undefined for a message that is not part of a flush. */
  readonly extendRequest?: (notification: DraftedNotification | undefined) => RequestExtras | undefined;
  /**
   * Runs when a flush begins. A feature that sends messages of its own calls `notify`, which notifies the receiver
   * of the route, and resolves with the result of both. Any other feature returns undefined.
   */
  readonly onFlush?: (flush: Flush, notify: () => Promise<CoveredUntil>) => Promise<CoveredUntil> | undefined;
}

/** These errors come from the store or from the end of a flush. They are no fault of a feature. */
const isFromCore = (error: unknown): boolean =>
  error instanceof AppError && (error.code === 'cancelled' || error.isRetryable);

interface Named<Hook> {
  readonly feature: string;
  readonly hook: Hook;
}
type Question = Exclude<keyof Hooks, 'on'>;

/** The hooks of all features of one tenant. */
export class TenantHooks {
  readonly report: Report;
  readonly #onError: OnFeatureError;
  readonly #subscribers: Subscribers<TenantReports>;
  readonly #hooks: { [Name in Question]?: readonly Named<NonNullable<Hooks[Name]>>[] } = {};

  constructor(onError: OnFeatureError) {
    this.#onError = onError;
    this.#subscribers = new Subscribers(onError);
    this.report = this.#subscribers.report;
  }

  add(feature: string, start: () => Hooks): void {
    try {
      const { on, ...hooks } = start();
      if (hooks.onFlush ?? hooks.hasNewEpisode ?? hooks.holdsRepeat ?? on?.notified)
        hooks.mayAct ??= () => true;
      this.#subscribers.add(feature, on);
      for (const [name, hook] of Object.entries(hooks) as [Question, never][])
        this.#hooks[name] = [...(this.#hooks[name] ?? []), { feature, hook }] as never;
    } catch (error) {
      this.#onError(feature, error);
    }
  }

  /** Rejects with AppError if the store cannot be read. */
  restore(load: Parameters<NonNullable<Hooks['restore']>>[0]): Promise<void> {
    return this.#inTurn(this.#hooks.restore, (hook) => hook(load));
  }

  /** Rejects with AppError if the store cannot be read. */
  collectGarbage(): Promise<void> {
    return this.#inTurn(this.#hooks.collectGarbage, (hook) => hook());
  }

  memoryUsage(): readonly Partial<SilenceUsage>[] {
    return this.#ask(this.#hooks.memoryUsage, (hook) => hook());
  }

  mayAct(group: Group): boolean {
    return this.#ask(this.#hooks.mayAct, (hook) => hook(group)).includes(true);
  }

  holdsRepeat(alerts: readonly Pick<FlushAlert, 'alert' | 'isResolved'>[]): Hold | undefined {
    return this.#ask(this.#hooks.holdsRepeat, (hook) => hook(alerts))[0];
  }

  hasNewEpisode(alerts: readonly FlushAlert[], since: WallMs): boolean {
    return this.#ask(this.#hooks.hasNewEpisode, (hook) => hook(alerts, since)).includes(true);
  }

  /** Returns undefined if the route delays no ends. Without `alerts`, the answer is about all alerts of the group. */
  delayedEnds(group: Group, now: WallMs, alerts?: readonly Alert[]): DelayedEnds | undefined {
    if (group.route.resolveDelayMs === undefined) return undefined;
    return this.#ask(this.#hooks.delayedEnds, (hook) => hook(group, alerts ?? group.alerts.values(), now))[0];
  }

  entriesOf(group: Pick<Group, 'key' | 'route'>): readonly NflogEntry[] {
    return this.#ask(this.#hooks.entriesOf, (hook) => hook(group)).flat();
  }

  extrasOf(notification?: DraftedNotification): RequestExtras {
    const extras = this.#ask(this.#hooks.extendRequest, (hook) => hook(notification));
    return Object.assign({}, ...extras) as RequestExtras;
  }

  /** Calls `notify` exactly once, whatever the features do. */
  runFlush(flush: Flush, notify: () => Promise<CoveredUntil>, index = 0): Promise<CoveredUntil> {
    const named = this.#hooks.onFlush?.[index];
    if (named === undefined) return notify();
    const { feature, hook } = named;
    let notified: Promise<CoveredUntil> | undefined;
    const rest = (): Promise<CoveredUntil> => (notified ??= this.runFlush(flush, notify, index + 1));
    try {
      const own = hook(flush, rest);
      return own === undefined ? rest() : this.#contained(feature, own, rest);
    } catch (error) {
      this.#onError(feature, error);
      return rest();
    }
  }

  async #contained(
    feature: string,
    own: Promise<CoveredUntil>,
    rest: () => Promise<CoveredUntil>,
  ): Promise<CoveredUntil> {
    const [mine, theirs] = await Promise.allSettled([own, rest()]);
    if (theirs.status === 'rejected') throw theirs.reason;
    if (mine.status === 'fulfilled') return theirs.value === undefined ? undefined : mine.value;
    if (isFromCore(mine.reason)) throw mine.reason;
    this.#onError(feature, mine.reason);
    return theirs.value;
  }

  #ask<Hook, Answer>(
    hooks: readonly Named<Hook>[] = [],
    ask: (hook: Hook) => Answer | undefined,
  ): readonly Answer[] {
    const answers: Answer[] = [];
    for (const { feature, hook } of hooks) {
      try {
        const answer = ask(hook);
        if (answer !== undefined) answers.push(answer);
      } catch (error) {
        this.#onError(feature, error);
      }
    }
    return answers;
  }

  async #inTurn<Hook>(hooks: readonly Named<Hook>[] = [], run: (hook: Hook) => Promise<void>): Promise<void> {
    for (const { feature, hook } of hooks) {
      try {
        await run(hook);
      } catch (error) {
        if (isFromCore(error)) throw error;
        this.#onError(feature, error);
      }
    }
  }
}
