/**
 * Implements Grafana's provisioning API for rules and groups, with its exports (tests/conformance/spec/rules.md 1.7, 7.4).
 */
import { AppError } from '@tocsin/kernel';
import { encodeProvisioningFile } from '@tocsin/scheduler-evaluation';
import type { GrafanaGroup } from '@tocsin/scheduler-evaluation';
import { formatYaml } from '@tocsin/settings';
import { deleteRules, replaceGroup } from '../edited-rules/rule-edits.ts';
import type { Editor } from '../edited-rules/rule-edits.ts';
import { checkNotProvisioned, grafanaGroups, ruleJson, shownRule, shownRules } from './catalogue.ts';
import { checkRouting } from './check-routing.ts';
import { folderOf, readGroup, readRule } from './grafana-rules-body.ts';
import type { RuleBody } from './grafana-rules-body.ts';
import { changing, READING, TextAnswer } from './route.ts';
import type { Answer, ApiCall, ApiRoute, RuleApiDeps } from './route.ts';

const ROOT = '/api/v1/provisioning';
const GROUP = `${ROOT}/folder/{folderUID}/rule-groups/{group}`;
const PROVENANCE = {
  'X-Disable-Provenance': 'With any value, people can change the rules, too.',
};
const EXPORT = {
  format: 'yaml (the default) or json.',
  download: 'true: as a file.',
};
const NEW_GROUP_INTERVAL_MS = 60_000;

export const provisioningRoutes: readonly ApiRoute[] = [
  {
    ...READING,
    path: `${ROOT}/alert-rules`,
    id: 'getAlertRules',
    summary: 'All rules',
    answer: (_, deps) => shownRules(deps).map((each) => ruleJson(each, 'provisioning', deps.settings.orgId)),
  },
  {
    ...READING,
    path: `${ROOT}/alert-rules/export`,
    id: 'exportAlertRules',
    summary: 'Rules as a provisioning file',
    query: {
      ...EXPORT,
      folderUid: 'Only of this folder. Repeatable.',
      group: 'Only of this group.',
      ruleUid: 'Only this rule.',
    },
    answer: (call, deps) => {
      const folders = call.queries('folderUid');
      const name = call.query('group');
      const uid = call.query('ruleUid');
      return exported(call, deps, (group) => {
        if (folders.length > 0 && !folders.includes(group.folderUid)) return undefined;
        if (name !== '' && group.name !== name) return undefined;
        return uid === '' ? group : only(group, uid);
      });
    },
  },
  {
    method: 'POST',
    path: `${ROOT}/alert-rules`,
    ...changing('rule.save'),
    id: 'postAlertRule',
    summary: 'Creates a rule',
    headers: PROVENANCE,
    body: 'The rule, with folderUID and ruleGroup.',
    status: 201,
    answer: (call, deps) => {
      const given = readRule(call.body(), '', deps);
      if (deps.edited.book.rule(given.rule.uid) !== undefined)
        throw new AppError('conflict', `a rule with uid ${JSON.stringify(given.rule.uid)} already exists`);
      // Version 0 also refuses the rule if another replica has just created it.
      return putRule(call, { ...given, known: new Map([[given.rule.uid, 0], ...given.known]) }, deps);
    },
  },
  {
    ...READING,
    path: `${ROOT}/alert-rules/{uid}/export`,
    id: 'exportAlertRule',
    summary: 'One rule as a provisioning file',
    query: EXPORT,
    answer: (call, deps) => exported(call, deps, (group) => only(group, call.part('uid'))),
  },
  {
    ...READING,
    path: `${ROOT}/alert-rules/{uid}`,
    id: 'getAlertRule',
    summary: 'One rule',
    answer: (call, deps) => ruleJson(shownRule(deps, call.part('uid')), 'provisioning', deps.settings.orgId),
  },
  {
    method: 'PUT',
    path: `${ROOT}/alert-rules/{uid}`,
    ...changing('rule.save'),
    id: 'putAlertRule',
    summary: 'Changes a rule',
    headers: PROVENANCE,
    body: 'The rule. If it contains its version, a newer version is not overwritten.',
    status: 200,
    answer: (call, deps) => {
      const uid = call.part('uid');
      shownRule(deps, uid);
      return putRule(call, readRule(call.body(), uid, deps), deps);
    },
  },
  {
    method: 'DELETE',
    path: `${ROOT}/alert-rules/{uid}`,
    ...changing('rule.delete'),
    id: 'deleteAlertRule',
    summary: 'Deletes a rule, if there is one',
    status: 204,
    answer: async (call, deps) => {
      const uid = call.part('uid');
      checkNotProvisioned(deps, NO_GROUP, [{ uid }]);
      await deps.edited.edit(call.user, (book) => {
        const rule = book.rule(uid);
        return deleteRules(rule === undefined ? [] : [rule], { channel: 'provisioning' });
      });
      return undefined;
    },
  },
  {
    ...READING,
    path: `${GROUP}/export`,
    id: 'exportRuleGroup',
    summary: 'A group as a provisioning file',
    query: EXPORT,
    answer: (call, deps) => exported(call, deps, (group) => (isAsked(call, group) ? group : undefined)),
  },
  {
    ...READING,
    path: GROUP,
    id: 'getRuleGroup',
    summary: 'A group with its rules',
    answer: groupAnswer,
  },
  {
    method: 'PUT',
    path: GROUP,
    ...changing('rule.save'),
    id: 'putRuleGroup',
    summary: 'Replaces all rules of a group',
    headers: PROVENANCE,
    body: 'The group: title, folderUid, interval in seconds, rules.',
    status: 200,
    answer: async (call, deps) => {
      const read = readGroup(call.body(), call.part('folderUID'), 'provisioning', deps);
      const group = { ...read.group, name: call.part('group') };
      checkNotProvisioned(deps, group, group.rules);
      await checkRouting(group.rules, deps);
      await deps.edited.edit(call.user, (book) =>
        replaceGroup(book, group, editorOf(call, group.rules, deps), read.known),
      );
      return groupAnswer(call, deps);
    },
  },
  {
    method: 'DELETE',
    path: GROUP,
    ...changing('rule.delete'),
    id: 'deleteRuleGroup',
    summary: 'Deletes a group',
    status: 204,
    answer: async (call, deps) => {
      checkNotProvisioned(deps, { folderUid: call.part('folderUID'), name: call.part('group') });
      await deps.edited.edit(call.user, (book) =>
        deleteRules(book.rulesOf(call.part('folderUID'), call.part('group')), { channel: 'provisioning' }),
      );
      return undefined;
    },
  },
];

