/**
 * @module alertmanager-core/groups/route-labels
 *
 * Renders the labels of routes (tests/conformance/spec/alertmanager.md 4.3). Each value is a template with the same data
 * as notification templates, and can refer to other labels of its route. If a label cannot be rendered, the
 * notification is sent without it, and the error is logged once for each configuration. All labels of a
 * notification share a budget.
 */
import type { RouteNode } from '@tocsin/alertmanager-config';
import { AppError, messageOf, type Logger, type WallMs } from '@tocsin/kernel';
import { LabelSet, isResolvedAt, type Alert } from '@tocsin/model';
import {
  BUDGET_SPENT,
  notificationValue,
  quoteReceiver,
  routeLabelFunctions,
  stepsForAlerts,
  TemplateBudget,
  type NotificationData,
  type Template,
  type TemplateReserve,
  type TemplateSet,
} from '@tocsin/templates';
import { flushSnapshot, type FlushAlert } from './group-rules.ts';
import type { Group } from './group.ts';

/** What the labels of each notification may use, in addition to the steps for its alerts. */
const STEPS = 5000;
const STEPS_MAX = 1_000_000;
const TEXT = 16_384;
const TEXT_PER_ALERT = 512;

interface Deps {
  /** The templates of the configuration. */
  readonly templateSet: TemplateSet;
  readonly externalUrl: string;
  readonly logger: Logger;
  /** All groups share it. Previews have none. */
  readonly reserve?: TemplateReserve;
}

interface Shown {
  readonly alerts: readonly Alert[];
  readonly resolved: readonly boolean[];
  readonly labels: LabelSet;
}

export class RouteLabels {
  readonly #deps: Deps;
  readonly #shown = new WeakMap<Group, Shown>();
  readonly #templates = new Map<string, Template | AppError>();
  readonly #reported = new Set<string>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Renders the labels for a notification of these alerts. */
  of(group: Pick<Group, 'route' | 'labels'>, alerts: readonly FlushAlert[], now: WallMs): LabelSet {
    const { labels } = group.route;
    if (labels === undefined || labels.size === 0) return LabelSet.empty;
    const allowance = {
      // Labels rarely list the alerts, so they get less than a message.
      steps: STEPS + stepsForAlerts(alerts.map(({ alert }) => alert)) / 4,
      stepsMax: STEPS_MAX,
      text: TEXT + TEXT_PER_ALERT * alerts.length,
    };
    const budget = TemplateBudget.of(allowance, this.#deps.reserve, now);
    const data = notificationValue(dataOf(group, alerts, this.#deps.externalUrl));
    const functions = routeLabelFunctions(labels, data);
    let isReported = false;
    const rendered = [...labels].flatMap(([name, text]) => {
      if (!text.includes('{{')) return [[name, text] as const];
      if (budget.isSpent) {
        if (!isReported) this.#failed(group.route, name, BUDGET_SPENT.message);
        isReported = true;
        return [];
      }
      try {
        const value = this.#compiled(text).execute(data, { now, functions, budget });
        return [[name, value] as const];
      } catch (error) {
        this.#failed(group.route, name, messageOf(error));
        return [];
      }
    });
    return LabelSet.of(rendered);
  }

  /** Renders the labels for a listing, again only when the alerts of the group have changed. */
  ofGroup(group: Group, now: WallMs): LabelSet {
    if (group.route.labels === undefined || group.route.labels.size === 0) return LabelSet.empty;
    const alerts = [...group.alerts.values()];
    const resolved = alerts.map((alert) => isResolvedAt(alert, now));
    const shown = this.#shown.get(group);
    if (shown !== undefined && isSame(shown.alerts, alerts) && isSame(shown.resolved, resolved))
      return shown.labels;
    const labels = this.of(group, flushSnapshot(alerts, now), now);
    this.#shown.set(group, { alerts, resolved, labels });
    return labels;
  }

  /** Throws AppError for an invalid text. Each text is parsed only once, because parsing is not charged. */
  #compiled(text: string): Template {
    let template = this.#templates.get(text);
    if (template === undefined) {
      try {
        template = this.#deps.templateSet.compile('', text);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        template = error;
      }
      this.#templates.set(text, template);
    }
    if (template instanceof AppError) throw template;
    return template;
  }

  #failed(route: RouteNode, label: string, err: string): void {
    const key = `${route.id}\u0000${label}`;
    const level = this.#reported.has(key) ? 'debug' : 'warn';
    this.#reported.add(key);
    this.#deps.logger[level]('Cannot render a label of a route; ignoring it. Fix its template', {
      route: route.id,
      label,
      err,
    });
  }
}

const isSame = <T>(left: readonly T[], right: readonly T[]): boolean =>
  left.length === right.length && left.every((each, index) => each === right[index]);

/** Returns the data for templates. */
export function dataOf(
  { route, labels }: { readonly route: Pick<RouteNode, 'receiver'>; readonly labels: LabelSet },
  alerts: readonly FlushAlert[],
  externalURL: string,
): NotificationData {
  return {
    receiver: quoteReceiver(route.receiver),
    status: alerts.some(({ isResolved }) => !isResolved) ? 'firing' : 'resolved',
    alerts: alerts.map(({ alert, isResolved, endsAt }) => ({
      status: isResolved ? 'resolved' : 'firing',
      labels: alert.labels.pairs,
      annotations: alert.annotations.pairs,
      startsAt: alert.startsAt,
      endsAt,
      generatorURL: alert.generatorUrl,
      fingerprint: alert.labels.fingerprint,
    })),
    notificationReason: 'unknown',
    groupLabels: labels.pairs,
    commonLabels: common(alerts.map(({ alert }) => alert.labels)),
    commonAnnotations: common(alerts.map(({ alert }) => alert.annotations)),
    // Empty, since these are the labels that are being rendered.
    routeLabels: [],
    externalURL,
  };
}

function common([first, ...others]: readonly LabelSet[]): LabelSet['pairs'] {
  return (first?.pairs ?? []).filter(([name, value]) => others.every((other) => other.get(name) === value));
}
