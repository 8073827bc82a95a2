/**
 * @module scheduler-service/rules-query
 *
 * Selects the groups and rules that `GET /api/v1/rules` returns: filters and pages (tests/conformance/spec/rules.md 7.1).
 * The error messages are copied from Prometheus, because tools match on them.
 */
import { AppError, messageOf } from '@tocsin/kernel';
import type { HttpRequest } from '@tocsin/kernel';
import { goQuote, sharePatternBudget } from '@tocsin/model';
import { parseMatchers } from '@tocsin/scheduler-evaluation';
import type { LabelTest } from '@tocsin/scheduler-evaluation';
import { compareUtf8, encodeUtf8, sha1Hex } from '@tocsin/wire';
import type { ShownGroup } from './rules/group-runner.ts';
import { isAlerting } from './rules/rule-runner.ts';
import type { ShownRule } from './rules/rule-runner.ts';

interface RulesQuery {
  readonly type: 'alerting' | 'recording' | undefined;
  /** Empty sets match everything. */
  readonly ruleNames: ReadonlySet<string>;
  readonly groupNames: ReadonlySet<string>;
  readonly files: ReadonlySet<string>;
  /** The labels of a rule must satisfy all tests in one of these lists. */
  readonly matches: readonly (readonly LabelTest[])[];
  readonly isWithoutAlerts: boolean;
  /** Groups per page; undefined for all. */
  readonly groupLimit: number | undefined;
  /** '' for the first page. */
  readonly token: string;
}

/** Maximum number of values of one parameter. */
const LIST_MAX = 1_000;

/** Throws AppError `invalid` with the message of Prometheus. */
export function parseRulesQuery(request: Pick<HttpRequest, 'query'>): RulesQuery {
  const all = (name: string): readonly string[] => {
    const values = request.query.filter(([key]) => key === name).map(([, value]) => value);
    if (values.length > LIST_MAX)
      throw badParameter(name, `expected at most ${LIST_MAX} values, found ${values.length}`);
    return values;
  };
  const first = (name: string): string => all(name)[0] ?? '';
  const groupLimit = groupLimitOf(first('group_limit'), first('group_next_token'));
  return {
    type: typeOf(first('type')),
    ruleNames: new Set(all('rule_name[]')),
    groupNames: new Set(all('rule_group[]')),
    files: new Set(all('file[]')),
    matches: sharePatternBudget(() => all('match[]').map(matchOf)),
    isWithoutAlerts: booleanOf('exclude_alerts', first('exclude_alerts')),
    groupLimit,
    token: first('group_next_token'),
  };
}

export interface PageGroup {
  readonly group: ShownGroup;
  readonly rules: readonly ShownRule[];
}

export interface RulesPage {
  readonly groups: readonly PageGroup[];
  /** Undefined on the last page. */
  readonly nextToken: string | undefined;
}

/**
 * Returns groups sorted by file and name, without those that have no matching rules. Throws AppError
 * `invalid` for an unknown token.
 */
export function selectRules(all: readonly ShownGroup[], query: RulesQuery): RulesPage {
  const sorted = all
    .filter(({ file, name }) => passes(query.groupNames, name) && passes(query.files, file))
    .toSorted((a, b) => compareUtf8(a.file, b.file) || compareUtf8(a.name, b.name));
  const from = query.token === '' ? 0 : sorted.findIndex((group) => tokenOf(group) === query.token);
  if (from === -1) {
    throw badParameter(
      'group_next_token',
      `invalid group_next_token '${query.token}'. were rule groups changed?`,
    );
  }
  const groups: PageGroup[] = [];
  for (const group of sorted.slice(from)) {
    const rules = group.runners.filter((runner) => isWanted(runner, query));
    if (rules.length === 0) continue;
    if (groups.length === query.groupLimit) return { groups, nextToken: tokenOf(group) };
    groups.push({ group, rules });
  }
  return { groups, nextToken: undefined };
}

function isWanted({ rule }: ShownRule, query: RulesQuery): boolean {
  if (query.type !== undefined && isAlerting(rule) !== (query.type === 'alerting')) return false;
  if (!passes(query.ruleNames, rule.name)) return false;
  if (query.matches.length === 0) return true;
  return query.matches.some((tests) => tests.every((test) => test.matches(rule.labels.get(test.name) ?? '')));
}

const passes = (wanted: ReadonlySet<string>, name: string): boolean => wanted.size === 0 || wanted.has(name);

const tokenOf = ({ key }: ShownGroup): string => sha1Hex(encodeUtf8(key));

function typeOf(text: string): RulesQuery['type'] {
  switch (text.toLowerCase()) {
    case '':
      return undefined;
    case 'alert':
      return 'alerting';
    case 'record':
      return 'recording';
    default:
      throw badParameter('type', `not supported value ${goQuote(text.toLowerCase())}`);
  }
}

function groupLimitOf(text: string, token: string): number | undefined {
  if (text === '') {
    if (token === '') return undefined;
    throw badParameter(
      'group_next_token',
      'group_limit needs to be present in order to paginate over the groups',
    );
  }
  if (!/^[+-]?\d{1,10}$/.test(text)) {
    throw badParameter(
      'group_limit',
      `group_limit needs to be a valid number: strconv.ParseInt: parsing ${goQuote(text)}: invalid syntax`,
    );
  }
  const limit = Number(text);
  if (limit <= 0) throw badParameter('group_limit', 'group_limit needs to be greater than 0');
  return limit;
}

function matchOf(text: string): readonly LabelTest[] {
  try {
    return parseMatchers(text);
  } catch (cause) {
    throw badParameter('match[]', messageOf(cause));
  }
}

const TRUES: ReadonlySet<string> = new Set(['1', 't', 'T', 'true', 'TRUE', 'True']);
const FALSES: ReadonlySet<string> = new Set(['', '0', 'f', 'F', 'false', 'FALSE', 'False']);

function booleanOf(name: string, text: string): boolean {
  if (TRUES.has(text)) return true;
  if (FALSES.has(text)) return false;
  throw badParameter(
    name,
    `error converting ${name}: strconv.ParseBool: parsing ${goQuote(text)}: invalid syntax`,
  );
}

const badParameter = (name: string, message: string): AppError =>
  AppError.invalid(`invalid parameter "${name}": ${message}`);
