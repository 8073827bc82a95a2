/**
 * @module cluster-core/peer/part
 *
 * The cluster messages of Alertmanager (package `clusterpb`). An update is one `Part`. The state exchanged by
 * push/pull is a `FullState` with one part for each channel. The data of a part consists of length-delimited
 * entries.
 */
import { decodeProto, encodeProto, FullStateSchema, PartSchema } from '@tocsin/contracts';
import { isRecordsChannel } from '../port.ts';

export interface Part {
  readonly key: string;
  readonly data: Uint8Array;
}

/** The fields that only Tocsin adds to a full state. `FullState` in cluster.proto explains them. */
export interface StateExtras {
  readonly from?: string | undefined;
  readonly following: number;
  readonly preceding: number;
  readonly comparison?: Uint8Array | undefined;
}

/** The items are parts: three channels for each tenant, and some reserve. The texts are their keys. */
const LIMITS = { itemsMax: 65_536, textBytesMax: 512 };

export const encodePart = (part: Part): Uint8Array => encodeProto(PartSchema, part);

/** The returned data is a view. Throws AppError `invalid`. */
export const decodePart = (bytes: Uint8Array): Part => plainPart(decodeProto(PartSchema, bytes, LIMITS));

const plainPart = ({ key, data }: Part): Part => ({ key, data });

export const encodeFullState = (parts: readonly Part[], extras: Partial<StateExtras> = {}): Uint8Array =>
  encodeProto(FullStateSchema, {
    parts: parts.filter(({ key }) => !isRecordsChannel(key)),
    records: parts.filter(({ key, data }) => isRecordsChannel(key) && data.length > 0),
    ...extras,
  });

/** Throws AppError `invalid`. */
export function decodeFullState(bytes: Uint8Array): readonly Part[] {
  const { parts, records } = decodeProto(FullStateSchema, bytes, LIMITS);
  return [...parts, ...records].map(plainPart);
}

/** Throws AppError `invalid`. */
export const decodeStateExtras = (bytes: Uint8Array): StateExtras =>
  decodeProto(FullStateSchema, bytes, LIMITS);

/** Returns the size of an entry together with its length, which takes a byte for every seven bits. */
export const delimitedLength = (length: number): number =>
  length + Math.ceil((32 - Math.clz32(length | 1)) / 7);
