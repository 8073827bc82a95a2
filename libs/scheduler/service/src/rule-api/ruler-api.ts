/** Implements Grafana's ruler API, which its rule editor uses (tests/conformance/spec/rules.md 7.3). */
import { append, AppError } from '@tocsin/kernel';
import { encodeGrafanaGroup } from '@tocsin/scheduler-evaluation';
import type { JsonValue } from '@tocsin/settings';
import { definitionOf, grafanaKey, type Definition } from '../edited-rules/definition.ts';
import type { Versioned } from '../edited-rules/rule-book.ts';
import { deleteRules, replaceGroup } from '../edited-rules/rule-edits.ts';
import { checkNotProvisioned, ruleJson, shownRule, shownRules } from './catalogue.ts';
import type { ShownDefinition } from './catalogue.ts';
import { checkRouting } from './check-routing.ts';
import { readGroup } from './grafana-rules-body.ts';
import { exported, exportOf } from './provisioning-api.ts';
import { changing, READING, type Answer, type ApiCall, type ApiRoute, type RuleApiDeps } from './route.ts';

const ROOT = '/api/ruler/grafana/api/v1';
/** Maximum number of versions in an answer. */
export const VERSIONS_MAX = 1_000;

export const rulerRoutes: readonly ApiRoute[] = [
  {
    ...READING,
    path: `${ROOT}/rules`,
    id: 'getRulerRules',
    summary: 'All groups, by folder',
    query: {
      dashboard_uid: 'Only rules of this dashboard.',
      panel_id: 'Only rules of this panel; needs dashboard_uid.',
      deleted: 'true: rules that were deleted within the last 30 days.',
    },
    answer: (call, deps) => {
      if (call.query('deleted') === 'true') return deletedRules(deps);
      const dashboardUid = call.query('dashboard_uid');
      const panelId = call.query('panel_id');
      if (panelId !== '' && dashboardUid === '') throw AppError.invalid('panel_id: requires dashboard_uid');
      return foldersOf(deps, ({ rule }) => {
        if (dashboardUid === '') return true;
        const isThere = rule.kind === 'grafana-alerting' && rule.dashboardUid === dashboardUid;
        return isThere && (panelId === '' || String(rule.panelId) === panelId);
      });
    },
  },
  {
    ...READING,
    path: `${ROOT}/export/rules`,
    id: 'exportRulerRules',
    summary: 'All rules as a provisioning file',
    query: { format: 'yaml (the default) or json.', download: 'true: as a file.' },
    answer: (call, deps) => exported(call, deps, (group) => group),
  },
  {
    method: 'POST',
    path: `${ROOT}/rules/{folderUID}/export`,
    ...changing('rule.save'),
    id: 'exportUnsavedGroup',
    summary: 'Exports an unsaved group as a provisioning file',
    query: { format: 'yaml (the default) or json.', download: 'true: as a file.' },
    body: 'The group: name, interval, rules.',
    status: 200,
    answer: (call, deps) =>
      exportOf(call, [readGroup(call.body(), call.part('folderUID'), 'ruler', deps).group]),
  },
  {
    ...READING,
    path: `${ROOT}/rule/{uid}/versions`,
    id: 'getRulerRuleVersions',
    summary: 'All versions of a rule, the newest first',
    answer: async (call, deps) => {
      const versions = await deps.edited.versions(grafanaKey(call.part('uid')), VERSIONS_MAX);
      if (versions.length === 0) shownRule(deps, call.part('uid'));
      return versions.flatMap(({ text, ...row }) =>
        versionJson({ ...row, definition: definitionOf(text) }, deps),
      );
    },
  },
  {
    ...READING,
    path: `${ROOT}/rule/{uid}`,
    id: 'getRulerRule',
    summary: 'One rule',
    answer: (call, deps) => ruleJson(shownRule(deps, call.part('uid')), 'ruler', deps.settings.orgId),
  },
  {
    ...READING,
    path: `${ROOT}/rules/{folderUID}/{group}`,
    id: 'getRulerGroup',
    summary: 'One group',
    status: 202,
    answer: (call, deps) => {
      const [group] = Object.values(foldersOf(deps, (shown) => isAsked(call, shown))).flat();
      if (group === undefined)
        throw new AppError('not-found', `there is no group ${JSON.stringify(call.part('group'))}`);
      return group;
    },
  },
  {
    ...READING,
    path: `${ROOT}/rules/{folderUID}`,
    id: 'getRulerFolder',
    summary: 'The groups of a folder',
    status: 202,
    answer: (call, deps) => foldersOf(deps, (shown) => isAsked(call, shown)),
  },
  {
    method: 'POST',
    path: `${ROOT}/rules/{folderUID}`,
    ...changing('rule.save'),
    id: 'postRulerGroup',
    summary: 'Replaces all rules of a group',
    body: 'The group: name, interval, rules. Fields that are missing in an existing rule keep their values. If a rule contains its version, newer versions are not overwritten.',
    status: 202,
    answer: async (call, deps) => {
      const { group, known } = readGroup(call.body(), call.part('folderUID'), 'ruler', deps);
      checkNotProvisioned(deps, group, group.rules);
      await checkRouting(group.rules, deps);
      const { groupRulesMax } = deps.settings;
      const { changes, created, deleted, updated } = await deps.edited.edit(call.user, (book) =>
        replaceGroup(book, group, { channel: 'ruler', provenance: '', groupRulesMax }, known),
      );
      if (changes.length === 0) return { message: 'no changes detected in the rule group' };
      return { message: 'rule group updated successfully', created, updated, deleted };
    },
  },
  ...['', '/{group}'].map((rest): ApiRoute => ({
    method: 'DELETE',
    path: `${ROOT}/rules/{folderUID}${rest}`,
    ...changing('rule.delete'),
    id: rest === '' ? 'deleteRulerFolder' : 'deleteRulerGroup',
    summary: rest === '' ? 'Deletes all groups of a folder' : 'Deletes a group',
    status: 202,
    answer: deleteGroups,
  })),
];

