/** What all requests share that check a configuration of the caller. */
import type { AppError } from '@tocsin/kernel';
import type { DocumentError } from '@tocsin/settings';

/** Maximum size of the body in bytes. The server itself loads larger files, too. */
export const validateBytesMax: number = 256 * 1024;

interface ShownError extends Partial<DocumentError> {
  readonly message: string;
}

/** One entry per error, with its position in the text if it has one. */
export function errorsOf({ message, facts }: AppError): readonly ShownError[] {
  const { errors } = facts;
  if (!Array.isArray(errors)) return [{ message }];
  return errors.map((error: string | ShownError) => (typeof error === 'string' ? { message: error } : error));
}
