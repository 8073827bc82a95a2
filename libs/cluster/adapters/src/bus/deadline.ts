import { AppError, messageOf } from '@tocsin/kernel';

/** After this time an operation counts as failed, although the server may still complete it. */
const DEADLINE_MS = 2000;

/**
 * Waits for `work` until the deadline. Every failure becomes an AppError `unavailable`, so that the caller
 * retries.
 */
export async function withDeadline<T>(kind: string, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`no answer within ${DEADLINE_MS} ms`)), DEADLINE_MS);
  });
  try {
    return await Promise.race([work, late]);
  } catch (error) {
    throw error instanceof AppError
      ? error
      : new AppError('unavailable', `${kind}: ${messageOf(error)}`, { cause: error });
  } finally {
    clearTimeout(timer);
  }
}
