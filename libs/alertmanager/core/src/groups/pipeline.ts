/**
 * @module alertmanager-core/groups/pipeline
 *
 * Runs one flush of one group. It removes alerts that are inhibited, muted or silenced. Then each integration
 * of the receiver decides and sends separately (tests/conformance/spec/alertmanager.md 6). Each stage reports what it
 * removed and why.
 */
import type { Configuration, ReceiverConfig } from '@tocsin/alertmanager-config';
import { AppError, messageOf, nextSlice, SLICE_LENGTH, type Cancel, type WallMs } from '@tocsin/kernel';
import { isResolvedAt, msOf, type Fingerprint, type NamedTimeInterval } from '@tocsin/model';
import { alertsToDrop, flushDeadlineMs, isEndDue, type FlushAlert } from './group-rules.ts';
import { endsSeenBy } from '../notification/episodes.ts';
import { groupSnapshot } from './flush-order.ts';
import { turnDelayMs } from '../notification/turn.ts';
import { withDelayedEnds } from '../notification/delayed-ends.ts';
import type { Batch } from '../notification/suppressed-ends.ts';
import type { Inhibitor } from '../muting/inhibit.ts';
import type { MuteHistory } from '../muting/mute.ts';
import { CancelSignal } from '../cancel.ts';
import type { Group } from './group.ts';
import type { Notifier } from '../hooks.ts';
import { Muting } from '../muting/muting.ts';
import { notifyOrFallBack } from '../notification/fallback.ts';
import { about, coveredByAll, type FlushContext, type CoveredUntil } from '../notification/flush-context.ts';
import { FlushTrace } from '../notification/flush-trace.ts';
import type { NotifyDeps } from '../notification/notify.ts';
import { isSuppressedEndDue, removeUnsentEnds, type SuppressedDeps } from '../notification/suppressed.ts';
import type { SuppressionWatch } from '../notification/suppression-watch.ts';

export interface PipelineDeps extends NotifyDeps, SuppressedDeps {
  readonly intervals: ReadonlyMap<string, NamedTimeInterval>;
  readonly recordedGroupsMax: number | undefined;
  readonly muteHistory: MuteHistory;
  readonly suppressionWatch: SuppressionWatch;
  /** Raised at reload and shutdown. It ends all waits, but not attempts that are in progress. */
  readonly stop: CancelSignal;
  /** Must be called before the alerts of a group are read, since the process may have paused. */
  readonly checkTimeouts: () => void;
  /** Stores the state of a group. */
  readonly save: (group: Group) => void;
  /** Records whether the last flush suppressed the alert, for `alertmanager_alerts`. */
  readonly onSuppressed: (fingerprint: Fingerprint, isSuppressed: boolean) => void;
}

