/** `--rules`: what the recording would be if Prometheus had run other rules. */
import { asSent, withBacktested, type Recording, type SentLabels } from '@tocsin/alerting';
import type { AlertingRule } from '@tocsin/evaluation';
import { append, AppError, messageOf } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import {
  backtest,
  type BacktestedRule,
  type LoadedGroup,
  type LoadedSource,
} from '@tocsin/scheduler-service';
import { isRecord, parsePrometheusDurationMs } from '@tocsin/settings';
import { CommandFailure, type CommandDeps } from '../command.ts';
import { loadRuleFiles, missingMetricWarnings, replayDeps, ruleFileDeps } from '../rules/rule-source.ts';
import type { PrometheusApi } from './prometheus-api.ts';

const NAMES_SHOWN = 10;

interface RuleChange {
  /** Paths or globs. */
  readonly files: readonly string[];
  readonly source: LoadedSource;
  readonly api: PrometheusApi;
  /** How long before the period the rules are evaluated, so that their alerts do not look new. */
  readonly leadMs: number;
  readonly labels: SentLabels;
}

/** All of a rule that decides when it fires, and with which labels. */
type Definition = Pick<AlertingRule, 'expr' | 'forMs' | 'keepFiringForMs' | 'labels'> & {
  readonly intervalMs: number;
};
/** Several rules may have the same name. Their alerts cannot be told apart, so they are replaced together. */
type Definitions = Map<string, Definition[]>;

/**
 * Backtests the rules of the files that Prometheus does not run in this form, and replaces their episodes. Rejects
 * with CommandFailure.
 */
export async function withChangedRules(
  recording: Recording,
  change: RuleChange,
  deps: CommandDeps,
): Promise<Recording> {
  const { api } = change;
  const [all, running] = await Promise.all([groupsOf(change, deps), runningRules(api)]);
  const written = definitionsOf(all);
  const changed: string[] = [];
  for (const [name, definitions] of written)
    if (!(await areSame(definitions, running.get(name) ?? [], api))) changed.push(name);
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
      ...(await backtest(loaded, { from, to: recording.to }, replayDeps(deps)).catch((cause: unknown) => {
        if (!(cause instanceof AppError)) throw cause;
        throw new CommandFailure(`--rules: ${cause.message}`, { cause });
      })),
    );
  }
  const backtested = results
    .flatMap(({ firings }) => firings)
    .filter(({ to = Infinity }) => to > begin)
    .map(({ from, labels, to }) => ({ labels, startsAt: from, endsAt: to }));
  const absent = [...running.keys()].filter((name) => !written.has(name));
  const warnings = [
    changed.length === 0
      ? 'Prometheus already runs all rules of --rules, so none was backtested.'
      : `The alerts of these changed rules come from a backtest: ${listed(changed)}.`,
    ...(absent.length === 0
      ? []
      : [`These running rules are not in --rules, and keep their recorded alerts: ${listed(absent)}.`]),
    ...(await missingMetricWarnings(groups).catch((cause: unknown) => [
      `Cannot check whether the metrics of the rules exist: ${messageOf(cause)}`,
    ])),
  ];
  return {
    ...recording,
    episodes: withBacktested(recording.episodes, asSent(backtested, change.labels), intervals),
    warnings: [...recording.warnings, ...warnings],
  };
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
  const problems = loaded.flatMap((file) => file.problems);
  if (problems.length > 0) throw new CommandFailure(problems.join('\n'));
  const groups = loaded.flatMap((file) => file.groups);
  const foreign = groups.find(({ kind }) => kind !== 'prometheus');
  if (foreign !== undefined)
    throw new CommandFailure(
      `--rules: group ${foreign.group.name} has rules of Grafana, expected those of Prometheus`,
    );
  if (definitionsOf(groups).size === 0) throw new CommandFailure('--rules: the files have no alerting rule');
  return groups;
}

function definitionsOf(groups: readonly LoadedGroup[]): Definitions {
  const found: Definitions = new Map();
  for (const { group } of groups)
    for (const rule of group.rules)
      if (rule.kind === 'alerting') append(found, rule.name, { intervalMs: group.intervalMs, ...rule });
  return found;
}

function withOnly(names: readonly string[], loaded: LoadedGroup): LoadedGroup {
  if (loaded.kind !== 'prometheus') return loaded;
  const rules = loaded.group.rules.filter(({ kind, name }) => kind === 'alerting' && names.includes(name));
  return { ...loaded, group: { ...loaded.group, rules } };
}

/** A server that does not list its rules seems to run none, so all rules are backtested. */
async function runningRules(api: PrometheusApi): Promise<Definitions> {
  const found: Definitions = new Map();
  for (const group of listIn(await api.optional('rules', { type: 'alert' }), 'groups'))
    for (const rule of listIn(group, 'rules').filter((each) => textIn(each, 'type') === 'alerting')) {
      const labels = fieldOf(rule, 'labels');
      append(found, textIn(rule, 'name'), {
        expr: textIn(rule, 'query'),
        forMs: msIn(rule, 'duration'),
        keepFiringForMs: msIn(rule, 'keepFiringFor'),
        intervalMs: msIn(group, 'interval'),
        labels: LabelSet.of(Object.keys(labels ?? {}).map((name) => [name, textIn(labels, name)])),
      });
    }
  return found;
}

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

const listed = (names: readonly string[]): string =>
  names.slice(0, NAMES_SHOWN).join(', ') +
  (names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '');

const fieldOf = (value: unknown, name: string): unknown => (isRecord(value) ? value[name] : undefined);
const msIn = (value: unknown, name: string): number => Math.round(Number(fieldOf(value, name) ?? 0) * 1000);

function textIn(value: unknown, name: string): string {
  const field = fieldOf(value, name);
  return typeof field === 'string' ? field : '';
}

function listIn(value: unknown, name: string): readonly unknown[] {
  const field = fieldOf(value, name);
  return Array.isArray(field) ? field : [];
}
