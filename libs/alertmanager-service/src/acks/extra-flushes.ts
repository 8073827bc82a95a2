/**
 * @module alertmanager-service/acks/extra-flushes
 *
 * A group is flushed once in each `group_interval`. That is too late for an escalation, and for a repeat that was held
 * back by an acknowledgement that has just ended. These get an extra flush. All replicas compute the same time for it,
 * so their turns work as usual. Nothing here decides what is sent: without it, the next regular flush sends the same.
 */
import type { Ack } from '@tocsin/alerting';
import type { Cancel, Seams, WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import type { Dispatcher, Group } from '../dispatcher.ts';
import type { Acks } from './acks.ts';
import type { Escalations } from './escalations.ts';

interface Deps extends Pick<Seams, 'clock' | 'timers'> {
  readonly acks: Acks;
  readonly escalations: Escalations;
  readonly dispatcher: Pick<Dispatcher, 'groups' | 'groupsOf' | 'flushNow'>;
}

export class ExtraFlushes {
  readonly #deps: Deps;
  readonly #timers = new Map<Group, Cancel>();
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call this after each flush, and for all groups after a restart or a reload. */
  plan(group: Group, after: WallMs | undefined = group.lastFlushAt): void {
    const { acks, clock, escalations, timers } = this.#deps;
    if (this.#isStopped || after === undefined) return;
    if (acks.isEmpty && escalations.stepsOf(group).length === 0) return;
    const at = [...this.#escalationTimes(group), ...this.#expiryTimes(group)]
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
    this.#timers.set(group, timers.after(Math.max(0, Math.ceil(at - clock.wall())), wake));
  }

  planAll(): void {
    for (const group of this.#deps.dispatcher.groups) this.plan(group);
  }

  /** Call this when an acknowledgement was created or has ended. */
  onAckChanged({ id, startedBy }: Ack): void {
    const { acks, dispatcher, timers } = this.#deps;
    const alerts = Object.keys(startedBy);
    // The change may arrive in the middle of another decision, which reads the messages of peers.
    timers.after(0, () => {
      for (const group of new Set(alerts.flatMap((fingerprint) => dispatcher.groupsOf(fingerprint)))) {
        if (acks.get(id) === undefined) this.#flushIfOverdue(group);
        this.plan(group);
      }
    });
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#timers.values()) cancel();
  }

  #flushIfOverdue(group: Group): void {
    const { acks, clock, dispatcher } = this.#deps;
    const now = clock.wall();
    const isUnanswered = [...group.alerts.values()].some(
      (alert) => msOf(alert.endsAt) > now && acks.of(alert) === undefined,
    );
    const isOverdue = [...this.#repeatTimes(group), ...this.#escalationTimes(group)].some((at) => at <= now);
    if (isUnanswered && isOverdue) dispatcher.flushNow(group);
  }

  #escalationTimes(group: Group): readonly WallMs[] {
    return this.#deps.escalations
      .statesOf(group)
      .flatMap(({ delivered, dueAt }) => (dueAt === undefined || delivered.length > 0 ? [] : [dueAt]));
  }

  #expiryTimes({ alerts }: Group): readonly WallMs[] {
    const { acks } = this.#deps;
    return acks.isEmpty ? [] : [...alerts.values()].flatMap((alert) => acks.of(alert)?.until ?? []);
  }

  #repeatTimes(group: Group): readonly WallMs[] {
    const { escalations } = this.#deps;
    return escalations
      .chainOf(group.route.receiver)
      .flatMap((receiver) => escalations.notificationsOf(group, receiver))
      .filter(({ firing }) => firing.length > 0)
      .map(({ at }) => msOf(at) + group.route.repeatIntervalMs);
  }
}
