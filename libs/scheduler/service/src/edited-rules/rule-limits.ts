/**
 * @module scheduler-service/edited-rules/rule-limits
 *
 * Limits for rules that are written through an API. Rules in files have none.
 *
 * They are checked on the decoded rule, so they apply to each API and to each field that a rule may get. They are
 * checked again when a stored rule is loaded, because another release may have written it, and a rule that stops the
 * process would stop it again after each start. Such a rule is replaced by an empty one that only reports why it is
 * skipped. So the other rules keep their positions in the group, and everything that shows failing rules shows it.
 */
import { AppError, INPUT_LIMITS, orAppError, requireInputLimits, unexpected } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { GrafanaGroup, GrafanaRule, Rule, RuleGroup } from '@tocsin/scheduler-evaluation';
import { formatDuration, MAX_DURATION_MS } from '@tocsin/settings';
import { lengthOfPairs } from '@tocsin/templates';

/** Each alert repeats the labels and annotations of its rule, and each expression runs for all series. */
const RULE_LABELS_MAX = 200;
const QUERIES_MAX = 100;
/** An alert is valid for four intervals. */
const INTERVAL_MAX_MS = 365 * 86_400_000;
/** The rules of a request are checked and loaded in one piece. This is enough for about 3,000 usual ones. */
const REQUEST_CHARACTERS_MAX = 2_000_000;
const SKIPPED_NAME_LENGTH = 200;
const SKIPPED_INTERVAL_MS = 60_000;

type AnyRule = Rule | GrafanaRule;
type Group = RuleGroup | GrafanaGroup;

/** `size` is a result of `requireInputLimits`. Throws AppError `invalid`. */
export function checkRequestSize(field: string, size: number): void {
  if (size > REQUEST_CHARACTERS_MAX)
    throw unexpected(field, `at most ${REQUEST_CHARACTERS_MAX} characters in total`, size);
}

/** Throws AppError `invalid`. */
export function checkRuleLimits(rule: AnyRule): void {
  const error = excessOfRule(rule);
  if (error !== undefined) throw AppError.invalid(`rule ${JSON.stringify(shortName(rule))}: ${error}`);
}

/** Checks the fields of the group itself, but not its rules. Throws AppError `invalid`. */
export function checkGroupLimits(group: Pick<Group, 'name' | 'intervalMs'>): void {
  const { intervalMs, name } = group;
  if (name.length > INPUT_LIMITS.nameCharacters)
    throw unexpected('name', `at most ${INPUT_LIMITS.nameCharacters} characters`, name.length);
  if (intervalMs > INTERVAL_MAX_MS) throw unexpected('interval', 'at most 1y', `${intervalMs / 1000}s`);
  checkFields({ ...group, rules: [] });
}

/** Returns the same group if nothing in it exceeds a limit. */
export function withinRuleLimits<G extends Group>(group: G): G {
  const ofGroup = errorOf(() => checkGroupLimits(group));
  const rules = group.rules.map((rule) => {
    const error = ofGroup === undefined ? excessOfRule(rule) : `group: ${ofGroup}`;
    return error === undefined ? rule : skipped(rule, error);
  });
  if (ofGroup !== undefined) return { ...group, intervalMs: SKIPPED_INTERVAL_MS, rules };
  return rules.every((rule, index) => rule === group.rules[index]) ? group : { ...group, rules };
}

/** All rules are loaded again after each edit. */
const excesses = new WeakMap<AnyRule, string | undefined>();

function excessOfRule(rule: AnyRule): string | undefined {
  if (!excesses.has(rule))
    excesses.set(
      rule,
      errorOf(() => checkRule(rule)),
    );
  return excesses.get(rule);
}

function checkRule(rule: AnyRule): void {
  checkFields(rule);
  checkPairs([...rule.labels.pairs, ...('annotations' in rule ? (rule.annotations?.pairs ?? []) : [])]);
  if ('data' in rule) limit('queries and expressions', rule.data.length, QUERIES_MAX);
}

function checkPairs(pairs: LabelSet['pairs']): void {
  limit('labels and annotations', pairs.length, RULE_LABELS_MAX);
  limit('characters in its labels and annotations', lengthOfPairs(pairs), INPUT_LIMITS.characters);
}

function limit(what: string, found: number, max: number): void {
  if (found > max) throw AppError.invalid(`expected at most ${max} ${what}, found ${found}`);
}

function checkFields(decoded: object): void {
  const entries = Object.entries(decoded).map(([name, value]: [string, unknown]) => [
    name,
    value instanceof LabelSet ? value.toObject() : value,
  ]);
  requireInputLimits(Object.fromEntries(entries));
  checkDurations(decoded);
}

/** The names of all durations end with `Ms`. The model of a query is not decoded, and belongs to its data source. */
function checkDurations(decoded: object): void {
  for (const [name, value] of Object.entries(decoded) as [string, unknown][]) {
    if (value instanceof Object && name !== 'model') checkDurations(value);
    if (typeof value !== 'number' || !name.endsWith('Ms')) continue;
    const field = name.slice(0, -2).replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    if (Math.abs(value) > MAX_DURATION_MS) throw unexpected(field, 'at most 292y', `${value / 1000}s`);
    if (field.endsWith('interval') && value > 0 && value < INPUT_LIMITS.intervalMsMin)
      throw unexpected(field, 'at least 1s', formatDuration(value));
  }
}

/** Labels stay if they can, because they decide who sees the rule. */
const skipped = (rule: AnyRule, error: string): AnyRule => ({
  ...rule,
  name: shortName(rule),
  labels: errorOf(() => checkPairs(rule.labels.pairs)) === undefined ? rule.labels : LabelSet.empty,
  ...('annotations' in rule && { annotations: LabelSet.empty }),
  ...('data' in rule ? { data: [], original: '' } : { expr: '' }),
  skipReason: `the stored rule exceeds a limit, so it is not evaluated; correct or delete it: ${error}`,
});

const shortName = ({ name }: AnyRule): string => name.slice(0, SKIPPED_NAME_LENGTH);

function errorOf(check: () => void): string | undefined {
  const result = orAppError(check);
  return result instanceof AppError ? result.message : undefined;
}
