/** Writes state changes to the history store. Evaluations never wait for it. */
import {
  BackgroundWriter,
  trimHourly,
  type AppendOnlyStore,
  type BackgroundWriterOptions,
  type Cancel,
  type Seams,
  type WallMs,
} from '@tocsin/kernel';
import { historyMetrics } from '../metrics.ts';
import type { SchedulerSettings } from '../settings.ts';
import { historyEntry, isRecorded } from './history-record.ts';
import type { HistoryRule, StateHistory, Transition } from './state-history.ts';

export interface HistoryWriterDeps extends Seams {
  readonly historyStore: AppendOnlyStore<'rule-history'>;
}

type HistorySettings = Pick<SchedulerSettings, 'tenant' | 'orgId' | 'replica' | 'historyRetentionMs'>;

type HistoryLimits = Pick<BackgroundWriterOptions<Waiting>, 'waitingMax' | 'batchMax'>;
const historyLimits: HistoryLimits = { waitingMax: 200_000, batchMax: 500 };

interface Waiting {
  readonly rule: HistoryRule;
  readonly at: WallMs;
  readonly transition: Transition;
}

export class HistoryWriter implements StateHistory {
  readonly #deps: HistoryWriterDeps;
  readonly #settings: HistorySettings;
  readonly #writer: BackgroundWriter<Waiting>;
  readonly #cancelTrimming: Cancel;

  constructor(settings: HistorySettings, deps: HistoryWriterDeps, limits: HistoryLimits = historyLimits) {
    const { meter } = deps;
    this.#settings = settings;
    this.#deps = deps;
    this.#writer = new BackgroundWriter(deps, {
      ...limits,
      target: 'the state history',
      append: (batch) => this.#append(batch),
      onLost: (changes) => meter.add(historyMetrics.transitionsFailed, changes, {}),
    });
    meter.declare({ ...historyMetrics });
    const { historyRetentionMs, tenant } = settings;
    this.#cancelTrimming = trimHourly(deps, deps.historyStore, [['rule-history', historyRetentionMs]], {
      tenant,
    });
  }

  record(rule: HistoryRule, at: WallMs, transitions: readonly Transition[]): void {
    for (const transition of transitions) {
      if (!isRecorded(transition)) continue;
      this.#deps.meter.add(historyMetrics.transitions, 1, {});
      this.#writer.add({ rule, at, transition });
    }
  }

  /** Writes waiting changes for at most `budgetMs`. Never rejects. */
  async stop(budgetMs: number): Promise<void> {
    this.#cancelTrimming();
    await this.#writer.stop(budgetMs);
  }

  async #append(batch: readonly Waiting[]): Promise<void> {
    const { historyStore, meter } = this.#deps;
    meter.add(historyMetrics.writes, 1, {});
    try {
      await historyStore.append(
        'rule-history',
        batch.map(({ at, rule, transition }) => historyEntry(this.#settings, rule, at, transition)),
      );
    } catch (cause) {
      meter.add(historyMetrics.writesFailed, 1, {});
      throw cause;
    }
  }
}
