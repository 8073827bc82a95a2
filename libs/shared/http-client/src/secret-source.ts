import { AppError } from '@tocsin/kernel';
import type { JsonSettings } from '@tocsin/settings';
import type { HttpContext } from './context.ts';

/** A secret, either in the settings or in a file that is read whenever it is needed. */
export type SecretSource = { readonly text: string } | { readonly file: string };

/**
 * Reads a secret from one of two fields. Returns undefined if both are missing. Throws AppError `invalid` if
 * both are set.
 */
export function secretOf(settings: JsonSettings, key: string, fileKey: string): SecretSource | undefined {
  const [text, file] = [settings.string(key), settings.string(fileKey)];
  if (text !== undefined && file !== undefined) {
    throw AppError.invalid(`at most one of ${settings.at(key)} & ${settings.at(fileKey)} must be configured`);
  }
  if (file !== undefined) return { file };
  return text === undefined ? undefined : { text };
}

/**
 * Returns the secret without surrounding white space, as files usually end with a newline. Returns '' if
 * there is no secret.
 */
export async function readSecretSource(
  source: SecretSource | undefined,
  context: HttpContext,
): Promise<string> {
  if (source === undefined) return '';
  return 'text' in source ? source.text : (await context.readSecret(source.file)).trim();
}
