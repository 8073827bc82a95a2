import { describe, expect, it } from 'vitest';
import { ComparisonSchema, EnvelopeSchema, FullStateSchema } from './gen/cluster.gen.ts';
import { SilenceSchema } from './gen/upstream-silence.gen.ts';
import { decodeProto, encodeProto, joinDelimited, splitDelimited } from './protobuf.ts';

const bytesOf = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'));

describe('decodeProto', () => {
  it.each([
    ['a known field with another wire type', '08 01', 'expected wire type 2 for id, found 0'],
    ['a text that ends after its message', '12 02 12 03 616263', 'expected a length of at most 0, found 3'],
    ['a number that ends after its message', '1a 02 08 80 01', 'expected the rest of a number'],
    ['a key of a map with another wire type', '52 02 08 00', 'expected wire type 2 for annotations, found 0'],
    ['nested groups', '6b'.repeat(100_000), 'expected wire type 0, 1, 2 or 5, found 3'],
    ['a text that is not UTF-8', '0a 01 ff', 'not valid for encoding utf-8'],
    ['an unknown number of more than ten bytes', `68 ${'ff'.repeat(10)}01`, 'invalid varint'],
  ])('refuses %s', (_, hex, message) => {
    expect(() => decodeProto(SilenceSchema, bytesOf(hex))).toThrow(
      expect.objectContaining({ code: 'invalid', message: expect.stringContaining(message) as string }),
    );
  });

  it.each([
    ['messages', FullStateSchema, '0a00 0a00', '0a00 0a00 8a0100'],
    ['unknown fields', FullStateSchema, '1000 1000', '1000 0a02 1800'],
    ['packed numbers', ComparisonSchema, '0a02 0101', '0a03 010101'],
    ['entries of a map', SilenceSchema, '5200 5200', '5200 5200 5200'],
  ])('counts %s against the limit of items', (_, schema, allowed, refused) => {
    expect(() => decodeProto(schema, bytesOf(allowed), { itemsMax: 2 })).not.toThrow();
    expect(() => decodeProto(schema, bytesOf(refused), { itemsMax: 2 })).toThrow('at most 2 items');
  });

  it('limits texts, but not bytes', () => {
    const envelope = (from: string): Uint8Array =>
      encodeProto(EnvelopeSchema, { from, body: { case: 'alerts', value: new Uint8Array(9) } });
    expect(decodeProto(EnvelopeSchema, envelope('éé'), { textBytesMax: 4 }).from).toBe('éé');
    expect(() => decodeProto(EnvelopeSchema, envelope('ééx'), { textBytesMax: 4 })).toThrow(
      'tocsin.cluster.v1.Envelope: byte 2: expected at most 4 bytes in from, found 5',
    );
  });

  it('keeps __proto__ as an ordinary key of a map', () => {
    const bytes = encodeProto(SilenceSchema, { annotations: Object.fromEntries([['__proto__', 'x']]) });
    expect(Object.entries(decodeProto(SilenceSchema, bytes).annotations)).toEqual([['__proto__', 'x']]);
  });
});

it('splits what joinDelimited has joined, and refuses a message that is cut off', () => {
  const messages = [0, 1, 127, 128, 70_000].map((size) => new Uint8Array(size).fill(7));
  const blob = joinDelimited(messages);
  expect([...splitDelimited('blob', blob)]).toEqual(messages);
  expect(() => [...splitDelimited('blob', blob.subarray(0, -1))]).toThrow(
    /^blob: .*at most 69999, found 70000/,
  );
});
