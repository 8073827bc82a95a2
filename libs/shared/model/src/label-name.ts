import { encodeUtf8, isWellFormed } from '@tocsin/wire';
import { LabelSet } from './label-set.ts';
import { md5 } from '@tocsin/wire';

/**
 * Which matchers and label names are accepted. `classic`: only those of old Prometheus versions. `utf8`: any text.
 * `fallback` (the default): any text in names, and any matcher that one of both parsers accepts.
 */
export type MatcherMode = 'fallback' | 'classic' | 'utf8';

const CLASSIC = /^[a-zA-Z_][a-zA-Z0-9_]*$/;

/** The names that `match` and `match_re` accept in every mode. */
export const isClassicLabelName = (name: string): boolean => CLASSIC.test(name);

/** Outside the classic mode, a name may be any non-empty text that is valid Unicode. */
export const isValidLabelName = (name: string, mode: MatcherMode): boolean =>
  mode === 'classic' ? CLASSIC.test(name) : name !== '' && isWellFormed(name);

/**
 * Converts label names to those that every Alertmanager accepts, with the rules of Grafana: spaces are removed,
 * characters outside ASCII become their hexadecimal number, and all others become `_`. If two names become equal,
 * one of them gets a hash. A label whose name becomes empty is removed.
 */
export function classicLabelNames(labels: LabelSet): LabelSet {
  if (labels.names.every(isClassicLabelName)) return labels;
  const renamed = new Map<string, string>();
  for (const [name, value] of labels.pairs) {
    const classic = classicLabelName(name);
    if (classic === '') continue;
    renamed.set(renamed.has(classic) ? `${classic}_${hashOf(name)}` : classic, value);
  }
  return LabelSet.of(renamed);
}

/** The white space of Go's unicode.IsSpace. */
const SPACE = /[\t-\r \u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]+/g;

const classicLabelName = (name: string): string =>
  Array.from(name.replaceAll(SPACE, ''), (letter, index) => {
    if (CLASSIC.test(index === 0 ? letter : `_${letter}`)) return letter;
    const code = letter.codePointAt(0) ?? 0;
    return code < 0x80 ? '_' : `${index === 0 ? '_' : ''}0x${code.toString(16)}`;
  }).join('');

const hashOf = (name: string): string =>
  Array.from(md5(encodeUtf8(name)).subarray(0, 3), (byte) => byte.toString(16).padStart(2, '0')).join('');
