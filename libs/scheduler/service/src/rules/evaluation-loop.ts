/**
 * @module scheduler-service/rules/evaluation-loop
 *
 * Runs evaluations one after the other, at the slots of a schedule. No slot is evaluated twice. Slots that
 * pass during a slow evaluation are skipped and counted.
 *
 * Why: docs/design/rules.md
 */
import type { Cancel, Clock, Timers, WallMs } from '@tocsin/kernel';
import { nextSlot, slotAt } from '@tocsin/scheduler-evaluation';
import type { Schedule } from '@tocsin/scheduler-evaluation';

export interface Evaluation {
  readonly slot: WallMs;
  /** Number of slots since the last evaluation that were skipped. */
  readonly missed: number;
}

interface LoopDeps {
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * Delay between the slot and the start of its evaluation, unless it is late already. Must be shorter than
   * the interval.
   */
  readonly delayMs: () => number;
  /** Never rejects. */
  readonly evaluate: (evaluation: Evaluation) => Promise<void>;
  /** Called after each completed evaluation. */
  readonly onEvaluated: () => void;
}

export class EvaluationLoop {
  readonly #schedule: Schedule;
  readonly #deps: LoopDeps;
  #cancel: Cancel = () => undefined;
  #isStopped = false;
  #lastSlot: WallMs | undefined;
  #inProgress: Promise<void> | undefined;
  /** Timestamp of the latest evaluation, scheduled or not. */
  #newest: WallMs | undefined;

  constructor(schedule: Schedule, deps: LoopDeps) {
    this.#schedule = schedule;
    this.#deps = deps;
  }

  /** Slot of the last completed evaluation. */
  get lastSlot(): WallMs | undefined {
    return this.#lastSlot;
  }

  /** Continues after this slot if it belongs to the same schedule. */
  restore(lastSlot: WallMs | undefined): void {
    if (lastSlot !== undefined && slotAt(this.#schedule, lastSlot) === lastSlot) this.#lastSlot = lastSlot;
  }

  /**
   * The first evaluation is at the next slot. If a previous loop has missed the current one, it starts at
   * once.
   */
  start(): void {
    this.#scheduleNext(this.#lastSlot ?? slotAt(this.#schedule, this.#deps.clock.wall()));
  }

  /** A running evaluation is completed, but no further one follows. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /**
   * Evaluates in addition to the schedule, or waits for the evaluation that is already running. Never
   * rejects.
   */
  evaluateNow(): Promise<void> {
    return this.#inProgress ?? this.#evaluate({ slot: this.#deps.clock.wall(), missed: 0 });
  }

  #scheduleNext(last: WallMs): void {
    const { clock, delayMs, timers } = this.#deps;
    const { waitMs } = nextSlot(this.#schedule, last, clock.wall());
    const evaluate = (): void => {
      if (this.#isStopped) return;
      // Calculated again, because the timer may be late.
      const next = nextSlot(this.#schedule, last, clock.wall());
      // An evaluation was requested after the slot, before the scheduled one began.
      const isOver = this.#newest !== undefined && this.#newest >= next.slot;
      void (isOver ? Promise.resolve() : this.#evaluate(next)).then(() => {
        if (this.#isStopped) return;
        this.#lastSlot = next.slot;
        this.#deps.onEvaluated();
        this.#scheduleNext(next.slot);
      });
    };
    this.#cancel = timers.after(waitMs === 0 ? 0 : waitMs + delayMs(), () => {
      if (this.#inProgress === undefined) evaluate();
      else void this.#inProgress.then(evaluate);
    });
  }

  #evaluate(evaluation: Evaluation): Promise<void> {
    this.#newest = evaluation.slot;
    this.#inProgress = this.#deps.evaluate(evaluation).then(() => {
      this.#inProgress = undefined;
    });
    return this.#inProgress;
  }
}
