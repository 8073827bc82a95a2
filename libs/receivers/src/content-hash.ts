import { sha256Hex } from '@tocsin/wire';

/**
 * Identifies the settings of an integration by their content. The type is part of the hash, since two types can
 * give the same settings a different meaning.
 */
export const settingsHash = (type: string, settingsJson: string): string =>
  contentHash(`${type}\n${settingsJson}`);

/** SHA-256 of the UTF-8 text as 64 lower-case hexadecimal digits. */
export const contentHash = (text: string): string => sha256Hex(text);
