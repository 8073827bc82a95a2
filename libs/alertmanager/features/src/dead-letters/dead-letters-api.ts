/**
 * `/api/v2/tocsin/deadletters` lists notifications that could not be delivered, and sends them again on
 * request.
 */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type {
  DeadLetterSummary,
  deleteDeadLetter,
  getDeadLetters,
  Output,
  resendDeadLetter,
  ResendOutcome,
} from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { formatMillis, iso } from '@tocsin/model';
import type { Call } from '../http/handle.ts';
import type { HttpApiDeps } from '../http/route.ts';
import { ClusterLetters, plainLabels } from './cluster-letters.ts';
import type { Letter } from './dead-letter.ts';
import { resend, withOtherVersions } from './resend.ts';

export async function listLetters(
  deps: HttpApiDeps,
  call: Call<typeof getDeadLetters>,
): Promise<Output<typeof getDeadLetters>> {
  const letters = new ClusterLetters(deps, call);
  const { id } = call.input;
  const shown = id === undefined ? (await letters.list()).map(summary) : [details(await letters.get(id))];
  reportMissing(letters, call);
  return shown;
}

function details(letter: Letter): Output<typeof getDeadLetters>[number] {
  const { alerts, routeLabels, reason } = letter.payload;
  return {
    ...summary(letter),
    reason,
    routeLabels: plainLabels(routeLabels),
    alertsLeftOut: letter.alertsLeftOut,
    payload: alerts.map((alert) => ({
      labels: plainLabels(alert.labels),
      annotations: plainLabels(alert.annotations),
      startsAt: time(alert.startsAt),
      endsAt: time(alert.endsAt),
      generatorURL: alert.generatorUrl,
    })),
  };
}

export async function deleteLetter(deps: HttpApiDeps, call: Call<typeof deleteDeadLetter>): Promise<void> {
  const letters = new ClusterLetters(deps, call);
  const letter = await letters.get(call.input.id);
  await letters.drop(letter);
  call.request.audit?.({ object: letter.id, before: summary(letter) });
  reportMissing(letters, call);
}

function reportMissing({ missing }: ClusterLetters, { headers }: Pick<Call<never>, 'headers'>): void {
  if (missing.size > 0) headers['Tocsin-Missing-Replicas'] = [...missing].map(encodeURIComponent).join(',');
}

type Resend = Promise<ResendOutcome>;

/** The resends that are under way on this replica, by the ID of their letter. */
const runningResends = new WeakMap<TenantAlertmanager, Map<string, Resend>>();

function sharedResend(tenant: TenantAlertmanager, { id }: Letter, start: () => Resend): Resend {
  const running = runningResends.get(tenant) ?? new Map<string, Resend>();
  const shared = running.get(id) ?? start().finally(() => running.delete(id));
  runningResends.set(tenant, running.set(id, shared));
  return shared;
}

/**
 * Resends a dead letter with the receiver's current settings, and deletes all its versions unless that fails. A caller
 * who asks for the same letter meanwhile gets the same result, and causes no second message.
 */
export async function resendLetter(
  deps: HttpApiDeps,
  call: Call<typeof resendDeadLetter>,
): Promise<ResendOutcome> {
  const { input, request, tenant } = call;
  const letters = new ClusterLetters(deps, call);
  const letter = await letters.get(input.body.id);
  const { groupName, integration, index } = letter.receiver;
  const configured = tenant.configuration.receivers
    .find(({ name }) => name === groupName)
    ?.integrations.find((each) => each.integration === integration && each.index === index);
  if (configured === undefined) {
    throw new AppError(
      'precondition',
      `receiver ${JSON.stringify(groupName)} has no ${integration}_configs[${index}] any more`,
    );
  }
  const { combined, versions } = withOtherVersions(letter, await letters.list('', letter.groupKey));
  const outcome = await sharedResend(tenant, combined, () => resend(tenant, combined, configured));
  const failure = outcome.status === 'failed' ? 'not delivered' : undefined;
  request.audit?.({ object: letter.id, before: summary(letter), after: outcome, failure });
  if (outcome.status !== 'failed') await Promise.all(versions.map((each) => letters.drop(each)));
  reportMissing(letters, call);
  return outcome;
}

function summary(letter: Letter): DeadLetterSummary {
  const { id, state, groupKey, receiver, since, lastAt, failures, failure, error, payload } = letter;
  return {
    id,
    state,
    receiver: receiver.groupName,
    integration: receiver.integration,
    index: receiver.index,
    groupKey,
    groupLabels: plainLabels(payload.groupLabels),
    alerts: payload.alerts.length + letter.alertsLeftOut,
    since: iso(since),
    lastAt: iso(lastAt),
    failures,
    failure,
    error,
    statusCode: letter.statusCode,
  };
}

const time = (at: { readonly seconds: number; readonly nanos: number } | undefined): string | null =>
  at === undefined ? null : formatMillis({ ...at, offsetMinutes: 0 });
