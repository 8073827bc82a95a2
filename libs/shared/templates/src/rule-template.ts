/**
 * Templates for labels and annotations of alerting rules, with the functions, data and variables of Prometheus and
 * vmalert. As in Prometheus, an error at execution becomes the text, so that the alert is still sent. A syntax
 * error is reported when the rule is loaded.
 */
import { AppError } from '@tocsin/kernel';
import { localZone } from '@tocsin/model';
import { duration } from './go-duration.ts';
import { timeOfMs } from './go-time.ts';
import type { TemplateLimits } from './limits.ts';
import type { Labels } from './notification-data.ts';
import {
  hostFunctions,
  mapOfStrings,
  PROMETHEUS_FUNCTIONS,
  type TemplateSample,
} from './prometheus-functions.ts';
import { BUDGET_SPENT, type TemplateBudget } from './template-budget.ts';
import { parseTemplate, type Template } from './template.ts';
import { GoInt, GoStruct, UINT64, type GoType, type Value } from './values.ts';

export interface RuleTemplateData {
  /** Labels of the series, without those of the rule and `alertname`. */
  readonly labels: Labels;
  readonly value: number;
  readonly externalLabels: Labels;
  /** URL under which users reach the scheduler. `pathPrefix` returns its path. */
  readonly externalURL: string;
  /** Only called by templates that use a variable of vmalert. */
  readonly rule?: () => RuleFacts;
}

/** What templates of vmalert can say about their rule and alert. */
interface RuleFacts {
  readonly expr: string;
  readonly forMs: number;
  /** Since when the alert has been pending or firing, in milliseconds since the epoch. */
  readonly activeAt: number;
  /** Both are 16 hexadecimal digits. */
  readonly alertId: string;
  readonly groupId: string;
}

interface RuleTemplateOptions {
  /** Evaluation time in milliseconds since the epoch. */
  readonly now: number;
  /** Returns the result of a PromQL expression or throws `AppError`. If absent, templates that call `query` fail. */
  readonly query?: ((expression: string) => readonly TemplateSample[]) | undefined;
  readonly budget?: TemplateBudget | undefined;
}

export interface Expansion {
  /** If there is an error, this text contains it. */
  readonly text: string;
  readonly error?: AppError;
}

/** Results of earlier queries. If the result is an error, `query` fails with it. */
export type KnownQueries = ReadonlyMap<string, readonly TemplateSample[] | AppError>;

interface QueryingExpansion extends Expansion {
  /** Expressions without a known result. Run them and expand again. The text is complete when this list is empty. */
  readonly missing: readonly string[];
}

/** Limits for a label or annotation, which is part of every notification. */
export const RULE_TEMPLATE_LIMITS: Partial<TemplateLimits> = { maxOutput: 1024 * 1024, maxSteps: 200_000 };

// As in Prometheus, offsets in error texts are counted from the beginning of the prologue.
const PROLOGUE =
  '{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}{{$externalURL := .ExternalURL}}{{$value := .Value}}';

const NO_SAMPLES: readonly TemplateSample[] = [];

const DATA: GoType = {
  name: 'struct { Labels map[string]string; ExternalLabels map[string]string; ExternalURL string; Value interface {} }',
  kind: 'struct',
};

/** Only templates that use these variables get them, so that the offsets in the errors of all others stay the same. */
const VMALERT_FIELDS = ['Expr', 'For', 'ActiveAt', 'AlertID', 'GroupID', 'Type', 'IsPartial'] as const;
const VMALERT_PROLOGUE = VMALERT_FIELDS.map((field) => {
  const variable = `${field.charAt(0).toLowerCase()}${field.slice(1)}`;
  return `{{$${variable} := .${field}}}`;
}).join('');
const VMALERT_VARIABLE =
  /(?:\$(?:expr|for|activeAt|alertID|groupID|type|isPartial)|\.(?:Expr|For|ActiveAt|AlertID|GroupID|Type|IsPartial))\b/;

