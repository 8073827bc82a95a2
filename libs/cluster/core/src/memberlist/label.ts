/**
 * @module cluster-core/memberlist/label
 *
 * The cluster label keeps clusters apart. It comes first in every packet, and in what the client of a
 * connection sends; answers have none (tests/conformance/spec/gossip.md 1.8). It is added and checked here, so that the
 * engine sees neither labels nor traffic of other clusters.
 */
import { AppError, orAppError } from '@tocsin/kernel';
import type { ByteStream, HostPort, PacketLink, StreamLink } from '@tocsin/kernel';
import { concatBytes, encodeUtf8, NO_BYTES } from '@tocsin/wire';
import { sameBytes } from './address.ts';
import { messageType } from './messages.ts';
import type { OnRefused } from './refusals.ts';

const LABEL_HEADER_BYTES = 2;

/** Bytes that the label adds to every packet. */
export function labelOverhead(label: string): number {
  return label === '' ? 0 : LABEL_HEADER_BYTES + encodeUtf8(label).length;
}

/** `label` has 1 to 255 bytes, or is '' for no header. */
export function labelHeader(label: string): Uint8Array {
  if (label === '') return NO_BYTES;
  const text = encodeUtf8(label);
  const header = new Uint8Array(LABEL_HEADER_BYTES + text.length);
  header.set([messageType.label, text.length]);
  header.set(text, LABEL_HEADER_BYTES);
  return header;
}

/**
 * Separates the label (empty for none) from the rest. Returns undefined if more bytes are needed. Throws
 * AppError `invalid` for a label header of length 0.
 */
export function splitLabel(
  bytes: Uint8Array,
): { readonly label: Uint8Array; readonly rest: Uint8Array } | undefined {
  if (bytes.length === 0) return undefined;
  if (bytes[0] !== messageType.label) return { label: NO_BYTES, rest: bytes };
  const [, length] = bytes;
  if (length === 0) throw AppError.invalid('label: a label header must not be empty');
  if (length === undefined || bytes.length < LABEL_HEADER_BYTES + length) return undefined;
  return {
    label: bytes.subarray(LABEL_HEADER_BYTES, LABEL_HEADER_BYTES + length),
    rest: bytes.subarray(LABEL_HEADER_BYTES + length),
  };
}

const ignored: OnRefused = () => undefined;

/** Drops packets with any other label. */
export function labelPackets(link: PacketLink, label: string, onRefused: OnRefused = ignored): PacketLink {
  const header = labelHeader(label);
  const own = header.subarray(LABEL_HEADER_BYTES);
  return {
    local: link.local,
    send: (to, packet) => link.send(to, header.length === 0 ? packet : concatBytes([header, packet])),
    onPacket: (receive) =>
      link.onPacket((packet, from) => {
        const rest = unlabelled(packet, own);
        if (rest === undefined) onRefused('label', from, 'the packet belongs to another cluster');
        else receive(rest, from);
      }),
    close: () => link.close(),
  };
}

function unlabelled(packet: Uint8Array, own: Uint8Array): Uint8Array | undefined {
  const split = orAppError(() => splitLabel(packet));
  return split !== undefined && !(split instanceof AppError) && sameBytes(split.label, own)
    ? split.rest
    : undefined;
}

export function labelStreams(link: StreamLink, label: string, onRefused: OnRefused = ignored): StreamLink {
  const header = labelHeader(label);
  const own = header.subarray(LABEL_HEADER_BYTES);
  return {
    local: link.local,
    dial: async (to: HostPort, timeoutMs: number) => {
      const stream = await link.dial(to, timeoutMs);
      return header.length === 0 ? stream : prefixed(stream, header);
    },
    onStream: (accept) => link.onStream((stream) => acceptLabelled(stream, own, { accept, onRefused })),
    close: () => link.close(),
  };
}

/** Sends the header in one write with the first message, because some transports frame each write. */
function prefixed(stream: ByteStream, header: Uint8Array): ByteStream {
  let isFirst = true;
  return {
    remote: stream.remote,
    write: (bytes) => {
      stream.write(isFirst ? concatBytes([header, bytes]) : bytes);
      isFirst = false;
    },
    end: () => stream.end(),
    destroy: () => stream.destroy(),
    on: (handlers) => stream.on(handlers),
  };
}

/** Holds back at most 257 bytes until the label is complete. */
function acceptLabelled(
  stream: ByteStream,
  own: Uint8Array,
  { accept, onRefused }: { readonly accept: (stream: ByteStream) => void; readonly onRefused: OnRefused },
): void {
  let buffered: Uint8Array = NO_BYTES;
  let isChecked = false;
  const check = (bytes: Uint8Array): Uint8Array | undefined => {
    buffered = buffered.length === 0 ? bytes : concatBytes([buffered, bytes]);
    const split = splitLabel(buffered);
    if (split === undefined) return undefined;
    if (!sameBytes(split.label, own)) throw AppError.invalid('label: the stream belongs to another cluster');
    isChecked = true;
    buffered = NO_BYTES;
    return split.rest;
  };
  accept({
    remote: stream.remote,
    write: (bytes) => stream.write(bytes),
    end: () => stream.end(),
    destroy: () => stream.destroy(),
    on: (inner) => {
      stream.on({
        onBytes: (bytes) => {
          if (isChecked) return inner.onBytes(bytes);
          const rest = orAppError(() => check(bytes));
          if (rest instanceof AppError) {
            onRefused('label', stream.remote, 'the connection belongs to another cluster');
            stream.destroy();
          } else if (rest !== undefined && rest.length > 0) inner.onBytes(rest);
        },
        onEnd: (error) => inner.onEnd(error),
      });
    },
  });
}
