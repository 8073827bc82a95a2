/**
 * Snappy's block format, which remote write and remote read use. We write blocks without compressing them. This is
 * valid, and our messages are so small that a compressor would cost more than it saves.
 */
import { BinaryWriter } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';

const LITERAL_BYTES_MAX = 65_536;

export function toSnappy(bytes: Uint8Array): Uint8Array {
  const writer = new BinaryWriter().uint32(bytes.length);
  for (let from = 0; from < bytes.length; from += LITERAL_BYTES_MAX) {
    const literal = bytes.subarray(from, from + LITERAL_BYTES_MAX);
    // Tag 61 is a literal whose length minus one follows in two bytes.
    const length = literal.length - 1;
    writer.raw(Uint8Array.of(61 << 2, length & 0xff, length >> 8)).raw(literal);
  }
  return writer.finish();
}

/** Throws AppError `invalid` if the block is damaged or larger than `bytesMax` after unpacking. */
export function fromSnappy(block: Uint8Array, bytesMax: number): Uint8Array {
  let at = 0;
  const littleEndian = (count: number): number => {
    let value = 0;
    for (let index = 0; index < count; index++) value += (block[at++] ?? 0) * 2 ** (8 * index);
    return value;
  };
  let length = 0;
  for (let shift = 0; ; shift += 7) {
    const byte = block[at++];
    if (byte === undefined || shift > 28) throw damaged();
    length += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) break;
  }
  if (length > bytesMax) throw damaged();
  const bytes = new Uint8Array(length);
  let end = 0;
  while (at < block.length) {
    const tag = block[at++] ?? 0;
    const kind = tag & 3;
    if (kind === 0) {
      const size = tag >> 2 < 60 ? (tag >> 2) + 1 : littleEndian((tag >> 2) - 59) + 1;
      if (at + size > block.length || end + size > length) throw damaged();
      bytes.set(block.subarray(at, at + size), end);
      at += size;
      end += size;
      continue;
    }
    const size = kind === 1 ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
    const offset = kind === 1 ? (tag >> 5) * 256 + littleEndian(1) : littleEndian(kind === 2 ? 2 : 4);
    if (offset === 0 || offset > end || end + size > length) throw damaged();
    // Source and target may overlap, so the bytes are copied one by one.
    for (let index = 0; index < size; index++, end++) bytes[end] = bytes[end - offset] ?? 0;
  }
  if (end !== length) throw damaged();
  return bytes;
}

const damaged = (): AppError => AppError.invalid('damaged snappy block');
