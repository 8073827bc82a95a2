/**
 * @module alertmanager-config/load
 *
 * Turns a parsed file into the configuration that all other code uses. It reads every section, checks every
 * reference and reports all errors at once. The rules are in tests/conformance/spec/alertmanager.md 1. Where Alertmanager has
 * a text for an error, that text is used.
 *
 * Nothing is read from disk here. Templates and secret files are only named, and read where they are used.
 */
import {
  readItems,
  readStrings,
  setField,
  SECRET_TOKEN,
  settingMap,
  toJson,
  toYaml,
  type ReadingContext,
  type ConfigurationWarning,
  type SettingMap,
} from '@tocsin/config-files';
import { assert } from '@tocsin/kernel';
import { goQuote, MAX_COMPILE_COST, sharePatternBudget, type MatcherMode } from '@tocsin/model';
import { readGlobal } from '@tocsin/receivers';
import { Field, DocumentErrors, type DocNode } from '@tocsin/settings';
import { encodeUtf8, md5 } from '@tocsin/wire';
import { ruleRoutes, type RuleSettings } from './grafana/rule-routes.ts';
import { warningsOf, type Configuration } from './configuration.ts';
import { readEventRecorder } from './sections/event-recorder.ts';
import { readInhibitRule } from './sections/inhibit-rules.ts';
import { checkFallbacks, readReceiver, type ReadReceiver } from './sections/receivers.ts';
import {
  checkReferences,
  checkRoot,
  hasOwnSettings,
  readRoute,
  renderRoute,
  resolveRoutes,
  routeWarnings,
  type WrittenRoute,
} from './sections/routes.ts';
import { readTimeIntervals } from './sections/time-intervals.ts';
import { readTracing } from './sections/tracing.ts';
import { readWatchdog } from './sections/watchdogs.ts';
import { withVariables, type Environment } from './variables.ts';
import { reminderRoutes } from './sections/reminder-routes.ts';

export interface LoadOptions {
  readonly mode: MatcherMode;
  /**
   * Folder of the configuration file. Files in `http_config` are relative to it. By default their names stay as
   * written.
   */
  readonly folder?: string;
  /** `--data.retention`. Routes with a longer `repeat_interval` cause a warning. */
  readonly retentionMs?: number;
  /**
   * Values for `${NAME}`. Without it, any variable is accepted, so that a configuration can be checked on another
   * machine.
   */
  readonly environment?: Environment | undefined;
  /** Rules with their own notification settings. */
  readonly rules?: readonly RuleSettings[];
}

const KEYS = [
  'global',
  'route',
  'inhibit_rules',
  'receivers',
  'templates',
  'mute_time_intervals',
  'time_intervals',
  'tracing',
  'event_recorder',
  'watchdogs',
] as const;

/**
 * `rawText` is the source of `document` and is only needed for the hash. Throws AppError `invalid` with one line
 * per error, and the list of them in `facts.errors`.
 */
export function loadConfiguration(document: DocNode, rawText: string, options: LoadOptions): Configuration {
  const warnings = new Set<string>();
  const configuration = sharePatternBudget(() => readConfiguration(document, rawText, options), {
    compileCost: MAX_COMPILE_COST * CONFIGURATION_FACTOR,
    onExceeded: ({ message }) => warnings.add(`${message}. ${WITHOUT_PATTERN}`),
  });
  return {
    ...configuration,
    ...warningsOf([...configuration.warningDetails, ...Array.from(warnings, (message) => ({ message }))]),
  };
}

/** Patterns of an operator may need more work than those of a request: about 150 ms. */
const CONFIGURATION_FACTOR = 10;
/** Alertmanager accepts such a configuration, so it must load here, too. */
const WITHOUT_PATTERN =
  'Until then, a route with this pattern gets all alerts that its other matchers accept, and so do the routes after it. An inhibition rule with this pattern has no effect';

