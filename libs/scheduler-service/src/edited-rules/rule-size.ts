/**
 * Limits for a rule that arrives through an API. Each of its alerts repeats its labels and annotations, and each
 * expression runs for all series. Rules in files, and those that are already stored, are not limited.
 */
import type { GrafanaRule, Rule } from '@tocsin/evaluation';
import { AppError } from '@tocsin/kernel';
import { lengthOfPairs } from '@tocsin/templating';

export const RULE_LABELS_MAX = 200;
const TEXT_MAX = 32_768;
const QUERIES_MAX = 100;

/** Throws AppError `invalid`. */
export function checkRuleSize(rule: Rule | GrafanaRule): void {
  const pairs = [...rule.labels.pairs, ...('annotations' in rule ? (rule.annotations?.pairs ?? []) : [])];
  const limit = (what: string, found: number, max: number): void => {
    if (found <= max) return;
    throw AppError.invalid(
      `rule ${JSON.stringify(rule.name)}: expected at most ${max} ${what}, found ${found}`,
    );
  };
  limit('labels and annotations', pairs.length, RULE_LABELS_MAX);
  limit('characters in its labels and annotations', lengthOfPairs(pairs), TEXT_MAX);
  if ('data' in rule) limit('queries and expressions', rule.data.length, QUERIES_MAX);
}
