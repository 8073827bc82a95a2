/** Lists Grafana rules for the APIs, whether they come from files, an API or people. */
import { AppError } from '@tocsin/kernel';
import { formatMillis, instantOf } from '@tocsin/model';
import { encodeGrafanaRule } from '@tocsin/scheduler-evaluation';
import type { GrafanaGroup, GrafanaRule, RuleFormat } from '@tocsin/scheduler-evaluation';
import type { JsonValue } from '@tocsin/settings';
import type { Provenance } from '../edited-rules/definition.ts';
import type { RuleApiDeps } from './route.ts';

export interface ShownDefinition {
  readonly rule: GrafanaRule;
  readonly group: GrafanaGroup;
  readonly provenance: Provenance | 'file';
  /** Always 1 for rules in files, which have no history here. */
  readonly version: number;
  /** Undefined for rules in files. */
  readonly at: number | undefined;
  readonly by: string;
}

/** Groups in files come first, then edited ones. */
export function grafanaGroups({ edited, ruleSet }: RuleApiDeps): readonly GrafanaGroup[] {
  const provisioned = provisionedGroups(ruleSet());
  const owned = new Set(provisioned.flatMap(({ rules }) => rules.map(({ uid }) => uid)));
  const others = edited.book.grafanaGroups.flatMap((group) => {
    const rules = group.rules.filter(({ uid }) => !owned.has(uid));
    return rules.length === 0 ? [] : [{ ...group, rules }];
  });
  return [...provisioned, ...others];
}

const provisionedGroups = ({ files }: ReturnType<RuleApiDeps['ruleSet']>): readonly GrafanaGroup[] =>
  [...files.values()].flatMap(({ groups }) =>
    groups.flatMap((loaded) => (loaded.kind === 'grafana' ? [loaded.group] : [])),
  );

export function shownRules(deps: RuleApiDeps): readonly ShownDefinition[] {
  return grafanaGroups(deps).flatMap((group) =>
    group.rules.map((rule): ShownDefinition => {
      const known = deps.edited.book.rule(rule.uid);
      if (known?.definition.rule !== rule)
        return { rule, group, provenance: 'file', version: 1, at: undefined, by: '__provisioning__' };
      const { at, by, definition, version } = known;
      return { rule, group, provenance: definition.provenance, version, at, by };
    }),
  );
}

/** Throws AppError `not-found`. */
export function shownRule(deps: RuleApiDeps, uid: string): ShownDefinition {
  const found = shownRules(deps).find(({ rule }) => rule.uid === uid);
  if (found === undefined)
    throw new AppError('not-found', `there is no rule with uid ${JSON.stringify(uid)}`);
  return found;
}

/** Throws AppError `conflict` if the group or one of the rules comes from a file. */
export function checkNotProvisioned(
  { ruleSet }: RuleApiDeps,
  group: Pick<GrafanaGroup, 'folderUid' | 'name'>,
  rules: readonly { readonly uid: string }[] = [],
): void {
  const uids = rules.map(({ uid }) => uid);
  for (const { file, groups } of ruleSet().files.values()) {
    for (const loaded of groups) {
      if (loaded.kind !== 'grafana') continue;
      const isOwned = loaded.group.folderUid === group.folderUid && loaded.group.name === group.name;
      const uid = loaded.group.rules.find((rule) => uids.includes(rule.uid))?.uid;
      if (isOwned || uid !== undefined)
        throw new AppError(
          'conflict',
          `${isOwned ? `group ${JSON.stringify(group.name)}` : `rule ${String(uid)}`} is provisioned by ${file} and can only be changed there`,
        );
    }
  }
}

/** Formats a rule with the metadata that Grafana adds. */
export function ruleJson(
  { at, by, group, provenance, rule, version }: ShownDefinition,
  format: Exclude<RuleFormat, 'file'>,
  orgId: number,
): Readonly<Record<string, JsonValue>> {
  const updated = at === undefined ? '0001-01-01T00:00:00Z' : formatMillis(instantOf(at));
  const written = encodeGrafanaRule(rule, format);
  if (format === 'provisioning')
    return {
      // Terraform's provider crashes if a recording rule lacks these fields.
      condition: '',
      noDataState: '',
      execErrState: '',
      ...written,
      orgID: orgId,
      folderUID: group.folderUid,
      ruleGroup: group.name,
      updated,
      provenance,
      version,
    };
  return {
    expr: '',
    ...written,
    grafana_alert: {
      ...(written['grafana_alert'] as Readonly<Record<string, JsonValue>>),
      guid: rule.uid,
      orgId,
      intervalSeconds: group.intervalMs / 1000,
      namespace_uid: group.folderUid,
      rule_group: group.name,
      updated,
      updated_by: { uid: by, name: by },
      provenance,
      version,
    },
  };
}
