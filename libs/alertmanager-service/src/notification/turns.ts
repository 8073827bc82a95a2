/**
 * @module alertmanager-service/notification/turns
 *
 * Waits until this replica may send a notification. `alerting/turn` contains the rule. It depends on leases
 * and members, so it is applied again whenever one of them changes.
 */
import { extensionMaxMs, flushDeadlineMs, turnOf, type Turn } from '@tocsin/alerting';
import type { ClusterPort, LeaseKey, Member } from '@tocsin/cluster';
import type { Clock, Meter, MonoMs, Timers } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { Emit } from '../emit.ts';
import { alertmanagerMetrics as metrics } from '../metrics.ts';
import { about, type FlushContext } from './flush-context.ts';

interface TurnDeps {
  readonly tenant: Tenant;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly emit: Emit;
  readonly cluster: ClusterPort;
  readonly meter: Meter;
  readonly peerTimeoutMs: number;
}

/**
 * Resolves when this replica may decide. The result is the time until which the destination has asked another
 * replica to wait (`Retry-After`), or -Infinity. Rejects when the flush is cancelled.
 */
export async function waitForTurn(deps: TurnDeps, context: FlushContext, key: LeaseKey): Promise<MonoMs> {
  const startedAt = deps.clock.mono();
  let turn = turnNow(deps, context, key);
  let pausedUntil = pausedByOthers(deps, key);
  if (turn.at <= startedAt) return pausedUntil;
  const { position } = deps.cluster.view();
  // Remembers the reason of the last wait. For example, the turn came because a lease ended.
  let { reason } = turn;
  for (; turn.at > deps.clock.mono(); turn = turnNow(deps, context, key)) {
    reason = turn.reason;
    // The flush has its full time after the turn, however late that comes.
    const leftMs = turn.at - deps.clock.mono();
    context.allowUntil(deps.clock.wall() + flushDeadlineMs(context.group.route.groupIntervalMs, leftMs));
    await changeOrTime(deps, context, key, turn.at);
    pausedUntil = Math.max(pausedUntil, pausedByOthers(deps, key));
  }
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
 */
export async function claimLease(deps: TurnDeps, context: FlushContext, key: LeaseKey): Promise<void> {
  const { leases } = deps.cluster;
  let isTakeOver = false;
  for (;;) {
    const claim = leases.claim(key, isTakeOver);
    if (claim === true || (await claim)) return;
    for (
      let turn = turnNow(deps, context, key);
      turn.reason === 'lease' && turn.at > deps.clock.mono();
      turn = turnNow(deps, context, key)
    )
      await changeOrTime(deps, context, key, turn.at);
    context.signal.throwIfRaised();
    isTakeOver = leases.holderOf(key) !== undefined;
  }
}

/**
 * Must be called before the log is read. If this process or its worker had paused, the log may be outdated.
 * In that case it waits until the peers have been asked for changes, for at most 2 seconds.
 */
export async function catchUp({ cluster, meter }: Pick<TurnDeps, 'cluster' | 'meter'>): Promise<void> {
  const caughtUp = cluster.barrier();
  if (caughtUp === undefined) return;
  meter.add(metrics.stalls, 1, {});
  await caughtUp;
  void cluster.barrier();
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

function turnNow({ clock, cluster, peerTimeoutMs }: TurnDeps, context: FlushContext, key: LeaseKey): Turn {
  const { members, position } = cluster.view();
  const { leases } = cluster;
  return turnOf({
    now: clock.mono(),
    flushedAt: context.flushedAt,
    earlier: members.slice(0, position).map(({ name, isTocsin, isAbsent }: Member) => ({
      isAbsent: isTocsin && isAbsent,
      gaveUp: leases.failureOf(name, key),
    })),
    positionAtFlush: context.position,
    heldSince: leases.holderOf(key)?.since,
    peerTimeoutMs,
    extensionMaxMs: extensionMaxMs(context.group.route.groupIntervalMs, peerTimeoutMs),
  });
}

/** Resolves when leases or members change, or at the given time of the monotonic clock. */
function changeOrTime(deps: TurnDeps, context: FlushContext, key: LeaseKey, at: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const done = (): void => {
      for (const cancel of cancels) cancel();
      resolve();
    };
    const cancels = [
      deps.timers.after(Math.max(0, at - deps.clock.mono()), done),
      deps.cluster.leases.watch(key, done),
    ];
    cancels.push(
      context.signal.onRaise((reason) => {
        for (const cancel of cancels) cancel();
        reject(reason);
      }),
    );
  });
}
