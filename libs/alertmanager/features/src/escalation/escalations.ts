/** Stores the countdowns of one configuration and reads the state of its escalations (`countdown.ts`). */
import type { Configuration, ReceiverConfig } from '@tocsin/alertmanager-config';
import {
  escalationRef,
  entriesOf,
  fallbackChains,
  refsOf,
  type Nflog,
  type FallbackChainOf,
  type Group,
  type RecordTable,
  type ReplicatedRecords,
} from '@tocsin/alertmanager-core';
import type { NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import type { ReceiverRef } from '@tocsin/model';
import { escalationDueAt, isEscalated, type Countdown } from './countdown.ts';
import { groupHashOf } from '../acks/index.ts';

/** A countdown is written again after half of this time, for as long as its episode lasts. */
const COUNTDOWN_KEPT_MS = 48 * 3_600_000;

type GroupName = Pick<Group, 'key' | 'route'>;

interface StoredCountdown extends Countdown {
  readonly keptUntil: WallMs;
}

function isStoredCountdown(value: unknown): value is StoredCountdown {
  const { startedAt, waitingSince, keptUntil } = (value ?? {}) as Partial<StoredCountdown>;
  return [startedAt, waitingSince ?? 0, keptUntil].every(Number.isFinite);
}

/** A receiver with `escalate_after`, and its fallback. */
export interface EscalationStep {
  readonly from: ReceiverConfig;
  readonly to: ReceiverConfig;
  readonly afterMs: number;
}

export interface EscalationState extends EscalationStep {
  /** This is undefined until `from` was notified. */
  readonly dueAt: WallMs | undefined;
  /** There is one entry for each integration of `to` that got the escalation of this episode. */
  readonly delivered: readonly NflogEntry[];
}

const NO_STEPS: readonly EscalationStep[] = [];

export class Escalations {
  readonly chainOf: FallbackChainOf;
  readonly #nflog: Nflog;
  readonly #countdowns: RecordTable<StoredCountdown>;
  readonly #steps = new Map<string, readonly EscalationStep[]>();

  constructor(configuration: Configuration, records: ReplicatedRecords, nflog: Nflog) {
    this.#nflog = nflog;
    this.#countdowns = records.table('escalation', isStoredCountdown);
    this.chainOf = fallbackChains(configuration);
    for (const { name } of configuration.receivers) {
      const steps = this.chainOf(name).flatMap((from, index, chain) => {
        const [to, afterMs] = [chain[index + 1], from.escalateAfterMs];
        return to === undefined || afterMs === undefined ? [] : [{ from, to, afterMs }];
      });
      if (steps.length > 0) this.#steps.set(name, steps);
    }
  }

  stepsOf({ route }: GroupName): readonly EscalationStep[] {
    return this.#steps.get(route.receiver) ?? NO_STEPS;
  }

  statesOf(group: GroupName): readonly EscalationState[] {
    return this.stepsOf(group).map((step) => {
      const countdown = this.countdownOf(group, step);
      const entries = this.#entries(group, refsOf(step.to).map(escalationRef));
      return {
        dueAt: escalationDueAt(countdown, step.afterMs),
        delivered: entries.filter((entry) => isEscalated(entry, countdown)),
        ...step,
      };
    });
  }

  /** Returns the log entries of the ordinary notifications to a receiver. */
  notificationsOf(group: GroupName, receiver: ReceiverConfig): readonly NflogEntry[] {
    return this.#entries(group, refsOf(receiver));
  }

  /** Returns the log entries of all escalations of a group, also those of earlier episodes. */
  entriesOf(group: GroupName): readonly NflogEntry[] {
    const [first] = this.stepsOf(group);
    return this.#entries(group, this.chainOf(first?.to.name).flatMap(refsOf).map(escalationRef));
  }

  countdownOf(group: GroupName, step: EscalationStep): StoredCountdown | undefined {
    return this.#countdowns.get(keyOf(group, step));
  }

  /** Replicates the countdown if it has changed or would expire. Undefined ends it. */
  save(group: GroupName, step: EscalationStep, countdown: Countdown | undefined, now: WallMs): void {
    const key = keyOf(group, step);
    const stored = this.#countdowns.get(key);
    const keptMs = Math.max(COUNTDOWN_KEPT_MS, 4 * group.route.groupIntervalMs);
    if (countdown === stored && (stored === undefined || stored.keptUntil > now + keptMs / 2)) return;
    if (countdown === undefined) return void this.#countdowns.delete(key);
    const { startedAt, waitingSince } = countdown;
    const keptUntil = Math.floor(now + keptMs);
    void this.#countdowns.put(key, { startedAt, waitingSince, keptUntil }, keptUntil);
  }

  #entries({ key }: GroupName, refs: readonly ReceiverRef[]): readonly NflogEntry[] {
    return entriesOf(this.#nflog, key, refs);
  }
}

/** Routes with the same matchers have equal group keys, so the receiver of the route is part of the key. */
const keyOf = ({ key, route }: GroupName, { from }: EscalationStep): string =>
  `${groupHashOf(key)}/${route.receiver}/${from.name}`;
