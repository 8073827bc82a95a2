/**
 * @module cluster-core/peer/differences
 *
 * Lets two Tocsin replicas exchange only the entries in which they differ. An ordinary push/pull sends the
 * whole log in both directions, which takes seconds on a replica that is short of CPU.
 *
 * Each version of an entry has an ID, and each ID belongs to one of 256 buckets. Replicas keep a checksum of
 * each bucket up to date. The exchange consists of push/pulls whose state has one more field:
 *
 *  1. One replica sends its checksums. The other answers with the buckets that differ and its IDs in them. If
 *     these buckets are small, it adds their entries. For equal logs, the exchange ends here.
 *  2. The first one asks for the IDs that it lacks and sends what the other lacks, a megabyte at a time.
 *
 * A member that does not know the field skips it and answers with its whole state.
 */
import { ComparisonSchema, decodePlain, encodePlain, joinDelimited } from '@tocsin/contracts';
import { append, AppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { ChannelName } from '../port.ts';
import { decodeStateExtras, encodeFullState } from './part.ts';
import { BUCKETS, bucketOf, MAX_REPLICA_ENTRIES } from './replicas.ts';
import type { KeptEntry, Replicas } from './replicas.ts';

/** See `Comparison` in cluster.proto. */
interface Comparison {
  readonly checksums: readonly number[];
  readonly buckets: readonly number[];
  readonly kept: readonly number[];
  readonly wanted: readonly number[];
  /** How many of the first wanted IDs the answer covers. */
  readonly served: number;
}

type Found = readonly [ChannelName, KeptEntry];

/** Sending this much needlessly is cheaper than another push/pull. */
const SMALL_BYTES = 16 * 1024;
const ROUND_BYTES = 1024 * 1024;
const ROUND_IDS = 8192;

/**
 * Runs the whole exchange. `pushPull` sends a state, merges the answer and resolves with it. Resolves with
 * false if the member does not know comparisons, and so has not received our entries. Rejects with the error of
 * `pushPull`, or with AppError `invalid`.
 */
export async function exchangeDifferences(
  replicas: Replicas,
  now: () => WallMs,
  pushPull: (state: Uint8Array) => Promise<Uint8Array>,
): Promise<boolean> {
  const first = readComparison(await pushPull(encodeState([], { checksums: replicas.checksums() })));
  if (first === undefined) return false;
  const theirs = new Set(first.kept);
  let offered = inBuckets(replicas, first.buckets, now()).filter(([, { id }]) => !theirs.delete(id));
  let wanted = [...theirs];
  while (wanted.length > 0 || offered.length > 0) {
    const count = countFitting(offered, ROUND_BYTES);
    const state = encodeState(offered.slice(0, count), { wanted: wanted.slice(0, ROUND_IDS) });
    const answer = readComparison(await pushPull(state));
    if (answer === undefined) return false;
    if (wanted.length > 0 && answer.served === 0)
      throw AppError.invalid(`comparison: served is 0, expected 1 to ${wanted.length}`);
    wanted = wanted.slice(answer.served);
    offered = offered.slice(count);
  }
  return true;
}

/** The state of a push/pull whose sender wants only the list of members. */
export const requestForNothing = (): Uint8Array => encodeState([], {});

/** Returns undefined if `request` is an ordinary full state. Throws AppError `invalid`. */
export function answerComparison(
  replicas: Replicas,
  request: Uint8Array,
  now: WallMs,
): Uint8Array | undefined {
  const comparison = readComparison(request);
  if (comparison === undefined) return undefined;
  const { checksums } = comparison;
  if (checksums.length === 0) return serve(replicas, comparison.wanted.slice(0, ROUND_IDS), now);
  if (checksums.length !== BUCKETS)
    throw AppError.invalid(`comparison: ${checksums.length} checksums, expected ${BUCKETS}`);
  const buckets = replicas.checksums().flatMap((own, bucket) => (own === checksums[bucket] ? [] : [bucket]));
  const found = inBuckets(replicas, buckets, now);
  const isSmall = countFitting(found, SMALL_BYTES) === found.length;
  return encodeState(isSmall ? found : [], { buckets, kept: found.map(([, { id }]) => id) });
}

function serve(replicas: Replicas, wanted: readonly number[], now: WallMs): Uint8Array {
  const places = new Map(wanted.map((id, place) => [id, place]));
  const placeOf = ([, { id }]: Found): number => places.get(id) ?? 0;
  const found = wanted.length === 0 ? [] : replicas.select((id) => places.has(id), now);
  found.sort((left, right) => placeOf(left) - placeOf(right));
  const count = countFitting(found, ROUND_BYTES);
  const next = found[count];
  return encodeState(found.slice(0, count), { served: next === undefined ? wanted.length : placeOf(next) });
}

function inBuckets(replicas: Replicas, buckets: readonly number[], now: WallMs): Found[] {
  const chosen = new Set(buckets);
  return chosen.size === 0 ? [] : replicas.select((id) => chosen.has(bucketOf(id)), now);
}

/** The first entry always fits. */
function countFitting(found: readonly Found[], limitBytes: number): number {
  let bytes = 0;
  const count = found.findIndex(([, entry]) => (bytes += entry.bytes.length) > limitBytes);
  return count === -1 ? found.length : Math.max(1, count);
}

function encodeState(found: readonly Found[], comparison: Partial<Comparison>): Uint8Array {
  const byChannel = new Map<ChannelName, Uint8Array[]>();
  for (const [channel, { bytes }] of found) append(byChannel, channel, bytes);
  const parts = [...byChannel].map(([key, entries]) => ({ key, data: joinDelimited(entries) }));
  return encodeFullState(parts, { comparison: encodePlain(ComparisonSchema, comparison) });
}

function readComparison(state: Uint8Array): Comparison | undefined {
  const { comparison } = decodeStateExtras(state);
  return comparison && decodePlain(ComparisonSchema, comparison, { itemsMax: MAX_REPLICA_ENTRIES + BUCKETS });
}
