/** Lint rules about routes and their matchers. */
import type { Matcher } from '@tocsin/model';
import { allMatchers, contradictionIn, implies, matchersText, type LintRule } from './lint-rule.ts';

export const routeRules: Readonly<Record<string, LintRule>> = {
  'unreachable-route': {
    about:
      'An alert takes the first route that matches. If an earlier route takes all alerts of a later one, the later one is never used. Often there is only a dash too many, which makes a route of its own out of `continue` or `receiver`.',
    wrong: `route:
  receiver: team
  routes:
    - receiver: team
    - continue: true
    - matchers: [severity="critical"]
      receiver: pager`,
    right: `route:
  receiver: team
  routes:
    - matchers: [severity="critical"]
      receiver: pager
      continue: true
    - receiver: team`,
    find: ({ routes }) =>
      routes.flatMap(({ earlier, matchers, node, path }) => {
        const taker = earlier.find(({ route }) => implies(matchers, route.matchers));
        if (taker === undefined) return [];
        const isCatchAll = taker.route.matchers.length === 0;
        return [
          {
            at: node,
            path,
            message: isCatchAll
              ? `this route is never used, because ${taker.path} (line ${taker.node.line}) has no matchers and takes every alert. If the dash before it is a mistake, remove it; otherwise move that route to the end or set continue: true in it`
              : `this route is never used, because ${taker.path} (line ${taker.node.line}) takes all of its alerts with ${matchersText(taker.route.matchers)}. Move this route before that one, or set continue: true there`,
          },
        ];
      }),
  },
  'contradicting-matchers': {
    about:
      'All matchers of a route must match, together with those of the routes above it. A label cannot have two values at once, so two matchers for the same label do not mean "one or the other".',
    wrong: `route:
  receiver: team
  routes:
    - matchers: [severity="warning", severity="critical"]
      receiver: pager`,
    right: `route:
  receiver: team
  routes:
    - matchers: [severity=~"warning|critical"]
      receiver: pager`,
    find: ({ routes }) =>
      routes.flatMap(({ matchers, node, path, route }) => {
        const found = contradictionIn(matchers);
        if (found === undefined || !found.some((matcher) => route.matchers.includes(matcher))) return [];
        const [required, other] = found;
        const either =
          required.type === '=' && other.type === '='
            ? `. For alerts with one of both values, write ${required.name}=~"${required.value}|${other.value}"`
            : '';
        return [
          {
            at: node,
            path,
            message: `no alert can match both ${String(required)} and ${String(other)}, so this route is never used${either}`,
          },
        ];
      }),
  },
  'pattern-without-tilde': {
    about:
      'With `=`, a value is compared as text. Patterns such as `warning|critical` or `.*` need `=~`, or `match_re` in the old form.',
    wrong: `route:
  receiver: team
  routes:
    - matchers: [severity="warning|critical"]
      receiver: pager`,
    right: `route:
  receiver: team
  routes:
    - matchers: [severity=~"warning|critical"]
      receiver: pager`,
    find: (context) =>
      allMatchers(context).flatMap(({ matchers, node, path }) =>
        matchers.filter(looksLikePattern).map((matcher) => ({
          at: node,
          path,
          message: `${String(matcher)} only matches this exact text. For a pattern, write ${matcher.name}${matcher.type === '=' ? '=~' : '!~'}"${matcher.value === '*' ? '.+' : matcher.value}"`,
        })),
      ),
  },
  'mute-times-of-parent': {
    about:
      'Routes do not inherit `mute_time_intervals` and `active_time_intervals`. Alerts that take a route below are notified at any time.',
    wrong: `route:
  receiver: team
  routes:
    - matchers: [team="db"]
      mute_time_intervals: [night]
      routes:
        - matchers: [severity="critical"]
          receiver: pager
time_intervals:
  - name: night
    time_intervals: [{times: [{start_time: '22:00', end_time: '24:00'}]}]`,
    right: `route:
  receiver: team
  routes:
    - matchers: [team="db"]
      mute_time_intervals: [night]
      routes:
        - matchers: [severity="critical"]
          receiver: pager
          mute_time_intervals: [night]
time_intervals:
  - name: night
    time_intervals: [{times: [{start_time: '22:00', end_time: '24:00'}]}]`,
    find: ({ routes }) =>
      routes.flatMap(({ children, route }) => {
        const times = [...route.muteTimeIntervals, ...route.activeTimeIntervals];
        if (times.length === 0) return [];
        return children
          .filter(
            (child) => child.route.muteTimeIntervals.length + child.route.activeTimeIntervals.length === 0,
          )
          .map(({ node, path }) => ({
            at: node,
            path,
            message: `the time intervals of the route above (${times.join(', ')}) do not apply here, because routes do not inherit them. Repeat them in this route if it should be quiet, too`,
          }));
      }),
  },
};

/** `a|b`, `.*`, `.+` and `*`. */
const looksLikePattern = ({ type, value }: Matcher): boolean =>
  (type === '=' || type === '!=') &&
  (value === '*' || /\.[*+]/.test(value) || /^\(?[\w-]+(?:\|[\w-]+)+\)?$/.test(value));
