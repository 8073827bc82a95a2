/**
 * @module cluster-core/memberlist/tls-frame
 *
 * The frames that precede all data on a TLS connection (tests/conformance/spec/gossip.md 2.12): a length (`u32`, little
 * endian), then a protobuf message with version, kind, sender and data. The transport manages sockets, and
 * writes each frame in one TLS record.
 */
import { decodeProto, encodeProto, MemberlistMessageSchema } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';
import type { HostPort } from '@tocsin/kernel';

interface TlsFrame {
  readonly kind: 'stream' | 'packet';
  /** The address `ip:port` on which the sender listens; '' on streams. */
  readonly from: HostPort;
  /** The packet; empty on streams. */
  readonly bytes: Uint8Array;
}

const VERSION = 'v0.1.0';
const LENGTH_BYTES = 4;
/** A UDP packet and its frame. Real peers send 1.4 kB. */
const MAX_FRAME_BYTES = 70_000;
const STREAM_KIND = 0;
const PACKET_KIND = 1;

export function encodeTlsFrame(frame: TlsFrame): Uint8Array {
  const encoded = encodeProto(MemberlistMessageSchema, {
    version: VERSION,
    kind: frame.kind === 'packet' ? PACKET_KIND : STREAM_KIND,
    fromAddr: frame.from,
    msg: frame.bytes,
  });
  const bytes = new Uint8Array(LENGTH_BYTES + encoded.length);
  for (let index = 0; index < LENGTH_BYTES; index++) bytes[index] = (encoded.length >>> (8 * index)) & 0xff;
  bytes.set(encoded, LENGTH_BYTES);
  return bytes;
}

/**
 * Reads the first frame. Returns undefined if more bytes are needed. On a packet connection, `rest` contains
 * further frames; on a stream, it is the memberlist message. Throws AppError `invalid`.
 */
export function splitTlsFrame(
  bytes: Uint8Array,
): { readonly frame: TlsFrame; readonly rest: Uint8Array } | undefined {
  if (bytes.length < LENGTH_BYTES) return undefined;
  const [a = 0, b = 0, c = 0, d = 0] = bytes;
  const length = (a | (b << 8) | (c << 16) | (d << 24)) >>> 0;
  if (length > MAX_FRAME_BYTES)
    throw AppError.invalid(`TLS frame: ${length} bytes, at most ${MAX_FRAME_BYTES} are allowed`);
  const end = LENGTH_BYTES + length;
  if (bytes.length < end) return undefined;
  return { frame: readFrame(bytes.subarray(LENGTH_BYTES, end)), rest: bytes.subarray(end) };
}

/** Reads frames from chunks of any size, and returns copies. */
export class TlsFrameReader {
  #bytes: Uint8Array = new Uint8Array(0);
  #length = 0;

  push(chunk: Uint8Array): void {
    const length = this.#length + chunk.length;
    if (length > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(length, 2 * this.#bytes.length));
      grown.set(this.#bytes.subarray(0, this.#length));
      this.#bytes = grown;
    }
    this.#bytes.set(chunk, this.#length);
    this.#length = length;
  }

  /** Returns the next complete frame. Throws AppError `invalid`. */
  next(): TlsFrame | undefined {
    const split = splitTlsFrame(this.#bytes.subarray(0, this.#length));
    if (split === undefined) return undefined;
    const frame = { ...split.frame, bytes: new Uint8Array(split.frame.bytes) };
    this.#bytes.copyWithin(0, this.#length - split.rest.length, this.#length);
    this.#length = split.rest.length;
    return frame;
  }

  /** Returns the bytes after the last frame. */
  rest(): Uint8Array {
    return new Uint8Array(this.#bytes.subarray(0, this.#length));
  }
}

function readFrame(body: Uint8Array): TlsFrame {
  const { version, kind, fromAddr, msg } = decodeProto(MemberlistMessageSchema, body);
  if (version !== VERSION) throw AppError.invalid(`TLS frame: version "${version}", expected "${VERSION}"`);
  if (kind !== STREAM_KIND && kind !== PACKET_KIND)
    throw AppError.invalid(`TLS frame: kind ${kind}, expected 0 or 1`);
  return { kind: kind === PACKET_KIND ? 'packet' : 'stream', from: fromAddr, bytes: msg };
}
