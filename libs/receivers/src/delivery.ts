/**
 * Decides from an answer, or from its absence, whether a notification was delivered
 * (tests/conformance/spec/integrations.md 7).
 */
import type { FailureReason } from '@tocsin/contracts';
import { isSuccess, isTemporary, statusError, type HttpAnswer } from '@tocsin/http-client';
import { AppError, onAppError, type WallMs } from '@tocsin/kernel';
import type { Delivery, Failure } from './integration.ts';

/** Upper limit for `Retry-After`. The deadline of the notification usually ends the wait much earlier. */
export const RETRY_AFTER_MS_MAX = 3_600_000;

function reasonOfStatus(status: number): FailureReason {
  if (status === 401 || status === 403) return 'authError';
  if (status === 429) return 'rateLimited';
  if (status >= 400 && status < 500) return 'clientError';
  return status >= 500 && status < 600 ? 'serverError' : 'other';
}

/**
 * A status of 2xx means delivered. After 5xx and 429 the notification is retried. Anything else is final.
 * `detailsOf` selects the part of the body that the error quotes; by default its first KiB.
 */
export function deliveryOf(answer: HttpAnswer, now: WallMs, detailsOf?: (body: string) => string): Delivery {
  const { status } = answer;
  if (isSuccess(status)) return { status: 'delivered', statusCode: status };
  return {
    status: isTemporary(status) ? 'retry' : 'failed',
    reason: reasonOfStatus(status),
    error: statusError(answer, detailsOf),
    statusCode: status,
    retryAfterMs: retryAfterMs(answer.headers['retry-after'], now),
  };
}

/** The outcome of a request that got no answer, or for which AWS has refused credentials. */
export function failureOf(error: AppError): Failure {
  const statusCode = Number(error.facts['awsStatus'] ?? 0);
  return {
    status: error.isRetryable ? 'retry' : 'failed',
    reason: error.code === 'deadline' ? 'contextDeadlineExceeded' : reasonOfStatus(statusCode),
    error: error.message,
    statusCode,
    retryAfterMs: 0,
  };
}

/** Parses `Retry-After`, given in seconds or as an HTTP date. Returns 0 if it is missing or invalid. */
function retryAfterMs(value: string | undefined, now: WallMs): number {
  if (value === undefined) return 0;
  const text = value.trim();
  const ms = /^\d{1,10}$/.test(text) ? Number(text) * 1000 : (parseHttpDate(text) ?? now) - now;
  return Math.max(0, Math.min(ms, RETRY_AFTER_MS_MAX));
}

// The format that RFC 9110 requires senders to use. Its two obsolete formats are not supported.
const HTTP_DATE = /^[A-Z][a-z]{2}, (\d\d) ([A-Z][a-z]{2}) (\d{4}) (\d\d):(\d\d):(\d\d) GMT$/;
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

function parseHttpDate(text: string): WallMs | undefined {
  const [, day, monthName, year, hour, minute, second] = HTTP_DATE.exec(text) ?? [];
  const month = MONTHS.indexOf(monthName ?? '');
  if (month < 0) return undefined;
  return Date.UTC(Number(year), month, Number(day), Number(hour), Number(minute), Number(second));
}

/**
 * Returns the error of a request that follows the actual message. Its failure must not cause the notification to be
 * sent again.
 */
export const errorAfterDelivery = async (sending: Promise<Delivery>): Promise<string | undefined> =>
  (await sending.catch(onAppError(failureOf))).error;

/** Thrown when one of several requests for a notification fails and the rest cannot be sent. */
export class FailedStep extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.error);
    this.failure = failure;
  }

  /** For an answer with a successful status that reports an error nevertheless. */
  static of(status: Failure['status'], error: string): FailedStep {
    return new FailedStep({ status, error, reason: 'other', statusCode: 200, retryAfterMs: 0 });
  }
}

/** Returns the answer if its status is 2xx; otherwise throws FailedStep. */
export function requireSuccess(answer: HttpAnswer, now: WallMs): HttpAnswer {
  const delivery = deliveryOf(answer, now);
  if (delivery.status !== 'delivered') throw new FailedStep(delivery);
  return answer;
}

/** Prepends the name of the failed task to the error. */
export async function withErrorContext<T>(task: string, doing: Promise<T>): Promise<T> {
  try {
    return await doing;
  } catch (cause) {
    if (cause instanceof FailedStep)
      throw new FailedStep({ ...cause.failure, error: `${task}: ${cause.failure.error}` });
    if (!(cause instanceof AppError)) throw cause;
    throw new AppError(cause.code, `${task}: ${cause.message}`, { cause });
  }
}
