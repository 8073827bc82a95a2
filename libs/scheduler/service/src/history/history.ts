/** The state history of one scheduler: records what rule runners report, and answers queries. */
import { AppError } from '@tocsin/kernel';
import type { HttpRequest, WallMs } from '@tocsin/kernel';
import type { LabelTest } from '../access/visible-rules.ts';
import type { SchedulerSettings } from '../settings.ts';
import { evaluationsJson, historyJson } from './history-http.ts';
import { HistoryWriter } from './history-writer.ts';
import type { HistoryWriterDeps } from './history-writer.ts';
import { RecentEvaluations, type RecentEvaluation } from './recent-evaluations.ts';
import type { HistoryRule, StateHistory, Transition } from './state-history.ts';

export class History implements StateHistory {
  readonly #settings: SchedulerSettings;
  readonly #deps: HistoryWriterDeps;
  readonly #recent = new RecentEvaluations();
  readonly #writer: HistoryWriter | undefined;

  constructor(settings: SchedulerSettings, deps: HistoryWriterDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#writer = settings.historyRetentionMs > 0 ? new HistoryWriter(settings, deps) : undefined;
  }

  record(rule: HistoryRule, at: WallMs, transitions: readonly Transition[]): void {
    this.#recent.record(rule, at, transitions);
    this.#writer?.record(rule, at, transitions);
  }

  async stop(budgetMs: number): Promise<void> {
    await this.#writer?.stop(budgetMs);
  }

  /** Rejects with AppError. `invalid` names the parameter. */
  async recorded(query: HttpRequest['query'], isVisible?: LabelTest): Promise<string> {
    const { clock, historyStore } = this.#deps;
    if (this.#writer === undefined)
      throw new AppError('not-found', 'the state history is switched off: --history.retention is 0');
    return historyJson(query, historyStore, this.#settings.tenant, clock.wall(), isVisible);
  }

  /** Returns the last evaluations of a rule, oldest first. */
  recentOf(uid: string): readonly RecentEvaluation[] {
    return this.#recent.of(uid);
  }

  /** Throws like `recorded`. */
  evaluations(query: HttpRequest['query'], isVisible?: LabelTest): string {
    return evaluationsJson(query, this.#recent, isVisible);
  }
}
