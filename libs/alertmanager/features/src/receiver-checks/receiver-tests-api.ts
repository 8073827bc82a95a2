/**
 * Sends test messages: `POST /api/v2/tocsin/receivers/test` for a configured receiver or for settings in the request,
 * and the same request as Grafana sends it. Settings in a request can make this machine connect to any address. So
 * they are only accepted where an editor could also save them, and no files or environment variables are read for them.
 */
import type { ReceiverConfig } from '@tocsin/alertmanager-config';
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Output, TestedReceiver, testReceivers } from '@tocsin/api';
import {
  AppError,
  INPUT_LIMITS,
  requireInputLimits,
  unexpected,
  type HttpRequest,
  type HttpResponse,
} from '@tocsin/kernel';
import { instantOf, iso, type LabelPair, type Tenant } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { documentOf, isRecord } from '@tocsin/settings';
import { bodyText } from '@tocsin/wire';
import { Malformed, ok } from '../http/answer.ts';
import type { Call } from '../http/handle.ts';
import { parseJson, readLabels } from '../http/post-body.ts';
import type { HttpApiDeps } from '../http/route.ts';
import { requireKnownDestinations, isRestrictedTenant, restrictedForTest } from '../routing/index.ts';
import { recordOnDemand } from '../common/last-deliveries.ts';
import { sendOnDemand, type OnDemandOutcome } from './send-aside.ts';

/** Maximum number of messages per request. */
const MESSAGES_MAX = 20;

export interface TestDeps extends HttpApiDeps {
  readonly isApiOwned: (tenant: Tenant) => boolean;
}

type Body = Readonly<Record<string, unknown>>;

export async function sendTests(
  deps: TestDeps,
  { input: { body }, request, tenant }: Call<typeof testReceivers>,
): Promise<Output<typeof testReceivers>> {
  const receivers =
    body.receivers === undefined
      ? [chosen(tenant, body)]
      : await givenReceivers(deps, { request, tenant }, body);
  return { receivers: await tested(deps, { request, tenant }, receivers, body.alert) };
}

/** Grafana's answer and statuses (tests/conformance/spec/alertmanager.md 10.2). */
export async function testAsGrafana(
  deps: TestDeps,
  tenant: TenantAlertmanager,
  request: HttpRequest,
): Promise<HttpResponse> {
  const body = readBody(request);
  const results = await tested(
    deps,
    { request, tenant },
    await givenReceivers(deps, { request, tenant }, body),
    body['alert'],
  );
  const all = results.flatMap(({ integrations }) => integrations);
  const isFine = all.every(({ status }) => status === 'delivered');
  const { labels, annotations } = alertOf(body['alert']);
  const answer = ok({
    alert: { labels: Object.fromEntries(labels), annotations: Object.fromEntries(annotations) },
    receivers: results.map(({ name, integrations }, at) => ({
      name,
      grafana_managed_receiver_configs: integrations.map(({ status, error }, index) => ({
        ...namesOf(body, at, index),
        status: status === 'delivered' ? 'ok' : 'failed',
        ...(error === '' ? {} : { error }),
      })),
    })),
    notified_at: iso(deps.parts.clock.wall()),
  });
  return { ...answer, status: isFine ? 200 : 207 };
}

function namesOf({ receivers }: Body, receiver: number, index: number): object {
  const list = (receivers as readonly Body[])[receiver]?.['grafana_managed_receiver_configs'];
  const { name = '', uid = '' } = (list as readonly Body[] | undefined)?.[index] ?? {};
  return { name, uid };
}

function readBody(request: HttpRequest): Body {
  const body = parseJson('test', bodyText(request));
  // `givenReceivers` applies the limits of a configuration.
  requireInputLimits(body, ([name]) => (name === 'receivers' ? INPUT_LIMITS.longCharacters : undefined));
  if (isRecord(body)) return body;
  throw new Malformed(422, 601, 'test in body must be of type object');
}

function chosen({ configuration }: TenantAlertmanager, body: Body): ReceiverConfig {
  const { receiver: name, integration, index } = body;
  if (typeof name !== 'string') throw unexpected('receiver', 'the name of a receiver', name);
  const receiver = configuration.receivers.find((each) => each.name === name);
  if (receiver === undefined) throw new AppError('not-found', `there is no receiver ${JSON.stringify(name)}`);
  const integrations = receiver.integrations.filter(
    (each) =>
      (integration === undefined || each.integration === integration) &&
      (index === undefined || each.index === index),
  );
  if (integrations.length === 0) {
    const known = receiver.integrations.map((each) => `${each.integration}[${each.index}]`).join(', ');
    throw new AppError(
      'not-found',
      `receiver ${JSON.stringify(name)} has no such integration: ${JSON.stringify({ integration, index })}; it has ${known || 'none'}`,
    );
  }
  return { ...receiver, integrations };
}

