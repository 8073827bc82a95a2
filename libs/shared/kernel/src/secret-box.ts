/** Encrypts secrets for a store that others can read. */
export interface SecretBox {
  /** Encrypts a text. It can only be decrypted with the same `owner`. */
  seal(text: string, owner: string): string;
  /** Decrypts a text. Throws AppError `precondition`, which names the missing key. */
  open(sealed: string, owner: string): string;
  /** Returns a hash that is the same on all replicas. Without the key, it cannot be used to guess the text. */
  digest(text: string): string;
  /** Whether `sealed` was encrypted with the key that `seal` uses now. */
  hasCurrentKey(sealed: string): boolean;
}
