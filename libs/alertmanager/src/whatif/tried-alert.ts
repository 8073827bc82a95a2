/**
 * Predicts the first day of an alert. It begins to fire alone in a new group, so that the answers for two configurations
 * can be compared. `GET preview` predicts from the current groups and notification log instead.
 */
import { explainRoutes, groupLabels, type RouteNode } from '@tocsin/alerting';
import { previewMessage, type AlertmanagerParts, type CheckedConfiguration } from '@tocsin/alertmanager-core';
import type { TakenRoute, TriedAlert } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import { iso, msOf, type Alert } from '@tocsin/model';
import { watchTemplateWork } from '@tocsin/templating';
import { routeFacts } from '../explain/explain.ts';
import { outlookOfNewGroup } from '../explain/outlook.ts';
import { suppressionWords, type Suppression, type Suppressors } from '../explain/suppression.ts';

const SPAN_MS = 24 * 3_600_000;
const STEPS_MAX = 50;
/** Further routes appear only in `routing`, because each needs its templates rendered. */
const ROUTES_MAX = 20;
/** Messages are built until their templates have spent this much. */
const TEMPLATE_STEPS = 500_000;
const NOT_BUILT = { text: '', problems: ['not built, because the messages before it need too much work'] };

interface Trial {
  readonly parts: AlertmanagerParts;
  readonly configuration: CheckedConfiguration;
  readonly suppressors: Suppressors;
  readonly alert: Alert;
  readonly now: WallMs;
  /** The caller may not see the alerts and silences of others. */
  readonly isLimited: boolean;
}

export async function tryAlert(trial: Trial): Promise<TriedAlert> {
  const { labels } = trial.alert;
  const { matched, tried } = explainRoutes(trial.configuration.route, labels);
  const isSpent = watchTemplateWork(TEMPLATE_STEPS);
  const routes: TakenRoute[] = [];
  for (const route of matched.slice(0, ROUTES_MAX)) routes.push(await takenRoute(trial, route, isSpent));
  return { labels: labels.toObject(), routing: tried.map(routeFacts), routes };
}

async function takenRoute(trial: Trial, route: RouteNode, isSpent: () => boolean): Promise<TakenRoute> {
  const { alert, configuration, parts } = trial;
  const integrations =
    configuration.receivers.find(({ name }) => name === route.receiver)?.integrations ?? [];
  const messages: TakenRoute['messages'][number][] = [];
  for (const integration of integrations) {
    const built = isSpent()
      ? NOT_BUILT
      : await previewMessage(parts, { configuration, route, integration, alert });
    messages.push({ integration: integration.integration, index: integration.index, ...built });
  }
  return {
    routeId: route.id,
    receiver: route.receiver,
    groupLabels: groupLabels(route, alert.labels).toObject(),
    steps: integrations.length === 0 ? [] : stepsOf(trial, route),
    messages,
  };
}

function stepsOf(trial: Trial, route: RouteNode): TakenRoute['steps'] {
  const { alert, now, parts, suppressors } = trial;
  const from = msOf(alert.startsAt);
  const question = { route, labels: alert.labels, now, until: from + SPAN_MS, itemsMax: STEPS_MAX };
  const { items } = outlookOfNewGroup(suppressors, parts.settings, question, from);
  return items.flatMap((item) => {
    if (item.kind === 'unsuppressed') return [];
    const reason = item.kind === 'notification' ? item.reason : wordsOf(trial, route, item.by, item.at);
    return { at: iso(item.at), kind: item.kind, reason };
  });
}

function wordsOf(
  { isLimited, now, suppressors }: Trial,
  route: RouteNode,
  by: Suppression,
  at: WallMs,
): string {
  if (isLimited && by.reason === 'inhibition') return 'inhibited by another alert';
  if (isLimited && by.reason === 'silence') return 'silenced';
  return suppressionWords(suppressors, route, by, at, now);
}
