/**
 * @module cluster-adapters/gossip/sealing
 *
 * Encrypts each packet and each stream message with AES-GCM, in the format of memberlist (tests/conformance/spec/gossip.md
 * 1.9): `version 1 | nonce | ciphertext | tag`, preceded on streams by `0x0a | length`. The cluster label and
 * that header are authenticated as well. Prometheus Alertmanager does not support this, so all members must
 * be Tocsin replicas.
 *
 * While encryption is being introduced, some members do not support it yet. With `isOptional`, a member
 * accepts both forms, and only encrypts for members that encrypt themselves. So members can be switched one
 * after the other.
 *
 * Nonces are random, which is safe for 2^32 messages per key. A busy cluster needs months for that.
 */
import { createCipheriv, createDecipheriv, randomBytes, type CipherGCMTypes } from 'node:crypto';
import type { LinkSealing, OnRefused } from '@tocsin/cluster-core';
import {
  Shares,
  type ByteStream,
  type Claim,
  type HostPort,
  type PacketLink,
  type StreamLink,
} from '@tocsin/kernel';

/** One or more keys. The first one is used to encrypt, and all of them to decrypt. */
export type Keys = readonly Uint8Array[];

const VERSION = 1;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const OVERHEAD_BYTES = 1 + NONCE_BYTES + TAG_BYTES;
const ENCRYPTED = 0x0a;
const HEADER_BYTES = 5;
const MESSAGE_BYTES_MAX = 40 * 1024 * 1024 + OVERHEAD_BYTES;
/** The maximum size of incomplete messages on all connections together. The address that holds most gives way. */
const BUFFERED_BYTES_MAX = 96 * 1024 * 1024;

const NO_BYTES: Uint8Array = new Uint8Array(0);

const cipherOf = (key: Uint8Array): CipherGCMTypes => `aes-${key.length * 8}-gcm` as CipherGCMTypes;

function seal(plain: Uint8Array, key: Uint8Array, authenticated: Uint8Array): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(cipherOf(key), key, nonce);
  cipher.setAAD(authenticated);
  const sealed = cipher.update(plain);
  cipher.final();
  return Buffer.concat([Buffer.of(VERSION), nonce, sealed, cipher.getAuthTag()]);
}