function readConfiguration(document: DocNode, rawText: string, options: LoadOptions): Configuration {
  const errors = new DocumentErrors();
  const environment = options.environment ?? ((): string => SECRET_TOKEN);
  const writtenWithVariables = new Map<string, string>();
  const root = Field.root(withVariables(document, environment, errors, writtenWithVariables), errors);
  if (root.isNull) root.fail('no route provided in config');
  const fields = setField(root)?.object(KEYS) ?? {};
  const context: ReadingContext = { mode: options.mode, folder: options.folder ?? '', warnings: [] };

  const global = readGlobal(fields.global, context);
  const route = readRoot(root, fields.route, context);
  const rules = readItems(fields.inhibit_rules).map((rule) => readInhibitRule(rule, context));
  const receivers = readItems(fields.receivers).map((receiver) => readReceiver(receiver, global, context));
  const receiverNames = checkUniqueNames(fields.receivers, receivers);
  checkFallbacks(receivers);
  const intervalNames = new Set<string>();
  const muteIntervals = readTimeIntervals(fields.mute_time_intervals, 'mute time interval', intervalNames);
  const intervals = readTimeIntervals(fields.time_intervals, 'time interval', intervalNames);
  const templates = (readStrings(fields.templates) ?? []).filter((glob) => glob !== '');
  const tracing = readTracing(fields.tracing, context);
  const eventRecorder = readEventRecorder(fields.event_recorder, context);
  const watchdogs = readItems(fields.watchdogs).map((each) => readWatchdog(each, context));
  if (route !== undefined) checkReferences(route, receiverNames, intervalNames);
  errors.throwIfAny();
  assert(route !== undefined, 'a missing route is an error');

  const tree = resolveRoutes(route);
  const all = receivers.map(({ receiver }) => receiver);
  const isDeprecated = usesDeprecatedMatch(route) || rules.some((rule) => rule.isDeprecatedForm);
  const section = (read: readonly { readonly rendered: SettingMap }[]): readonly SettingMap[] | undefined =>
    read.length === 0 ? undefined : read.map(({ rendered }) => rendered);
  const render = (isInFull: boolean): string =>
    toYaml(
      settingMap([
        ['global', global.rendered],
        ['route', renderRoute(route, isInFull)],
        ['inhibit_rules', section(rules)],
        ['receivers', section(receivers)],
        ['templates', templates],
        ['mute_time_intervals', section(muteIntervals)],
        ['time_intervals', section(intervals)],
        ['tracing', tracing],
        ['event_recorder', eventRecorder],
        ['watchdogs', section(watchdogs)],
      ]),
    );
  return {
    resolveTimeoutMs: global.resolveTimeoutMs,
    route: {
      ...tree,
      routes: [...reminderRoutes(tree, all), ...tree.routes],
      ruleRoutes: ruleRoutes(tree, receiverNames, intervalNames, options.rules ?? []),
    },
    receivers: all,
    inhibitRules: rules.map(({ rule }) => rule),
    timeIntervals: [...muteIntervals, ...intervals].map(({ interval }) => interval),
    templates,
    ...(watchdogs.length === 0 ? {} : { watchdogs: watchdogs.map(({ watchdog }) => watchdog) }),
    ...(tracing === undefined ? {} : { tracing: toJson(tracing) }),
    ...(eventRecorder === undefined ? {} : { eventRecorder: toJson(eventRecorder) }),
    rendered: render(false),
    ...(hasOwnSettings(route) ? { renderedInFull: render(true) } : {}),
    ...(writtenWithVariables.size === 0 ? {} : { writtenWithVariables }),
    hash: configurationHash(rawText),
    ...warningsOf([
      ...context.warnings,
      ...(isDeprecated ? [deprecation('match and match_re are deprecated; use matchers')] : []),
      ...(muteIntervals.length > 0
        ? [deprecation('mute_time_intervals is deprecated; use time_intervals')]
        : []),
      ...routeWarnings(tree, options.retentionMs).map((message) => ({ message })),
    ]),
  };
}

const deprecation = (message: string): ConfigurationWarning => ({ message, isDeprecation: true });

function readRoot(root: Field, field: Field | undefined, context: ReadingContext): WrittenRoute | undefined {
  const set = setField(field);
  if (set === undefined) return root.isNull ? undefined : root.fail('no routes provided');
  const route = readRoute(set, context);
  checkRoot(route);
  return route;
}

function checkUniqueNames(field: Field | undefined, receivers: readonly ReadReceiver[]): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { receiver } of receivers) {
    if (names.has(receiver.name))
      field?.fail(`notification config name ${goQuote(receiver.name)} is not unique`);
    names.add(receiver.name);
  }
  return names;
}

const usesDeprecatedMatch = (route: WrittenRoute): boolean =>
  route.matching.isDeprecatedForm || route.routes.some(usesDeprecatedMatch);

/** First 48 bits of the MD5 hash of the text, little-endian. A metric can hold this number exactly. */
export function configurationHash(rawText: string): number {
  const digest = md5(encodeUtf8(rawText));
  let hash = 0;
  for (let index = 5; index >= 0; index--) hash = hash * 256 + (digest[index] ?? 0);
  return hash;
}
