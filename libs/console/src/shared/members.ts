/**
 * Remembers the replicas of the cluster. The cluster forgets a member soon after it has failed, and "2 of 2 replicas"
 * would hide that there should be three.
 */
import type { ClusterReport } from '@tocsin/cluster';

/** Replicas that left on purpose are only missed this long. */
const MISSED_MS = 3_600_000;

export interface Members {
  /** When each replica was last present, by name. */
  readonly lastSeen: Readonly<Record<string, number>>;
  /** The largest number of replicas at the same time. */
  readonly most: number;
}

export interface Replicas {
  readonly present: number;
  /** Names of the missing ones. */
  readonly missing: readonly string[];
}

type Member = Pick<ClusterReport['members'][number], 'isAbsent' | 'name'>;

export function remembered(before: Members, members: readonly Member[], now: number): Members {
  const lastSeen = Object.fromEntries(
    Object.entries(before.lastSeen).filter(([, at]) => now - at < MISSED_MS),
  );
  for (const { isAbsent, name } of members) if (!isAbsent || !(name in lastSeen)) lastSeen[name] = now;
  return { lastSeen, most: Math.min(Math.max(before.most, members.length), Object.keys(lastSeen).length) };
}

/** A replica may return with another name, so no more are missing than there are places. */
export function replicasOf({ lastSeen, most }: Members, members: readonly Member[]): Replicas {
  const present = new Set(members.filter(({ isAbsent }) => !isAbsent).map(({ name }) => name));
  const missing = Object.entries(lastSeen)
    .filter(([name]) => !present.has(name))
    .sort(([, left], [, right]) => right - left)
    .map(([name]) => name);
  return { present: present.size, missing: missing.slice(0, Math.max(0, most - present.size)) };
}
