/** Finds the changes about which a replay says nothing, because no recorded alert has met them. */
import { compareDestinations, type InhibitRule, type ReceiverConfig, type RouteNode } from '@tocsin/alerting';
import { append } from '@tocsin/kernel';
import { formatMatchers } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { ReplayConfiguration } from './configuration.ts';
import type { Unchecked, UnreachedRoute } from './report.ts';
import type { Replay } from './result.ts';

interface PlacedRoute {
  readonly route: RouteNode;
  /** Unlike the ID of the route, this stays the same if routes are added before it. */
  readonly place: string;
  readonly parent: PlacedRoute | undefined;
  readonly earlierSiblings: readonly string[];
}

function placedRoutes(placed: PlacedRoute): readonly PlacedRoute[] {
  const places: string[] = [];
  const counts = new Map<string, number>();
  // Nobody writes the routes for reminders of silences. Their IDs have no index.
  const children = placed.route.routes.filter(({ id, key }) => id !== key);
  return [
    placed,
    ...children.flatMap((route) => {
      counts.set(route.key, (counts.get(route.key) ?? 0) + 1);
      const place = `${placed.place}/${formatMatchers(route.matchers)}${counts.get(route.key)}`;
      const earlierSiblings = [...places];
      places.push(place);
      return placedRoutes({ route, place, parent: placed, earlierSiblings });
    }),
  ];
}

class Routes {
  readonly loaded: ReplayConfiguration;
  readonly byPlace: ReadonlyMap<string, PlacedRoute>;
  readonly unreached: readonly PlacedRoute[];
  /** The places of the routes that have sent a message. */
  readonly sending: ReadonlySet<string>;
  /** Routes with integrations whose alerts were all suppressed, or ended too soon. */
  readonly quiet: readonly PlacedRoute[];

  constructor({ episodes, loaded, messages }: Replay) {
    const all = placedRoutes({
      route: loaded.configuration.route,
      place: '',
      parent: undefined,
      earlierSiblings: [],
    });
    const lists = new Set(episodes.filter(({ isInPeriod }) => isInPeriod).map(({ routes }) => routes));
    const reached = new Set([...lists].flat().map(({ id }) => id));
    this.loaded = loaded;
    this.byPlace = new Map(all.map((each) => [each.place, each]));
    const senders = new Set(messages.map(({ routeId }) => routeId));
    this.sending = new Set(all.filter(({ route }) => senders.has(route.id)).map(({ place }) => place));
    this.quiet = all.filter(
      ({ route: { id, receiver } }) =>
        reached.has(id) &&
        !senders.has(id) &&
        this.chainOf(receiver).some(({ integrations }) => integrations.length > 0),
    );
    // No alert can stay at a route that has a child without matchers.
    this.unreached = all.filter(
      ({ route }) => !reached.has(route.id) && route.routes.every(({ matchers }) => matchers.length > 0),
    );
  }

  /** The receiver of the route, followed by its fallbacks. */
  chainOf(name: string | undefined): readonly ReceiverConfig[] {
    const receiver = this.loaded.configuration.receivers.find((each) => each.name === name);
    return receiver === undefined ? [] : [receiver, ...this.chainOf(receiver.fallback)];
  }

  /** Everything but names, so that new settings count without a change here. */
  optionsOf({ route }: PlacedRoute): string {
    const specsOf = (names: readonly string[]): unknown =>
      names.map((name) => this.loaded.configuration.timeIntervals.find((each) => each.name === name)?.specs);
    return canonical([
      {
        ...route,
        ...NO_NAMES,
        muteTimeIntervals: specsOf(route.muteTimeIntervals),
        activeTimeIntervals: specsOf(route.activeTimeIntervals),
      },
      this.chainOf(route.receiver).map((receiver) => ({
        ...receiver,
        name: '',
        labels: '',
        fallback: '',
        integrations: '',
      })),
    ]);
  }
}

const NO_NAMES = { id: '', receiver: '', routes: '', ruleRoutes: '', timingSetBy: '' };

const canonical = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) =>
    each instanceof Set || each instanceof Map ? [...each].map(canonical).sort(compareUtf8) : each,
  );

