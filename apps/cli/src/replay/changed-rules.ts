/** `--rules`: what the recording would be if Prometheus had run other rules. */
import { basename } from 'node:path';
import type { Recording, ComparisonOptions } from '@tocsin/alertmanager-features';
import { append, messageOf } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { AlertingRule } from '@tocsin/scheduler-evaluation';
import {
  backtest,
  type BacktestedRule,
  type LoadedGroup,
  type LoadedSource,
} from '@tocsin/scheduler-service';
import { isRecord, parsePrometheusDurationMs } from '@tocsin/settings';
import { asSent, withBacktested, type SentLabels } from './rule-episodes.ts';
import { CommandFailure, failWith, type CommandDeps } from '../command.ts';
import { loadRuleFiles, missingMetricWarnings, dryRunDeps, ruleFileDeps } from '../rules/rule-source.ts';
import type { PrometheusApi } from './prometheus-api.ts';
import { listed } from './report-text.ts';

interface RuleChange {
  /** Paths or globs. */
  readonly files: readonly string[];
  readonly source: LoadedSource;
  readonly api: PrometheusApi;
  /** How long before the period the rules are evaluated, so that their alerts do not look new. */
  readonly leadMs: number;
  readonly labels: SentLabels;
}

/** A recording rule has no durations and no annotations. */
interface Definition extends Pick<
  AlertingRule,
  'name' | 'expr' | 'forMs' | 'keepFiringForMs' | 'labels' | 'annotations'
> {
  readonly isAlerting: boolean;
  readonly file: string;
  readonly group: string;
  readonly intervalMs: number;
}

/**
 * Backtests the rules of the files that Prometheus does not run in this form, and replaces their episodes. Rejects
 * with CommandFailure.
 */
export async function withChangedRules(
  recording: Recording,
  change: RuleChange,
  deps: CommandDeps,
): Promise<Pick<ComparisonOptions, 'changedRecording' | 'ruleChanges'>> {
  const { api } = change;
  const [all, running] = await Promise.all([groupsOf(change, deps), runningRules(api)]);
  const written = definitionsOf(all);
  const removed = removedRules(written, running);
  const ruleChanges = [
    ...removed.map((name) => ({
      name,
      text: 'the rule seems to be removed or renamed, but the replay keeps its recorded alerts',
      isBacktested: false,
    })),
    ...(await changedRules(written, running, api)),
  ];
  const changed = ruleChanges.filter(({ isBacktested }) => isBacktested).map(({ name }) => name);
  const groups = all.map((loaded) => withOnly(changed, loaded)).filter(({ group }) => group.rules.length > 0);
  const intervals = new Map(
    groups.flatMap(({ group }) => group.rules.map(({ name }) => [name, group.intervalMs])),
  );
  const results: BacktestedRule[] = [];
  const begin = recording.from - change.leadMs;
  for (const loaded of groups) {
    // An alert that fires at the beginning was pending before it.
    const from = begin - Math.max(...loaded.group.rules.map((rule) => ('forMs' in rule ? rule.forMs : 0)));
    results.push(
      ...(await backtest(loaded, { from, to: recording.to }, dryRunDeps(deps)).catch(failWith('--rules: '))),
    );
  }
  const backtested = results
    .flatMap(({ firings }) => firings)
    .filter(({ to = Infinity }) => to > begin)
    .map(({ from, labels, to }) => ({ labels, startsAt: from, endsAt: to }));
  const known = new Set([...namesOf(written), ...removed]);
  const absent = namesOf(running.filter(({ isAlerting }) => isAlerting)).filter((name) => !known.has(name));
  const warnings = [
    changed.length === 0
      ? 'No alerting rule of --rules has a new condition or new labels, so none was backtested.'
      : `The alerts of these changed rules come from a backtest: ${listed(changed)}.`,
    ...(absent.length === 0
      ? []
      : [`These running rules are not in --rules, and keep their recorded alerts: ${listed(absent)}.`]),
    ...(await missingMetricWarnings(groups).catch((cause: unknown) => [
      `Cannot check whether the metrics of the rules exist: ${messageOf(cause)}`,
    ])),
  ];
  const changedRecording = {
    ...recording,
    episodes: withBacktested(recording.episodes, asSent(backtested, change.labels), intervals),
    warnings: [...recording.warnings, ...warnings],
  };
  return { changedRecording, ruleChanges };
}