/** Returns undefined when no key matches or the message was modified. */
function unseal(sealed: Uint8Array, keys: Keys, authenticated: Uint8Array): Uint8Array | undefined {
  if (sealed.length < OVERHEAD_BYTES || sealed[0] !== VERSION) return undefined;
  const nonce = sealed.subarray(1, 1 + NONCE_BYTES);
  const body = sealed.subarray(1 + NONCE_BYTES, sealed.length - TAG_BYTES);
  for (const key of keys) {
    const decipher = createDecipheriv(cipherOf(key), key, nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(authenticated);
    decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
    const plain = decipher.update(body);
    try {
      decipher.final();
      return plain;
    } catch {
      // Another key may match.
    }
  }
  return undefined;
}

/** `keys` is called for each message, so that keys can be replaced while the cluster runs. */
export function linkSealing(keys: () => Keys, clusterLabel: string, isOptional = false): LinkSealing {
  const label = Buffer.from(clusterLabel);
  const memory = new Shares(BUFFERED_BYTES_MAX);
  /** Members whose last packet was encrypted. Only members with the right key can get into this set. */
  const encrypting = new Set<HostPort>();
  const isSealedTo = (to: HostPort): boolean => !isOptional || encrypting.has(to);
  const sealMessage = (plain: Uint8Array): Buffer => {
    const header = Buffer.alloc(HEADER_BYTES);
    header[0] = ENCRYPTED;
    header.writeUInt32BE(plain.length + OVERHEAD_BYTES, 1);
    return Buffer.concat([header, seal(plain, firstOf(keys()), Buffer.concat([header, label]))]);
  };
  const sealed = (stream: ByteStream, onRefused: OnRefused, isDialledSealed = true): ByteStream => {
    let isSealing = isDialledSealed;
    return {
      remote: stream.remote,
      write: (bytes) => stream.write(isSealing ? sealMessage(bytes) : bytes),
      end: () => stream.end(),
      destroy: () => stream.destroy(),
      on: ({ onBytes, onEnd }) => {
        const refuse = (why: keyof typeof REASONS): boolean => {
          opening.forget();
          onRefused(why === 'limit' ? 'limit' : 'encryption', stream.remote, REASONS[why]);
          stream.destroy();
          return true;
        };
        const address = stream.remote.replace(/:\d+$/, '');
        const opening: StreamDecryptor = new StreamDecryptor(keys, label, () =>
          memory.take(address, 0, () => refuse('limit')),
        );
        let isPlain = false;
        let hasOpened = false;
        stream.on({
          onBytes: (bytes) => {
            if (isPlain) return onBytes(bytes);
            let opened = opening.push(bytes);
            for (; opened instanceof Uint8Array; opened = opening.push(NO_BYTES)) {
              isSealing = true;
              hasOpened = true;
              onBytes(opened);
            }
            if (opened === 'more') return;
            isSealing = opened !== 'plain';
            if (opened === 'plain' && isOptional && !hasOpened) {
              // The first byte shows whether a stream is encrypted, so no earlier bytes are waiting.
              isPlain = true;
              opening.forget();
              return onBytes(bytes);
            }
            refuse(opened);
          },
          onEnd: (error) => {
            opening.forget();
            onEnd(error);
          },
        });
      },
    };
  };
  return {
    isOptional,
    overheadBytes: OVERHEAD_BYTES,
    packets: (link: PacketLink, onRefused) => ({
      local: link.local,
      send: (to, packet) => link.send(to, isSealedTo(to) ? seal(packet, firstOf(keys()), label) : packet),
      onPacket: (receive) =>
        link.onPacket((packet, from) => {
          const plain = unseal(packet, keys(), label);
          if (plain !== undefined) {
            if (isOptional) encrypting.add(from);
            receive(plain, from);
          } else if (isOptional) {
            encrypting.delete(from);
            receive(packet, from);
          } else onRefused('encryption', from, REASONS.locked);
        }),
      close: () => link.close(),
    }),
    streams: (link: StreamLink, onRefused) => ({
      local: link.local,
      dial: async (to, timeoutMs) => sealed(await link.dial(to, timeoutMs), onRefused, isSealedTo(to)),
      onStream: (accept) => link.onStream((stream) => accept(sealed(stream, onRefused))),
      close: () => link.close(),
    }),
  };
}

const REASONS = {
  plain: 'it is not encrypted',
  locked: 'no known key can decrypt it',
  limit: 'too many incomplete messages are waiting',
} as const;

function firstOf(keys: Keys): Uint8Array {
  const [first] = keys;
  if (first === undefined) throw new Error('a keyring contains at least one key');
  return first;
}

/** Collects and decrypts the messages of a stream. Bytes after a message are kept for the next `push`. */
class StreamDecryptor {
  readonly #keys: () => Keys;
  readonly #label: Uint8Array;
  readonly #newClaim: () => Claim | undefined;
  #claim: Claim | undefined;
  #chunks: Uint8Array[] = [];
  #length = 0;

  constructor(keys: () => Keys, label: Uint8Array, newClaim: () => Claim | undefined) {
    this.#keys = keys;
    this.#label = label;
    this.#newClaim = newClaim;
  }

  push(chunk: Uint8Array): Uint8Array | 'more' | keyof typeof REASONS {
    if (!this.#hold(chunk)) return 'limit';
    const first = this.#chunks[0]?.[0];
    if (first !== undefined && first !== ENCRYPTED) return 'plain';
    if (this.#length < HEADER_BYTES) return 'more';
    // Small chunks are joined only twice: when the header is complete, and at the end.
    if ((this.#chunks[0]?.length ?? 0) < HEADER_BYTES) this.#chunks = [Buffer.concat(this.#chunks)];
    const header = (this.#chunks[0] ?? chunk).subarray(0, HEADER_BYTES);
    const length = Buffer.from(header).readUInt32BE(1);
    if (length > MESSAGE_BYTES_MAX) return 'limit';
    if (this.#length < HEADER_BYTES + length) return 'more';
    const whole = this.#chunks.length === 1 ? (this.#chunks[0] ?? chunk) : Buffer.concat(this.#chunks);
    this.forget();
    if (!this.#hold(whole.subarray(HEADER_BYTES + length))) return 'limit';
    const sealed = whole.subarray(HEADER_BYTES, HEADER_BYTES + length);
    return unseal(sealed, this.#keys(), Buffer.concat([header, this.#label])) ?? 'locked';
  }

  #hold(chunk: Uint8Array): boolean {
    if (chunk.length === 0) return true;
    this.#claim ??= this.#newClaim();
    if (this.#claim?.grow(chunk.length) !== true) return false;
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    return true;
  }

  forget(): void {
    this.#claim?.release();
    this.#claim = undefined;
    this.#chunks = [];
    this.#length = 0;
  }
}
