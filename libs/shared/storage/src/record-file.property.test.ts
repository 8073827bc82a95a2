import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { StateKind, StateRow } from '@tocsin/kernel';
import { decodeKeyText, encodeKeyText } from './key-text.ts';
import { encodeRecord, isRecordFile, readRecordFile, recordFileHeader } from './record-file.ts';
import type { Operation } from './record-file.ts';

const anyText = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.array(fc.nat(0xffff), { maxLength: 10 }).map((units) => String.fromCharCode(...units)),
);
const version = {
  tenant: anyText,
  key: anyText,
  seconds: fc.maxSafeInteger(),
  nanos: fc.nat(999_999_999),
};
const kind = fc.constantFrom<StateKind>('nflog', 'silence', 'alert', 'group', 'rule-instance', 'replica');
const operation: fc.Arbitrary<Operation> = fc.oneof(
  fc.record({
    does: fc.constant('merge' as const),
    kind,
    rows: fc.array(
      fc.record({ ...version, expiresAtMs: fc.maxSafeInteger(), bytes: fc.uint8Array({ maxLength: 50 }) }),
    ),
  }),
  fc.record({ does: fc.constant('remove' as const), kind, rows: fc.array(fc.record(version)) }),
);
const operations = fc.array(operation, { maxLength: 6 });
const fileOf = (written: readonly Operation[]): Buffer =>
  Buffer.concat([recordFileHeader, ...written.map(encodeRecord)]);
const texts = (read: readonly Operation[]): readonly string[] => read.map((each) => JSON.stringify(each));

describe('key text', () => {
  it('restores every string, including lone surrogates and NUL', () => {
    fc.assert(
      fc.property(anyText, (text) => decodeKeyText(encodeKeyText(text)) === text),
      { numRuns: 1_000 },
    );
  });

  it('encodes different strings differently', () => {
    fc.assert(
      fc.property(anyText, anyText, (one, other) => {
        expect(encodeKeyText(one).equals(encodeKeyText(other))).toBe(one === other);
      }),
    );
  });

  it('never contains the byte 0xff, which marks shortened keys', () => {
    fc.assert(fc.property(anyText, (text) => !encodeKeyText(text).includes(0xff)));
  });
});

describe('record file', () => {
  it('returns every operation as it was written', () => {
    fc.assert(
      fc.property(operations, (written) => {
        const file = fileOf(written);
        const content = readRecordFile(file);
        expect(texts(content.operations)).toEqual(texts(written));
        expect(content).toMatchObject({ isTorn: false, unreadable: 0, validBytes: file.length });
      }),
    );
  });

  it('writes the same record from the text of a row as from its bytes', () => {
    fc.assert(
      fc.property(fc.record(version), anyText, (named, text) => {
        const row = { ...named, expiresAtMs: 0, bytes: new TextEncoder().encode(text) };
        const recordOf = (each: StateRow): Buffer =>
          encodeRecord({ does: 'merge', kind: 'alert', rows: [each] });
        expect(recordOf({ ...row, text, bytes: new Uint8Array() })).toEqual(recordOf(row));
      }),
    );
  });

  it('returns all complete records of a truncated file', () => {
    fc.assert(
      fc.property(operations, fc.nat(), (written, where) => {
        const file = fileOf(written);
        const length = where % (file.length + 1);
        const cut = file.subarray(0, length);
        expect(isRecordFile(cut)).toBe(true);
        const content = readRecordFile(cut);
        let end = recordFileHeader.length;
        const complete = written.filter((each) => {
          end += encodeRecord(each).length;
          return end <= length;
        });
        expect(texts(content.operations)).toEqual(texts(complete));
        expect(content.unreadable).toBe(0);
        expect(content.isTorn).toBe(length > 0 && length !== content.validBytes);
        expect(readRecordFile(file.subarray(0, content.validBytes)).isTorn).toBe(false);
      }),
    );
  });

  it('loses only one record when any byte is damaged', () => {
    fc.assert(
      fc.property(operations, fc.nat(), fc.integer({ min: 1, max: 255 }), (written, where, mask) => {
        fc.pre(written.length > 0);
        const file = fileOf(written);
        const at = recordFileHeader.length + (where % (file.length - recordFileHeader.length));
        file[at] = (file[at] ?? 0) ^ mask;
        const { isTorn, operations: read, unreadable } = readRecordFile(file);
        expect(read).toHaveLength(written.length - 1);
        expect(texts(written)).toEqual(expect.arrayContaining([...texts(read)]));
        // Damage in the last record looks like an incomplete record.
        expect(Number(isTorn) + unreadable).toBe(1);
      }),
    );
  });

  it('treats zeros at the end, which a power cut may leave, as an incomplete record', () => {
    const sound = fileOf([{ does: 'remove', kind: 'alert', rows: [] }]);
    const content = readRecordFile(Buffer.concat([sound, Buffer.alloc(1_000)]));
    expect(content).toMatchObject({ isTorn: true, unreadable: 0, validBytes: sound.length });
    expect(content.operations).toHaveLength(1);
  });

  it('skips and counts operations of a newer release', () => {
    const newer = encodeRecord({ does: 'remove', kind: 'alert', rows: [] });
    const file = fileOf([
      { does: 'remove', kind: 'group', rows: [] },
      { does: 'remove', kind: 'nflog', rows: [] },
    ]);
    const unknown = Buffer.from(newer);
    unknown.writeUInt8(99, 8);
    // The checksum must match, or the record would count as damaged.
    unknown.writeUInt32LE(crcOf(unknown.subarray(8)), 4);
    const content = readRecordFile(
      Buffer.concat([recordFileHeader, unknown, file.subarray(recordFileHeader.length)]),
    );
    expect(content.operations.map((each) => each.kind)).toEqual(['group', 'nflog']);
    expect(content).toMatchObject({ isTorn: false, unreadable: 1 });
  });

  it('does not accept files of another version or program', () => {
    expect(isRecordFile(Buffer.from('tocsin\0\u0003', 'latin1'))).toBe(false);
    expect(isRecordFile(Buffer.from('something else'))).toBe(false);
    expect(isRecordFile(Buffer.alloc(0))).toBe(true);
  });
});

function crcOf(bytes: Buffer): number {
  let crc = 0xffffffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (0xedb88320 & -(crc & 1));
  }
  return (crc ^ 0xffffffff) >>> 0;
}
