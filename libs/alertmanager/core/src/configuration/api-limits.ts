/**
 * @module alertmanager-core/configuration/api-limits
 *
 * Limits for configurations that arrive through an API. A limit on the size of their text is not enough, because
 * loading multiplies it: each route repeats the matchers and labels of its parents, and each integration repeats the
 * global section and all templates. So 200 KB could exhaust the memory.
 *
 * The limits are checked on the document, before anything is built from it. They do not apply to files, or to a
 * configuration that is already stored: an upgrade must not refuse what has worked before.
 */
import { INPUT_LIMITS, requireInputLimits, type LargerLimit } from '@tocsin/kernel';
import {
  DocumentErrors,
  parsePrometheusDurationMs,
  requireDocumentLimits,
  type DocNode,
} from '@tocsin/settings';
import type { TemplateFile } from './written-configuration.ts';

/** Applies to routes, receivers, integrations and inhibition rules, each. */
const ITEMS_MAX = 5000;
/** Applies to a route together with its parents, and to an inhibition rule. */
const MATCHERS_MAX = 100;
const INTERVALS_PER_ROUTE_MAX = 50;
const FALLBACKS_MAX = 10;
const FALLBACK_WAYS_MAX = 1000;
/** Each route that matches an alert creates a group, and each of its integrations a notification. */
const NOTIFICATIONS_MAX = 200;
const TIME_ZONES_MAX = 50;
/** The following are sizes as `sizeOf` counts them. The time intervals of a route are checked at each flush. */
const INTERVALS_SIZE_MAX = 65_536;
const ROUTES_SIZE_MAX = 4_000_000;
const INTEGRATIONS_SIZE_MAX = 16_000_000;
const SIZE_PER_NODE = 16;

/** Throws AppError `invalid` for the first limit that is exceeded, `INPUT_LIMITS` included. Other errors are ignored. */
export function checkApiLimits(document: DocNode, templates: readonly TemplateFile[]): void {
  checkRoutes(document);
  checkReceivers(document, templates);
  checkFallbacks(itemsOf(document, 'receivers'));
  const rules = itemsOf(document, 'inhibit_rules');
  for (const [index, rule] of rules.entries()) {
    limit(rule, 'inhibition rules', index + 1, ITEMS_MAX);
    const parts = entriesOf(rule).flatMap(({ key, value }) => (key === 'name' ? [] : value));
    limit(rule, 'matchers and labels in an inhibition rule', sumOf(parts, matchersIn), MATCHERS_MAX);
  }
  checkNotifications(document);
  requireDocumentLimits(document, longSettings);
  const texts = Object.fromEntries(templates.map(({ name, text }) => [name, text]));
  requireInputLimits({ templates: texts }, ({ length }) =>
    length > 1 ? INPUT_LIMITS.longCharacters : undefined,
  );
}

/** The settings of integrations, and their defaults, may be templates or certificates. */
const longSettings: LargerLimit = ([section, , list = '']) =>
  section === 'global' || (section === 'receivers' && list.endsWith('_configs'))
    ? INPUT_LIMITS.longCharacters
    : undefined;

/** A group is flushed, and may notify, after each interval. */
function checkIntervals(route: DocNode): void {
  for (const { key, value } of entriesOf(route)) {
    const ms = key.endsWith('_interval') ? (parsePrometheusDurationMs(textOf(value)) ?? 0) : 0;
    if (ms > 0 && ms < INPUT_LIMITS.intervalMsMin)
      refuse(
        value,
        key,
        `expected at least 1s, found ${textOf(value)}; only a configuration file can have less`,
      );
  }
}