/** Runs one flush. Rejects only if an unexpected error occurs. */
export async function runPipeline(
  deps: PipelineDeps,
  notifier: Notifier,
  inhibitor: Inhibitor,
  group: Group,
  alerts: readonly FlushAlert[],
  now: WallMs,
): Promise<CoveredUntil> {
  const { members, position } = deps.cluster.view();
  const waitMs = turnDelayMs(position, deps.peerTimeoutMs);
  const signal = new CancelSignal();
  const deadline = new Deadline(deps, now, signal);
  deadline.allowUntil(now + flushDeadlineMs(group.route.groupIntervalMs, waitMs));
  const unlisten = deps.stop.onRaise((reason) => signal.raise(reason));
  const trace = new FlushTrace(deps.tracer, group, now);
  try {
    deps.emit(deps.tenant, {
      type: 'flush-due',
      groupKey: group.key,
      routeId: group.route.id,
      flush: group.flushes,
      alerts: alerts.map(fingerprintOf),
    });
    const flushedAt = deps.clock.mono();
    const muting = new Muting(deps, { inhibitor, group });
    if (alerts.length > SLICE_LENGTH) await prepareInSlices(deps, muting, alerts);
    const atStart = batchOf(alerts, muting.left(alerts));
    const dueAt = group.dueAt ?? now;
    let isEndWithheld = false;
    let snapshot = alerts;
    const context = {
      group,
      now,
      flushedAt,
      dueAt,
      wasDue: dueAlerts(atStart, inhibitor, dueAt, group.collected),
      collectedAt: group.collected?.at,
      onCollected: (added: readonly FlushAlert[]) => {
        const fingerprints = new Set([...(group.collected?.fingerprints ?? []), ...added.map(fingerprintOf)]);
        group.collected = { at: deps.clock.wall(), fingerprints };
        deps.save(group);
      },
      position,
      peers: members.length - 1,
      deadline: () => deadline.at,
      allowUntil: (at: WallMs) => deadline.allowUntil(at),
      prolong: () => deadline.allowUntil(deps.clock.wall() + flushDeadlineMs(group.route.groupIntervalMs, 0)),
      signal,
      trace,
      snapshot: alerts,
      remindSince:
        group.route.notifyAfterMute === true
          ? Math.max(
              deps.muteHistory.endedAt(group.route, deps.intervals, now) ?? 0,
              deps.suppressionWatch.watch(group),
            )
          : undefined,
      onEndWithheld: () => void (isEndWithheld = true),
      alertsDue: () => {
        const batch = batchOf(alerts, muting.left(atStart.unsuppressed));
        // While this replica waited for its turn, a peer may have notified people of an alert that has ended here.
        const delayed = deps.hooks.delayedEnds(group, now);
        if (
          delayed === undefined ||
          !alerts.some((each) => isEndDue(each) && delayed.has(fingerprintOf(each)))
        )
          return batch;
        isEndWithheld = true;
        snapshot = withDelayedEnds(alerts, delayed);
        return {
          unsuppressed: withDelayedEnds(batch.unsuppressed, delayed),
          suppressed: withDelayedEnds(batch.suppressed, delayed),
        };
      },
      alertsNow: () => {
        deps.checkTimeouts();
        const current = currentAlerts(deps, group, snapshot);
        return batchOf(current, muting.left(current));
      },
    };
    const coveredUntil = await deps.hooks.runFlush({ context, batch: atStart, notifier }, () =>
      fanOut(deps, notifier.configuration, context, atStart),
    );
    const ended = endsSeenBy(snapshot, group.alerts);
    removeUnsentEnds(deps, context, ended, coveredUntil !== undefined && !isEndWithheld);
    deps.hooks.report('notified', { context, ended });
    trace.end(coveredUntil === undefined ? 'some notifications were not sent' : undefined);
    // The group keeps its resolved alerts, so that a later flush can notify of them.
    return isEndWithheld ? undefined : coveredUntil;
  } catch (error) {
    const isOurs = error instanceof AppError && (error.code === 'cancelled' || error.code === 'deadline');
    deps.logger[isOurs ? 'debug' : 'error']('Flush ended early', {
      group_key: group.key,
      err: messageOf(error),
    });
    deps.emit(
      deps.tenant,
      { type: 'flush-ended-early', ...about(group), error: messageOf(error) },
      trace.traceparent,
    );
    trace.end(messageOf(error));
    if (!isOurs) throw error;
    return undefined;
  } finally {
    deadline.cancel();
    unlisten();
  }
}

/**
 * A decision to send cannot be interrupted (docs/design/who-sends.md). So the costly results that it
 * needs are calculated before: the hashes of new alerts, and which silences and inhibitions match them. They are cached.
 */
async function prepareInSlices(
  { timers }: PipelineDeps,
  muting: Muting,
  alerts: readonly FlushAlert[],
): Promise<void> {
  for (let start = 0; start < alerts.length; start += SLICE_LENGTH) {
    await nextSlice(timers, 'notifications');
    for (const { alert } of muting.prepare(alerts.slice(start, start + SLICE_LENGTH))) void alert.labels.hash;
  }
}

