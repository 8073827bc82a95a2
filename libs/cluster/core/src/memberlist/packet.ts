/**
 * @module cluster-core/memberlist/packet
 *
 * Encodes and decodes packets. Around the messages there are up to three layers, from the outside: checksum,
 * compression, compound (tests/conformance/spec/gossip.md 1.4 to 1.7). `label.ts` handles the cluster label outside of
 * these.
 *
 * Any bytes lead to messages or to an AppError `invalid` or `limit`. An invalid part of a compound does not
 * affect the other parts, because they may say who is alive.
 */
import { AppError, orAppError } from '@tocsin/kernel';
import { crc32 } from './crc32.ts';
import { MAX_MESSAGES_PER_PACKET, MAX_NESTING, MAX_OPENED_PACKET_BYTES } from './limits.ts';
import { compressLzw, decompressLzw } from './lzw.ts';
import { encodeCompressed, messageType, readCompressed, readStructMessage } from './messages.ts';
import type { PacketMessage } from './messages.ts';
import { RawReader } from './raw-msgpack.ts';

/** Type byte and number of parts. */
export const COMPOUND_HEADER_BYTES = 2;
/** The length of each part. */
export const COMPOUND_PART_BYTES = 2;
const MAX_COMPOUND_PARTS = 255;
const CRC_HEADER_BYTES = 5;
const LZW_ALGORITHM = 0;

interface OpenedPacket {
  readonly messages: readonly PacketMessage[];
  /** Number of invalid parts, which are skipped. */
  readonly badParts: number;
  /** From the outside. */
  readonly wrappers: readonly ('crc' | 'compress' | 'compound')[];
}

/**
 * `packet` has no label. Payloads of user messages are views into it. Throws AppError `invalid` or `limit`.
 */
export function openPacket(packet: Uint8Array): OpenedPacket {
  const opening = new Opening();
  const body =
    packet[0] === messageType.hasCrc && packet.length >= CRC_HEADER_BYTES ? checkedBody(packet) : packet;
  if (body !== packet) opening.wrappers.push('crc');
  opening.open(body, 0);
  return opening;
}

function checkedBody(packet: Uint8Array): Uint8Array {
  const expected = uint32At(packet, 1);
  const body = packet.subarray(CRC_HEADER_BYTES);
  if (crc32(body) !== expected)
    throw AppError.invalid('packet: its checksum does not fit, it was damaged on the way');
  return body;
}

function uint32At(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let index = at; index < at + 4; index++) value = (value << 8) | (bytes[index] ?? 0);
  return value >>> 0;
}

class Opening {
  readonly messages: PacketMessage[] = [];
  readonly wrappers: ('crc' | 'compress' | 'compound')[] = [];
  badParts = 0;
  #budget = MAX_OPENED_PACKET_BYTES;

  open(bytes: Uint8Array, depth: number): void {
    if (depth > MAX_NESTING) throw new AppError('limit', 'packet: nested too deep');
    const [type] = bytes;
    if (type === undefined) throw AppError.invalid('packet: is empty');
    if (type === messageType.compress) return this.#decompress(bytes, depth);
    if (type === messageType.compound) return this.#split(bytes, depth);
    if (this.messages.length >= MAX_MESSAGES_PER_PACKET)
      throw new AppError('limit', `packet: more than ${MAX_MESSAGES_PER_PACKET} messages`);
    this.messages.push(readPacketMessage(type, bytes));
  }

  #decompress(bytes: Uint8Array, depth: number): void {
    if (depth < 2) this.wrappers.push('compress');
    const { algorithm, buffer } = readCompressed(new RawReader(bytes, 1));
    if (algorithm !== LZW_ALGORITHM) throw AppError.invalid(`packet: compression ${algorithm} is not known`);
    const plain = decompressLzw(buffer, this.#budget);
    this.#budget -= plain.length;
    this.open(plain, depth + 1);
  }

  #split(bytes: Uint8Array, depth: number): void {
    if (depth < 2) this.wrappers.push('compound');
    const count = bytes[1] ?? 0;
    let at = COMPOUND_HEADER_BYTES + COMPOUND_PART_BYTES * count;
    for (let part = 0; part < count; part++) {
      const lengthAt = COMPOUND_HEADER_BYTES + COMPOUND_PART_BYTES * part;
      const length = ((bytes[lengthAt] ?? 0) << 8) | (bytes[lengthAt + 1] ?? 0);
      if (at + length > bytes.length) {
        this.badParts += count - part;
        return;
      }
      const bytesOfPart = bytes.subarray(at, at + length);
      if (orAppError(() => this.open(bytesOfPart, depth + 1)) instanceof AppError) this.badParts++;
      at += length;
    }
  }
}

function readPacketMessage(type: number, bytes: Uint8Array): PacketMessage {
  if (type === messageType.user) return { type: 'user', payload: bytes.subarray(1) };
  const message = readStructMessage(type, new RawReader(bytes, 1));
  if (message.type === 'err') throw AppError.invalid('packet: an error message belongs on a stream');
  return message;
}

/** Returns a single message unchanged, and combines several into compounds of at most 255 parts. */
export function joinMessages(messages: readonly Uint8Array[]): readonly Uint8Array[] {
  const [first] = messages;
  if (first === undefined) return [];
  if (messages.length === 1) return [first];
  const compounds: Uint8Array[] = [];
  for (let from = 0; from < messages.length; from += MAX_COMPOUND_PARTS)
    compounds.push(compoundOf(messages.slice(from, from + MAX_COMPOUND_PARTS)));
  return compounds;
}

export function compoundOf(parts: readonly Uint8Array[]): Uint8Array {
  const header = COMPOUND_HEADER_BYTES + COMPOUND_PART_BYTES * parts.length;
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, header));
  bytes[0] = messageType.compound;
  bytes[1] = parts.length;
  let at = header;
  parts.forEach((part, index) => {
    bytes[COMPOUND_HEADER_BYTES + 2 * index] = part.length >> 8;
    bytes[COMPOUND_HEADER_BYTES + 2 * index + 1] = part.length & 0xff;
    bytes.set(part, at);
    at += part.length;
  });
  return bytes;
}

export function compressMessage(message: Uint8Array): Uint8Array {
  return encodeCompressed({ algorithm: LZW_ALGORITHM, buffer: compressLzw(message) });
}

/** Compresses the message only if that makes it smaller. */
export function compressIfSmaller(message: Uint8Array): Uint8Array {
  const compressed = compressMessage(message);
  return compressed.length < message.length ? compressed : message;
}

export function withCrc(message: Uint8Array): Uint8Array {
  const crc = crc32(message);
  const bytes = new Uint8Array(CRC_HEADER_BYTES + message.length);
  bytes.set([messageType.hasCrc, crc >>> 24, (crc >>> 16) & 0xff, (crc >>> 8) & 0xff, crc & 0xff]);
  bytes.set(message, CRC_HEADER_BYTES);
  return bytes;
}
