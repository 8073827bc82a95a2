/** Reads the matchers of routes and inhibition rules: the current list and the two deprecated maps. */
import { readItems, setField, settingMap, type ReadingContext, type Setting } from '@tocsin/config-files';
import {
  compareMatchers,
  createMatcher,
  goQuote,
  isClassicLabelName,
  parseMatchers,
  type Matcher,
} from '@tocsin/model';
import type { Field } from '@tocsin/settings';

/** The three forms have different field names in routes and in rules. */
interface MatcherFields {
  readonly matchers: Field | undefined;
  readonly match?: Field | undefined;
  readonly matchRe?: Field | undefined;
}

export interface ReadMatchers {
  /** The matchers of all three forms, in canonical order. */
  readonly matchers: readonly Matcher[];
  /** Undefined for a form that is not used. */
  readonly rendered: Readonly<Record<keyof MatcherFields, Setting | undefined>>;
  readonly isDeprecatedForm: boolean;
}

export function readMatchers(fields: MatcherFields, context: ReadingContext): ReadMatchers {
  const list = readList(fields.matchers, context);
  const match = readMap(fields.match);
  const matchRe = readMap(fields.matchRe);
  const equal = match.map(([name, value]) => createMatcher(name, '=', value.text));
  const regexes = matchRe.flatMap(([name, value]) => anchoredTwice(name, value) ?? []);
  const renderMap = (map: readonly MapEntry[]): Setting | undefined =>
    map.length === 0 ? undefined : settingMap(map.map(([name, value]) => [name, value.text] as const));
  return {
    matchers: [...equal, ...regexes, ...list].sort(compareMatchers),
    rendered: {
      matchers: list.length === 0 ? undefined : list.map(readableMatcher),
      match: renderMap(match),
      matchRe: renderMap(matchRe),
    },
    isDeprecatedForm: match.length > 0 || matchRe.length > 0,
  };
}

function readList(field: Field | undefined, context: ReadingContext): readonly Matcher[] {
  return readItems(field).flatMap((item) => {
    const parsed = item.parsed((text) => parseMatchers(text, context.mode));
    if (parsed?.warning !== undefined) {
      context.warnings.push({ at: item.node, message: `${item.path}: ${parsed.warning.message}` });
    }
    return parsed?.matchers ?? [];
  });
}

type MapEntry = readonly [name: string, value: { readonly field: Field; readonly text: string }];

// These maps accept only classic label names, in every mode.
function readMap(field: Field | undefined): readonly MapEntry[] {
  return (setField(field)?.entries() ?? []).flatMap(([name, value, at]) => {
    if (!isClassicLabelName(name)) {
      value.errors.add(at, value.path, `invalid label name ${goQuote(name)}`);
      return [];
    }
    const text = value.string();
    return text === undefined ? [] : [[name, { field: value, text }] as const];
  });
}

/**
 * In `match_re` the anchors are part of the value, which is anchored again when it is compiled. Foreign peers do
 * the same, and the route keys that they share with us contain it (tests/conformance/spec/alertmanager.md 2.4).
 */
function anchoredTwice(name: string, { field }: MapEntry[1]): Matcher | undefined {
  // An empty pattern would select the alerts without the label, which nobody means by `team:` without a value.
  if (field.isNull) return field.fail(`invalid regexp value for ${goQuote(name)}`);
  return field.parsed((text) => {
    createMatcher(name, '=~', text);
    return createMatcher(name, '=~', `^(?:${text})$`);
  });
}

/** Canonical text, except that an empty name is written as `""`. Otherwise it could not be parsed again. */
const readableMatcher = (matcher: Matcher): string =>
  matcher.name === '' ? `""${String(matcher)}` : String(matcher);
