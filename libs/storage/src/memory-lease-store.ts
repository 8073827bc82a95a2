import type { Clock, LeaseStore } from '@tocsin/kernel';

const forgottenAfterMs = 24 * 60 * 60 * 1000;

/** Keeps leases in memory, for tests and the simulator. `clock` plays the clock of the database. */
export function memoryLeaseStore(clock: Pick<Clock, 'wall'>): LeaseStore {
  const held = new Map<string, { readonly text: string; readonly renewedAt: number }>();
  return {
    renew(leases) {
      const now = clock.wall();
      for (const { name, text } of leases) held.set(name, { text, renewedAt: now });
      for (const [name, { renewedAt }] of held) if (now - renewedAt >= forgottenAfterMs) held.delete(name);
      return Promise.resolve(
        [...held]
          .map(([name, { text, renewedAt }]) => ({ name, text, ageMs: Math.max(now - renewedAt, 0) }))
          .sort((left, right) => (left.name < right.name ? -1 : 1)),
      );
    },
    remove: (name) => Promise.resolve(void held.delete(name)),
  };
}