/** Returns undefined if the route does the same as before. */
function changeOf(placed: PlacedRoute, before: Routes, after: Routes): string | undefined {
  const former = before.byPlace.get(placed.place);
  if (former === undefined) return 'the route is new';
  if (before.optionsOf(former) !== after.optionsOf(placed)) return 'its options have changed';
  const [left, right] = [before.chainOf(former.route.receiver), after.chainOf(placed.route.receiver)];
  const isCovered = (own: Routes, other: Routes, mine?: ReceiverConfig, theirs?: ReceiverConfig): boolean =>
    (mine?.integrations ?? []).every((each) =>
      theirs?.integrations.some(
        (that) =>
          that.sendResolved === each.sendResolved &&
          compareDestinations(own.loaded.destinationOf(each), other.loaded.destinationOf(that)) === 'same',
      ),
    );
  if (
    !left.every(
      (each, at) => isCovered(before, after, each, right[at]) && isCovered(after, before, right[at], each),
    )
  )
    return 'its destinations have changed, or cannot be compared';
  return hasMoved(placed, before, after) ? 'the order of the routes has changed' : undefined;
}

function hasMoved(placed: PlacedRoute | undefined, before: Routes, after: Routes): boolean {
  const former = placed && before.byPlace.get(placed.place);
  if (placed === undefined || former === undefined) return false;
  const earlier = ({ earlierSiblings }: PlacedRoute, other: Routes): string =>
    canonical(new Set(earlierSiblings.filter((place) => other.byPlace.has(place))));
  return (
    former.route.continue !== placed.route.continue ||
    earlier(former, after) !== earlier(placed, before) ||
    hasMoved(placed.parent, before, after)
  );
}

const nameOf = ({ parent, route }: PlacedRoute): string =>
  parent === undefined
    ? 'the default route'
    : `${parent.parent === undefined ? '' : `${nameOf(parent)} > `}${formatMatchers(route.matchers)}`;

export function uncheckedRoutes(
  first: Replay,
  second: Replay,
): { readonly unreached: readonly UnreachedRoute[]; readonly unchecked: readonly Unchecked[] } {
  const [before, after] = [new Routes(first), new Routes(second)];
  const entry = (
    placed: PlacedRoute,
    change: string | undefined,
    why = 'no recorded alert reached it',
  ): readonly Unchecked[] =>
    change === undefined ? [] : [{ kind: 'route', subject: nameOf(placed), reason: `${change}, and ${why}` }];
  const removed = before.unreached.filter(({ place }) => !after.byPlace.has(place));
  return {
    unreached: after.unreached.map((placed) => ({ route: nameOf(placed), receiver: placed.route.receiver })),
    unchecked: [
      ...after.unreached.flatMap((placed) => entry(placed, changeOf(placed, before, after))),
      ...after.quiet
        .filter(({ place }) => !before.sending.has(place))
        .flatMap((placed) =>
          entry(placed, changeOf(placed, before, after), 'none of its alerts led to a message'),
        ),
      ...removed.flatMap((placed) => entry(placed, 'the route was removed')),
    ],
  };
}

export const ruleText = ({ equal, sourceMatchers, targetMatchers }: InhibitRule): string =>
  `${formatMatchers(sourceMatchers)} inhibits ${formatMatchers(targetMatchers)}` +
  (equal.length === 0 ? '' : ` with equal ${equal.toSorted(compareUtf8).join(', ')}`);

/** Returns the inhibition rules that only one side has and that inhibited nothing there. */
export function uncheckedInhibitions(before: Replay, after: Replay): readonly Unchecked[] {
  const onlyIn = (own: Replay, other: Replay, change: string): readonly Unchecked[] => {
    const others = new Set(other.loaded.configuration.inhibitRules.map(ruleText));
    const used = new Set(
      own.episodes.flatMap(({ suppressions }) =>
        suppressions.filter(({ kind }) => kind === 'inhibition').map(({ name }) => name),
      ),
    );
    const names = new Map<string, string[]>();
    for (const [index, rule] of own.loaded.configuration.inhibitRules.entries())
      append(names, ruleText(rule), rule.name || `inhibit_rules[${index}]`);
    return [...names]
      .filter(([text, list]) => !others.has(text) && !list.some((name) => used.has(name)))
      .map(([subject]) => ({
        kind: 'inhibition-rule',
        subject,
        reason: `${change}, and it inhibited no recorded alert`,
      }));
  };
  return [...onlyIn(after, before, 'the rule is new'), ...onlyIn(before, after, 'the rule was removed')];
}
