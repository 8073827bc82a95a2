/**
 * @module scheduler-service/ownership/owners
 *
 * Decides which schedulers evaluate a group, by rendezvous hashing. Each scheduler has a weight for each
 * group, and the ones with the highest weights evaluate it. The functions are pure.
 *
 * The weight of a scheduler does not depend on the others. If schedulers know different parts of the cluster,
 * a group may thus be evaluated too often, but never too rarely: those with the highest weights of all are
 * also among the highest in every part that contains them. And when a scheduler appears or disappears, only
 * the groups that it gets or had move.
 */
import { AppError } from '@tocsin/kernel';
import type { MonoMs } from '@tocsin/kernel';

export type ReplicationFactor = number | 'all';

/** Rules can set the factor for their group with this label. */
export const FACTOR_LABEL = 'replication_factor';

/** How long a scheduler continues with a group that now belongs to others. They may not be ready yet. */
export const HANDOVER_MS = 5_000;

const FACTORS_MAX = 1_000;

/** Returns undefined if the text is neither `all` nor a whole number from 1 to 1000. */
export function parseFactor(text: string): ReplicationFactor | undefined {
  if (text === 'all') return 'all';
  const factor = /^\d{1,4}$/.test(text) ? Number(text) : 0;
  return factor >= 1 && factor <= FACTORS_MAX ? factor : undefined;
}

/** Throws AppError `invalid`, which names the setting. */
export function replicationFactorOf(text: string): ReplicationFactor {
  const factor = parseFactor(text);
  if (factor !== undefined) return factor;
  throw AppError.invalid(
    `--evaluation.replication-factor=${text}: expected all, or a whole number from 1 to ${FACTORS_MAX}`,
  );
}

/**
 * Returns the factor of a group. If its rules ask for different ones, the largest wins, because they are
 * evaluated together. Invalid values count as `all`.
 */
export function factorOf(
  labels: Iterable<string | undefined>,
  otherwise: ReplicationFactor,
): ReplicationFactor {
  let largest = 0;
  for (const text of labels) {
    if (text === undefined) continue;
    const factor = parseFactor(text) ?? 'all';
    if (factor === 'all') return factor;
    largest = Math.max(largest, factor);
  }
  return largest === 0 ? otherwise : largest;
}

/**
 * Returns the names sorted by weight, highest first. If there are no more than `factor` replicas, it returns
 * all.
 */
export function ownersOf(
  group: string,
  replicas: readonly string[],
  factor: ReplicationFactor,
): readonly string[] {
  const hash = hashOf(group);
  const weighed = replicas.map((name) => ({ name, weight: spread(hash ^ hashOf(name)) }));
  weighed.sort((a, b) => b.weight - a.weight || (a.name < b.name ? -1 : 1));
  return weighed.slice(0, factor === 'all' ? undefined : factor).map(({ name }) => name);
}

/** `changedAt` is the last time when a replica appeared, disappeared or loaded other rules. */
export const shouldEvaluate = (
  group: { readonly isOwned: boolean; readonly isRunning: boolean },
  changedAt: MonoMs,
  now: MonoMs,
): boolean => group.isOwned || (group.isRunning && now - changedAt < HANDOVER_MS);

/** FNV-1a, 32 bits, over UTF-16 units. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++)
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return hash;
}

/**
 * Mixes the bits with the finalizer of MurmurHash3, so that each input bit changes about half of the output
 * bits.
 */
function spread(hash: number): number {
  let bits = hash ^ (hash >>> 16);
  bits = Math.imul(bits, 0x85ebca6b);
  bits ^= bits >>> 13;
  bits = Math.imul(bits, 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