function checkRoutes(document: DocNode): void {
  const intervals = [...itemsOf(document, 'time_intervals'), ...itemsOf(document, 'mute_time_intervals')];
  const specs = intervals.flatMap((each) => itemsOf(each, 'time_intervals'));
  const zones = new Set(specs.map((each) => textOf(valueOf(each, 'location'))));
  limit(intervals.at(-1) ?? document, 'time zones', zones.size, TIME_ZONES_MAX);
  const intervalSizes = new Map(intervals.map((each) => [textOf(valueOf(each, 'name')), sizeOf(each)]));
  let routes = 0;
  let size = 0;
  const visit = (route: DocNode, parent: { readonly matchers: number; readonly size: number }): void => {
    const matching = ['matchers', 'match', 'match_re'].flatMap((key) => valueOf(route, key) ?? []);
    const own = {
      matchers: parent.matchers + sumOf(matching, matchersIn),
      size: parent.size + sumOf(matching, sizeOf) + sizeOf(valueOf(route, 'labels')) + SIZE_PER_NODE,
    };
    const names = [...itemsOf(route, 'mute_time_intervals'), ...itemsOf(route, 'active_time_intervals')];
    const intervalsSize = sumOf(names, (name) => intervalSizes.get(textOf(name)) ?? 0);
    limit(route, 'routes', ++routes, ITEMS_MAX);
    checkIntervals(route);
    limit(route, 'matchers in a route and its parents', own.matchers, MATCHERS_MAX);
    limit(route, 'time intervals in a route', names.length, INTERVALS_PER_ROUTE_MAX);
    limit(route, 'bytes in the time intervals of a route', intervalsSize, INTERVALS_SIZE_MAX);
    size += own.size;
    limit(
      route,
      'bytes in all routes, each with the matchers and labels of its parents',
      size,
      ROUTES_SIZE_MAX,
    );
    const inherited = { matchers: own.matchers, size: own.size + sumOf(names, sizeOf) };
    for (const child of itemsOf(route, 'routes')) visit(child, inherited);
  };
  visit(valueOf(document, 'route') ?? document, { matchers: 0, size: 0 });
}

function checkReceivers(document: DocNode, templates: readonly TemplateFile[]): void {
  const globalSize = sizeOf(valueOf(document, 'global'));
  const templatesSize = sumOf(templates, ({ name, text }) => name.length + text.length + 4 * SIZE_PER_NODE);
  let integrations = 0;
  let size = 0;
  for (const [index, receiver] of itemsOf(document, 'receivers').entries()) {
    limit(receiver, 'receivers', index + 1, ITEMS_MAX);
    for (const { key, value } of entriesOf(receiver)) {
      for (const integration of value.kind === 'list' ? value.items : []) {
        // Only webhooks have no templates among their defaults.
        const hasTemplates = key !== 'webhook_configs' || containsTemplate(integration);
        size += sizeOf(integration) + globalSize + (hasTemplates ? templatesSize : 0);
        limit(integration, 'integrations', ++integrations, ITEMS_MAX);
        const what = 'bytes in all integrations, each with the global section and the templates';
        limit(integration, what, size, INTEGRATIONS_SIZE_MAX);
      }
    }
  }
}

/**
 * Each integration that fails turns to all integrations of the fallback, so their numbers multiply along a chain.
 * Loops are left to the loader, which names their members.
 */
function checkFallbacks(receivers: readonly DocNode[]): void {
  const byName = new Map(
    receivers.map((each) => {
      const facts = {
        at: each,
        fallback: textOf(valueOf(each, 'fallback')),
        ways: waysOf(each),
      };
      return [textOf(valueOf(each, 'name')), facts];
    }),
  );
  for (const first of byName.values()) {
    const chain = new Set<unknown>();
    let { ways } = first;
    for (let next = byName.get(first.fallback); next && !chain.has(next); next = byName.get(next.fallback)) {
      ways *= next.ways;
      limit(first.at, 'fallback receivers in a chain', chain.add(next).size, FALLBACKS_MAX);
      limit(first.at, 'as the product of the integrations in a chain of fallbacks', ways, FALLBACK_WAYS_MAX);
    }
  }
}

const waysOf = (receiver: DocNode): number =>
  Math.max(
    1,
    sumOf(entriesOf(receiver), ({ value }) => (value.kind === 'list' ? value.items.length : 0)),
  );

/**
 * Counts the worst case, in which an alert matches all routes that continue. Routes that need different values of
 * one label exclude each other: Prometheus Operator writes one such route for each namespace.
 */
