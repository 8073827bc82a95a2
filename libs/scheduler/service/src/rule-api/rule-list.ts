/**
 * @module scheduler-service/rule-api/rule-list
 *
 * Lists Grafana rules and their states for Grafana's own list of rules (tests/conformance/spec/rules.md 7.2). The format
 * is that of Prometheus with additional fields and filters.
 */
import { AppError, parseJson } from '@tocsin/kernel';
import { createMatcher } from '@tocsin/model';
import type { Matcher } from '@tocsin/model';
import type { GrafanaRule } from '@tocsin/scheduler-evaluation';
import { compareUtf8, encodeBase64, encodeUtf8 } from '@tocsin/wire';
import type { ShownAlert, ShownRule } from '../rules/rule-runner.ts';
import { alertsJson, rulesJson } from '../rules-json.ts';
import type { PageGroup, RulesPage } from '../rules-query.ts';
import { shownRules } from './catalogue.ts';
import { READING, TextAnswer } from './route.ts';
import type { ApiCall, ApiRoute, RuleApiDeps } from './route.ts';

const ROOT = '/api/prometheus/grafana/api/v1';

export const listRoutes: readonly ApiRoute[] = [
  {
    ...READING,
    path: `${ROOT}/rules`,
    scope: 'checked',
    id: 'getGrafanaRules',
    summary: "Rules of Grafana's model with their states and alerts",
    query: {
      dashboard_uid: 'Only rules of this dashboard.',
      panel_id: 'Only rules of this panel; needs dashboard_uid.',
      folder_uid: 'Only rules of this folder.',
      rule_group: 'Only groups of this name. Repeatable.',
      rule_name: 'Only rules of this title. Repeatable.',
      receiver_name: 'Only rules whose own notification settings contain this receiver.',
      state: 'normal, alerting, pending, recovering, nodata or error. Repeatable.',
      health: 'ok, error, nodata or unknown. Repeatable.',
      matcher: 'Only alerts with such a label: {"name","value","isRegex","isEqual"}. Repeatable.',
      limit_rules: 'Maximum number of rules in each group.',
      limit_alerts: 'Maximum number of alerts of each rule, the most important ones first.',
      group_limit: 'Groups per page; -1 for all.',
      group_next_token: 'Token from the previous page.',
    },
    answer: (call, deps) => new TextAnswer('application/json', listOf(call, deps)),
  },
  {
    ...READING,
    path: `${ROOT}/alerts`,
    scope: 'checked',
    id: 'getGrafanaAlerts',
    summary: "Alerts of rules of Grafana's model",
    answer: (_, { groups }) =>
      new TextAnswer(
        'application/json',
        alertsJson(groups.filter(({ runners }) => runners.some(({ rule }) => isGrafanaRule(rule)))),
      ),
  },
];

const isGrafanaRule = (rule: ShownRule['rule']): rule is GrafanaRule => 'uid' in rule;

/** Sorted by importance, most important first. */
const ALERT_STATES = ['alerting', 'pending', 'recovering', 'error', 'nodata', 'normal'] as const;
type AlertState = (typeof ALERT_STATES)[number];
const STATE_NAMES: ReadonlyMap<string, AlertState> = new Map([
  ['inactive', 'normal'],
  ['firing', 'alerting'],
]);
const HEALTHS = ['ok', 'error', 'nodata', 'unknown'] as const;

/** Throws AppError `invalid` for an invalid parameter. */
function listOf(call: ApiCall, deps: RuleApiDeps): AsyncIterable<string> {
  const states = new Set(
    call.queries('state').map((name) => oneOf('state', ALERT_STATES, STATE_NAMES.get(name) ?? name)),
  );
  const matchers = call.queries('matcher').map(matcherOf);
  const alertsMax = countOf(call, 'limit_alerts');
  const isWanted = ruleFilter(call, states);
  const rulesMax = countOf(call, 'limit_rules');
  const groupNames = new Set(call.queries('rule_group'));
  const groups = deps.groups
    .filter(({ name }) => groupNames.size === 0 || groupNames.has(name))
    .flatMap((group): readonly PageGroup[] => {
      const rules = group.runners.filter(({ rule }) => isGrafanaRule(rule)).filter(isWanted);
      return rules.length === 0 ? [] : [{ group, rules: rules.slice(0, rulesMax) }];
    })
    .toSorted((a, b) => compareUtf8(a.group.file, b.group.file) || compareUtf8(a.group.name, b.group.name));
  const page = pageOf(groups, call);
  const provenances = new Map(shownRules(deps).map(({ provenance, rule }) => [rule.uid, provenance]));
  const alertsOf = (rule: ShownRule): readonly ShownAlert[] =>
    [...rule.alerts()].filter(
      (alert) =>
        (states.size === 0 || states.has(stateOf(alert))) &&
        matchers.every((matcher) => matcher.matches(alert.labels.get(matcher.name) ?? '')),
    );
  return rulesJson(page, {
    alertsOf: (rule) => alertsOf(rule).toSorted(byImportance).slice(0, alertsMax),
    ofGroup: ({ rules: [first], rules }) => ({
      folderUid: first !== undefined && isGrafanaRule(first.rule) ? first.rule.folderUid : '',
      totals: totalsOf(rules.map(({ state }) => state)),
    }),
    ofRule: (shown) => {
      const { rule } = shown;
      if (!isGrafanaRule(rule)) return {};
      return {
        uid: rule.uid,
        folderUid: rule.folderUid,
        isPaused: rule.isPaused,
        provenance: provenances.get(rule.uid) ?? '',
        queriedDatasourceUIDs: [...new Set(rule.data.map(({ dataSourceUid }) => dataSourceUid))].filter(
          (uid) => uid !== '__expr__',
        ),
        totals: totalsOf([...shown.alerts()].map(stateOf)),
        totalsFiltered: totalsOf(alertsOf(shown).map(stateOf)),
      };
    },
    ...(call.query('group_limit') === ''
      ? {
          ofAll: () => ({
            totals: totalsOf(page.groups.flatMap(({ rules }) => rules.map(({ state }) => state))),
          }),
        }
      : {}),
  });
}

