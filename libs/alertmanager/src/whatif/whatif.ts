/**
 * `POST /api/v2/tocsin/whatif` says who would be notified of an alert, and whose receivers another configuration would
 * change. It uses the functions that route, suppress and render real notifications, but stores and sends nothing.
 *
 * A candidate configuration is read as `config/validate` reads it: without the files and the environment of this
 * machine. It gets the templates of the running configuration.
 */
import { Inhibitor, matchesAll } from '@tocsin/alerting';
import type { AlertmanagerParts, CheckedConfiguration, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { postWhatIf, WhatIf, ComparedRouting, TriedAlert } from '@tocsin/api';
import { AppError, guarded, isInScope, requireInScope, type LabelScope, type WallMs } from '@tocsin/kernel';
import { iso, LabelSet, addMs, instantOf, isResolvedAt, type Alert } from '@tocsin/model';
import { errorsOf } from '../api-v2/config-validate.ts';
import type { Suppressors } from '../explain/suppression.ts';
import { empty } from '../http/answer.ts';
import type { Call } from '../http/handle.ts';
import { requireAdminApi, type HttpApiDeps } from '../http/route.ts';
import { inSlices } from '../http/slices.ts';
import { RoutingComparison } from './compared-routing.ts';
import { readQuestion, type Question } from './question.ts';
import { tryAlert } from './tried-alert.ts';

interface Context extends Question {
  readonly parts: AlertmanagerParts;
  readonly tenant: TenantAlertmanager;
  readonly scope: LabelScope;
  readonly now: WallMs;
  readonly at: WallMs;
}

interface Trial {
  /** Returns the configuration to try instead of the running one. Rejects with AppError if it is invalid. */
  readonly candidate?: (() => Promise<CheckedConfiguration>) | undefined;
  /** Whether the comparison tells a muted receiver from one that is notified. */
  readonly namesMutes?: boolean;
}

export async function whatIf(
  { judgeConfiguration, parts, turns }: HttpApiDeps,
  call: Call<typeof postWhatIf>,
): Promise<WhatIf> {
  const { request, tenant } = call;
  const question = readQuestion(call, parts.settings.matcherMode);
  const { config, labels } = question;
  if (labels !== undefined) requireInScope(request.scope, labels, 'the alert');
  if (config === undefined) return turns.take(request, () => predict(parts, call, question, {}));
  requireAdminApi({ parts }, request);
  await guarded({ right: 'edit' }, request, () => empty(200), tenant.tenant);
  const candidate = (): Promise<CheckedConfiguration> =>
    judgeConfiguration(config, {
      isFromApi: true,
      readTemplates: () => Promise.resolve(tenant.configuration.templateFiles),
    });
  return turns.take(request, () => predict(parts, call, question, { candidate }));
}

export async function predict(
  parts: AlertmanagerParts,
  { request: { scope }, tenant }: Pick<Call<typeof postWhatIf>, 'request' | 'tenant'>,
  question: Question,
  { candidate, namesMutes = false }: Trial,
): Promise<WhatIf> {
  const now = parts.clock.wall();
  const context = { ...question, parts, tenant, scope, now, at: question.at ?? now };
  const { filter, labels } = question;
  const at = iso(context.at);
  let { configuration } = tenant;
  try {
    if (candidate !== undefined) configuration = await candidate();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { at, errors: errorsOf(error), warnings: [], alert: null, alerts: null };
  }
  for (const known of [...(tenant.configuration.route.ruleRoutes?.examples() ?? [])])
    configuration.route.ruleRoutes?.startOf(known.labels, known.annotations);
  return {
    at,
    errors: [],
    warnings: candidate === undefined ? [] : configuration.warnings,
    alert: labels === undefined ? null : await tried(context, configuration, labels),
    alerts: (candidate ?? filter) === undefined ? null : await compared(context, configuration, namesMutes),
  };
}

async function compared(
  { at, filter = [], now, parts, scope, tenant }: Context,
  candidate: CheckedConfiguration,
  namesMutes: boolean,
): Promise<ComparedRouting> {
  const comparison = new RoutingComparison(tenant.configuration, candidate, namesMutes ? at : undefined);
  await inSlices([...tenant.alerts.alerts()], parts.timers, (alert) => {
    const { labels } = alert;
    if (!isResolvedAt(alert, now) && isInScope(scope, labels) && matchesAll(filter, labels))
      comparison.add(labels);
  });
  return comparison.result;
}

async function tried(
  context: Context,
  configuration: CheckedConfiguration,
  labels: LabelSet,
): Promise<TriedAlert> {
  const { annotations, at, now, parts, scope, tenant } = context;
  const held = tenant.alerts.get(labels.fingerprint);
  const startsAt = instantOf(at);
  const alert: Alert = {
    labels,
    annotations: annotations ?? held?.annotations ?? LabelSet.empty,
    startsAt,
    endsAt: addMs(startsAt, 3_600_000),
    updatedAt: startsAt,
    isTimeout: false,
    generatorUrl: held?.generatorUrl ?? '',
    traceparent: '',
  };
  const suppressors =
    configuration === tenant.configuration ? tenant : await suppressorsWith(context, configuration);
  try {
    return await tryAlert({ parts, configuration, suppressors, alert, now, isLimited: scope !== undefined });
  } finally {
    // Silences cache their matches for each alert.
    if (held === undefined) tenant.log.silences.forget(labels.fingerprint);
  }
}

/** Combines the current alerts and silences with the inhibition rules and time intervals of a candidate. */
async function suppressorsWith(
  { parts, tenant: { alerts, hooks, log } }: Context,
  { inhibitRules, timeIntervals }: CheckedConfiguration,
): Promise<Suppressors> {
  const inhibitor = new Inhibitor(inhibitRules);
  await inSlices([...alerts.alerts()], parts.timers, (alert) => inhibitor.observe(alert));
  const intervals = new Map(timeIntervals.map((each) => [each.name, each]));
  return { alerts, hooks, log, running: { inhibitor, intervals } };
}
