/**
 * Checks the rules that a request saves, whichever API it uses.
 *
 * Schedulers share edited rules, but not their files or their release, so one may be unable to load what another has
 * accepted. Each reports the writes that it cannot load, and the gateway compares them with the write that it
 * has passed on. A write is identified by its revision, because it can change thousands of rules.
 */
import { AppError, NOT_LOADED_MAX, unexpected } from '@tocsin/kernel';
import { encodeUtf8, fnv1a64Hex } from '@tocsin/wire';
import type { RuleEditor } from '../access/checked-edits.ts';
import { definitionOf, grafanaKey, prometheusKey } from '../edited-rules/definition.ts';
import type { RuleBook } from '../edited-rules/rule-book.ts';
import { isSameRule } from '../edited-rules/rule-edits.ts';
import { checkGroupLimits, checkRuleLimits } from '../edited-rules/rule-limits.ts';
import { targetUidOf } from '../rules/recordings.ts';
import { checkSlices, promqlWarnings, rulesOf, ruleWarnings } from '../rules/rule-queries.ts';
import { missingSourceOf, sourcesByUid, type LoadedGroup, type RuleSet } from '../rules/rule-set.ts';
import type { RuleApiDeps } from './route.ts';

/** Parsing this many short ones takes less than a tenth of a second. The scheduler checks all queries later, and logs the result. */
const QUERIES_CHECKED_MAX = 500;
/** PostgreSQL cannot index much longer keys. */
const KEY_LENGTH_MAX = 2_000;

/**
 * Returns an editor that refuses rules with an unknown data source or beyond a limit, and adds the keys of what it
 * stores to `saved`.
 */
export const savingTo = (saved: Set<string>, edited: RuleEditor, deps: RuleApiDeps): RuleEditor => ({
  ...edited,
  async edit(by, plan) {
    const done = await edited.edit(by, (book) => {
      const edit = plan(book);
      const { sources, unsupported } = deps.ruleSet();
      const known = sourcesByUid(sources);
      for (const { key, text } of edit.changes) {
        if (text !== undefined && key.length > KEY_LENGTH_MAX)
          throw unexpected('namespace and name', `at most ${KEY_LENGTH_MAX} characters in a URL`, key.length);
        const definition = text === undefined ? undefined : definitionOf(text);
        if (definition?.kind !== 'grafana') continue;
        const { rule } = definition;
        const missing = missingSourceOf(rule, known, unsupported);
        const before = book.rule(rule.uid)?.definition.rule;
        // A rule that was broken before must not block changes of its group.
        if (before === undefined || !isSameRule(before, rule)) checkRuleLimits(rule);
        checkGroupLimits({ name: definition.group, intervalMs: definition.intervalMs });
        if (missing !== undefined && missing !== (before && missingSourceOf(before, known, unsupported)))
          throw AppError.invalid(
            `rule ${JSON.stringify(rule.name)}: ${missing} (known: ${namesOf(deps.ruleSet())})`,
          );
      }
      return edit;
    });
    for (const { key, text } of done.changes) if (text !== undefined) saved.add(key);
    return done;
  },
});

const namesOf = ({ sources }: RuleSet): string =>
  [...sources.values()].map(({ config }) => config.uid).join(', ') || 'none';

/** Health checks show this key without a login, so it does not contain the name of the tenant. */
export const writeKeyOf = (tenant: string, revision: number): string =>
  `${fnv1a64Hex(encodeUtf8(tenant))}-${revision}`;

/** Returns the keys for `REPORT.notLoaded`. Only the latest writes can still be waiting for their answer. */
export const writesNotLoaded = (tenant: string, book: RuleBook, { notLoaded }: RuleSet): readonly string[] =>
  [...new Set([...notLoaded.keys()].map((key) => book.revisionOf(key)))]
    .sort((a, b) => b - a)
    .slice(0, NOT_LOADED_MAX)
    .map((revision) => writeKeyOf(tenant, revision));

/** Returns a line for each fault in the saved rules that does not stop them from loading. */
export function savedRuleWarnings(saved: ReadonlySet<string>, deps: RuleApiDeps): readonly string[] {
  if (saved.size === 0) return [];
  const savedPartOf = (loaded: LoadedGroup): readonly LoadedGroup[] => {
    if (loaded.kind === 'prometheus')
      return saved.has(prometheusKey(loaded.group.file, loaded.group.name)) ? [loaded] : [];
    const rules = loaded.group.rules.filter(({ uid }) => saved.has(grafanaKey(uid)));
    return [{ ...loaded, group: { ...loaded.group, rules } }];
  };
  const groups = deps.ruleSet().groups.flatMap(savedPartOf);
  const rules = groups.flatMap((loaded) => rulesOf(loaded));
  const queries = rules.flatMap((rule) => rule.queries);
  const [checked = []] = checkSlices(queries, QUERIES_CHECKED_MAX);
  const [checkedRules = []] = checkSlices(rules, QUERIES_CHECKED_MAX);
  const lines = [
    ...groups.flatMap(recordingWarnings),
    ...promqlWarnings(checked),
    ...ruleWarnings(checkedRules),
  ];
  if (checked.length === queries.length) return lines;
  return [
    `only ${checked.length} of ${queries.length} queries are checked here; the log reports the others`,
    ...lines,
  ];
}

function recordingWarnings(loaded: LoadedGroup): readonly string[] {
  return loaded.group.rules.flatMap((rule) => {
    if (rule.isPaused === true || (rule.kind !== 'recording' && rule.kind !== 'grafana-recording')) return [];
    const uid = rule.kind === 'grafana-recording' ? targetUidOf(rule) : '';
    const target = loaded.kind === 'prometheus' ? loaded.source : loaded.sources.get(uid);
    if (target?.query.write !== undefined) return [];
    const why =
      target === undefined
        ? `its target ${JSON.stringify(uid)} is no supported data source`
        : `the data source ${JSON.stringify(target.config.name)} accepts no samples`;
    return `group ${JSON.stringify(loaded.group.name)}: ${rule.name}: this recording rule is not evaluated, because ${why}; it needs a Prometheus data source with remote_write_path`;
  });
}
