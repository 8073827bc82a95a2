/**
 * @module alertmanager-features/replay/unchecked
 *
 * A replay without differences only says that the recorded alerts did not meet a change. A pager that is muted on
 * weekends looks fine on a Monday. So the effective configurations are compared, too, and each change is unchecked
 * unless the report shows an effect of the kind that this change has, at the route where it applies.
 */
import type { InhibitRule, RouteNode } from '@tocsin/alertmanager-config';
import { append } from '@tocsin/kernel';
import { formatMatchers, type LabelSet, type Matcher } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { canonical, ChangedSettings, matcherKey, type Change, type Effect } from './changed-settings.ts';
import type { Unchecked, UnreachedRoute } from './report.ts';
import type { Replay, ReplayedEpisode, ReplayedMessage } from './result.ts';

/** What the report shows. */
interface Shown {
  /** The episodes that are lost, moved, later or earlier. */
  readonly episodes: readonly ChangedEpisode[];
  /** Those of both replays, if their numbers differ. */
  readonly messages: readonly (readonly ReplayedMessage[])[];
}

export interface ChangedEpisode {
  readonly before: readonly ReplayedEpisode[];
  readonly after: readonly ReplayedEpisode[];
  readonly isShifted: boolean;
}

/** A rule that differs from the one that has produced the recorded alerts. */
export interface RuleChange {
  readonly name: string;
  readonly text: string;
  /** Otherwise the text also says why the replay cannot show the effect. */
  readonly isBacktested: boolean;
}

/** One route in both configurations. It is new or removed if one side is missing. */
interface RoutePair {
  readonly before: RouteNode | undefined;
  readonly after: RouteNode | undefined;
  readonly name: string;
  readonly parent: RoutePair | undefined;
  /** The siblings that came before it, now come after it, and may want the same alerts. */
  readonly overtaken: RoutePair[];
  /** For a new or removed route, see `addReplaced`. */
  readonly replaced: Set<RoutePair>;
  readonly effects: Set<Effect>;
}

const SIDES = ['before', 'after'] as const;
const NAMES_MAX = 3;

type Paired<T> = readonly [before: T | undefined, after: T | undefined];

/** Pairs the items that have the same key, and then those of the rest that are alike. Removed ones come last. */
function paired<T>(
  before: readonly T[],
  after: readonly T[],
  keyOf: (item: T) => string,
  areAlike: (before: T, after: T) => boolean,
): readonly Paired<T>[] {
  const byKey = new Map<string, T[]>();
  for (const item of before) append(byKey, keyOf(item), item);
  const same = after.map((item) => byKey.get(keyOf(item))?.shift());
  const left = [...byKey.values()].flat();
  const pairs = after.map((item, index): Paired<T> => {
    const at = same[index] === undefined ? left.findIndex((each) => areAlike(each, item)) : -1;
    return [at < 0 ? same[index] : left.splice(at, 1)[0], item];
  });
  return [...pairs, ...left.map((item): Paired<T> => [item, undefined])];
}

const excludes = (own: readonly Matcher[], other: readonly Matcher[]): boolean =>
  own.some(
    ({ name, type, value }) =>
      type === '=' && other.some((each) => each.name === name && !each.matches(value)),
  );

const isOrderImportant = (left: RouteNode, right: RouteNode): boolean =>
  !(left.continue && right.continue) &&
  !excludes(left.matchers, right.matchers) &&
  !excludes(right.matchers, left.matchers);

function pairOf([before, after]: Paired<RouteNode>, parent?: RoutePair): RoutePair {
  const own = formatMatchers((after ?? before)?.matchers ?? []);
  const above = parent?.parent === undefined ? '' : `${parent.name} > `;
  const name = parent === undefined ? 'the default route' : above + own;
  return { before, after, name, parent, overtaken: [], replaced: new Set(), effects: new Set() };
}

function withDescendants(parent: RoutePair): readonly RoutePair[] {
  // Nobody writes the routes for reminders of silences. Their IDs have no index.
  const childrenOf = (route?: RouteNode): RouteNode[] =>
    route?.routes.filter(({ id, key }) => id !== key) ?? [];
  const former = childrenOf(parent.before);
  const children = paired(
    former,
    childrenOf(parent.after),
    ({ matchers }) => matcherKey(matchers),
    (left, right) =>
      left.receiver === right.receiver &&
      left.matchers.some(({ name }) => right.matchers.some((each) => each.name === name)),
  ).map((each) => pairOf(each, parent));
  const kept = children.flatMap((pair) =>
    pair.before && pair.after ? { pair, route: pair.after, was: former.indexOf(pair.before) } : [],
  );
  for (const [index, { pair, route, was }] of kept.entries())
    for (const later of kept.slice(index + 1))
      if (later.was < was && isOrderImportant(route, later.route)) pair.overtaken.push(later.pair);
  return [parent, ...children.flatMap(withDescendants)];
}

