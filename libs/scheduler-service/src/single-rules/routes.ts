/**
 * @module scheduler-service/single-rules
 *
 * The API behind the console's pages for rules. Unlike the APIs of Grafana and Mimir, it treats rules of both kinds
 * alike, one at a time.
 *
 * Why: docs/adr/0085-rules-in-the-console.md
 */
import {
  getAlertChart,
  getNewRuleFacts,
  getRuleChart,
  getRuleDetails,
  getRuleSummaries,
  patchRule,
  previewNewRuleChart,
  previewRuleChart,
} from '@tocsin/api';
import { requireTestableSources } from '../access/testable-sources.ts';
import { handle, type ApiRoute } from '../rule-api/route.ts';
import { alertChart } from './alert-chart.ts';
import { requireRule } from './find-rule.ts';
import { newRuleChart, newRuleFacts } from './new-rule.ts';
import { ruleChart } from './rule-chart.ts';
import { loadChanged, patched, saveChanged } from './rule-patch.ts';
import { ruleDetails, ruleSummaries } from './rule-views.ts';

export const singleRuleRoutes: readonly ApiRoute[] = [
  handle(getRuleSummaries, ({ only }, deps) => ruleSummaries(deps, only === 'failing')),
  handle(getRuleDetails, ({ instance = '', uid }, deps) =>
    ruleDetails(requireRule(uid, deps), instance, deps),
  ),
  handle(patchRule, async ({ body, uid }, deps, { user }) => {
    const found = requireRule(uid, deps);
    return { uid: await saveChanged(found, patched(found, body), user, deps) };
  }),
  handle(getRuleChart, ({ minutes, uid }, deps) => ruleChart(requireRule(uid, deps), minutes * 60_000, deps)),
  handle(getAlertChart, (input, deps, { request }) => alertChart(input, request, deps)),
  handle(previewRuleChart, ({ body, minutes, uid }, deps, { request }) => {
    const found = requireRule(uid, deps);
    requireTestableSources(found.loaded, request, deps.settings.tenant);
    return ruleChart(loadChanged(found, patched(found, body), deps), minutes * 60_000, deps);
  }),
  handle(getNewRuleFacts, (_, deps, call) => newRuleFacts(call, deps)),
  handle(previewNewRuleChart, ({ minutes }, deps, call) => newRuleChart(call, minutes * 60_000, deps)),
];
