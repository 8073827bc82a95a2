/**
 * @module cluster/peer/part
 *
 * The cluster messages of Alertmanager (package `clusterpb`). An update is one `Part`. The state exchanged by
 * push/pull is a `FullState` with one part for each channel. The data of a part consists of length-delimited
 * entries.
 */
import { AppError } from '@tocsin/kernel';
import {
  decodeUtf8,
  isUtf8,
  protoField,
  protoMessage,
  ProtoReader,
  ProtoWriter,
  varintLength,
  viewField,
} from '@tocsin/wire';
import { isRecordsChannel } from '../port.ts';

export interface Part {
  readonly key: string;
  readonly data: Uint8Array;
}

/**
 * Records have their own field in a full state. Alertmanager, Grafana and older replicas skip an unknown field
 * silently, but log a warning for each part with an unknown key.
 */
const RECORDS_FIELD = 17;
/** Three channels for each tenant, and some reserve. */
const MAX_PARTS = 65_536;
const MAX_KEY_BYTES = 512;

export function encodePart(part: Part): Uint8Array {
  const writer = new ProtoWriter();
  writePart(writer, part);
  return writer.finish();
}

function writePart(writer: ProtoWriter, { data, key }: Part): void {
  if (key !== '') writer.text(1, key);
  if (data.length > 0) writer.bytes(2, data);
}

/** The returned data is a view. Throws AppError `invalid`. */
export const decodePart = (bytes: Uint8Array): Part => readPart(new ProtoReader('cluster message', bytes));

const readPart = protoMessage<Part>({
  key: protoField(1, '', (fields) => keyOf(fields.view())),
  data: viewField(2),
});

function keyOf(bytes: Uint8Array): string {
  if (bytes.length > MAX_KEY_BYTES)
    throw AppError.invalid(
      `cluster message: a key of ${bytes.length} bytes, at most ${MAX_KEY_BYTES} are allowed`,
    );
  if (!isUtf8(bytes)) throw AppError.invalid('cluster message: its key must be UTF-8');
  return decodeUtf8(bytes);
}

export function encodeFullState(parts: readonly Part[]): Uint8Array {
  const writer = new ProtoWriter();
  for (const part of parts) {
    const isRecords = isRecordsChannel(part.key);
    if (isRecords && part.data.length === 0) continue;
    const start = writer.open(isRecords ? RECORDS_FIELD : 1);
    writePart(writer, part);
    writer.close(start);
  }
  return writer.finish();
}

export function decodeFullState(bytes: Uint8Array): readonly Part[] {
  const parts: Part[] = [];
  const fields = new ProtoReader('full state', bytes);
  while (fields.next()) {
    if (fields.field === 1 || fields.field === RECORDS_FIELD) parts.push(fields.message(readPart));
    else fields.skip();
    if (parts.length > MAX_PARTS) throw AppError.invalid(`full state: more than ${MAX_PARTS} parts`);
  }
  return parts;
}

export const delimitedLength = (length: number): number => length + varintLength(length);
