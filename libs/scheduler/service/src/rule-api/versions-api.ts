/**
 * APIs that only Tocsin has: who changed which field of a rule, restoring versions, and the state of rule
 * files.
 */
import { getRuleFiles, getRuleVersions, restoreRule, type Output, type RuleVersion } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { formatMillis, instantOf } from '@tocsin/model';
import { encodeGrafanaRule } from '@tocsin/scheduler-evaluation';
import type { JsonValue } from '@tocsin/settings';
import { definitionOf, grafanaKey, keyOf } from '../edited-rules/definition.ts';
import type { EditedRule } from '../edited-rules/definition.ts';
import { replaceGroup } from '../edited-rules/rule-edits.ts';
import { findRule } from '../single-rules/find-rule.ts';
import { versionsOfRule, withRuleAt } from '../single-rules/group-rules.ts';
import { saveChanged } from '../single-rules/rule-patch.ts';
import { checkNotProvisioned, ruleJson, shownRule } from './catalogue.ts';
import { checkRouting } from './check-routing.ts';
import { handle, type ApiRoute, type RuleApiDeps } from './route.ts';
import { VERSIONS_MAX } from './ruler-api.ts';

export const versionRoutes: readonly ApiRoute[] = [
  handle(getRuleFiles, (_, { ruleSet }) => {
    const { files, hash, errors } = ruleSet();
    return {
      hash,
      errors,
      files: [...files.values()].map((file) => ({
        file: file.file,
        isBroken: file.errors.length > 0,
        groups: file.groups.length,
        rules: file.groups.reduce((sum, { group }) => sum + group.rules.length, 0),
        errors: file.errors,
        warnings: file.warnings,
      })),
    };
  }),
  handle(getRuleVersions, async ({ uid }, deps) => {
    const versions = await versionsOf(uid, deps);
    return versions.map(({ at, by, fields, isDeleted, version }, index) => ({
      version,
      at: formatMillis(instantOf(at)),
      by,
      isDeleted,
      changes: isDeleted ? [] : changesBetween(versions[index + 1]?.fields ?? {}, fields),
    }));
  }),
  handle(restoreRule, async ({ uid, version: wanted }, deps, { user }) => {
    const found = (await versionsOf(uid, deps)).find(({ version }) => version === (wanted ?? version));
    if (found === undefined) throw new AppError('not-found', `rule ${uid} has no version ${wanted}`);
    return found.restore(user);
  }),
];

type Restored = Promise<Output<typeof restoreRule>>;

interface Version {
  readonly version: number;
  readonly at: number;
  readonly by: string;
  readonly isDeleted: boolean;
  readonly fields: Readonly<Record<string, JsonValue>>;
  readonly restore: (by: string) => Restored;
}

/** Throws AppError `not-found`. */
async function versionsOf(uid: string, deps: RuleApiDeps): Promise<readonly Version[]> {
  const { edited } = deps;
  const found = findRule(uid, deps);
  const group = found?.stored?.definition;
  if (found !== undefined && group?.kind === 'prometheus')
    return versionsOfRule(group, found.position, await edited.versions(keyOf(group), VERSIONS_MAX)).map(
      (row) => ({
        restore: async (by) => ({
          uid: await saveChanged(found, withRuleAt(group, found.position, row.fields), by, deps),
        }),
        ...row,
      }),
    );
  const versions = (await edited.versions(grafanaKey(uid), VERSIONS_MAX)).flatMap(({ text, ...row }) => {
    const definition = definitionOf(text);
    return definition.kind === 'grafana'
      ? [{ fields: fieldsOf(definition), restore: (by: string) => restore(definition, by, deps), ...row }]
      : [];
  });
  if (versions.length === 0)
    throw new AppError('not-found', `there are no versions of a rule with uid ${JSON.stringify(uid)}`);
  return versions;
}

/** Restores the rule at its previous position in its group. */
async function restore(definition: EditedRule, by: string, deps: RuleApiDeps): Restored {
  const { folder, group: name, intervalMs, position, provenance, rule } = definition;
  const { folderUid, uid } = rule;
  checkNotProvisioned(deps, { folderUid, name }, [{ uid }]);
  await checkRouting([rule], deps);
  const channel = provenance === 'converted_prometheus' ? 'import' : 'provisioning';
  await deps.edited.edit(by, (book) => {
    const group = book.grafanaGroup(folderUid, name) ?? { folder, folderUid, name, intervalMs, rules: [] };
    const rules = group.rules.filter((each) => each.uid !== uid).toSpliced(position, 0, rule);
    return replaceGroup(book, { ...group, rules }, { channel, provenance, groupRulesMax: 0 });
  });
  return { ...ruleJson(shownRule(deps, uid), 'provisioning', deps.settings.orgId), uid };
}

function changesBetween(old: Version['fields'], fresh: Version['fields']): RuleVersion['changes'] {
  return [...new Set([...Object.keys(old), ...Object.keys(fresh)])]
    .filter((field) => JSON.stringify(old[field]) !== JSON.stringify(fresh[field]))
    .map((field) => ({
      field,
      ...(old[field] === undefined ? {} : { before: old[field] }),
      ...(fresh[field] === undefined ? {} : { after: fresh[field] }),
    }));
}

const fieldsOf = ({ folder, group, intervalMs, rule }: EditedRule): Readonly<Record<string, JsonValue>> => ({
  folder,
  group,
  interval: intervalMs / 1000,
  ...encodeGrafanaRule(rule, 'file'),
});
