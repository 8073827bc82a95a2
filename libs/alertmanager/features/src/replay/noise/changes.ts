/**
 * Writes a remedy as YAML for people, and into the configuration for its replay. A setting for the alerts of one rule in
 * one route goes into a new route below that one.
 *
 * The new route is the last child, so it takes no alert from another child. It inherits everything but the time
 * intervals, which it therefore repeats. An alert that matches a child with `continue: true` would go on to the new
 * route, although it never stayed at the parent. So the new route excludes what such children match.
 */
import type { ComposedConfiguration, RouteNode } from '@tocsin/alertmanager-config';
import type { WrittenConfiguration } from '@tocsin/alertmanager-core';
import { entryOf, itemsOf, nameOf } from '@tocsin/config-files';
import { formatMatcher, formatMatchers, type LabelSet, type MatchType } from '@tocsin/model';
import { documentOf, type DocMap, type DocNode } from '@tocsin/settings';
import { compareDestinations, withDistinctSecrets } from '../destination.ts';
import { loadForReplay, type ReplayConfiguration, type ReplayInput } from '../configuration.ts';
import type { Remedy } from '../report.ts';

export type SettingValue = string | readonly string[];

export interface Change extends Pick<Remedy, 'instruction' | 'yaml'> {
  /** The whole configuration with the change. */
  readonly written: WrittenConfiguration;
}

/** Returns the change that gives the rule this setting. */
type ChangeRoute = (setting: Remedy['setting'], value: SettingValue) => Change;

