/**
 * @module alertmanager-config/lint
 *
 * Finds settings that are valid but do not do what was written. Alertmanager accepts them without a word, and their
 * authors ask why nobody was notified. The server reports the findings as warnings, and `tocsin check-config --lint` as
 * errors. A finding must never be a matter of taste: it has to change who is notified, or when.
 */
import { entryOf } from '@tocsin/config-files';
import type { DocNode } from '@tocsin/settings';
import type { Configuration, RouteNode } from '../configuration.ts';
import { inhibitionRules } from './inhibition-rules.ts';
import {
  itemsAt,
  type LintContext,
  type LintFinding,
  type LintRule,
  type WrittenRoute,
} from './lint-rule.ts';
import { receiverRules } from './receiver-rules.ts';
import { routeRules } from './route-rules.ts';
import { timeIntervalRules } from './time-interval-rules.ts';

/** Routes are compared with those before them until this many matchers were compared: about 2,000 routes in a list. */
const COMPARISONS_MAX = 8_000_000;

/** All rules by ID. The reference page is generated from this table. */
export const lintRules: Readonly<Record<string, LintRule>> = {
  ...routeRules,
  ...timeIntervalRules,
  ...inhibitionRules,
  ...receiverRules,
};

/** `configuration` was loaded from `document`. Findings are sorted by position. */
export function lintConfiguration(configuration: Configuration, document: DocNode): readonly LintFinding[] {
  const root = written(configuration.route, entryOf(document, 'route') ?? document, 'route', [], [], {
    left: COMPARISONS_MAX,
  });
  const context: LintContext = {
    configuration,
    document,
    root,
    routes: belowOf(root),
    inhibitRules: configuration.inhibitRules.map((rule, index) => ({
      rule,
      node: itemsAt(document, 'inhibit_rules')[index] ?? document,
      path: `inhibit_rules[${index}]`,
    })),
  };
  return Object.entries(lintRules)
    .flatMap(([rule, { find }]) => find(context).map((finding) => ({ rule, ...finding })))
    .sort((a, b) => a.at.line - b.at.line || a.at.column - b.at.column);
}

function written(
  route: RouteNode,
  node: DocNode,
  path: string,
  inherited: WrittenRoute['matchers'],
  earlier: readonly WrittenRoute[],
  comparisons: { left: number },
): WrittenRoute {
  const matchers = [...inherited, ...route.matchers];
  const nodes = itemsAt(node, 'routes');
  const children: WrittenRoute[] = [];
  const takers: WrittenRoute[] = [];
  let takerMatchers = 0;
  // The routes for reminders come first and are not written in the file.
  for (const [index, child] of route.routes.slice(route.routes.length - nodes.length).entries()) {
    comparisons.left -= takerMatchers * (matchers.length + child.matchers.length + 1);
    const compared = comparisons.left < 0 ? [] : [...takers];
    const next = written(
      child,
      nodes[index] ?? node,
      `${path}.routes[${index}]`,
      matchers,
      compared,
      comparisons,
    );
    children.push(next);
    if (child.continue) continue;
    takers.push(next);
    takerMatchers += child.matchers.length + 1;
  }
  return { route, node, path, matchers, earlier, children };
}

const belowOf = ({ children }: WrittenRoute): readonly WrittenRoute[] =>
  children.flatMap((child) => [child, ...belowOf(child)]);
