/** State history and the last evaluations: docs/reference/state-history.md. */
import { TextAnswer } from './route.ts';
import type { ApiRoute } from './route.ts';

const selection = {
  ruleUID: 'Only this rule.',
  labels_NAME:
    'Only instances with this value of the label NAME. If there are several such parameters, all must match.',
};

export const historyRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/api/v1/rules/history',
    right: 'view',
    scope: 'checked',
    id: 'getRuleHistory',
    summary: "Changes of alert states, the newest first, as Grafana's data frame",
    query: {
      ...selection,
      from: 'Seconds since the epoch. Default: 6 hours before `to`.',
      to: 'Seconds since the epoch. Default: now.',
      previous: 'Previous state. `Alerting` also matches `Alerting (NoData)`.',
      current: 'New state.',
      dashboardUID: 'Only rules of this dashboard.',
      panelID: 'Only rules of this panel.',
      limit: 'Default 1000, at most 5000.',
    },
    status: 200,
    answer: async ({ parameters }, { history, isVisible }) =>
      new TextAnswer('application/json', await history.recorded(parameters, isVisible)),
  },
  {
    method: 'GET',
    path: '/api/v1/tocsin/evaluations',
    right: 'view',
    scope: 'checked',
    id: 'getEvaluations',
    summary: 'The last evaluations of each alert instance, with values, state and error',
    query: selection,
    status: 200,
    answer: ({ parameters }, { history, isVisible }) =>
      new TextAnswer('application/json', history.evaluations(parameters, isVisible)),
  },
];
