/**
 * The rendered configuration, as the status API shows it: it must load again as the same
 * configuration. The system test gives it to a real amtool, which reads it for `amtool config routes`.
 */
import { readFileSync } from 'node:fs';
import type { Configuration, RouteNode } from '@tocsin/alertmanager-config';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { load, asYaml, text, quoteClassic, files } from './configuration-examples.ts';

const plainRoute = (route: RouteNode): unknown => ({
  ...route,
  matchers: route.matchers.map(String),
  groupBy: route.groupBy === 'all' ? 'all' : [...route.groupBy],
  labels: [...(route.labels ?? [])],
  routes: route.routes.map(plainRoute),
  // The routes of rules are derived from the rest.
  ruleRoutes: undefined,
});
const plain = ({
  rendered,
  route,
  receivers,
  inhibitRules,
  resolveTimeoutMs,
  timeIntervals,
  templates,
}: Configuration): unknown => ({
  rendered,
  route: plainRoute(route),
  receivers: receivers.map(({ name, labels, integrations }) => ({
    name,
    labels: labels.toString(),
    integrations: integrations.map(({ integration, sendResolved }) => [integration, sendResolved]),
  })),
  inhibitRules: inhibitRules.map((rule) => ({
    ...rule,
    sourceMatchers: rule.sourceMatchers.map(String),
    targetMatchers: rule.targetMatchers.map(String),
  })),
  resolveTimeoutMs,
  timeIntervals: timeIntervals.map(({ name }) => name),
  templates,
});

// JSON is YAML.
const configuration = fc
  .record({
    names: fc.uniqueArray(text, { minLength: 1, maxLength: 4 }),
    labels: fc.dictionary(text, text, { maxKeys: 3 }),
    groupBy: fc.uniqueArray(
      text.filter((name) => name !== '...'),
      { maxLength: 3 },
    ),
    match: fc.dictionary(fc.constantFrom('a', 'no', 'null', '_1'), text, { maxKeys: 2 }),
    values: fc.array(text, { maxLength: 3 }),
    interval: text,
  })
  .map(({ names: [first = '', ...others], labels, groupBy, match, values, interval }) => ({
    route: {
      receiver: first,
      group_by: groupBy,
      routes: [
        {
          match,
          matchers: values.map((value) => `n!=${quoteClassic(value)}`),
          mute_time_intervals: [interval],
          labels: Object.fromEntries(Object.entries(labels)),
        },
        { group_by: [] },
      ],
    },
    receivers: [first, ...others].map((name) => ({ name, labels: { ...labels, name } })),
    time_intervals: [
      {
        name: interval,
        time_intervals: [{ times: [] }, { months: ['may:july', '13'], location: 'Europe/Berlin' }],
      },
    ],
    templates: values,
  }));

describe('the rendered configuration', () => {
  it('loads as the same configuration and renders to the same text, whatever its strings are', () => {
    fc.assert(
      fc.property(configuration, (value) => {
        const first = load(asYaml(value));
        expect(plain(load(first.rendered))).toEqual(plain(first));
      }),
      { numRuns: 300 },
    );
  });

  it('loads again for every valid file of the conformance data', () => {
    let count = 0;
    for (const file of files) {
      let first;
      try {
        first = load(readFileSync(file, 'utf8'));
      } catch {
        continue;
      }
      expect([file, plain(load(first.rendered))]).toEqual([file, plain(first)]);
      count++;
    }
    expect(count).toBeGreaterThan(50);
  });
});
