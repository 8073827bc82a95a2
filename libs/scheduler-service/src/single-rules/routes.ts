/**
 * @module scheduler-service/single-rules
 *
 * The API behind the console's pages for rules. Unlike the APIs of Grafana and Mimir, it treats rules of both kinds
 * alike, one at a time.
 *
 * Why: docs/adr/0085-rules-in-the-console.md
 */
import { BODY_BYTES, unexpected } from '@tocsin/kernel';
import { requireTestableSources } from '../access/testable-sources.ts';
import { changing, type ApiCall, type ApiRoute } from '../rule-api/route.ts';
import { requireRule } from './find-rule.ts';
import { ruleChart } from './rule-chart.ts';
import { loadChanged, patched, readPatch, saveChanged } from './rule-patch.ts';
import { ruleDetails, ruleSummaries } from './rule-views.ts';

const RULES = '/api/v1/tocsin/rules';
const MINUTES_MAX = 7 * 24 * 60;
const RANGE = { minutes: `How far the chart looks back. Default 60, at most ${MINUTES_MAX}.` };
const PATCH =
  'Any of isPaused, for, labels, annotations, and steps (by refId, a text or a list of thresholds). With version, a newer rule is not overwritten.';

export const singleRuleRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: RULES,
    right: 'view',
    scope: 'checked',
    id: 'getRuleSummaries',
    summary: 'The id and state of each rule on this scheduler, and the errors in rule files',
    query: { only: '`failing` leaves out all other rules.' },
    status: 200,
    answer: (call, deps) => ruleSummaries(deps, call.query('only') === 'failing'),
  },
  {
    method: 'GET',
    path: `${RULES}/{uid}`,
    right: 'view',
    scope: 'checked',
    id: 'getRuleDetails',
    summary: 'The definition of a rule, and the last evaluations of its instances on this scheduler',
    query: { instance: 'Only instances whose labels contain this text.' },
    status: 200,
    answer: (call, deps) => ruleDetails(requireRule(call.part('uid'), deps), call.query('instance'), deps),
  },
  {
    method: 'PATCH',
    path: `${RULES}/{uid}`,
    ...changing('rule.save'),
    id: 'patchRule',
    summary: 'Pauses, resumes or edits a rule that does not come from a file, and returns its id',
    body: PATCH,
    status: 200,
    answer: async (call, deps) => {
      const found = requireRule(call.part('uid'), deps);
      return {
        uid: await saveChanged(found, patched(found, readPatch(call.body(), found)), call.user, deps),
      };
    },
  },
  {
    method: 'GET',
    path: `${RULES}/{uid}/chart`,
    right: 'view',
    scope: 'checked',
    id: 'getRuleChart',
    summary: 'The series that a rule watches, and its thresholds',
    query: RANGE,
    status: 200,
    answer: (call, deps) => ruleChart(requireRule(call.part('uid'), deps), rangeMsOf(call), deps),
  },
  {
    method: 'POST',
    path: `${RULES}/{uid}/chart`,
    right: 'edit',
    scope: 'checked',
    bodyBytesMax: BODY_BYTES.form,
    action: 'rule.test',
    id: 'previewRuleChart',
    summary: 'The chart that a rule would have after a change. Nothing is saved',
    query: RANGE,
    body: PATCH,
    status: 200,
    answer: (call, deps) => {
      const found = requireRule(call.part('uid'), deps);
      requireTestableSources(found.loaded, call.request, deps.settings.tenant);
      return ruleChart(
        loadChanged(found, patched(found, readPatch(call.body(), found)), deps),
        rangeMsOf(call),
        deps,
      );
    },
  },
];

function rangeMsOf(call: ApiCall): number {
  const text = call.query('minutes') || '60';
  const minutes = Number(text);
  if (Number.isInteger(minutes) && minutes >= 1 && minutes <= MINUTES_MAX) return minutes * 60_000;
  throw unexpected('minutes', `a whole number from 1 to ${MINUTES_MAX}`, text);
}
