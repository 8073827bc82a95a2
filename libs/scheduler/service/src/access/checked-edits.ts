/** All APIs change rules through this file, which checks the caller's scope and describes the change for the audit trail. */
import {
  AppError,
  formatScope,
  isInScope,
  type AuditedChange,
  type HttpRequest,
  type LabelScope,
} from '@tocsin/kernel';
import { definitionOf } from '../edited-rules/definition.ts';
import type { EditedRules } from '../edited-rules/rule-book.ts';

export type RuleEditor = Pick<EditedRules, 'book' | 'edit' | 'textOf' | 'versions'>;

export function checkedEdits(edited: RuleEditor, { audit, scope }: HttpRequest): RuleEditor {
  const checked = (text: string | undefined): unknown => {
    if (text !== undefined && scope !== undefined) requireOwnRules(text, scope);
    return text === undefined ? undefined : JSON.parse(text);
  };
  return {
    book: edited.book,
    textOf: (key) => edited.textOf(key),
    versions: (key, limit) => edited.versions(key, limit),
    async edit(by, plan) {
      let changes: readonly AuditedChange[] = [];
      const done = await edited.edit(by, (book) => {
        const edit = plan(book);
        changes = edit.changes.map(({ key, text }) => ({
          object: key,
          before: checked(edited.textOf(key)),
          after: checked(text),
        }));
        return edit;
      });
      for (const change of changes) audit?.(change);
      return done;
    },
  };
}

interface WrittenRule {
  readonly alert?: string;
  readonly record?: string;
  readonly labels?: Readonly<Record<string, string | number | boolean>>;
}

function rulesIn(text: string): readonly WrittenRule[] {
  const definition = definitionOf(text);
  if (definition.kind === 'folder') return [];
  if (definition.kind === 'grafana')
    return [{ alert: definition.rule.name, labels: Object.fromEntries(definition.rule.labels.pairs) }];
  const group = definition.group as Pick<WrittenRule, 'labels'> & { readonly rules?: readonly WrittenRule[] };
  return (group.rules ?? []).map((rule) => ({ ...rule, labels: { ...group.labels, ...rule.labels } }));
}

/** A query or a template can produce any label. Only fixed labels keep the alerts of a rule within a scope. */
function requireOwnRules(text: string, scope: NonNullable<LabelScope>): void {
  for (const { alert, labels = {}, record } of rulesIn(text)) {
    const texts = Object.entries(labels).map(([name, value]) => [name, String(value)] as const);
    const fixed = new Map(texts.filter(([, value]) => value !== '' && !value.includes('{{')));
    if (
      isInScope(
        scope.filter((list) => list.every(({ name }) => fixed.has(name))),
        fixed,
      )
    )
      continue;
    throw new AppError(
      'permission',
      `rule ${JSON.stringify(alert ?? record)}: labels: expected fixed values within your scope ${formatScope(scope)}`,
    );
  }
}
