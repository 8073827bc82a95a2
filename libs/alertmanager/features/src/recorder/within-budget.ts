import type { Timers } from '@tocsin/kernel';

/** Resolves when the work is done or the time is up. The work must not reject. */
export async function withinBudget(timers: Timers, budgetMs: number, work: Promise<unknown>): Promise<void> {
  let cancel = (): void => undefined;
  const over = new Promise<void>((resolve) => {
    cancel = timers.after(budgetMs, resolve);
  });
  await Promise.race([work, over]);
  cancel();
}
