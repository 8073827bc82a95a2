/**
 * @module model/relabel
 *
 * Relabelling with the rules of Prometheus. Each rule checks some labels, and then changes the set or drops it. It
 * is used to select alertmanagers and to change alerts before they are sent.
 */
import { AppError } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { isValidLabelName } from './label-name.ts';
import { LabelSet } from './label-set.ts';
import { md5 } from '@tocsin/wire';
import { MAX_COMPILE_COST, sharePatternBudget } from './regex-cost.ts';
import { checkRegex, compileAnchored, compileRegex } from './regex.ts';
import type { AnchoredRegex, Regex } from './regex.ts';

export const relabelActions = [
  'replace',
  'keep',
  'drop',
  'keepequal',
  'dropequal',
  'hashmod',
  'labelmap',
  'labeldrop',
  'labelkeep',
  'lowercase',
  'uppercase',
] as const;
export type RelabelAction = (typeof relabelActions)[number];

/** An entry of `relabel_configs` with the defaults of Prometheus filled in. */
export interface RelabelConfig {
  readonly action: RelabelAction;
  readonly sourceLabels: readonly string[];
  readonly separator: string;
  readonly regex: string;
  /** Used only by `hashmod`, which needs at least 1. */
  readonly modulus: number;
  readonly targetLabel: string;
  readonly replacement: string;
}

export const relabelDefaults: RelabelConfig = {
  action: 'replace',
  sourceLabels: [],
  separator: ';',
  regex: '(.*)',
  modulus: 0,
  targetLabel: '',
  replacement: '$1',
};

/** A rule that has been checked. */
export interface RelabelRule extends RelabelConfig {
  /** Matches the whole text. A dot also matches line breaks. */
  readonly matcher: AnchoredRegex;
  readonly replacer: Regex;
}

/** Rules of an operator may list thousands of names. */
const CONFIGURED_COST = 50 * MAX_COMPILE_COST;

/** Throws AppError `invalid` with the first error, or `limit` if the pattern needs too much work. */
export function relabelRule(config: RelabelConfig): RelabelRule {
  const { action, regex } = config;
  const error = errorOf(config);
  if (error !== undefined) throw AppError.invalid(`${action}: ${error}`);
  return sharePatternBudget(
    () => {
      checkRegex(regex);
      const matcher = compileAnchored(`(?s:${regex})`);
      return { ...config, matcher, replacer: compileRegex(`^(?s:${regex})$`) };
    },
    { compileCost: CONFIGURED_COST },
  );
}

type Fields = readonly (keyof RelabelConfig)[];
/** Fields that have no effect for an action and are therefore rejected. */
const UNUSED: Readonly<Partial<Record<RelabelAction, Fields>>> = {
  lowercase: ['replacement'],
  uppercase: ['replacement'],
  keepequal: ['regex', 'modulus', 'separator', 'replacement'],
  dropequal: ['regex', 'modulus', 'separator', 'replacement'],
  labeldrop: ['sourceLabels', 'targetLabel', 'modulus', 'separator', 'replacement'],
  labelkeep: ['sourceLabels', 'targetLabel', 'modulus', 'separator', 'replacement'],
};
const TARGETLESS: ReadonlySet<RelabelAction> = new Set([
  'keep',
  'drop',
  'labelmap',
  'labeldrop',
  'labelkeep',
]);

function errorOf(config: RelabelConfig): string | undefined {
  const { action, modulus, replacement, targetLabel } = config;
  const unused = UNUSED[action]?.find((field) => String(config[field]) !== String(relabelDefaults[field]));
  if (unused !== undefined) return `${snakeCase(unused)} has no effect here; leave it out`;
  if (action === 'hashmod' && modulus < 1) return `expected a modulus of at least 1, found ${modulus}`;
  if (!TARGETLESS.has(action) && !isValidLabelName(targetLabel, 'utf8'))
    return `expected a label name as target_label, found ${JSON.stringify(targetLabel)}`;
  if (action === 'labelmap' && replacement === '') return 'expected a label name as replacement, found ""';
  return undefined;
}

const snakeCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

/** Returns undefined if a rule drops the set, and the same object if nothing changes. */
export function relabel(labels: LabelSet, rules: readonly RelabelRule[]): LabelSet | undefined {
  if (rules.length === 0) return labels;
  const changed = new Map(labels.pairs);
  for (const rule of rules) if (!apply(rule, changed)) return undefined;
  const result = LabelSet.of(changed);
  return result.equals(labels) ? labels : result;
}

/** Returns false if the set is dropped. */
function apply(rule: RelabelRule, labels: Map<string, string>): boolean {
  const { action, matcher, targetLabel } = rule;
  const source = rule.sourceLabels.map((name) => labels.get(name) ?? '').join(rule.separator);
  switch (action) {
    case 'keep':
      return matcher.matches(source);
    case 'drop':
      return !matcher.matches(source);
    case 'keepequal':
      return (labels.get(targetLabel) ?? '') === source;
    case 'dropequal':
      return (labels.get(targetLabel) ?? '') !== source;
    case 'replace':
      replace(rule, source, labels);
      return true;
    case 'hashmod':
      labels.set(targetLabel, hashMod(source, rule.modulus));
      return true;
    case 'lowercase':
      set(
        labels,
        targetLabel,
        eachLetter(source, (letter) => letter.toLowerCase()),
      );
      return true;
    case 'uppercase':
      set(
        labels,
        targetLabel,
        eachLetter(source, (letter) => letter.toUpperCase()),
      );
      return true;
    case 'labelmap':
      for (const [name, value] of [...labels])
        if (matcher.matches(name)) set(labels, rule.replacer.replaceAll(name, rule.replacement), value);
      return true;
    case 'labeldrop':
    case 'labelkeep':
      for (const name of [...labels.keys()])
        if (matcher.matches(name) === (action === 'labeldrop')) labels.delete(name);
      return true;
  }
}

function replace(
  { matcher, replacement, replacer, targetLabel }: RelabelRule,
  source: string,
  labels: Map<string, string>,
): void {
  if (!matcher.matches(source)) return;
  const name = targetLabel.includes('$') ? replacer.replaceAll(source, targetLabel) : targetLabel;
  set(labels, name, replacement.includes('$') ? replacer.replaceAll(source, replacement) : replacement);
}

/** Setting an empty value removes the label. */
function set(labels: Map<string, string>, name: string, value: string): void {
  if (!isValidLabelName(name, 'utf8')) return;
  if (value === '') labels.delete(name);
  else labels.set(name, value);
}

function hashMod(text: string, modulus: number): string {
  const digest = md5(encodeUtf8(text));
  return String(new DataView(digest.buffer).getBigUint64(8) % BigInt(modulus));
}

// As in Go, each letter is converted separately: it never becomes two letters, and a sigma does not depend on its
// position in the word.
const eachLetter = (text: string, change: (letter: string) => string): string =>
  Array.from(text, (letter) => {
    const changed = change(letter);
    return Array.from(changed).length === 1 ? changed : letter;
  }).join('');