async function givenReceivers(
  deps: TestDeps,
  { request, tenant: { tenant } }: Pick<Call<typeof testReceivers>, 'request' | 'tenant'>,
  { receivers, global }: Body,
): Promise<readonly ReceiverConfig[]> {
  const { parts, judgeConfiguration } = deps;
  if (!deps.isApiOwned(tenant)) {
    throw new AppError(
      'precondition',
      'a file owns the routing, so only its receivers can be tested; other settings need --config.owner=api or --tenants.api-owned',
    );
  }
  if (!Array.isArray(receivers)) throw new Malformed(422, 601, 'receivers in body must be of type array');
  const [first] = receivers as readonly (Body | undefined)[];
  const text = JSON.stringify({ global, route: { receiver: first?.['name'] }, receivers });
  const judged = await judgeConfiguration(text, {
    isFromApi: true,
    readTemplates: () => Promise.resolve([]),
  });
  // Otherwise a request could send the content of any file to any address.
  const [named] = judged.receivers.flatMap(({ integrations }) => integrations.flatMap(({ files }) => files));
  if (named !== undefined) throw AppError.invalid(`${named.path.join('.')}: files are not read for a test`);
  if (isRestrictedTenant(tenant, parts.settings)) return (await restrictedForTest(judged, parts)).receivers;
  const given = documentOf({ global, receivers });
  requireKnownDestinations(deps, request, { next: given, given, known: [] });
  return judged.receivers;
}

async function tested(
  { parts, newId }: HttpApiDeps,
  { request, tenant }: Pick<Call<typeof testReceivers>, 'request' | 'tenant'>,
  receivers: readonly ReceiverConfig[],
  alert: unknown,
): Promise<readonly TestedReceiver[]> {
  const count = receivers.reduce((sum, { integrations }) => sum + integrations.length, 0);
  if (count === 0) throw AppError.invalid('receivers: expected an integration to test, found none');
  if (count > MESSAGES_MAX)
    throw AppError.invalid(`${count} integrations: at most ${MESSAGES_MAX} are tested at once`);
  const { labels, annotations } = alertOf(alert);
  const pairs = (from: readonly LabelPair[]): { name: string; value: string }[] =>
    from.map(([name, value]) => ({ name, value }));
  const send = (groupName: string, each: IntegrationConfig): Promise<OnDemandOutcome> =>
    sendOnDemand(parts, each, {
      notificationId: newId(),
      tenant: tenant.tenant,
      receiver: { groupName, integration: each.integration, index: each.index },
      groupKey: `test/${newId()}`,
      groupLabels: pairs(labels.filter(([name]) => name === 'alertname')),
      reason: 'first notification',
      notice: 'This is a test of the receiver. Nothing is wrong.',
      alerts: [
        {
          labels: pairs(labels),
          annotations: pairs(annotations),
          startsAt: instantOf(parts.clock.wall()),
          generatorUrl: '',
        },
      ],
    });
  const results = await Promise.all(
    receivers.map(async ({ name, integrations }) => ({
      name,
      integrations: await Promise.all(
        integrations.map(async (each) => {
          const outcome = await send(name, each);
          if (outcome.status === 'delivered' && outcome.isUnconfirmed !== true)
            await recordOnDemand(tenant, each, parts.clock.wall());
          return { integration: each.integration, index: each.index, ...outcome };
        }),
      ),
    })),
  );
  for (const { name, integrations } of results) {
    // The errors are left out, because they may quote the settings of the request.
    const failed = integrations.filter(
      ({ isUnconfirmed, status }) => status !== 'delivered' || isUnconfirmed === true,
    );
    const names = failed.map(({ index, integration }) => `${integration}[${index}]`).join(', ');
    request.audit?.({ object: name, failure: names === '' ? undefined : `no confirmed delivery: ${names}` });
  }
  return results;
}

function alertOf(value: unknown): {
  readonly labels: readonly LabelPair[];
  readonly annotations: readonly LabelPair[];
} {
  const { labels = {}, annotations = {} } = (value ?? {}) as Body;
  const given = new Map(readLabels('alert.labels', labels));
  const said = new Map(readLabels('alert.annotations', annotations));
  return {
    labels: [...new Map([['alertname', 'TestAlert'], ['instance', 'Tocsin'], ...given])],
    annotations: [...new Map([['summary', 'Notification test'], ...said])],
  };
}
