/**
 * @module scheduler-evaluation/grafana/expand
 *
 * Turns the results of a condition into those of alert instances (tests/conformance/spec/rules.md 1.4, 4.1). The labels are
 * those of the result, then those of the rule, then those that tell the alertmanager which rule it is. The
 * annotations come from templates.
 */
import { ROUTE_LABELS, routingLabels } from '@tocsin/config-files';
import { AppError, orAppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { Fingerprint, LabelPair } from '@tocsin/model';
import { GrafanaRuleTemplate } from '@tocsin/templates';
import type { GrafanaTemplateData, TemplateBudget, TemplateReserve } from '@tocsin/templates';
import { EvaluationBudget } from '../evaluation-budget.ts';
import type { ConditionResult } from '../expressions/condition-result.ts';
import { templateValue } from './alert.ts';
import { EMPTY_NAME } from './rule.ts';
import type { GrafanaAlertRule } from './rule.ts';
import type { GrafanaResult } from './state.ts';

interface ExpandedResults {
  readonly results: readonly GrafanaResult[];
  /** The first template that failed, and why. Its text is then used unchanged. */
  readonly fault: string | undefined;
}

/**
 * Parses the templates of a rule once for all evaluations. As in Grafana, a template that cannot be parsed is used
 * as plain text.
 */
export class GrafanaExpander {
  readonly #rule: GrafanaAlertRule;
  readonly #labels: readonly NamedTemplate[];
  readonly #annotations: readonly NamedTemplate[];
  /** Annotations without templates are the same for all alerts, so they share one object. */
  readonly #fixedAnnotations: LabelSet | undefined;
  readonly #ruleLabels: LabelSet;
  readonly #externalUrl: string;
  /** Labels of the last evaluation by the fingerprint of their results. Only used when no label is a template. */
  #known: ReadonlyMap<Fingerprint, LabelSet> = new Map();

  /** `folder` is the full path. */
  constructor(rule: GrafanaAlertRule, folder: string, externalUrl: string) {
    this.#rule = rule;
    this.#labels = templatesOf(rule.labels, rule.name);
    this.#annotations = templatesOf(rule.annotations, rule.name);
    this.#fixedAnnotations = this.#annotations.every(isFixed)
      ? withoutEmpty(rule.annotations.pairs)
      : undefined;
    this.#ruleLabels = LabelSet.of([
      ['alertname', rule.name],
      ['grafana_folder', folder],
      ['__alert_rule_uid__', rule.uid],
      ['__alert_rule_namespace_uid__', rule.folderUid],
      ...routingLabels(rule.notificationSettings),
    ]);
    this.#externalUrl = externalUrl;
  }

  /**
   * `now` is the evaluation time. The function yields from time to time, so that a rule with 50,000 alerts does
   * not block everything else.
   */
  *expand(
    results: readonly ConditionResult[],
    now: WallMs,
    reserve?: TemplateReserve,
  ): Generator<void, ExpandedResults> {
    const budget = new EvaluationBudget(this.#rule, results.length, reserve, now);
    const known = new Map<Fingerprint, LabelSet>();
    const expanded: GrafanaResult[] = [];
    let fault = [...this.#labels, ...this.#annotations].find((each) => each.fault !== undefined)?.fault;
    for (const result of results) {
      yield* budget.pause();
      const labelBudget = budget.beginSeries(result.labels);
      let data: GrafanaTemplateData | undefined;
      const within =
        (own: TemplateBudget) =>
        ({ name, template, text }: NamedTemplate): LabelPair => {
          if (template === undefined) return [name, text];
          const expansion = template.expand((data ??= this.#dataOf(result)), now, own);
          if (expansion.error !== undefined) fault ??= `${name}: ${expansion.error.message}`;
          return [name, expansion.text];
        };
      const resultFingerprint = result.labels.fingerprint;
      const labels = this.#known.get(resultFingerprint) ?? this.#labelsOf(result, within(labelBudget));
      if (this.#labels.every(isFixed)) known.set(resultFingerprint, labels);
      expanded.push({
        labels,
        annotations: budget.fitted(
          this.#fixedAnnotations ?? withoutEmpty(this.#annotations.map(within(budget.annotations))),
        ),
        resultFingerprint,
        state: result.state,
        values: result.values,
        error: result.failure?.error.message ?? '',
        origin: originOf(result),
      });
    }
    this.#known = known;
    return { results: expanded, fault: fault ?? budget.fault };
  }

  #labelsOf({ labels }: ConditionResult, expand: (template: NamedTemplate) => LabelPair): LabelSet {
    return withoutEmpty([
      ...labels.pairs.map(harmless),
      ...this.#labels.map(expand),
      ...this.#ruleLabels.pairs,
    ]);
  }

  #dataOf({ labels, values }: ConditionResult): GrafanaTemplateData {
    return {
      labels: labels.merge(this.#ruleLabels).pairs,
      values: [...values].map(([refId, { labels: own, value }]) => [
        refId,
        { labels: own.pairs, value: value ?? Number.NaN },
      ]),
      value: templateValue(values, this.#rule.data),
      externalURL: this.#externalUrl,
    };
  }
}

const RESERVED_LABELS = new Set<string>([ROUTE_LABELS.marker, ROUTE_LABELS.receiver, ROUTE_LABELS.settings]);

/** Only the rule may name a receiver, so such labels of a series lose their leading and trailing `__`. */
function harmless(pair: LabelPair): LabelPair {
  const [name, value] = pair;
  if (name === '') return [EMPTY_NAME, value];
  return RESERVED_LABELS.has(name) ? [name.slice(2, -2), value] : pair;
}

const withoutEmpty = (pairs: readonly LabelPair[]): LabelSet =>
  LabelSet.of(pairs).filter((_, text) => text !== '');

interface NamedTemplate {
  readonly name: string;
  readonly text: string;
  /** Undefined for plain text. */
  readonly template: GrafanaRuleTemplate | undefined;
  /** Why the template cannot be parsed. */
  readonly fault?: string;
}

const isFixed = ({ template }: NamedTemplate): boolean => template === undefined;

const templatesOf = (labels: LabelSet, ruleName: string): readonly NamedTemplate[] =>
  labels.pairs.map(([name, text]): NamedTemplate => {
    if (!text.includes('{{')) return { name, text, template: undefined };
    const template = orAppError(() => new GrafanaRuleTemplate(text, ruleName));
    if (!(template instanceof AppError)) return { name, text, template };
    return { name, text, template: undefined, fault: `${name}: ${template.message}` };
  });

/** Describes each of these labels or annotations that cannot be parsed. */
export const templateFaults = (templates: LabelSet, ruleName: string): readonly string[] =>
  templatesOf(templates, ruleName).flatMap(({ fault }) => fault ?? []);

/** Identifies the query that failed or had no data. */
function originOf({ failure, labels, state }: ConditionResult): LabelSet {
  if (failure !== undefined)
    return withoutEmpty([
      ['datasource_uid', failure.dataSourceUid],
      ['ref_id', failure.refId],
    ]);
  return state === 'NoData'
    ? labels.filter((name) => name === 'datasource_uid' || name === 'ref_id')
    : LabelSet.empty;
}
