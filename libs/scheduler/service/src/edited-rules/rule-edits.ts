/**
 * @module scheduler-service/edited-rules/rule-edits
 *
 * Calculates the changes that a request makes to the current rules. The functions are pure: if another write
 * came first, they are simply called again.
 *
 * Why: docs/design/storage.md
 */
import { AppError } from '@tocsin/kernel';
import type { RuleChange } from '@tocsin/kernel';
import { encodeGrafanaRule } from '@tocsin/scheduler-evaluation';
import type { GrafanaGroup, GrafanaRule } from '@tocsin/scheduler-evaluation';
import type { JsonValue } from '@tocsin/settings';
import { grafanaKey, keyOf, prometheusKey, textOf } from './definition.ts';
import type { EditedRule, Provenance } from './definition.ts';
import type { RuleBook, Versioned } from './rule-book.ts';

export interface Edit {
  readonly changes: readonly RuleChange[];
  /** These are UIDs. */
  readonly created: readonly string[];
  readonly updated: readonly string[];
  readonly deleted: readonly string[];
}

/** The API that is used for an edit. Each may change its own rules and some of the others. */
type Channel = 'ruler' | 'provisioning' | 'import' | 'file';

const MAY_EDIT: Readonly<Record<Channel, readonly Provenance[]>> = {
  ruler: [''],
  provisioning: ['', 'api'],
  import: ['converted_prometheus'],
  file: ['', 'api', 'converted_prometheus'],
};

export interface Editor {
  readonly channel: Channel;
  /** The new provenance of the rules. */
  readonly provenance: Provenance;
  /** The UIDs of rules that get this provenance even if nothing else changes. */
  readonly written?: ReadonlySet<string>;
  /** Maximum number of rules in a group; 0 for no limit. */
  readonly groupRulesMax: number;
}

/**
 * Replaces all rules of the group. `known` contains the versions that the caller has seen, by UID. Throws
 * AppError `conflict` or `limit`.
 */
export function replaceGroup(
  book: RuleBook,
  group: GrafanaGroup,
  editor: Editor,
  known: ReadonlyMap<string, number> = new Map(),
): Edit {
  const { folder, folderUid, intervalMs, name, rules } = group;
  if (editor.groupRulesMax > 0 && rules.length > editor.groupRulesMax)
    throw new AppError(
      'limit',
      `group ${JSON.stringify(name)}: expected at most ${editor.groupRulesMax} rules, found ${rules.length}`,
    );
  const created: string[] = [];
  const updated: string[] = [];
  const changes: RuleChange[] = [];
  for (const [position, rule] of rules.entries()) {
    const before = book.rule(rule.uid);
    const version = known.get(rule.uid);
    if (version !== undefined && version !== (before?.version ?? 0))
      throw new AppError(
        'conflict',
        `rule ${rule.uid}: version is ${before?.version ?? 0}, expected ${version}`,
      );
    // A rule that only moves because of other rules keeps its provenance.
    const isSame = before !== undefined && isSameRule(before.definition.rule, rule);
    const isTaken =
      isSame &&
      editor.written?.has(rule.uid) === true &&
      MAY_EDIT[editor.channel].includes(before.definition.provenance);
    const provenance = isSame && !isTaken ? before.definition.provenance : editor.provenance;
    const definition: EditedRule = {
      kind: 'grafana',
      rule,
      folder,
      group: name,
      intervalMs,
      position,
      provenance,
    };
    const text = textOf(definition);
    if (before !== undefined && textOf(before.definition) === text) continue;
    if (before !== undefined && !isSame) checkEditor(before, editor);
    (before === undefined ? created : updated).push(rule.uid);
    changes.push({ key: keyOf(definition), text });
  }
  const kept = new Set(rules.map(({ uid }) => uid));
  const gone = book.rulesOf(folderUid, name).filter(({ definition }) => !kept.has(definition.rule.uid));
  const { changes: deletions, deleted } = deleteRules(gone, editor);
  return { changes: [...changes, ...deletions], created, updated, deleted };
}

export const isSameRule = (a: GrafanaRule, b: GrafanaRule): boolean =>
  a === b || JSON.stringify(encodeGrafanaRule(a, 'file')) === JSON.stringify(encodeGrafanaRule(b, 'file'));

/** Throws AppError `conflict` for rules that belong to another API. */
export function deleteRules(rules: readonly Versioned<EditedRule>[], editor: Pick<Editor, 'channel'>): Edit {
  for (const rule of rules) checkEditor(rule, editor);
  const deleted = rules.map(({ definition }) => definition.rule.uid);
  const changes = deleted.map((uid) => ({ key: grafanaKey(uid), text: undefined }));
  return { changes, created: [], updated: [], deleted };
}

/** `group` contains the original JSON. Undefined deletes the group. */
export function editPrometheusGroup(
  book: RuleBook,
  namespace: string,
  name: string,
  group: JsonValue | undefined,
): Edit {
  const key = prometheusKey(namespace, name);
  const before = book.prometheusGroup(namespace, name);
  const text = group === undefined ? undefined : textOf({ kind: 'prometheus', namespace, name, group });
  const isSame = before === undefined ? text === undefined : textOf(before.definition) === text;
  return { changes: isSame ? [] : [{ key, text }], created: [], updated: [], deleted: [] };
}

function checkEditor({ definition }: Versioned<EditedRule>, { channel }: Pick<Editor, 'channel'>): void {
  const { provenance, rule } = definition;
  if (MAY_EDIT[channel].includes(provenance)) return;
  const owner = provenance === 'api' ? 'the provisioning API' : "the import of Prometheus' rules";
  throw new AppError('conflict', `rule ${rule.uid} was made by ${owner} and can only be changed there`);
}
