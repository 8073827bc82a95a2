/** State history and the last evaluations: docs/guides/state-history.md. */
import { getEvaluations } from '@tocsin/api';
import { handle, READING, TextAnswer } from './route.ts';
import type { ApiRoute } from './route.ts';

export const historyRoutes: readonly ApiRoute[] = [
  {
    ...READING,
    path: '/api/v1/rules/history',
    scope: 'checked',
    id: 'getRuleHistory',
    summary: "Changes of alert states, the newest first, as Grafana's data frame",
    query: {
      ruleUID: 'Only this rule.',
      labels_NAME:
        'Only instances with this value of the label NAME. If there are several such parameters, all must match.',
      from: 'Seconds since the epoch. Default: 6 hours before `to`.',
      to: 'Seconds since the epoch. Default: now.',
      previous: 'Previous state. `Alerting` also matches `Alerting (NoData)`.',
      current: 'New state.',
      dashboardUID: 'Only rules of this dashboard.',
      panelID: 'Only rules of this panel.',
      limit: 'Default 1000, at most 5000.',
    },
    answer: async ({ parameters }, { history, isVisible }) =>
      new TextAnswer('application/json', await history.recorded(parameters, isVisible)),
  },
  handle(
    getEvaluations,
    (_, { history, isVisible }, { parameters }) =>
      new TextAnswer('application/json', history.evaluations(parameters, isVisible)),
  ),
];