const reachedIn = ({ episodes }: Replay): ReadonlyMap<string, RouteNode> => {
  const lists = new Set(episodes.filter(({ isInPeriod }) => isInPeriod).map(({ routes }) => routes));
  return new Map([...lists].flat().map((route) => [route.id, route]));
};

/** No alert can stay at a route that has a child without matchers. */
const keepsAlerts = (route: RouteNode | undefined): boolean =>
  route?.routes.every(({ matchers }) => matchers.length > 0) ?? false;

const wayTo = (pair: RoutePair | undefined): readonly RoutePair[] =>
  pair === undefined ? [] : [pair, ...wayTo(pair.parent)];

function addEffects(pairs: readonly RoutePair[], { episodes, messages }: Shown): void {
  const byId = SIDES.map((side) => new Map(pairs.map((pair) => [pair[side]?.id, pair])));
  for (const changed of episodes) {
    const [left = [], right = []] = SIDES.map((side, index) =>
      changed[side].flatMap(({ routes }) => routes.flatMap(({ id }) => byId[index]?.get(id) ?? [])),
    );
    const ways = [left, right].map((list) => new Set(list.flatMap(wayTo)));
    const passed = ways.flatMap((way) => [...way]);
    const oneSided = passed.filter((pair) => !ways.every((way) => way.has(pair)));
    for (const pair of oneSided) pair.effects.add('matching');
    if (oneSided.length > 0) for (const pair of passed) pair.effects.add('rerouting');
    const isMuted = [...changed.before, ...changed.after].some(({ suppressions }) =>
      suppressions.some(({ kind }) => kind.endsWith('time_interval')),
    );
    const isEscalated = [...changed.before, ...changed.after].some(({ arrivals, routes }) =>
      arrivals.some(({ receiver }) => routes.every((route) => route.receiver !== receiver)),
    );
    for (const { effects } of left.filter((pair) => right.includes(pair))) {
      effects.add(changed.isShifted ? 'timing' : 'destinations');
      if (isMuted) effects.add('muting');
      if (isEscalated) effects.add('escalations');
    }
  }
  for (const [pair, effects] of countedEffects(
    messages,
    ({ routeId }, side) => byId[side]?.get(routeId) ?? [],
  ))
    for (const effect of effects) pair.effects.add(effect);
}

/** Returns, for each key, the kinds of messages whose numbers differ. A key without any is left out. */
function countedEffects<Key>(
  messages: Shown['messages'],
  keysOf: (message: ReplayedMessage, side: number) => Key | readonly Key[],
): ReadonlyMap<Key, readonly Effect[]> {
  const counts = new Map<Key, Map<Effect, number>>();
  for (const [side, list] of messages.entries())
    for (const message of list)
      for (const key of new Set([message].flatMap((each) => keysOf(each, side)))) {
        const own = counts.get(key) ?? new Map<Effect, number>();
        const add = (effect: Effect): unknown =>
          own.set(effect, (own.get(effect) ?? 0) + (side === 0 ? -1 : 1));
        counts.set(key, own);
        add('messages');
        if (message.reason === 'repeat interval elapsed') add('repeats');
        if (message.reason === 'escalation') add('escalations');
        if (message.resolved.length > 0) add('ends');
      }
  const effects = new Map<Key, Effect[]>();
  for (const [key, own] of counts)
    for (const [effect, sum] of own) if (sum !== 0) append(effects, key, effect);
  return effects;
}

const alertsIn = ({ firing, resolved }: ReplayedMessage, replay: Replay | undefined): readonly LabelSet[] =>
  [...firing, ...resolved].flatMap((index) => replay?.episodes[index]?.episode.labels ?? []);

/**
 * A new route may change only the numbers of messages, as most remedies for noise do. It then takes the place of the
 * routes that its alerts have left, so its settings are compared with theirs. The same holds for a removed route.
 */
