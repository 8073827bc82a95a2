/**
 * Records every evaluation, for all kinds of rules: span, duration, metrics and status. Errors are logged
 * only when they change.
 */
import { AppError, InvariantError, messageOf, spans } from '@tocsin/kernel';
import type { Span } from '@tocsin/kernel';
import { ruleMetrics } from '../metrics.ts';
import { notEvaluated } from './rule-runner.ts';
import type { RuleStatus, RunnerDeps } from './rule-runner.ts';

/** Identifies the rule in logs and events. */
export interface RuleFacts {
  readonly rule: string;
  readonly group: string;
  /** File or folder. */
  readonly file: string;
}

export class EvaluationLog {
  readonly facts: RuleFacts;
  /** Labels of the metrics about groups. */
  readonly labels: { readonly rule_group: string };
  readonly #deps: RunnerDeps;
  #status: RuleStatus = notEvaluated;
  #lastFault: string | undefined;
  #lastSeriesFault: string | undefined;
  #isFlapping = false;
  #isStopped = false;

  constructor(facts: RuleFacts, groupKey: string, deps: RunnerDeps) {
    this.facts = facts;
    this.labels = { rule_group: groupKey };
    this.#deps = deps;
  }

  get status(): RuleStatus {
    return this.#status;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Evaluations that are still running are not recorded any more. */
  stop(): void {
    this.#isStopped = true;
    this.flapScore(0);
  }

  /**
   * `work` resolves to the number of samples, or rejects with the error of the rule. This function never
   * rejects.
   */
  async watch(work: (span: Span) => Promise<number>): Promise<number> {
    const { clock, meter, settings, tracer } = this.#deps;
    const startedAt = clock.mono();
    const begun = clock.wall();
    const { file, group, rule } = this.facts;
    const span = tracer.start(spans.rule, {
      attributes: {
        'tocsin.tenant': settings.tenant,
        'tocsin.rule.name': rule,
        'tocsin.rule.group': group,
        'tocsin.rule.file': file,
      },
    });
    let error = '';
    let knownCause: RuleStatus['cause'];
    let samples = 0;
    try {
      samples = await work(span);
    } catch (cause) {
      if (cause instanceof InvariantError) throw cause;
      error = messageOf(cause);
      if (cause instanceof AppError) knownCause = causeOf(cause);
    }
    span.set({ 'tocsin.rule.samples': samples });
    span.end(error === '' ? undefined : error);
    if (this.#isStopped) return samples;
    const seconds = (clock.mono() - startedAt) / 1000;
    meter.add(ruleMetrics.evaluations, 1, this.labels);
    meter.observe(ruleMetrics.evaluationDuration, seconds, {});
    if (error !== '') this.#failed(error, span);
    else if (this.#status.lastError !== '')
      this.#deps.logger.info('The rule can be evaluated again', { ...this.facts });
    this.#status = {
      health: error === '' ? 'ok' : 'err',
      lastError: error,
      evaluationSeconds: seconds,
      lastEvaluation: begun,
      ...(knownCause && { cause: knownCause }),
    };
    return samples;
  }

  get isFlapping(): boolean {
    return this.#isFlapping;
  }

  /** `highest` is the highest score of the rule's alerts. Without flapping alerts, the series is removed. */
  flapScore(highest: number): void {
    const labels = { ...this.labels, alertname: this.facts.rule };
    if (highest > 0) this.#deps.meter.set(ruleMetrics.flapScore, highest, labels);
    else if (this.#isFlapping) this.#deps.meter.remove(ruleMetrics.flapScore, labels);
    this.#isFlapping = highest > 0;
  }

  /** `fault` is undefined if all templates succeeded. */
  templateFault(fault: string | undefined): void {
    if (fault !== undefined && fault !== this.#lastFault) {
      this.#deps.logger.warn(
        'A template of the rule failed; the alert contains the error instead. Fix the template',
        { ...this.facts, err: fault },
      );
    }
    this.#lastFault = fault;
  }

  /** `fault` is undefined if the series of the alerts were written. */
  seriesFault(fault: string | undefined): void {
    if (fault !== undefined && fault !== this.#lastSeriesFault) {
      this.#deps.logger.warn(
        'The series ALERTS of a rule could not be written. Rules that read them may miss this alert',
        { ...this.facts, err: fault },
      );
    }
    this.#lastSeriesFault = fault;
  }

  /**
   * Logs each new error only once. Otherwise an unreachable data source would cause a line for each rule and
   * evaluation, all night.
   */
  #failed(error: string, span: Span): void {
    this.#deps.meter.add(ruleMetrics.evaluationFailures, 1, this.labels);
    if (error === this.#status.lastError) return;
    this.#deps.logger.warn('The rule could not be evaluated. Check its queries and the data source', {
      ...this.facts,
      err: error,
    });
    const { group, rule } = this.facts;
    this.#deps.emit({ type: 'rule-evaluation-failed', rule, group, error }, span.traceparent);
  }
}

function causeOf({ code, facts }: AppError): RuleStatus['cause'] {
  if (code === 'deadline') return 'timeout';
  if (facts['refusedWith'] !== undefined) return 'login-refused';
  return facts['isSourceMissing'] === true ? 'no-source' : undefined;
}
