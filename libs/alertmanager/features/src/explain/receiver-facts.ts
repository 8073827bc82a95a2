/** Explains why an alert does not reach a receiver: one sentence for each reason that keeps it from a route to it. */
import type { RouteExplanation, RouteNode, TriedRoute } from '@tocsin/alertmanager-config';
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { ReceiverFacts } from '@tocsin/api';
import { goQuote, type LabelSet } from '@tocsin/model';

/** Maximum number of reasons that are given. */
const REASONS_MAX = 20;

export function receiverFacts(
  { configuration }: TenantAlertmanager,
  { tried, matched }: RouteExplanation,
  labels: LabelSet,
  name: string,
): ReceiverFacts {
  const found = new Map(tried.map((each) => [each.route, each]));
  const stops: TriedRoute[] = [];
  const visit = (node: RouteNode, stop: TriedRoute | undefined): void => {
    const here = stop ?? found.get(node);
    if (node.receiver === name && here !== undefined && !matched.includes(node)) stops.push(here);
    const isEnd = here?.outcome === 'refused' || here?.outcome === 'not-tried';
    for (const child of node.routes) visit(child, isEnd ? here : undefined);
  };
  visit(configuration.route, undefined);
  const isReached = matched.some(({ receiver }) => receiver === name);
  const subject = new Set(stops).size > 1 || isReached ? 'one of its routes' : 'its route';
  const reasons = [...new Set(stops.map((stop) => reasonOf(stop, subject, labels)))];
  if (reasons.length === 0 && !isReached) reasons.push(`no route uses receiver ${name}`);
  const more =
    reasons.length > REASONS_MAX ? [`${reasons.length - REASONS_MAX} further reasons are left out`] : [];
  return { name, isReached, reasons: [...reasons.slice(0, REASONS_MAX), ...more] };
}

/** `stop` is the route to the receiver, or the route above it at which the search ended. */
function reasonOf(
  { depth, matcher, outcome, route, takenBy }: TriedRoute,
  subject: string,
  labels: LabelSet,
): string {
  switch (outcome) {
    case 'refused': {
      const label = route.matchers.find((each) => String(each) === matcher)?.name ?? '';
      const value = labels.get(label) ?? '';
      const has = value === '' ? `no label ${label}` : `${label}=${goQuote(value)}`;
      return `${subject} needs ${matcher ?? ''}, but the alert has ${has}`;
    }
    case 'not-tried':
      return `the earlier route for ${takenBy?.matchers.join(', ') || 'all alerts'} took the alert, and without continue: true no later route is tried`;
    case 'passed-on':
    case 'matched':
      return depth === 0
        ? 'as the default receiver, it only gets alerts that no other route takes'
        : `${subject} matches, but a route inside that one took the alert`;
  }
}