function addReplaced(pairs: readonly RoutePair[], replays: readonly Replay[], { messages }: Shown): void {
  const open = pairs.filter(({ after, before, effects }) => !(before && after) && !effects.has('matching'));
  if (open.length === 0) return;
  const byRoute = new Map(pairs.flatMap((pair) => SIDES.map((side) => [pair[side], pair] as const)));
  const [left, right] = replays.map(
    ({ episodes }) =>
      new Map(
        episodes.map(({ episode, routes }) => [
          episode.labels.fingerprint,
          routes.flatMap((route) => byRoute.get(route) ?? []),
        ]),
      ),
  );
  const alerts = new Map(
    [...(left ?? [])].map(([fingerprint, former]) => [
      fingerprint,
      [former, right?.get(fingerprint) ?? []] as const,
    ]),
  );
  const counted = countedEffects(messages, (message, side) =>
    alertsIn(message, replays[side]).flatMap(({ fingerprint }) => alerts.get(fingerprint)?.flat() ?? []),
  );
  for (const pair of open) {
    pair.effects.clear();
    for (const effect of counted.get(pair) ?? []) pair.effects.add(effect);
    if (pair.effects.size === 0) continue;
    for (const [former, present] of alerts.values()) {
      const [own, others] = pair.after ? [present, former] : [former, present];
      if (own.includes(pair)) for (const other of others) if (!own.includes(other)) pair.replaced.add(other);
    }
  }
}

function changesOf(pair: RoutePair, settings: ChangedSettings): readonly Change[] {
  const { after, before, overtaken, replaced } = pair;
  if (replaced.size > 0)
    return [...replaced].flatMap((other) => {
      const [from, to] = [before ?? other.before, after ?? other.after];
      return from && to ? settings.ofRoute(from, to) : [];
    });
  if (before === undefined || after === undefined) {
    const text = before === undefined ? 'the route is new' : 'the route was removed';
    return keepsAlerts(before ?? after) ? [{ text, effects: ['matching'] }] : [];
  }
  const changes: Change[] = [];
  if (matcherKey(before.matchers) !== matcherKey(after.matchers))
    changes.push({ text: `its matchers were ${formatMatchers(before.matchers)}`, effects: ['matching'] });
  if (before.continue !== after.continue)
    changes.push({ text: `continue changes to ${after.continue}`, effects: ['rerouting'] });
  const unseen = overtaken.filter(({ effects }) => !effects.has('matching')).map(({ name }) => name);
  if (unseen.length > 0)
    changes.push({ text: `it now comes before ${listed(unseen)}`, effects: ['matching'] });
  return keepsAlerts(before) && keepsAlerts(after)
    ? [...changes, ...settings.ofRoute(before, after)]
    : changes;
}

const listed = (names: readonly string[]): string =>
  names.slice(0, NAMES_MAX).join(', ') +
  (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '');

const UNSEEN = 'the recorded alerts do not show its effect';

export function uncheckedChanges(
  before: Replay,
  after: Replay,
  shown: Shown,
  ruleChanges: readonly RuleChange[] = [],
): { readonly unreached: readonly UnreachedRoute[]; readonly unchecked: readonly Unchecked[] } {
  const root = pairOf([before.loaded.configuration.route, after.loaded.configuration.route]);
  const written = withDescendants(root);
  const [formerly, reached] = [reachedIn(before), reachedIn(after)];
  // Grafana rules that name their receiver have routes of their own, which only their alerts reveal.
  const known = new Set(written.flatMap((pair) => [pair.before, pair.after]));
  const ofRules = (routes: ReadonlyMap<string, RouteNode>): RouteNode[] =>
    [...routes.values()].filter((route) => !known.has(route));
  const ruled = paired(
    ofRules(formerly),
    ofRules(reached),
    ({ id }) => id,
    () => false,
  );
  const pairs = [...written, ...ruled.map((each) => pairOf(each, root))];
  addEffects(pairs, shown);
  addReplaced(pairs, [before, after], shown);
  const passed = new Set(
    pairs
      .filter((pair) => formerly.has(pair.before?.id ?? '') || reached.has(pair.after?.id ?? ''))
      .flatMap(wayTo),
  );

  const settings = new ChangedSettings(before.loaded, after.loaded);
  // A change in `global` or in a parent route applies in many places, and gets one row.
  const rows = new Map<string, Omit<Unchecked, 'subject'> & { readonly subjects: Set<string> }>();
  const add = ({ about, effects, isUnknown, text }: Change, pair?: RoutePair): void => {
    const { kind, subject } = about ?? { kind: 'route', subject: pair?.name ?? '' };
    const isReached = about !== undefined || (pair !== undefined && passed.has(pair));
    const why = effects.length === 0 ? 'a replay cannot show its effect' : UNSEEN;
    const reason = isUnknown ? text : `${text}, and ${isReached ? why : 'no recorded alert reached it'}`;
    const key = JSON.stringify([kind, reason, isUnknown && subject]);
    rows.set(key, { kind, reason, subjects: (rows.get(key)?.subjects ?? new Set<string>()).add(subject) });
  };
  const found = pairs.flatMap((pair) =>
    changesOf(pair, settings).map((change) => ({
      pair,
      change,
      isShown: change.effects.some((effect) => pair.effects.has(effect)),
    })),
  );
  // One route is enough to show what a change of a receiver does.
  const seen = new Set(found.filter(({ isShown }) => isShown).map(({ change }) => change));
  for (const { change, isShown, pair } of found)
    if (change.about === undefined ? !isShown : !seen.has(change)) add(change, pair);
  for (const change of settings.others()) add(change);
  return {
    unreached: written.flatMap(({ after: route, name }) =>
      route && keepsAlerts(route) && !reached.has(route.id) ? { route: name, receiver: route.receiver } : [],
    ),
    unchecked: [
      ...uncheckedRules(ruleChanges, [before, after], shown),
      ...uncheckedInhibitions(before, after, shown),
      ...[...rows.values()].map(({ kind, reason, subjects }) => ({
        kind,
        subject: listed([...subjects]),
        reason,
      })),
    ],
  };
}