const NO_GROUP = { folderUid: '', name: '' };

const editorOf = (call: ApiCall, written: GrafanaGroup['rules'], { settings }: RuleApiDeps): Editor => ({
  written: new Set(written.map(({ uid }) => uid)),
  channel: 'provisioning',
  provenance: call.header('x-disable-provenance') === '' ? 'api' : '',
  groupRulesMax: settings.groupRulesMax,
});

/** Replaces the rule in its group, or appends it if it is new. */
async function putRule(
  call: ApiCall,
  { groupName, known, rule }: RuleBody,
  deps: RuleApiDeps,
): Promise<Answer> {
  const { folderUid, uid } = rule;
  checkNotProvisioned(deps, { folderUid, name: groupName }, [{ uid }]);
  await checkRouting([rule], deps);
  await deps.edited.edit(call.user, (book) => {
    const group = book.grafanaGroup(folderUid, groupName) ?? {
      folder: folderOf(deps, folderUid),
      folderUid,
      name: groupName,
      intervalMs: NEW_GROUP_INTERVAL_MS,
      rules: [],
    };
    const isThere = group.rules.some((each) => each.uid === uid);
    const rules = isThere
      ? group.rules.map((each) => (each.uid === uid ? rule : each))
      : [...group.rules, rule];
    return replaceGroup(book, { ...group, rules }, editorOf(call, [rule], deps), known);
  });
  return ruleJson(shownRule(deps, uid), 'provisioning', deps.settings.orgId);
}

const isAsked = (call: ApiCall, group: GrafanaGroup): boolean =>
  group.folderUid === call.part('folderUID') && group.name === call.part('group');

function groupAnswer(call: ApiCall, deps: RuleApiDeps): Answer {
  const rules = shownRules(deps).filter(({ group }) => isAsked(call, group));
  const [first] = rules;
  if (first === undefined)
    throw new AppError('not-found', `there is no group ${JSON.stringify(call.part('group'))}`);
  return {
    title: first.group.name,
    folderUid: first.group.folderUid,
    interval: first.group.intervalMs / 1000,
    rules: rules.map((each) => ruleJson(each, 'provisioning', deps.settings.orgId)),
  };
}

function only(group: GrafanaGroup, uid: string): GrafanaGroup | undefined {
  const rules = group.rules.filter((rule) => rule.uid === uid);
  return rules.length === 0 ? undefined : { ...group, rules };
}

/** Throws AppError `not-found` if nothing was selected, or `invalid` for an unknown format. */
export function exported(
  call: ApiCall,
  deps: RuleApiDeps,
  pick: (group: GrafanaGroup) => GrafanaGroup | undefined,
): Answer {
  const groups = grafanaGroups(deps).flatMap((group) => pick(group) ?? []);
  if (groups.length === 0) throw new AppError('not-found', 'there is no such rule');
  return exportOf(call, groups);
}

export function exportOf(call: ApiCall, groups: readonly GrafanaGroup[]): TextAnswer {
  const wanted = call.query('format') || (call.header('accept').includes('json') ? 'json' : 'yaml');
  if (wanted !== 'yaml' && wanted !== 'json')
    throw AppError.invalid(`format: expected yaml or json, found ${JSON.stringify(wanted)}`);
  const file = encodeProvisioningFile(groups);
  const headers: Readonly<Record<string, string>> =
    call.query('download') === 'true'
      ? { 'content-disposition': `attachment; filename="export.${wanted}"` }
      : {};
  return wanted === 'json'
    ? new TextAnswer('application/json', JSON.stringify(file), headers)
    : new TextAnswer('application/yaml', formatYaml(file), headers);
}
