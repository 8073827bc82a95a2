/** Sends the alert `SchedulerBehind` while the rules of a data source keep waiting for their turn. */
import type { Clock, WallMs } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { outgoingAlert, type OutgoingAlert } from '../outgoing-alert.ts';
import type { SchedulerSettings } from '../settings.ts';

const LONG_WAIT_MS = 30_000;
/** A single pause or burst must not notify anybody. */
const FIRES_AFTER_MS = 60_000;
const RESOLVED_AFTER_MS = 5 * 60_000;

interface BehindDeps {
  readonly clock: Clock;
  readonly settings: SchedulerSettings;
  readonly deliver: (alerts: readonly OutgoingAlert[]) => void;
}

export class BehindAlert {
  readonly #source: string;
  readonly #deps: BehindDeps;
  /** The first and the last long wait. */
  #waits: { readonly since: WallMs; readonly lastAt: WallMs; readonly lastMs: number } | undefined;

  constructor(source: string, deps: BehindDeps) {
    this.#source = source;
    this.#deps = deps;
  }

  /** Call this with the time that a query of a rule has waited. */
  onWait(waitedMs: number): void {
    if (waitedMs < LONG_WAIT_MS) return;
    const now = this.#deps.clock.wall();
    this.#waits = { since: this.#waits?.since ?? now, lastAt: now, lastMs: waitedMs };
  }

  /** Sends the alert, if there is one. Call this at least once a minute. */
  send(): void {
    if (this.#waits === undefined) return;
    const { clock, deliver, settings } = this.#deps;
    const { lastAt, lastMs, since } = this.#waits;
    const now = clock.wall();
    const isResolved = now - lastAt >= RESOLVED_AFTER_MS;
    if (isResolved) this.#waits = undefined;
    if (lastAt - since < FIRES_AFTER_MS) return;
    const alert = {
      labels: LabelSet.of([
        ['alertname', 'SchedulerBehind'],
        ['datasource', this.#source],
        ['scheduler', settings.replica],
      ]),
      annotations: LabelSet.of([
        ['summary', `Scheduler ${settings.replica} is behind with the rules of data source ${this.#source}`],
        [
          'description',
          `Queries have waited ${Math.round(lastMs / 1000)} seconds for their turn, so alerts start and end late. Give the scheduler more CPU. If it has enough, check the load of the data source, and raise its max_concurrent.`,
        ],
      ]),
      startsAt: since,
      endsAt: isResolved ? now : now + RESOLVED_AFTER_MS,
      isResolved,
      generatorUrl: settings.externalUrl,
      traceparent: '',
    };
    deliver([outgoingAlert(alert, settings.externalLabels)]);
  }
}
