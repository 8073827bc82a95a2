/**
 * @module alertmanager-core/notification/turns
 *
 * Waits until this replica may send a notification. `turn.ts` contains the rule. It depends on leases
 * and members, so it is applied again whenever one of them changes.
 */
import type { LeaseKey, Member } from '@tocsin/cluster-core';
import type { Clock, MonoMs, Timers } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { extensionMaxMs, turnOf, type Turn, type TurnQuestion } from './turn.ts';
import { flushDeadlineMs } from '../groups/group-rules.ts';
import type { RequestedFlushes } from './requested-flushes.ts';
import type { Emit } from '../emit.ts';
import type { Coordination, SendingCluster } from './coordination.ts';
import { about, type FlushContext } from './flush-context.ts';

interface TurnDeps {
  readonly tenant: Tenant;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly emit: Emit;
  readonly cluster: SendingCluster;
  readonly peerTimeoutMs: number;
  readonly requestedFlushes: Pick<RequestedFlushes, 'isAsked' | 'watch'>;
}

/** The limit for the leases of peers counts from these times. */
export type Waited = Pick<TurnQuestion, 'waitingSince' | 'queuedMs'>;

/**
 * Resolves when this replica may decide. The result is the time until which the destination has asked another
 * replica to wait (`Retry-After`), or -Infinity. Rejects when the flush is cancelled.
 */
export async function waitForTurn(
  deps: TurnDeps,
  context: FlushContext,
  key: LeaseKey,
  waited: Waited,
): Promise<MonoMs> {
  const startedAt = deps.clock.mono();
  let turn = turnNow(deps, context, key, waited);
  let pausedUntil = pausedByOthers(deps, key);
  if (turn.at <= startedAt) return pausedUntil;
  const { position } = deps.cluster.view();
  // Remembers the reason of the last wait. For example, the turn came because a lease ended.
  let { reason } = turn;
  for (; turn.at > deps.clock.mono(); turn = turnNow(deps, context, key, waited)) {
    reason = turn.reason;
    allowFullTime(deps, context, turn.at);
    await changeOrTime(deps, context, key, turn.at);
    pausedUntil = Math.max(pausedUntil, pausedByOthers(deps, key));
  }
  // After a pause, the turn has come later than planned.
  allowFullTime(deps, context, deps.clock.mono());
  if (reason === 'position') reason = turn.reason;
  const waitMs = deps.clock.mono() - startedAt;
  deps.emit(
    deps.tenant,
    { type: 'waited-for-turn', ...about(context.group), position, waitMs, reason },
    context.trace.traceparent,
  );
  return pausedUntil;
}

/**
 * Takes the lease as soon as no other replica is sending the notification. A replica that does not answer, or
 * that takes too long to send, does not stop this one, because a duplicate is better than no notification.
 *
 * A first attempt does not wait here, but gets false and waits for its turn again.
 * In a storm, all slots would otherwise wait for the queue of another replica.
 */
export async function claimLease(
  deps: TurnDeps,
  context: FlushContext,
  key: LeaseKey,
  coordination: Coordination,
  { waited, isRetry }: { readonly waited: Waited; readonly isRetry: boolean },
): Promise<boolean> {
  for (let isTakeOver = false; !(await coordination.claim(isTakeOver));) {
    for (
      let turn = turnNow(deps, context, key, waited);
      turn.reason === 'lease' && turn.at > deps.clock.mono();
      turn = turnNow(deps, context, key, waited)
    ) {
      if (!isRetry) return false;
      await changeOrTime(deps, context, key, turn.at);
    }
    context.signal.throwIfRaised();
    isTakeOver = deps.cluster.leases.holderOf(key) !== undefined;
  }
  return true;
}

/** The flush has its full time after the turn, however late that comes. */
function allowFullTime({ clock }: TurnDeps, context: FlushContext, turnAt: MonoMs): void {
  const waitMs = turnAt - clock.mono();
  context.allowUntil(clock.wall() + flushDeadlineMs(context.group.route.groupIntervalMs, waitMs));
}

/** An absent replica may have sent something that only the receivers know. */
export const isAnyoneAbsent = ({ cluster }: TurnDeps): boolean =>
  cluster.view().members.some(({ isTocsin, isAbsent }) => isTocsin && isAbsent);

const pausedByOthers = ({ cluster }: TurnDeps, key: LeaseKey): MonoMs =>
  cluster
    .view()
    .members.reduce(
      (until, { name }) => Math.max(until, cluster.leases.failureOf(name, key)?.pauseUntil ?? -Infinity),
      -Infinity,
    );

function turnNow(
  { clock, cluster, peerTimeoutMs, requestedFlushes }: TurnDeps,
  context: FlushContext,
  key: LeaseKey,
  waited: Waited,
): Turn {
  const { isFirstSlow, members, position } = cluster.view();
  const { leases } = cluster;
  const isRequested = requestedFlushes.isAsked(context.group);
  return turnOf({
    now: clock.mono(),
    flushedAt: context.flushedAt,
    earlier: members.slice(0, isRequested ? 0 : position).map(({ name, isTocsin, isAbsent }: Member) => ({
      isAbsent: isTocsin && isAbsent,
      gaveUp: leases.failureOf(name, key),
    })),
    isHelpNeeded: isFirstSlow === true && members.every(({ isTocsin }) => isTocsin),
    positionAtFlush: isRequested ? 0 : context.position,
    leasedSince: leases.holderOf(key)?.since,
    ...waited,
    // The wait for a member that has died since must not use up the time of the next sender.
    peers: Math.max(context.peers, members.length - 1),
    peerTimeoutMs,
    extensionMaxMs: extensionMaxMs(context.group.route.groupIntervalMs, peerTimeoutMs),
  });
}

/** Resolves when leases or members change, when somebody asks for a flush, or at the given time of the monotonic clock. */
function changeOrTime(deps: TurnDeps, context: FlushContext, key: LeaseKey, at: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const done = (): void => {
      for (const cancel of cancels) cancel();
      resolve();
    };
    const cancels = [
      deps.timers.after(Math.max(0, at - deps.clock.mono()), done),
      deps.cluster.leases.watch(key, done),
      deps.requestedFlushes.watch(context.group, done),
    ];
    cancels.push(
      context.signal.onRaise((reason) => {
        for (const cancel of cancels) cancel();
        reject(reason);
      }),
    );
  });
}
