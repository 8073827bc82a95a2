/**
 * @module runtime/secret-box
 *
 * Encrypts secrets before they are stored, with AES-256-GCM in the format `1.KEY-ID.NONCE.CIPHERTEXT`. Keys
 * are derived from phrases that people choose, so the derivation is deliberately slow. It takes about 50 ms
 * per phrase and happens once.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  randomBytes,
  scryptSync,
} from 'node:crypto';
import { AppError, type SecretBox } from '@tocsin/kernel';

const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** The salt is constant, because all replicas must derive the same key from the phrase alone. */
const SALT = 'tocsin secrets at rest';

interface Key {
  /** Identifies the phrase without revealing anything about it. */
  readonly id: string;
  readonly bytes: Buffer;
}

/** Encrypts with `phrase`, and can also decrypt texts that were encrypted with one of `previous`. */
export function secretBox(phrase: string, previous: readonly string[] = []): SecretBox {
  const newest = keyOf(phrase);
  const keys = new Map([newest, ...previous.map(keyOf)].map((key) => [key.id, key]));
  return {
    seal(text, owner) {
      const nonce = randomBytes(NONCE_BYTES);
      const cipher = createCipheriv('aes-256-gcm', newest.bytes, nonce, { authTagLength: TAG_BYTES });
      cipher.setAAD(Buffer.from(owner));
      const sealed = Buffer.concat([cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()]);
      return ['1', newest.id, nonce.toString('base64url'), sealed.toString('base64url')].join('.');
    },
    digest: (text) => createHmac('sha256', newest.bytes).update(text).digest('hex').slice(0, 32),
    hasCurrentKey: (sealed) => sealed.split('.')[1] === newest.id,
    open(sealed, owner) {
      const [version, id = '', nonce = '', rest = ''] = sealed.split('.');
      const key = keys.get(id);
      if (version !== '1' || key === undefined)
        throw new AppError(
          'precondition',
          `encrypted with the key ${JSON.stringify(id)}, which is neither that of secret_key (${newest.id}) nor one of secret_key_previous`,
        );
      const bytes = Buffer.from(rest, 'base64url');
      try {
        const decipher = createDecipheriv('aes-256-gcm', key.bytes, Buffer.from(nonce, 'base64url'), {
          authTagLength: TAG_BYTES,
        });
        decipher.setAAD(Buffer.from(owner));
        decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
        return Buffer.concat([decipher.update(bytes.subarray(0, -TAG_BYTES)), decipher.final()]).toString();
      } catch (cause) {
        throw new AppError('precondition', 'the encrypted text was modified in the store', { cause });
      }
    },
  };
}

function keyOf(phrase: string): Key {
  const bytes = scryptSync(phrase, SALT, 32);
  return { id: createHash('sha256').update(bytes).digest('hex').slice(0, 8), bytes };
}
