/**
 * @module alertmanager-features/acks/extra-flushes
 *
 * A group is flushed once in each `group_interval`. That is too late for an escalation, and for a repeat that was held
 * back by an acknowledgement that has just ended. These get an extra flush. All replicas compute the same time for it,
 * so their turns work as usual. Nothing here decides what is sent: without it, the next regular flush sends the same.
 */
import { entriesOf, refsOf, type Group, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Cancel, Timers, WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import type { Ack } from './ack.ts';
import type { Acks } from './acks.ts';

export class ExtraFlushes {
  /** Other features add functions that return when they have something to send for an unacknowledged group. */
  readonly dueTimes: ((group: Group) => readonly WallMs[])[] = [];
  readonly #tenant: TenantAlertmanager;
  readonly #acks: Acks;
  readonly #ownTimers: Timers;
  readonly #timers = new Map<Group, Cancel>();

  constructor(tenant: TenantAlertmanager, acks: Acks) {
    this.#tenant = tenant;
    this.#acks = acks;
    this.#ownTimers = tenant.parts.featureErrors.timersOf('acks');
    acks.onChange((ack) => this.#onAckChanged(ack));
  }

  /** Call this when a configuration has taken effect, because its groups replace the earlier ones. */
  onConfigured(): void {
    const { running } = this.#tenant;
    running.stop.onRaise(() => {
      for (const cancel of this.#timers.values()) cancel();
      this.#timers.clear();
    });
    running.whenReady(() => {
      for (const group of running.dispatcher.groups) this.plan(group);
    });
  }

  /** Call this after each flush. */
  plan(group: Group, after: WallMs | undefined = group.lastFlushAt): void {
    const { clock } = this.#tenant.parts;
    if (after === undefined || this.#tenant.running.stop.reason !== undefined) return;
    const at = [...this.#dueTimes(group), ...this.#expiryTimes(group)]
      .filter((time) => time > after)
      .reduce((first, time) => Math.min(first, time), Infinity);
    if (at >= group.nextFlushAt) return;
    this.#timers.get(group)?.();
    const wake = (): void => {
      this.#timers.delete(group);
      // A timer may fire slightly before its time on the wall clock.
      if (clock.wall() < at) return this.plan(group, at - 1);
      this.#flushIfOverdue(group);
      this.plan(group, at);
    };
    this.#timers.set(group, this.#ownTimers.after(Math.max(0, Math.ceil(at - clock.wall())), wake));
  }

  #onAckChanged({ id, startedBy }: Ack): void {
    if (!this.#tenant.isStarted) return;
    const alerts = Object.keys(startedBy);
    // The change may arrive in the middle of another decision, which reads the messages of peers.
    this.#ownTimers.after(0, () => {
      const { dispatcher } = this.#tenant;
      for (const group of new Set(alerts.flatMap((fingerprint) => dispatcher.groupsOf(fingerprint)))) {
        if (this.#acks.get(id) === undefined) this.#flushIfOverdue(group);
        this.plan(group);
      }
    });
  }

  #flushIfOverdue(group: Group): void {
    const { dispatcher, parts } = this.#tenant;
    const now = parts.clock.wall();
    const isUnanswered = [...group.alerts.values()].some(
      (alert) => msOf(alert.endsAt) > now && this.#acks.of(alert) === undefined,
    );
    const isOverdue = [...this.#repeatTimes(group), ...this.#dueTimes(group)].some((at) => at <= now);
    if (isUnanswered && isOverdue) dispatcher.flushNow(group);
  }

  #dueTimes(group: Group): readonly WallMs[] {
    return this.dueTimes.flatMap((timesOf) => timesOf(group));
  }

  #expiryTimes({ alerts }: Group): readonly WallMs[] {
    const acks = this.#acks;
    return acks.isEmpty ? [] : [...alerts.values()].flatMap((alert) => acks.of(alert)?.until ?? []);
  }

  #repeatTimes(group: Group): readonly WallMs[] {
    const { log, running } = this.#tenant;
    return entriesOf(log.nflog, group.key, running.fallbackChainOf(group.route.receiver).flatMap(refsOf))
      .filter(({ firing }) => firing.length > 0)
      .map(({ at }) => msOf(at) + group.route.repeatIntervalMs);
  }
}
