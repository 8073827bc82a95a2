import { AppError } from './errors.ts';
import type { Timers } from './seams.ts';

/** Resolves after `ms`. With 0, everything else that is waiting for the event loop runs first. */
export const delay = (timers: Timers, ms: number): Promise<void> =>
  new Promise((resolve) => void timers.after(ms, resolve));

/**
 * Settles like `work`, but rejects with AppError `deadline` after `limitMs`, so that a hanging peer does not
 * block the caller.
 */
export function withTimeout<T>(timers: Timers, limitMs: number, what: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = timers.after(limitMs, () =>
      reject(new AppError('deadline', `${what}: no answer within ${limitMs} ms`)),
    );
    work.then(
      (value) => {
        cancel();
        resolve(value);
      },
      (cause: unknown) => {
        cancel();
        reject(cause instanceof Error ? cause : new AppError('internal', String(cause)));
      },
    );
  });
}

/**
 * Starts a task that nobody waits for. If it throws or rejects, a timer throws that error, so it is treated like any
 * other error in these timers: those of a feature log and count it, and all others end the process.
 */
export function inBackground(timers: Timers, task: () => unknown): void {
  new Promise((resolve) => resolve(task())).catch((error: unknown) =>
    timers.after(0, () => {
      throw error;
    }),
  );
}
