/**
 * @module contracts/silence-codec
 *
 * Reads and writes silences in the format of Alertmanager (`silencepb.MeshSilence`, tests/conformance/spec/gossip.md 5). The
 * first matcher set is written a second time in the old format, so that peers before 0.32 understand at least that
 * one.
 */
import { AppError } from '@tocsin/kernel';
import { LabelSet, type MatchType } from '@tocsin/model';
import { createProto, decodeProto, encodeProto, joinDelimited, unknownFieldsOf } from './protobuf.ts';
import {
  MeshSilenceSchema,
  SilenceSchema,
  type Matcher as ProtoMatcher,
} from './gen/upstream-silence.gen.ts';
import type { ReplicatedEntry } from './channel-entry.ts';
import { protoTimeOf, readInstant, replicatedEntry, splitEntries } from './entry-codec.ts';
import type { MatcherSet, Silence } from './silence.ts';

/** The index is the number in the protocol. */
const TYPES: readonly MatchType[] = ['=', '=~', '!=', '!~'];

interface ProtoSet {
  readonly matchers: Pick<ProtoMatcher, 'type' | 'name' | 'pattern'>[];
}

export function encodeSilence(silence: Omit<Silence, 'bytes'>): Uint8Array {
  const matcherSets = silence.matcherSets.map(protoSetOf);
  const fields = {
    id: silence.id,
    matchers: matcherSets[0]?.matchers ?? [],
    startsAt: protoTimeOf(silence.startsAt),
    endsAt: protoTimeOf(silence.endsAt),
    updatedAt: protoTimeOf(silence.updatedAt),
    createdBy: silence.createdBy,
    comment: silence.comment,
    annotations: Object.fromEntries(silence.annotations.pairs),
    matcherSets,
    receiverMatcherSets: silence.receiverMatcherSets.map(protoSetOf),
  };
  return encodeProto(MeshSilenceSchema, {
    silence: createProto(SilenceSchema, fields, silence.unknownFields),
    expiresAt: protoTimeOf(silence.expiresAt),
  });
}

const protoSetOf = (set: MatcherSet): ProtoSet => ({
  matchers: set.map(({ name, type, value }) => ({
    type: TYPES.indexOf(type) as ProtoMatcher['type'],
    name,
    pattern: value,
  })),
});

/** Reads one `MeshSilence` without its length prefix. Throws AppError `invalid`. */
export function decodeSilence(bytes: Uint8Array): Silence {
  const { silence, expiresAt } = decodeProto(MeshSilenceSchema, bytes);
  if (silence === undefined) throw AppError.invalid('silence: expected a silence in the record, found none');
  const { matchers, matcherSets } = silence;
  // Old records have a list of comments with authors. Only the first one is used.
  const [oldComment] = silence.comments;
  return {
    id: silence.id,
    matcherSets: knownSets(matcherSets.length === 0 && matchers.length > 0 ? [{ matchers }] : matcherSets),
    receiverMatcherSets: knownSets(silence.receiverMatcherSets),
    startsAt: readInstant('silence: starts_at', silence.startsAt),
    endsAt: readInstant('silence: ends_at', silence.endsAt),
    updatedAt: readInstant('silence: updated_at', silence.updatedAt),
    createdBy: silence.createdBy || (oldComment?.author ?? ''),
    comment: silence.comment || (oldComment?.comment ?? ''),
    annotations: LabelSet.of(Object.entries(silence.annotations)),
    expiresAt: readInstant('silence: expires_at', expiresAt),
    unknownFields: unknownFieldsOf(silence),
    bytes,
  };
}

// A set with an unknown matcher type silences nothing: one notification too many is better than one too few.
const knownSets = (sets: readonly ProtoSet[]): MatcherSet[] =>
  sets.flatMap(({ matchers }) => {
    const known = matchers.flatMap(({ name, type: number, pattern }) => {
      const type = TYPES[number];
      return type === undefined ? [] : { name, type, value: pattern };
    });
    return known.length === matchers.length ? [known] : [];
  });

/** The silence in the form that the cluster and the state store use. */
export const replicatedSilence = ({ id, updatedAt, expiresAt, bytes }: Silence): ReplicatedEntry =>
  replicatedEntry(id, updatedAt, expiresAt, bytes);

/** Splits gossip, a full state or a snapshot file into entries. Throws AppError `invalid` if any entry is invalid. */
export const splitSilences = (blob: Uint8Array): ReplicatedEntry[] =>
  splitEntries('silences', blob).map((bytes) => replicatedSilence(decodeSilence(bytes)));

/** Encodes a snapshot file, or a gossip update when there is only one silence. */
export const encodeSilenceBlob = (silences: Iterable<Pick<Silence, 'bytes'>>): Uint8Array =>
  joinDelimited([...silences].map((silence) => silence.bytes));