async function groupsOf(
  { api, files, source }: RuleChange,
  deps: CommandDeps,
): Promise<readonly LoadedGroup[]> {
  const fileDeps = ruleFileDeps(deps);
  // Groups without an interval have the one of the server.
  const config = await api.optional('status/config');
  const [, interval = ''] = /^ {2}evaluation_interval: (\S+)$/m.exec(textIn(config, 'yaml')) ?? [];
  const evaluationIntervalMs = parsePrometheusDurationMs(interval) ?? fileDeps.settings.evaluationIntervalMs;
  const settings = { ...fileDeps.settings, evaluationIntervalMs };
  const loaded = await loadRuleFiles(files, source, { ...fileDeps, settings }, deps);
  const errors = loaded.flatMap((file) => file.errors);
  if (errors.length > 0) throw new CommandFailure(errors.join('\n'));
  const groups = loaded.flatMap((file) => file.groups);
  const foreign = groups.find(({ kind }) => kind !== 'prometheus');
  if (foreign !== undefined)
    throw new CommandFailure(
      `--rules: group ${foreign.group.name} has rules of Grafana, expected those of Prometheus`,
    );
  if (!definitionsOf(groups).some(({ isAlerting }) => isAlerting))
    throw new CommandFailure('--rules: the files have no alerting rule');
  return groups;
}

const definitionsOf = (groups: readonly LoadedGroup[]): readonly Definition[] =>
  groups.flatMap(({ group, kind }) =>
    kind === 'prometheus'
      ? group.rules.map((rule) => ({
          forMs: 0,
          keepFiringForMs: 0,
          annotations: LabelSet.of([]),
          ...rule,
          isAlerting: rule.kind === 'alerting',
          file: group.file,
          group: group.name,
          intervalMs: group.intervalMs,
        }))
      : [],
  );

const namesOf = (rules: readonly Definition[]): readonly string[] => [
  ...new Set(rules.map(({ name }) => name)),
];

function groupedBy(
  field: 'name' | 'file',
  rules: readonly Definition[],
): ReadonlyMap<string, readonly Definition[]> {
  const found = new Map<string, Definition[]>();
  for (const rule of rules) append(found, rule[field], rule);
  return found;
}

/**
 * `--rules` may name only some of the files, and their paths differ from those on the server. So each file stands for
 * the running files with which it shares most names, and only the rules of these can have been removed.
 */
function removedRules(written: readonly Definition[], running: readonly Definition[]): readonly string[] {
  const filesOf = (rules: readonly Definition[]): { rules: readonly Definition[]; names: Set<string> }[] =>
    [...groupedBy('file', rules).values()].map((own) => ({
      rules: own,
      names: new Set(
        own.flatMap(({ file, group, name }) => [`file ${basename(file)}`, `group ${group}`, `rule ${name}`]),
      ),
    }));
  const files = filesOf(running);
  const replaced = filesOf(written).flatMap(({ names }) => {
    const shared = files.map((file) => [...names].filter((name) => file.names.has(name)).length);
    const most = Math.max(1, ...shared);
    return files.filter((_, index) => shared[index] === most).flatMap(({ rules }) => rules);
  });
  const kept = new Set(namesOf(written));
  return namesOf(replaced).filter((name) => !kept.has(name));
}

