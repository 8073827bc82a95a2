/**
 * @module scheduler-evaluation/grafana/provisioning-file
 *
 * Reads the rules in files from the folder `provisioning/alerting` of Grafana (tests/conformance/spec/rules.md 1.7). Other
 * sections, such as contact points, are read by the alertmanager.
 */
import { fieldAt, unknownSections, orgIdOf, interpolated, withValues, escaped } from '@tocsin/config-files';
import { Field, DocumentErrors } from '@tocsin/settings';
import type { DocEntry, DocNode, JsonValue, DocumentError, VariableLookup } from '@tocsin/settings';
import type { GrafanaGroup } from './rule.ts';
import { encodeGrafanaGroup } from './rule-encoder.ts';
import { decodeGrafanaGroup, folderUidOf } from './rule-decoder.ts';

export interface ProvisionedRules {
  readonly groups: readonly (GrafanaGroup & { readonly orgId: number })[];
  readonly deleted: readonly { readonly orgId: number; readonly uid: string }[];
  /** Groups and rules with errors are left out. */
  readonly errors: readonly DocumentError[];
  /** UIDs of the rules that were left out. */
  readonly brokenUids: ReadonlySet<string>;
  /** Groups that were left out, as `folder UID;name`. */
  readonly brokenGroups: ReadonlySet<string>;
  readonly warnings: readonly DocumentError[];
}

/** Never throws. */
export function decodeProvisioningFile(root: DocNode, variables: VariableLookup): ProvisionedRules {
  const errors = new DocumentErrors();
  const warnings = new DocumentErrors();
  const brokenUids = new Set<string>();
  const brokenGroups = new Set<string>();
  const file = Field.root(root, errors);
  const expanded = ({ node, path }: Field, section: string): Field =>
    new Field(interpolated(node, section, variables, errors), path, errors);
  // Rules are expanded one by one, so that an error concerns only one of them.
  const expandedExceptRules = ({ key, value }: DocEntry): DocNode =>
    key === 'rules' ? value : interpolated(value, `groups.${key}`, variables, errors);
  warnings.list.push(...unknownSections(file));
  const groups = (fieldAt(file, 'groups')?.items() ?? []).flatMap((given) => {
    const each = new Field(withValues(given.node, expandedExceptRules), given.path, errors);
    const folder = fieldAt(each, 'folder');
    const path = folder?.string() ?? '';
    const hasFolder = path.trim() !== '';
    if (!hasFolder) (folder ?? each).fail('expected a folder that is not empty');
    // The decoder reports the fields that have not been read by then.
    each.at('orgId');
    const group = decodeGrafanaGroup(each, path, {
      format: 'file',
      folderUid: folderUidOf(path),
      warnings,
      brokenUids,
      expand: (rule) => expanded(rule, 'groups.rules'),
    });
    if (group === undefined)
      brokenGroups.add(`${folderUidOf(path)};${fieldAt(each, 'name')?.string() ?? ''}`);
    return group === undefined || !hasFolder ? [] : [{ ...group, orgId: orgIdOf(each, variables) }];
  });
  const deleted = (fieldAt(file, 'deleteRules')?.items() ?? []).map((each) => {
    const orgId = orgIdOf(each, variables);
    const uid = each.at('uid');
    warnings.list.push(...each.unread());
    return { orgId, uid: (uid && expanded(uid, 'deleteRules.uid').string()) ?? '' };
  });
  return { groups, deleted, errors: errors.list, warnings: warnings.list, brokenUids, brokenGroups };
}

/** Creates a provisioning file from groups. Reading it gives the same groups again. */
export const encodeProvisioningFile = (
  groups: readonly GrafanaGroup[],
): { readonly [key: string]: JsonValue } => ({
  apiVersion: 1,
  groups: groups.map((group) => escaped(encodeGrafanaGroup(group, 'file'), 'groups')),
});
