import type { Clock, LeaseStore } from '@tocsin/kernel';

const forgottenAfterMs = 24 * 60 * 60 * 1000;

/** Keeps leases in memory, for tests and the simulator. `clock` plays the clock of the database. */
export function memoryLeaseStore(clock: Pick<Clock, 'wall'>): LeaseStore {
  const kept = new Map<string, { readonly text: string; readonly renewedAt: number }>();
  return {
    renew(leases) {
      const now = clock.wall();
      for (const { name, text } of leases) kept.set(name, { text, renewedAt: now });
      for (const [name, { renewedAt }] of kept) if (now - renewedAt >= forgottenAfterMs) kept.delete(name);
      return Promise.resolve(
        [...kept]
          .map(([name, { text, renewedAt }]) => ({ name, text, ageMs: Math.max(now - renewedAt, 0) }))
          .sort((left, right) => (left.name < right.name ? -1 : 1)),
      );
    },
    remove: (name) => Promise.resolve(void kept.delete(name)),
  };
}
