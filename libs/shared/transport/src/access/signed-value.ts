/** JSON values that others can read but not change, such as sessions. Any replica with the secret can check them. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { assert, type WallMs } from '@tocsin/kernel';
import { deriveKey, type Secrets } from '../secret/cluster-secret.ts';

export class Signer {
  readonly #keys: readonly Buffer[];

  /** The first secret signs, and all of them are accepted. */
  constructor(secrets: Secrets) {
    this.#keys = secrets.map((secret) => deriveKey(secret, 'identity', 32));
  }

  /** The result is only valid for the same `purpose`, and can be put into a header or a cookie. */
  sign(purpose: string, value: object, expiresAt: WallMs): string {
    const [key] = this.#keys;
    assert(key !== undefined, 'signing needs a secret');
    const payload = Buffer.from(JSON.stringify({ value, expiresAt })).toString('base64url');
    return `${payload}.${signature(key, purpose, payload).toString('base64url')}`;
  }

  /** Returns undefined if the text was changed, has expired, or was signed for another purpose. */
  verify<T>(purpose: string, text: string, now: WallMs): T | undefined {
    const [payload = '', encoded = ''] = text.split('.');
    const given = Buffer.from(encoded, 'base64url');
    const isSignedBy = (key: Buffer): boolean => timingSafeEqual(given, signature(key, purpose, payload));
    if (given.length !== 32 || !this.#keys.some(isSignedBy)) return undefined;
    const { expiresAt, value } = JSON.parse(Buffer.from(payload, 'base64url').toString()) as {
      value: T;
      expiresAt: WallMs;
    };
    return now < expiresAt ? value : undefined;
  }
}

const signature = (key: Buffer, purpose: string, payload: string): Buffer =>
  createHmac('sha256', key).update(`${payload}.${purpose}`).digest();
