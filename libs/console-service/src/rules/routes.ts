/** Rules as all schedulers see them together. The backends limit their answers to the caller's scope. */
import { last, oneOf, wholeNumber } from '@tocsin/alertmanager';
import type { RuleSummaries } from '@tocsin/scheduler-service';
import { readOf } from '../backends/forwarded-request.ts';
import type { OwnRoute } from '../own-routes.ts';
import { askSchedulers } from './ask-schedulers.ts';
import { mergedList, mergedRule, STATES } from './merged-rules.ts';
import { ruleMessages } from './rule-messages.ts';

const LIMIT_MAX = 500;

export const ruleRoutes: readonly OwnRoute[] = [
  {
    method: 'GET',
    path: '/api/v2/tocsin/rules',
    right: 'view',
    scope: 'checked',
    summary: 'The rules of all schedulers, the failing ones first',
    query: {
      state: `One of ${STATES.join(', ')}.`,
      search: 'Words in the name, file, group or error.',
      only: '`failing` neither lists nor counts other rules, which costs less.',
      limit: `Default 50, at most ${LIMIT_MAX}.`,
      offset: 'The number of rules to skip.',
    },
    answer(request, { parts, proxy }) {
      const selection = {
        state: last(request, 'state') ? oneOf(request, 'state', STATES) : undefined,
        search: last(request, 'search') ?? '',
        limit: wholeNumber(request, 'limit', 50, LIMIT_MAX),
        offset: wholeNumber(request, 'offset', 0, Number.MAX_SAFE_INTEGER),
      };
      const read = readOf(request, '/api/v1/tocsin/rules', request.query);
      return askSchedulers<RuleSummaries>(
        proxy.cluster.scheduler.backends,
        read,
        (answers) => mergedList(answers, selection),
        parts,
      );
    },
  },
  {
    method: 'GET',
    path: '/api/v2/tocsin/rules/{id}',
    right: 'view',
    scope: 'checked',
    summary: 'A rule, with the last evaluations of its instances on each scheduler',
    query: { instance: 'Only instances whose labels contain this text.' },
    answer(request, { parameters: { id = '' }, parts, proxy }) {
      const read = readOf(request, `/api/v1/tocsin/rules/${id}`, request.query);
      return askSchedulers(proxy.cluster.scheduler.backends, read, mergedRule, parts);
    },
  },
  {
    method: 'GET',
    path: '/api/v2/tocsin/rule-messages',
    right: 'view',
    scope: 'checked',
    summary: 'The number of messages that were delivered in the last 7 days, by the name of their alerts',
    answer: (request, { parts, proxy }) => ruleMessages(request, proxy, parts.clock.wall()),
  },
];
