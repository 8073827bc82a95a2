import { fieldsIn } from '@tocsin/http-client';

/**
 * Extracts the messages from an error object as many services return it: `{"message", "error", "errors"}`.
 */
export function errorTexts(body: string): string {
  const fields = fieldsIn(body);
  if (fields === undefined) return body;
  const errors = Array.isArray(fields['errors']) ? fields['errors'].map(String).join(', ') : '';
  const texts = [fields['message'], fields['error'], errors];
  return texts.filter((text) => typeof text === 'string' && text !== '').join(': ');
}