function ruleFilter(call: ApiCall, states: ReadonlySet<AlertState>): (shown: ShownRule) => boolean {
  const dashboardUid = call.query('dashboard_uid');
  const panelId = call.query('panel_id');
  if (panelId !== '' && dashboardUid === '') throw AppError.invalid('panel_id: requires dashboard_uid');
  const folderUid = call.query('folder_uid');
  const names = new Set(call.queries('rule_name'));
  const receiver = call.query('receiver_name');
  const healths = new Set(call.queries('health').map((name) => oneOf('health', HEALTHS, name)));
  return ({ rule, state, status }) => {
    if (!isGrafanaRule(rule)) return false;
    if (folderUid !== '' && rule.folderUid !== folderUid) return false;
    if (names.size > 0 && !names.has(rule.name)) return false;
    if (healths.size > 0 && !healths.has(status.health === 'err' ? 'error' : status.health)) return false;
    if (states.size > 0 && !states.has(STATE_NAMES.get(state) ?? oneOf('state', ALERT_STATES, state)))
      return false;
    if (dashboardUid === '' && receiver === '') return true;
    if (rule.kind !== 'grafana-alerting') return false;
    if (receiver !== '' && rule.notificationSettings?.receiver !== receiver) return false;
    if (dashboardUid !== '' && rule.dashboardUid !== dashboardUid) return false;
    return panelId === '' || String(rule.panelId) === panelId;
  };
}

/** Throws AppError `invalid`. */
function pageOf(groups: readonly PageGroup[], call: ApiCall): RulesPage {
  const limit = countOf(call, 'group_limit');
  const token = call.query('group_next_token');
  const from = token === '' ? 0 : groups.findIndex((each) => tokenOf(each) === token);
  if (from === -1)
    throw AppError.invalid(
      `group_next_token: expected a token from a previous page, found ${JSON.stringify(token)}`,
    );
  const next = groups[from + (limit ?? groups.length)];
  return {
    groups: groups.slice(from, limit === undefined ? undefined : from + limit),
    nextToken: next === undefined || limit === 0 ? undefined : tokenOf(next),
  };
}

const tokenOf = ({ group }: PageGroup): string =>
  encodeBase64(encodeUtf8(`${group.file}/${group.name}`), 'url');

/** Returns undefined if there is no limit. Throws AppError `invalid`. */
function countOf(call: ApiCall, name: string): number | undefined {
  const text = call.query(name);
  if (text === '' || text === '-1') return undefined;
  if (!/^\d{1,9}$/.test(text))
    throw AppError.invalid(`${name}: expected a whole number, found ${JSON.stringify(text)}`);
  return Number(text);
}

function oneOf<T extends string>(name: string, known: readonly T[], text: string): T {
  const found = known.find((each) => each === text);
  if (found === undefined)
    throw AppError.invalid(`${name}: expected one of ${known.join(', ')}, found ${JSON.stringify(text)}`);
  return found;
}

function matcherOf(text: string): Matcher {
  const bad = (): AppError =>
    AppError.invalid(
      `matcher: expected {"name":…,"value":…,"isRegex":…,"isEqual":…}, found ${JSON.stringify(text)}`,
    );
  const given = parseJson(text) as Readonly<Record<string, unknown>> | null | undefined;
  const { name, value, isRegex, isEqual } = given ?? {};
  if (typeof name !== 'string' || typeof value !== 'string') throw bad();
  return createMatcher(name, MATCH_TYPES[isEqual === false ? 1 : 0][isRegex === true ? 1 : 0], value);
}

/** The first index is 1 for negated matchers, the second for regular expressions. */
const MATCH_TYPES = [
  ['=', '=~'],
  ['!=', '!~'],
] as const;

/** Ignores the reason, so `Alerting (NoData)` counts as alerting. */
function stateOf({ state }: ShownAlert): AlertState {
  const name = (state.split(' ')[0] ?? '').toLowerCase();
  return ALERT_STATES.find((each) => each === name) ?? 'normal';
}

const byImportance = (a: ShownAlert, b: ShownAlert): number =>
  ALERT_STATES.indexOf(stateOf(a)) - ALERT_STATES.indexOf(stateOf(b)) ||
  a.activeAt - b.activeAt ||
  compareUtf8(a.labels.json, b.labels.json);

function totalsOf(states: readonly string[]): Readonly<Record<string, number>> {
  const totals: Record<string, number> = {};
  for (const state of states) totals[state] = (totals[state] ?? 0) + 1;
  return totals;
}
