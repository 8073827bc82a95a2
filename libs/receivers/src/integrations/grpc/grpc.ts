/**
 * @module receivers/integrations/grpc
 *
 * Sends the notification to a gRPC service of the user (docs/guides/own-integrations.md). It implements
 * the same API as our receivers service. If it does not know the settings, it says so and they are sent.
 */
import { failureReasons, ReceiversMethods, type FailureReason, type NotifyOutcome } from '@tocsin/contracts';
import { ERROR_BODY_BYTES_MAX, masked, readTlsConfig, tlsOf } from '@tocsin/http-client';
import { AppError, type CallOptions, type HttpTls } from '@tocsin/kernel';
import { JsonSettings, type JsonValue } from '@tocsin/settings';
import { contentHash } from '../../content-hash.ts';
import { grpc as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { failureOf, RETRY_AFTER_MS_MAX } from '../../delivery.ts';
import { goJson } from '../../go-json.ts';
import type { Delivery, SendContext } from '../../integration.ts';

export const grpc: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { context, request, settings } = job;
  const { clock, deadline, dialRpc, traceparent } = context;
  if (dialRpc === undefined) throw AppError.invalid('this receivers service cannot call other gRPC services');
  const secrets = [...settings.settings.values()];
  const settingsJson = goJson(settings.settings);
  const configurationHash = contentHash(settingsJson);
  const link = await dialRpc(settings.address, await tlsFor(settings.tls_config, context));
  const options = (): CallOptions => ({ deadlineMs: Math.max(1, deadline - clock.mono()), traceparent });
  const notify = (): Promise<NotifyOutcome> => {
    const { deadlineMs } = options();
    const passed = { ...request, configurationHash, traceparent, timeoutMs: Math.floor(deadlineMs) };
    return link.call(ReceiversMethods.notify, passed, options());
  };
  try {
    const outcome = await notify();
    if (outcome.status !== 'configuration-unknown') return deliveryOf(outcome, secrets);
    const { tenant } = request;
    const configuration = { tenant, configurationHash, settingsJson, integration: schema.name };
    await link.call(ReceiversMethods.configure, configuration, options());
    return deliveryOf(await notify(), secrets);
  } catch (thrown) {
    if (!(thrown instanceof AppError)) throw thrown;
    return failureOfCall(thrown, secrets);
  }
});

/** Returns undefined for a connection without TLS. */
async function tlsFor(json: JsonValue | undefined, context: SendContext): Promise<HttpTls | undefined> {
  if (json === undefined) return undefined;
  const config = readTlsConfig(JsonSettings.of(json, 'tls_config'));
  return config === undefined ? {} : tlsOf(config, context);
}

/** The answer comes from outside, so its size is limited and secrets are masked. */
function deliveryOf(outcome: NotifyOutcome, secrets: readonly string[]): Delivery {
  const { receiverData, retryAfterMs, statusCode } = outcome;
  if (outcome.status === 'delivered') return { status: 'delivered', statusCode, receiverData };
  const { status } = outcome;
  return {
    status: status === 'failed' ? 'failed' : 'retry',
    reason: failureReasons.find((reason) => reason === outcome.reason) ?? 'other',
    error:
      status === 'failed' || status === 'retry'
        ? shortened(outcome.error, secrets)
        : `the service answered with the status ${status}`,
    statusCode,
    retryAfterMs: Math.max(0, Math.min(retryAfterMs, RETRY_AFTER_MS_MAX)),
  };
}

/** Corresponds to the HTTP status codes 500, 429 and 401. */
const REASON_OF_CODE: Readonly<Partial<Record<AppError['code'], FailureReason>>> = {
  internal: 'serverError',
  limit: 'rateLimited',
  unauthenticated: 'authError',
  permission: 'authError',
};

function failureOfCall(error: AppError, secrets: readonly string[]): Delivery {
  const failure = failureOf(error);
  const mayPass = failure.status === 'retry' || error.code === 'internal' || error.code === 'limit';
  return {
    ...failure,
    status: mayPass ? 'retry' : 'failed',
    reason: REASON_OF_CODE[error.code] ?? failure.reason,
    error: shortened(error.message, secrets),
  };
}

const shortened = (text: string, secrets: readonly string[]): string =>
  masked(text, secrets).slice(0, ERROR_BODY_BYTES_MAX);