function checkNotifications(document: DocNode): void {
  const what = 'notifications for one alert (integrations of all routes that can match together)';
  const ways = new Map<string, number>();
  for (const receiver of itemsOf(document, 'receivers')) {
    // A rule can name any receiver, even one without a route.
    limit(receiver, what, waysOf(receiver), NOTIFICATIONS_MAX);
    ways.set(textOf(valueOf(receiver, 'name')), waysOf(receiver));
  }
  const countOf = (route: DocNode, inherited: number): number => {
    const own = ways.get(textOf(valueOf(route, 'receiver'))) ?? inherited;
    const byLabel = new Map<string, number>();
    const byValue = new Map<string, number>();
    let [continuing, last] = [0, 0];
    for (const child of itemsOf(route, 'routes')) {
      const count = countOf(child, own);
      if (['', 'false'].includes(textOf(valueOf(child, 'continue')))) last = Math.max(last, count);
      else {
        const [label, value] = requiredLabelOf(child) ?? ['', ''];
        const ofValue = (byValue.get(`${label}=${value}`) ?? 0) + count;
        const ofLabel = byLabel.get(label) ?? 0;
        byValue.set(`${label}=${value}`, ofValue);
        byLabel.set(label, Math.max(ofLabel, ofValue));
        continuing += Math.max(0, ofValue - ofLabel);
      }
      limit(child, what, continuing + last, NOTIFICATIONS_MAX);
    }
    return Math.max(own, continuing + last);
  };
  countOf(valueOf(document, 'route') ?? document, 1);
}

/** Returns the first plain `label="value"` that a route requires. */
function requiredLabelOf(route: DocNode): readonly [label: string, value: string] | undefined {
  const match = valueOf(route, 'match');
  const entry = match && entriesOf(match)[0];
  if (entry !== undefined) return [entry.key, textOf(entry.value)];
  for (const matcher of itemsOf(route, 'matchers')) {
    const [, label, quoted, plain] = /^(\w+) ?= ?(?:"([^"\\]+)"|([\w.-]+))$/.exec(textOf(matcher)) ?? [];
    if (label !== undefined) return [label, quoted ?? plain ?? ''];
  }
  return undefined;
}

function limit(at: DocNode, what: string, found: number, max: number): void {
  if (found > max)
    refuse(
      at,
      '',
      `expected at most ${max} ${what}, found ${found} up to here; only a configuration file can have more`,
    );
}

function refuse(at: DocNode, path: string, message: string): void {
  const errors = new DocumentErrors();
  errors.add(at, path, message);
  errors.throwIfAny();
}

const entriesOf = (node: DocNode): Extract<DocNode, { kind: 'map' }>['entries'] =>
  node.kind === 'map' ? node.entries : [];
const valueOf = (node: DocNode, name: string): DocNode | undefined =>
  entriesOf(node).find(({ key }) => key === name)?.value;
const textOf = (node: DocNode | undefined): string => (node?.kind === 'scalar' ? node.text : '');
const sumOf = <T>(items: readonly T[], count: (item: T) => number): number =>
  items.reduce((sum, item) => sum + count(item), 0);

function itemsOf(node: DocNode, name: string): readonly DocNode[] {
  const list = valueOf(node, name);
  return list?.kind === 'list' ? list.items : [];
}

/** One text may contain several matchers, separated by commas. */
function matchersIn(node: DocNode): number {
  if (node.kind === 'map') return node.entries.length;
  if (node.kind === 'list') return sumOf(node.items, matchersIn);
  return Math.max(1, node.text.match(/,[^,=!]*[=!]/g)?.length ?? 0);
}

/** The length of all keys and values, and a constant for each node. */
function sizeOf(node: DocNode | undefined): number {
  if (node === undefined) return 0;
  if (node.kind === 'scalar') return SIZE_PER_NODE + node.text.length;
  if (node.kind === 'list') return SIZE_PER_NODE + sumOf(node.items, sizeOf);
  return SIZE_PER_NODE + sumOf(node.entries, ({ key, value }) => key.length + sizeOf(value));
}

function containsTemplate(node: DocNode): boolean {
  if (node.kind === 'scalar') return node.text.includes('{{');
  if (node.kind === 'list') return node.items.some(containsTemplate);
  return node.entries.some(({ key, value }) => key.includes('{{') || containsTemplate(value));
}
