/**
 * The token in the link with which people acknowledge a message. It consists of letters and digits only, so that
 * Markdown, HTML and JSON leave it unchanged.
 */
import type { Random, WallMs } from '@tocsin/kernel';
import { bytesToHex, encodeUtf8, hmacSha256, xxh64Hex } from '@tocsin/wire';

interface AckToken {
  /** This is the result of `groupHashOf`. */
  readonly groupHash: string;
  readonly sentAt: WallMs;
  /** Alerts that start later were not in the message. */
  readonly startedBy: WallMs;
}

const PREFIX = 'ack1';
const TOKEN = /^ack1([0-9a-f]{32})(([0-9a-f]{16})([0-9a-f]{11})([0-9a-f]{11}))$/;

export const groupHashOf = (groupKey: string): string => xxh64Hex(encodeUtf8(groupKey));

export const newAckSecret = (random: Random): string => bytesToHex(random.bytes(32));

const signatureOf = (secret: string, content: string): string => hmacSha256(secret, content).slice(0, 32);

const hexTime = (at: WallMs): string => Math.ceil(at).toString(16).padStart(11, '0');

export function signAckToken({ groupHash, sentAt, startedBy }: AckToken, secret: string): string {
  const content = groupHash + hexTime(sentAt) + hexTime(startedBy);
  return PREFIX + signatureOf(secret, content) + content;
}

/** Returns undefined unless one of the secrets has signed the text. */
export function readAckToken(text: string, secrets: readonly string[]): AckToken | undefined {
  const [, signature = '', content = '', groupHash = '', sentAt = '', startedBy = ''] =
    TOKEN.exec(text) ?? [];
  // Both sides are signed once more, so that the time of the comparison reveals nothing about the signature.
  const hasSigned = (secret: string): boolean =>
    signatureOf(secret, signature) === signatureOf(secret, signatureOf(secret, content));
  if (!secrets.some(hasSigned)) return undefined;
  return { groupHash, sentAt: Number.parseInt(sentAt, 16), startedBy: Number.parseInt(startedBy, 16) };
}
