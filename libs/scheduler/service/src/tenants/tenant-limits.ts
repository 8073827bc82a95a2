/** Limits for the rules that a tenant writes through the APIs. The file and the names are those of Mimir. */
import { AppError, requireShareOfQuota, tenantNameError, type RuleChange } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { DocumentErrors, Field, type DocNode } from '@tocsin/settings';
import type { RuleEditor } from '../access/checked-edits.ts';
import { bytesOfText, definitionOf, type Definition } from '../edited-rules/definition.ts';

const GROUPS = 'ruler_max_rule_groups_per_tenant';
const RULES = 'ruler_max_rules_per_rule_group';

/** A limit that is missing or 0 does not apply. */
export type RuleLimits = Readonly<Partial<Record<typeof GROUPS | typeof RULES, number>>>;

/** Throws AppError `invalid` with all errors in the file. */
export function readRuleLimits(document: DocNode): (tenant: Tenant) => RuleLimits {
  const errors = new DocumentErrors();
  const root = Field.root(document, errors).object(['limits', 'overrides']);
  const forAll = limitsIn(root?.limits);
  const overrides = new Map<Tenant, RuleLimits>();
  for (const [tenant, field] of root?.overrides?.entries() ?? []) {
    const error = tenantNameError(tenant);
    if (error !== undefined) field.fail(`tenant ${error}`);
    overrides.set(tenant, { ...forAll, ...limitsIn(field) });
  }
  errors.throwIfAny();
  return (tenant) => overrides.get(tenant) ?? forAll;
}

function limitsIn(section: Field | undefined): RuleLimits {
  const limits: Record<string, number> = {};
  for (const [key, field] of section === undefined || section.isNull ? [] : (section.entries() ?? [])) {
    // The alertmanagers may read the same file, and check their own limits.
    if (key.startsWith('alertmanager_')) continue;
    if (key !== GROUPS && key !== RULES) field.fail(`unknown limit; expected ${GROUPS} or ${RULES}`);
    const limit = field.integer() ?? 0;
    if (limit < 0) field.fail(`expected 0 (no limit) or more, found ${limit}`);
    limits[key] = limit;
  }
  return limits;
}

interface EditLimits extends RuleLimits {
  /** The memory for all edited rules of the tenant. */
  readonly bytesMax: number;
  /** Whether the author only gets a share of the tenant's quotas. Other editors can delete all rules anyway. */
  readonly isLimitedByLabels: boolean;
}

/** Refuses edits with AppError `limit`. A tenant that is above a new limit may still change and delete its rules. */
export const withinLimits = (edited: RuleEditor, limits: EditLimits): RuleEditor => ({
  book: edited.book,
  textOf: (key) => edited.textOf(key),
  versions: (key, limit) => edited.versions(key, limit),
  edit: (by, plan) =>
    edited.edit(by, (book) => {
      const edit = plan(book);
      checkMemory(edited, edit.changes, by, limits);
      checkGrowth(edited, edit.changes, by, limits);
      return edit;
    }),
});

function checkMemory(
  edited: RuleEditor,
  changes: readonly RuleChange[],
  by: string,
  limits: EditLimits,
): void {
  const wanted = changes.reduce(
    (sum, { key, text }) => sum + bytesOfText(text) - bytesOfText(edited.textOf(key)),
    0,
  );
  if (wanted <= 0) return;
  const [used, max] = [edited.book.bytesOf(), limits.bytesMax];
  if (used + wanted > max)
    throw new AppError(
      'limit',
      `not enough memory for more rules: this needs ${wanted} bytes, and ${used} of ${max} are used; delete other rules, or give the scheduler more memory`,
    );
  if (limits.isLimitedByLabels && max < Infinity)
    requireShareOfQuota({
      what: 'bytes of memory for rules',
      max,
      used,
      owned: edited.book.bytesOf(by),
      wanted,
    });
}

function checkGrowth(
  edited: RuleEditor,
  changes: readonly RuleChange[],
  by: string,
  limits: EditLimits,
): void {
  const { [GROUPS]: groupsMax = 0, [RULES]: rulesMax = 0 } = limits;
  if (groupsMax === 0 && rulesMax === 0) return;
  const before = new Map<string, number>();
  const own = new Map<string, number>();
  for (const { by: author, definition } of [...edited.book.rules, ...edited.book.prometheusGroups]) {
    count(before, definition, 1);
    if (author === by) count(own, definition, 1);
  }
  const after = new Map(before);
  for (const { key, text } of changes) {
    const old = edited.textOf(key);
    if (old !== undefined) count(after, definitionOf(old), -1);
    if (text !== undefined) count(after, definitionOf(text), 1);
  }
  if (groupsMax > 0 && after.size > Math.max(groupsMax, before.size))
    throw new AppError('limit', `expected at most ${groupsMax} rule groups (${GROUPS}), found ${after.size}`);
  const wanted = after.size - before.size;
  if (groupsMax > 0 && wanted > 0 && limits.isLimitedByLabels)
    requireShareOfQuota({ what: 'rule groups', max: groupsMax, used: before.size, owned: own.size, wanted });
  for (const [group, rules] of after)
    if (rulesMax > 0 && rules > Math.max(rulesMax, before.get(group) ?? 0))
      throw new AppError('limit', `${group}: expected at most ${rulesMax} rules (${RULES}), found ${rules}`);
}

/** Adds the rules of a definition to the size of their group, or subtracts them. */
function count(sizes: Map<string, number>, definition: Definition, sign: 1 | -1): void {
  if (definition.kind === 'folder') return;
  const [name, place, rules] =
    definition.kind === 'grafana'
      ? [definition.group, `folder ${definition.rule.folderUid}`, 1]
      : [
          definition.name,
          `namespace ${definition.namespace}`,
          (definition.group as { readonly rules?: readonly unknown[] }).rules?.length ?? 0,
        ];
  const group = `group ${JSON.stringify(name)} in ${place}`;
  const size = (sizes.get(group) ?? 0) + sign * rules;
  if (size === 0 && sign < 0) sizes.delete(group);
  else sizes.set(group, size);
}
