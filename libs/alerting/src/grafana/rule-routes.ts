/**
 * Routes for rules with their own notification settings, as in Grafana (docs/spec/alertmanager.md 10.3). They match
 * labels that the scheduler adds to the alerts.
 *
 * These routes exist for all receivers, no matter where they were defined, because rules can come from the scheduler's
 * API. They are not part of `routes`, so no tool shows them as if the operator had written them.
 */
import { decodeProvisioningFile, ROUTE_LABELS, routingLabels } from '@tocsin/evaluation';
import type { NotificationSettings } from '@tocsin/evaluation';
import { createMatcher, formatMatchers, goQuote } from '@tocsin/model';
import type { DocNode, VariableLookup } from '@tocsin/settings';
import type { Configuration, RouteNode } from '../configuration.ts';
import { listAt, mapAt } from './nodes.ts';

export interface RuleSettings {
  /** Title of the rule. */
  readonly rule: string;
  readonly settings: NotificationSettings;
}

/** `groups` come from provisioning files. Errors in rules are not reported here, but by the scheduler. */
export function ruleSettingsIn(
  groups: readonly DocNode[],
  variables: VariableLookup,
): readonly RuleSettings[] {
  const [at] = groups;
  if (at === undefined) return [];
  return decodeProvisioningFile(mapAt(at, [['groups', listAt(at, groups)]]), variables).groups.flatMap(
    ({ rules }) =>
      rules.flatMap((rule) =>
        rule.kind === 'grafana-alerting' && rule.notificationSettings !== undefined
          ? [{ rule: rule.name, settings: rule.notificationSettings }]
          : [],
      ),
  );
}

/** An alert whose receiver does not exist gets the receiver of the root. Unknown time intervals are left out. */
export function ruleRoute(
  root: RouteNode,
  receivers: Iterable<string>,
  timeIntervals: ReadonlySet<string>,
  rules: readonly RuleSettings[],
): RouteNode {
  const byReceiver = new Map<string, Map<string, NotificationSettings>>();
  for (const receiver of receivers) byReceiver.set(receiver, new Map());
  for (const { settings } of rules) {
    const hash = new Map(routingLabels(settings)).get(ROUTE_LABELS.settings);
    if (hash !== undefined) byReceiver.get(settings.receiver)?.set(hash, settings);
  }
  const first = childOf(root, ROUTE_LABELS.marker, 'true', { receiver: root.receiver });
  const groupBy = new Set(['grafana_folder', 'alertname']);
  const routes = [...byReceiver].map(([receiver, own]) => {
    const route = childOf(first, ROUTE_LABELS.receiver, receiver, { receiver, groupBy });
    const children = [...own].map(([hash, settings]) =>
      childOf(route, ROUTE_LABELS.settings, hash, optionsOf(settings, route, timeIntervals)),
    );
    return { ...route, routes: children };
  });
  return { ...first, routes };
}

function childOf(
  parent: RouteNode,
  label: string,
  value: string,
  options: Partial<RouteNode> & Pick<RouteNode, 'receiver'>,
): RouteNode {
  const matchers = [createMatcher(label, '=', value)];
  const key = `${parent.key}/${formatMatchers(matchers)}`;
  const { timingSetBy: _, ...inherited } = parent;
  return {
    ...inherited,
    continue: false,
    muteTimeIntervals: [],
    activeTimeIntervals: [],
    ...options,
    id: key,
    key,
    matchers,
    routes: [],
  };
}

function optionsOf(
  settings: NotificationSettings,
  parent: RouteNode,
  timeIntervals: ReadonlySet<string>,
): Partial<RouteNode> & Pick<RouteNode, 'receiver'> {
  const { activeTimeIntervals, groupBy, muteTimeIntervals, receiver } = settings;
  const known = (names: readonly string[]): readonly string[] =>
    names.filter((name) => timeIntervals.has(name));
  const ownGroups = groupBy.includes('...') ? 'all' : new Set(groupBy);
  return {
    receiver,
    groupBy: groupBy.length === 0 ? parent.groupBy : ownGroups,
    groupWaitMs: settings.groupWaitMs ?? parent.groupWaitMs,
    groupIntervalMs: settings.groupIntervalMs ?? parent.groupIntervalMs,
    repeatIntervalMs: settings.repeatIntervalMs ?? parent.repeatIntervalMs,
    muteTimeIntervals: known(muteTimeIntervals),
    activeTimeIntervals: known(activeTimeIntervals),
  };
}

/** Names of the policy trees that rules can choose instead of the default one. */
export const namedPolicies = ({ routes }: RouteNode): readonly string[] =>
  routes.flatMap(({ matchers }) =>
    matchers.flatMap(({ name, value }) => (name === ROUTE_LABELS.policy ? [value] : [])),
  );

/** Settings of rules that name something that does not exist. Grafana refuses such rules. */
export function ruleProblems(
  { receivers, route, timeIntervals }: Configuration,
  rules: readonly RuleSettings[],
): readonly string[] {
  const names = new Set(receivers.map(({ name }) => name));
  const intervals = new Set(timeIntervals.map(({ name }) => name));
  const policies = new Set(namedPolicies(route));
  return rules.flatMap(({ rule, settings }) => {
    const { activeTimeIntervals, muteTimeIntervals, policy, receiver } = settings;
    const at = `rule ${goQuote(rule)}: `;
    if (policy !== undefined)
      return policies.has(policy)
        ? []
        : [`${at}notification policy ${goQuote(policy)} does not exist; the default policy gets its alerts`];
    return [
      ...(names.has(receiver)
        ? []
        : [
            `${at}contact point ${goQuote(receiver)} does not exist; ${goQuote(route.receiver)} gets its alerts`,
          ]),
      ...[...muteTimeIntervals, ...activeTimeIntervals]
        .filter((name) => !intervals.has(name))
        .map((name) => `${at}mute timing ${goQuote(name)} does not exist and is ignored`),
    ];
  });
}
