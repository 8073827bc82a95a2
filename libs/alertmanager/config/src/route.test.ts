import fc from 'fast-check';
import { matcherOf } from '@tocsin/contracts/testing';
import { createMatcher, LabelSet, type Matcher } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import type { RouteNode } from './configuration.ts';
import { explainRoutes, groupKey, groupLabels, matchRoutes } from './route.ts';
import { routeOf } from './testing/route-of.ts';

const labelsOf = (labels: Readonly<Record<string, string>>): LabelSet => LabelSet.fromObject(labels);
const idsOf = (routes: readonly RouteNode[]): string[] => routes.map(({ id }) => id);
const team = (name: string): Matcher[] => [matcherOf('team', '=', name)];

describe('matchRoutes', () => {
  const tree = routeOf('root', {
    routes: [
      routeOf('audit', { continue: true }),
      routeOf('a', {
        matchers: team('a'),
        routes: [
          routeOf('a/page', { matchers: [matcherOf('severity', '=~', 'critical|page')], continue: true }),
          routeOf('a/db', { matchers: [matcherOf('service', '=', 'db')] }),
          routeOf('a/late', { matchers: [matcherOf('service', '=', 'db')] }),
        ],
      }),
      routeOf('again', { matchers: team('a') }),
      routeOf('b', { matchers: [...team('b'), matcherOf('env', '!=', 'test')] }),
    ],
  });

  it('returns a matching route when none of its children matches', () => {
    expect(idsOf(matchRoutes(tree, labelsOf({ team: 'a' })))).toEqual(['audit', 'a']);
  });
  it('tries further siblings after a match with `continue`, and none after a match without it', () => {
    const labels = labelsOf({ team: 'a', severity: 'page', service: 'db' });
    expect(idsOf(matchRoutes(tree, labels))).toEqual(['audit', 'a/page', 'a/db']);
  });
  it('treats a missing label as an empty string', () => {
    expect(idsOf(matchRoutes(tree, labelsOf({ team: 'b' })))).toEqual(['audit', 'b']);
  });
  it('falls back to the root when no child matches', () => {
    const lone = { ...tree, routes: tree.routes.slice(1) };
    expect(idsOf(matchRoutes(lone, labelsOf({ team: 'c' })))).toEqual(['root']);
  });
  it('tries further routes after a pattern that needs too much work to be certain', () => {
    const tooLong = 'ab'.repeat(5000);
    const costly = createMatcher('instance', '=~', '[ab]*a[ab]{900}\\b');
    const route = routeOf('root', {
      routes: [
        routeOf('costly', { matchers: [...team('a'), costly] }),
        routeOf('next', { matchers: team('a') }),
      ],
    });
    expect(idsOf(matchRoutes(route, labelsOf({ team: 'a', instance: tooLong })))).toEqual(['costly', 'next']);
    expect(idsOf(matchRoutes(route, labelsOf({ team: 'b', instance: tooLong })))).toEqual(['root']);
    const lone = { ...route, routes: route.routes.slice(0, 1) };
    expect(idsOf(matchRoutes(lone, labelsOf({ team: 'a', instance: tooLong })))).toEqual(['costly', 'root']);
  });
  it('explains why a route was rejected by the first matcher that failed', () => {
    expect(explainRoutes(tree, labelsOf({ team: 'b', env: 'test' }))).toMatchObject({
      matched: [{ id: 'audit' }],
      refused: [
        { routeId: 'a', matcher: 'team="a"' },
        { routeId: 'again', matcher: 'team="a"' },
        { routeId: 'b', matcher: 'env!="test"' },
      ],
    });
  });

  it('explains the whole search: what was passed on, refused or matched, and which earlier sibling took the alert', () => {
    const walk = explainRoutes(tree, labelsOf({ team: 'a', severity: 'page' })).tried;
    expect(walk.map(({ route, depth, outcome, takenBy }) => [route.id, depth, outcome, takenBy?.id])).toEqual(
      [
        ['root', 0, 'passed-on', undefined],
        ['audit', 1, 'matched', undefined],
        ['a', 1, 'passed-on', undefined],
        ['a/page', 2, 'matched', undefined],
        ['a/db', 2, 'refused', undefined],
        ['a/late', 2, 'refused', undefined],
        ['again', 1, 'not-tried', 'a'],
        ['b', 1, 'not-tried', 'a'],
      ],
    );
  });

  const value = fc.constantFrom('', 'x', 'y');
  const matchers = fc.array(
    fc
      .record({ name: fc.constantFrom('a', 'b'), type: fc.constantFrom('=' as const, '!=' as const), value })
      .map((drawn) => matcherOf(drawn.name, drawn.type, drawn.value)),
    { maxLength: 2 },
  );
  const node = fc.letrec<{ route: RouteNode }>((tie) => ({
    route: fc
      .record({
        matchers,
        continue: fc.boolean(),
        routes: fc.oneof({ depthSize: 'small' }, fc.constant([]), fc.array(tie('route'), { maxLength: 3 })),
      })
      .map((drawn) => routeOf('r', drawn)),
  })).route;

  it('returns at least one route for every alert, and always agrees with the explanation', () => {
    fc.assert(
      fc.property(node, fc.record({ a: value, b: value }), (route, labels) => {
        const root = { ...route, matchers: [] };
        const matched = matchRoutes(root, labelsOf(labels));
        expect(matched.length).toBeGreaterThan(0);
        expect(explainRoutes(root, labelsOf(labels)).matched).toEqual(matched);
      }),
    );
  });
});

describe('groups', () => {
  const labels = labelsOf({ alertname: 'Disk', cluster: 'eu "q" \\', pod: 'p' });
  it('leaves out labels that the alert lacks', () => {
    const route = routeOf('{}', { groupBy: new Set(['cluster', 'zone']) });
    expect(groupKey(route, groupLabels(route, labels))).toBe('{}:{cluster="eu \\"q\\" \\\\"}');
  });
  it('takes all labels for `...` and none for an empty list', () => {
    expect(groupLabels(routeOf('{}', { groupBy: 'all' }), labels)).toBe(labels);
    const route = routeOf('{}/{team="b"}', { groupBy: new Set() });
    expect(groupKey(route, groupLabels(route, labels))).toBe('{}/{team="b"}:{}');
  });
});