function uncheckedRules(
  changes: readonly RuleChange[],
  replays: readonly Replay[],
  { episodes, messages }: Shown,
): readonly Unchecked[] {
  if (changes.length === 0) return [];
  const nameOf = (labels: LabelSet): string | undefined => labels.get('alertname');
  const seen = new Set([
    ...episodes.flatMap(({ before }) => before.map(({ episode }) => nameOf(episode.labels))),
    ...countedEffects(messages, (message, side) => alertsIn(message, replays[side]).map(nameOf)).keys(),
  ]);
  const names = new Map<string, string[]>();
  for (const { isBacktested, name, text } of changes)
    if (!isBacktested) append(names, text, name);
    else if (!seen.has(name)) append(names, `${text}, and ${UNSEEN}`, name);
  return [...names].map(([reason, list]) => ({ kind: 'rule', subject: list.join(', '), reason }));
}

export const ruleText = ({ equal, sourceMatchers, targetMatchers }: InhibitRule): string =>
  `${formatMatchers(sourceMatchers)} inhibits ${formatMatchers(targetMatchers)}` +
  (equal.length === 0 ? '' : ` with equal ${equal.toSorted(compareUtf8).join(', ')}`);

interface ComparedRule {
  readonly text: string;
  readonly parts: readonly string[];
  readonly isShown: boolean;
}

function uncheckedInhibitions(before: Replay, after: Replay, { episodes }: Shown): readonly Unchecked[] {
  const rulesOf = ({ loaded }: Replay, side: (typeof SIDES)[number]): readonly ComparedRule[] => {
    const suppressions = episodes.flatMap((each) => each[side].flatMap((episode) => episode.suppressions));
    const used = new Set(suppressions.filter(({ kind }) => kind === 'inhibition').map(({ name }) => name));
    const rules = new Map<string, ComparedRule>();
    for (const [index, rule] of loaded.configuration.inhibitRules.entries()) {
      const { equal, name, sourceMatchers, targetMatchers } = rule;
      const parts = [matcherKey(sourceMatchers), matcherKey(targetMatchers), canonical(new Set(equal))];
      const isShown = used.has(name || `inhibit_rules[${index}]`);
      if (isShown || !rules.has(canonical(parts)))
        rules.set(canonical(parts), { text: ruleText(rule), parts, isShown });
    }
    return [...rules.values()];
  };
  const differences = (left: ComparedRule, right: ComparedRule): number =>
    left.parts.filter((part, index) => part !== right.parts[index]).length;
  return paired(
    rulesOf(before, 'before'),
    rulesOf(after, 'after'),
    ({ parts }) => canonical(parts),
    (left, right) => differences(left, right) === 1,
  ).flatMap(([left, right]): readonly Unchecked[] => {
    if (left?.isShown === true || right?.isShown === true) return [];
    if (left && right && differences(left, right) === 0) return [];
    const change = left ? (right ? `the rule was ${left.text}` : 'the rule was removed') : 'the rule is new';
    return [
      { kind: 'inhibition-rule', subject: (right ?? left)?.text ?? '', reason: `${change}, and ${UNSEEN}` },
    ];
  });
}