/** A parsed label or annotation, which is expanded for every alert. */
export class RuleTemplate {
  // Undefined for plain text.
  readonly #template: Template | undefined;
  readonly #text: string;
  readonly #name: string;
  /** False if the text certainly contains no query. */
  readonly mayQuery: boolean;
  readonly #usesRule: boolean;

  /** Throws `AppError` (invalid) with name and line for an unknown function or variable, or invalid syntax. */
  constructor(text: string, alertName = '') {
    this.#text = text;
    this.#name = `__alert_${alertName}`;
    const isPlain = !text.includes('{{');
    this.#usesRule = !isPlain && VMALERT_VARIABLE.test(text);
    const prologue = this.#usesRule ? PROLOGUE + VMALERT_PROLOGUE : PROLOGUE;
    this.#template = isPlain ? undefined : parseTemplate(this.#name, prologue + text, PROMETHEUS_FUNCTIONS);
    this.mayQuery = !isPlain && text.includes('query');
  }

  /** Errors in the template or its data are returned, not thrown. */
  expand(data: RuleTemplateData, options: RuleTemplateOptions): Expansion {
    if (this.#template === undefined) return { text: this.#text };
    try {
      const text = this.#template.execute(dataValue(data, this.#usesRule ? data.rule?.() : undefined), {
        now: options.now,
        budget: options.budget,
        functions: hostFunctions({ externalURL: data.externalURL, query: options.query }),
        limits: RULE_TEMPLATE_LIMITS,
      });
      return { text };
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      const text = errorText(`error executing template ${this.#name}: ${thrown.message}`);
      const { budget } = options;
      if (budget === undefined) return { text, error: thrown };
      // The place at which a limit is reached depends on the data, and must not change the labels of an alert.
      if (thrown.code === 'limit' || text.length > budget.text)
        return { text: OVER_BUDGET.text, error: thrown };
      budget.charge(0, text.length);
      return { text, error: thrown };
    }
  }

  /**
   * Expands the template with known query results, for data sources that take time to answer. Missing results are
   * treated as empty and listed. So the next call may list more of them.
   */
  expandKnowing(
    data: RuleTemplateData,
    options: RuleTemplateOptions,
    known: KnownQueries,
  ): QueryingExpansion {
    if (options.budget?.isSpent === true && this.#template !== undefined) return OVER_BUDGET;
    const missing = new Set<string>();
    const query = (expression: string): readonly TemplateSample[] => {
      const result = known.get(expression);
      if (result instanceof AppError) throw result;
      if (result === undefined) missing.add(expression);
      return result ?? NO_SAMPLES;
    };
    return { ...this.expand(data, { ...options, query }), missing: [...missing] };
  }
}

const errorText = (message: string): string => `<error expanding template: ${message}>`;

const OVER_BUDGET: QueryingExpansion = {
  text: errorText(BUDGET_SPENT.message),
  error: BUDGET_SPENT,
  missing: [],
};

function dataValue(data: RuleTemplateData, rule: RuleFacts | undefined): GoStruct {
  return new GoStruct(
    DATA,
    new Map<string, Value>([
      ['Labels', mapOfStrings(data.labels)],
      ['ExternalLabels', mapOfStrings(data.externalLabels)],
      ['ExternalURL', data.externalURL],
      ['Value', data.value],
      ...(rule === undefined ? [] : vmalertValues(rule)),
    ]),
  );
}

const vmalertValues = (rule: RuleFacts): readonly (readonly [(typeof VMALERT_FIELDS)[number], Value])[] => [
  ['Expr', rule.expr],
  ['For', duration(BigInt(rule.forMs) * 1_000_000n)],
  ['ActiveAt', timeOfMs(rule.activeAt, localZone())],
  ['AlertID', new GoInt(UINT64, BigInt(`0x${rule.alertId}`))],
  ['GroupID', new GoInt(UINT64, BigInt(`0x${rule.groupId}`))],
  ['Type', 'prometheus'],
  ['IsPartial', false],
];

/** Checks a template when a rule is loaded. Throws `AppError` (invalid) if it cannot be parsed. */
export function checkRuleTemplate(text: string, alertName = ''): void {
  // The constructor throws for invalid templates.
  void new RuleTemplate(text, alertName);
}
