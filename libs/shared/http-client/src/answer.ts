/** Reads the answers of servers, and quotes them in errors without our secrets. */
import { parseJson } from '@tocsin/kernel';
import { decodeUtf8 } from '@tocsin/wire';

/** How much of an answer's body an error quotes. */
export const ERROR_BODY_BYTES_MAX = 1024;

export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Reading or copying it throws AppError if the status is 2xx and the body has not arrived completely. */
  readonly body: Uint8Array;
  /** Secrets in our request. A server may repeat them in its answer, so they have to be masked there. */
  readonly secrets: () => readonly string[];
  /** Set if a redirect has turned the request into a GET. It tells the operator about that. */
  readonly lostBody?: string | undefined;
}

export const isSuccess = (status: number): boolean => status >= 200 && status < 300;

/** Whether another attempt may succeed after this status. */
export const isTemporary = (status: number): boolean => status === 429 || (status >= 500 && status < 600);

/** Describes a status other than 2xx. `detailsOf` selects the part of the body to quote; by default its first KiB. */
export function statusError(answer: HttpAnswer, detailsOf = (body: string): string => body): string {
  const details = detailsOf(textOf(answer));
  return `unexpected status code ${answer.status}${details === '' ? '' : `: ${details}`}`;
}

/** The first KiB of an answer's body, with secrets masked. */
export const textOf = ({ body, secrets }: HttpAnswer): string =>
  // Masks before cutting, because a secret that is cut in half would not be found.
  masked(decodeUtf8(body), secrets()).slice(0, ERROR_BODY_BYTES_MAX);

/** Masking shorter secrets would make ordinary text unreadable. */
const SECRET_CHARS_MIN = 4;

/** Hides secrets that the server may have copied from our request. */
export function masked(text: string, secrets: readonly string[]): string {
  return secrets
    .filter((secret) => secret.length >= SECRET_CHARS_MIN)
    .reduce((shown, secret) => shown.replaceAll(secret, '<redacted>'), text);
}

/** Returns undefined unless the text is a JSON object. */
export function fieldsIn(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(text);
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
}
