/**
 * Posts according to `http_config` for callers that are not integrations: the event recorder and the
 * scheduler's notifier.
 */
import { AppError } from '@tocsin/kernel';
import { JsonSettings } from '@tocsin/settings';
import { isSuccess, isTemporary, statusError } from './answer.ts';
import type { HttpConfigDeps, HttpContext } from './context.ts';
import { readHttpConfig } from './http-config.ts';
import { HttpSender } from './http-sender.ts';
import { parseHttpUrl } from './http-url.ts';

export type PosterParts = HttpConfigDeps & Omit<HttpContext, 'deadline'>;

/** Never rejects because of the network or the receiver. Errors contain no secrets. */
type HttpPoster = (request: {
  readonly body: string;
  readonly contentType: string;
  readonly timeoutMs: number;
  /** W3C trace context to send. */
  readonly traceparent?: string;
}) => Promise<{
  /** After `retry`, another attempt may succeed. */
  readonly status: 'delivered' | 'retry' | 'failed';
  /** 0 if there was no answer. */
  readonly statusCode: number;
  /** Missing after success. */
  readonly error?: string;
}>;

/** Throws AppError `invalid` for an invalid URL or invalid settings. `httpConfigJson` may be empty. */
export function httpPoster(url: string, httpConfigJson: string, parts: PosterParts): HttpPoster {
  parseHttpUrl(url);
  const settings = httpConfigJson === '' ? undefined : JsonSettings.parse(httpConfigJson);
  const sender = new HttpSender(readHttpConfig(settings, parts));
  return async ({ body, contentType, timeoutMs, traceparent = '' }) => {
    const headers = { 'Content-Type': contentType, ...(traceparent === '' ? {} : { traceparent }) };
    const request = { method: 'POST', url, headers, body } as const;
    try {
      const answer = await sender.send(request, { ...parts, deadline: parts.clock.mono() + timeoutMs });
      const statusCode = answer.status;
      if (isSuccess(statusCode)) return { status: 'delivered', statusCode };
      return { status: isTemporary(statusCode) ? 'retry' : 'failed', statusCode, error: statusError(answer) };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return { status: error.isRetryable ? 'retry' : 'failed', statusCode: 0, error: error.message };
    }
  };
}
