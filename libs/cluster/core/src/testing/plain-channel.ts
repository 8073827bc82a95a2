/** A simple channel for tests. Its entries have a key, a timestamp, an expiry and any payload. */
import { BinaryReader, BinaryWriter, splitDelimited } from '@tocsin/contracts';
import { AppError, messageOf } from '@tocsin/kernel';
import { NO_BYTES } from '@tocsin/wire';
import type { ChannelCodec, ChannelEntry } from '../port.ts';

interface PlainEntry {
  readonly key: string;
  readonly seconds: number;
  readonly nanos?: number;
  readonly expirySeconds: number;
  readonly payload?: Uint8Array;
}

export function plainEntry(entry: PlainEntry): ChannelEntry {
  const { key, seconds, nanos = 0, expirySeconds, payload = NO_BYTES } = entry;
  const writer = new BinaryWriter().string(key).uint64(Math.trunc(seconds)).uint32(nanos);
  writer.uint64(Math.trunc(expirySeconds)).bytes(payload);
  return { key, seconds, nanos, expirySeconds, expiryNanos: 0, bytes: writer.finish() };
}

export const plainCodec: ChannelCodec = {
  split: (blob) => [...splitDelimited('blob', blob)].map(readEntry),
};

function readEntry(bytes: Uint8Array): ChannelEntry {
  try {
    const reader = new BinaryReader(bytes);
    const [key, seconds, nanos] = [reader.string(), Number(reader.uint64()), reader.uint32()];
    if (key === '') throw new Error('must have a key');
    return { key, seconds, nanos, expirySeconds: Number(reader.uint64()), expiryNanos: 0, bytes };
  } catch (error) {
    throw AppError.invalid(`entry: ${messageOf(error)}`);
  }
}