/** The group forgets the ends that were due when the flush began, so these cannot be delayed later. */
function currentAlerts(
  { clock, hooks }: PipelineDeps,
  group: Group,
  atStart: readonly FlushAlert[],
): readonly FlushAlert[] {
  const now = clock.wall();
  const current = groupSnapshot(group, now);
  const delayed = hooks.delayedEnds(group, now);
  if (delayed === undefined || delayed.size === 0) return current;
  const due = new Set(alertsToDrop(group.alerts, atStart));
  return withDelayedEnds(current, new Map([...delayed].filter(([fingerprint]) => !due.has(fingerprint))));
}

/** Ends a flush that takes too long. The deadline can only become later. */
class Deadline {
  readonly #deps: Pick<PipelineDeps, 'clock' | 'timers'>;
  readonly #startedAt: WallMs;
  readonly #signal: CancelSignal;
  at: WallMs = -Infinity;
  cancel: Cancel = () => undefined;

  constructor(deps: Pick<PipelineDeps, 'clock' | 'timers'>, startedAt: WallMs, signal: CancelSignal) {
    this.#deps = deps;
    this.#startedAt = startedAt;
    this.#signal = signal;
  }

  allowUntil(at: WallMs): void {
    if (at <= this.at) return;
    this.at = at;
    this.cancel();
    this.cancel = this.#deps.timers.after(Math.max(0, at - this.#deps.clock.wall()), () =>
      this.#signal.raise(
        new AppError('deadline', `the flush did not finish within ${at - this.#startedAt} ms`),
      ),
    );
  }
}

async function fanOut(
  deps: PipelineDeps,
  configuration: Configuration,
  context: FlushContext,
  atStart: Batch,
): Promise<CoveredUntil> {
  const receiver = receiverOf(configuration, context.group.route.receiver);
  const hasNews =
    isSuppressedEndDue(deps, context, atStart) ||
    atStart.unsuppressed.some(({ alert, isDelayed }) => isDelayed !== true || context.wasDue(alert));
  if (!hasNews) return context.flushedAt;
  const parts = await Promise.all(
    notifyOrFallBack(deps, configuration, context, receiver, receiver.integrations),
  );
  return coveredByAll(parts);
}

function batchOf(alerts: readonly FlushAlert[], unsuppressed: readonly FlushAlert[]): Batch {
  if (unsuppressed.length === alerts.length) return { unsuppressed, suppressed: [] };
  const left = new Set(unsuppressed);
  return { unsuppressed, suppressed: alerts.filter((alert) => !left.has(alert)) };
}

/**
 * If the flush began late, alerts may have ended before it. Their inhibition at that time is no longer known, so
 * they only count if no rule could have inhibited them, or if an interrupted flush had collected them.
 */
function dueAlerts(
  { unsuppressed }: Batch,
  inhibitor: Inhibitor,
  dueAt: WallMs,
  collected: Group['collected'],
): FlushContext['wasDue'] {
  const wasFiring = ({ alert, isResolved }: FlushAlert): boolean =>
    !isResolved ||
    collected?.fingerprints.has(alert.labels.fingerprint) === true ||
    (msOf(alert.startsAt) <= dueAt && !isResolvedAt(alert, dueAt) && !inhibitor.isTarget(alert.labels));
  let due: ReadonlySet<Fingerprint> | undefined;
  return ({ labels }) =>
    (due ??= new Set(unsuppressed.filter(wasFiring).map(fingerprintOf))).has(labels.fingerprint);
}

function receiverOf(configuration: Configuration, name: string): ReceiverConfig {
  const receiver = configuration.receivers.find((each) => each.name === name);
  if (receiver === undefined)
    throw new AppError('internal', `route names receiver ${name}, which is not configured`);
  return receiver;
}

const fingerprintOf = ({ alert }: FlushAlert): Fingerprint => alert.labels.fingerprint;
