/**
 * Rules that were edited through the APIs, as JSON for the store. Each Grafana rule has a row of its own,
 * because it has a history of its own. A Prometheus group is a single row, because its rules have no unique
 * names.
 */
import { AppError } from '@tocsin/kernel';
import { decodeGrafanaRule, encodeGrafanaRule } from '@tocsin/scheduler-evaluation';
import type { GrafanaRule } from '@tocsin/scheduler-evaluation';
import { documentOf, Field, DocumentErrors } from '@tocsin/settings';
import type { JsonValue } from '@tocsin/settings';

/** Determines who may change a rule: everybody, the provisioning API, or the import of Prometheus rules. */
export type Provenance = '' | 'api' | 'converted_prometheus';

export interface EditedRule {
  readonly kind: 'grafana';
  readonly rule: GrafanaRule;
  /** Full path. */
  readonly folder: string;
  readonly group: string;
  /** The interval of the group, equal in all its rules. */
  readonly intervalMs: number;
  /** Position in the group. */
  readonly position: number;
  readonly provenance: Provenance;
}

export interface EditedGroup {
  readonly kind: 'prometheus';
  readonly namespace: string;
  readonly name: string;
  /** The original JSON. */
  readonly group: JsonValue;
  /** The positions of paused rules. Writing the whole group resumes them. */
  readonly paused?: readonly number[];
}

export interface EditedFolder {
  readonly kind: 'folder';
  readonly uid: string;
  readonly title: string;
  /** '' for a folder at the top. */
  readonly parentUid: string;
}

export type RulesDefinition = EditedRule | EditedGroup;
export type Definition = RulesDefinition | EditedFolder;

export const folderKey = (uid: string): string => `folder/${uid}`;

export const grafanaKey = (uid: string): string => `grafana/${uid}`;

/** Names of Prometheus groups may contain any character. */
export const prometheusKey = (namespace: string, name: string): string =>
  `prometheus/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`;

export function keyOf(definition: Definition): string {
  if (definition.kind === 'folder') return folderKey(definition.uid);
  return definition.kind === 'grafana'
    ? grafanaKey(definition.rule.uid)
    : prometheusKey(definition.namespace, definition.name);
}

export function textOf(definition: Definition): string {
  if (definition.kind !== 'grafana') return JSON.stringify(definition);
  const { rule, ...place } = definition;
  return JSON.stringify({ ...place, folderUid: rule.folderUid, rule: encodeGrafanaRule(rule, 'file') });
}

const BYTES_PER_CHARACTER = 6;
const BYTES_PER_RULE = 3_000;

/** Estimates the memory that a stored text needs while its rules run without alerts. Each rule or query has an `expr`. */
export const bytesOfText = (text: string | undefined): number =>
  text === undefined
    ? 0
    : text.length * BYTES_PER_CHARACTER + (text.match(/"expr":/g)?.length ?? 1) * BYTES_PER_RULE;

/** Throws AppError `invalid`. */
export function definitionOf(text: string): Definition {
  const read = JSON.parse(text) as EditedGroup | EditedFolder | (EditedRule & { readonly folderUid: string });
  if (read.kind !== 'grafana') return read;
  const { folderUid, ...definition } = read;
  const errors = new DocumentErrors();
  const rule = decodeGrafanaRule(
    Field.root(documentOf(read.rule), errors),
    { format: 'file', folderUid, isStored: true },
    'rule',
  );
  errors.throwIfAny();
  if (rule === undefined) throw AppError.invalid('rule: expected an object');
  return { ...definition, rule };
}
