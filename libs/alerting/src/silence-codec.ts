/**
 * @module alerting/silence-codec
 *
 * Reads and writes silences in the format of Alertmanager (`silencepb.MeshSilence`, docs/spec/gossip.md 5). The
 * first matcher set is written a second time in the old format, so that peers before 0.32 understand at least that
 * one.
 */
import { AppError } from '@tocsin/kernel';
import { LabelSet, zeroInstant, type Instant, type LabelPair, type MatchType } from '@tocsin/model';
import {
  concatBytes,
  joinDelimited,
  listField,
  NO_BYTES,
  protoField,
  protoMessage,
  ProtoReader,
  ProtoWriter,
  stringField,
} from '@tocsin/wire';
import type { ReplicatedEntry } from './channel-entry.ts';
import { readInstant, replicatedEntry, splitEntries, writeInstant } from './entry-codec.ts';
import type { MatcherSet, Silence, SilenceMatcher } from './silence.ts';

/** The index is the number in the protocol. */
const TYPES: readonly MatchType[] = ['=', '=~', '!=', '!~'];

export function encodeSilence(silence: Omit<Silence, 'bytes'>): Uint8Array {
  const writer = new ProtoWriter();
  const start = writer.open(1);
  writeText(writer, 1, silence.id);
  for (const matcher of silence.matcherSets[0] ?? []) writeMatcher(writer, 2, matcher);
  writeInstant(writer, 3, silence.startsAt);
  writeInstant(writer, 4, silence.endsAt);
  writeInstant(writer, 5, silence.updatedAt);
  writeText(writer, 8, silence.createdBy);
  writeText(writer, 9, silence.comment);
  for (const [key, value] of silence.annotations.pairs) {
    const pair = writer.open(10);
    writeText(writer, 1, key);
    writeText(writer, 2, value);
    writer.close(pair);
  }
  writeMatcherSets(writer, 11, silence.matcherSets);
  writeMatcherSets(writer, 12, silence.receiverMatcherSets);
  writer.raw(silence.unknownFields).close(start);
  writeInstant(writer, 2, silence.expiresAt);
  return writer.finish();
}

/** As in proto3, an empty text is not written. */
function writeText(writer: ProtoWriter, field: number, text: string): void {
  if (text !== '') writer.text(field, text);
}

function writeMatcherSets(writer: ProtoWriter, field: number, sets: readonly MatcherSet[]): void {
  for (const set of sets) {
    const start = writer.open(field);
    for (const matcher of set) writeMatcher(writer, 1, matcher);
    writer.close(start);
  }
}

function writeMatcher(writer: ProtoWriter, field: number, { name, type, value }: SilenceMatcher): void {
  const start = writer.open(field);
  if (type !== '=') writer.int(1, TYPES.indexOf(type));
  writeText(writer, 2, name);
  writeText(writer, 3, value);
  writer.close(start);
}

/** Reads one `MeshSilence` without its length prefix. Throws AppError `invalid`. */
export function decodeSilence(bytes: Uint8Array): Silence {
  const mesh = new ProtoReader('silence', bytes);
  let silence: SilenceFields | undefined;
  let expiresAt: Instant = zeroInstant;
  while (mesh.next()) {
    if (mesh.field === 1) silence = mesh.message((fields) => readSilence(fields, silence ?? emptyFields()));
    else if (mesh.field === 2) expiresAt = readInstant(mesh);
    else mesh.skip();
  }
  if (silence === undefined) throw AppError.invalid('silence: expected a silence in the record, found none');
  const { legacyMatchers, sets, annotations, unknown, ...fields } = silence;
  return {
    ...fields,
    matcherSets: withoutUnknown(sets.length === 0 && legacyMatchers.length > 0 ? [legacyMatchers] : sets),
    receiverMatcherSets: withoutUnknown(fields.receiverMatcherSets),
    annotations: LabelSet.of(annotations),
    expiresAt,
    unknownFields: unknown.length === 0 ? NO_BYTES : concatBytes(unknown),
    bytes,
  };
}

/** Undefined for a matcher type that only newer peers know. */
type WireMatcher = SilenceMatcher | undefined;

interface SilenceFields {
  id: string;
  readonly legacyMatchers: WireMatcher[];
  readonly sets: (readonly WireMatcher[])[];
  readonly receiverMatcherSets: (readonly WireMatcher[])[];
  startsAt: Instant;
  endsAt: Instant;
  updatedAt: Instant;
  createdBy: string;
  comment: string;
  readonly annotations: LabelPair[];
  readonly unknown: Uint8Array[];
}

// A set with an unknown matcher type silences nothing: one notification too many is better than one too few.
const withoutUnknown = (sets: readonly (readonly WireMatcher[])[]): MatcherSet[] =>
  sets.flatMap((set) => {
    const known = set.filter((matcher) => matcher !== undefined);
    return known.length === set.length ? [known] : [];
  });

function readSilence(fields: ProtoReader, into: SilenceFields): SilenceFields {
  let hasLegacyComment = false;
  while (fields.next()) {
    if (fields.field === 1) into.id = fields.string();
    else if (fields.field === 2) into.legacyMatchers.push(fields.message(readMatcher));
    else if (fields.field === 3) into.startsAt = readInstant(fields);
    else if (fields.field === 4) into.endsAt = readInstant(fields);
    else if (fields.field === 5) into.updatedAt = readInstant(fields);
    else if (fields.field === 7) {
      if (hasLegacyComment) fields.skip();
      else Object.assign(into, fields.message(readLegacyComment));
      hasLegacyComment = true;
    } else if (fields.field === 8) into.createdBy = fields.string();
    else if (fields.field === 9) into.comment = fields.string();
    else if (fields.field === 10) into.annotations.push(fields.message(readAnnotation));
    else if (fields.field === 11) into.sets.push(fields.message(readMatchers).matchers);
    else if (fields.field === 12) into.receiverMatcherSets.push(fields.message(readMatchers).matchers);
    else into.unknown.push(fields.skipped());
  }
  return into;
}

const readMatchers = protoMessage({
  matchers: listField<WireMatcher>(1, (fields, set) => set.push(fields.message(readMatcher))),
});

const readMatcherFields = protoMessage({
  type: protoField(1, 0, (fields) => fields.uint32()),
  name: stringField(2),
  value: stringField(3),
});

function readMatcher(fields: ProtoReader): WireMatcher {
  const { type, name, value } = readMatcherFields(fields);
  const known = TYPES[type];
  return known === undefined ? undefined : { name, type: known, value };
}

const readPair = protoMessage({ key: stringField(1), value: stringField(2) });

function readAnnotation(fields: ProtoReader): LabelPair {
  const { key, value } = readPair(fields);
  return [key, value];
}

// Old records have a list of comments with authors. Only the first one is used.
const readLegacyComment = protoMessage({ createdBy: stringField(1), comment: stringField(2) });

const emptyFields = (): SilenceFields => ({
  id: '',
  legacyMatchers: [],
  sets: [],
  receiverMatcherSets: [],
  startsAt: zeroInstant,
  endsAt: zeroInstant,
  updatedAt: zeroInstant,
  createdBy: '',
  comment: '',
  annotations: [],
  unknown: [],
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
