/** Reads `relabel_configs` and `alert_relabel_configs` of a Prometheus configuration. */
import { AppError, orAppError } from '@tocsin/kernel';
import type { Field } from '@tocsin/settings';
import { relabelActions, relabelDefaults, relabelRule } from './relabel.ts';
import type { RelabelAction, RelabelRule } from './relabel.ts';

const KEYS = [
  'source_labels',
  'separator',
  'regex',
  'modulus',
  'target_label',
  'replacement',
  'action',
] as const;

/** Errors are reported at their position. All other rules are still read. */
export const readRelabelRules = (field: Field | undefined): readonly RelabelRule[] =>
  field?.items()?.flatMap((item) => readRule(item) ?? []) ?? [];

function readRule(field: Field): RelabelRule | undefined {
  const fields = field.object(KEYS);
  if (fields === undefined) return undefined;
  const {
    action,
    modulus,
    regex,
    replacement,
    separator,
    source_labels: source,
    target_label: target,
  } = fields;
  const read = {
    action: action === undefined ? relabelDefaults.action : action.parsed(actionOf),
    sourceLabels: source?.items()?.flatMap((name) => name.string() ?? []) ?? relabelDefaults.sourceLabels,
    separator: separator?.string() ?? relabelDefaults.separator,
    regex: regex?.string() ?? relabelDefaults.regex,
    modulus: modulus?.integer() ?? relabelDefaults.modulus,
    targetLabel: target?.string() ?? relabelDefaults.targetLabel,
    replacement: replacement?.string() ?? relabelDefaults.replacement,
  };
  if (read.action === undefined) return undefined;
  const settings = { ...read, action: read.action };
  const rule = orAppError(() => relabelRule(settings));
  return rule instanceof AppError ? field.fail(rule.message) : rule;
}

/** Like in Prometheus, upper and lower case do not matter. */
function actionOf(text: string): RelabelAction {
  const found = relabelActions.find((action) => action === text.toLowerCase());
  if (found !== undefined) return found;
  throw AppError.invalid(`expected one of ${relabelActions.join(', ')}, found ${JSON.stringify(text)}`);
}