const NEGATED: Readonly<Record<MatchType, MatchType>> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };
/** Control characters cannot be copied from a terminal, and `${NAME}` would become a variable. */
const UNWRITABLE = /\p{C}|\$\{/u;

/** Nobody writes the routes for reminders of silences. Their IDs have no index. */
const childrenOf = ({ routes }: RouteNode): readonly RouteNode[] =>
  routes.filter(({ id, key }) => id !== key);

const routesIn = (route: DocNode): readonly DocNode[] => itemsOf(entryOf(route, 'routes'));

interface Placed {
  readonly route: RouteNode;
  readonly node: DocMap;
  readonly path: readonly number[];
}

function placedRoutes(
  route: RouteNode,
  node: DocNode | undefined,
  path: readonly number[],
): readonly Placed[] {
  if (node?.kind !== 'map') return [];
  const items = routesIn(node);
  return [
    { route, node, path },
    ...childrenOf(route).flatMap((child, index) => placedRoutes(child, items[index], [...path, index])),
  ];
}

const composedOf = ({ readDocument, written }: ReplayInput): ComposedConfiguration =>
  typeof written === 'string'
    ? {
        text: written,
        document: readDocument(written, { areMergesInOrder: true }),
        templates: [],
        warnings: [],
        brokenParts: [],
      }
    : written;

/** With masked secrets all pagers look alike, so a remedy could take an alert from one of them unnoticed. */
export async function withDistinctDestinations(loaded: ReplayConfiguration): Promise<ReplayConfiguration> {
  const destinations = loaded.configuration.receivers
    .flatMap(({ integrations }) => integrations)
    .map(loaded.destinationOf);
  if (destinations.every((each) => compareDestinations(each, each) === 'same')) return loaded;
  const composed = composedOf(loaded.input);
  return loadForReplay({
    ...loaded.input,
    written: { ...composed, restrict: (each) => withDistinctSecrets(composed.restrict?.(each) ?? each) },
  });
}

export function stormDigest({ input }: ReplayConfiguration, receiver: string, perMinute: number): Change {
  const composed = composedOf(input);
  const items = itemsOf(entryOf(composed.document, 'receivers')).map((each) =>
    nameOf(each) === receiver
      ? withEntry(each, 'storm_digest', documentOf({ messages_per_minute: perMinute }))
      : each,
  );
  const document = withEntry(composed.document, 'receivers', { kind: 'list', items, line: 1, column: 1 });
  return {
    instruction: `Add this to the receiver ${receiver}:`,
    yaml: `storm_digest:\n  messages_per_minute: ${perMinute}`,
    written: { ...composed, document },
  };
}

/**
 * Returns undefined if no such route can be written, as for a rule of Grafana that names its own receiver.
 *
 * @param alerts The alerts of the rule that stay at the route.
 */
export function childRoute(
  { configuration, input }: ReplayConfiguration,
  routeId: string,
  rule: string,
  alerts: readonly LabelSet[],
): ChangeRoute | undefined {
  const composed = composedOf(input);
  const root = entryOf(composed.document, 'route');
  const all = placedRoutes(configuration.route, root, []);
  const placed = all.find(({ route }) => route.id === routeId);
  const matchers = placed && matchersOf(placed.route, rule, alerts);
  if (root === undefined || placed === undefined || matchers === undefined) return undefined;
  const { activeTimeIntervals, muteTimeIntervals } = placed.route;
  const own = {
    matchers,
    ...(muteTimeIntervals.length > 0 && { mute_time_intervals: muteTimeIntervals }),
    ...(activeTimeIntervals.length > 0 && { active_time_intervals: activeTimeIntervals }),
  };
  if (Object.values(own).some((texts) => texts.some((text) => UNWRITABLE.test(text)))) return undefined;
  const hasList = entryOf(placed.node, 'routes') !== undefined;
  const instruction = instructionOf(placed, hasList, typeof input.written === 'string' ? all : undefined);
  return (setting, value) => {
    const child = { ...own, [setting]: value };
    const lines = Object.entries(child).map(
      ([key, each], index) => `${index === 0 ? '-' : ' '} ${key}: ${yamlOf(each)}`,
    );
    const document = withEntry(composed.document, 'route', withChild(root, placed.path, documentOf(child)));
    return {
      instruction,
      yaml: (hasList ? lines : ['routes:', ...lines.map((line) => `  ${line}`)]).join('\n'),
      written: { ...composed, document },
    };
  };
}

function matchersOf(
  route: RouteNode,
  rule: string,
  alerts: readonly LabelSet[],
): readonly string[] | undefined {
  const matchers = new Set([formatMatcher('alertname', '=', rule)]);
  for (const child of childrenOf(route).filter((each) => each.continue)) {
    const failing = child.matchers.filter((matcher) =>
      alerts.every((labels) => !matcher.matches(labels.get(matcher.name) ?? '')),
    );
    const [first] = failing;
    if (first === undefined) return undefined;
    if (failing.every(({ name }) => name !== 'alertname'))
      matchers.add(formatMatcher(first.name, NEGATED[first.type], first.value));
  }
  return [...matchers];
}

/** `inFile` has all routes if their positions are those of the user's file. */
function instructionOf(placed: Placed, hasList: boolean, inFile: readonly Placed[] | undefined): string {
  const { node, path, route } = placed;
  const name = ['route', ...path.map((index) => `routes[${index}]`)].join('.');
  const hints = [
    ...(inFile === undefined ? [] : [`line ${node.line}`]),
    ...(route.matchers.length === 0 ? [] : [formatMatchers(route.matchers)]),
  ];
  const where = hints.length === 0 ? name : `${name} (${hints.join(', ')})`;
  // An alias has the positions of its anchor.
  const positionsOf = ({ entries }: DocMap): readonly string[] =>
    entries
      .map((entry) => (entry.key === 'routes' ? entry.value : entry))
      .map((at) => `${at.line}:${at.column}`);
  const own = new Set(positionsOf(node));
  const isShared = inFile?.some(
    (other) => other !== placed && positionsOf(other.node).some((position) => own.has(position)),
  );
  return (
    (isShared === true ? 'A YAML anchor ties this route to another, which must not change. ' : '') +
    (hasList ? `Add this as the last of the routes of ${where}:` : `Add this to ${where}:`)
  );
}

const isPlain = (text: string): boolean =>
  /^[a-z\d][\w-]*$/i.test(text) && !/^(null|true|false|yes|no|on|off|y|n)$/i.test(text);

function yamlOf(value: SettingValue): string {
  if (typeof value !== 'string') return `[${value.map(yamlOf).join(', ')}]`;
  return isPlain(value) ? value : `'${value.replaceAll("'", "''")}'`;
}

function withEntry(node: DocNode, key: string, value: DocNode): DocNode {
  if (node.kind !== 'map') return node;
  const entry = { key, value, line: node.line, column: node.column };
  return { ...node, entries: [...node.entries.filter((each) => each.key !== key), entry] };
}

function withChild(route: DocNode, [next, ...rest]: readonly number[], child: DocNode): DocNode {
  const items =
    next === undefined
      ? [...routesIn(route), child]
      : routesIn(route).map((each, index) => (index === next ? withChild(each, rest, child) : each));
  return withEntry(route, 'routes', { kind: 'list', items, line: route.line, column: route.column });
}
