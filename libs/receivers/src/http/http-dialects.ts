/**
 * Decides how an integration sends HTTP requests: according to its `http_config`, or like Grafana
 * (tests/conformance/spec/integrations.md 3).
 */
import { toJson, type SettingMap } from '@tocsin/config-files';
import { HttpSender, readHttpConfig, type HttpAnswer, type OutgoingRequest } from '@tocsin/http-client';
import { JsonSettings } from '@tocsin/settings';
import type { IntegrationSchema } from '../settings/setting-rows.ts';
import type { ReadDeps, SendContext } from '../integration.ts';

/** Rejects with AppError. */
type SendHttp = (request: OutgoingRequest, context: SendContext) => Promise<HttpAnswer>;

/** Grafana's timeout for a single request. */
const GRAFANA_TIMEOUT_MS = 30_000;

/** Throws AppError `invalid`, which names the setting. */
export function sendHttpFor(
  { dialect, httpConfig }: IntegrationSchema,
  settings: SettingMap,
  deps: ReadDeps,
): SendHttp {
  if (dialect !== 'grafana') {
    const sender = senderOf(settings.get('http_config') as SettingMap | undefined, deps);
    return (request, context) => sender.send(request, context);
  }
  const proxies = ['proxy_from_environment', deps.environment !== undefined] as const;
  const sender = senderOf(new Map([...(httpConfig?.(settings) ?? []), proxies]), deps);
  return (request, context) =>
    sender.send(
      { ...request, headers: { 'User-Agent': 'Grafana', ...request.headers } },
      { ...context, deadline: Math.min(context.deadline, context.clock.mono() + GRAFANA_TIMEOUT_MS) },
    );
}

const senderOf = (config: SettingMap | undefined, deps: ReadDeps): HttpSender =>
  new HttpSender(
    readHttpConfig(config === undefined ? undefined : JsonSettings.of(toJson(config), 'http_config'), deps),
  );