/** Several rules may have the same name. Their alerts cannot be told apart, so they change together. */
async function changedRules(
  written: readonly Definition[],
  running: readonly Definition[],
  api: PrometheusApi,
): Promise<NonNullable<ComparisonOptions['ruleChanges']>> {
  const byName = groupedBy('name', running);
  const textsOf = (rules: readonly Definition[]): string =>
    [...new Set(rules.map(({ annotations }) => JSON.stringify(annotations.pairs)))].toSorted().join();
  const changes = [];
  for (const [name, ours] of groupedBy('name', written)) {
    const theirs = byName.get(name) ?? [];
    const isBacktested = ours.some(({ isAlerting }) => isAlerting);
    if (!(await areSame(ours, theirs, api))) {
      const what =
        theirs.length > 0
          ? 'changes'
          : running.length > 0
            ? 'is new'
            : 'may change (the server lists no rules)';
      const text = isBacktested
        ? `the rule ${what}`
        : `the recording rule ${what}, and a replay cannot show its effect`;
      changes.push({ name, text, isBacktested });
    } else if (textsOf(ours) !== textsOf(theirs))
      changes.push({
        name,
        text: 'annotations change, and a replay cannot show its effect',
        isBacktested: false,
      });
  }
  return changes;
}

function withOnly(names: readonly string[], loaded: LoadedGroup): LoadedGroup {
  if (loaded.kind !== 'prometheus') return loaded;
  const rules = loaded.group.rules.filter(({ kind, name }) => kind === 'alerting' && names.includes(name));
  return { ...loaded, group: { ...loaded.group, rules } };
}

/** A server that does not list its rules seems to run none, so all rules are backtested. */
async function runningRules(api: PrometheusApi): Promise<readonly Definition[]> {
  return listIn(await api.optional('rules', { exclude_alerts: 'true' }), 'groups').flatMap((group) =>
    listIn(group, 'rules').map((rule) => ({
      name: textIn(rule, 'name'),
      expr: textIn(rule, 'query'),
      forMs: msIn(rule, 'duration'),
      keepFiringForMs: msIn(rule, 'keepFiringFor'),
      labels: labelsIn(rule, 'labels'),
      annotations: labelsIn(rule, 'annotations'),
      isAlerting: textIn(rule, 'type') === 'alerting',
      file: textIn(group, 'file'),
      group: textIn(group, 'name'),
      intervalMs: msIn(group, 'interval'),
    })),
  );
}

/** Compares all that decides when the rules fire, and with which labels. */
async function areSame(
  written: readonly Definition[],
  running: readonly Definition[],
  api: PrometheusApi,
): Promise<boolean> {
  if (running.length === 0) return false;
  const keysOf = async (definitions: readonly Definition[], isFormatted: boolean): Promise<Set<string>> => {
    const keys = new Set<string>();
    for (const { expr, forMs, intervalMs, keepFiringForMs, labels } of definitions) {
      const formatted = isFormatted ? await api.optional('format_query', { query: expr }) : undefined;
      keys.add(JSON.stringify([formatted ?? expr.trim(), forMs, intervalMs, keepFiringForMs, labels.pairs]));
    }
    return keys;
  };
  // Prometheus lists expressions in its own spelling.
  for (const isFormatted of [false, true]) {
    const [ours, theirs] = await Promise.all([keysOf(written, isFormatted), keysOf(running, isFormatted)]);
    if (ours.size === theirs.size && [...ours].every((key) => theirs.has(key))) return true;
  }
  return false;
}

const fieldOf = (value: unknown, name: string): unknown => (isRecord(value) ? value[name] : undefined);
const msIn = (value: unknown, name: string): number => Math.round(Number(fieldOf(value, name) ?? 0) * 1000);

function textIn(value: unknown, name: string): string {
  const field = fieldOf(value, name);
  return typeof field === 'string' ? field : '';
}

function labelsIn(value: unknown, name: string): LabelSet {
  const field = fieldOf(value, name);
  return LabelSet.of(Object.keys(field ?? {}).map((each) => [each, textIn(field, each)]));
}

function listIn(value: unknown, name: string): readonly unknown[] {
  const field = fieldOf(value, name);
  return Array.isArray(field) ? field : [];
}
