/** Processes long lists in slices, which wait for more important work. */
import { forEachInSlices, type Timers } from '@tocsin/kernel';

/** Calls `each` for every element, and lets other work run after each slice. */
export const inSlices = <T>(items: readonly T[], timers: Timers, each: (item: T) => void): Promise<void> =>
  forEachInSlices(timers, 'history', items, each);