async function deleteGroups(call: ApiCall, deps: RuleApiDeps): Promise<Answer> {
  const asked = shownRules(deps).filter((shown) => isAsked(call, shown));
  if (asked.length === 0) throw new AppError('not-found', 'there are no such rules');
  for (const { group } of asked) checkNotProvisioned(deps, group);
  await deps.edited.edit(call.user, (book) =>
    deleteRules(
      book.rules.filter(({ definition }) =>
        isAsked(call, { group: { folderUid: definition.rule.folderUid, name: definition.group } }),
      ),
      { channel: 'ruler' },
    ),
  );
  return { message: 'rules deleted' };
}

function isAsked(
  call: ApiCall,
  { group }: { readonly group: Pick<ShownDefinition['group'], 'folderUid' | 'name'> },
): boolean {
  const name = call.part('group');
  return group.folderUid === call.part('folderUID') && (name === '' || group.name === name);
}

type Folders = Readonly<Record<string, readonly Readonly<Record<string, JsonValue>>[]>>;

function foldersOf(deps: RuleApiDeps, isWanted: (shown: ShownDefinition) => boolean): Folders {
  const groups = new Map<ShownDefinition['group'], ShownDefinition[]>();
  for (const shown of shownRules(deps).filter(isWanted)) append(groups, shown.group, shown);
  const folders = new Map<string, Readonly<Record<string, JsonValue>>[]>();
  for (const [group, members] of groups) {
    append(folders, group.folder, {
      ...encodeGrafanaGroup({ ...group, rules: [] }, 'ruler'),
      rules: members.map((each) => ruleJson(each, 'ruler', deps.settings.orgId)),
    });
  }
  return Object.fromEntries(folders);
}

/** Like in Grafana, deleted rules are in one group without a name, in a folder without a name. */
const deletedRules = (deps: RuleApiDeps): Folders => ({
  '': [{ name: '', rules: deps.edited.book.deleted.flatMap((each) => versionJson(each, deps)) }],
});

/** Formats a stored version on its own, because its group may no longer exist. Other definitions are left out. */
function versionJson(
  { at, by, definition, version }: Versioned<Definition>,
  { settings }: RuleApiDeps,
): Folders[string] {
  if (definition.kind !== 'grafana') return [];
  const { folder, group: name, intervalMs, provenance, rule } = definition;
  const group = { folder, folderUid: rule.folderUid, name, intervalMs, rules: [rule] };
  return [ruleJson({ rule, group, provenance, version, at, by }, 'ruler', settings.orgId)];
}
