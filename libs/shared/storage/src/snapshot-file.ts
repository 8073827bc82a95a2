/**
 * Reads and writes the snapshot files of Alertmanager, `nflog` and `silences`: protobuf messages, each
 * preceded by its length as a varint. Entries are kept byte for byte, so that fields of newer releases
 * survive. This file does not know what an entry contains. The caller passes a splitter that does.
 */
import { BinaryWriter } from '@tocsin/contracts';
import type { StateRow } from '@tocsin/kernel';

export type SnapshotEntry = Omit<StateRow, 'tenant'>;

/**
 * Splits length-delimited entries; their `bytes` do not include the length. Throws if one entry is invalid.
 */
export type SnapshotSplitter = (blob: Uint8Array) => readonly SnapshotEntry[];

interface SnapshotContent {
  readonly entries: readonly SnapshotEntry[];
  /** The error of the first invalid entry; undefined when the file is valid. */
  readonly damage: unknown;
  readonly lostEntries: number;
}

/** When a file is damaged, every entry that can still be read is kept. */
export function readSnapshot(blob: Buffer, split: SnapshotSplitter): SnapshotContent {
  try {
    return { entries: split(blob), damage: undefined, lostEntries: 0 };
  } catch (damage) {
    const entries: SnapshotEntry[] = [];
    let lostEntries = 0;
    for (const single of singles(blob)) {
      try {
        entries.push(...split(single));
      } catch {
        lostEntries++;
      }
    }
    return { entries, damage, lostEntries };
  }
}

/** Yields each entry including its length. The last one may be cut off. */
function* singles(blob: Buffer): Iterable<Buffer> {
  for (let at = 0; at < blob.length;) {
    let length = 0;
    let start = at;
    for (let factor = 1; start < blob.length; factor *= 128) {
      const byte = blob[start++] ?? 0;
      length += (byte & 0x7f) * factor;
      if (byte < 0x80) break;
    }
    const end = Math.min(blob.length, start + length);
    yield blob.subarray(at, end);
    at = end;
  }
}

export function* delimited(entries: Iterable<Pick<StateRow, 'bytes'>>): Iterable<Uint8Array> {
  const writer = new BinaryWriter();
  for (const { bytes } of entries) {
    yield writer.uint32(bytes.length).finish();
    yield bytes;
  }
}
